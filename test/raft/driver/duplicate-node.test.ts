/*
 * Two processes that claim the same node name, which status and events call "twins". A greeting is the first
 * message on a connection, and names the sender, its data folder and its process.
 *
 * A peer counts as silent after `silenceTicks` without a message. `admit(greeting)` decides whether a node
 * accepts a connection, and `accepted` reports that it is open.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { Greeting } from '../../../src/raft/driver/peers.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const n3 = nodeId('n3');
/** Longer than a node remembers that it has seen twins. */
const LONG_WAIT_TICKS = 10 * TEST_SETTINGS.silenceTicks;

/**
 * Starts three nodes. `connectDuplicate` connects a second process named n3, with another data folder, to
 * `peer`, and returns 'admitted' or the reason for refusal.
 */
function withDuplicate(): { cluster: MemoryCluster; peer: TestNode; connectDuplicate: () => string } {
  const cluster = startMemoryCluster(3);
  const peer = cluster.leader === cluster.at(2) ? cluster.at(0) : cluster.leader!;
  const connectDuplicate = (): string => {
    const known = peer.node.greetingFor(n3);
    const greeting: Greeting = { ...known, from: n3, to: peer.id, folderId: 'another', clusterId: null };
    const admission = peer.node.admit(greeting);
    if (admission.kind === 'admitted') peer.node.accepted(n3, greeting);
    return admission.kind === 'admitted' ? 'admitted' : admission.why;
  };
  return { cluster, peer, connectDuplicate };
}

describe('a second process with the name of a member', () => {
  it('is refused with a reason while the member is connected', () => {
    const { cluster, peer, connectDuplicate } = withDuplicate();
    for (let times = 0; times < 5; times += 1) {
      expect(connectDuplicate()).toMatch(
        /another process runs as n3, with the data folder that the cluster knows/,
      );
      cluster.runTicks(TEST_SETTINGS.silenceTicks);
    }

    // The membership still names the original folder.
    expect(peer.node.status().members.find(({ id }) => id === n3)?.folderId).toBe(cluster.get(n3).folderId);
  });

  it('is reported once, and shown in the status for a while', () => {
    const { cluster, peer, connectDuplicate } = withDuplicate();
    connectDuplicate();
    connectDuplicate();
    expect(peer.events.filter(({ kind }) => kind === 'twins-seen')).toMatchObject([{ node: 'n3' }]);
    expect(peer.node.status().twins).toMatchObject([expect.stringMatching(/two processes run as n3/)]);

    cluster.runTicks(LONG_WAIT_TICKS);
    expect(peer.node.status().twins).toEqual([]);
  });

  it('is admitted once the member has stopped', () => {
    const { cluster, connectDuplicate } = withDuplicate();
    cluster.kill(cluster.get(n3));
    expect(connectDuplicate()).toBe('admitted');
  });

  it('is admitted by the leader if the member is connected but silent for too long', () => {
    const { cluster, peer, connectDuplicate } = withDuplicate();
    expect(cluster.leader?.id, 'the duplicate connects to the leader').toBe(peer.id);

    cluster.shouldDeliver = ({ from }) => from !== n3;
    cluster.runTicks(TEST_SETTINGS.silenceTicks - 1);
    expect(connectDuplicate()).not.toBe('admitted');

    cluster.runTicks(2);
    expect(connectDuplicate()).toBe('admitted');
  });
});

describe('a second process on a copy of a member’s folder', () => {
  it('replaces the first process, which is then refused until the second goes silent', () => {
    const cluster = startMemoryCluster(3);
    const peer = cluster.leader!;
    const duplicatedId = cluster.nodes.find((node) => node !== peer)!.id;
    const first = cluster.get(duplicatedId).node.greetingFor(peer.id);
    const second: Greeting = { ...first, process: 'f'.repeat(32) };
    const connectDuplicate = (greeting: Greeting): string => {
      const admission = peer.node.admit(greeting);
      if (admission.kind === 'admitted') peer.node.accepted(duplicatedId, greeting);
      return admission.kind === 'admitted' ? 'admitted' : admission.why;
    };

    // The second process takes over, and may reconnect.
    expect([connectDuplicate(first), connectDuplicate(second), connectDuplicate(second)]).toEqual([
      'admitted',
      'admitted',
      'admitted',
    ]);

    // The first is now refused, which does not disturb the second.
    expect(connectDuplicate(first)).toMatch(/on a copy of the same data folder/);
    expect(connectDuplicate(second)).toBe('admitted');
    expect(peer.node.status().twins).toMatchObject([expect.stringMatching(/on copies of one data folder/)]);

    cluster.shouldDeliver = ({ from }) => from !== duplicatedId;
    cluster.runTicks(TEST_SETTINGS.silenceTicks);
    expect(connectDuplicate(first), 'the second process is silent').toBe('admitted');
  });

  it('is not reported when a node merely restarts', () => {
    const cluster = startMemoryCluster(3);
    const restarted = cluster.nodes.find((node) => node !== cluster.leader)!;
    for (let n = 0; n < 5; n += 1) cluster.restart(restarted);
    expect(cluster.leader!.node.status().twins).toEqual([]);
  });
});
