/*
 * No tick passes between a submission and the check of its result, so these tests fail if a result has to
 * wait for a heartbeat.
 *
 * `machine.results` holds the results of a node's own commands, and `pendingIo` its unfinished disk
 * operations.
 */

import { describe, expect, it } from 'vitest';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

/**
 * Runs the cluster until it is idle, without a tick. Only the disks of the given nodes complete their writes.
 */
function settleWith(cluster: MemoryCluster, disks: readonly TestNode[]): void {
  cluster.autoCompleteDisks = false;
  for (let moved = true; moved;) {
    moved = cluster.step();
    for (const node of disks) moved = cluster.completeDisk(node) || moved;
  }
}

/** Names the nodes. The two followers are alike until a test holds back the disk of one. */
function rolesOf(cluster: MemoryCluster): {
  readonly leader: TestNode;
  readonly slow: TestNode;
  readonly quick: TestNode;
} {
  const { leader } = cluster;
  const [slow, quick] = cluster.nodes.filter((node) => node !== leader);
  return { leader: leader!, slow: slow!, quick: quick! };
}

describe('the result of a command', () => {
  it('reaches a follower before the next tick, even if its own disk is the slowest', () => {
    const cluster = startMemoryCluster(3);
    const { leader, slow, quick } = rolesOf(cluster);
    for (let n = 0; n < 3; n += 1) {
      const id = cluster.submit(slow, `hello ${n}`);
      settleWith(cluster, [leader, quick]);
      expect(leader.node.core?.commitIndex).toBe(leader.node.core?.log.lastIndex);
      expect(slow.machine.results.has(id), 'a majority has stored the command').toBe(true);
      settleWith(cluster, cluster.nodes);
    }
  });

  it('reaches the leader before the next tick, in any order of disk completions', () => {
    const cluster = startMemoryCluster(3);
    const { leader, slow, quick } = rolesOf(cluster);
    for (const disks of [[leader, quick], [quick, leader], [slow, quick], cluster.nodes]) {
      const id = cluster.submit(leader, 'hello');
      for (const disk of disks) settleWith(cluster, [disk]);
      expect(leader.machine.results.has(id)).toBe(true);
      settleWith(cluster, cluster.nodes);
    }
  });

  it('arrives before the next tick if the fastest follower hangs and the other was deferred', () => {
    // With `putOffBytes`, the leader at first sends entries only to the follower that was fastest last time.
    const cluster = startMemoryCluster(3, { settings: { ...TEST_SETTINGS, putOffBytes: 10_000 } });
    const { leader, slow: first, quick: second } = rolesOf(cluster);
    for (const [quickest, other] of [
      [first, second],
      [second, first],
    ] as const) {
      // The first command after a tick goes to both followers, and `quickest` stores it first.
      cluster.runTicks(1);
      cluster.submit(leader, 'to all');
      settleWith(cluster, [leader, quickest]);
      settleWith(cluster, cluster.nodes);

      // The second goes only to `quickest`, whose disk now hangs.
      const id = cluster.submit(leader, 'to one');
      settleWith(cluster, [leader, other]);
      expect(leader.machine.results.has(id)).toBe(false);

      // After a millisecond without a commit, the leader also sends it to the other follower.
      while (cluster.advanceMillisecond()) settleWith(cluster, [leader, other]);
      expect(leader.machine.results.has(id)).toBe(true);

      settleWith(cluster, cluster.nodes);
      cluster.autoCompleteDisks = true;
    }
  });

  it('arrives before the next tick in a single-node cluster', () => {
    const cluster = startMemoryCluster(1);
    const id = cluster.submit(cluster.at(0), 'hello');
    cluster.settle();
    expect(cluster.at(0).machine.results.has(id)).toBe(true);
  });

  it('reaches a follower before the next tick if an earlier write completes in between', () => {
    const cluster = startMemoryCluster(3);
    const { leader, slow, quick } = rolesOf(cluster);
    cluster.submit(leader, 'not for them');
    settleWith(cluster, [leader, quick]);

    // So far, the slow disk has only the first command pending.
    const earlierWrites = slow.pendingIo;
    slow.pendingIo = [];
    const id = cluster.submit(slow, 'hello');
    settleWith(cluster, [leader, quick]);

    // The slow disk completes the write of the first command alone, and then that of the second.
    const laterWrites = slow.pendingIo;
    slow.pendingIo = earlierWrites;
    cluster.completeDisk(slow);
    settleWith(cluster, []);
    slow.pendingIo = [...slow.pendingIo, ...laterWrites];
    settleWith(cluster, cluster.nodes);
    expect(slow.machine.results.has(id)).toBe(true);
  });
});
