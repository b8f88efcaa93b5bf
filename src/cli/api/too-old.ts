/*
 * Recognizes nodes whose release predates the floor of the rules. Only `node`, `version` and `versions` of
 * their status can be relied on, and the other nodes refuse them as peers.
 */

import { FLOOR } from '../../chat/version-table.ts';
import { UPGRADE_GUIDE, type NodeStatus } from '../../status/node-status.ts';
import type { NodeAnswer } from './query-node.ts';

export const isTooOld = ({ versions }: Pick<NodeStatus, 'versions'>): boolean =>
  versions.highestReadable < FLOOR;

/** Follows the node's name in a sentence. */
export const tooOldText = ({ version }: Pick<NodeStatus, 'version'>): string =>
  `runs Conclave ${version}, which is too old for this release. See ${UPGRADE_GUIDE}`;

/** Returns the answers with every node that is too old counted as down, so that no check reads its status. */
export const withTooOldAsDown = (answers: readonly NodeAnswer[]): readonly NodeAnswer[] =>
  answers.map((answer) =>
    answer.kind === 'up' && isTooOld(answer.status)
      ? { kind: 'down', node: answer.node, why: tooOldText(answer.status), isTooOld: true }
      : answer,
  );
