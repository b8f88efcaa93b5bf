import { describe, expect, it } from 'vitest';
import { addressesOf, MemoryCluster, type TestNode } from './support/memory-cluster.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

/**
 * Starts one voter with two learners that have not caught up. A cluster looks like this after `restore` or
 * `recover`, and while it grows from one node.
 */
function loneVoter(): { readonly cluster: MemoryCluster; readonly voter: TestNode } {
  const cluster = new MemoryCluster(1);
  cluster.connectAll();
  const voter = cluster.at(0);
  expect(cluster.runTicks(100, () => cluster.leader === voter)).toBe(true);
  for (const name of ['n2', 'n3']) {
    let answer = '';
    const member = { ...addressesOf(nodeId(name)), folderId: null };
    voter.node.administer({ kind: 'add-member', member }, ({ kind }) => (answer = kind));
    cluster.runTicks(50, () => answer !== '');
    expect(answer).toBe('done');
  }
  return { cluster, voter };
}

describe('a single voter with learners', () => {
  it('still leads and promotes them after its disk loses the end of the log', () => {
    const { cluster, voter } = loneVoter();
    cluster.join('n2');
    cluster.join('n3');
    cluster.shouldDeliver = ({ from }) => from === voter.id;
    cluster.connectAll();
    cluster.runTicks(10);
    expect(voter.voters).toEqual(['n1']);
    cluster.restart(voter, { kind: 'suspect', lost: 1 });
    cluster.shouldDeliver = () => true;
    cluster.connectAll();
    const allVote = (): boolean =>
      cluster.leader !== undefined && cluster.nodes.every(({ node }) => node.status().standing === 'voting');
    expect(cluster.runTicks(2_000, allVote)).toBe(true);
  });
});
