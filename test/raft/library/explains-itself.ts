/* A property of all random runs: a replica that is not ready says why, and what it says is true. */

import type { ClusterNode } from '../../../src/raft/driver/cluster-node.ts';
import { lazyStatus, type ReplicaStatus } from '../../../src/raft/library/replica-status.ts';

/** The status that the library would report for this running node. */
export const statusOfNode = <Result>(node: ClusterNode<Result>): ReplicaStatus =>
  lazyStatus(node, { state: { kind: 'running' }, machineHash: () => '', addressOf: () => undefined });

/** How each reason begins, and when it is true. */
const REASONS: Readonly<Record<string, (status: ReplicaStatus) => boolean>> = {
  'an operator': ({ members }) => members.length > 0,
  'a membership that lists it': ({ removed }) => removed,
  'the leader to send it the log': ({ members }) => members.length === 0,
  'a leader, which needs a majority': ({ leader }) => leader === null,
  'its state to catch up': ({ appliedIndex, commitIndex }) => appliedIndex < commitIndex,
  'its disk to store': ({ durableIndex, lastIndex }) => durableIndex < lastIndex,
  'the leader ': ({ leader, waitingFor }) => waitingFor?.startsWith(`the leader ${leader} `) === true,
};

/** Returns what is wrong with the status's `waitingFor`, or null. */
export function unexplained(status: ReplicaStatus): string | null {
  return isExplained(status) ? null : `waitingFor does not fit the status ${JSON.stringify(status)}`;
}

function isExplained(status: ReplicaStatus): boolean {
  const { ready, leader, clusterId, members, waitingFor } = status;
  if (ready && leader !== null) return waitingFor === null;
  if (waitingFor === null || waitingFor === '') return false;
  if (clusterId === null || waitingFor.startsWith('a restart')) return !ready;

  const isTrue = Object.entries(REASONS).some(
    ([start, holds]) => waitingFor.startsWith(start) && holds(status),
  );
  const namesMissingMembers = members.every(
    ({ id, connected }) => connected || waitingFor.includes(`; ${id} `),
  );
  return isTrue && namesMissingMembers;
}
