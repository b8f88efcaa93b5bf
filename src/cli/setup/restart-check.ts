/*
 * Finds out whether a node would start again. The node knows best, because it has its own permissions and
 * knows which ports are its own. If it does not respond, this process tests the files.
 */

import { CERTIFICATE_STILL_IN_USE, KEYS_STILL_IN_USE } from '../../base/released-phrases.ts';
import { loadLeniently, readSaved } from '../../config/last-valid.ts';
import { configFilePath } from '../../config/load-config.ts';
import { DO_NOT_RESTART, failedStartAlarm, restartAlarm } from '../../node/settings/start-check.ts';
import type { Credentials } from '../../secrets/cluster-keys.ts';
import { sendAdminRequest } from '../api/admin-request.ts';
import { membersOf, type NodeAnswer } from '../api/query-node.ts';
import { configAtRestart, refuseMisspelledDataDir } from '../node/node-config.ts';
import type { StartOptions } from '../node/preflight.ts';

/** Returns the warning against restarting this node, or null if it would start. */
export async function restartWarning(
  own: NodeAnswer,
  options: StartOptions,
  credentials: readonly Credentials[],
): Promise<string | null> {
  const http = membersOf([own]).find(({ id }) => id === own.node)?.http ?? startedAddress(own, options);
  const request = { method: 'POST', path: `/members/${own.node}/restart-check` } as const;
  const reply = http ? await sendAdminRequest(http, request, credentials).catch(() => null) : null;

  if (reply?.code === 'done') return null;
  if (reply?.code === 'refused') return reply.message;

  return (await testFiles(own, options)) ?? unusableFileWarning(own);
}

/** A node seems to be down once its address has changed in the file, but still listens at this one. */
function startedAddress({ node }: NodeAnswer, options: StartOptions): string | undefined {
  const { file, dataDir } = loadLeniently(configFilePath(options.config, process.cwd()), () => undefined);
  return readSaved(file, dataDir, node)?.http;
}

async function testFiles({ node }: NodeAnswer, options: StartOptions): Promise<string | null> {
  try {
    const config = configAtRestart(options, node);
    refuseMisspelledDataDir(config, node);
    // Any of the configured ports may be held by the node itself, so all count as its own.
    return await restartAlarm(config, config, node);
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
