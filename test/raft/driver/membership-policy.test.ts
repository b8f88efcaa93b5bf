import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import {
  CatchUpTracker,
  MembershipPolicy,
  MAX_CATCH_UP_ROUNDS,
  type AdminAnswer,
  type MembersWish,
  type PolicyInput,
} from '../../../src/raft/driver/membership-policy.ts';
import {
  foundingMember,
  type ClusterMember,
  type MembersPayload,
} from '../../../src/raft/driver/members-payload.ts';
import { addressesOf } from './support/node-lab.ts';

const [n1, n2, n3, n4] = [nodeId('n1'), nodeId('n2'), nodeId('n3'), nodeId('n4')];
const ELECTION_TICKS = 10;
const voter = (id: typeof n1): ClusterMember => foundingMember(addressesOf(id), `f-${id}`);
const learner: ClusterMember = { ...voter(n4), role: 'learner', promote: true, replaces: n3 };
const of = (...members: ClusterMember[]): MembersPayload => ({
  clusterId: 'c',
  members,
  genesis: new Uint8Array(),
});
const three = of(voter(n1), voter(n2), voter(n3));
const facts = (members: MembersPayload, more: Partial<PolicyInput> = {}): PolicyInput => ({
  self: n1,
  members,
  committed: true,
  lastIndex: 100,
  matchIndexes: new Map(members.members.filter(({ id }) => id !== n1).map(({ id }) => [id, 100])),
  folders: new Map(members.members.map(({ id, folderId }) => [id, folderId])),
  addresses: new Map(members.members.map((member) => [member.id, member])),
  ...more,
});
const namesIn = (members: MembersPayload | null) => members?.members.map(({ id, role }) => `${id} ${role}`);
const add: MembersWish = { kind: 'add-member', member: { ...addressesOf(n4), folderId: null } };

