/*
 * A frame is one message between nodes. A very large one can take longer to arrive than an election timeout,
 * so the network calls `arriving(from)` while its bytes come in.
 */

import { describe, expect, it } from 'vitest';
import { decodeFrame, mayOvertake } from '../../../src/raft/driver/frames.ts';
import {
  TEST_SETTINGS,
  startMemoryCluster,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const TICKS = 5 * TEST_SETTINGS.electionTicks;

/** Simulates a long frame on each link for `TICKS` ticks: bytes keep arriving, but no frame is completed. */
function passLongFrames(
  cluster: MemoryCluster,
  links: readonly (readonly [from: TestNode, to: TestNode])[],
): void {
  cluster.shouldDeliver = (frame) =>
    !links.some(([from, to]) => from.id === frame.from && to.id === frame.to);
  for (let tick = 0; tick < TICKS; tick += 1) {
    for (const [from, to] of links) to.node.arriving(from.id);
    cluster.runTicks(1);
  }
}

function threeNodes() {
  const cluster = startMemoryCluster(3);
  const leader = cluster.leader!;
  const roleChangeCounts = () =>
    cluster.nodes.map(({ events }) => events.filter(({ kind }) => kind === 'role-changed').length);
  return {
    cluster,
    leader,
    followers: cluster.nodes.filter((node) => node !== leader),
    roleChangeCounts,
  };
}

describe('a frame that takes longer than an election timeout', () => {
  it.each(['from the leader', 'to the leader'])('causes no election while it travels %s', (direction) => {
    const { cluster, leader, followers, roleChangeCounts } = threeNodes();
    const before = roleChangeCounts();
    passLongFrames(
      cluster,
      followers.map((node) => (direction === 'from the leader' ? [leader, node] : [node, leader])),
    );
    expect(roleChangeCounts()).toEqual(before);
  });

  it('does not count as the confirmation of a read', () => {
    const { cluster, leader, followers } = threeNodes();
    leader.node.read();
    passLongFrames(
      cluster,
      followers.map((node) => [leader, node]),
    );
    expect(leader.machine.safeReads).toEqual([]);
  });

  it('does not delay an election if it comes from a follower', () => {
    const { cluster, leader, followers } = threeNodes();
    cluster.kill(leader);
    for (let tick = 0; tick < TICKS; tick += 1) {
      for (const to of followers) for (const from of followers) if (from !== to) to.node.arriving(from.id);
      cluster.runTicks(1);
    }
    expect(cluster.leader).toBeDefined();
  });

  it('does not delay reads if short frames can overtake it', () => {
    const { cluster, leader, followers } = threeNodes();

    // Only the frames that may overtake a long one arrive, so the command does not.
    cluster.shouldDeliver = ({ bytes }) => mayOvertake(bytes);
    cluster.submit(leader, new Uint8Array(100));
    for (const { node } of cluster.nodes) node.read();
    cluster.runTicks(2);

    // Each node's read is confirmed while the command is still uncommitted.
    expect([leader, ...followers].map(({ machine }) => machine.safeReads.length)).toEqual([1, 1, 1]);
    expect(leader.node.core!.commitIndex).toBeLessThan(leader.node.core!.log.lastIndex);
  });

  it('is preceded by heartbeats while the leader copies its command', () => {
    const { cluster, leader, followers } = threeNodes();
    cluster.runTicks(TEST_SETTINGS.heartbeatTicks);

    // Record the Raft messages that one follower is sent.
    const kinds: string[] = [];
    cluster.shouldDeliver = ({ to, bytes }) => {
      const frame = decodeFrame(bytes);
      if (to === followers[0]!.id && frame.kind === 'raft') kinds.push(frame.message.kind);
      return false;
    };

    // A leader repeats its last heartbeat before each copy of 8 MiB or more. This command causes two.
    cluster.submit(leader, new Uint8Array(8 << 20));
    cluster.settle();
    expect(kinds).toEqual(['heartbeat', 'heartbeat', 'append-entries']);
  });
});
