/*
 * Removing a member. `settledLeader()` is n1 as the leader of n1 to n3, with entry 1 committed, so a
 * membership change becomes entry 2.
 *
 * `change(server, members)` proposes a membership. Check-quorum is the rule that a leader steps down when no
 * majority has responded for an election timeout.
 */

import { describe, expect, it } from 'vitest';
import { term } from '../../../src/raft/core/ids.ts';
import { Cluster } from './support/cluster.ts';
import { entryOf } from './support/entries.ts';
import { learner, membersEntry, snapshotOf, voters } from './support/memberships.ts';
import {
  accepted,
  candidate,
  effectsOf,
  ELECTION_TICKS,
  FIVE,
  heartbeatResponse,
  n1,
  n2,
  n3,
  n4,
  n5,
  preVote,
  preVoteGrant,
  requestVote,
  sent,
  Server,
  THREE,
  voteGrant,
} from './support/server.ts';
import { change, settledLeader } from './support/settled-leader.ts';

describe('a leader that removes itself (dissertation §4.2.2)', () => {
  it('does not count itself for check-quorum', () => {
    const server = settledLeader();
    change(server, voters(n2, n3));
    server.disk();

    // n2 responds and n3 does not. That would be a majority only together with the leader.
    for (let tick = 0; tick < 3 * ELECTION_TICKS && server.core.role === 'leader'; tick += 1) {
      server.receive(n2, heartbeatResponse(server));
      server.tick();
    }
    expect(server.core.role).toBe('follower');
  });

  it('does not count itself toward a commit', () => {
    const server = settledLeader();
    change(server, voters(n2, n3));
    server.disk();
    server.receive(n2, accepted(server, 2));
    expect(server.core.commitIndex).toBe(1);
  });

  it('steps down once the removal commits, and hands over to the most up-to-date follower', () => {
    const server = settledLeader();
    change(server, voters(n2, n3));
    server.propose();
    server.disk();

    // Both followers store the removal, and only n3 also stores the command after it.
    server.receive(n2, accepted(server, 2));
    const effects = server.receive(n3, accepted(server, 3));

    expect(server.core.commitIndex).toBe(2);
    expect([server.core.role, server.core.leader]).toEqual(['follower', null]);
    expect(effectsOf(effects, 'role-changed')).toMatchObject([{ reason: 'removed' }]);

    // Both are told of the commit, and n3 is asked to take over.
    expect(sent(effects, 'heartbeat')).toMatchObject([{ commitIndex: 2 }, { commitIndex: 2 }]);
    expect(sent(effects, 'timeout-now', n3)).toHaveLength(1);
    expect(sent(effects, 'timeout-now', n2)).toEqual([]);
  });

  it('also steps down when it demotes itself to a learner', () => {
    const server = settledLeader();
    change(server, [learner(n1), ...voters(n2, n3)]);
    server.disk();
    server.receive(n2, accepted(server, 2));
    server.receive(n3, accepted(server, 2));
    expect(server.core.role).toBe('follower');
  });

  it('never campaigns after the removal has committed', () => {
    const server = settledLeader();
    change(server, voters(n2, n3));
    server.receive(n2, accepted(server, 2));
    server.receive(n3, accepted(server, 2));
    expect(sent(server.tick(10 * ELECTION_TICKS), 'pre-vote')).toEqual([]);
  });

  it('is replaced by a new leader without an election timeout', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.advance(4);
    cluster.changeMembers(n1, voters(n2, n3));
    cluster.deliverAll();
    expect(cluster.leaders.length).toBe(1);
    expect(cluster.leaders).not.toContain(n1);
  });

  it('may still be elected while its removal is uncommitted (Figure 4.6)', () => {
    // Entry 2 removes n1, and leaves n2 as the only voter.
    const log = [entryOf(1, 1), membersEntry(1, 2, voters(n2))];
    const server = new Server({ members: [n1, n2], log, term: 1 });
    expect(sent(server.tick(ELECTION_TICKS), 'pre-vote', n2)).toHaveLength(1);

    // n1's own vote does not count, so it needs that of n2.
    server.receive(n2, preVoteGrant(2));
    server.disk();
    expect(server.core.role).toBe('candidate');
    server.receive(n2, voteGrant(2));
    expect(server.core.role).toBe('leader');

    // Nor does its own disk count. Once n2 stores the no-op entry 3, the removal commits and n1 steps down.
    server.disk();
    expect(server.core.commitIndex).toBe(0);
    server.receive(n2, accepted(server, 3));
    expect([server.core.commitIndex, server.core.role]).toEqual([3, 'follower']);
  });
});

describe('removed servers that are unaware of their removal (dissertation §4.2.3)', () => {
  it('cannot depose the leader by requesting votes in a higher term', () => {
    const server = settledLeader();
    change(server, voters(n1, n2));
    server.disk();
    server.receive(n2, accepted(server, 2));

    const before = server.core.term;
    server.receive(n3, requestVote(9, { index: 9, term: 8 }));
    server.receive(n3, preVote(9, { index: 9, term: 8 }));
    expect([server.core.role, server.core.term]).toEqual(['leader', before]);
  });

  it('do not count toward a majority of pre-votes', () => {
    // The cluster began with five members, and entry 1 removed n4 and n5.
    const log = [membersEntry(1, 1, voters(n1, n2, n3))];
    const server = new Server({ members: FIVE, log, term: 1 });
    server.tick(ELECTION_TICKS);

    server.receive(n4, preVoteGrant(2));
    server.receive(n5, preVoteGrant(2));
    expect(server.core.role).toBe('pre-candidate');

    server.receive(n2, preVoteGrant(2));
    expect(server.core.role).toBe('candidate');
  });
});

describe('a candidate that was removed', () => {
  it('abandons its election when an old leader’s snapshot shows the removal as committed', () => {
    const rest = voters(n2, n3);
    const log = [entryOf(1, 1), membersEntry(1, 2, rest), entryOf(1, 3)];
    const { server } = candidate({ log });
    expect(server.core.role).toBe('candidate');

    // The votes arrive after the snapshot, and no longer make n1 the leader.
    const meta = snapshotOf(3, 1, rest);
    server.step({ kind: 'snapshot-received', from: n2, term: term(1), meta });
    for (const id of [n2, n3]) server.receive(id, voteGrant(server.core.term));
    expect(server.core.role).toBe('follower');
  });
});

describe('a member that is removed and re-added before it has received either change', () => {
  it('is no longer marked as leaving by the leader', () => {
    const server = settledLeader();

    // Entry 2 removes n3. The leader marks it as leaving, and keeps it as a peer until it has been told.
    change(server, voters(n1, n2));
    server.disk();
    server.receive(n2, accepted(server, 2));

    // Entry 3 adds it again, and n3 then acknowledges both entries at once.
    change(server, voters(n1, n2, n3));
    server.disk();
    for (const id of [n2, n3]) server.receive(id, accepted(server, 3));
    expect(server.core.peers.map(({ id, leaving }) => [id, leaving])).toEqual([
      [n2, false],
      [n3, false],
    ]);
  });
});
