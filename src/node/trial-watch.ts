/*
 * A cluster without a secret is a "trial", which must stay on loopback and have no `publicUrl`. This halts a
 * node without a secret once its log shows otherwise. The check before the start can miss that, if the node
 * was down when a `publicUrl` was stored, or has an empty folder.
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
    // The file has a secret. If it was just added, this node must run until its turn to restart.
    if (isStrict(config)) return;

    // A log that is behind may list a member that has been removed since.
    const members = replication.isCurrent ? replication.node.status().members : [];
    const why = whySecretIsNeeded(config, { shared: config.shared, members });
    if (why !== null) halt.trigger(new SecretNeededError(config, why));
  }, CHECK_EVERY_MS).unref();

  return { close: async () => clearInterval(timer) };
}