describe('the membership desk', () => {
  it('wants nothing while all is well', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    for (let n = 0; n < 30; n += 1) expect(desk.tick(facts(three))).toBeNull();
  });

  it('has a member that came back with another folder learn as a new server, in place of the one that is gone', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const folders = new Map([
      [n1, 'f-n1'],
      [n2, 'new'],
      [n3, 'f-n3'],
    ]);
    const wanted = desk.tick(facts(three, { folders, matchIndexes: new Map([[n3, 100]]) }));
    expect(wanted?.members[1]).toMatchObject({ id: n2, folderId: 'new', role: 'learner', promote: true });
    desk.appended();
    const behind = new Map([[n2, 50]]);
    expect(desk.tick(facts(wanted!, { folders, matchIndexes: behind }))).toBeNull();
    const voting = desk.tick(facts(wanted!, { folders })) ?? desk.tick(facts(wanted!, { folders }));
    expect(voting?.members[1]).toMatchObject({ id: n2, folderId: 'new', role: 'voter', promote: false });
  });

  it('does so with one voter at a time: the core takes no change of two', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const folders = new Map([
      [n1, 'f-n1'],
      [n2, 'new2'],
      [n3, 'new3'],
    ]);
    expect(namesIn(desk.tick(facts(three, { folders })))).toEqual(['n1 voter', 'n2 learner', 'n3 voter']);
  });

  it('notes where a member is that has moved, once it has said the same for an election timeout', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const at = (peer: string): Partial<PolicyInput> => ({
      addresses: new Map([[n2, { ...addressesOf(n2), peer }]]),
    });
    for (let n = 0; n < 30; n += 1) expect(desk.tick(facts(three, at(`by-turns:${n % 2}`)))).toBeNull();
    for (let n = 0; n < ELECTION_TICKS; n += 1) expect(desk.tick(facts(three, at('new:1')))).toBeNull();
    const wanted = desk.tick(facts(three, at('new:1')));
    expect(wanted?.members.map(({ peer }) => peer)).toEqual([
      addressesOf(n1).peer,
      'new:1',
      addressesOf(n3).peer,
    ]);
  });

  it('asks for one change at a time, and answers when it is committed', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    desk.request(add, (answer) => answers.push(answer));
    desk.request({ kind: 'remove-member', id: n2 }, (answer) => answers.push(answer));
    const wanted = desk.tick(facts(three));
    expect(namesIn(wanted)).toEqual(['n1 voter', 'n2 voter', 'n3 voter', 'n4 learner']);
    desk.appended();
    expect(desk.tick(facts(wanted!, { committed: false }))).toBeNull();
    expect(answers).toEqual([]);
    const next = desk.tick(facts(wanted!, { folders: new Map([[n1, 'f-n1']]) }));
    expect(answers).toMatchObject([{ kind: 'done' }]);
    expect(namesIn(next)).toEqual(['n1 voter', 'n3 voter', 'n4 learner']);
  });

  it('asks again after a refusal that passes, and gives up after one that does not', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    desk.request(add, (answer) => answers.push(answer));
    expect(desk.tick(facts(three))).not.toBeNull();
    desk.refused('leader-too-new');
    for (let n = 1; n < ELECTION_TICKS; n += 1) expect(desk.tick(facts(three))).toBeNull();
    expect(desk.tick(facts(three))).not.toBeNull();
    desk.refused('too-few-would-count');
    expect(answers).toMatchObject([
      { kind: 'refused', why: expect.stringContaining('a majority of the remaining voters') },
    ]);
  });

  it('removes whom two were to replace once, when the first of them votes', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const successor: ClusterMember = { ...learner, role: 'voter', promote: false };
    const other: ClusterMember = { ...learner, ...addressesOf(nodeId('n5')), promote: false };
    const wanted = desk.tick(facts(of(...three.members, successor, other)));
    expect(namesIn(wanted)).toEqual(['n1 voter', 'n2 voter', 'n4 voter', 'n5 learner']);
    expect(wanted?.members.map(({ replaces }) => replaces)).toEqual([null, null, null, null]);
  });

  it('forgets who was to be replaced by whom once that one is removed by itself', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    desk.request({ kind: 'remove-member', id: n3 }, () => undefined);
    const wanted = desk.tick(facts(of(...three.members, learner)));
    expect(namesIn(wanted)).toEqual(['n1 voter', 'n2 voter', 'n4 learner']);
    expect(wanted?.members.map(({ replaces }) => replaces)).toEqual([null, null, null]);
  });

  it('promotes a learner that has caught up, and then removes whom it replaces', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const four = of(...three.members, learner);
    expect(desk.tick(facts(four, { matchIndexes: new Map([[n4, 50]]) }))).toBeNull();
    const promoted = desk.tick(facts(four));
    expect(namesIn(promoted)).toEqual(['n1 voter', 'n2 voter', 'n3 voter', 'n4 voter']);
    desk.appended();
    expect(namesIn(desk.tick(facts(promoted!)))).toEqual(['n1 voter', 'n2 voter', 'n4 voter']);
  });

  it('promotes one learner at a time: the core takes no change of two voters', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const another: ClusterMember = { ...voter(nodeId('n5')), role: 'learner', promote: true };
    const promoted = desk.tick(facts(of(...three.members, { ...learner, replaces: null }, another)));
    expect(namesIn(promoted)).toEqual(['n1 voter', 'n2 voter', 'n3 voter', 'n4 voter', 'n5 learner']);
  });

  it('tells those who wait when its leadership ends: what was under way may have been done', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    desk.request(add, (answer) => answers.push(answer));
    desk.request({ kind: 'remove-member', id: n2 }, (answer) => answers.push(answer));
    desk.tick(facts(three));
    desk.appended();
    desk.end(n2);
    expect(answers).toMatchObject([
      { kind: 'refused', why: expect.stringContaining('its outcome is unknown') },
      { kind: 'not-leader', leader: n2 },
    ]);
  });

  it('keeps no endless queue', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    for (let n = 0; n < 100; n += 1) desk.request(add, (answer) => answers.push(answer));
    expect(answers.length).toBe(36);
    expect(answers.every(({ kind }) => kind === 'refused')).toBe(true);
  });
});

