/*
 * Cluster time is the monotonic clock with which the leader stamps log entries. `observe(stampMs, localMs)`
 * shows a node's `ClusterClock` an entry's timestamp, and `stamp(localMs)` returns the timestamp for a new
 * entry.
 */

import { describe, expect, it } from 'vitest';
import { ClusterClock } from '../../../src/raft/driver/leader-intake.ts';
import { MemoryCluster, type TestNode } from './support/memory-cluster.ts';

const IDLE_TICKS = 2_000;

const lastStamp = ({ node }: TestNode): number => node.core!.log.lastClusterTimeMs;

describe('cluster time', () => {
  it('advances while nothing is written, even across a change of leader', () => {
    // Each clock read advances time by a millisecond, and every node reads the clock once per tick.
    const cluster = new MemoryCluster(3, { clockStepMs: 1 });
    cluster.connectAll();
    expect(cluster.runTicks(400, () => cluster.leader !== undefined)).toBe(true);
    const oldLeader = cluster.leader!;
    const firstId = cluster.submit(oldLeader, 'before');
    expect(cluster.runTicks(200, () => oldLeader.machine.results.has(firstId))).toBe(true);
    const firstStamp = lastStamp(oldLeader);
    cluster.runTicks(IDLE_TICKS);
    expect(lastStamp(oldLeader)).toBe(firstStamp);
    oldLeader.node.transfer(null);
    expect(cluster.runTicks(400, () => cluster.leader !== undefined && cluster.leader !== oldLeader)).toBe(
      true,
    );
    const newLeader = cluster.leader!;
    const secondId = cluster.submit(newLeader, 'after');
    expect(cluster.runTicks(200, () => newLeader.machine.results.has(secondId))).toBe(true);
    expect(lastStamp(newLeader) - firstStamp).toBeGreaterThanOrEqual(IDLE_TICKS);
  });

  it('continues from the newest observed timestamp, and never goes backwards', () => {
    const clock = new ClusterClock();
    clock.observe(1_000, 50);
    expect(clock.stamp(150)).toBe(1_100);
    // This timestamp arrives late, so the local estimate is already ahead of it.
    clock.observe(1_050, 200);
    expect(clock.stamp(200)).toBe(1_150);
    clock.observe(9_000, 210);
    expect([clock.stamp(210), clock.stamp(100)]).toEqual([9_000, 9_000]);
  });
});
