import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import type { AdminWish } from '../../../src/raft/driver/membership-policy.ts';
import { addressesOf, bornLab, type LabNode, type NodeLab } from './support/node-lab.ts';

function administer(lab: NodeLab, leader: LabNode, wish: AdminWish): void {
  let answer = '';
  leader.node.administer(wish, ({ kind }) => (answer = kind));
  lab.pass(50, () => answer !== '');
  expect(answer).toBe('done');
}

function twoVoters(): { readonly lab: NodeLab; readonly leader: LabNode; readonly other: LabNode } {
  const lab = bornLab(2);
  const leader = lab.leader!;
  return { lab, leader, other: lab.nodes.find((node) => node !== leader)! };
}

describe('a leader whose last other voter dies and is removed', () => {
  it('answers the reads and commits the commands that waited for it, and later ones', () => {
    const { lab, leader, other } = twoVoters();
    lab.kill(other);
    const reads = [leader.node.read(), leader.node.read()];
    lab.submit(leader, 'waiting');
    lab.settle();
    expect(leader.notes.safe).toEqual([]);
    administer(lab, leader, { kind: 'remove-member', id: other.id });
    reads.push(leader.node.read());
    lab.settle();
    expect(leader.notes.safe).toEqual(reads);
    const { appliedIndex, lastIndex } = leader.node.snapshot();
    expect(appliedIndex).toBe(lastIndex);
  });

  it('stops reporting the full disk of that voter', () => {
    const { lab, leader, other } = twoVoters();
    lab.receive(leader, other.id, encodeFrame({ kind: 'room', room: 'short' }));
    lab.kill(other);
    lab.settle();
    expect(leader.node.snapshot().shortOfRoom).toEqual([other.id]);
    administer(lab, leader, { kind: 'remove-member', id: other.id });
    expect(leader.node.snapshot().shortOfRoom).toEqual([]);
  });
});

describe('a transfer of leadership that comes to nothing', () => {
  it('loses no command that came meanwhile', () => {
    const lab = bornLab(3);
    const leader = lab.leader!;
    const [target, other] = lab.nodes.filter((node) => node !== leader);
    lab.kill(target!);
    leader.node.transfer(target!.id);
    lab.pass(1);
    const ids = [lab.submit(other!, 'a'), lab.submit(leader, 'b')] as const;
    expect(lab.pass(400, () => other!.notes.results.has(ids[0]) && leader.notes.results.has(ids[1]))).toBe(
      true,
    );
    expect(lab.leader).toBe(leader);
  });
});

describe('an only voter with a learner that never came', () => {
  it('stops without waiting to transfer leadership', () => {
    const lab = bornLab(1);
    const leader = lab.leader!;
    administer(lab, leader, { kind: 'add-member', member: { ...addressesOf(nodeId('n2')), folderId: null } });
    leader.node.stop();
    expect(lab.pass(5, () => leader.node.stopped)).toBe(true);
  });
});
