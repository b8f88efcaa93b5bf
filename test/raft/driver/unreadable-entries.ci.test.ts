/*
 * A leader keeps only `keptLogBytes` of its log in memory, and reads older entries from disk for followers
 * that lag. These tests make those reads fail or hang.
 *
 * With `log.leavesCommandsOnDisk`, a node starts without its commands in memory. Its tail is the uncommitted
 * end of its log. `machine.results` holds the results of a node's own commands.
 */

import { describe, expect, it } from 'vitest';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import type { EntriesRead } from '../../../src/raft/storage/log-reader.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const settings: RaftSettings = { ...TEST_SETTINGS, keptLogBytes: 200 };
const { electionTicks } = settings;

/** `for-now` is the result of too many open files, or of a missing folder. */
const STALLS = {
  'fail temporarily': (_: unknown, done: EntriesRead) => done(null, 'for-now'),
  'never return': () => undefined,
};
const STALL_KINDS = Object.keys(STALLS) as (keyof typeof STALLS)[];

function submitEach(cluster: MemoryCluster, node: TestNode, commands: number): void {
  for (let n = 0; n < commands; n += 1) {
    cluster.submit(node, 'a short message');
    cluster.settle();
  }
}

/**
 * Whether the node accepts commands. It does once the cluster has registered its current run (its
 * incarnation).
 */
const serves = ({ node }: TestNode): boolean => node.status().incarnation !== null;
/** How often the node has given up leadership because its disk stalled. */
const stepDowns = ({ events }: TestNode): number =>
  events.filter((event) => event.kind === 'role-changed' && event.reason === 'disk-stalled').length;

/**
 * A minority (`away`) is down, and lacks committed entries that have left the memory of the others. `current`
 * are the up-to-date followers, and `lastShared` is the last index that all nodes have.
 */
function withMinorityBehind(size: number, commands = 50) {
  const cluster = startMemoryCluster(size, { settings });
  const leader = cluster.leader!;
  const followers = cluster.nodes.filter((node) => node !== leader);
  const away = followers.slice(0, followers.length / 2);
  cluster.runTicks(electionTicks);
  const lastShared = leader.node.core!.log.lastIndex;
  for (const node of away) cluster.kill(node);
  submitEach(cluster, leader, commands);
  cluster.runTicks(2);
  return { cluster, leader, away, current: followers.slice(away.length), lastShared };
}

describe('a leader with one damaged entry', () => {
  it.each([1, 10, 100, 200])(
    'sends a snapshot within ten election timeouts (entry %i after the follower’s log)',
    (distance) => {
      const { cluster, leader, away, current, lastShared } = withMinorityBehind(3, 250);
      const read = leader.log.readEntries.bind(leader.log);
      leader.log.readEntries = (wanted, done) =>
        wanted.some(({ index }) => index === lastShared + distance) ? done(null) : read(wanted, done);

      // Only the follower that is behind is left to form a majority with the leader.
      cluster.start(away[0]!);
      cluster.kill(current[0]!);
      const id = cluster.submit(leader, 'needs the follower');
      expect(cluster.runTicks(10 * electionTicks, () => leader.machine.results.has(id))).toBe(true);
      expect(cluster.leader).toBe(leader);
      expect(leader.node.status().unreadableLogAt).toBeGreaterThanOrEqual(lastShared + distance);
    },
  );
});

