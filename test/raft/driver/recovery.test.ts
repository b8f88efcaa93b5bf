/*
 * How a cluster recovers when a node's data folder has lost data. Such a folder gets a new ID, and the node
 * may not vote until the leader has readmitted it and it has caught up.
 *
 * `waitingFor` in the status says what keeps a node from serving.
 */

import { describe, expect, it } from 'vitest';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const isVoting = ({ node }: TestNode): boolean => node.status().standing === 'voting';
const appliedTexts = ({ machine }: TestNode): readonly string[] =>
  machine.bodies.map((body) => Buffer.from(body).toString());
const followersOf = (cluster: MemoryCluster): [TestNode, TestNode] => {
  const [first, second] = cluster.nodes.filter((node) => node !== cluster.leader);
  return [first!, second!];
};

/** Submits a command to a node, and waits until that node has applied it. */
function commitCommand(cluster: MemoryCluster, node: TestNode, text: string): void {
  const id = cluster.submit(node, text);
  if (!cluster.runTicks(200, () => node.machine.results.has(id)))
    throw new Error(`${text} was not acknowledged`);
}

describe('a node whose data folder was wiped', () => {
  it('is readmitted with its new folder, gets all data, and votes again', () => {
    const cluster = startMemoryCluster(3);
    commitCommand(cluster, cluster.leader!, 'before');
    const [emptied] = followersOf(cluster);
    const oldFolderId = emptied.folderId;

    cluster.restart(emptied, { kind: 'emptied' });
    expect(emptied.events.some(({ kind }) => kind === 'recovering')).toBe(true);
    expect(cluster.runTicks(200, () => isVoting(emptied) && cluster.isInSync)).toBe(true);
    expect(emptied.events.some(({ kind }) => kind === 'readmitted')).toBe(true);

    const known = cluster.leader!.node.status().members.find(({ id }) => id === emptied.id);
    expect(known?.folderId).not.toBe(oldFolderId);
    expect(known?.folderId).toBe(emptied.folderId);

    expect(appliedTexts(emptied)).toEqual(['before']);
    commitCommand(cluster, emptied, 'after');
  });

  it('does not count toward a majority until it is readmitted', () => {
    const cluster = startMemoryCluster(3);
    commitCommand(cluster, cluster.leader!, 'before');
    const [emptied, second] = followersOf(cluster);
    const leader = cluster.leader!;

    // Only the leader and the wiped node run. The leader's only result remains that of 'before'.
    cluster.kill(emptied);
    cluster.kill(second);
    cluster.start(emptied, { kind: 'emptied' });
    cluster.submit(leader, 'in doubt');
    cluster.runTicks(200);
    expect(leader.machine.resultCount).toBe(1);
    expect(cluster.leader).toBeUndefined();
    expect(emptied.node.status().doubt).toContain('cannot vote');

    // With the third node there is a majority, which readmits the wiped one.
    cluster.start(second);
    expect(
      cluster.runTicks(400, () => isVoting(emptied) && cluster.isInSync && cluster.leader !== undefined),
    ).toBe(true);
    commitCommand(cluster, emptied, 'after');
  });

  it('joins no cluster while most folders are empty, so that an operator can recover', () => {
    const cluster = startMemoryCluster(3);
    const [first, second, survivor] = cluster.nodes as [TestNode, TestNode, TestNode];
    for (const node of cluster.nodes) cluster.kill(node);
    cluster.start(survivor);
    cluster.start(first, { kind: 'emptied' });
    cluster.start(second, { kind: 'emptied' });
    cluster.runTicks(400);

    // The empty nodes have started no Raft core, and have not taken the cluster's ID.
    expect(survivor.node.status().waitingFor).toContain('an operator');
    for (const { node, clusterId } of [first, second]) {
      expect([node.core, clusterId]).toEqual([null, null]);
      expect(node.status().waitingFor).toBe('n3, part of a cluster, to elect a leader that admits this node');
    }
  });

  it('loses no acknowledged command when one peer lags and the leader is killed', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const [emptied, lagging] = followersOf(cluster);

    // Only the leader and one follower store the commands, and that follower is then wiped.
    cluster.kill(lagging);
    for (let n = 0; n < 20; n += 1) commitCommand(cluster, leader, `m${n}`);
    cluster.restart(emptied, { kind: 'emptied' });
    cluster.kill(leader);
    cluster.start(lagging);

    // Neither the lagging node nor the wiped one has the commands, so they must not elect a leader.
    cluster.runTicks(300);
    expect(cluster.leader).toBeUndefined();

    cluster.start(leader);
    expect(
      cluster.runTicks(500, () => cluster.leader !== undefined && isVoting(emptied) && cluster.isInSync),
    ).toBe(true);
    expect(appliedTexts(emptied)).toEqual(Array.from({ length: 20 }, (_, n) => `m${n}`));
  });

  it('is readmitted although the start of the log was dropped', () => {
    const cluster = startMemoryCluster(3, {
      settings: { ...TEST_SETTINGS, snapshots: { ...TEST_SETTINGS.snapshots, everyLogBytes: 5_000 } },
    });
    for (let n = 0; n < 100; n += 1) commitCommand(cluster, cluster.leader!, `m${n}`.padEnd(200));
    const [emptied] = followersOf(cluster);
    cluster.restart(emptied, { kind: 'emptied' });
    expect(cluster.runTicks(400, () => isVoting(emptied) && cluster.isInSync)).toBe(true);
    expect(emptied.machine.bodies).toHaveLength(100);
  });
});

