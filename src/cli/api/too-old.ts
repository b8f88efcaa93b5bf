/*
 * Recognizes nodes whose release cannot read `FLOOR`, the oldest version of the chat's rules that this
 * release serves. Newer nodes refuse them as peers. Commands can rely only on `node`, `version` and
 * `versions` of their status.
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
