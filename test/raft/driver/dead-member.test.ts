/* Operations that involve a member which no longer responds. */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import type { AdminRequest } from '../../../src/raft/driver/membership-policy.ts';
import {
  addressesOf,
  startMemoryCluster,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

/** Sends an admin request to the leader, and expects it to be done within 50 ticks. */
function administer(cluster: MemoryCluster, leader: TestNode, request: AdminRequest): void {
  let answer = '';
  leader.node.administer(request, ({ kind }) => (answer = kind));
  cluster.runTicks(50, () => answer !== '');
  expect(answer).toBe('done');
}

function twoVoters(): {
  readonly cluster: MemoryCluster;
  readonly leader: TestNode;
  readonly other: TestNode;
} {
  const cluster = startMemoryCluster(2);
  const leader = cluster.leader!;
  return { cluster, leader, other: cluster.nodes.find((node) => node !== leader)! };
}

describe('a leader whose last other voter dies and is removed', () => {
  it('completes the waiting reads and commands, and later reads', () => {
    const { cluster, leader, other } = twoVoters();

    // One of two voters is no majority, so reads and commands wait.
    cluster.kill(other);
    const reads = [leader.node.read(), leader.node.read()];
    cluster.submit(leader, 'waiting');
    cluster.settle();
    expect(leader.machine.safeReads).toEqual([]);

    // The removal applies as soon as it is appended, and makes the leader a majority by itself.
    administer(cluster, leader, { kind: 'remove-member', id: other.id });
    reads.push(leader.node.read());
    cluster.settle();
    expect(leader.machine.safeReads).toEqual(reads);
    const { appliedIndex, lastIndex } = leader.node.status();
    expect(appliedIndex).toBe(lastIndex);
  });

  it('stops reporting the full disk of that voter', () => {
    const { cluster, leader, other } = twoVoters();

    // The other voter reports a full disk, and dies.
    cluster.receive(leader, other.id, encodeFrame({ kind: 'room', room: 'short' }));
    cluster.kill(other);
    cluster.settle();
    expect(leader.node.status().shortOfRoom).toEqual([other.id]);

    administer(cluster, leader, { kind: 'remove-member', id: other.id });
    expect(leader.node.status().shortOfRoom).toEqual([]);
  });
});

describe('a single voter whose learner never connected', () => {
  it('stops without waiting to transfer leadership', () => {
    const cluster = startMemoryCluster(1);
    const leader = cluster.leader!;
    administer(cluster, leader, {
      kind: 'add-member',
      member: { ...addressesOf(nodeId('n2')), folderId: null },
    });

    leader.node.stop();
    expect(cluster.runTicks(5, () => leader.node.stopped)).toBe(true);
  });
});
