/*
 * A node that applies more slowly than the cluster commits has a backlog of unapplied entries. It drops them
 * from memory, and reads them back from disk later.
 *
 * `waitingLogBytes` limits the unapplied entries in memory. A read of the log that returns null has failed,
 * with 'for-now' only temporarily.
 *
 * `keptLogBytes` limits the applied entries in memory. With `reusesMemory`, entries share buffers of
 * `slabBytes` that are recycled.
 */

import { expect, it } from 'vitest';
import { DiskError } from '../../../src/disk/disk.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const settings: RaftSettings = {
  ...TEST_SETTINGS,
  keptLogBytes: 2_000,
  waitingLogBytes: 10_000,
  reusesMemory: true,
  slabBytes: 8_000,
};
const COMMAND = '1'.padEnd(500, ' ');
/** The length of a load. A slow node falls behind by more than one entry in each of these ticks. */
const LOAD_TICKS = 80;

/** Limits a node to applying one entry per tick. Returns a function that restores its speed. */
function slowDown(cluster: MemoryCluster, slow: TestNode): () => void {
  const { machine } = slow;
  const apply = machine.apply.bind(machine);
  machine.apply = (command) => {
    cluster.advanceClock(20);
    return apply(command);
  };
  const turn = cluster.turn.bind(cluster);
  const tick = slow.node.tick.bind(slow.node);
  let mayTurn = true;
  slow.node.tick = () => {
    mayTurn = true;
    tick();
  };
  cluster.turn = (member) => {
    if (member === slow && !mayTurn) return false;
    if (member === slow) mayTurn = false;
    return turn(member);
  };
  return () => {
    machine.apply = apply;
    cluster.turn = turn;
  };
}

/** Commits three commands per tick for `ticks` ticks. Returns the slow node's peak log bytes in memory. */
function commitLoad(cluster: MemoryCluster, slow: TestNode, ticks = LOAD_TICKS): number {
  let peakBytes = 0;
  for (let n = 0; n < ticks; n += 1) {
    for (let more = 0; more < 3; more += 1) {
      cluster.submit(cluster.leader!, COMMAND);
      cluster.settle();
    }
    cluster.runTicks(1);
    peakBytes = Math.max(peakBytes, slow.node.core!.bytesInMemory);
  }
  return peakBytes;
}

const backlogLength = ({ node }: TestNode): number => node.core!.commitIndex - node.status().appliedIndex;

it('a slow follower keeps little of its backlog in memory, and does not delay commits', () => {
  const cluster = startMemoryCluster(3, { settings });
  const slow = cluster.nodes.find((member) => member !== cluster.leader)!;
  const restoreSpeed = slowDown(cluster, slow);

  const peakBytes = commitLoad(cluster, slow);
  expect(backlogLength(slow)).toBeGreaterThan(LOAD_TICKS);
  expect(cluster.leader!.machine.resultCount).toBe(3 * LOAD_TICKS);
  expect(peakBytes).toBeLessThan(2 * settings.waitingLogBytes!);

  restoreSpeed();
  expect(cluster.runTicks(500, () => cluster.isInSync)).toBe(true);
});

it('a backlog longer than the read-ahead is applied in order, reading each entry once', () => {
  const cluster = startMemoryCluster(3, { settings });
  const slow = cluster.nodes.find((member) => member !== cluster.leader)!;
  const restoreSpeed = slowDown(cluster, slow);

  // Record the index of every entry that is read back from disk.
  const read = slow.log.readEntries.bind(slow.log);
  const indexes: number[] = [];
  slow.log.readEntries = (wanted, done) => {
    indexes.push(...wanted.map(({ index }) => index));
    read(wanted, done);
  };

  for (let n = 0; n < 2_500; n += 1) {
    cluster.submit(cluster.leader!, '1');
    cluster.settle();
  }
  restoreSpeed();
  expect(cluster.runTicks(500, () => cluster.isInSync)).toBe(true);

  // A node reads at most 1,024 entries ahead, and more than twice as many were read back.
  expect(indexes.length).toBeGreaterThan(2_048);
  expect(new Set(indexes).size).toBe(indexes.length);
});

