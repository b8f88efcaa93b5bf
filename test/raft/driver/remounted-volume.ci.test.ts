/*
 * A node starts once without its data volume ('emptied'), and rejoins with a new, empty folder. Later the
 * volume is mounted again ('remounted'). That old folder is outdated, because it lacks what the node
 * acknowledged in between.
 *
 * The command 'promised' is the acknowledged write that must survive.
 *
 * `dataFolderOf(node)` returns the folder that a node uses now. A start with 'remounted' uses the one in
 * `unmountedFolder`, which is the folder from before the last 'emptied' start unless a test sets another.
 */

import { describe, expect, it } from 'vitest';
import { decodeFrame } from '../../../src/raft/driver/frames.ts';
import { dataFolderOf } from './support/memory-folder.ts';
import {
  addressesOf,
  startMemoryCluster,
  MemoryCluster,
  type TestFrame,
  type TestNode,
} from './support/memory-cluster.ts';

const isVoting = ({ node }: TestNode): boolean => node.status().standing === 'voting';
const appliedTexts = ({ machine }: TestNode): readonly string[] =>
  machine.bodies.map((body) => Buffer.from(body).toString());

function commitCommand(cluster: MemoryCluster, node: TestNode, text: string): void {
  const id = cluster.submit(node, text);
  if (!cluster.runTicks(200, () => node.machine.results.has(id)))
    throw new Error(`${text} was not acknowledged`);
}

const isHealthy = (cluster: MemoryCluster) => (): boolean =>
  cluster.leader !== undefined && cluster.isInSync && cluster.running.every(isVoting);

const isAppendEntries = ({ bytes }: TestFrame): boolean => {
  const frame = decodeFrame(bytes);
  return frame.kind === 'raft' && frame.message.kind === 'append-entries';
};

/**
 * Restarts `second` with an empty folder, and commits 'promised' on `first` and `second` while `third` is
 * down. Leaves all three stopped.
 */
function commitWithReplacementFolder(
  cluster: MemoryCluster,
  [first, second, third]: readonly [TestNode, TestNode, TestNode],
): void {
  cluster.restart(second, { kind: 'emptied' });
  expect(cluster.runTicks(400, () => isVoting(second) && cluster.isInSync)).toBe(true);
  cluster.kill(third);
  expect(cluster.runTicks(400, () => cluster.leader !== undefined)).toBe(true);
  commitCommand(cluster, first, 'promised');
  cluster.kill(first);
  cluster.kill(second);
}

describe('a remounted, outdated data folder', () => {
  it('does not vote until it has the entries that its replacement acknowledged', () => {
    const cluster = startMemoryCluster(3);
    const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];
    commitWithReplacementFolder(cluster, [first, second, third]);

    cluster.start(second, { kind: 'remounted' });
    cluster.start(third);
    cluster.runTicks(300);
    expect(cluster.leader, 'neither has the acknowledged command').toBeUndefined();

    cluster.start(first);
    expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
    for (const node of cluster.nodes) expect(appliedTexts(node)).toEqual(['promised']);
    expect(second.events).toContainEqual({
      kind: 'recovering',
      why: 'its data folder is outdated: the cluster knows a newer one; this node cannot vote until it has copied the missing data from the others',
    });
  });

  it('does not vote either if it is an initial member that never received the log', () => {
    const cluster = new MemoryCluster(3);
    const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];

    // The cluster is founded while `second` receives nothing, so its first folder stays without a log.
    cluster.shouldDeliver = ({ to }) => to !== second.id;
    cluster.connectAll();
    expect(cluster.runTicks(400, () => cluster.leader !== undefined)).toBe(true);
    expect(second.node.core).toBeNull();
    cluster.shouldDeliver = () => true;

    commitWithReplacementFolder(cluster, [first, second, third]);

    // Neither that folder nor `third` has the command.
    cluster.start(second, { kind: 'remounted' });
    cluster.start(third);
    cluster.runTicks(300);
    expect(cluster.leader).toBeUndefined();

    cluster.start(first);
    expect(cluster.runTicks(600, () => cluster.leader !== undefined && cluster.isInSync)).toBe(true);
    for (const node of cluster.nodes) expect(appliedTexts(node)).toEqual(['promised']);
  });
});

describe('a remounted folder that receives a snapshot', () => {
  it('does not vote after a crash if the snapshot names its replacement', () => {
    const cluster = startMemoryCluster(3);
    const first = cluster.leader!;
    const [second, third] = cluster.nodes.filter((node) => node !== first) as [TestNode, TestNode];

    // The leader's snapshot names the new folder of `second`. 'promised' comes after it, while `third` is
    // down.
    cluster.restart(second, { kind: 'emptied' });
    expect(cluster.runTicks(400, isHealthy(cluster))).toBe(true);
    cluster.kill(third);
    let hasSnapshot = false;
    first.node.administer({ kind: 'take-snapshot' }, () => (hasSnapshot = true));
    expect(cluster.runTicks(50, () => hasSnapshot)).toBe(true);
    commitCommand(cluster, first, 'promised');

    // The old folder comes back.
    cluster.shouldDeliver = () => false;
    cluster.restart(second, { kind: 'remounted' });
    cluster.shouldDeliver = () => true;

    // Run until the snapshot is stored, and kill the node before it resets its log.
    for (let n = 0; n < 5_000 && second.snapshots.newest === null; n += 1)
      if (!cluster.step()) for (const { node } of cluster.running) node.tick();
    // The snapshot is on disk, while the log still records that the node may vote.
    expect([second.snapshots.newest === null, second.log.hardState.standing]).toEqual([false, 'voting']);
    cluster.kill(second);
    cluster.kill(first);

    // At its start, the node sees from the snapshot that its folder is outdated.
    cluster.start(second);
    expect(second.node.core?.standing).toBe('recovering');
    cluster.start(third);
    cluster.runTicks(300);
    expect(cluster.leader).toBeUndefined();

    cluster.start(first);
    expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
    for (const node of cluster.nodes) expect(appliedTexts(node)).toEqual(['promised']);
  });
});

