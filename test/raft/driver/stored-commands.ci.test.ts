/*
 * Applied commands are dropped from memory beyond `keptLogBytes`. A leader reads them back from disk for a
 * follower that lags.
 *
 * A read of the log that returns null has failed. With `reusesMemory`, entries share buffers of `slabBytes`
 * that are recycled.
 *
 * `log.readEntries` is a node's read from disk, which tests replace to make it fail or wait.
 */

import { expect, it, vi } from 'vitest';
import { isOnlyOnDisk } from '../../../src/raft/core/entry.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const settings: RaftSettings = { ...TEST_SETTINGS, keptLogBytes: 2_000, reusesMemory: true };
const COMMANDS = 300;

/** Kills `absent`, and commits commands without it. */
function commitWithout(cluster: MemoryCluster, absent: TestNode, commands = COMMANDS): void {
  cluster.kill(absent);
  for (let n = 0; n < commands; n += 1) {
    cluster.submit(cluster.leader!, '1'.repeat(1 + (n % 5)).padEnd(500, ' '));
    cluster.runTicks(1);
  }
  cluster.runTicks(20);
}

/** Holds back a node's log writes until the returned function is called. */
function holdWrites({ log }: TestNode): () => void {
  const append = log.append.bind(log);
  const held: (() => void)[] = [];
  log.append = (batch, done) => void held.push(() => append(batch, done));
  return () => {
    log.append = append;
    for (const write of held) write();
  };
}

/** Commits 30 entries without a tick in between. */
function commitBurst(cluster: MemoryCluster): void {
  for (let n = 0; n < 30; n += 1) {
    cluster.submit(cluster.leader!, '1'.padEnd(500, ' '));
    cluster.settle();
  }
}

const entriesInMemory = ({ node }: TestNode): number => {
  const { log } = node.core!;
  return log
    .slice(log.firstIndex, log.lastIndex, Number.MAX_SAFE_INTEGER)
    .filter((entry) => !isOnlyOnDisk(entry)).length;
};

it('applied commands leave memory, and a lagging follower gets them from the leader’s disk', () => {
  const cluster = startMemoryCluster(3, { settings });
  const absent = cluster.nodes.find((member) => member !== cluster.leader)!;
  commitWithout(cluster, absent);
  for (const member of cluster.running) expect(entriesInMemory(member)).toBeLessThan(COMMANDS / 5);

  cluster.restart(absent);
  expect(cluster.runTicks(400, () => cluster.isInSync)).toBe(true);
  expect(cluster.leader!.events.filter(({ kind }) => kind === 'snapshot-sent')).toEqual([]);
  expect(absent.node.core!.commitIndex).toBe(cluster.leader!.node.core!.commitIndex);
});

it('entries other than commands stay intact when the memory around them is reused', () => {
  const cluster = startMemoryCluster(3, { settings: { ...settings, slabBytes: 8_000 } });
  for (let n = 0; n < COMMANDS; n += 1) {
    cluster.submit(cluster.leader!, '1'.padEnd(500, ' '));
    cluster.runTicks(1);
    // Each restart adds an incarnation entry between the commands.
    if (n % 100 === 50) cluster.restart(cluster.nodes.find((member) => member !== cluster.leader)!);
  }
  expect(cluster.runTicks(200, () => cluster.isInSync)).toBe(true);

  for (const { node } of cluster.nodes) {
    const { log } = node.core!;
    const others = log
      .slice(log.firstIndex, log.lastIndex, Number.MAX_SAFE_INTEGER)
      .filter(({ kind }) => kind === 'members' || kind === 'incarnation');
    // At least the first membership, the first run of each node, and some of the restarts.
    expect(others.length).toBeGreaterThan(4);
    expect(others.filter(({ payload }) => payload.byteLength === 0)).toEqual([]);
  }
});

it('commands still leave memory while a slow read for a follower is pending', () => {
  const cluster = startMemoryCluster(3, { settings: { ...settings, slabBytes: 8_000 } });
  const leader = cluster.leader!;
  const absent = cluster.nodes.find((member) => member !== leader)!;
  // The first of these have already left memory, and all fit in one message.
  commitWithout(cluster, absent, 30);

  const read = leader.log.readEntries.bind(leader.log);
  const heldReads: (() => void)[] = [];
  leader.log.readEntries = (wanted, done) => void heldReads.push(() => read(wanted, done));
  cluster.restart(absent);
  expect(cluster.runTicks(20, () => heldReads.length > 0)).toBe(true);

  // While the read waits, the leader commits 50,000 bytes, and never has more than 8,000 in memory.
  for (let n = 0; n < COMMANDS / 3; n += 1) {
    cluster.submit(leader, '1'.padEnd(500, ' '));
    cluster.runTicks(1);
    expect(leader.node.core!.bytesInMemory).toBeLessThan(4 * settings.keptLogBytes!);
  }

  // Each tick lets one held read proceed.
  const isInSync = cluster.runTicks(200, () => {
    heldReads.shift()?.();
    return cluster.isInSync;
  });
  expect(isInSync).toBe(true);
  expect(absent.events.filter(({ kind }) => kind === 'bad-frame')).toEqual([]);
});

