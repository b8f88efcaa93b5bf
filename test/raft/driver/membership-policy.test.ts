/*
 * The leader calls `MembershipPolicy.tick` with the current state. It returns the next membership to append
 * to the log, or null for no change. The leader then reports `appended()` or `refused(reason)`.
 * `CatchUpTracker.tick(learner, matchIndex, lastIndex)` follows a learner in rounds. A round ends when the
 * learner reaches the index at which the leader's log ended when the round began.
 *
 * `request(request, respond)` queues an operator's request. A learner is a member that does not vote;
 * `promote` marks it to become a voter, and `replaces` names the member that is to be removed then.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import {
  CatchUpTracker,
  MembershipPolicy,
  MAX_CATCH_UP_ROUNDS,
  type AdminAnswer,
  type MembershipRequest,
  type PolicyInput,
} from '../../../src/raft/driver/membership-policy.ts';
import {
  initialMember,
  type ClusterMember,
  type MembersPayload,
} from '../../../src/raft/driver/members-payload.ts';
import { addressesOf } from './support/memory-cluster.ts';

const [n1, n2, n3, n4] = [nodeId('n1'), nodeId('n2'), nodeId('n3'), nodeId('n4')];
const ELECTION_TICKS = 10;
const voter = (id: typeof n1): ClusterMember => initialMember(addressesOf(id), `f-${id}`);
/** n4, which is to be promoted and then to replace n3. */
const learner: ClusterMember = { ...voter(n4), role: 'learner', promote: true, replaces: n3 };
const membersOf = (...members: ClusterMember[]): MembersPayload => ({
  clusterId: 'c',
  members,
  genesis: new Uint8Array(),
});
const threeVoters = membersOf(voter(n1), voter(n2), voter(n3));
/**
 * The state as the leader n1 sees it. By default the membership is committed, and every peer has all 100
 * entries and is connected with the folder and address that the membership names.
 */
const policyInput = (members: MembersPayload, overrides: Partial<PolicyInput> = {}): PolicyInput => ({
  self: n1,
  members,
  committed: true,
  lastIndex: 100,
  matchIndexes: new Map(members.members.filter(({ id }) => id !== n1).map(({ id }) => [id, 100])),
  folders: new Map(members.members.map(({ id, folderId }) => [id, folderId])),
  addresses: new Map(members.members.map((member) => [member.id, member])),
  ...overrides,
});
const rolesIn = (members: MembersPayload | null) => members?.members.map(({ id, role }) => `${id} ${role}`);
const addN4: MembershipRequest = { kind: 'add-member', member: { ...addressesOf(n4), folderId: null } };

