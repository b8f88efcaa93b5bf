/*
 * A follower forwards batches of commands to the leader. If it gets no result, it sends an empty batch as a
 * probe, and resends only what the leader reports missing.
 *
 * `submitAndWait(count, bytes, ticks)` submits `count` commands of that size on the follower, and returns
 * whether all were applied within `ticks`.
 */

import { describe, expect, it } from 'vitest';
import { decodeFrame, mayOvertake } from '../../../src/raft/driver/frames.ts';
import { replicaSettings } from '../../../src/raft/library/replica-options.ts';
import { startMemoryCluster, type TestFrame, type TestNode } from './support/memory-cluster.ts';

const settings = replicaSettings();
const { electionTicks } = settings;

/** The number of commands in a frame. Null if it is not a batch. */
function commandsIn({ bytes }: TestFrame): number | null {
  const frame = decodeFrame(bytes);
  return frame.kind === 'commands' ? frame.batch.count : null;
}

/**
 * Starts three nodes. One follower's link to the leader carries `bytesPerTick`, and short Raft messages
 * overtake its queue. `link.sent` counts the commands sent over it, and `link.loses` selects the frames to
 * drop.
 */
function withSlowFollower(bytesPerTick: number) {
  const cluster = startMemoryCluster(3, { settings });
  const leader = cluster.leader!;
  const follower = cluster.nodes.find((node) => node !== leader)!;
  const queue: { readonly bytes: Uint8Array; left: number }[] = [];
  const link: { sent: number; loses: (frame: TestFrame) => boolean } = { sent: 0, loses: () => false };
  cluster.shouldDeliver = (frame) => {
    if (frame.from !== follower.id || mayOvertake(frame.bytes)) return true;
    link.sent += commandsIn(frame) ?? 0;
    if (!link.loses(frame)) queue.push({ bytes: frame.bytes, left: frame.bytes.length });
    return false;
  };
  const transmit = (): void => {
    for (let budget = bytesPerTick; budget > 0 && queue.length > 0;) {
      const first = queue[0]!;
      const part = Math.min(budget, first.left);
      budget -= part;
      first.left -= part;
      if (first.left === 0) cluster.receive(leader, follower.id, queue.shift()!.bytes);
    }
  };
  /** Submits commands on the follower, and returns whether they were applied within `ticks`. */
  const submitAndWait = (
    count: number,
    bytes: number,
    ticks: number,
    eachTick = (): void => undefined,
  ): boolean => {
    const ids = Array.from({ length: count }, () => cluster.submit(follower, new Uint8Array(bytes)));
    return cluster.runTicks(ticks, () => {
      eachTick();
      transmit();
      return ids.every((id) => follower.machine.results.has(id));
    });
  };
  return { leader, link, submitAndWait };
}

const lastIndexOf = ({ node }: TestNode): number => node.core!.log.lastIndex;

describe('a follower on a slow link', () => {
  // With ticks of 10 ms, these are 5 Mbit/s and 1 Mbit/s.
  it.each([
    { count: 1, bytes: 2_000_000, bytesPerTick: 6_250 },
    { count: 8, bytes: 250_000, bytesPerTick: 6_250 },
    { count: 4, bytes: 100_000, bytesPerTick: 1_250 },
  ])(
    'sends $count commands of $bytes bytes once at $bytesPerTick bytes per tick',
    ({ count, bytes, bytesPerTick }) => {
      const { link, submitAndWait } = withSlowFollower(bytesPerTick);
      expect(submitAndWait(count, bytes, 1_000)).toBe(true);
      expect(link.sent).toBe(count);
      expect(submitAndWait(1, 10, 5), 'the next command does not wait behind copies').toBe(true);
    },
  );

  it('resends only once after a loss, although every later batch is refused', () => {
    const { link, submitAndWait } = withSlowFollower(12_500);

    // The first of eight commands is lost, so the leader refuses the other seven. All eight are sent twice.
    link.loses = (frame) => link.sent === 1 && commandsIn(frame) === 1;
    expect(submitAndWait(8, 250_000, 1_000)).toBe(true);
    expect(link.sent).toBe(2 * 8);
  });

  it('resends nothing while the leader refuses commands, and once afterwards', () => {
    const { leader, link, submitAndWait } = withSlowFollower(1_250);

    // The leader's disk has no room for 400 ticks, by which time the four commands have been sent just once.
    leader.log.roomBytes = 0;
    let ticks = 0;
    const makeRoomLater = (): void => {
      ticks += 1;
      if (ticks !== 400) return;
      expect(link.sent).toBe(4);
      leader.log.makeRoom();
    };

    expect(submitAndWait(4, 100_000, 1_000, makeRoomLater)).toBe(true);
    expect(link.sent).toBe(2 * 4);
  });
});

describe('a probe for lost commands', () => {
  it('makes the follower resend a last batch that was lost, within an election timeout', () => {
    const { link, submitAndWait } = withSlowFollower(Infinity);
    link.loses = (frame) => link.sent === 1 && commandsIn(frame) === 1;
    expect(submitAndWait(1, 2_000_000, electionTicks + 5)).toBe(true);
    expect(link.sent).toBe(2);
  });

  it('does not delay a later resend if it found nothing lost', () => {
    const { link, submitAndWait } = withSlowFollower(25_000);

    // The first command needs 80 ticks on this link, which is long enough for a probe.
    expect(submitAndWait(1, 2_000_000, 1_000)).toBe(true);

    // The second is lost. It has time for one election timeout, the 80 ticks of its resend, and some slack.
    link.loses = (frame) => link.sent === 2 && commandsIn(frame) === 1;
    expect(submitAndWait(1, 2_000_000, electionTicks + 100)).toBe(true);
  });

  it('adds no entry to the log', () => {
    const { leader, submitAndWait } = withSlowFollower(1_250);
    const before = lastIndexOf(leader);

    // The first command needs 160 ticks, so probes are sent. The log grows only by the two commands.
    expect(submitAndWait(1, 200_000, 1_000)).toBe(true);
    expect(submitAndWait(1, 10, 5)).toBe(true);
    expect(lastIndexOf(leader)).toBe(before + 2);
  });
});
