/*
 * A node that is asked to stop first hands over its work and its leadership. A stop has three phases of at
 * most 40 ticks each (`stopPhaseTicks`), hence the limit of 3 * 40 + 1 ticks.
 */

import { describe, expect, it } from 'vitest';
import { MemoryCluster, startMemoryCluster } from './support/memory-cluster.ts';
import { decodeFrame } from '../../../src/raft/driver/frames.ts';

describe('graceful stop of a node', () => {
  it('completes if it was requested during bootstrap', () => {
    const cluster = new MemoryCluster(1);
    cluster.autoCompleteDisks = false;
    cluster.settle();
    const { node } = cluster.at(0);
    node.stop();
    // The write completes before the node has processed the stop request.
    cluster.completeDisk(cluster.at(0));
    cluster.autoCompleteDisks = true;
    expect(cluster.runTicks(200, () => node.stopped)).toBe(true);
  });

  it('ends its incarnation, and requests no new one', () => {
    const cluster = startMemoryCluster(3);
    const { node } = cluster.nodes.find((member) => member !== cluster.leader)!;
    node.stop();
    cluster.runTicks(20);
    expect([node.stopped, node.status().incarnation]).toEqual([true, null]);
  });

  it('transfers leadership to another follower if the first target dies', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    // The first follower to receive TimeoutNow is cut off from then on.
    let dead: string | null = null;
    cluster.shouldDeliver = ({ from, to, bytes }) => {
      const frame = decodeFrame(bytes);
      if (frame.kind === 'raft' && frame.message.kind === 'timeout-now') dead ??= to;
      return from !== dead && to !== dead;
    };
    leader.node.stop();
    expect(cluster.runTicks(200, () => leader.node.stopped)).toBe(true);
    expect(dead).not.toBeNull();
    const [successor] = cluster.nodes.filter(({ id }) => id !== leader.id && id !== dead);
    expect(successor!.node.core?.role).toBe('leader');
    expect(
      successor!.events.some(
        (event) => event.kind === 'role-changed' && event.reason === 'asked-to-take-over',
      ),
    ).toBe(true);
  });

  it('completes when all nodes stop at once', () => {
    const cluster = startMemoryCluster(3);
    for (const { node } of cluster.nodes) node.stop();
    expect(cluster.runTicks(3 * 40 + 1, () => cluster.nodes.every(({ node }) => node.stopped))).toBe(true);
  });

  it('completes when no other node is reachable', () => {
    const cluster = startMemoryCluster(3);
    cluster.shouldDeliver = () => false;
    for (const { node } of cluster.nodes) node.stop();
    expect(cluster.runTicks(3 * 40 + 1, () => cluster.nodes.every(({ node }) => node.stopped))).toBe(true);
  });
});
