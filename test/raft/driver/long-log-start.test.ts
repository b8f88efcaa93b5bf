/* After a start on a long log, all commands are only on the disk, including the uncommitted ones. */
import { expect, it } from 'vitest';
import { DiskError } from '../../../src/disk/disk.ts';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

const { electionTicks } = LAB_SETTINGS;

function submitEach(lab: NodeLab, node: LabNode, commands: number): void {
  for (let n = 0; n < commands; n += 1) {
    lab.submit(node, '1');
    lab.settle();
  }
}

function killAll(lab: NodeLab): void {
  for (const node of lab.running) lab.kill(node);
  for (const { log } of lab.nodes) log.isLong = true;
}

/** Holds back a node's reads until the returned function is called. */
function holdReads({ log }: LabNode): () => void {
  const read = log.readEntries.bind(log);
  const held: (() => void)[] = [];
  log.readEntries = (wanted, done) => void held.push(() => read(wanted, done));
  return () => {
    log.readEntries = read;
    for (const resume of held) resume();
  };
}

const serves = ({ node }: LabNode): boolean => node.snapshot().incarnation !== null;
const allServe = (lab: NodeLab): boolean => lab.running.every(serves) && lab.isSettled;

/** Stops a cluster whose leader has one command that the other nodes lack. */
function stoppedWithTail(): { lab: NodeLab; old: LabNode; others: LabNode[]; tailIndex: number } {
  const lab = bornLab(3);
  const old = lab.leader!;
  submitEach(lab, old, 20);
  lab.pass(5);
  const others = lab.nodes.filter((node) => node !== old);
  for (const node of others) lab.kill(node);
  submitEach(lab, old, 1);
  const tailIndex = old.node.core!.log.lastIndex;
  expect(old.node.core!.commitIndex).toBe(tailIndex - 1);
  killAll(lab);
  return { lab, old, others, tailIndex };
}

it('a sole node serves as soon as it has applied its log', () => {
  const lab = bornLab(1);
  const node = lab.at(0);
  submitEach(lab, node, 20);
  killAll(lab);
  lab.start(node);
  expect(lab.pass(100, () => lab.leader === node)).toBe(true);
  expect(serves(node)).toBe(true);
});

it('followers that apply their logs before the leader serve as soon as it has applied its own', () => {
  const lab = bornLab(3);
  submitEach(lab, lab.leader!, 20);
  lab.pass(5);
  killAll(lab);
  const releases = new Map(lab.nodes.map((node) => [node, holdReads(node)]));
  for (const node of lab.nodes) lab.start(node);
  expect(lab.pass(100, () => lab.leader !== undefined)).toBe(true);
  const leader = lab.leader!;
  for (const [node, release] of releases) if (node !== leader) release();
  lab.pass(2);
  releases.get(leader)!();
  expect(lab.pass(2, () => allServe(lab))).toBe(true);
});

/** Starts all nodes on long logs. Each applies nothing until its function is called. */
function startedHeld(size: number, snapshots: 'with' | 'without' = 'without') {
  const lab = bornLab(size);
  if (snapshots === 'with')
    for (const { node } of lab.nodes) node.administer({ kind: 'take-snapshot' }, () => undefined);
  lab.pass(5);
  submitEach(lab, lab.leader!, 20);
  lab.pass(5);
  killAll(lab);
  const releases = new Map(lab.nodes.map((node) => [node, holdReads(node)]));
  for (const node of lab.nodes) lab.start(node);
  expect(lab.pass(100, () => lab.leader !== undefined)).toBe(true);
  return { lab, releases };
}

it.each(['with', 'without'] as const)(
  'leadership stays with one node while all apply their logs, %s snapshots',
  (snapshots) => {
    const { lab } = startedHeld(3, snapshots);
    const { term } = lab.leader!.node.snapshot();
    lab.pass(20 * electionTicks);
    expect(lab.leader!.node.snapshot().term).toBe(term);
  },
);

it.each([3, 5, 7])('the first of %i nodes to apply its log becomes leader and serves at once', (size) => {
  const { lab, releases } = startedHeld(size);
  lab.pass(10 * electionTicks);
  // The last node in membership order after the leader.
  const first = lab.nodes.at(lab.nodes.indexOf(lab.leader!) - 1)!;
  releases.get(first)!();
  expect(lab.pass(electionTicks / 2, () => serves(first))).toBe(true);
  expect(lab.leader).toBe(first);
  for (const [node, release] of releases) if (node !== first) release();
  expect(lab.pass(2 * electionTicks, () => allServe(lab))).toBe(true);
});

it('an elected node sends its uncommitted tail from the disk', () => {
  const { lab, old, others, tailIndex } = stoppedWithTail();
  for (const node of [old, others[0]!]) lab.start(node);
  expect(lab.pass(100, () => allServe(lab))).toBe(true);
  expect(others[0]!.log.entries[tailIndex - 1]).toEqual(old.log.entries[tailIndex - 1]);
  expect(old.log.entries[tailIndex - 1]!.kind).toBe('commands');
});

it('a node truncates an uncommitted tail that is only on the disk', () => {
  const { lab, old, others, tailIndex } = stoppedWithTail();
  for (const node of others) lab.start(node);
  expect(lab.pass(100, () => allServe(lab))).toBe(true);
  lab.start(old);
  expect(lab.pass(100, () => allServe(lab))).toBe(true);
  expect(old.log.entries[tailIndex - 1]!.kind).toBe('noop');
});

it('a leader that cannot read its uncommitted tail stops, so that the others can elect another', () => {
  const { lab, old, others } = stoppedWithTail();
  old.log.readEntries = (_, done) => done(null);
  for (const node of [old, others[0]!]) lab.start(node);
  expect(lab.pass(100, () => lab.leader === old)).toBe(true);
  lab.start(others[1]!);
  expect(() => lab.pass(10 * electionTicks)).toThrow(DiskError);
  lab.kill(old);
  expect(lab.pass(100, () => allServe(lab))).toBe(true);
});
