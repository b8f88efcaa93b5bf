/*
 * A learner is a non-voting member. The leader in these tests starts with its no-op entry at index 1.
 *
 * In `leader({ members, snapshot })`, `members` lists only the voters that elect it. The empty snapshot
 * supplies the whole membership, with the learner.
 */

import { describe, expect, it } from 'vitest';
import { DifferentHistoryError } from '../../../src/raft/core/errors.ts';
import { term } from '../../../src/raft/core/ids.ts';
import { entryOf, logOf } from './support/entries.ts';
import { learner, membersEntry, snapshotOf, voter, voters } from './support/memberships.ts';
import {
  accepted,
  appendEntries,
  effectsOf,
  ELECTION_TICKS,
  heartbeat,
  heartbeatResponse,
  leader,
  n1,
  n2,
  n3,
  n4,
  preVote,
  requestVote,
  sent,
  Server,
  THREE,
} from './support/server.ts';
import { change } from './support/settled-leader.ts';

describe('learners (dissertation §4.2.1)', () => {
  const members = [voter(n1), voter(n2), learner(n3)];

  it('receive the log but do not count toward a commit', () => {
    const { server } = leader({ members: [n1, n2], snapshot: snapshotOf(0, 0, members) });
    expect(server.core.peers.map(({ id }) => id)).toEqual([n2, n3]);
    server.disk();
    server.receive(n3, accepted(server, 1));
    expect(server.core.commitIndex).toBe(0);
    server.receive(n2, accepted(server, 1));
    expect(server.core.commitIndex).toBe(1);
  });

  it('do not count toward confirming a read or toward check-quorum', () => {
    const { server } = leader({ members: [n1, n2], snapshot: snapshotOf(0, 0, members) });
    server.read(1);
    expect(effectsOf(server.receive(n3, heartbeatResponse(server, 1)), 'read-ready')).toEqual([]);

    // Only the learner responds for a whole election timeout, so the leader steps down.
    const effects = Array.from({ length: ELECTION_TICKS }, () => [
      ...server.tick(),
      ...server.receive(n3, heartbeatResponse(server)),
    ]).flat();
    expect(server.core.role).toBe('follower');
    expect(effectsOf(effects, 'role-changed')).toMatchObject([{ leader: null, reason: 'quorum-lost' }]);
  });

  it('never campaign, even on TimeoutNow, but report a lost leader', () => {
    const server = new Server({ id: n3, snapshot: snapshotOf(0, 0, members) });
    server.receive(n1, heartbeat(1));
    server.receive(n1, { kind: 'timeout-now', term: term(1) });
    expect(server.core.role).toBe('follower');

    const effects = server.tick(5 * ELECTION_TICKS);
    expect(sent(effects, 'pre-vote')).toEqual([]);
    expect(effectsOf(effects, 'role-changed')).toMatchObject([{ leader: null, reason: 'leader-lost' }]);
  });

  it('do not campaign while the membership that adds them is uncommitted', () => {
    const log = [membersEntry(1, 1, members)];
    const server = new Server({ id: n3, snapshot: snapshotOf(0, 0, voters(n1, n2)), log });
    expect(sent(server.tick(5 * ELECTION_TICKS), 'pre-vote')).toEqual([]);
  });

  it('grant votes, because they may have been promoted without knowing it (raft-rs #57)', () => {
    const server = new Server({ id: n3, snapshot: snapshotOf(0, 0, members) });
    expect(sent(server.receiveDurably(n1, requestVote(1)), 'request-vote-response')).toMatchObject([
      { granted: true },
    ]);

    // A server that is not in its own membership at all also grants its vote.
    const nonMember = new Server({ id: n4 });
    expect(sent(nonMember.receiveDurably(n1, requestVote(1)), 'request-vote-response')).toMatchObject([
      { granted: true },
    ]);
  });

  it('grant pre-votes too, without which no election would begin', () => {
    const server = new Server({ id: n3, snapshot: snapshotOf(0, 0, members) });
    const responses = sent(server.receiveDurably(n1, preVote(1)), 'pre-vote-response');
    expect(responses).toMatchObject([{ granted: true }]);
  });

  it('cannot be the target of a leadership transfer', () => {
    const { server } = leader({ members: [n1, n2], snapshot: snapshotOf(0, 0, members) });
    server.receive(n3, accepted(server, 1));
    server.step({ kind: 'transfer', to: n3 });
    expect(server.core.transferTarget).toBeNull();
  });

  it('count toward a commit once a membership change promotes them', () => {
    const { server } = leader({ members: [n1, n2], snapshot: snapshotOf(0, 0, members) });
    server.disk();
    server.receive(n2, accepted(server, 1));

    // The promotion is entry 2. The leader and n3 commit it without n2.
    change(server, voters(...THREE));
    server.disk();
    server.receive(n3, accepted(server, 2));
    expect(server.core.commitIndex).toBe(2);
  });

  it('throw DifferentHistoryError if the leader contradicts their committed entries', () => {
    // The learner n1 stores three entries of term 1. The first message to each server commits them all.
    const stored = { snapshot: snapshotOf(0, 0, [learner(n1), voter(n2)]), log: logOf(1, 1, 1), term: 1 };
    const server = new Server(stored);
    server.receive(n2, appendEntries(1, { index: 3, term: 1 }, [], 3));

    // First case: a leader of term 2 replaces the last committed entry.
    const overwrite = appendEntries(2, { index: 2, term: 1 }, [entryOf(2, 3)]);
    expect(() => server.receive(n2, overwrite)).toThrow(DifferentHistoryError);

    // Second case: it sends no entries, but claims that the committed entry 3 has term 2.
    const probed = new Server(stored);
    probed.receive(n2, appendEntries(1, { index: 3, term: 1 }, [], 3));
    expect(() => probed.receive(n2, appendEntries(2, { index: 3, term: 2 }))).toThrow(DifferentHistoryError);
  });
});
