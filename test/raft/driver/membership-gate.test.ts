/* An application can refuse or postpone membership changes through a `MembershipGate`. */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { AdminAnswer, AdminRequest } from '../../../src/raft/driver/membership-policy.ts';
import { addressesOf, startMemoryCluster } from './support/memory-cluster.ts';

/** Starts a cluster whose gates keep the members in `needed`, and admit no node n9. */
function gatedCluster(size: number, ...neededIds: readonly string[]) {
  const needed = new Set(neededIds);
  const cluster = startMemoryCluster(size, {
    gateOf: () => ({
      objectionToAddition: (_members, next) => (next.some(({ id }) => id === 'n9') ? 'not n9' : null),
      objectionToRemoval: (_members, id) => (needed.has(id) ? `${id} is needed` : null),
    }),
  });

  /** Sends a request to the leader, and returns its answer. */
  const administer = (request: AdminRequest): AdminAnswer | undefined => {
    const answers: AdminAnswer[] = [];
    cluster.leader!.node.administer(request, (answer) => answers.push(answer));
    cluster.runTicks(100, () => answers.length > 0);
    return answers[0];
  };

  /** The voters as the leader sees them, as in `n1,n2,n3`. */
  const voters = (): string | undefined =>
    cluster.leader?.node
      .status()
      .members.flatMap(({ id, role }) => (role === 'voter' ? id : []))
      .join();

  /** Starts the node `id` as the successor of `old`, and gives the cluster time to finish the change. */
  const replace = (old: string, id: string): void => {
    cluster.join(id);
    cluster.connectAll();
    const answer = administer({ kind: 'replace-member', old: nodeId(old), member: newMember(id) });
    expect(answer?.kind).toBe('done');

    cluster.connectAll();
    cluster.runTicks(200);
  };

  return { cluster, needed, administer, voters, replace };
}

const newMember = (id: string) => ({ ...addressesOf(nodeId(id)), folderId: null });

describe('MembershipGate', () => {
  it('postpones the removal of a replaced member, also under the next leader', () => {
    const { cluster, needed, voters, replace } = gatedCluster(3, 'n3');
    replace('n3', 'n4');
    expect(voters()).toBe('n1,n2,n3,n4');

    const first = cluster.leader!;
    first.node.transfer(nodeId('n4'));
    cluster.runTicks(200);
    expect([cluster.leader?.id, voters()]).toEqual(['n4', 'n1,n2,n3,n4']);

    needed.clear();
    expect(cluster.runTicks(200, () => voters() === 'n1,n2,n4')).toBe(true);
  });

  it('lets other replacements finish while one is postponed', () => {
    const { voters, replace } = gatedCluster(3, 'n2');
    replace('n2', 'n4');
    replace('n3', 'n5');
    expect(voters()).toBe('n1,n2,n4,n5');
  });

  it('removes a successor that is replaced during the wait, and later its predecessor', () => {
    const { cluster, needed, voters, replace } = gatedCluster(1, 'n1');
    replace('n1', 'n2');
    replace('n2', 'n3');
    expect(voters()).toBe('n1,n3');

    needed.clear();
    expect(cluster.runTicks(500, () => voters() === 'n3')).toBe(true);
  });

  it('refuses a request to remove a needed member, and accepts it later', () => {
    const { needed, administer } = gatedCluster(3, 'n3');
    const request = { kind: 'remove-member', id: nodeId('n3') } as const;
    expect(administer(request)).toEqual({ kind: 'refused', why: 'n3 is needed', notYet: true });

    needed.clear();
    expect(administer(request)?.kind).toBe('done');
  });

  it('refuses a new member, whether it is added or replaces another', () => {
    const { administer } = gatedCluster(1);
    const member = newMember('n9');
    const refusal = { kind: 'refused', why: 'not n9' };
    expect(administer({ kind: 'add-member', member })).toEqual(refusal);
    expect(administer({ kind: 'replace-member', old: nodeId('n1'), member })).toEqual(refusal);
  });
});
