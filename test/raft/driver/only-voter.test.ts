import { describe, expect, it } from 'vitest';
import { addressesOf, NodeLab, type LabNode } from './support/node-lab.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

/** What restore, recover and growing from one node begin with: one voter, and learners that still copy. */
function loneVoter(): { readonly lab: NodeLab; readonly voter: LabNode } {
  const lab = new NodeLab(1);
  lab.connectAll();
  const voter = lab.at(0);
  expect(lab.pass(100, () => lab.leader === voter)).toBe(true);
  for (const name of ['n2', 'n3']) {
    let answer = '';
    const member = { ...addressesOf(nodeId(name)), folderId: null };
    voter.node.administer({ kind: 'add-member', member }, ({ kind }) => (answer = kind));
    lab.pass(50, () => answer !== '');
    expect(answer).toBe('done');
  }
  return { lab, voter };
}

describe('an only voter with learners whose disk loses the end of its log', () => {
  it('stays who it is, and leads', () => {
    const { lab, voter } = loneVoter();
    lab.join('n2');
    lab.join('n3');
    lab.carries = ({ from }) => from === voter.id;
    lab.connectAll();
    lab.pass(10);
    expect(voter.voters).toEqual(['n1']);
    lab.restart(voter, { kind: 'suspect', lost: 1 });
    lab.carries = () => true;
    lab.connectAll();
    const isWhole = (): boolean =>
      lab.leader !== undefined && lab.nodes.every(({ node }) => node.snapshot().standing === 'voting');
    expect(lab.pass(2_000, isWhole)).toBe(true);
  });
});
