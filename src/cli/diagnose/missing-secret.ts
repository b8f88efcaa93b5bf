/* The check of `conclave doctor` for a cluster that has no secret, although other machines can reach it. */

import type { ClusterConfig } from '../../config/cluster-config.ts';
import { SECRET_STEPS, whySecretIsNeeded } from '../../config/trial.ts';
import { runningNodes } from '../api/one-cluster.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { sharedSettingsIn, type SettingsReport } from './compare-settings.ts';

/** Once any node has a secret, this returns nothing, and `compareSecrets` names the remaining steps. Pure. */
export function missingSecret(
  config: ClusterConfig | null,
  cluster: ClusterAnswers,
  settings: readonly SettingsReport[],
): readonly string[] {
  const hasSecret = runningNodes(cluster).some(({ keys }) => keys !== null);
  if (config === null || hasSecret) return [];

  const shared = sharedSettingsIn(settings);
  const why = whySecretIsNeeded(config, { shared, members: cluster.members });
  return why === null ? [] : [`No node will start without a secret, because ${why}. ${SECRET_STEPS}`];
}
