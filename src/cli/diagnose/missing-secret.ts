/* The check of `conclave doctor` for a cluster that has no secret, but is more than a trial. */

import type { ClusterConfig } from '../../config/cluster-config.ts';
import { SECRET_STEPS, whySecretIsNeeded } from '../../config/trial.ts';
import { runningNodes } from '../api/one-cluster.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { sharedSettings, type SettingsReport } from './compare-settings.ts';

/** Returns the problem, until a node has a secret. `compareSecrets` then names the remaining steps. Pure. */
export function missingSecret(
  config: ClusterConfig | null,
  cluster: ClusterAnswers,
  settings: readonly SettingsReport[],
): readonly string[] {
  if (config === null || runningNodes(cluster).some(({ keys }) => keys !== null)) return [];

  const shared = settings.map(sharedSettings).find(Boolean);
  const why = whySecretIsNeeded(config, { shared, members: cluster.members });
  return why === null ? [] : [`No node will start without a secret, because ${why}. ${SECRET_STEPS}`];
}
