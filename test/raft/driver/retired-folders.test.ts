/* n3 is replaced by a machine with the same name and another address. Then the old machine is switched on. */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { initialMember, type MembersPayload } from '../../../src/raft/driver/members-payload.ts';
import type { AdminRequest } from '../../../src/raft/driver/membership-policy.ts';
import { MAX_RETIRED_FOLDERS, withRetiredFolders } from '../../../src/raft/driver/retired-folders.ts';
import { addressesOf, startMemoryCluster } from './support/memory-cluster.ts';

const n3 = nodeId('n3');
const SUCCESSOR = { id: n3, peer: 'new:1', client: 'new:2', http: 'new:3' };

describe('a replaced machine', () => {
  it.each(['just started', 'added after a removal'])('cannot displace a successor that was %s', (how) => {
    const cluster = startMemoryCluster(3);
    const [first, second, third] = [cluster.at(0), cluster.at(1), cluster.at(2)];
    const recorded = () => cluster.leader?.node.status().members.find(({ id }) => id === n3);
    const administer = (request: AdminRequest): void => {
      cluster.leader!.node.administer(request, () => undefined);
      cluster.runTicks(50);
    };

    cluster.kill(third);
    cluster.runTicks(100);
    if (how === 'added after a removal') {
      administer({ kind: 'remove-member', id: n3 });
      administer({ kind: 'add-member', member: { ...SUCCESSOR, folderId: null } });
    }
    const oldNodes = third.nodes;
    third.nodes = [...oldNodes.slice(0, 2), SUCCESSOR];
    cluster.start(third, { kind: 'emptied' });
    cluster.runTicks(100);
    const successor = { ...SUCCESSOR, folderId: third.folderId, role: 'voter' };
    expect(recorded()).toMatchObject(successor);

    // The successor stops, and the other nodes know of the replacement only from their disks.
    administer({ kind: 'take-snapshot' });
    third.nodes = oldNodes;
    cluster.restart(third, { kind: 'remounted' });
    for (const node of [first, second]) cluster.restart(node);
    cluster.runTicks(200);

    expect(recorded()).toMatchObject(successor);
    for (const { node } of [first, second])
      expect(node.status().twins.join()).toContain('n3 at n3:1 was replaced by n3 at new:1');

    // The refusal's advice works.
    cluster.restart(third, { kind: 'emptied' });
    cluster.runTicks(100);
    expect(recorded()).toMatchObject({ peer: 'n3:1', folderId: third.folderId, role: 'voter' });
  });

  it('forms a majority with a node that missed its return to the cluster', () => {
    const cluster = startMemoryCluster(5);
    const [third, absent] = [cluster.at(2), cluster.at(4)];
    const administer = (request: AdminRequest): void => {
      cluster.leader!.node.administer(request, () => undefined);
      cluster.runTicks(50);
    };

    const oldNodes = third.nodes;
    third.nodes = oldNodes.with(2, SUCCESSOR);
    cluster.restart(third, { kind: 'emptied' });
    cluster.runTicks(200);

    // While n5 is down, the operator gives up the successor, and adds the old machine again.
    for (const node of [third, absent]) cluster.kill(node);
    cluster.runTicks(100);
    administer({ kind: 'remove-member', id: n3 });
    administer({ kind: 'add-member', member: { ...addressesOf(n3), folderId: null } });
    third.nodes = oldNodes;
    cluster.start(third, { kind: 'remounted' });
    cluster.runTicks(100);

    // Of n3, n4 and n5, only n3 has the whole log. It needs the votes of both others.
    cluster.kill(cluster.at(3));
    cluster.runTicks(100);
    administer({ kind: 'transfer', to: n3 });
    for (const at of [0, 1]) cluster.kill(cluster.at(at));
    cluster.runTicks(100);
    for (const at of [3, 4]) cluster.start(cluster.at(at));
    cluster.runTicks(300);

    expect(absent.node.core?.leader).toBe(n3);
  });
});

const withFolder = (folderId: string): MembersPayload => ({
  clusterId: 'c',
  members: [initialMember(addressesOf(n3), folderId)],
  genesis: new Uint8Array(),
});

describe('withRetiredFolders', () => {
  it('forgets the oldest folders, and one that is a member again', () => {
    const folders = Array.from({ length: 100 }, (_, index) => `f${index}`);
    const { retiredFolders } = [...folders, 'f98']
      .map(withFolder)
      .reduce((current, next) => withRetiredFolders(current, next));

    expect(retiredFolders).toHaveLength(MAX_RETIRED_FOLDERS);
    expect(retiredFolders?.slice(-2)).toEqual(['f97', 'f99']);
  });
});
