import { expect, it } from 'vitest';
import { DiskError } from '../../../src/disk/disk.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

const settings: RaftSettings = {
  ...LAB_SETTINGS,
  keptLogBytes: 2_000,
  waitingLogBytes: 10_000,
  reusesMemory: true,
  slabBytes: 8_000,
};
const COMMAND = '1'.padEnd(500, ' ');
const COMMANDS = 80;

/** It applies one entry in a turn, and has one turn in a tick. Returns what gives it its time back. */
function slowDown(lab: NodeLab, slow: LabNode): () => void {
  const { notes } = slow;
  const apply = notes.apply.bind(notes);
  notes.apply = (command) => {
    lab.spend(20);
    return apply(command);
  };
  const turn = lab.turn.bind(lab);
  const tick = slow.node.tick.bind(slow.node);
  let mayTurn = true;
  slow.node.tick = () => {
    mayTurn = true;
    tick();
  };
  lab.turn = (one) => {
    if (one === slow && !mayTurn) return false;
    if (one === slow) mayTurn = false;
    return turn(one);
  };
  return () => {
    notes.apply = apply;
    lab.turn = turn;
  };
}

/** The others go on much faster. Returns the most that the slow one ever had in memory. */
function talk(lab: NodeLab, slow: LabNode, commands = COMMANDS): number {
  let most = 0;
  for (let n = 0; n < commands; n += 1) {
    for (let more = 0; more < 3; more += 1) {
      lab.submit(lab.leader!, COMMAND);
      lab.settle();
    }
    lab.pass(1);
    most = Math.max(most, slow.node.core!.bytesInMemory);
  }
  return most;
}

const behind = ({ node }: LabNode): number => node.core!.commitIndex - node.snapshot().appliedIndex;

it('a follower that applies more slowly than the others commit keeps little of it in memory, and holds up nobody', () => {
  const lab = bornLab(3, { settings });
  const slow = lab.nodes.find((one) => one !== lab.leader)!;
  const recover = slowDown(lab, slow);
  const most = talk(lab, slow);
  expect(behind(slow)).toBeGreaterThan(COMMANDS);
  expect(lab.leader!.notes.answered).toBe(3 * COMMANDS);
  expect(most).toBeLessThan(2 * settings.waitingLogBytes!);
  recover();
  expect(lab.pass(500, () => lab.isSettled)).toBe(true);
});

it('a backlog of more entries than are read ahead is applied in order, and each entry is read once', () => {
  const lab = bornLab(3, { settings });
  const slow = lab.nodes.find((one) => one !== lab.leader)!;
  const recover = slowDown(lab, slow);
  const read = slow.log.readEntries.bind(slow.log);
  const indexes: number[] = [];
  slow.log.readEntries = (wanted, done) => {
    indexes.push(...wanted.map(({ index }) => index));
    read(wanted, done);
  };
  for (let n = 0; n < 2_500; n += 1) {
    lab.submit(lab.leader!, '1');
    lab.settle();
  }
  recover();
  expect(lab.pass(500, () => lab.isSettled)).toBe(true);
  expect(indexes.length).toBeGreaterThan(2_048);
  expect(new Set(indexes).size).toBe(indexes.length);
});

it('a node that is far behind can lead: it knows at once whose commands come next, and applies them later', () => {
  const lab = bornLab(3, { settings });
  const slow = lab.nodes.find((one) => one !== lab.leader)!;
  const recover = slowDown(lab, slow);
  talk(lab, slow);
  const other = lab.nodes.find((one) => one !== slow && one !== lab.leader)!;
  lab.leader!.node.transfer(slow.id);
  expect(lab.pass(50, () => lab.leader === slow)).toBe(true);
  const id = lab.submit(other, COMMAND);
  expect(lab.pass(LAB_SETTINGS.electionTicks, () => other.notes.results.has(id))).toBe(true);
  expect(behind(slow)).toBeGreaterThan(COMMANDS);
  expect(other.node.leader(), 'it was not answered by the next leader').toBe(slow.id);
  recover();
  expect(lab.pass(500, () => lab.isSettled)).toBe(true);
});

