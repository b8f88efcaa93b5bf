/*
 * No tick passes between a submission and the check of its result, so these tests fail if a result has to
 * wait for a heartbeat.
 */

import { describe, expect, it } from 'vitest';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

/**
 * Runs the cluster until it is idle, without a tick. Only the disks of the given nodes complete their writes.
 */
function settleWith(cluster: NodeLab, disks: readonly LabNode[]): void {
  cluster.disksAnswer = false;
  for (let moved = true; moved;) {
    moved = cluster.move();
    for (const node of disks) moved = cluster.completeDisk(node) || moved;
  }
}

function rolesOf(cluster: NodeLab): {
  readonly leader: LabNode;
  readonly slow: LabNode;
  readonly quick: LabNode;
} {
  const { leader } = cluster;
  const [slow, quick] = cluster.nodes.filter((node) => node !== leader);
  return { leader: leader!, slow: slow!, quick: quick! };
}

describe('the result of a command', () => {
  it('reaches a follower before the next tick, even if its own disk is the slowest', () => {
    const cluster = bornLab(3);
    const { leader, slow, quick } = rolesOf(cluster);
    for (let n = 0; n < 3; n += 1) {
      const id = cluster.submit(slow, `hello ${n}`);
      settleWith(cluster, [leader, quick]);
      expect(leader.node.core?.commitIndex).toBe(leader.node.core?.log.lastIndex);
      expect(slow.notes.results.has(id), 'a majority has it, and that is enough').toBe(true);
      settleWith(cluster, cluster.nodes);
    }
  });

  it('reaches the leader before the next tick, in any order of disk completions', () => {
    const cluster = bornLab(3);
    const { leader, slow, quick } = rolesOf(cluster);
    for (const disks of [[leader, quick], [quick, leader], [slow, quick], cluster.nodes]) {
      const id = cluster.submit(leader, 'hello');
      for (const disk of disks) settleWith(cluster, [disk]);
      expect(leader.notes.results.has(id)).toBe(true);
      settleWith(cluster, cluster.nodes);
    }
  });

  it('arrives before the next tick if the fastest follower hangs and the other was deferred', () => {
    const cluster = bornLab(3, { settings: { ...LAB_SETTINGS, putOffBytes: 10_000 } });
    const { leader, slow: first, quick: second } = rolesOf(cluster);
    for (const [quickest, other] of [
      [first, second],
      [second, first],
    ] as const) {
      cluster.pass(1);
      cluster.submit(leader, 'to all');
      settleWith(cluster, [leader, quickest]);
      settleWith(cluster, cluster.nodes);
      const id = cluster.submit(leader, 'to one');
      settleWith(cluster, [leader, other]);
      expect(leader.notes.results.has(id)).toBe(false);
      while (cluster.passMoment()) settleWith(cluster, [leader, other]);
      expect(leader.notes.results.has(id)).toBe(true);
      settleWith(cluster, cluster.nodes);
      cluster.disksAnswer = true;
    }
  });

  it('arrives before the next tick in a single-node cluster', () => {
    const cluster = bornLab(1);
    const id = cluster.submit(cluster.at(0), 'hello');
    cluster.settle();
    expect(cluster.at(0).notes.results.has(id)).toBe(true);
  });

  it('reaches a follower before the next tick if an earlier write completes in between', () => {
    const cluster = bornLab(3);
    const { leader, slow, quick } = rolesOf(cluster);
    cluster.submit(leader, 'not for them');
    settleWith(cluster, [leader, quick]);
    // So far, the slow disk has only the first command pending.
    const earlier = slow.pendingIo;
    slow.pendingIo = [];
    const id = cluster.submit(slow, 'hello');
    settleWith(cluster, [leader, quick]);
    const later = slow.pendingIo;
    slow.pendingIo = earlier;
    cluster.completeDisk(slow);
    settleWith(cluster, []);
    slow.pendingIo = [...slow.pendingIo, ...later];
    settleWith(cluster, cluster.nodes);
    expect(slow.notes.results.has(id)).toBe(true);
  });
});
