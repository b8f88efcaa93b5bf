/*
 * After a start on a long log, all commands are only on disk, including the uncommitted ones.
 *
 * The tail is the uncommitted end of a log. A node reads its commands back from disk to apply them, so it
 * applies nothing while a test holds back its reads. `log.entries[index - 1]` is the entry at `index` on
 * disk.
 */
import { expect, it } from 'vitest';
import { DiskError } from '../../../src/disk/disk.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const { electionTicks } = TEST_SETTINGS;

function submitEach(cluster: MemoryCluster, node: TestNode, commands: number): void {
  for (let n = 0; n < commands; n += 1) {
    cluster.submit(node, '1');
    cluster.settle();
  }
}

/** Kills all nodes. Each will start as on a long log, with its commands left on disk. */
function killAll(cluster: MemoryCluster): void {
  for (const node of cluster.running) cluster.kill(node);
  for (const { log } of cluster.nodes) log.leavesCommandsOnDisk = true;
}

/** Holds back a node's reads until the returned function is called. */
function holdReads({ log }: TestNode): () => void {
  const read = log.readEntries.bind(log);
  const held: (() => void)[] = [];
  log.readEntries = (wanted, done) => void held.push(() => read(wanted, done));
  return () => {
    log.readEntries = read;
    for (const resume of held) resume();
  };
}

/**
 * Whether the node accepts commands. It does once the cluster has registered its current run (its
 * incarnation).
 */
const serves = ({ node }: TestNode): boolean => node.status().incarnation !== null;
const allServe = (cluster: MemoryCluster): boolean => cluster.running.every(serves) && cluster.isInSync;

/** Stops a cluster whose leader has one command that the other nodes lack. */
function stoppedWithTail(): {
  cluster: MemoryCluster;
  oldLeader: TestNode;
  others: TestNode[];
  tailIndex: number;
} {
  const cluster = startMemoryCluster(3);
  const oldLeader = cluster.leader!;
  submitEach(cluster, oldLeader, 20);
  cluster.runTicks(5);

  const others = cluster.nodes.filter((node) => node !== oldLeader);
  for (const node of others) cluster.kill(node);
  submitEach(cluster, oldLeader, 1);
  const tailIndex = oldLeader.node.core!.log.lastIndex;
  expect(oldLeader.node.core!.commitIndex).toBe(tailIndex - 1);

  killAll(cluster);
  return { cluster, oldLeader, others, tailIndex };
}

it('a single node serves as soon as it has applied its log', () => {
  const cluster = startMemoryCluster(1);
  const node = cluster.at(0);
  submitEach(cluster, node, 20);
  killAll(cluster);
  cluster.start(node);
  expect(cluster.runTicks(100, () => cluster.leader === node)).toBe(true);
  expect(serves(node)).toBe(true);
});

it('followers that finish applying first serve as soon as the leader finishes', () => {
  const cluster = startMemoryCluster(3);
  submitEach(cluster, cluster.leader!, 20);
  cluster.runTicks(5);
  killAll(cluster);

  const releases = new Map(cluster.nodes.map((node) => [node, holdReads(node)]));
  for (const node of cluster.nodes) cluster.start(node);
  expect(cluster.runTicks(100, () => cluster.leader !== undefined)).toBe(true);

  // The followers apply their logs first, and the leader two ticks later.
  const leader = cluster.leader!;
  for (const [node, release] of releases) if (node !== leader) release();
  cluster.runTicks(2);
  releases.get(leader)!();
  expect(cluster.runTicks(2, () => allServe(cluster))).toBe(true);
});

/** Starts all nodes on long logs. A node applies nothing until its function in `releases` is called. */
function startWithReadsHeld(size: number, snapshots: 'with' | 'without' = 'without') {
  const cluster = startMemoryCluster(size);
  if (snapshots === 'with')
    for (const { node } of cluster.nodes) node.administer({ kind: 'take-snapshot' }, () => undefined);
  cluster.runTicks(5);
  submitEach(cluster, cluster.leader!, 20);
  cluster.runTicks(5);
  killAll(cluster);
  const releases = new Map(cluster.nodes.map((node) => [node, holdReads(node)]));
  for (const node of cluster.nodes) cluster.start(node);
  expect(cluster.runTicks(100, () => cluster.leader !== undefined)).toBe(true);
  return { cluster, releases };
}

it.each(['with', 'without'] as const)(
  'leadership stays with one node while all apply their logs, %s snapshots',
  (snapshots) => {
    const { cluster } = startWithReadsHeld(3, snapshots);
    const { term } = cluster.leader!.node.status();
    cluster.runTicks(20 * electionTicks);
    expect(cluster.leader!.node.status().term).toBe(term);
  },
);

it.each([3, 5, 7])('the first of %i nodes to apply its log becomes leader and serves at once', (size) => {
  const { cluster, releases } = startWithReadsHeld(size);
  cluster.runTicks(10 * electionTicks);

  // Take the node before the leader, which is the last that it would try in membership order.
  const first = cluster.nodes.at(cluster.nodes.indexOf(cluster.leader!) - 1)!;
  releases.get(first)!();
  expect(cluster.runTicks(electionTicks / 2, () => serves(first))).toBe(true);
  expect(cluster.leader).toBe(first);

  for (const [node, release] of releases) if (node !== first) release();
  expect(cluster.runTicks(2 * electionTicks, () => allServe(cluster))).toBe(true);
});

it('an elected node sends its uncommitted tail from the disk', () => {
  const { cluster, oldLeader, others, tailIndex } = stoppedWithTail();
  for (const node of [oldLeader, others[0]!]) cluster.start(node);
  expect(cluster.runTicks(100, () => allServe(cluster))).toBe(true);

  // The follower now has the old leader's command.
  expect(others[0]!.log.entries[tailIndex - 1]).toEqual(oldLeader.log.entries[tailIndex - 1]);
  expect(oldLeader.log.entries[tailIndex - 1]!.kind).toBe('commands');
});

it('a node truncates an uncommitted tail that is only on the disk', () => {
  const { cluster, oldLeader, others, tailIndex } = stoppedWithTail();
  for (const node of others) cluster.start(node);
  expect(cluster.runTicks(100, () => allServe(cluster))).toBe(true);

  // The new leader's no-op entry replaces the old leader's command.
  cluster.start(oldLeader);
  expect(cluster.runTicks(100, () => allServe(cluster))).toBe(true);
  expect(oldLeader.log.entries[tailIndex - 1]!.kind).toBe('noop');
});

it('a leader that cannot read its uncommitted tail stops, and another node is elected', () => {
  const { cluster, oldLeader, others } = stoppedWithTail();
  oldLeader.log.readEntries = (_, done) => done(null);

  // Of these two, only the old leader can win, because its log is longer.
  for (const node of [oldLeader, others[0]!]) cluster.start(node);
  expect(cluster.runTicks(100, () => cluster.leader === oldLeader)).toBe(true);

  cluster.start(others[1]!);
  expect(() => cluster.runTicks(10 * electionTicks)).toThrow(DiskError);

  cluster.kill(oldLeader);
  expect(cluster.runTicks(100, () => allServe(cluster))).toBe(true);
});
