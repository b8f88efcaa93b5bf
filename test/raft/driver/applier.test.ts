import { describe, expect, it, vi } from 'vitest';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { CommandCopies } from '../../../src/raft/driver/applier.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';
import { Notes } from './support/notes.ts';

const settings: RaftSettings = { ...LAB_SETTINGS, splitsEntries: true, reusesMemory: true };
const COMMANDS = Array.from({ length: 60 }, (_, n) => `command ${n}`);
const COMMAND_MS = 3;

/** A cluster in which each command takes the leader some milliseconds. */
function slowLab(changed: Partial<RaftSettings> = {}): { lab: NodeLab; leader: LabNode } {
  const lab = bornLab(3, { settings: { ...settings, ...changed } });
  const leader = lab.leader!;
  slowDown(lab, leader);
  return { lab, leader };
}

function slowDown(lab: NodeLab, { notes }: LabNode): void {
  const apply = notes.apply.bind(notes);
  notes.apply = (command) => {
    lab.spend(COMMAND_MS);
    return apply(command);
  };
}

/** Submits one batch, and stops as soon as `slow` has applied some of it. */
function beginEntry(lab: NodeLab, slow: LabNode): void {
  for (const command of COMMANDS) lab.submit(slow, command);
  while (slow.notes.bodies.length === 0) if (!lab.move()) lab.passMoment();
}

const appliedBy = ({ notes }: LabNode): readonly string[] =>
  notes.bodies.map((body) => Buffer.from(body).toString());

describe('a snapshot', () => {
  const snapshots = { ...settings.snapshots, everyApplyMs: 100 * COMMAND_MS };

  it('is taken whenever applying has taken `everyApplyMs`, however short the log is', () => {
    const { lab, leader } = slowLab({ snapshots });
    const { appliedIndex } = leader.node.snapshot();
    for (let commands = 1; commands <= 250; commands += 1) {
      lab.submit(leader, 'x');
      lab.pass(1);
    }
    const taken = leader.events.flatMap((it) =>
      it.kind === 'snapshot-taken' ? it.index - appliedIndex : [],
    );
    expect(taken).toEqual([100, 200]);
  });

  it('is taken for a slow start only after the node has served for a while', () => {
    const lab = bornLab(3, { settings: { ...settings, snapshots } });
    for (let commands = 1; commands <= 150; commands += 1) {
      lab.submit(lab.leader!, 'x');
      lab.pass(1);
    }
    const [node, all] = [lab.at(0), lab.running];
    const logEnd = node.node.snapshot().appliedIndex;
    for (const it of all) lab.kill(it);
    for (const it of all) lab.start(it);
    slowDown(lab, node);
    const taken = (): readonly number[] =>
      node.events.flatMap((it) => (it.kind === 'snapshot-taken' ? it.index : []));
    expect(lab.pass(1_000, () => node.node.snapshot().appliedIndex >= logEnd + 2)).toBe(true);
    lab.pass(snapshots.stallTicks / 2);
    expect(taken()).toEqual([]);
    expect(lab.pass(1_000, () => taken().length > 0)).toBe(true);
    // Behind the new leader's first entry, and the node's incarnation.
    expect(taken()[0]).toBeGreaterThanOrEqual(logEnd + 2);
  });

  it('is loaded over several turns if the state machine has much to derive from it', () => {
    const { lab, leader } = slowLab();
    lab.submit(leader, 'x');
    lab.pass(1);
    leader.node.administer({ kind: 'take-snapshot' }, () => undefined);
    lab.pass(1);
    const turn = vi.spyOn(lab, 'turn');
    const stepsIn: number[] = [];
    const beginRestore = Reflect.get(Notes.prototype, 'beginRestore');
    const restores = vi.spyOn(Notes.prototype, 'beginRestore').mockImplementation(function (this: Notes) {
      const derive = (): 'more' | 'done' => {
        lab.spend(COMMAND_MS);
        return stepsIn.push(turn.mock.calls.length) < 30 ? 'more' : 'done';
      };
      return { ...beginRestore.call(this), derive };
    });
    lab.restart(leader);
    restores.mockRestore();
    expect(lab.pass(200, () => lab.isSettled)).toBe(true);
    expect(stepsIn).toHaveLength(30);
    expect(new Set(stepsIn).size).toBe(10);
  });
});

