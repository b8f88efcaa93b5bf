import { expect, it, vi } from 'vitest';
import { isStored } from '../../../src/raft/core/entry.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

const settings: RaftSettings = { ...LAB_SETTINGS, keptLogBytes: 2_000, reusesMemory: true };
const COMMANDS = 300;

/** Many commands that only two of three nodes have. */
function talkWithout(lab: NodeLab, away: LabNode, commands = COMMANDS): void {
  lab.kill(away);
  for (let n = 0; n < commands; n += 1) {
    lab.submit(lab.leader!, '1'.repeat(1 + (n % 5)).padEnd(500, ' '));
    lab.pass(1);
  }
  lab.pass(20);
}

const inMemory = ({ node }: LabNode): number => {
  const { log } = node.core!;
  return log.slice(log.firstIndex, log.lastIndex, Number.MAX_SAFE_INTEGER).filter((one) => !isStored(one))
    .length;
};

it('commands that were applied leave memory, and a follower that lacks them gets them from the disk of its leader', () => {
  const lab = bornLab(3, { settings });
  const away = lab.nodes.find((one) => one !== lab.leader)!;
  talkWithout(lab, away);
  for (const one of lab.running) expect(inMemory(one)).toBeLessThan(COMMANDS / 5);
  lab.restart(away);
  expect(lab.pass(400, () => lab.isSettled)).toBe(true);
  expect(lab.leader!.events.filter(({ kind }) => kind === 'snapshot-sent')).toEqual([]);
  expect(away.node.core!.commitIndex).toBe(lab.leader!.node.core!.commitIndex);
});

it('whatever is no command stays in memory, though that of the commands around it is used again', () => {
  const lab = bornLab(3, { settings: { ...settings, slabBytes: 8_000 } });
  for (let n = 0; n < COMMANDS; n += 1) {
    lab.submit(lab.leader!, '1'.padEnd(500, ' '));
    lab.pass(1);
    // An entry for each start: they come between the commands.
    if (n % 100 === 50) lab.restart(lab.nodes.find((one) => one !== lab.leader)!);
  }
  expect(lab.pass(200, () => lab.isSettled)).toBe(true);
  for (const { node } of lab.nodes) {
    const { log } = node.core!;
    const others = log
      .slice(log.firstIndex, log.lastIndex, Number.MAX_SAFE_INTEGER)
      .filter(({ kind }) => kind === 'members' || kind === 'incarnation');
    expect(others.length).toBeGreaterThan(4);
    expect(others.filter(({ payload }) => payload.byteLength === 0)).toEqual([]);
  }
});

it('commands leave memory while a disk is slow to give back others that a follower lacks', () => {
  const lab = bornLab(3, { settings: { ...settings, slabBytes: 8_000 } });
  const leader = lab.leader!;
  const away = lab.nodes.find((one) => one !== leader)!;
  // The first of them have left memory already, and all go in one message.
  talkWithout(lab, away, 30);
  const read = leader.log.readEntries.bind(leader.log);
  const held: (() => void)[] = [];
  leader.log.readEntries = (wanted, done) => void held.push(() => read(wanted, done));
  lab.restart(away);
  expect(lab.pass(20, () => held.length > 0)).toBe(true);
  for (let n = 0; n < COMMANDS / 3; n += 1) {
    lab.submit(leader, '1'.padEnd(500, ' '));
    lab.pass(1);
    expect(leader.node.core!.bytesInMemory).toBeLessThan(4 * settings.keptLogBytes!);
  }
  expect(lab.pass(200, () => (held.shift()?.(), lab.isSettled))).toBe(true);
  expect(away.events.filter(({ kind }) => kind === 'bad-frame')).toEqual([]);
});

it('what cannot be read is sent when it can be, as if it had been lost on the way', () => {
  const lab = bornLab(3, { settings });
  const away = lab.nodes.find((one) => one !== lab.leader)!;
  talkWithout(lab, away);
  const { log } = lab.leader!;
  const read = log.readEntries.bind(log);
  let refusals = 3;
  log.readEntries = (wanted, done) => (refusals > 0 ? done(((refusals -= 1), null)) : read(wanted, done));
  lab.restart(away);
  expect(lab.pass(1_000, () => lab.isSettled)).toBe(true);
  expect(refusals).toBe(0);
});

