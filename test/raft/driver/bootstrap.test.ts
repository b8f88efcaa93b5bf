/*
 * Bootstrap is the first start of a cluster. Each node decides from its peers' greetings (the first message
 * on a connection) whether to create the cluster or to wait.
 *
 * `decideBootstrap(self, greetings, refusals)` makes that decision. `admitToBootstrap` checks a peer's
 * greeting on a node that has no cluster yet, and `admitToCluster` on a node that has one. The cluster's ID
 * is 'c1'.
 */

import { describe, expect, it } from 'vitest';
import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import {
  discoverCluster,
  admitToCluster,
  admitToBootstrap,
  isInitialMember,
  decideBootstrap,
  type DiscoveredCluster,
} from '../../../src/raft/driver/bootstrap.ts';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import { encodeMembers, initialMember } from '../../../src/raft/driver/members-payload.ts';
import type { Greeting } from '../../../src/raft/driver/peers.ts';
import { addressesOf } from './support/memory-cluster.ts';

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];
/** The configured nodes. They are out of order, so that "first by name" differs from "first in the list". */
const nodes = [n2, n1, n3];
const folderOf = (id: NodeId): string => `folder-of-${id}`;
/** A peer's greeting to n1. A peer without a cluster ID is "empty": it has no cluster data yet. */
const greeting = (from: NodeId, clusterId: string | null = null, folderId = folderOf(from)): Greeting => ({
  versions: { lowest: 1, highest: 1 },
  reads: { lowest: 1, highest: 1 },
  address: null,
  from,
  to: n1,
  folderId,
  formerFolderIds: [],
  clusterId,
});
const noRefusals: ReadonlyMap<NodeId, string> = new Map();
/** What a node knows about itself. `forgotCluster` means that its folder once held a cluster's data. */
const ownState = (id: NodeId, configured: readonly NodeId[] = nodes) => ({
  id,
  folderId: folderOf(id),
  nodes: configured.map(addressesOf),
  joining: false,
  forgotCluster: false,
});
const greetings = (...all: Greeting[]): Map<NodeId, Greeting> =>
  new Map(all.map((peer) => [peer.from, peer]));
const initialMembership = {
  clusterId: 'c1',
  members: nodes.toSorted().map((id) => initialMember(addressesOf(id), folderOf(id))),
  genesis: new Uint8Array(),
};

describe('cluster bootstrap', () => {
  it('waits for every configured node, and names the missing ones', () => {
    const decision = decideBootstrap(ownState(n1), greetings(greeting(n3)), noRefusals);
    expect(decision).toEqual({ kind: 'wait', for: 'n2 (a first start needs all nodes: n2, n1, n3)' });
  });

  it('is done by the first node by name, once all nodes are present and empty', () => {
    expect(decideBootstrap(ownState(n1), greetings(greeting(n2), greeting(n3)), noRefusals)).toEqual({
      kind: 'bootstrap',
      members: initialMembership.members,
    });
    expect(decideBootstrap(ownState(n2), greetings(greeting(n1), greeting(n3)), noRefusals)).toEqual({
      kind: 'wait',
      for: 'n1 to start the cluster',
    });
  });

  it('is not repeated when two of three data folders were wiped', () => {
    const decision = decideBootstrap(ownState(n1), greetings(greeting(n2), greeting(n3, 'c1')), noRefusals);
    expect(decision.kind).toBe('wait');
    expect(decision.kind === 'wait' && decision.for).toBe(
      'n3, part of a cluster, to elect a leader that admits this node',
    );
  });

  it('reports which peer refused this node, and why', () => {
    const refusals = new Map([[n2, 'n1 came with an empty data folder']]);
    expect(decideBootstrap(ownState(n1), new Map(), refusals)).toEqual({
      kind: 'wait',
      for: 'n2 to admit this node, which was refused: n1 came with an empty data folder',
    });
  });

  it('starts at once for a single node', () => {
    expect(decideBootstrap(ownState(n1, [n1]), new Map(), noRefusals)).toEqual({
      kind: 'bootstrap',
      members: [initialMember(addressesOf(n1), folderOf(n1))],
    });
  });

  it('is not done by a node that is to join an existing cluster', () => {
    const joining = { ...ownState(n1), joining: true };
    const decision = decideBootstrap(joining, greetings(greeting(n2), greeting(n3)), noRefusals);
    expect(decision).toEqual({ kind: 'wait', for: 'the cluster to admit it' });
  });

  it('is neither done nor permitted by a node whose cluster data was set aside', () => {
    const forgetful = { ...ownState(n1), forgotCluster: true };
    const decision = decideBootstrap(forgetful, greetings(greeting(n2), greeting(n3)), noRefusals);
    expect(decision.kind === 'wait' && decision.for).toMatch(
      /^its cluster to admit it: the data folder of n1 held data of a cluster, which was set aside/,
    );

    // It also refuses an empty peer, so that no other node can start a new cluster with it.
    const refusal = admitToBootstrap(forgetful, greeting(n2));
    expect(refusal.kind === 'refused' && refusal.why).toContain('the data folder of n1 held data');
    expect(admitToBootstrap(forgetful, greeting(n2, 'c1')).kind, 'a peer of a running cluster').toBe(
      'admitted',
    );
  });

  it('counts a node as an initial member only with its original data folder', () => {
    expect(isInitialMember(ownState(n1), initialMembership)).toBe(true);
    expect(isInitialMember({ ...ownState(n1), folderId: 'emptied' }, initialMembership)).toBe(false);
  });
});