describe('the copies of commands that a state machine is given', () => {
  it('stay as they are when the log uses its memory again, and when more are made', () => {
    const copies = new CommandCopies();
    const lengths = [0, 1, 4_096, 4_097, 70_000, ...Array<number>(40).fill(4_000)];
    const payloads = lengths.map((length, at) => {
      const payload = Buffer.alloc(length, at + 1);
      const entry = sealEntry(term(1), logIndex(at + 1), { kind: 'commands', clusterTimeMs: 0, payload });
      const copy = copies.copy({ ...entry, payload });
      payload.fill(0);
      return Buffer.from(copy.payload.buffer, copy.payload.byteOffset, copy.payload.length);
    });
    expect(payloads.filter((it, at) => !it.equals(Buffer.alloc(lengths[at]!, at + 1)))).toEqual([]);
  });
});

describe('an entry with many slow commands', () => {
  it('is applied over several turns, each command once and in order', () => {
    const { lab, leader } = slowLab();
    const { lastIndex } = leader.node.snapshot();
    beginEntry(lab, leader);
    const perTurn = [leader.notes.answered];
    for (let before = leader.notes.answered; lab.turn(leader); before = leader.notes.answered)
      perTurn.push(leader.notes.answered - before);
    lab.pass(5);
    expect(leader.node.snapshot().lastIndex).toBe(lastIndex + 1);
    expect(Math.max(...perTurn)).toBe(3);
    for (const node of lab.nodes) expect(appliedBy(node)).toEqual(COMMANDS);
    expect(lab.isSettled).toBe(true);
  });

  it('is applied in one turn unless `splitsEntries` is set', () => {
    const { lab, leader } = slowLab({ splitsEntries: false });
    beginEntry(lab, leader);
    expect(appliedBy(leader)).toEqual(COMMANDS);
  });

  it('changes neither the reported index nor the reported hash until it is complete', () => {
    const { lab, leader } = slowLab();
    const { appliedIndex, stateHash } = leader.node.snapshot();
    beginEntry(lab, leader);
    lab.turn(leader);
    expect(leader.node.snapshot()).toMatchObject({ appliedIndex, stateHash });
  });

  it('delays a read until it is complete', () => {
    const { lab, leader } = slowLab();
    beginEntry(lab, leader);
    const read = leader.node.read();
    while (!leader.notes.safe.includes(read)) if (!lab.move()) lab.pass(1);
    expect(appliedBy(leader)).toEqual(COMMANDS);
  });

  it('delays a snapshot until it is complete, and no longer, although more entries wait', () => {
    const { lab, leader } = slowLab({ submitter: { ...settings.submitter, batchCommands: 20 } });
    const { appliedIndex } = leader.node.snapshot();
    beginEntry(lab, leader);
    leader.node.administer({ kind: 'take-snapshot' }, () => undefined);
    lab.pass(5);
    expect(leader.snapshots.newest?.meta.index).toBe(appliedIndex + 1);
    lab.restart(leader);
    expect(lab.pass(200, () => lab.isSettled)).toBe(true);
    expect(appliedBy(leader)).toEqual(COMMANDS);
  });

  it('is applied from its beginning by a node that crashed in the middle of it', () => {
    const { lab, leader } = slowLab();
    beginEntry(lab, leader);
    lab.restart(leader);
    lab.pass(200);
    for (const node of lab.nodes) expect(appliedBy(node)).toEqual(COMMANDS);
    expect(lab.isSettled).toBe(true);
  });
});