describe('catching up', () => {
  it('is a round that takes no longer than an election timeout (dissertation §4.2.1)', () => {
    const catching = new CatchUpTracker(ELECTION_TICKS);
    for (let n = 1; n <= ELECTION_TICKS; n += 1) expect(catching.tick(n2, n, 100)).toBe('catching-up');
    // The first round is over, late; while it lasted the log grew, and the second round ends there.
    expect(catching.tick(n2, 100, 140)).toBe('catching-up');
    expect(catching.tick(n2, 120, 150)).toBe('catching-up');
    expect(catching.tick(n2, 140, 160)).toBe('caught-up');
    expect(catching.tick(n2, 0, 1_000), 'and stays so').toBe('caught-up');
    catching.forget(n2);
    expect(catching.tick(n2, 0, 1_000)).toBe('catching-up');
  });

  /** Each round takes longer than an election timeout. */
  const slowRounds = (catching: CatchUpTracker, count: number): void => {
    for (let round = 1; round <= count; round += 1) {
      for (let n = 0; n < ELECTION_TICKS; n += 1) catching.tick(n2, round * 100 - 1, round * 100);
      catching.tick(n2, round * 100, (round + 1) * 100);
    }
  };

  it('has a fixed number of rounds: one that was too slow in each is lagging', () => {
    const catching = new CatchUpTracker(ELECTION_TICKS);
    slowRounds(catching, MAX_CATCH_UP_ROUNDS - 1);
    expect(catching.lagging.size).toBe(0);
    slowRounds(catching, MAX_CATCH_UP_ROUNDS);
    expect(catching.lagging).toEqual(new Set([n2]));
    expect(catching.tick(n2, 0, 10_000)).toBe('lagging');
  });

  it('is mended by a round that is quick enough, also after the last', () => {
    const catching = new CatchUpTracker(ELECTION_TICKS);
    slowRounds(catching, MAX_CATCH_UP_ROUNDS);
    expect(catching.tick(n2, 100_000, 100_000)).toBe('caught-up');
    expect(catching.lagging.size).toBe(0);
  });
});

describe('a member that lags for ever', () => {
  /** Ticks in which it is always an election timeout and a bit behind, as over a slow network under load. */
  const lagFor = (
    desk: MembershipPolicy,
    members: MembersPayload,
    rounds: number,
    more: Partial<PolicyInput>,
  ): MembersPayload | null => {
    let lastIndex = 1_000;
    for (let n = 0; n < rounds * (2 * ELECTION_TICKS + 2); n += 1) {
      lastIndex += 10;
      const matchIndexes = new Map(
        members.members.map(({ id }) => [id, lastIndex - 10 * (ELECTION_TICKS + 5)]),
      );
      const wanted = desk.tick(facts(members, { lastIndex, matchIndexes, ...more }));
      if (wanted !== null) return wanted;
    }
    return null;
  };

  it('votes all the same where the voters are even in number: one more raises no majority', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const returned: ClusterMember = { ...voter(n3), role: 'learner', promote: true };
    const wanted = lagFor(desk, of(voter(n1), voter(n2), returned), 2 * MAX_CATCH_UP_ROUNDS, {});
    expect(namesIn(wanted)).toEqual(['n1 voter', 'n2 voter', 'n3 voter']);
  });

  it('is not made a voter where it would, and the leader says so', () => {
    const desk = new MembershipPolicy(ELECTION_TICKS);
    const four = of(...three.members, learner);
    expect(lagFor(desk, four, MAX_CATCH_UP_ROUNDS / 2, {})).toBeNull();
    expect(desk.laggingOf(four)).toEqual([]);
    expect(lagFor(desk, four, MAX_CATCH_UP_ROUNDS, {})).toBeNull();
    expect(desk.laggingOf(four)).toEqual([n4]);
    const atTheEnd = facts(four, { lastIndex: 100_000, matchIndexes: new Map([[n4, 100_000]]) });
    // The round that it finishes now has taken too long to count; the next one is quick.
    const promoted = desk.tick(atTheEnd) ?? desk.tick(atTheEnd);
    expect(namesIn(promoted)).toContain('n4 voter');
    expect(desk.laggingOf(four)).toEqual([]);
  });
});
