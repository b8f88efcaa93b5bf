/*
 * Finds out whether a node would start again, before `conclave restart` stops it. There are two tests:
 * - The node tests itself, because only it has its user's permissions, and knows which ports it holds.
 * - This process tests it too, because after an upgrade the node still runs the old release, and does not
 *   know what the new one requires.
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
import { settingsOfNodes, sharedSettingsIn } from '../diagnose/compare-settings.ts';
import { configAtRestart, refuseMisspelledDataDir } from '../node/node-config.ts';
import type { StartOptions } from '../node/preflight.ts';
import { closedPageWarning } from './closed-page.ts';

/** Returns the warning against restarting the node `own`, or null if it would start and serve its page. */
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
  if (warning !== null) return warning;

  const hasTestedItself = reply?.code === 'done';
  return hasTestedItself ? null : unusableFileWarning(own);
}

/**
 * The HTTP address with which the node has started, as saved in its data folder. If the address in the file
 * has changed since, the node seems to be down, but still listens at this one.
 */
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

    // Without a secret, a node refuses to start if the cluster stores a public URL or address. A node that is
    // down may not know of those yet, so ask the others.
    if (isTrial(config)) {
      const shared = sharedSettingsIn(await settingsOfNodes(cluster, config));
      requireSecretOrTrial(config, node, { shared, members: cluster.members });
    }

    // Any of the configured ports may be held by the node itself, so all count as its own.
    return (await restartAlarm(config, config, node)) ?? (await closedPageWarning(own, cluster, config));
  } catch (error) {
    return failedStartAlarm(error);
  }
}

/** Without the node's own test, only its warnings show that it cannot read a new secret or certificate. */
function unusableFileWarning(own: NodeAnswer): string | null {
  const alarms = own.kind === 'up' ? own.status.alarms : [];
  const alarm = alarms.find((it) => it.includes(KEYS_STILL_IN_USE) || it.includes(CERTIFICATE_STILL_IN_USE));
  return alarm === undefined ? null : `${DO_NOT_RESTART}: ${alarm}`;
}
