import { describe, expect, it } from 'vitest';
import { NodeLab, bornLab } from './support/node-lab.ts';
import { decodeFrame } from '../../../src/raft/driver/frames.ts';

describe('graceful stop of a node', () => {
  it('completes if it was requested during bootstrap', () => {
    const cluster = new NodeLab(1);
    cluster.disksAnswer = false;
    cluster.settle();
    const { node } = cluster.at(0);
    node.stop();
    // The write completes before the node has processed the stop request.
    cluster.completeDisk(cluster.at(0));
    cluster.disksAnswer = true;
    expect(cluster.pass(200, () => node.stopped)).toBe(true);
  });

  it('transfers leadership to another follower if the first target dies', () => {
    const cluster = bornLab(3);
    const leader = cluster.leader!;
    // The first follower to receive TimeoutNow is cut off from then on.
    let dead: string | null = null;
    cluster.carries = ({ from, to, bytes }) => {
      const frame = decodeFrame(bytes);
      if (frame.kind === 'raft' && frame.message.kind === 'timeout-now') dead ??= to;
      return from !== dead && to !== dead;
    };
    leader.node.stop();
    expect(cluster.pass(200, () => leader.node.stopped)).toBe(true);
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
    const cluster = bornLab(3);
    for (const { node } of cluster.nodes) node.stop();
    expect(cluster.pass(3 * 40 + 1, () => cluster.nodes.every(({ node }) => node.stopped))).toBe(true);
  });

  it('completes when no other node is reachable', () => {
    const cluster = bornLab(3);
    cluster.carries = () => false;
    for (const { node } of cluster.nodes) node.stop();
    expect(cluster.pass(3 * 40 + 1, () => cluster.nodes.every(({ node }) => node.stopped))).toBe(true);
  });
});
