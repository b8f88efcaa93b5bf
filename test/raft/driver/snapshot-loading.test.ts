/*
 * A node that is loading its snapshot takes part in Raft and can be elected, but cannot accept commands yet.
 *
 * `node.transfer(id)` asks a leader to pass its role to that node. "ready" in a title is the position of the
 * one node that is not loading, so each order of the members is tried.
 */

import { describe, expect, it } from 'vitest';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import { encodeCommandBatch } from '../../../src/raft/driver/command-batch.ts';
import type { SnapshotReader } from '../../../src/raft/storage/stores.ts';
import {
  addressesOf,
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

/** A reader that never returns any data. */
const HANGING_READER: SnapshotReader = { next: () => undefined, close: () => undefined };

/** Restarts a follower so that it never finishes loading its snapshot. */
function startLoading(cluster: MemoryCluster, follower: TestNode): void {
  follower.node.administer({ kind: 'take-snapshot' }, () => undefined);
  cluster.runTicks(5);
  follower.snapshots.read = () => HANGING_READER;
  cluster.restart(follower);
  cluster.runTicks(20);
}

/** Starts a cluster in which one follower never finishes loading its snapshot. */
function loadingFollower(): { cluster: MemoryCluster; leader: TestNode; loading: TestNode } {
  const cluster = startMemoryCluster(3);
  const leader = cluster.leader!;
  const loading = cluster.nodes.find((candidate) => candidate !== leader)!;
  cluster.submit(leader, 'before');
  cluster.runTicks(5);
  startLoading(cluster, loading);
  return { cluster, leader, loading };
}

describe('a node that is still loading its snapshot', () => {
  it('transfers leadership if it becomes leader, because it cannot accept commands', () => {
    const { cluster, leader, loading } = loadingFollower();
    leader.node.transfer(loading.id);
    expect(cluster.runTicks(50, () => cluster.leader === loading)).toBe(true);

    const other = cluster.nodes.find((candidate) => candidate !== leader && candidate !== loading)!;
    const id = cluster.submit(other, 'meanwhile');
    expect(cluster.runTicks(4 * TEST_SETTINGS.electionTicks, () => other.machine.results.has(id))).toBe(true);
    expect(cluster.leader).not.toBe(loading);
  });

  it.each([0, 1, 2])(
    'transfers leadership to the sender of a command, not to a loading node (ready: %i)',
    (readyIndex) => {
      const cluster = startMemoryCluster(3);
      const ready = cluster.nodes[readyIndex]!;
      cluster.submit(ready, 'before');
      cluster.leader!.node.transfer(ready.id);
      expect(cluster.runTicks(100, () => cluster.leader === ready && cluster.isInSync)).toBe(true);
      const loading = cluster.nodes.filter((candidate) => candidate !== ready);
      for (const candidate of loading) startLoading(cluster, candidate);

      // Each loading node becomes the leader in turn. One more term shows that it chose `ready` at the first
      // try.
      for (const candidate of loading) {
        ready.node.transfer(candidate.id);
        expect(cluster.runTicks(50, () => cluster.leader === candidate)).toBe(true);
        const { term } = candidate.node.status();
        const id = cluster.submit(ready, 'meanwhile');
        expect(cluster.runTicks(2 * TEST_SETTINGS.electionTicks, () => ready.machine.results.has(id))).toBe(
          true,
        );
        expect(ready.node.status()).toMatchObject({ role: 'leader', term: term + 1 });
      }
    },
  );

  it('transfers leadership to an idle voter if only a learner sends a command', () => {
    const { cluster, leader, loading } = loadingFollower();
    const learner = cluster.join('n4');
    const member = { ...addressesOf(learner.id), folderId: null };
    leader.node.administer({ kind: 'add-member', member, voter: false }, () => undefined);
    expect(cluster.runTicks(200, () => learner.node.status().incarnation !== null)).toBe(true);

    leader.node.transfer(loading.id);
    expect(cluster.runTicks(50, () => cluster.leader === loading)).toBe(true);
    const id = cluster.submit(learner, 'meanwhile');
    expect(cluster.runTicks(4 * TEST_SETTINGS.electionTicks, () => learner.machine.results.has(id))).toBe(
      true,
    );
  });

  it('does not transfer leadership to a node that is stopping', () => {
    const { cluster, leader, loading } = loadingFollower();
    leader.node.transfer(loading.id);
    expect(cluster.runTicks(50, () => cluster.leader === loading)).toBe(true);

    // The former leader begins to stop, and no node submits a command.
    const { term } = loading.node.status();
    leader.node.stop();
    cluster.runTicks(3 * TEST_SETTINGS.electionTicks);
    expect(loading.node.status()).toMatchObject({ role: 'leader', term });
  });

  it.each([0, 1, 2])(
    'tries nodes in membership order if they send commands but cannot lead (ready: %i)',
    (readyIndex) => {
      const cluster = startMemoryCluster(3);
      const ready = cluster.nodes[readyIndex]!;
      cluster.leader!.node.transfer(ready.id);
      expect(cluster.runTicks(100, () => cluster.leader === ready && cluster.isInSync)).toBe(true);

      const loading = cluster.nodes.filter((candidate) => candidate !== ready);
      for (const candidate of loading) startLoading(cluster, candidate);
      ready.node.transfer(loading[0]!.id);
      expect(cluster.runTicks(50, () => cluster.leader === loading[0])).toBe(true);

      // Every node sends an empty batch to the loading ones, as a node that is far behind with applying does.
      // So a sender need not be able to lead, and the two must not pass leadership back and forth.
      const allSend = (): void => {
        for (const { id } of cluster.nodes) {
          const frame = encodeFrame({ kind: 'commands', batch: encodeCommandBatch(id, 0, 1, 0, []) });
          for (const to of loading) if (to.id !== id) cluster.receive(to, id, frame);
        }
      };

      const isReadyNodeElected = cluster.runTicks(8 * TEST_SETTINGS.electionTicks, () => {
        allSend();
        return cluster.leader === ready;
      });
      expect(isReadyNodeElected).toBe(true);
    },
  );
});
