/*
 * `conclave keys revoke NAME --everywhere` removes a key from the secret file, copies that file to the other
 * machines, and checks that every node has loaded it. After a failure, the same command resumes.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { joinWithAnd } from '../../base/join-with-and.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { replaceFile } from '../../disk/durable-files.ts';
import { keysStatusOf } from '../../node/node-keys.ts';
import type { ClusterKeys } from '../../secrets/cluster-keys.ts';
import { OPERATOR_NAME, writeSecretFile } from '../../secrets/secret-file.ts';
import { queryCluster } from '../api/query-cluster.ts';
import { isTimedOut, type NodeAnswer } from '../api/query-node.ts';
import { EXIT, printError, printLines } from '../output.ts';
import { copyCommands, loadLocalKeys, memberAddresses, noSuchKey, type SecretOptions } from './keys.ts';

/** Longer than a running node takes to notice a changed secret file. */
const RELOAD_TIMEOUT_MS = 15_000;
const POLL_EVERY_MS = 250;

/** @returns 1 while some node may accept the key. */
export async function revokeEverywhere(name: string, options: SecretOptions): Promise<number> {
  if (!OPERATOR_NAME.test(name)) throw noSuchKey(name);
  const { config, file, keys: oldKeys } = loadLocalKeys(options.config);
  const keys = { ...oldKeys, operators: oldKeys.operators.filter((operator) => operator.name !== name) };
  const { answers, members } = await queryCluster({ config: config.file });

  // An unknown name is a typo, unless an earlier attempt has left this marker, or other files may have it.
  const unfinishedMarker = `${file}.revoking-${name}`;
  if (keys.operators.length < oldKeys.operators.length) {
    writeSecretFile(file, keys);
    replaceFile(unfinishedMarker, '');
    printLines(`Removed ${name}'s key from ${file}.`);
  } else if (!existsSync(unfinishedMarker) && answers.every((answer) => hasLoaded(answer, keys)))
    throw noSuchKey(name);

  // Only the cluster knows its machines. The configuration may list one that must not get the secret.
  if (members.length === 0)
    return reportUnfinished(name, ['No member of the cluster responds. Start the nodes.']);

  const withOtherSecret = answers.filter((answer) => hasOtherSecret(answer, keys)).map(({ node }) => node);
  if (withOtherSecret.length > 0)
    return reportUnfinished(name, [
      `The file was not copied, because the secret on ${joinWithAnd(withOtherSecret)} differs, and may be newer. For the next step: npx --no conclave status`,
    ]);

  // A node reports only its file's fingerprint, so the lists cannot be merged.
  const withOtherKeys = answers
    .filter((answer) => answer.kind === 'up' && !hasLoaded(answer, oldKeys) && !hasLoaded(answer, keys))
    .map(({ node }) => node);
  if (withOtherKeys.length > 0)
    printLines(
      `Warning: this machine's keys replace a different list on ${joinWithAnd(withOtherKeys)}. If you revoked another key only there, revoke it again with --everywhere.`,
    );

  // A failed copy prints its own error, and must not keep the file from the remaining machines.
  for (const command of copyCommands(await memberAddresses(config), [file])) {
    printLines(command);
    spawnSync('sh', ['-c', command], { stdio: 'inherit' });
  }

  const problems = await untilLoaded(config, keys, members);
  if (problems.length > 0) return reportUnfinished(name, problems);

  rmSync(unfinishedMarker, { force: true });
  const remaining = joinWithAnd(keys.operators.map((operator) => operator.name)) || 'none';
  printLines(`All nodes now reject the keys of ${name}. Remaining keys: ${remaining}.`);
  return EXIT.ok;
}

/** In a node's status, `keys.file` is a fingerprint of the secret file that it has loaded. */
const hasLoaded = (answer: NodeAnswer, keys: ClusterKeys): boolean =>
  answer.kind === 'up' && answer.status.keys?.file === keysStatusOf(keys).file;

/** Whether the node rejects this machine's secret, or is at another step of `conclave secret`. */
function hasOtherSecret(answer: NodeAnswer, { secrets, plainPeers }: ClusterKeys): boolean {
  if (answer.kind === 'down') return answer.isUnproved === true;

  const loaded = answer.status.keys;
  return loaded?.secrets !== secrets.length || loaded.plainPeers !== plainPeers;
}

/** Waits for the running nodes to load these keys. Returns a sentence for each node that may not have. */
async function untilLoaded(
  { file }: ClusterConfig,
  keys: ClusterKeys,
  members: readonly { readonly id: string }[],
): Promise<readonly string[]> {
  const deadlineMs = performance.now() + RELOAD_TIMEOUT_MS;
  for (;;) {
    const { answers } = await queryCluster({ config: file });
    const pending = answers.filter((answer) => !hasLoaded(answer, keys));

    const mayStillLoad = pending.some((answer) => answer.kind === 'up' || isTimedOut(answer));
    if (!mayStillLoad || performance.now() > deadlineMs)
      return pending.map((answer) => {
        const { node } = answer;
        if (answer.kind === 'down')
          return `${node} cannot be checked (${answer.why}). Start it, or remove it from the cluster.`;
        if (members.every(({ id }) => id !== node)) return `${node} runs, but is no member. Stop it.`;
        return `${node} has not loaded the new secret file. Copy it to that node's secretFile.`;
      });
    await sleep(POLL_EVERY_MS);
  }
}

function reportUnfinished(name: string, problems: readonly string[]): number {
  printError(`conclave: ${name}'s key may still work.`, ...problems, 'Then run the same command again.');
  return EXIT.failed;
}
