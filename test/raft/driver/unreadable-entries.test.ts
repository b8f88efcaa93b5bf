import { describe, expect, it } from 'vitest';
import type { RaftSettings } from '../../../src/raft/driver/cluster-node.ts';
import type { EntriesRead } from '../../../src/raft/storage/log-reader.ts';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

const settings: RaftSettings = { ...LAB_SETTINGS, keptLogBytes: 200 };
const { electionTicks } = settings;

/** `for-now` is the result of too many open files, or of a missing folder. */
const STALLS = {
  'fail temporarily': (_: unknown, done: EntriesRead) => done(null, 'for-now'),
  'never return': () => undefined,
};
const HOW = Object.keys(STALLS) as (keyof typeof STALLS)[];

function submitEach(lab: NodeLab, node: LabNode, commands: number): void {
  for (let n = 0; n < commands; n += 1) {
    lab.submit(node, 'a short message');
    lab.settle();
  }
}

const serves = ({ node }: LabNode): boolean => node.snapshot().incarnation !== null;
const stepDowns = ({ events }: LabNode): number =>
  events.filter((event) => event.kind === 'role-changed' && event.reason === 'disk-stalled').length;

/** A minority is down, and lacks committed entries that have left the memory of the others. */
function withMinorityBehind(size: number, commands = 50) {
  const lab = bornLab(size, { settings });
  const leader = lab.leader!;
  const followers = lab.nodes.filter((node) => node !== leader);
  const away = followers.slice(0, followers.length / 2);
  lab.pass(electionTicks);
  const lastShared = leader.node.core!.log.lastIndex;
  for (const node of away) lab.kill(node);
  submitEach(lab, leader, commands);
  lab.pass(2);
  return { lab, leader, away, current: followers.slice(away.length), lastShared };
}

describe('a leader with one damaged entry', () => {
  it.each([1, 10, 100, 200])(
    'sends a snapshot within ten election timeouts if the entry is %i entries after the end of a follower',
    (distance) => {
      const { lab, leader, away, current, lastShared } = withMinorityBehind(3, 250);
      const read = leader.log.readEntries.bind(leader.log);
      leader.log.readEntries = (wanted, done) =>
        wanted.some(({ index }) => index === lastShared + distance) ? done(null) : read(wanted, done);
      lab.start(away[0]!);
      lab.kill(current[0]!);
      const id = lab.submit(leader, 'needs the follower');
      expect(lab.pass(10 * electionTicks, () => leader.notes.results.has(id))).toBe(true);
      expect(lab.leader).toBe(leader);
      expect(leader.node.snapshot().unreadableLogAt).toBeGreaterThanOrEqual(lastShared + distance);
    },
  );
});

describe.each(HOW)('a leader whose reads %s', (how) => {
  it('steps down for a healthy majority that lacks its uncommitted tail', () => {
    const lab = bornLab(3, { settings });
    const old = lab.leader!;
    submitEach(lab, old, 20);
    lab.pass(electionTicks);
    const others = lab.nodes.filter((node) => node !== old);
    for (const node of others) lab.kill(node);
    submitEach(lab, old, 1);
    lab.kill(old);
    old.log.isLong = true;
    old.log.readEntries = STALLS[how];
    for (const node of [old, others[0]!]) lab.start(node);
    expect(lab.pass(10 * electionTicks, () => lab.leader === old)).toBe(true);
    lab.start(others[1]!);
    expect(lab.pass(6 * electionTicks, () => others.every(serves))).toBe(true);
    expect(stepDowns(old)).toBe(1);
  });

  it('steps down for a healthy majority that lacks committed entries', () => {
    const { lab, leader, away, current } = withMinorityBehind(5);
    leader.log.readEntries = STALLS[how];
    for (const node of away) lab.start(node);
    lab.kill(current[0]!);
    const id = lab.submit(current[1]!, 'needs a follower that is behind');
    expect(lab.pass(10 * electionTicks, () => current[1]!.notes.results.has(id))).toBe(true);
    expect(lab.leader).toBe(current[1]);
  });

  it('steps down although it can still read the first entries that the followers lack', () => {
    const { lab, leader, away, current, lastShared } = withMinorityBehind(5, 250);
    const read = leader.log.readEntries.bind(leader.log);
    leader.log.readEntries = (wanted, done) =>
      wanted.some(({ index }) => index >= lastShared + 200) ? STALLS[how](wanted, done) : read(wanted, done);
    for (const node of away) lab.start(node);
    lab.kill(current[0]!);
    const id = lab.submit(current[1]!, 'needs a follower that is behind');
    expect(lab.pass(10 * electionTicks, () => current[1]!.notes.results.has(id))).toBe(true);
  });

  it('stays leader while it commits without the follower that is behind, or is idle', () => {
    const { lab, leader, away } = withMinorityBehind(3);
    leader.log.readEntries = STALLS[how];
    lab.start(away[0]!);
    // Each tick finds an uncommitted entry.
    for (let tick = 0; tick < 5 * electionTicks; tick += 1) {
      lab.submit(leader, 'needs no read');
      lab.turn(leader);
      lab.pass(1);
    }
    lab.pass(5 * electionTicks);
    expect(stepDowns(leader)).toBe(0);
  });

  it('stays leader if the others are no majority without it', () => {
    const { lab, leader, away, current } = withMinorityBehind(3);
    leader.log.readEntries = STALLS[how];
    lab.kill(current[0]!);
    lab.start(away[0]!);
    lab.submit(leader, 'needs the follower');
    lab.pass(10 * electionTicks);
    expect(stepDowns(leader)).toBe(0);
    expect(lab.leader).toBe(leader);
  });
});

describe('leaders whose reads are slow', () => {
  it('wait longer after each step-down, so that one of them commits', () => {
    const { lab, leader, away, current } = withMinorityBehind(5);
    let now = 0;
    const due = new Map<() => void, number>();
    for (const { log } of [leader, ...current]) {
      const read = log.readEntries.bind(log);
      log.readEntries = (wanted, done) => void due.set(() => read(wanted, done), now + 5 * electionTicks);
    }
    for (const node of away) lab.start(node);
    lab.kill(current[0]!);
    const id = lab.submit(leader, 'needs a follower that is behind');
    const isApplied = (): boolean => {
      now += 1;
      for (const [finish, at] of due) if (at <= now && due.delete(finish)) finish();
      return leader.notes.results.has(id);
    };
    expect(lab.pass(100 * electionTicks, isApplied)).toBe(true);
  });
});