it('entries reach a follower after a few failed reads', () => {
  const cluster = startMemoryCluster(3, { settings });
  const absent = cluster.nodes.find((member) => member !== cluster.leader)!;
  commitWithout(cluster, absent);
  const { log } = cluster.leader!;
  const read = log.readEntries.bind(log);
  // Entries count as damaged only after four failed reads.
  let failedReads = 3;
  log.readEntries = (wanted, done) => {
    if (failedReads === 0) return read(wanted, done);
    failedReads -= 1;
    return done(null);
  };

  cluster.restart(absent);
  expect(cluster.runTicks(1_000, () => cluster.isInSync)).toBe(true);
  expect(failedReads).toBe(0);
});

it('an unreadable entry is reported, and the follower is sent a snapshot instead', () => {
  const cluster = startMemoryCluster(3, { settings });
  const leader = cluster.leader!;
  const absent = cluster.nodes.find((member) => member !== leader)!;
  commitWithout(cluster, absent);

  // One entry in the middle of those that the follower lacks cannot be read.
  const unreadableIndex = leader.node.core!.log.lastIndex - COMMANDS / 2;
  const read = leader.log.readEntries.bind(leader.log);
  leader.log.readEntries = (wanted, done) =>
    wanted.some(({ index }) => index === unreadableIndex) ? done(null) : read(wanted, done);

  cluster.restart(absent);
  expect(cluster.runTicks(1_000, () => cluster.isInSync)).toBe(true);
  const eventsOfKind = (kind: string) => leader.events.filter((event) => event.kind === kind);
  expect(eventsOfKind('log-damaged')).toHaveLength(1);
  expect(eventsOfKind('snapshot-sent')).toHaveLength(1);
  expect(leader.node.core!.log.firstIndex).toBeGreaterThan(unreadableIndex);
  expect(leader.node.status().unreadableLogAt).toBeGreaterThanOrEqual(unreadableIndex);

  // Later entries are still readable, so no second snapshot is needed.
  commitWithout(cluster, absent);
  cluster.restart(absent);
  expect(cluster.runTicks(1_000, () => cluster.isInSync)).toBe(true);
  expect(eventsOfKind('snapshot-sent')).toHaveLength(1);
});

it('a leader does not use a snapshot beyond its commit index in place of unreadable entries', () => {
  const cluster = startMemoryCluster(3, { settings });
  const leader = cluster.leader!;
  const absent = cluster.nodes.find((member) => member !== leader)!;
  commitWithout(cluster, absent);

  // Simulates a snapshot from an earlier leader that arrived after this node was elected.
  const index = logIndex(leader.node.core!.commitIndex + 5);
  const late = { meta: { index, term: term(1), clusterTimeMs: 0, members: new Uint8Array() } };
  const newest = vi
    .spyOn(leader.snapshots, 'newest', 'get')
    .mockReturnValue({ ...late, bytes: 1, checksum: 1 });
  const read = leader.log.readEntries.bind(leader.log);
  let failedReads = 0;
  leader.log.readEntries = (_, done) => {
    failedReads += 1;
    done(null);
  };

  // Four failed reads mark the entries as damaged. The leader gets well beyond that without throwing.
  cluster.restart(absent);
  expect(cluster.runTicks(200, () => failedReads > 8)).toBe(true);

  newest.mockRestore();
  leader.log.readEntries = read;
  expect(cluster.runTicks(1_000, () => cluster.isInSync)).toBe(true);
});

it('entries that are read after the leader’s term has ended are not sent', () => {
  const cluster = startMemoryCluster(3, { settings });
  const oldLeader = cluster.leader!;
  const absent = cluster.nodes.find((member) => member !== oldLeader)!;
  commitWithout(cluster, absent);

  // Hold back the reads for the follower until another node leads.
  const heldReads: (() => void)[] = [];
  const read = oldLeader.log.readEntries.bind(oldLeader.log);
  oldLeader.log.readEntries = (wanted, done) => void heldReads.push(() => read(wanted, done));
  cluster.restart(absent);
  expect(cluster.runTicks(100, () => heldReads.length > 0)).toBe(true);

  const { term } = oldLeader.node.core!;
  oldLeader.node.transfer(null);
  expect(cluster.runTicks(200, () => cluster.leader !== undefined && cluster.leader !== oldLeader)).toBe(
    true,
  );

  // The reads complete now, and the old leader must send no message of its old term.
  oldLeader.events.length = 0;
  for (const resume of heldReads) resume();
  expect(cluster.runTicks(1_000, () => cluster.isInSync)).toBe(true);
  const late = oldLeader.events.filter((event) => event.kind === 'sent' && event.message.term <= term);
  expect(late).toEqual([]);
});

