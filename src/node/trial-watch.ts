/*
 * Halts a node without a secret once its log shows that the cluster is more than a trial. The check before
 * the start cannot see that, if the node was down when a `publicUrl` was stored, or has an empty folder.
 */

import { isStrict, type ClusterConfig } from '../config/cluster-config.ts';
import { SecretNeededError, whySecretIsNeeded } from '../config/trial.ts';
import type { Halt, Replication } from './replication.ts';

const CHECK_EVERY_MS = 1_000;

/** @param config the settings in force, which are updated in place. */
export function watchTrial(
  config: ClusterConfig,
  replication: Replication,
  halt: Halt,
): { close(): Promise<void> } {
  const timer = setInterval(() => {
    // The operator has added a secret to the file, and restarts the nodes one at a time.
    if (isStrict(config)) return;

    // A log that is behind may list a member that has been removed since.
    const members = replication.isCurrent ? replication.node.status().members : [];
    const why = whySecretIsNeeded(config, { shared: config.shared, members });
    if (why !== null) halt.trigger(new SecretNeededError(config, why));
  }, CHECK_EVERY_MS).unref();

  return { close: async () => clearInterval(timer) };
}