describe('a majority of outdated or suspect folders', () => {
  it('elects no leader until a current folder is mounted', () => {
    const cluster = startMemoryCluster(3);

    // Every node gets a new folder before the command is committed.
    for (const node of cluster.nodes) {
      cluster.restart(node, { kind: 'emptied' });
      expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
    }
    commitCommand(cluster, cluster.leader!, 'promised');
    const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];

    // Two of them go back to their old folders.
    const currentFolder = dataFolderOf(second);
    cluster.kill(first);

    // One current folder is enough, because it forms a majority with that of `third`.
    cluster.kill(second);
    cluster.start(first, { kind: 'remounted' });
    cluster.start(second, { kind: 'remounted' });
    cluster.runTicks(400);
    expect(cluster.leader).toBeUndefined();
    expect(third.node.status().waitingFor).toMatch(/n1 and n2 came back with other data folders.*mount it/);
    cluster.kill(second);
    second.unmountedFolder = currentFolder;
    cluster.start(second, { kind: 'remounted' });
    expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
    for (const node of cluster.nodes) expect(appliedTexts(node)).toEqual(['promised']);
  });

  // It makes no difference whether the remounted folder is or was suspected of data loss.
  it.each(['sound', 'in doubt now', 'in doubt once'] as const)(
    'elects no leader after a power cut if the remounted folder is %s',
    (condition) => {
      const cluster = startMemoryCluster(3);
      const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];
      if (condition === 'in doubt once') {
        cluster.restart(second, { kind: 'suspect', lost: 0 });
        expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
      }

      // 'promised' is stored only by `first` and by the new folder of `second`.
      cluster.restart(second, { kind: 'emptied' });
      expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
      cluster.kill(third);
      expect(cluster.runTicks(400, () => cluster.leader !== undefined)).toBe(true);
      commitCommand(cluster, first, 'promised');
      cluster.kill(first);
      cluster.kill(second);

      // After the power cut, `first` doubts its log, `second` has its old folder, and `third` cannot catch
      // up.
      const currentFolder = dataFolderOf(second);
      cluster.start(first, { kind: 'suspect', lost: 0 });
      cluster.start(second, { kind: 'remounted' });
      if (condition === 'in doubt now') cluster.restart(second, { kind: 'suspect', lost: 0 });
      cluster.shouldDeliver = (frame) => frame.to !== third.id || !isAppendEntries(frame);
      cluster.start(third);
      cluster.runTicks(400);
      expect(cluster.leader).toBeUndefined();

      // The cluster recovers once `second` has its current folder again.
      cluster.kill(second);
      second.unmountedFolder = currentFolder;
      cluster.shouldDeliver = () => true;
      cluster.start(second, { kind: 'remounted' });
      expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
      for (const node of cluster.nodes) expect(appliedTexts(node)).toEqual(['promised']);
    },
  );
});

describe('a power cut on all nodes while one rejoins with another folder', () => {
  const moments = Array.from({ length: 40 }, (_, n) => n);

  it.each(['emptied', 'remounted'] as const)(
    'is survived without an operator at any step (folder: %s)',
    (lastFolder) => {
      for (const moment of moments) {
        const cluster = startMemoryCluster(3);
        const affected = cluster.nodes.find((node) => node !== cluster.leader)!;
        cluster.restart(affected, { kind: 'emptied' });
        if (lastFolder === 'remounted') {
          expect(cluster.runTicks(600, isHealthy(cluster))).toBe(true);
          cluster.restart(affected, { kind: 'remounted' });
        }

        // A moment is a number of whole ticks, plus up to seven single steps.
        cluster.runTicks(Math.floor(moment / 8));
        for (let n = moment % 8; n > 0; n -= 1) cluster.step();

        for (const node of cluster.nodes) cluster.kill(node);
        for (const node of cluster.nodes) cluster.start(node);
        expect(cluster.runTicks(600, isHealthy(cluster)), `cut at moment ${moment}`).toBe(true);
      }
    },
  );
});

describe('a node that is added with the name of a removed node', () => {
  it('does not vote until it has caught up, although the membership names its folder', () => {
    const cluster = startMemoryCluster(4);
    const leader = cluster.leader!;
    const removed = cluster.nodes.find((node) => node !== leader)!;
    const done: string[] = [];
    leader.node.administer({ kind: 'remove-member', id: removed.id }, ({ kind }) => done.push(kind));
    expect(cluster.runTicks(200, () => done.length === 1)).toBe(true);

    // The node gets a new folder, and is added again with that folder's ID while it is down.
    cluster.restart(removed, { kind: 'emptied' });
    cluster.kill(removed);
    const member = { ...addressesOf(removed.id), folderId: removed.folderId };
    leader.node.administer({ kind: 'add-member', member }, ({ kind }) => done.push(kind));
    expect(cluster.runTicks(200, () => done.length === 2)).toBe(true);
    expect(done).toEqual(['done', 'done']);

    // The leader's frames are dropped, so the node learns of the cluster from the followers.
    cluster.shouldDeliver = ({ from }) => from !== leader.id;
    cluster.start(removed);
    cluster.runTicks(10, () => removed.node.core !== null);
    expect(removed.node.core?.standing).toBe('recovering');

    cluster.shouldDeliver = () => true;
    expect(cluster.runTicks(400, () => isVoting(removed) && cluster.isInSync)).toBe(true);
  });
});
