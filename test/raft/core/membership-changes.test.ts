/*
 * Membership changes of one server at a time. In a script, `change n1,n2,~n3` proposes a membership, in which
 * `~` marks a learner.
 *
 * A `settled-leader` has committed its no-op entry on all servers. "The 2015 bug" is the flaw in the
 * dissertation's algorithm by which changes from two leaders could both commit.
 *
 * `settledLeader()` returns a `settled-leader`, with entry 1 as its no-op, and `change(server, members)`
 * proposes a membership to it. A peer is `leaving` while the leader still tries to tell it of its removal.
 */

import { describe, expect, it } from 'vitest';
import { logIndex, type NodeId } from '../../../src/raft/core/ids.ts';
import type { Member } from '../../../src/raft/core/membership.ts';
import { Cluster, type Envelope } from './support/cluster.ts';
import { command, entryOf } from './support/entries.ts';
import { learner, membersEntry, snapshotOf, voter, voters } from './support/memberships.ts';
import { script } from './support/script.ts';
import {
  accepted,
  effectsOf,
  ELECTION_TICKS,
  FIVE,
  heartbeatResponse,
  leader,
  n1,
  n2,
  n3,
  n4,
  n5,
  type Server,
  THREE,
} from './support/server.ts';
import { change, settledLeader } from './support/settled-leader.ts';

const refusalReasons = (server: Server, members: readonly Member[]) =>
  effectsOf(change(server, members), 'change-refused').map(({ reason }) => reason);

describe('single-server membership changes (dissertation §4.1)', () => {
  it('replicates to an added server at once, and commits by a majority of the new membership', () => script`
    settled-leader
    change n1,n2,n3,n4
    > persist entries=1/2:members
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2:members leaderCommit=1
    > n3: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2:members leaderCommit=1
    > n4: append-entries prevLogIndex=2 prevLogTerm=1 leaderCommit=1
    > membership-changed membership=n1,n2,n3,n4 committed=false
    disk
    n2: append-entries-accepted matchIndex=2
    > nothing
    n3: append-entries-accepted matchIndex=2
    > n2: heartbeat commitIndex=2
    > n3: heartbeat commitIndex=2
    > commit index=2
    > membership-changed membership=n1,n2,n3,n4 committed=true
  `);

  it('does not count a removed server toward committing its removal', () => script`
    settled-leader
    change n1,n2
    disk
    n3: append-entries-accepted matchIndex=2
    = commitIndex=1
    n2: append-entries-accepted matchIndex=2
    = commitIndex=2
  `);

  it('sends a removed server the commit of its removal, and then stops contacting it', () => script`
    settled-leader
    change n1,n2
    disk
    n3: append-entries-accepted matchIndex=2
    n2: append-entries-accepted matchIndex=2
    > n2: heartbeat commitIndex=2
    > n3: heartbeat commitIndex=2
    > commit index=2
    > membership-changed membership=n1,n2 committed=true
    = peers=n2
    tick 2
    > n2: heartbeat commitIndex=2
  `);

  it('stops contacting an unreachable removed server after an election timeout', () => {
    const server = settledLeader();
    change(server, voters(n1, n2));
    server.disk();
    server.receive(n2, accepted(server, 2));
    expect(server.core.peers).toMatchObject([{ id: n2 }, { id: n3, leaving: true }]);

    for (let ticks = 0; ticks < ELECTION_TICKS; ticks += 1) {
      server.tick();
      server.receive(n2, heartbeatResponse(server));
    }
    expect(server.core.peers).toMatchObject([{ id: n2 }]);
  });

  it('stops contacting an unreachable removed server that was never sent the commit', () => script`
    leader
    disk
    n2: append-entries-accepted matchIndex=1
    change n1,n2
    disk
    n2: append-entries-accepted matchIndex=2
    tick 5
    n2: heartbeat-response
    = peers=n2,n3
    tick 5
    = role=leader peers=n2
  `);

  it('stops contacting a removed server that needs a snapshot, although it responds', () => {
    // The leader commits its no-op entry and 20 commands with n2, and discards all 21. So n3 needs a
    // snapshot.
    const { server } = leader({ members: THREE });
    server.disk();
    for (let n = 0; n < 20; n += 1) server.propose();
    server.disk();
    server.receive(n2, accepted(server, 21));
    server.step({
      kind: 'snapshot-taken',
      meta: snapshotOf(21, 1, voters(...THREE)),
      dropUpTo: logIndex(21),
    });
    server.receive(n3, heartbeatResponse(server));

    // Entry 22 removes n3, which stays a peer while the snapshot is being sent.
    change(server, voters(n1, n2));
    server.disk();
    server.receive(n2, accepted(server, 22));
    expect(server.core.peers.map(({ id }) => id)).toEqual([n2, n3]);

    // The driver gives up sending the snapshot, for example because n3 was removed for having a full disk.
    server.step({ kind: 'snapshot-not-sent', to: n3 });
    server.receive(n3, heartbeatResponse(server));
    expect(server.core.peers.map(({ id }) => id)).toEqual([n2]);
  });

  it('refuses a change during a leadership transfer, and on a follower', () => script`
    settled-leader
    propose
    transfer n2
    change n1,n2
    > change-refused reason=transferring
    n3: heartbeat term=2
    change n1,n2
    > change-refused reason=not-leader
  `);

  it('refuses a change until the previous one is committed', () => script`
    settled-leader
    change n1,n2,n3,n4
    change n1,n2,n3
    > change-refused reason=another-change-under-way
    disk
    n2: append-entries-accepted matchIndex=2
    n3: append-entries-accepted matchIndex=2
    change n1,n2,n3
    > persist entries=1/3:members
    > n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=1/3:members leaderCommit=2
    > n3: append-entries prevLogIndex=2 prevLogTerm=1 entries=1/3:members leaderCommit=2
    > membership-changed membership=n1,n2,n3 committed=false
  `);

  it('refuses a change while one from a previous leader is uncommitted', () => {
    const { server } = leader({ log: [entryOf(1, 1), membersEntry(1, 2, voters(...THREE))], term: 1 });
    expect(refusalReasons(server, voters(n1, n2))).toEqual(['another-change-under-way']);
  });

  it('refuses to add, remove or demote more than one voter at a time', () => script`
    settled-leader
    change n1,n2,n3,n4,n5
    > change-refused reason=too-many-at-once
    change n1,n2,n4
    > change-refused reason=too-many-at-once
    change n1,~n2,~n3
    > change-refused reason=too-many-at-once
  `);

  it('refuses a membership without voters', () => script`
    leader members=1
    disk
    change
    > change-refused reason=nobody-left
    change ~n1
    > change-refused reason=nobody-left
  `);

  it('refuses a change if no majority of the new voters is reachable', () => {
    const server = settledLeader();

    // For an election timeout n3 responds, and n2 does not.
    for (let ticks = 0; ticks < ELECTION_TICKS; ticks += 1) {
      server.tick();
      server.receive(n3, heartbeatResponse(server));
    }

    expect(refusalReasons(server, voters(n1, n2))).toEqual(['too-few-would-count']);
    expect(refusalReasons(server, voters(n1, n3))).toEqual([]);
  });

  it('refuses a change that depends on a voter the new leader has not heard from yet', () => script`
    candidate
    n2: request-vote-response granted=true
    disk
    n2: append-entries-accepted matchIndex=1
    change n1,n3
    > change-refused reason=leader-too-new
    n3: heartbeat-response
    change n1,n3
    > persist entries=1/2:members
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2:members leaderCommit=1
    > membership-changed membership=n1,n3 committed=false
  `);

  it('allows any number of learners and data folder IDs to change at once', () => {
    const server = settledLeader();
    const members = [voter(n1, 'another'), voter(n2, 'another'), voter(n3), learner(n4), learner(n5)];
    expect(refusalReasons(server, members)).toEqual([]);
  });

  it('throws if a membership entry is proposed as an ordinary entry', () => {
    expect(() => settledLeader().propose(command(), { ...command(), kind: 'members' })).toThrow(/membership/);
  });
});