describe('MembershipPolicy', () => {
  it('proposes no change in a healthy cluster', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    for (let n = 0; n < 30; n += 1) expect(policy.tick(policyInput(threeVoters))).toBeNull();
  });

  it('demotes a voter that returns with a new data folder, and promotes it once caught up', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const folders = new Map([
      [n1, 'f-n1'],
      [n2, 'new'],
      [n3, 'f-n3'],
    ]);

    // n2 is connected with a new folder, and has acknowledged nothing.
    const proposed = policy.tick(policyInput(threeVoters, { folders, matchIndexes: new Map([[n3, 100]]) }));
    expect(proposed?.members[1]).toMatchObject({ id: n2, folderId: 'new', role: 'learner', promote: true });
    policy.appended();

    // It stays a learner while it has only 50 of the 100 entries.
    const behind = new Map([[n2, 50]]);
    expect(policy.tick(policyInput(proposed!, { folders, matchIndexes: behind }))).toBeNull();

    // The promotion may take a second tick.
    const voting =
      policy.tick(policyInput(proposed!, { folders })) ?? policy.tick(policyInput(proposed!, { folders }));
    expect(voting?.members[1]).toMatchObject({ id: n2, folderId: 'new', role: 'voter', promote: false });
  });

  it.each<[string, ClusterMember[], Partial<PolicyInput>]>([
    ['is not connected', [voter(n2)], { folders: new Map() }],
    ['is behind, and would replace one of two voters', [], { matchIndexes: new Map([[n4, 1]]) }],
  ])('does not promote a learner that %s', (_, others, overrides) => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const input = policyInput(membersOf(voter(n1), voter(n3), learner, ...others), overrides);
    for (let n = 0; n < 30; n += 1) expect(policy.tick(input)).toBeNull();
  });

  it.each([true, false])('starts over with a learner that has a new folder (promote: %s)', (promote) => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const members = membersOf(...threeVoters.members, { ...learner, promote });
    policy.tick(policyInput(members, { committed: false }));

    const proposed = policy.tick(policyInput(members, { folders: new Map([[n4, 'new']]) }))!;
    expect(proposed.members[3]).toMatchObject({ folderId: 'new', promote });
    expect(policy.tick(policyInput(proposed, { matchIndexes: new Map([[n4, 0]]) }))).toBeNull();
  });

  it('never makes a change that it has reported as refused', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    policy.request({ kind: 'remove-member', id: n2 }, () => undefined);
    policy.tick(policyInput(threeVoters));
    policy.refused('too-few-would-count');
    for (let n = 0; n < 30; n += 1) expect(policy.tick(policyInput(threeVoters))).toBeNull();
  });

  it('demotes only one voter at a time', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const folders = new Map([
      [n1, 'f-n1'],
      [n2, 'new2'],
      [n3, 'new3'],
    ]);
    expect(rolesIn(policy.tick(policyInput(threeVoters, { folders })))).toEqual([
      'n1 voter',
      'n2 learner',
      'n3 voter',
    ]);
  });

  it('records a member’s new address once it has been stable for an election timeout', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const n2At = (peer: string): Partial<PolicyInput> => ({
      addresses: new Map([[n2, { ...addressesOf(n2), peer }]]),
    });

    // An address that changes with every tick is never recorded.
    for (let n = 0; n < 30; n += 1)
      expect(policy.tick(policyInput(threeVoters, n2At(`by-turns:${n % 2}`)))).toBeNull();

    for (let n = 0; n < ELECTION_TICKS; n += 1)
      expect(policy.tick(policyInput(threeVoters, n2At('new:1')))).toBeNull();
    const proposed = policy.tick(policyInput(threeVoters, n2At('new:1')));
    expect(proposed?.members.map(({ peer }) => peer)).toEqual([
      addressesOf(n1).peer,
      'new:1',
      addressesOf(n3).peer,
    ]);
  });

  it('proposes one change at a time, and responds when it is committed', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    policy.request(addN4, (answer) => answers.push(answer));
    policy.request({ kind: 'remove-member', id: n2 }, (answer) => answers.push(answer));

    const proposed = policy.tick(policyInput(threeVoters));
    expect(rolesIn(proposed)).toEqual(['n1 voter', 'n2 voter', 'n3 voter', 'n4 learner']);
    policy.appended();

    // While the addition is uncommitted, it gets no response and the removal waits.
    expect(policy.tick(policyInput(proposed!, { committed: false }))).toBeNull();
    expect(answers).toEqual([]);

    // Now it is committed. No peer is connected, so the removal is the only change to make.
    const next = policy.tick(policyInput(proposed!, { folders: new Map([[n1, 'f-n1']]) }));
    expect(answers).toMatchObject([{ kind: 'done' }]);
    expect(rolesIn(next)).toEqual(['n1 voter', 'n3 voter', 'n4 learner']);
  });

  it('retries after a temporary refusal, and gives up after a permanent one', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    policy.request(addN4, (answer) => answers.push(answer));
    expect(policy.tick(policyInput(threeVoters))).not.toBeNull();

    // This refusal is temporary, so the change is proposed again after an election timeout.
    policy.refused('leader-too-new');
    for (let n = 1; n < ELECTION_TICKS; n += 1) expect(policy.tick(policyInput(threeVoters))).toBeNull();
    expect(policy.tick(policyInput(threeVoters))).not.toBeNull();

    policy.refused('too-few-would-count');
    expect(answers).toMatchObject([
      { kind: 'refused', why: expect.stringContaining('a majority of the remaining voters') },
    ]);
  });

  it('removes a member as soon as the first of its two replacements votes', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);

    // n4 and n5 are both to replace n3, and n4 already votes.
    const successor: ClusterMember = { ...learner, role: 'voter', promote: false };
    const other: ClusterMember = { ...learner, ...addressesOf(nodeId('n5')), promote: false };
    const proposed = policy.tick(policyInput(membersOf(...threeVoters.members, successor, other)));

    expect(rolesIn(proposed)).toEqual(['n1 voter', 'n2 voter', 'n4 voter', 'n5 learner']);
    expect(proposed?.members.map(({ replaces }) => replaces)).toEqual([null, null, null, null]);
  });

  it.each(['replaced', 'removed'])('passes a replacement on from a learner that is %s', (how) => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    if (how === 'removed') policy.request({ kind: 'remove-member', id: n4 }, () => undefined);

    // n4 was to replace n3, but never started. n5 replaces n4.
    const n5: ClusterMember = { ...voter(nodeId('n5')), replaces: n4 };
    const chain = membersOf(...threeVoters.members, learner, n5);
    const withoutN4 = policy.tick(policyInput(chain, { folders: new Map() }))!;
    policy.appended();

    expect(rolesIn(policy.tick(policyInput(withoutN4)))).toEqual(['n1 voter', 'n2 voter', 'n5 voter']);
  });

  it('clears a pending replacement when the old member is removed directly', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    policy.request({ kind: 'remove-member', id: n3 }, () => undefined);
    const proposed = policy.tick(policyInput(membersOf(...threeVoters.members, learner)));
    expect(rolesIn(proposed)).toEqual(['n1 voter', 'n2 voter', 'n4 learner']);
    expect(proposed?.members.map(({ replaces }) => replaces)).toEqual([null, null, null]);
  });

  it('lets a member that is removed and added again catch up anew before it votes', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const withN4 = membersOf(...threeVoters.members, { ...learner, replaces: null });
    expect(rolesIn(policy.tick(policyInput(withN4)))).toContain('n4 voter');
    policy.appended();

    // The same leader has since removed n4. The request to add it again names its new, empty folder.
    policy.request({ kind: 'add-member', member: { ...addressesOf(n4), folderId: 'new' } }, () => undefined);
    const addedAgain = policy.tick(policyInput(threeVoters))!;
    policy.appended();

    expect(policy.tick(policyInput(addedAgain, { matchIndexes: new Map([[n4, 0]]) }))).toBeNull();
    expect(rolesIn(policy.tick(policyInput(addedAgain)))).toContain('n4 voter');
  });

  it('lets a learner that was disconnected catch up anew before it votes', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const withN4 = membersOf(...threeVoters.members, learner);

    // n4 catches up while another change is uncommitted. The log then grows during its absence.
    policy.tick(policyInput(withN4, { committed: false }));
    policy.tick(policyInput(withN4, { folders: policyInput(threeVoters).folders }));
    expect(policy.tick(policyInput(withN4, { lastIndex: 5_000 }))).toBeNull();
  });

  it('promotes only one learner at a time', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const another: ClusterMember = { ...voter(nodeId('n5')), role: 'learner', promote: true };
    const promoted = policy.tick(
      policyInput(membersOf(...threeVoters.members, { ...learner, replaces: null }, another)),
    );
    expect(rolesIn(promoted)).toEqual(['n1 voter', 'n2 voter', 'n3 voter', 'n4 voter', 'n5 learner']);
  });

  it('fails all requests when leadership ends, the active one with an unknown outcome', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    policy.request(addN4, (answer) => answers.push(answer));
    policy.request({ kind: 'remove-member', id: n2 }, (answer) => answers.push(answer));
    policy.tick(policyInput(threeVoters));
    policy.appended();

    // n2 is the new leader. The addition is already in the log, and the removal was only queued.
    policy.end(n2);
    expect(answers).toMatchObject([
      { kind: 'refused', why: expect.stringContaining('its outcome is unknown'), inDoubt: true },
      { kind: 'not-leader', leader: n2 },
    ]);
  });

  it('refuses requests once 64 are queued', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const answers: AdminAnswer[] = [];
    for (let n = 0; n < 100; n += 1) policy.request(addN4, (answer) => answers.push(answer));
    // Of the 100 requests, 64 are queued and not answered yet.
    expect(answers.length).toBe(36);
    expect(answers.every(({ kind }) => kind === 'refused')).toBe(true);
  });
});