it('a node with a long backlog can lead and accept commands before it has caught up', () => {
  const cluster = startMemoryCluster(3, { settings });
  const slow = cluster.nodes.find((member) => member !== cluster.leader)!;
  const restoreSpeed = slowDown(cluster, slow);
  commitLoad(cluster, slow);

  const other = cluster.nodes.find((member) => member !== slow && member !== cluster.leader)!;
  cluster.leader!.node.transfer(slow.id);
  expect(cluster.runTicks(50, () => cluster.leader === slow)).toBe(true);

  // A command completes while the new leader is still far behind.
  const id = cluster.submit(other, COMMAND);
  expect(cluster.runTicks(TEST_SETTINGS.electionTicks, () => other.machine.results.has(id))).toBe(true);
  expect(backlogLength(slow)).toBeGreaterThan(LOAD_TICKS);
  expect(other.node.leader(), 'the slow node still leads').toBe(slow.id);

  restoreSpeed();
  expect(cluster.runTicks(500, () => cluster.isInSync)).toBe(true);
});

it('a node with a backlog accepts commands when it leads again after its uncommitted entries were replaced', () => {
  const submitter = { ...settings.submitter, batchCommands: 1 };
  const cluster = startMemoryCluster(3, {
    settings: { ...settings, submitter, keptLogBytes: 0, waitingLogBytes: 0 },
  });
  const slow = cluster.leader!;
  const others = cluster.nodes.filter((member) => member !== slow);
  const [other] = others as [TestNode];

  // Its entries leave memory once they are committed, and it never gets them back.
  slow.log.readEntries = () => undefined;
  for (let n = 0; n < 5; n += 1) {
    cluster.submit(other, COMMAND);
    cluster.runTicks(1);
  }
  expect(backlogLength(slow)).toBeGreaterThan(0);

  // The leader appends its own commands while it is partitioned. Its successor replaces them.
  cluster.shouldDeliver = ({ from, to }) => from !== slow.id && to !== slow.id;
  for (let n = 0; n < 5; n += 1) {
    cluster.submit(slow, COMMAND);
    cluster.runTicks(1);
  }
  const { log, commitIndex } = slow.node.core!;
  expect(log.lastIndex - commitIndex).toBeGreaterThan(2);

  const successor = (): TestNode | undefined => others.find(({ node }) => node.core!.role === 'leader');
  expect(cluster.runTicks(200, () => successor() !== undefined)).toBe(true);
  const replacing = cluster.submit(other, COMMAND);
  expect(cluster.runTicks(50, () => other.machine.results.has(replacing))).toBe(true);

  // The partition ends, and the old leader leads again. A command from another node still completes.
  cluster.shouldDeliver = () => true;
  cluster.runTicks(10);
  successor()!.node.transfer(slow.id);
  expect(cluster.runTicks(50, () => cluster.leader === slow)).toBe(true);
  const id = cluster.submit(other, COMMAND);
  expect(cluster.runTicks(TEST_SETTINGS.electionTicks, () => other.machine.results.has(id))).toBe(true);
  expect(cluster.leader).toBe(slow);
});

it('a backlog is applied after temporary read failures', () => {
  const cluster = startMemoryCluster(3, { settings });
  const slow = cluster.nodes.find((member) => member !== cluster.leader)!;
  const restoreSpeed = slowDown(cluster, slow);
  const read = slow.log.readEntries.bind(slow.log);
  let failuresLeft = 10;
  slow.log.readEntries = (wanted, done) => {
    if (failuresLeft === 0) return read(wanted, done);
    failuresLeft -= 1;
    return done(null, 'for-now');
  };

  commitLoad(cluster, slow);
  restoreSpeed();
  expect(cluster.runTicks(500, () => cluster.isInSync)).toBe(true);
  expect(failuresLeft).toBe(0);
});

it('a node stops with a DiskError if its backlog is unreadable', () => {
  const cluster = startMemoryCluster(3, { settings });
  const slow = cluster.nodes.find((member) => member !== cluster.leader)!;
  slowDown(cluster, slow);
  slow.log.readEntries = (_, done) => done(null);
  expect(() => commitLoad(cluster, slow)).toThrow(DiskError);
});