it('entries that were read for a closed connection are not sent over the next one', () => {
  const cluster = startMemoryCluster(3, { settings });
  const leader = cluster.leader!;
  const absent = cluster.nodes.find((member) => member !== leader)!;
  commitWithout(cluster, absent);

  const heldReads: (() => void)[] = [];
  const read = leader.log.readEntries.bind(leader.log);
  leader.log.readEntries = (wanted, done) => void heldReads.push(() => read(wanted, done));
  cluster.restart(absent);
  expect(cluster.runTicks(100, () => heldReads.length > 0)).toBe(true);

  // The follower comes back with a new folder before the leader's reads for the old one complete.
  const forOldServer = heldReads.splice(0);
  cluster.restart(absent, { kind: 'emptied' });
  leader.events.length = 0;
  for (const resume of forOldServer) resume();
  cluster.settle();
  expect(leader.events.filter((event) => event.kind === 'sent' && event.to === absent.id)).toEqual([]);
});

it('a deposed leader with a stalled disk catches up after its pending entries are truncated', () => {
  const cluster = startMemoryCluster(3, { settings });
  const oldLeader = cluster.leader!;
  const submitLarge = (member: TestNode, commands: number): void => {
    for (let n = 0; n < commands; n += 1) member.node.submit(Buffer.from('1'.padEnd(200_000, ' ')));
  };
  submitLarge(oldLeader, 4);
  expect(cluster.runTicks(100, () => cluster.isInSync)).toBe(true);

  // The leader is partitioned, and accepts commands while its disk is stalled.
  const complete = cluster.completeDisk.bind(cluster);
  cluster.completeDisk = (member) => member !== oldLeader && complete(member);
  cluster.shouldDeliver = ({ from, to }) => from !== oldLeader.id && to !== oldLeader.id;
  submitLarge(oldLeader, 4);
  cluster.runTicks(3);

  // A new leader commits other commands at the same indexes.
  const others = cluster.nodes.filter((member) => member !== oldLeader);
  expect(cluster.runTicks(200, () => others.some(({ node }) => node.core!.role === 'leader'))).toBe(true);
  const next = others.find(({ node }) => node.core!.role === 'leader')!;
  for (let n = 0; n < 5; n += 1) {
    submitLarge(next, 3);
    cluster.runTicks(10);
  }

  // The old leader learns of them first, and its disk resumes only 30 ticks later.
  cluster.shouldDeliver = () => true;
  cluster.runTicks(30);
  cluster.completeDisk = complete;
  expect(cluster.runTicks(500, () => cluster.isInSync)).toBe(true);
});

it('committed commands stay in a follower’s memory until its own disk has them', () => {
  // Without reuse, no eviction waits for a pending write.
  const cluster = startMemoryCluster(3, { settings: { ...settings, reusesMemory: false } });
  const slow = cluster.nodes.find((member) => member !== cluster.leader)!;
  holdWrites(slow);
  commitBurst(cluster);

  // Most of the 30 entries are committed but not on this disk, and none of those has left memory.
  const { log, durableIndex, commitIndex } = slow.node.core!;
  expect(commitIndex).toBeGreaterThan(durableIndex + 20);
  expect(log.slice(logIndex(durableIndex + 1), log.lastIndex, Infinity).filter(isOnlyOnDisk)).toEqual([]);
});

it('a pending log write keeps the bytes of its entries when a snapshot overtakes it', () => {
  const cluster = startMemoryCluster(3, { settings: { ...settings, keptLogBytes: 1_000, slabBytes: 4_000 } });
  const slow = cluster.nodes.find((member) => member !== cluster.leader)!;
  const core = slow.node.core!;
  const releaseWrites = holdWrites(slow);
  // `MemoryLog` cannot drop entries that are not written yet.
  slow.log.dropUpTo = () => undefined;

  // The follower's snapshot covers entries whose write is still held back.
  commitBurst(cluster);
  slow.node.administer({ kind: 'take-snapshot' }, () => undefined);
  cluster.runTicks(5);
  expect(core.log.baseIndex).toBeGreaterThan(core.durableIndex);

  // These entries would reuse the memory of those that the snapshot covers.
  commitBurst(cluster);
  cluster.runTicks(5);

  // `MemoryLog` decodes each entry that it writes, and throws if the bytes have changed.
  releaseWrites();
  expect(cluster.runTicks(200, () => cluster.isInSync && core.durableIndex === core.log.lastIndex)).toBe(
    true,
  );
});
