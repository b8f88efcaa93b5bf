/*
 * How a cluster limits memory and log growth when it cannot commit, and how it reacts to full disks and
 * unresponsive nodes. In this API, "room" means free disk space.
 *
 * A full disk still has a reserve (`reserveBytes`) for the entries of a new leader. A voided command will
 * never be applied.
 *
 * Nodes report a full disk to each other in `room` frames. A leader reports a follower as silent after
 * `silenceTicks` without progress. `shouldDeliver` decides which frames arrive.
 */

import { describe, expect, it } from 'vitest';
import { decodeFrame } from '../../../src/raft/driver/frames.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const settings: RaftSettings = {
  ...TEST_SETTINGS,
  maxUncommittedBytes: 512 * 1024,
  maxInflightBytes: 128 * 1024,
  submitter: {
    ...TEST_SETTINGS.submitter,
    waitingCommands: 500,
    waitingBytes: 256 * 1024,
    windowCommands: 200,
  },
};
const COMMAND = new Uint8Array(2_000);
/** Assumes ticks of 50 ms. */
const TICKS_A_MINUTE = 1_200;

const uncommittedBytes = ({ node }: TestNode): number => {
  const { log, commitIndex } = node.core!;
  return log
    .slice((commitIndex + 1) as never, log.lastIndex, Number.MAX_SAFE_INTEGER)
    .reduce((sum, { bytes }) => sum + bytes.length, 0);
};

/**
 * In every tick, submits commands to each node until it refuses one. Counts the accepted commands in
 * `accepted`.
 */
function flood(cluster: MemoryCluster, ticks: number, accepted: Map<TestNode, number>): void {
  for (let n = 0; n < ticks; n += 1) {
    for (const member of cluster.running) {
      while (member.node.submit(COMMAND).kind === 'accepted')
        accepted.set(member, (accepted.get(member) ?? 0) + 1);
    }
    cluster.runTicks(1);
  }
}

/** The number of a node's accepted commands that have no outcome yet. */
const pendingAt = (accepted: Map<TestNode, number>, member: TestNode): number =>
  (accepted.get(member) ?? 0) -
  member.machine.resultCount -
  member.machine.voidedIds.length -
  member.machine.lostIds.length;

describe('a cluster that cannot commit, under full load for ten minutes', () => {
  it('keeps its queues and logs within their limits, and refuses further commands', () => {
    const cluster = startMemoryCluster(3, { settings });
    const accepted = new Map<TestNode, number>();
    const dead = cluster.nodes.find((member) => member !== cluster.leader)!;
    cluster.kill(dead);
    const alive = cluster.running;

    // The two remaining nodes can exchange everything except log entries.
    cluster.shouldDeliver = ({ bytes }) => {
      const frame = decodeFrame(bytes);
      return (
        frame.kind !== 'raft' || frame.message.kind !== 'append-entries' || frame.message.entries.length === 0
      );
    };

    // The queues are full after one minute, and must not grow in nine more.
    flood(cluster, TICKS_A_MINUTE, accepted);
    const afterOneMinute = alive.map((member) => [
      pendingAt(accepted, member),
      member.node.core!.log.lastIndex,
    ]);
    flood(cluster, 9 * TICKS_A_MINUTE, accepted);

    for (const [index, member] of alive.entries()) {
      const [pendingBefore, lastIndex] = afterOneMinute[index]!;
      // The 4,096 bytes are slack for a log that ends slightly above the limit.
      expect(uncommittedBytes(member)).toBeLessThanOrEqual(settings.maxUncommittedBytes + 4_096);
      expect(pendingAt(accepted, member)).toBeLessThanOrEqual(pendingBefore!);
      // Each leader that cannot commit adds only the no-op of its term.
      expect(member.node.core!.log.lastIndex - lastIndex!).toBeLessThan(500);
      expect(member.node.submit(COMMAND)).toEqual({ kind: 'refused', reason: 'full' });
    }

    cluster.shouldDeliver = () => true;
    expect(cluster.runTicks(400, () => cluster.leader !== undefined && cluster.isInSync)).toBe(true);
  });
});