describe('CatchUpTracker', () => {
  it('reports caught-up after a round within an election timeout (dissertation §4.2.1)', () => {
    const tracker = new CatchUpTracker(ELECTION_TICKS);
    for (let n = 1; n <= ELECTION_TICKS; n += 1) expect(tracker.tick(n2, n, 100)).toBe('catching-up');

    // The first round ends too late. The log has grown to 140 meanwhile, which is the target of the second
    // round.
    expect(tracker.tick(n2, 100, 140)).toBe('catching-up');
    expect(tracker.tick(n2, 120, 150)).toBe('catching-up');
    expect(tracker.tick(n2, 140, 160)).toBe('caught-up');

    expect(tracker.tick(n2, 0, 1_000), 'it stays caught up').toBe('caught-up');
    tracker.forget(n2);
    expect(tracker.tick(n2, 0, 1_000)).toBe('catching-up');
  });

  /** Runs `count` rounds that each take longer than an election timeout. */
  const slowRounds = (tracker: CatchUpTracker, count: number): void => {
    for (let round = 1; round <= count; round += 1) {
      for (let n = 0; n < ELECTION_TICKS; n += 1) tracker.tick(n2, round * 100 - 1, round * 100);
      tracker.tick(n2, round * 100, (round + 1) * 100);
    }
  };

  it('reports a learner as lagging after MAX_CATCH_UP_ROUNDS slow rounds', () => {
    const tracker = new CatchUpTracker(ELECTION_TICKS);
    slowRounds(tracker, MAX_CATCH_UP_ROUNDS - 1);
    expect(tracker.lagging.size).toBe(0);
    slowRounds(tracker, MAX_CATCH_UP_ROUNDS);
    expect(tracker.lagging).toEqual(new Set([n2]));
    expect(tracker.tick(n2, 0, 10_000)).toBe('lagging');
  });

  it('reports a lagging learner as caught up after one fast round', () => {
    const tracker = new CatchUpTracker(ELECTION_TICKS);
    slowRounds(tracker, MAX_CATCH_UP_ROUNDS);
    expect(tracker.tick(n2, 100_000, 100_000)).toBe('caught-up');
    expect(tracker.lagging.size).toBe(0);
  });
});