describe.each(STALL_KINDS)('a leader whose disk reads %s', (stall) => {
  it('steps down for a healthy majority that lacks its uncommitted tail', () => {
    const cluster = startMemoryCluster(3, { settings });
    const oldLeader = cluster.leader!;
    submitEach(cluster, oldLeader, 20);
    cluster.runTicks(electionTicks);

    // The leader appends one command that the others lack.
    const others = cluster.nodes.filter((node) => node !== oldLeader);
    for (const node of others) cluster.kill(node);
    submitEach(cluster, oldLeader, 1);
    cluster.kill(oldLeader);

    // It restarts with that command only on disk. Its longer log wins the election, but it cannot send it.
    oldLeader.log.leavesCommandsOnDisk = true;
    oldLeader.log.readEntries = STALLS[stall];
    for (const node of [oldLeader, others[0]!]) cluster.start(node);
    expect(cluster.runTicks(10 * electionTicks, () => cluster.leader === oldLeader)).toBe(true);

    // The other two are now a majority without it.
    cluster.start(others[1]!);
    expect(cluster.runTicks(6 * electionTicks, () => others.every(serves))).toBe(true);
    expect(stepDowns(oldLeader)).toBe(1);
  });

  it('steps down for a healthy majority that lacks committed entries', () => {
    const { cluster, leader, away, current } = withMinorityBehind(5);
    leader.log.readEntries = STALLS[stall];

    // Of five nodes, the leader and one follower are up to date. A commit needs one of the two that are
    // behind.
    for (const node of away) cluster.start(node);
    cluster.kill(current[0]!);
    const id = cluster.submit(current[1]!, 'needs a follower that is behind');
    expect(cluster.runTicks(10 * electionTicks, () => current[1]!.machine.results.has(id))).toBe(true);
    expect(cluster.leader).toBe(current[1]);
  });

  it('steps down although it can still read the first entries that the followers lack', () => {
    const { cluster, leader, away, current, lastShared } = withMinorityBehind(5, 250);
    const read = leader.log.readEntries.bind(leader.log);
    leader.log.readEntries = (wanted, done) =>
      wanted.some(({ index }) => index >= lastShared + 200)
        ? STALLS[stall](wanted, done)
        : read(wanted, done);
    for (const node of away) cluster.start(node);
    cluster.kill(current[0]!);
    const id = cluster.submit(current[1]!, 'needs a follower that is behind');
    expect(cluster.runTicks(10 * electionTicks, () => current[1]!.machine.results.has(id))).toBe(true);
  });

  it('stays leader while it commits without the follower that is behind, or is idle', () => {
    const { cluster, leader, away } = withMinorityBehind(3);
    leader.log.readEntries = STALLS[stall];
    cluster.start(away[0]!);
    // Each tick finds an uncommitted entry.
    for (let tick = 0; tick < 5 * electionTicks; tick += 1) {
      cluster.submit(leader, 'needs no read');
      cluster.turn(leader);
      cluster.runTicks(1);
    }
    cluster.runTicks(5 * electionTicks);
    expect(stepDowns(leader)).toBe(0);
  });

  it('stays leader if the other nodes cannot form a majority without it', () => {
    const { cluster, leader, away, current } = withMinorityBehind(3);
    leader.log.readEntries = STALLS[stall];
    cluster.kill(current[0]!);
    cluster.start(away[0]!);
    cluster.submit(leader, 'needs the follower');
    cluster.runTicks(10 * electionTicks);
    expect(stepDowns(leader)).toBe(0);
    expect(cluster.leader).toBe(leader);
  });
});

describe('leaders whose disk reads are slow', () => {
  it('wait longer after each step-down, so that one of them commits', () => {
    const { cluster, leader, away, current } = withMinorityBehind(5);

    // On every node that could lead, a read takes five election timeouts. `due` holds the tick at which each
    // ends.
    let now = 0;
    const due = new Map<() => void, number>();
    for (const { log } of [leader, ...current]) {
      const read = log.readEntries.bind(log);
      log.readEntries = (wanted, done) => void due.set(() => read(wanted, done), now + 5 * electionTicks);
    }

    for (const node of away) cluster.start(node);
    cluster.kill(current[0]!);
    const id = cluster.submit(leader, 'needs a follower that is behind');
    const isApplied = (): boolean => {
      now += 1;
      for (const [finish, at] of due) if (at <= now && due.delete(finish)) finish();
      return leader.machine.results.has(id);
    };
    expect(cluster.runTicks(100 * electionTicks, isApplied)).toBe(true);
  });
});
