/*
 * `leader-suspected` is the driver's hint that the leader's process has died. It lets followers start an
 * election without waiting for the timeout.
 *
 * `preVote(nextTerm)`, `preVoteGrant(nextTerm)` and `voteGrant(term)` build those messages, and
 * `sent(effects, kind, to)` picks the messages of one kind. Leader stickiness is the rule that a server
 * denies votes while it hears from a leader.
 */

import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/raft/core/effect.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import { Cluster } from './support/cluster.ts';
import { script } from './support/script.ts';
import {
  ELECTION_TICKS,
  heartbeat,
  n1,
  n2,
  n3,
  preVote,
  preVoteGrant,
  sent,
  Server,
  THREE,
  appendEntries,
  voteGrant,
} from './support/server.ts';

const suspect = (server: Server) => server.step({ kind: 'leader-suspected', leader: n2 });

/** A follower that has just received a heartbeat from its leader, n2. */
function follower(): Server {
  const server = new Server({ term: 1 });
  server.receive(n2, heartbeat(1));
  return server;
}

describe('suspecting the leader', () => {
  it('starts a pre-vote at once', () => script`
    follower term=1
    n2: heartbeat
    suspect n2
    > role-changed role=pre-candidate reason=leader-lost
    > n2: pre-vote nextTerm=2
    > n3: pre-vote nextTerm=2
    = role=pre-candidate
  `);

  it('does not change term, vote or log', () => script`
    follower term=1
    n2: heartbeat
    suspect n2
    > role-changed role=pre-candidate reason=leader-lost
    > n2: pre-vote nextTerm=2
    > n3: pre-vote nextTerm=2
    = term=1 votedFor=none log=
  `);

  it('turns off leader stickiness, so that other servers are granted pre-votes and votes', () => script`
    follower term=1
    n2: heartbeat
    n3: pre-vote nextTerm=2
    > n3: pre-vote-response nextTerm=2 granted=false
    # The write of term 2 stays pending, so n1 cannot campaign itself, and its responses wait for the disk.
    n2: heartbeat term=2
    suspect n2
    = role=follower
    n3: pre-vote nextTerm=3
    > nothing
    disk
    > n2: heartbeat-response
    > n3: pre-vote-response nextTerm=3 granted=true
    n3: request-vote term=3
    disk
    > n3: request-vote-response granted=true
  `);

  it('retries a failed pre-vote before the election timeout', () => {
    const server = follower();
    suspect(server);
    // At least three rounds, each sent to two peers.
    expect(sent(server.tick(ELECTION_TICKS - 1), 'pre-vote').length).toBeGreaterThanOrEqual(2 * 3);
  });

  it('backs off to one pre-vote per election timeout while there is no majority', () => {
    const server = follower();
    suspect(server);
    server.tick(10 * ELECTION_TICKS);

    // For comparison, a follower that got no hint has been without a leader for as long.
    const unsuspecting = new Server({ term: 1 });
    unsuspecting.tick(10 * ELECTION_TICKS);

    // The two may be out of step by one round, which is a message to each of two peers.
    const countPreVotes = (node: Server): number => sent(node.tick(20 * ELECTION_TICKS), 'pre-vote').length;
    expect(countPreVotes(server)).toBeLessThanOrEqual(countPreVotes(unsuspecting) + 2);
  });

  it('ends when the leader sends a heartbeat or AppendEntries', () => {
    for (const message of [heartbeat(1), appendEntries(1, { index: 0, term: 0 })]) {
      const server = follower();
      suspect(server);

      // The server follows n2 again, denies pre-votes again, and starts none of its own.
      server.receive(n2, message);
      expect([server.core.role, server.core.leader]).toEqual(['follower', n2]);
      expect(sent(server.receive(n3, preVote(2)), 'pre-vote-response')).toMatchObject([{ granted: false }]);
      expect(sent(server.tick(ELECTION_TICKS - 1), 'pre-vote')).toEqual([]);
    }
  });

  it('ends when another server becomes leader', () => script`
    follower term=1
    n2: heartbeat
    suspect n2
    n3: heartbeat term=2
    disk
    n2: pre-vote nextTerm=3
    > n2: pre-vote-response nextTerm=3 granted=false
  `);

  it('has no effect if the suspect is not the leader, or on the leader itself', () => {
    const server = follower();
    expect(server.step({ kind: 'leader-suspected', leader: n3 })).toEqual([]);

    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    expect(cluster.step(n1, { kind: 'leader-suspected', leader: n1 })).toEqual([]);
    expect(cluster.core(n1).role).toBe('leader');
  });

  it('does not depose a leader that the other followers still hear from', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.advance(4);
    const { term } = cluster.core(n1);
    cluster.step(n2, { kind: 'leader-suspected', leader: n1 });
    cluster.advance(ELECTION_TICKS);
    expect([cluster.leaders, cluster.core(n1).term]).toEqual([[n1], term]);
  });

  it('elects a new leader within one election timeout once both followers suspect it', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.advance(4);
    cluster.crash(n1);

    // One follower's suspicion is not enough, because n3 still denies its pre-vote.
    cluster.step(n2, { kind: 'leader-suspected', leader: n1 });
    cluster.deliverAll();
    expect(cluster.leaders).toEqual([]);

    cluster.step(n3, { kind: 'leader-suspected', leader: n1 });
    cluster.advance(ELECTION_TICKS - 1);
    expect(cluster.leaders.length).toBe(1);
  });

  it('repeats the pre-vote to a less up-to-date server that starts its own pre-vote', () => script`
    follower term=1
    n2: heartbeat
    n2: append-entries entries=1/1
    disk
    suspect n2
    n3: pre-vote nextTerm=2
    > n3: pre-vote-response nextTerm=2 granted=false
    > n3: pre-vote nextTerm=2 lastLogIndex=1 lastLogTerm=1
    n3: pre-vote-response nextTerm=2 granted=true
    = role=candidate
  `);

  it('breaks a tie between simultaneous pre-votes by the longer log, then the lower ID', () => {
    for (const winner of [n1, n3]) {
      const cluster = new Cluster(THREE);
      cluster.elect(n2);
      cluster.advance(4);

      // With equal logs n1 wins by its ID. For n3 to win, it alone gets one more entry.
      if (winner === n3) {
        cluster.delivers = ({ to }) => to === n3;
        cluster.propose(n2);
        cluster.deliverAll();
        cluster.heal();
      }

      cluster.crash(n2);
      cluster.step(n1, { kind: 'leader-suspected', leader: n2 });
      cluster.step(n3, { kind: 'leader-suspected', leader: n2 });
      const { term } = cluster.core(n1);
      cluster.deliverAll();

      // A single election was enough.
      expect(cluster.leaders).toEqual([winner]);
      expect(cluster.core(winner).term).toBe(term + 1);
    }
  });

  it('retries a failed election before the election timeout', () => script`
    follower term=1
    n2: heartbeat
    suspect n2
    n3: pre-vote-response nextTerm=2 granted=true
    disk
    = role=candidate
    tick 9
    = role=pre-candidate
  `);

  it('still wins an election when responses take almost an election timeout', () => {
    // Each response takes one tick less than the election timeout, so without the hint the first election
    // would succeed.
    const server = follower();
    const delayed: { readonly due: number; readonly answer: () => void }[] = [];
    let now = 0;

    // n3 grants every pre-vote and vote, but each grant is queued in `delayed` until it is due.
    const send = (effects: readonly Effect[]): void => {
      for (const { nextTerm } of sent(effects, 'pre-vote', n3))
        delayed.push({ due: now + ELECTION_TICKS - 1, answer: () => answer(preVoteGrant(nextTerm)) });
      for (const { term } of sent(effects, 'request-vote', n3))
        delayed.push({ due: now + ELECTION_TICKS - 1, answer: () => answer(voteGrant(term)) });
    };
    const answer = (message: Message): void => {
      send(server.receive(n3, message));
      send(server.disk());
    };

    send(suspect(server));
    for (; now < 10 * ELECTION_TICKS && server.core.role !== 'leader'; now += 1) {
      send(server.tick());
      for (const { due, answer: deliver } of delayed) if (due === now) deliver();
    }
    expect(server.core.role).toBe('leader');
  });
});
