/*
 * Stops `conclave restart` in a cluster that is below `FLOOR`, the oldest version of the chat's rules that
 * this release serves. Such a cluster cannot be upgraded one node at a time. The first new node would be
 * refused by its peers, or serve nothing, and the second restart would then stop the chat.
 */

import { shellCommand } from '../../base/shell-command.ts';
import { FLOOR } from '../../chat/version-table.ts';
import { UPGRADE_GUIDE, type NodeStatus } from '../../status/node-status.ts';
import { runningNodes } from '../api/one-cluster.ts';
import type { NodeAnswer } from '../api/query-node.ts';
import { isTooOld } from '../api/too-old.ts';
import { CliError, systemdTemplate } from '../output.ts';

/**
 * @throws {CliError} with the steps that upgrade the cluster, if it is below the floor. They use only
 * systemd, because this release's commands need not work on older nodes.
 */
export function refuseOlderCluster(id: string, answers: readonly NodeAnswer[]): void {
  const cause = olderClusterCause(runningNodes({ answers }));
  if (cause === null) return;

  const commands = (words: string): readonly string[] =>
    answers.map(({ node }) => `     ${shellCommand(words, [`${systemdTemplate() ?? 'conclave@'}${node}`])}`);
  const lines = [
    `${id} was not restarted. ${cause}, so the nodes cannot be upgraded one at a time.`,
    `1. Read ${UPGRADE_GUIDE}`,
    '2. Stop every node, each on its machine. The chat pauses until step 4.',
    ...commands('systemctl stop'),
    '3. Install this release on every machine.',
    '4. Start every node, each on its machine.',
    ...commands('systemctl start'),
    `Each node first copies its log and snapshots. The leader then switches to data format ${FLOOR}.`,
  ];
  throw new CliError(lines.join('\n'));
}

/** Why the cluster counts as below the floor, as a clause; null if it does not. */
function olderClusterCause(running: readonly NodeStatus[]): string | null {
  // `behaviour` is the version of the rules that a node applies. If one is at the floor, the cluster has
  // switched already, and an outdated node only needs its restart.
  if (running.some(({ versions }) => versions.behaviour >= FLOOR)) return null;

  const tooOld = running.find(isTooOld);
  if (tooOld !== undefined) return `${tooOld.node} runs Conclave ${tooOld.version}`;

  // A starting node reports old versions while it replays its log, so trust only one that has finished.
  // Only an earlier release can match here, because this one reports `isStarting` while below the floor.
  const caughtUp = running.find(({ incarnation, isStarting }) => incarnation !== null && !isStarting);
  return caughtUp === undefined ? null : `The cluster uses data format ${caughtUp.versions.writes}`;
}
