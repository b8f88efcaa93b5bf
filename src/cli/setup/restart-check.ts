/*
 * Finds out whether a node would start again, in two ways. The node has its own permissions, and knows which
 * ports are its own. But after an upgrade it still runs the old release, so only this process knows what the
 * installed one requires.
 */

import { CERTIFICATE_STILL_IN_USE, KEYS_STILL_IN_USE } from '../../base/released-phrases.ts';
import { loadLeniently, readSaved } from '../../config/last-valid.ts';
import { configFilePath } from '../../config/load-config.ts';
import { isTrial } from '../../config/trial.ts';
import {
  DO_NOT_RESTART,
  failedStartAlarm,
  requireSecretOrTrial,
  restartAlarm,
} from '../../node/settings/start-check.ts';
import { sendAdminRequest } from '../api/admin-request.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { membersOf, type NodeAnswer } from '../api/query-node.ts';
import { settingsOfNodes, sharedSettings } from '../diagnose/compare-settings.ts';
import { configAtRestart, refuseMisspelledDataDir } from '../node/node-config.ts';
import type { StartOptions } from '../node/preflight.ts';
import { closedPageWarning } from './closed-page.ts';

/** Returns the warning against restarting this node, or null if it would start and serve its page. */
export async function restartWarning(
  own: NodeAnswer,
  cluster: ClusterAnswers,
  options: StartOptions,
): Promise<string | null> {
  const http = membersOf([own]).find(({ id }) => id === own.node)?.http ?? startedAddress(own, options);
  const request = { method: 'POST', path: `/members/${own.node}/restart-check` } as const;
  const reply = http ? await sendAdminRequest(http, request, cluster.credentials).catch(() => null) : null;
  if (reply?.code === 'refused') return reply.message;

  const warning = await testThisRelease(own, cluster, options);
  return warning ?? (reply?.code === 'done' ? null : unusableFileWarning(own));
}

/** A node seems to be down once its address has changed in the file, but still listens at this one. */
function startedAddress({ node }: NodeAnswer, options: StartOptions): string | undefined {
  const { file, dataDir } = loadLeniently(configFilePath(options.config, process.cwd()), () => undefined);
  return readSaved(file, dataDir, node)?.http;
}

async function testThisRelease(
  own: NodeAnswer,
  cluster: ClusterAnswers,
  options: StartOptions,
): Promise<string | null> {
  const { node } = own;
  try {
    const config = configAtRestart(options, node);
    refuseMisspelledDataDir(config, node);

    // A node that is down has not seen the latest settings, so the cluster is asked too.
    if (isTrial(config)) {
      const shared = (await settingsOfNodes(cluster, config)).map(sharedSettings).find(Boolean);
      requireSecretOrTrial(config, node, { shared, members: cluster.members });
    }

    // Any of the configured ports may be held by the node itself, so all count as its own.
    return (await restartAlarm(config, config, node)) ?? (await closedPageWarning(own, cluster, config));
  } catch (error) {
    return failedStartAlarm(error);
  }
}

/** Only the node's warnings show a file that the operator can read, but the node cannot. */
function unusableFileWarning(own: NodeAnswer): string | null {
  const alarms = own.kind === 'up' ? own.status.alarms : [];
  const alarm = alarms.find((it) => it.includes(KEYS_STILL_IN_USE) || it.includes(CERTIFICATE_STILL_IN_USE));
  return alarm === undefined ? null : `${DO_NOT_RESTART}: ${alarm}`;
}