it('a new leader transfers leadership if its backlog left memory during a snapshot load', () => {
  const cluster = startMemoryCluster(3, { settings });
  const leader = cluster.leader!;
  const [slow, other] = cluster.nodes.filter((member) => member !== leader) as [TestNode, TestNode];
  cluster.submit(leader, COMMAND);
  cluster.runTicks(5);
  slow.node.administer({ kind: 'take-snapshot' }, () => undefined);
  cluster.runTicks(5);

  // The node restarts, and the reads of its snapshot are held back. The entries that commit meanwhile cannot
  // be applied, and leave memory.
  const read = slow.snapshots.read.bind(slow.snapshots);
  const heldReads: (() => void)[] = [];
  slow.snapshots.read = (stored) => {
    const reader = read(stored);
    return { next: (done) => void heldReads.push(() => reader.next(done)), close: () => reader.close() };
  };
  cluster.restart(slow);
  commitLoad(cluster, slow);
  expect(slow.node.core!.bytesInMemory).toBeLessThan(settings.waitingLogBytes!);

  const restoreSpeed = slowDown(cluster, slow);
  // Each tick lets one held read of the snapshot proceed.
  const hasApplied = cluster.runTicks(50, () => {
    heldReads.shift()?.();
    return slow.node.status().appliedIndex > 0;
  });
  expect(hasApplied).toBe(true);

  // As the leader, it passes leadership on while it is still far behind, so the command completes.
  leader.node.transfer(slow.id);
  expect(cluster.runTicks(50, () => cluster.leader === slow)).toBe(true);
  const id = cluster.submit(other, COMMAND);
  expect(cluster.runTicks(4 * TEST_SETTINGS.electionTicks, () => other.machine.results.has(id))).toBe(true);
  expect(other.node.leader()).not.toBe(slow.id);
  expect(backlogLength(slow)).toBeGreaterThan(LOAD_TICKS);

  restoreSpeed();
  expect(cluster.runTicks(500, () => cluster.isInSync)).toBe(true);
});

it('a slow leader snapshots past an unreadable entry only after it has applied that entry', () => {
  const cluster = startMemoryCluster(3, { settings });
  const [slow, stopped] = cluster.nodes.filter((member) => member !== cluster.leader) as [TestNode, TestNode];
  const restoreSpeed = slowDown(cluster, slow);
  commitLoad(cluster, slow);

  // `stopped` misses 30 commands, which lie at the end of the backlog. Then the slow node becomes the leader.
  cluster.kill(stopped);
  for (let n = 0; n < 30; n += 1) {
    cluster.submit(cluster.leader!, COMMAND);
    cluster.runTicks(1);
  }
  cluster.leader!.node.transfer(slow.id);
  expect(cluster.runTicks(50, () => cluster.leader === slow)).toBe(true);

  const applied = (): number => slow.node.status().appliedIndex;
  const read = slow.log.readEntries.bind(slow.log);
  // Only reads for the follower fail. The leader's own reads start at the next entry to apply.
  slow.log.readEntries = (wanted, done) =>
    wanted[0]!.index > applied() + LOAD_TICKS ? done(null) : read(wanted, done);
  const eventsOfKind = (kind: string) => slow.events.filter((event) => event.kind === kind);

  // The leader finds the damage. It takes no snapshot yet, because one would not cover the unreadable entry.
  cluster.start(stopped);
  expect(cluster.runTicks(200, () => eventsOfKind('log-damaged').length > 0)).toBe(true);
  cluster.runTicks(20);
  expect(applied()).toBeLessThan(slow.node.status().unreadableLogAt!);
  expect(eventsOfKind('snapshot-taken')).toEqual([]);

  // Once it has applied that entry, it takes one snapshot and sends it.
  restoreSpeed();
  expect(cluster.runTicks(500, () => cluster.isInSync)).toBe(true);
  expect(eventsOfKind('snapshot-taken')).toHaveLength(1);
  expect(eventsOfKind('snapshot-sent')).toHaveLength(1);
});
