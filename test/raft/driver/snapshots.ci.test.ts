/*
 * Taking, sending and installing snapshots. In a node's status, `snapshot` describes its newest one.
 *
 * A snapshot is due after `everyLogBytes` of log, and `trailingBytes` of the covered log are kept. A transfer
 * or a failed attempt times out after `stallTicks`. `snapshots.hasRoom = false` makes writes of snapshots
 * fail, and `snapshots.receptions` counts the transfers that a node has begun to receive.
 */

import { describe, expect, it } from 'vitest';
import { decodeFrame } from '../../../src/raft/driver/frames.ts';
import type { RaftEvent } from '../../../src/raft/driver/node-status.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const settings = {
  ...TEST_SETTINGS,
  snapshots: { ...TEST_SETTINGS.snapshots, everyLogBytes: 300_000, trailingBytes: 100_000 },
};
const body = (n: number): Uint8Array => Buffer.alloc(4_000, `${n} `);
const eventsOf = <K extends RaftEvent['kind']>(node: TestNode, kind: K) =>
  node.events.filter((event): event is Extract<RaftEvent, { kind: K }> => event.kind === kind);

/** Submits the commands numbered `from` up to `to`, of 4,000 bytes each. */
function submitMany(cluster: MemoryCluster, node: TestNode, from: number, to: number): void {
  for (let n = from; n < to; n += 1) {
    cluster.submit(node, body(n));
    if (n % 10 === 0) cluster.settle();
  }
  cluster.settle();
}

/** Starts a cluster with a stopped follower that lacks entries which the leader's log has already dropped. */
function laggingFollower(): { cluster: MemoryCluster; leader: TestNode; lagging: TestNode } {
  const cluster = startMemoryCluster(3, { settings });
  const leader = cluster.leader!;
  const lagging = cluster.nodes.find((member) => member !== leader)!;
  cluster.kill(lagging);
  submitMany(cluster, leader, 0, 200);
  expect(leader.node.status().firstIndex).toBeGreaterThan(lagging.log.entries.length + 1);
  return { cluster, leader, lagging };
}

/** Starts the lagging follower, and loses the chunks from byte 200,000 on, so that its transfer stalls. */
function stallTransfer(cluster: MemoryCluster, lagging: TestNode): void {
  let hasLostChunk = false;
  cluster.shouldDeliver = ({ bytes }) => {
    const frame = decodeFrame(bytes);
    const isLost = frame.kind === 'snapshot-chunk' && frame.chunk.offset >= 200_000;
    hasLostChunk ||= isLost;
    return !isLost;
  };
  cluster.start(lagging);
  expect(cluster.runTicks(100, () => hasLostChunk)).toBe(true);

  // The follower has begun the file, but has not completed it.
  expect(lagging.snapshots.receptions).toBe(1);
  expect(lagging.snapshots.newest).toBeNull();
}

/**
 * Restarts a slow node that has `entries` entries of 1,000 bytes and no snapshot. `taken` is the index of its
 * first snapshot.
 */
function restartedBehind(entries: number): { member: TestNode; lastIndex: number; taken: number } {
  const cluster = startMemoryCluster(1, { settings, clockStepMs: 3 });
  const member = cluster.at(0);
  member.snapshots.hasRoom = false;
  for (let n = 0; n < entries; n += 1) {
    cluster.submit(member, Buffer.alloc(1_000, `${n} `));
    cluster.settle();
  }
  const { lastIndex } = member.node.status();

  member.snapshots.hasRoom = true;
  member.events.length = 0;
  cluster.restart(member);
  expect(cluster.runTicks(50, () => eventsOf(member, 'snapshot-taken').length > 0)).toBe(true);
  return { member, lastIndex, taken: eventsOf(member, 'snapshot-taken')[0]!.index };
}

