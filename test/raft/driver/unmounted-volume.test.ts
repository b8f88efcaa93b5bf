/*
 * A node whose volume is not mounted starts with a new, empty data folder ('emptied'). The old folder may
 * come back later ('remounted').
 *
 * The old folder stays a voter until the new one has caught up, unless the number of voters is even. Then the
 * majority shrinks without it, so it is dropped at once.
 */

import { describe, expect, it } from 'vitest';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

function commitCommand(cluster: MemoryCluster, node: TestNode, text: string): void {
  const id = cluster.submit(node, text);
  if (!cluster.runTicks(200, () => node.machine.results.has(id)))
    throw new Error(`${text} was not acknowledged`);
}

interface Scenario {
  readonly cluster: MemoryCluster;
  readonly leader: TestNode;
  /** The node that started without its volume. No frames are delivered to it yet. */
  readonly unmounted: TestNode;
  readonly others: readonly TestNode[];
  /** The ID of its original data folder. */
  readonly originalFolderId: string;
}

/** Starts `size` nodes, commits one command, and restarts a follower with an empty folder. */
function withoutVolume(size: number, settings = TEST_SETTINGS): Scenario {
  const cluster = startMemoryCluster(size, { settings });
  const leader = cluster.leader!;
  const [unmounted, ...others] = cluster.nodes.filter((node) => node !== leader) as [TestNode, ...TestNode[]];
  commitCommand(cluster, leader, 'paid');
  cluster.runTicks(20);
  const originalFolderId = unmounted.folderId;
  cluster.kill(unmounted);
  cluster.shouldDeliver = ({ to }) => to !== unmounted.id;
  cluster.start(unmounted, { kind: 'emptied' });
  cluster.runTicks(30);
  return { cluster, leader, unmounted, others, originalFolderId };
}

const folderInMembership = ({ leader, unmounted }: Scenario): string | undefined =>
  leader.node.status().members.find(({ id }) => id === unmounted.id)?.folderId;

const isHealthy = (cluster: MemoryCluster) => (): boolean =>
  cluster.leader !== undefined &&
  cluster.isInSync &&
  cluster.running.every(({ node }) => node.status().standing === 'voting');

describe('a node that starts without its volume', () => {
  it('keeps its old folder as a voter if the number of voters is odd, so a remount restores it', () => {
    const scenario = withoutVolume(3);
    const { cluster, unmounted, others, originalFolderId } = scenario;
    expect(folderInMembership(scenario)).toBe(originalFolderId);

    // The other follower dies, so the leader has a majority only if the old folder still votes.
    cluster.shouldDeliver = () => true;
    cluster.kill(others[0]!);
    cluster.restart(unmounted, { kind: 'remounted' });
    expect(cluster.runTicks(1_000, isHealthy(cluster))).toBe(true);
    commitCommand(cluster, cluster.leader!, 'after');
  });

  it('loses its old folder’s vote at once if the number of voters is even', () => {
    const scenario = withoutVolume(4);
    const { cluster, leader, others, originalFolderId } = scenario;
    expect(folderInMembership(scenario)).not.toBe(originalFolderId);

    // Two running voters would be no majority of four.
    cluster.kill(others[0]!);
    expect(cluster.runTicks(200, () => cluster.leader !== undefined)).toBe(true);
    commitCommand(cluster, leader, 'two of three voters are there');
  });

  it('votes with the new folder once that has caught up', () => {
    const scenario = withoutVolume(3);
    const { cluster, leader, unmounted, others } = scenario;
    let hasSnapshot = false;
    leader.node.administer({ kind: 'take-snapshot' }, () => (hasSnapshot = true));
    expect(cluster.runTicks(50, () => hasSnapshot)).toBe(true);

    cluster.shouldDeliver = () => true;
    expect(cluster.runTicks(400, isHealthy(cluster))).toBe(true);
    expect(folderInMembership(scenario)).toBe(unmounted.folderId);

    // Without the other follower, this command needs the new folder.
    cluster.kill(others[0]!);
    commitCommand(cluster, unmounted, 'with the new folder');
  });

  it('votes with the new folder even if it copies more slowly than the leader writes', () => {
    const settings = { ...TEST_SETTINGS, maxAppendBytes: 1_000, maxInflightBytes: 2_000 };
    const { cluster, leader, unmounted } = withoutVolume(3, settings);

    // Each tick adds more bytes to the log than are delivered to the node.
    let bytesLeft = 0;
    cluster.shouldDeliver = ({ to, bytes }) => {
      if (to !== unmounted.id) return true;
      if (bytes.length > bytesLeft) return false;
      bytesLeft -= bytes.length;
      return true;
    };
    const votes = (): boolean => {
      const { members } = leader.node.status();
      return members.some(({ role, folderId }) => role === 'voter' && folderId === unmounted.folderId);
    };

    for (let tick = 0; tick < 500 && !votes(); tick += 1) {
      bytesLeft = 1_500;
      cluster.submit(leader, 'x'.repeat(900));
      cluster.submit(leader, 'x'.repeat(900));
      cluster.runTicks(1);
    }
    expect(votes()).toBe(true);
  });

  it('catches up after a remount although a snapshot transfer to it was interrupted', () => {
    const snapshots = { ...TEST_SETTINGS.snapshots, everyLogBytes: 10_000 };
    const cluster = startMemoryCluster(3, {
      settings: { ...TEST_SETTINGS, maxInflightBytes: 5_000, snapshots },
    });
    const leader = cluster.leader!;
    const unmounted = cluster.nodes.find((node) => node !== leader)!;
    cluster.kill(unmounted);
    for (let n = 0; n < 30; n += 1) {
      cluster.submit(leader, 'x'.repeat(1_000));
      cluster.runTicks(1);
    }
    const progress = (): unknown => leader.node.core!.peers.find(({ id }) => id === unmounted.id)?.progress;
    expect(progress()).toBe('snapshot');

    // The process without the volume is stopped before any of its frames reach the leader.
    cluster.shouldDeliver = ({ from }) => from !== unmounted.id;
    cluster.start(unmounted, { kind: 'emptied' });
    cluster.runTicks(5);

    cluster.shouldDeliver = () => true;
    cluster.restart(unmounted, { kind: 'remounted' });
    expect(cluster.runTicks(200, isHealthy(cluster))).toBe(true);
    expect(cluster.leader).toBe(leader);
  });
});