it('what the disk refuses to give back for a moment is applied later', () => {
  const lab = bornLab(3, { settings });
  const slow = lab.nodes.find((one) => one !== lab.leader)!;
  const recover = slowDown(lab, slow);
  const read = slow.log.readEntries.bind(slow.log);
  let refusals = 10;
  slow.log.readEntries = (wanted, done) =>
    refusals > 0 ? done(((refusals -= 1), null), 'for-now') : read(wanted, done);
  talk(lab, slow);
  recover();
  expect(lab.pass(500, () => lab.isSettled)).toBe(true);
  expect(refusals).toBe(0);
});

it('a node whose disk never gives it back stops: it cannot know what comes after it', () => {
  const lab = bornLab(3, { settings });
  const slow = lab.nodes.find((one) => one !== lab.leader)!;
  slowDown(lab, slow);
  slow.log.readEntries = (_, done) => done(null);
  expect(() => talk(lab, slow)).toThrow(DiskError);
});

it('a node that does not know whose commands come next hands leadership on: they came, and left its memory, while it loaded a snapshot', () => {
  const lab = bornLab(3, { settings });
  const leader = lab.leader!;
  const [slow, other] = lab.nodes.filter((one) => one !== leader) as [LabNode, LabNode];
  lab.submit(leader, COMMAND);
  lab.pass(5);
  slow.node.administer({ kind: 'take-snapshot' }, () => undefined);
  lab.pass(5);
  const read = slow.snapshots.read.bind(slow.snapshots);
  const held: (() => void)[] = [];
  slow.snapshots.read = (stored) => {
    const reader = read(stored);
    return { next: (done) => void held.push(() => reader.next(done)), close: () => reader.close() };
  };
  lab.restart(slow);
  talk(lab, slow);
  expect(slow.node.core!.bytesInMemory).toBeLessThan(settings.waitingLogBytes!);
  const recover = slowDown(lab, slow);
  expect(lab.pass(50, () => (held.shift()?.(), slow.node.snapshot().appliedIndex > 0))).toBe(true);
  leader.node.transfer(slow.id);
  expect(lab.pass(50, () => lab.leader === slow)).toBe(true);
  const id = lab.submit(other, COMMAND);
  expect(lab.pass(4 * LAB_SETTINGS.electionTicks, () => other.notes.results.has(id))).toBe(true);
  expect(other.node.leader()).not.toBe(slow.id);
  expect(behind(slow)).toBeGreaterThan(COMMANDS);
  recover();
  expect(lab.pass(500, () => lab.isSettled)).toBe(true);
});

it('a leader that is far behind takes a snapshot for what a follower cannot get from its disk once it has applied that, and not before', () => {
  const lab = bornLab(3, { settings });
  const [slow, away] = lab.nodes.filter((one) => one !== lab.leader) as [LabNode, LabNode];
  const recover = slowDown(lab, slow);
  talk(lab, slow);
  lab.kill(away);
  for (let n = 0; n < 30; n += 1) {
    lab.submit(lab.leader!, COMMAND);
    lab.pass(1);
  }
  lab.leader!.node.transfer(slow.id);
  expect(lab.pass(50, () => lab.leader === slow)).toBe(true);
  const applied = (): number => slow.node.snapshot().appliedIndex;
  const read = slow.log.readEntries.bind(slow.log);
  // What it reads for itself begins with what it applies next.
  slow.log.readEntries = (wanted, done) =>
    wanted[0]!.index > applied() + COMMANDS ? done(null) : read(wanted, done);
  const told = (kind: string) => slow.events.filter((event) => event.kind === kind);
  lab.start(away);
  expect(lab.pass(200, () => told('log-damaged').length > 0)).toBe(true);
  lab.pass(20);
  expect(applied()).toBeLessThan(slow.node.snapshot().unreadableLogAt!);
  expect(told('snapshot-taken')).toEqual([]);
  recover();
  expect(lab.pass(500, () => lab.isSettled)).toBe(true);
  expect(told('snapshot-taken')).toHaveLength(1);
  expect(told('snapshot-sent')).toHaveLength(1);
});
