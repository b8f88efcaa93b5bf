/*
 * A cluster below the floor of the rules cannot be upgraded one node at a time. The first new node would be
 * refused by its peers, or serve nothing, and the second restart would then stop the chat.
 */

import { FLOOR } from '../../chat/version-table.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { runningNodes } from '../api/one-cluster.ts';
import type { NodeAnswer } from '../api/query-node.ts';
import { UPGRADE_GUIDE, isTooOld } from '../api/too-old.ts';
import { systemdTemplate } from '../output.ts';

/**
 * Returns the steps that upgrade the cluster, or null unless it is below the floor. They use only systemd,
 * because this release's commands need not work on older nodes.
 */
export function stepsForOlderCluster(answers: readonly NodeAnswer[]): string | null {
  // Once the cluster has reached the floor, a node that was left behind needs only its own restart.
  const running = runningNodes({ answers });
  if (running.some(({ versions }) => versions.behaviour >= FLOOR)) return null;

  // A starting node reports older versions while it replays its log.
  const hasCaughtUp = ({ incarnation, isStarting }: NodeStatus): boolean =>
    incarnation !== null && !isStarting;
  const witness = running.find(isTooOld) ?? running.find(hasCaughtUp);
  if (witness === undefined) return null;

  const cause = isTooOld(witness)
    ? `${witness.node} runs Conclave ${witness.version}`
    : `The cluster uses data format ${witness.versions.writes}`;
  const commands = (verb: string): readonly string[] =>
    answers.map(({ node }) => `     systemctl ${verb} ${systemdTemplate() ?? 'conclave@'}${node}`);
  return [
    `${cause}, so the nodes cannot be upgraded one at a time. The chat pauses from step 2 to step 4.`,
    `1. Read ${UPGRADE_GUIDE}`,
    '2. Stop every node, each on its machine:',
    ...commands('stop'),
    '3. Install this release on every machine.',
    '4. Start every node, each on its machine:',
    ...commands('start'),
    `Each node first copies its log and snapshots. The leader then switches to data format ${FLOOR}.`,
  ].join('\n');
}
