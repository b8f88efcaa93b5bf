import { describe, expect, it } from 'vitest';
import { decodeFrame } from '../../../src/raft/driver/frames.ts';
import { folderIn } from './support/lab-folder.ts';
import { addressesOf, bornLab, NodeLab, type LabFrame, type LabNode } from './support/node-lab.ts';

const isVoting = ({ node }: LabNode): boolean => node.snapshot().standing === 'voting';
const texts = ({ notes }: LabNode): readonly string[] =>
  notes.bodies.map((one) => Buffer.from(one).toString());

function acknowledge(lab: NodeLab, node: LabNode, text: string): void {
  const id = lab.submit(node, text);
  if (!lab.pass(200, () => node.notes.results.has(id))) throw new Error(`${text} was not acknowledged`);
}

const isWell = (lab: NodeLab) => (): boolean =>
  lab.leader !== undefined && lab.isSettled && lab.running.every(isVoting);

const bringsEntries = ({ bytes }: LabFrame): boolean => {
  const frame = decodeFrame(bytes);
  return frame.kind === 'raft' && frame.message.kind === 'append-entries';
};

/** Started without its folder, a node is taken in again, and promises something that one of the others does not know. */
function promiseUnderAnother(lab: NodeLab, [one, other, third]: readonly [LabNode, LabNode, LabNode]): void {
  lab.restart(other, { kind: 'emptied' });
  expect(lab.pass(400, () => isVoting(other) && lab.isSettled)).toBe(true);
  lab.kill(third);
  expect(lab.pass(400, () => lab.leader !== undefined)).toBe(true);
  acknowledge(lab, one, 'promised');
  lab.kill(one);
  lab.kill(other);
}

/** A data volume that was not mounted at one start: the node began anew, and then it is there again. */
describe('a folder in whose place another one was used, and that is back', () => {
  it('does not stand for what was promised under the name of its node meanwhile', () => {
    const lab = bornLab(3);
    const [one, other, third] = lab.nodes as [LabNode, LabNode, LabNode];
    promiseUnderAnother(lab, [one, other, third]);
    lab.start(other, { kind: 'put-back' });
    lab.start(third);
    lab.pass(300);
    expect(lab.leader, 'neither of the two knows what was promised').toBeUndefined();
    lab.start(one);
    expect(lab.pass(600, isWell(lab))).toBe(true);
    for (const node of lab.nodes) expect(texts(node)).toEqual(['promised']);
    expect(other.events).toContainEqual({
      kind: 'recovering',
      why: 'its data folder is outdated: the cluster knows a newer one; this node cannot vote until it has copied the missing data from the others',
    });
  });

  it('does not either if it never heard of the cluster, and is told of it as a founder', () => {
    const lab = new NodeLab(3);
    const [one, other, third] = lab.nodes as [LabNode, LabNode, LabNode];
    lab.carries = ({ to }) => to !== other.id;
    lab.connectAll();
    expect(lab.pass(400, () => lab.leader !== undefined)).toBe(true);
    expect(other.node.core).toBeNull();
    lab.carries = () => true;
    promiseUnderAnother(lab, [one, other, third]);
    lab.start(other, { kind: 'put-back' });
    lab.start(third);
    lab.pass(300);
    expect(lab.leader).toBeUndefined();
    lab.start(one);
    expect(lab.pass(600, () => lab.leader !== undefined && lab.isSettled)).toBe(true);
    for (const node of lab.nodes) expect(texts(node)).toEqual(['promised']);
  });
});

describe('a folder that is back, and what is not safe on a disk yet', () => {
  it('does not vouch again after a restart, if a snapshot that came told of the other one', () => {
    const lab = bornLab(3);
    const one = lab.leader!;
    const [other, third] = lab.nodes.filter((node) => node !== one) as [LabNode, LabNode];
    lab.restart(other, { kind: 'emptied' });
    expect(lab.pass(400, isWell(lab))).toBe(true);
    lab.kill(third);
    let isTaken = false;
    one.node.administer({ kind: 'take-snapshot' }, () => (isTaken = true));
    expect(lab.pass(50, () => isTaken)).toBe(true);
    acknowledge(lab, one, 'promised');
    lab.carries = () => false;
    lab.restart(other, { kind: 'put-back' });
    lab.carries = () => true;
    // The snapshot is stored, and the log was not begun anew behind it when the process is killed.
    for (let n = 0; n < 5_000 && other.snapshots.newest === null; n += 1)
      if (!lab.move()) for (const { node } of lab.running) node.tick();
    expect([other.snapshots.newest === null, other.log.hardState.standing]).toEqual([false, 'voting']);
    lab.kill(other);
    lab.kill(one);
    lab.start(other);
    expect(other.node.core?.standing).toBe('recovering');
    lab.start(third);
    lab.pass(300);
    expect(lab.leader).toBeUndefined();
    lab.start(one);
    expect(lab.pass(600, isWell(lab))).toBe(true);
    for (const node of lab.nodes) expect(texts(node)).toEqual(['promised']);
  });
});