describe('a leader whose followers acknowledge no entries', () => {
  it('refuses commands beyond `maxUncommittedBytes`, and sends the reason', () => {
    const cluster = startMemoryCluster(3, { settings });
    const leader = cluster.leader!;
    const refusals: string[] = [];
    const stuck = new Set(cluster.nodes.filter((member) => member !== leader));
    const accepted = new Map<TestNode, number>();

    // Record the reasons of the leader's refusals, and drop the followers' acknowledgements.
    cluster.shouldDeliver = ({ from, bytes }) => {
      const frame = decodeFrame(bytes);
      if (frame.kind === 'refusal') refusals.push(frame.refusal.reason);
      const accepts = frame.kind === 'raft' && frame.message.kind === 'append-entries-accepted';
      return !(accepts && [...stuck].some(({ id }) => id === from));
    };

    // The flood ends before the followers would count as silent.
    flood(cluster, TEST_SETTINGS.silenceTicks - 10, accepted);
    expect(leader.node.core?.role).toBe('leader');
    expect(uncommittedBytes(leader)).toBeLessThanOrEqual(settings.maxUncommittedBytes + 4_096);
    // After a refusal, a follower sends an empty batch to ask what the leader lacks. `gap` answers that.
    expect(new Set(refusals)).toEqual(new Set(['too-much-uncommitted', 'gap']));

    cluster.shouldDeliver = () => true;
    expect(
      cluster.runTicks(
        400,
        () => cluster.isInSync && cluster.running.every((member) => pendingAt(accepted, member) === 0),
      ),
    ).toBe(true);
  });
});

describe('a follower that sends messages but makes no progress', () => {
  it('counts as silent if its acknowledged index stays below the commit index', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const stuckFollower = cluster.nodes.find((member) => member !== leader)!;
    cluster.shouldDeliver = ({ from, bytes }) => {
      const frame = decodeFrame(bytes);
      return !(
        from === stuckFollower.id &&
        frame.kind === 'raft' &&
        frame.message.kind === 'append-entries-accepted'
      );
    };

    cluster.submit(leader, 'something to follow');
    const isReportedSilent = () =>
      leader.events.some((event) => event.kind === 'node-silent' && event.node === stuckFollower.id);
    expect(cluster.runTicks(TEST_SETTINGS.silenceTicks + 20, isReportedSilent)).toBe(true);
  });

  it('is readmitted only once its log grows again', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const stuckFollower = cluster.nodes.find((member) => member !== leader)!;
    const admissions = () => stuckFollower.events.filter(({ kind }) => kind === 'incarnation-began').length;
    const admissionsBefore = admissions();
    cluster.shouldDeliver = ({ from, bytes }) => {
      const frame = decodeFrame(bytes);
      const isAcceptance = frame.kind === 'raft' && frame.message.kind === 'append-entries-accepted';
      return from !== stuckFollower.id || !isAcceptance;
    };

    // Each entry brings the follower the commit index, so it learns that its incarnation has ended.
    for (let round = 0; round < 3 * TEST_SETTINGS.silenceTicks; round += 1) {
      cluster.submit(leader, `command ${round}`);
      cluster.runTicks(1, () => false);
    }
    expect(leader.events.filter(({ kind }) => kind === 'node-silent')).toHaveLength(1);
    expect(admissions()).toBe(admissionsBefore);

    cluster.shouldDeliver = () => true;
    expect(cluster.runTicks(TEST_SETTINGS.silenceTicks, () => admissions() > admissionsBefore)).toBe(true);
  });

  it('counts as silent if it sends only pre-vote requests', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const stuckFollower = cluster.nodes.find((member) => member !== leader)!;
    // It receives nothing, so it keeps trying to start an election.
    cluster.shouldDeliver = ({ to }) => to !== stuckFollower.id;
    const isReportedSilent = () =>
      leader.events.some((event) => event.kind === 'node-silent' && event.node === stuckFollower.id);
    expect(cluster.runTicks(TEST_SETTINGS.silenceTicks + 40, isReportedSilent)).toBe(true);
    expect(cluster.leader).toBe(leader);
  });
});