describe('a node that was down while the disks of other nodes were replaced', () => {
  it('catches up without waiting for their old folders', () => {
    const cluster = startMemoryCluster(5);
    const stopped = cluster.nodes.findLast((node) => node !== cluster.leader)!;
    cluster.kill(stopped);

    // Three of the five get new folders, one after another. The stopped node knows only their old ones.
    for (const node of cluster.nodes.filter((other) => other !== stopped).slice(0, 3)) {
      cluster.restart(node, { kind: 'emptied' });
      expect(
        cluster.runTicks(600, () => isVoting(node) && cluster.isInSync && cluster.leader !== undefined),
      ).toBe(true);
    }

    const before = stopped.events.length;
    cluster.start(stopped);
    expect(cluster.runTicks(400, () => cluster.isInSync)).toBe(true);
    expect(stopped.events.slice(before).filter(({ kind }) => kind === 'waiting')).toEqual([]);
  });
});

describe('two of three nodes with wiped data folders', () => {
  it('do not bootstrap a new cluster, and the third node waits for an operator', () => {
    const cluster = startMemoryCluster(3);
    commitCommand(cluster, cluster.leader!, 'before');
    const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];
    cluster.kill(first);
    cluster.kill(second);
    cluster.start(first, { kind: 'emptied' });
    cluster.start(second, { kind: 'emptied' });
    cluster.runTicks(500);

    expect(cluster.leader).toBeUndefined();
    expect(third.node.status().waitingFor).toMatch(
      /^an operator: n1 and n2 came back with other data folders, and only n3 has the data.*run conclave recover/,
    );

    // The wiped nodes belong to the old cluster, without a vote.
    for (const emptied of [first, second]) {
      expect(emptied.node.status().standing).toBe('recovering');
      expect(emptied.node.status().clusterId).toBe(third.node.status().clusterId);
    }
  });

  it('still elect no leader after all nodes restart', () => {
    const cluster = startMemoryCluster(3);
    const [first, second] = cluster.nodes as [TestNode, TestNode, TestNode];
    cluster.kill(first);
    cluster.kill(second);
    cluster.start(first, { kind: 'emptied' });
    cluster.start(second, { kind: 'emptied' });
    cluster.runTicks(100);

    for (const node of cluster.nodes) cluster.kill(node);
    for (const node of cluster.nodes) cluster.start(node);
    cluster.runTicks(300);
    expect(cluster.leader).toBeUndefined();
  });
});

describe('a node whose log may have lost its last entries', () => {
  it('gets them from the leader, and votes again', () => {
    const cluster = startMemoryCluster(3);
    for (let n = 0; n < 10; n += 1) commitCommand(cluster, cluster.leader!, `m${n}`);
    const [suspect] = followersOf(cluster);

    cluster.restart(suspect, { kind: 'suspect', lost: 4 });
    expect(suspect.node.status().doubt ?? 'none').toContain('the log ends before its mark');

    expect(cluster.runTicks(200, () => isVoting(suspect) && cluster.isInSync)).toBe(true);
    expect(suspect.node.status().doubt).toBeNull();
    expect(appliedTexts(suspect)).toHaveLength(10);
  });

  it('waits for an operator if a second of three nodes is affected, and the third keeps its log', () => {
    const cluster = startMemoryCluster(3);
    for (let n = 0; n < 10; n += 1) commitCommand(cluster, cluster.leader!, `m${n}`);
    const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];

    for (const node of cluster.nodes) cluster.kill(node);
    cluster.start(first, { kind: 'suspect', lost: 1 });
    cluster.start(second, { kind: 'suspect', lost: 1 });
    cluster.start(third);
    cluster.runTicks(400);

    expect(cluster.leader).toBeUndefined();
    expect(third.node.status().waitingFor).toContain('conclave recover');
    expect(third.log.entries.filter(({ kind }) => kind === 'commands')).toHaveLength(10);
  });

  it('recovers by itself in a single-node cluster', () => {
    const cluster = startMemoryCluster(1);
    const first = cluster.at(0);
    commitCommand(cluster, first, 'before');
    cluster.restart(first, { kind: 'suspect', lost: 0 });
    expect(cluster.runTicks(100, () => cluster.leader === first && isVoting(first))).toBe(true);
    commitCommand(cluster, first, 'after');
  });

  it('loses no acknowledged command when one peer lags and the leader is killed', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const [damaged, lagging] = followersOf(cluster);

    // Only the leader and one follower store the commands, and that follower then loses the last seven
    // entries.
    cluster.kill(lagging);
    for (let n = 0; n < 20; n += 1) commitCommand(cluster, leader, `m${n}`);
    cluster.restart(damaged, { kind: 'suspect', lost: 7 });

    // Neither of the other two has all commands, so they must not elect a leader.
    cluster.kill(leader);
    cluster.start(lagging);
    cluster.runTicks(300);
    expect(cluster.leader).toBeUndefined();

    cluster.start(leader);
    expect(
      cluster.runTicks(
        500,
        () => cluster.leader !== undefined && cluster.nodes.every(isVoting) && cluster.isInSync,
      ),
    ).toBe(true);
    expect(appliedTexts(damaged)).toEqual(Array.from({ length: 20 }, (_, n) => `m${n}`));
  });
});