describe('taking a snapshot', () => {
  it('drops the covered entries on every node, except for a trailing part', () => {
    const cluster = startMemoryCluster(3, { settings });
    submitMany(cluster, cluster.leader!, 0, 200);
    cluster.runTicks(10);
    for (const member of cluster.nodes) {
      const { snapshot, firstIndex, lastIndex } = member.node.status();
      expect(snapshot?.index).toBeGreaterThan(0);
      expect(firstIndex).toBeGreaterThan(1);
      expect(firstIndex).toBeLessThanOrEqual(snapshot!.index);
      expect(lastIndex).toBeGreaterThan(firstIndex);
      expect(member.log.base.index).toBe(firstIndex - 1);
    }
    expect(cluster.isInSync).toBe(true);
  });

  it('captures the state at its start, although commands are applied meanwhile', () => {
    const cluster = startMemoryCluster(1, { settings });
    const member = cluster.at(0);
    submitMany(cluster, member, 0, 60);

    // The snapshot begins after 60 commands, and 30 more are applied before it is complete.
    cluster.autoCompleteDisks = false;
    member.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.settle();
    const frozenAt = member.node.status().appliedIndex;
    for (let n = 0; n < 30; n += 1) {
      cluster.submit(member, body(n));
      while (cluster.turn(member));
      cluster.completeDisk(member);
    }
    cluster.autoCompleteDisks = true;
    cluster.settle();
    expect(member.node.status().snapshot?.index).toBe(frozenAt);

    // After a restart, the snapshot and the log add up to the same 90 commands, none of them twice.
    const before = member.node.status();
    cluster.restart(member);
    expect(cluster.runTicks(50, () => cluster.leader === member)).toBe(true);
    cluster.settle();
    expect(member.machine.bodies).toHaveLength(90);
    // The first three parts of the hash describe the state machine.
    expect(member.node.status().stateHash.split('-').slice(0, 3)).toEqual(
      before.stateHash.split('-').slice(0, 3),
    );
  });

  it('responds to an admin request only once the snapshot is durable', () => {
    const cluster = startMemoryCluster(1);
    const member = cluster.at(0);
    submitMany(cluster, member, 0, 3);
    const answers: unknown[] = [];
    cluster.autoCompleteDisks = false;
    member.node.administer({ kind: 'take-snapshot' }, (answer) => answers.push(answer));
    cluster.settle();
    expect(answers).toEqual([]);
    cluster.autoCompleteDisks = true;
    cluster.settle();
    expect(answers).toMatchObject([{ kind: 'done' }]);
    expect(eventsOf(member, 'snapshot-taken')).toHaveLength(1);
  });

  it('waits until a restarted node has caught up', () => {
    const { member, lastIndex, taken } = restartedBehind(400);
    expect(eventsOf(member, 'applied').length, 'it took many turns').toBeGreaterThan(100);
    // Within 64 entries of the end counts as caught up here.
    expect(taken).toBeGreaterThanOrEqual(lastIndex - 64);
  });

  it('stops waiting for a restarted node after twice `everyLogBytes`', () => {
    const { lastIndex, taken } = restartedBehind(900);
    // An entry takes at most 1,100 bytes, including its headers.
    expect(taken).toBeGreaterThan(2 * (settings.snapshots.everyLogBytes / 1_100));
    expect(taken).toBeLessThan(lastIndex - 64);
  });

  it.each([
    // A turn writes about 256 KiB in pieces of up to 64 KiB, and less if its time runs out.
    { clock: 'stands still', clockStepMs: 0, maxWriteBytes: (256 + 64) * 1_024, minWrites: 3 },
    { clock: 'runs fast', clockStepMs: 3, maxWriteBytes: 3 * 64 * 1_024, minWrites: 8 },
  ])('writes in small batches if the clock $clock', ({ clockStepMs, maxWriteBytes, minWrites }) => {
    const cluster = startMemoryCluster(1, { clockStepMs });
    const member = cluster.at(0);
    for (let n = 0; n < 250; n += 1) {
      cluster.submit(member, body(n));
      cluster.settle();
    }

    member.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.settle();
    expect(eventsOf(member, 'snapshot-taken')).toHaveLength(1);

    // The state is 250 commands of 4,000 bytes.
    const { writes } = member.snapshots;
    expect(writes.reduce((sum, bytes) => sum + bytes, 0)).toBeGreaterThan(1_000_000);
    expect(Math.max(...writes)).toBeLessThan(maxWriteBytes);
    expect(writes.length).toBeGreaterThan(minWrites);
  });

  it('is retried at intervals while the disk is full, until it succeeds', () => {
    const cluster = startMemoryCluster(1, { settings });
    const member = cluster.at(0);
    member.snapshots.hasRoom = false;
    submitMany(cluster, member, 0, 100);
    expect(member.node.status().snapshot).toBeNull();

    cluster.runTicks(2 * settings.snapshots.stallTicks);
    const attempts = eventsOf(member, 'snapshot-failed').length;
    expect(attempts).toBeGreaterThan(1);
    expect(attempts, 'not in every turn').toBeLessThan(5);

    member.snapshots.hasRoom = true;
    expect(
      cluster.runTicks(settings.snapshots.stallTicks + 1, () => member.node.status().snapshot !== null),
    ).toBe(true);
    cluster.runTicks(2 * settings.snapshots.stallTicks);
    expect(eventsOf(member, 'snapshot-taken')).toHaveLength(1);
  });
});