describe('a learner that never catches up', () => {
  /**
   * Ticks while the followers stay a little more than an election timeout behind, as on a slow network under
   * load. Returns the first proposed change.
   */
  const lagFor = (
    policy: MembershipPolicy,
    members: MembersPayload,
    rounds: number,
    overrides: Partial<PolicyInput>,
  ): MembersPayload | null => {
    let lastIndex = 1_000;
    for (let n = 0; n < rounds * (2 * ELECTION_TICKS + 2); n += 1) {
      lastIndex += 10;
      // The log grows by 10 entries in each tick, and the followers have what it held 15 ticks ago.
      const matchIndexes = new Map(
        members.members.map(({ id }) => [id, lastIndex - 10 * (ELECTION_TICKS + 5)]),
      );
      const proposed = policy.tick(policyInput(members, { lastIndex, matchIndexes, ...overrides }));
      if (proposed !== null) return proposed;
    }
    return null;
  };

  it('is promoted if the number of voters is even, because the majority does not grow', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);
    const returned: ClusterMember = { ...voter(n3), role: 'learner', promote: true };
    const proposed = lagFor(policy, membersOf(voter(n1), voter(n2), returned), 2 * MAX_CATCH_UP_ROUNDS, {});
    expect(rolesIn(proposed)).toEqual(['n1 voter', 'n2 voter', 'n3 voter']);
  });

  it('is reported as lagging and not promoted if the majority would grow', () => {
    const policy = new MembershipPolicy(ELECTION_TICKS);

    const withLearner = membersOf(...threeVoters.members, learner);

    // A few slow rounds are not reported, but `MAX_CATCH_UP_ROUNDS` of them are.
    expect(lagFor(policy, withLearner, MAX_CATCH_UP_ROUNDS / 2, {})).toBeNull();
    expect(policy.laggingLearners(withLearner)).toEqual([]);
    expect(lagFor(policy, withLearner, MAX_CATCH_UP_ROUNDS, {})).toBeNull();
    expect(policy.laggingLearners(withLearner)).toEqual([n4]);

    // The learner is promoted after all if it reaches the end of the log.
    const atTheEnd = policyInput(withLearner, { lastIndex: 100_000, matchIndexes: new Map([[n4, 100_000]]) });
    // The round that ends now was too slow to count. The next one is fast.
    const promoted = policy.tick(atTheEnd) ?? policy.tick(atTheEnd);
    expect(rolesIn(promoted)).toContain('n4 voter');
    expect(policy.laggingLearners(withLearner)).toEqual([]);
  });
});