describe('a majority of folders that are back', () => {
  it('elects nobody: the nodes wait until one that knows more is mounted', () => {
    const lab = bornLab(3);
    for (const node of lab.nodes) {
      lab.restart(node, { kind: 'emptied' });
      expect(lab.pass(600, isWell(lab))).toBe(true);
    }
    acknowledge(lab, lab.leader!, 'promised');
    const [one, other, third] = lab.nodes as [LabNode, LabNode, LabNode];
    const right = folderIn(other);
    lab.kill(one);
    lab.kill(other);
    lab.start(one, { kind: 'put-back' });
    lab.start(other, { kind: 'put-back' });
    lab.pass(400);
    expect(lab.leader).toBeUndefined();
    expect(third.node.snapshot().waitingFor).toMatch(/n1 and n2 came back with other data folders.*mount it/);
    lab.kill(other);
    other.mislaid = right;
    lab.start(other, { kind: 'put-back' });
    expect(lab.pass(600, isWell(lab))).toBe(true);
    for (const node of lab.nodes) expect(texts(node)).toEqual(['promised']);
  });

  // Whether the folder that is back was in doubt before, or is now, changes nothing.
  it.each(['sound', 'in doubt now', 'in doubt once'] as const)(
    'after a power cut is not with one that is back, and was %s',
    (how) => {
      const lab = bornLab(3);
      const [one, other, third] = lab.nodes as [LabNode, LabNode, LabNode];
      if (how === 'in doubt once') {
        lab.restart(other, { kind: 'suspect', lost: 0 });
        expect(lab.pass(600, isWell(lab))).toBe(true);
      }
      lab.restart(other, { kind: 'emptied' });
      expect(lab.pass(600, isWell(lab))).toBe(true);
      lab.kill(third);
      expect(lab.pass(400, () => lab.leader !== undefined)).toBe(true);
      acknowledge(lab, one, 'promised');
      lab.kill(one);
      lab.kill(other);
      const right = folderIn(other);
      lab.start(one, { kind: 'suspect', lost: 0 });
      lab.start(other, { kind: 'put-back' });
      if (how === 'in doubt now') lab.restart(other, { kind: 'suspect', lost: 0 });
      lab.carries = (frame) => frame.to !== third.id || !bringsEntries(frame);
      lab.start(third);
      lab.pass(400);
      expect(lab.leader).toBeUndefined();
      lab.kill(other);
      other.mislaid = right;
      lab.carries = () => true;
      lab.start(other, { kind: 'put-back' });
      expect(lab.pass(600, isWell(lab))).toBe(true);
      for (const node of lab.nodes) expect(texts(node)).toEqual(['promised']);
    },
  );
});

describe('a power cut of all while a node with another folder is being taken in', () => {
  const moments = Array.from({ length: 40 }, (_, n) => n);

  it.each(['emptied', 'put-back'] as const)('leaves a cluster that goes on by itself: %s', (last) => {
    for (const moment of moments) {
      const lab = bornLab(3);
      const struck = lab.nodes.find((node) => node !== lab.leader)!;
      lab.restart(struck, { kind: 'emptied' });
      if (last === 'put-back') {
        expect(lab.pass(600, isWell(lab))).toBe(true);
        lab.restart(struck, { kind: 'put-back' });
      }
      lab.pass(Math.floor(moment / 8));
      for (let n = moment % 8; n > 0; n -= 1) lab.move();
      for (const node of lab.nodes) lab.kill(node);
      for (const node of lab.nodes) lab.start(node);
      expect(lab.pass(600, isWell(lab)), `cut at moment ${moment}`).toBe(true);
    }
  });
});

describe('a node that is added under the name of one that was removed', () => {
  it('does not vouch for its folder before the cluster has taken it in, though that is named', () => {
    const lab = bornLab(4);
    const leader = lab.leader!;
    const removed = lab.nodes.find((node) => node !== leader)!;
    const done: string[] = [];
    leader.node.administer({ kind: 'remove-member', id: removed.id }, ({ kind }) => done.push(kind));
    expect(lab.pass(200, () => done.length === 1)).toBe(true);
    lab.restart(removed, { kind: 'emptied' });
    lab.kill(removed);
    const member = { ...addressesOf(removed.id), folderId: removed.folderId };
    leader.node.administer({ kind: 'add-member', member }, ({ kind }) => done.push(kind));
    expect(lab.pass(200, () => done.length === 2)).toBe(true);
    expect(done).toEqual(['done', 'done']);
    // The leader is silent: others tell it of the cluster.
    lab.carries = ({ from }) => from !== leader.id;
    lab.start(removed);
    lab.pass(10, () => removed.node.core !== null);
    expect(removed.node.core?.standing).toBe('recovering');
    lab.carries = () => true;
    expect(lab.pass(400, () => isVoting(removed) && lab.isSettled)).toBe(true);
  });
});