describe('admitToCluster', () => {
  const admissionFor = (peer: Greeting): string => {
    const admission = admitToCluster('c1', initialMembership.members, peer);
    return admission.kind === 'refused' ? admission.why : 'admitted';
  };

  it('admits a member with any data folder', () => {
    expect(admissionFor(greeting(n2, 'c1'))).toBe('admitted');
    expect(admissionFor(greeting(n2))).toBe('admitted');
    expect(admissionFor(greeting(n2, null, 'new'))).toBe('admitted');
    expect(admissionFor(greeting(n2, 'c1', 'other'))).toBe('admitted');
  });

  it('admits an unknown node that has this cluster’s ID', () => {
    expect(admissionFor(greeting(nodeId('n9'), 'c1'))).toBe('admitted');
  });

  it('advises a node of another cluster that either of the two folders may be the wrong one', () => {
    const why = admissionFor({ ...greeting(n2, 'c2'), to: n1 });
    expect(why).toMatch(/If n1 has lost its data[^.]*, move the data folder of n1 away/);
    expect(why).toMatch(/If the cluster of n1 was restored[^.]*, move the data folder of n2 away/);
  });

  it('refuses a node of another cluster and an empty non-member, with the reason', () => {
    expect(admissionFor(greeting(n2, 'c2'))).toContain('n2 belongs to another cluster');
    expect(admissionFor(greeting(nodeId('n9')))).toContain('n9 is not a member of this cluster (n1, n2, n3)');
  });
});

describe('a node without a cluster yet', () => {
  /** What n1 concludes, with this data folder, when a peer reports the members of a running cluster. */
  const discoverWithFolder = (folderId: string): DiscoveredCluster => {
    const report = { commitIndex: 40, members: encodeMembers(initialMembership) };
    return discoverCluster({ ...ownState(n1), folderId }, encodeFrame({ kind: 'cluster', report }));
  };

  it('learns from a running cluster that it is a member, with any data folder', () => {
    expect(discoverWithFolder(folderOf(n1))).toEqual({ kind: 'member', clusterId: 'c1' });
    expect(discoverWithFolder('emptied')).toEqual({ kind: 'member', clusterId: 'c1' });
  });

  it('admits configured nodes and members of any cluster, but no other empty node', () => {
    expect(admitToBootstrap(ownState(n1), greeting(n2)).kind).toBe('admitted');
    expect(admitToBootstrap(ownState(n1), greeting(nodeId('n9'), 'c1')).kind).toBe('admitted');
    expect(admitToBootstrap(ownState(n1), greeting(nodeId('n9'))).kind).toBe('refused');
  });
});