it('what cannot be read at all is told of, and a follower that lacks it is sent a snapshot instead', () => {
  const lab = bornLab(3, { settings });
  const leader = lab.leader!;
  const away = lab.nodes.find((one) => one !== leader)!;
  talkWithout(lab, away);
  const bad = leader.node.core!.log.lastIndex - COMMANDS / 2;
  const read = leader.log.readEntries.bind(leader.log);
  leader.log.readEntries = (wanted, done) =>
    wanted.some(({ index }) => index === bad) ? done(null) : read(wanted, done);
  lab.restart(away);
  expect(lab.pass(1_000, () => lab.isSettled)).toBe(true);
  const told = (kind: string) => leader.events.filter((event) => event.kind === kind);
  expect(told('log-damaged')).toHaveLength(1);
  expect(told('snapshot-sent')).toHaveLength(1);
  expect(leader.node.core!.log.firstIndex).toBeGreaterThan(bad);
  expect(leader.node.snapshot().unreadableLogAt).toBeGreaterThanOrEqual(bad);
  // The log behind it serves whoever comes next.
  talkWithout(lab, away);
  lab.restart(away);
  expect(lab.pass(1_000, () => lab.isSettled)).toBe(true);
  expect(told('snapshot-sent')).toHaveLength(1);
});

it('a snapshot that reaches further than a new leader knows to be committed stands for nothing yet', () => {
  const lab = bornLab(3, { settings });
  const leader = lab.leader!;
  const away = lab.nodes.find((one) => one !== leader)!;
  talkWithout(lab, away);
  // One that an earlier leader had sent it, and that came when it led already itself.
  const index = logIndex(leader.node.core!.commitIndex + 5);
  const late = { meta: { index, term: term(1), clusterTimeMs: 0, members: new Uint8Array() } };
  const newest = vi
    .spyOn(leader.snapshots, 'newest', 'get')
    .mockReturnValue({ ...late, bytes: 1, checksum: 1 });
  const read = leader.log.readEntries.bind(leader.log);
  let refusals = 0;
  leader.log.readEntries = (_, done) => done(((refusals += 1), null));
  lab.restart(away);
  expect(lab.pass(200, () => refusals > 8)).toBe(true);
  newest.mockRestore();
  leader.log.readEntries = read;
  expect(lab.pass(1_000, () => lab.isSettled)).toBe(true);
});

it('what a leader was still reading when its term ended is sent to nobody', () => {
  const lab = bornLab(3, { settings });
  const old = lab.leader!;
  const away = lab.nodes.find((one) => one !== old)!;
  talkWithout(lab, away);
  // Its disk takes its time with what the follower lacks, until another leads.
  const held: (() => void)[] = [];
  const read = old.log.readEntries.bind(old.log);
  old.log.readEntries = (wanted, done) => void held.push(() => read(wanted, done));
  lab.restart(away);
  expect(lab.pass(100, () => held.length > 0)).toBe(true);
  const { term } = old.node.core!;
  old.node.transfer(null);
  expect(lab.pass(200, () => lab.leader !== undefined && lab.leader !== old)).toBe(true);
  old.events.length = 0;
  for (const goOn of held) goOn();
  expect(lab.pass(1_000, () => lab.isSettled)).toBe(true);
  const late = old.events.filter((event) => event.kind === 'sent' && event.message.term <= term);
  expect(late).toEqual([]);
});

it('what a leader was still reading for a connection is not sent over the next one', () => {
  const lab = bornLab(3, { settings });
  const leader = lab.leader!;
  const away = lab.nodes.find((one) => one !== leader)!;
  talkWithout(lab, away);
  const held: (() => void)[] = [];
  const read = leader.log.readEntries.bind(leader.log);
  leader.log.readEntries = (wanted, done) => void held.push(() => read(wanted, done));
  lab.restart(away);
  expect(lab.pass(100, () => held.length > 0)).toBe(true);
  const forOldServer = held.splice(0);
  lab.restart(away, { kind: 'emptied' });
  leader.events.length = 0;
  for (const goOn of forOldServer) goOn();
  lab.settle();
  expect(leader.events.filter((event) => event.kind === 'sent' && event.to === away.id)).toEqual([]);
});

it('a leader whose disk stands still writes what it took, though it is cut off the log, and goes on as a follower', () => {
  const lab = bornLab(3, { settings });
  const old = lab.leader!;
  const talk = (one: LabNode, commands: number): void => {
    for (let n = 0; n < commands; n += 1) one.node.submit(Buffer.from('1'.padEnd(200_000, ' ')));
  };
  talk(old, 4);
  expect(lab.pass(100, () => lab.isSettled)).toBe(true);
  // Its disk stands still while it takes what no other node will have.
  const complete = lab.completeDisk.bind(lab);
  lab.completeDisk = (one) => one !== old && complete(one);
  lab.carries = ({ from, to }) => from !== old.id && to !== old.id;
  talk(old, 4);
  lab.pass(3);
  const others = lab.nodes.filter((one) => one !== old);
  expect(lab.pass(200, () => others.some(({ node }) => node.core!.role === 'leader'))).toBe(true);
  const next = others.find(({ node }) => node.core!.role === 'leader')!;
  for (let n = 0; n < 5; n += 1) {
    talk(next, 3);
    lab.pass(10);
  }
  lab.carries = () => true;
  lab.pass(30);
  lab.completeDisk = complete;
  expect(lab.pass(500, () => lab.isSettled)).toBe(true);
});
