import { describe, expect, it } from 'vitest';
import { DiskForgotError } from '../../../src/raft/core/errors.ts';
import { recordDataLoss } from '../../../src/raft/driver/node-core.ts';
import { bornLab, type LabNode, type NodeLab } from './support/node-lab.ts';

const texts = ({ notes }: LabNode): readonly string[] =>
  notes.bodies.map((one) => Buffer.from(one).toString());

function acknowledge(lab: NodeLab, node: LabNode, text: string): void {
  const id = lab.submit(node, text);
  if (!lab.pass(200, () => node.notes.results.has(id))) throw new Error(`${text} was not acknowledged`);
}

/** One of three was away when `paid` was acknowledged, and the disk of another has lost that since: no mark tells. */
function forgetfulLab(): {
  readonly lab: NodeLab;
  readonly leader: LabNode;
  readonly forgetful: LabNode;
  readonly lagging: LabNode;
} {
  const lab = bornLab(3);
  const leader = lab.leader!;
  const [forgetful, lagging] = lab.nodes.filter((node) => node !== leader) as [LabNode, LabNode];
  acknowledge(lab, leader, 'before');
  lab.pass(20);
  lab.kill(lagging);
  acknowledge(lab, leader, 'paid');
  lab.pass(20);
  lab.kill(forgetful);
  forgetful.log.cut(1);
  return { lab, leader, forgetful, lagging };
}

const startUntilTold = (lab: NodeLab, forgetful: LabNode): void => {
  expect(() => {
    lab.start(forgetful);
    lab.pass(60);
  }).toThrow(/the disk has lost entries\. Start the node again/);
  lab.kill(forgetful);
};

describe('a node that its leader proves to have forgotten entries', () => {
  it('stops once, starts without a vote, and is taken in again with all that it had lost', () => {
    const { lab, leader, forgetful, lagging } = forgetfulLab();
    startUntilTold(lab, forgetful);
    lab.start(forgetful);
    lab.pass(60);
    expect(forgetful.node.snapshot()).toMatchObject({ standing: 'recovering' });
    expect(forgetful.node.snapshot().doubt).toContain('the disk has lost entries');
    lab.start(lagging);
    const isVoting = (): boolean => forgetful.node.snapshot().standing === 'voting';
    expect(lab.pass(200, () => isVoting() && lab.isSettled)).toBe(true);
    expect(texts(forgetful)).toEqual(texts(leader));
    expect(texts(forgetful)).toContain('paid');
  });

  it('helps to elect nobody who lacks them once that leader is gone', () => {
    const { lab, leader, forgetful, lagging } = forgetfulLab();
    startUntilTold(lab, forgetful);
    lab.kill(leader);
    lab.start(lagging);
    lab.start(forgetful);
    expect(lab.pass(300, () => lab.leader !== undefined)).toBe(false);
    lab.start(leader);
    expect(lab.pass(300, () => lab.leader !== undefined && lab.isSettled)).toBe(true);
    acknowledge(lab, lab.leader!, 'after');
    lab.pass(20);
    for (const node of lab.nodes) expect(texts(node)).toEqual(['before', 'paid', 'after']);
  });

  it('says so if that cannot be noted, and what to do then', () => {
    const proof = new DiskForgotError('the disk has lost entries');
    const note = (): never => {
      throw new Error('the disk is full');
    };
    expect(() => recordDataLoss(proof, note)).toThrow(
      /in its data folder before it votes, and could not \(the disk is full\).*start the node again/,
    );
    expect(() => recordDataLoss(proof, undefined)).toThrow(proof);
  });
});
