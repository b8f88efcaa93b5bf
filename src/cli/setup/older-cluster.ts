/*
 * A cluster below the floor of the rules cannot be upgraded one node at a time. The first new node would be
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

/** Says what shows that the cluster is below the floor; null if nothing does. */
function olderClusterCause(running: readonly NodeStatus[]): string | null {
  // Once the cluster has reached the floor, a node that was left behind needs only its own restart.
  if (running.some(({ versions }) => versions.behaviour >= FLOOR)) return null;

  const tooOld = running.find(isTooOld);
  if (tooOld !== undefined) return `${tooOld.node} runs Conclave ${tooOld.version}`;

  // A starting node reports older versions while it replays its log. Below the floor, a node of this release
  // always counts as starting, so only one of an earlier release can tell.
  const caughtUp = running.find(({ incarnation, isStarting }) => incarnation !== null && !isStarting);
  return caughtUp === undefined ? null : `The cluster uses data format ${caughtUp.versions.writes}`;
}