describe('the snapshot interval with a large state', () => {
  /** The log between two snapshots must be as large as the last snapshot, and at least 50,000 bytes. */
  const proportional = { ...settings.snapshots, everyLogBytes: 50_000, logPerSnapshotByte: 1 };

  /** Returns the total bytes of all snapshots but the last, and the bytes of all commands. */
  function bytesWritten(snapshots: typeof proportional): {
    readonly snapshotBytes: number;
    readonly logBytes: number;
  } {
    const cluster = startMemoryCluster(1, { settings: { ...settings, snapshots } });
    const member = cluster.at(0);
    submitMany(cluster, member, 0, 300);
    const taken = eventsOf(member, 'snapshot-taken').map(({ bytes }) => bytes);
    expect(taken.length).toBeGreaterThan(2);
    return {
      snapshotBytes: taken.slice(0, -1).reduce((sum, bytes) => sum + bytes, 0),
      logBytes: 300 * 4_000,
    };
  }

  it('grows with the state, so that snapshots write no more bytes than the log', () => {
    const { snapshotBytes, logBytes } = bytesWritten(proportional);
    expect(snapshotBytes).toBeLessThanOrEqual(logBytes);

    // For comparison, a fixed interval writes far more.
    const fixedInterval = bytesWritten({ ...proportional, logPerSnapshotByte: 0 });
    expect(fixedInterval.snapshotBytes).toBeGreaterThan(2 * fixedInterval.logBytes);
  });

  it('also grows after a snapshot from the leader, and after a restart', () => {
    const cluster = startMemoryCluster(3, { settings: { ...settings, snapshots: proportional } });
    const leader = cluster.leader!;
    const lagging = cluster.nodes.find((member) => member !== leader)!;

    // The follower is sent a snapshot of 200 commands, so its next one is due about 200 commands later.
    cluster.kill(lagging);
    submitMany(cluster, leader, 0, 200);
    leader.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.settle();
    cluster.start(lagging);
    expect(cluster.runTicks(300, () => cluster.isInSync)).toBe(true);
    const { snapshot } = lagging.node.status();
    expect(eventsOf(lagging, 'snapshot-installed')).toHaveLength(1);

    // It has taken none after 180 more, despite a restart among them, and one after 220.
    submitMany(cluster, leader, 200, 300);
    cluster.restart(lagging);
    expect(cluster.runTicks(300, () => cluster.isInSync)).toBe(true);
    submitMany(cluster, leader, 300, 380);
    expect(lagging.node.status().snapshot).toEqual(snapshot);
    submitMany(cluster, leader, 380, 420);
    expect(lagging.node.status().snapshot?.index).toBeGreaterThan(snapshot!.index);
  });
});

describe('a corrupt stored snapshot', () => {
  it('is detected and reported when it is sent, and replaced by a new one', () => {
    const { cluster, leader, lagging } = laggingFollower();
    leader.snapshots.corrupt();
    const corruptIndex = leader.node.status().snapshot?.index;

    // The leader cannot write a new snapshot yet, so the damage stays in its status.
    leader.snapshots.hasRoom = false;
    cluster.start(lagging);
    cluster.runTicks(50);
    expect(leader.node.status().damagedSnapshotAt).toBe(corruptIndex);
    expect(eventsOf(leader, 'snapshot-damaged')).toMatchObject([{ index: corruptIndex }]);

    leader.snapshots.hasRoom = true;
    expect(cluster.runTicks(2 * settings.snapshots.stallTicks, () => cluster.isInSync)).toBe(true);
    expect(lagging.machine.bodies).toHaveLength(200);
    expect(leader.node.status().damagedSnapshotAt).toBeNull();
    expect(eventsOf(leader, 'snapshot-damaged')).toHaveLength(1);
  });

  it('is replaced even if no entry was applied since it was taken', () => {
    const { cluster, leader, lagging } = laggingFollower();
    leader.node.administer({ kind: 'take-snapshot' }, () => undefined);
    cluster.settle();
    leader.snapshots.corrupt();
    cluster.start(lagging);
    expect(cluster.runTicks(300, () => cluster.isInSync)).toBe(true);
    expect(lagging.machine.bodies).toHaveLength(200);
  });
});