describe('full disks', () => {
  const fillDisk = (member: TestNode): void => member.log.fill();

  it('a leader with a full disk transfers leadership to a node with free space', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const other = cluster.nodes.find((member) => member !== leader)!;
    fillDisk(leader);
    const id = cluster.submit(other, 'while it is full');
    expect(cluster.runTicks(200, () => cluster.leader !== leader && cluster.leader !== undefined)).toBe(true);
    expect(cluster.runTicks(200, () => other.machine.results.has(id))).toBe(true);
    expect(other.node.status().shortOfRoom).toEqual([leader.id]);

    // The old leader catches up as soon as it has space.
    leader.log.makeRoom();
    expect(
      cluster.runTicks(200, () => cluster.isInSync && other.node.status().shortOfRoom.length === 0),
    ).toBe(true);
  });

  it('all nodes refuse commands with `no-room`, but serve reads, while a majority is full', () => {
    const cluster = startMemoryCluster(3);
    const [member, other, third] = cluster.nodes as [TestNode, TestNode, TestNode];
    fillDisk(member);
    fillDisk(other);
    const allReportTwoFull = () => cluster.nodes.every(({ node }) => node.status().shortOfRoom.length === 2);
    expect(cluster.runTicks(100, allReportTwoFull)).toBe(true);
    for (const { node } of cluster.nodes)
      expect(node.submit(COMMAND)).toEqual({ kind: 'refused', reason: 'no-room' });

    const read = third.node.read();
    expect(
      cluster.runTicks(100, () => third.machine.safeReads.includes(read)),
      'reads still succeed',
    ).toBe(true);

    // Space on one of the two restores a majority that can write.
    member.log.makeRoom();
    expect(cluster.runTicks(100, () => third.node.submit(COMMAND).kind === 'accepted')).toBe(true);
    expect(cluster.runTicks(300, () => third.machine.resultCount > 0)).toBe(true);
  });

  it('a full follower is sent little data, and does not accumulate it in memory', () => {
    const cluster = startMemoryCluster(3, {
      settings: { ...settings, reusesMemory: true, slabBytes: 10_000 },
    });
    const leader = cluster.leader!;
    const full = cluster.nodes.find((member) => member !== leader)!;
    fillDisk(full);
    full.log.reserveBytes = 0;
    for (let n = 0; n < 50; n += 1) {
      cluster.submit(leader, COMMAND);
      cluster.runTicks(1);
    }
    cluster.runTicks(30);

    // The follower is 50 commands behind. On average it is sent less than one command in each tick.
    const ticks = 200;
    let sentBytes = 0;
    cluster.shouldDeliver = ({ to, bytes }) => {
      if (to === full.id) sentBytes += bytes.byteLength;
      return true;
    };
    full.events.length = 0;
    cluster.runTicks(ticks);
    expect(sentBytes).toBeLessThan(ticks * COMMAND.byteLength);

    // The entries that it could not store all arrived in the same buffer, so none was kept.
    const buffers = new Set<ArrayBufferLike>();
    for (const event of full.events)
      if (event.kind === 'received' && event.message.kind === 'append-entries')
        for (const { bytes } of event.message.entries) buffers.add(bytes.buffer);
    expect(buffers.size).toBe(1);

    full.log.makeRoom();
    expect(cluster.runTicks(100, () => cluster.isInSync)).toBe(true);
  });

  /**
   * Returns a cluster with a newly elected leader that has unreplicated commands, and followers with full
   * disks.
   */
  const withFullFollowers = (commands: number, reserveBytes: number): MemoryCluster => {
    // With batches of one, each command becomes a separate entry at once.
    const submitter = { ...TEST_SETTINGS.submitter, batchCommands: 1 };
    const cluster = startMemoryCluster(3, { settings: { ...TEST_SETTINGS, submitter } });
    const leader = cluster.leader!;

    // The leader appends the commands, but no frame with entries arrives.
    cluster.shouldDeliver = ({ bytes }) => {
      const frame = decodeFrame(bytes);
      return !(
        frame.kind === 'raft' &&
        frame.message.kind === 'append-entries' &&
        frame.message.entries.length > 0
      );
    };
    for (let n = 0; n < commands; n += 1) {
      cluster.submit(leader, COMMAND);
      cluster.settle();
    }

    const others = cluster.nodes.filter((member) => member !== leader);
    for (const member of others) {
      fillDisk(member);
      member.log.reserveBytes = reserveBytes;
    }

    // The leader restarts and wins a new term. Keep the followers from electing one of themselves.
    cluster.shouldDeliver = ({ from, to, bytes }) =>
      from === leader.id || to === leader.id || decodeFrame(bytes).kind === 'room';
    cluster.restart(leader);
    expect(
      cluster.runTicks(
        200,
        () => cluster.leader === leader && others.every(({ node }) => node.leader() === leader.id),
      ),
    ).toBe(true);
    cluster.shouldDeliver = () => true;
    return cluster;
  };

  it('full followers store a new leader’s older entries in their reserve, so reads succeed', () => {
    const cluster = withFullFollowers(5, Number.MAX_SAFE_INTEGER);
    const [member] = cluster.nodes.filter((node) => node !== cluster.leader) as [TestNode];
    const { lastIndex } = cluster.leader!.node.core!.log;

    // A read must wait for the new leader's no-op entry, which comes after the five commands.
    const read = member.node.read();
    expect(cluster.runTicks(100, () => member.machine.safeReads.includes(read))).toBe(true);
    expect(member.node.core!.commitIndex).toBeGreaterThanOrEqual(lastIndex);

    // The reserve is not for new commands.
    cluster.runTicks(30);
    expect(member.node.submit(COMMAND)).toEqual({ kind: 'refused', reason: 'no-room' });
  });

  it('a full follower stores only as many entries as fit in its reserve', () => {
    const cluster = withFullFollowers(5, COMMAND.length - 1);
    const member = cluster.nodes.find((node) => node !== cluster.leader)!;
    const before = member.log.entries.length;
    cluster.runTicks(50);
    expect(member.log.entries.length).toBe(before);

    // This is enough for one command with its headers, but not for two.
    member.log.reserveBytes = COMMAND.length + 500;
    cluster.runTicks(50);
    expect(member.log.entries.length).toBe(before + 1);
  });

  it('a leader with free space appends no forwarded command while a majority is full', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const others = cluster.nodes.filter((member) => member !== leader);
    for (const member of others) fillDisk(member);

    // `unaware` never learns that the other follower is full too, so it accepts a command and forwards it.
    const [unaware, other] = others as [TestNode, TestNode];
    cluster.shouldDeliver = ({ from, to, bytes }) =>
      !(from === other.id && to === unaware.id && decodeFrame(bytes).kind === 'room');
    expect(cluster.runTicks(100, () => leader.node.status().shortOfRoom.length === 2)).toBe(true);

    const { lastIndex } = leader.node.core!.log;
    expect(unaware.node.submit(COMMAND).kind).toBe('accepted');
    cluster.runTicks(30);
    expect(leader.node.core!.log.lastIndex).toBe(lastIndex);
  });

  it('a peer’s full disk is remembered across a reconnect, until the peer restarts', () => {
    const cluster = startMemoryCluster(3);
    const [member, other] = cluster.nodes as [TestNode, TestNode, TestNode];
    fillDisk(other);
    const isKnownAsFull = (): boolean => member.node.status().shortOfRoom.includes(other.id);
    expect(cluster.runTicks(100, isKnownAsFull)).toBe(true);

    // The connection breaks, and the same process connects again.
    const greeting = other.node.greetingFor(member.id);
    member.node.disconnected(other.id, 'it was reset');
    member.node.connected(other.id, greeting);
    cluster.runTicks(20);
    expect(isKnownAsFull(), 'remembered without a new report').toBe(true);

    other.log.makeRoom();
    cluster.restart(other);
    expect(isKnownAsFull()).toBe(false);
  });
});