describe('a guest, which receives the log before it is a member', () => {
  it('is probed at once, at the end of the leader’s log', () => script`
    settled-leader
    guests n4
    > n4: append-entries prevLogIndex=1 prevLogTerm=1 leaderCommit=1
    = peers=n2,n3
  `);

  it('is never the leader or a member, which would then be dropped with the guests', () => script`
    settled-leader
    guests n1,n2
    > nothing
    guests
    = peers=n2,n3
  `);
});

describe('the 2015 bug in single-server membership changes', () => {
  it('is avoided by refusing changes until the leader has committed an entry of its term', () => script`
    leader
    disk
    change n1,n2
    > change-refused reason=leader-too-new
    n2: append-entries-accepted matchIndex=1
    change n1,n2
    > persist entries=1/2:members
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2:members leaderCommit=1
    > membership-changed membership=n1,n2 committed=false
  `);

  it('cannot make two leaders commit competing membership changes', () => {
    const FOUR = [n1, n2, n3, n4];
    const cluster = new Cluster(FIVE, () => ({ members: FOUR }));
    cluster.elect(n1);
    cluster.advance(4);

    // n1 adds n5, and only those two receive the entry.
    cluster.delivers = ({ from, to }) => [n1, n5].includes(from) && [n1, n5].includes(to);
    cluster.changeMembers(n1, voters(...FIVE));
    cluster.advance(2);

    // The others elect a second leader, which commits nothing yet. Without the rule, it could remove n1 at
    // once.
    const among =
      (...ids: readonly NodeId[]) =>
      ({ from, to }: Envelope) =>
        ids.includes(from) && ids.includes(to);
    cluster.delivers = (envelope) =>
      among(n2, n3, n4)(envelope) && envelope.message.kind !== 'append-entries-accepted';
    cluster.advance(60);
    const second = cluster.leaders.find((id) => id !== n1) ?? n1;
    const [third = n1, fourth = n1] = [n2, n3, n4].filter((id) => id !== second);
    const withoutN1 = voters(n2, n3, n4);
    expect(effectsOf(cluster.changeMembers(second, withoutN1), 'change-refused')).toMatchObject([
      { reason: 'leader-too-new' },
    ]);

    // With the rule, it must first commit an entry of its term on three of the four servers. Only then can
    // two of the remaining three commit the removal.
    cluster.delivers = among(second, third, fourth);
    cluster.advance(4);
    cluster.delivers = among(second, third);
    cluster.changeMembers(second, withoutN1);
    cluster.advance(2);
    expect(cluster.core(second).membershipCommitted).toBe(true);

    // Without the rule, n1 could now be reelected by three of its five, none of which has the removal. But
    // `fourth` has an entry of a later term, and denies its vote.
    cluster.delivers = among(n1, fourth, n5);
    cluster.advance(60);
    expect(cluster.leaders).not.toContain(n1);
  });
});