describe('a restarted node', () => {
  it('loads its snapshot, and then applies the rest of the log', () => {
    const cluster = startMemoryCluster(3, { settings });
    submitMany(cluster, cluster.leader!, 0, 200);
    cluster.runTicks(10);
    for (const member of cluster.nodes) cluster.kill(member);
    for (const member of cluster.nodes) cluster.start(member);
    expect(cluster.runTicks(300, () => cluster.leader !== undefined && cluster.isInSync)).toBe(true);
    for (const member of cluster.nodes) {
      expect(member.machine.bodies).toHaveLength(200);
      expect(eventsOf(member, 'snapshot-installed')).toHaveLength(1);
    }
  });

  it('responds to heartbeats while it loads its snapshot', () => {
    const cluster = startMemoryCluster(3, { settings });
    const leader = cluster.leader!;
    const other = cluster.nodes.find((member) => member !== leader)!;
    submitMany(cluster, leader, 0, 200);
    cluster.runTicks(10);

    // The follower restarts with a disk that completes nothing, so its snapshot is never read.
    cluster.kill(other);
    cluster.autoCompleteDisks = false;
    cluster.start(other);
    for (let n = 0; n < 50; n += 1) {
      cluster.runTicks(1);
      for (const member of cluster.nodes) if (member !== other) cluster.completeDisk(member);
    }
    expect(other.machine.bodies).toHaveLength(0);
    expect(leader.node.core?.role, 'the leader keeps leading').toBe('leader');
    expect(other.node.leader()).toBe(leader.id);

    cluster.autoCompleteDisks = true;
    expect(cluster.runTicks(50, () => cluster.isInSync)).toBe(true);
  });
});

describe('a follower that needs entries which the leader has dropped', () => {
  it('resumes the snapshot transfer after a reconnect', () => {
    const { cluster, leader, lagging } = laggingFollower();
    stallTransfer(cluster, lagging);

    const offsets: number[] = [];
    cluster.shouldDeliver = ({ bytes }) => {
      const frame = decodeFrame(bytes);
      if (frame.kind === 'snapshot-chunk') offsets.push(frame.chunk.offset);
      return true;
    };
    cluster.reconnect(leader, lagging);

    // The connection breaks at every fifth step, and a tick passes at every twentieth.
    for (let n = 0; n < 2_000 && !cluster.isInSync; n += 1) {
      cluster.step();
      if (n % 5 === 4) cluster.reconnect(leader, lagging);
      if (n % 20 === 19) cluster.runTicks(1);
    }
    expect(cluster.runTicks(100, () => cluster.isInSync)).toBe(true);

    // The follower began the file only once. The leader went on with the first lost chunk, the fifth.
    expect(lagging.snapshots.receptions).toBe(1);
    expect(Math.min(...offsets)).toBe(4 * settings.snapshots.chunkBytes);
    expect(lagging.machine.bodies).toHaveLength(200);
  });

  it('receives the snapshot once its disk has space', () => {
    const { cluster, lagging } = laggingFollower();
    lagging.snapshots.hasRoom = false;
    cluster.start(lagging);
    cluster.runTicks(3 * TEST_SETTINGS.snapshots.stallTicks);
    expect(lagging.snapshots.receptions).toBeGreaterThan(1);
    lagging.snapshots.hasRoom = true;
    expect(cluster.runTicks(3 * TEST_SETTINGS.snapshots.stallTicks, () => cluster.isInSync)).toBe(true);
  });

  it('does not block the leader’s log compaction if the transfer never completes', () => {
    const { cluster, leader, lagging } = laggingFollower();
    cluster.start(lagging);
    cluster.shouldDeliver = ({ to, bytes }) =>
      to !== lagging.id || decodeFrame(bytes).kind !== 'snapshot-chunk';
    cluster.runTicks(TEST_SETTINGS.snapshots.stallTicks + 50);
    expect(eventsOf(leader, 'snapshot-failed').length).toBeGreaterThan(0);

    // The start of the leader's log moves on, although the follower still lacks those entries.
    const { firstIndex } = leader.node.status();
    submitMany(cluster, leader, 200, 500);
    cluster.runTicks(TEST_SETTINGS.snapshots.stallTicks + 50);
    submitMany(cluster, leader, 500, 700);
    expect(leader.node.status().firstIndex).toBeGreaterThan(firstIndex);
  });
});

describe('a follower that has just been sent a snapshot', () => {
  it('needs no second one, although the leader keeps writing', () => {
    const { cluster, leader, lagging } = laggingFollower();
    cluster.start(lagging);
    const sent = () => eventsOf(leader, 'snapshot-sent').length;
    // The snapshot is delivered, but no entries are.
    cluster.shouldDeliver = ({ to, bytes }) => {
      const frame = decodeFrame(bytes);
      const hasEntries =
        frame.kind === 'raft' && frame.message.kind === 'append-entries' && frame.message.entries.length > 0;
      return to !== lagging.id || !hasEntries;
    };
    expect(cluster.runTicks(300, () => sent() === 1)).toBe(true);

    // These 1.2 MB are enough for several more snapshots on the leader.
    submitMany(cluster, leader, 200, 500);
    cluster.shouldDeliver = () => true;
    expect(cluster.runTicks(100, () => cluster.isInSync)).toBe(true);
    expect(sent(), 'no second one was needed').toBe(1);
    expect(lagging.machine.bodies).toHaveLength(500);
  });
});