describe('a leader that has run out of file descriptors', () => {
  it('transfers leadership without being reported as having a full disk', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    Object.assign(leader.log, { roomBytes: 0, lacks: 'files' });
    expect(cluster.runTicks(200, () => cluster.leader !== leader && cluster.leader !== undefined)).toBe(true);
    for (const { node } of cluster.nodes) expect(node.status().shortOfRoom).toEqual([]);
  });
});

describe('a disk that is slow to reserve the next segment', () => {
  it('is not reported as full, so commands wait and the leader stays', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const { term } = leader.node.status();

    // Unlike `fill()`, this leaves no room without reporting a lack of space.
    for (const { log } of cluster.nodes) log.roomBytes = 0;
    const id = cluster.submit(leader, 'while it waits');
    cluster.runTicks(10 * TEST_SETTINGS.electionTicks);
    for (const { node } of cluster.nodes) expect(node.status().shortOfRoom).toEqual([]);
    expect(leader.machine.results.has(id)).toBe(false);
    expect(leader.node.submit(COMMAND).kind).toBe('accepted');

    for (const { log } of cluster.nodes) log.makeRoom();
    expect(cluster.runTicks(200, () => leader.machine.results.has(id))).toBe(true);
    expect([cluster.leader, leader.node.status().term]).toEqual([leader, term]);
  });
});

describe('a hint that a node is unreachable', () => {
  it('starts an election before the timeout if all followers get it about the leader', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    cluster.runTicks(5);
    cluster.kill(leader);
    for (const { node } of cluster.running) node.unreachable(leader.id);
    expect(cluster.runTicks(TEST_SETTINGS.electionTicks - 2, () => cluster.leader !== undefined)).toBe(true);
  });

  it('starts no election if it is about a follower', () => {
    const cluster = startMemoryCluster(3);
    const [member, other] = cluster.nodes.filter((node) => node !== cluster.leader) as [TestNode, TestNode];
    const { term } = cluster.leader!.node.status();
    member.node.unreachable(other.id);
    cluster.runTicks(50);
    expect(cluster.leader!.node.status().term).toBe(term);
  });
});
