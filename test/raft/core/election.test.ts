/* Leader election, with pre-vote, leader stickiness and check-quorum. */

import { describe, expect, it } from 'vitest';
import { Cluster } from './support/cluster.ts';
import { logOf } from './support/entries.ts';
import { script } from './support/script.ts';
import { effectsOf, FIVE, n1, n2, n3, THREE } from './support/server.ts';

describe('leader election (§5.2)', () => {
  it('starts as a follower and produces no effects before the election timeout', () => script`
    follower members=1
    = role=follower
    tick
    > nothing
  `);

  it('elects a single server after its timeout, once its vote is durable', () => script`
    follower members=1 log=1
    tick 10
    = role=candidate
    # The first write is the vote. The second is the no-op entry at index 2.
    disk
    = role=leader term=2 commitIndex=0
    disk
    = commitIndex=2
  `);

  it('elects one leader among three servers, and commits its no-op entry on all', () => {
    const cluster = new Cluster(THREE);
    cluster.advance(60);
    expect(cluster.leaders).toHaveLength(1);
    expect(THREE.map((id) => cluster.core(id).commitIndex)).toEqual([1, 1, 1]);
  });

  it('counts a duplicate vote only once', () => script`
    candidate members=5
    n2: request-vote-response granted=true
    n2: request-vote-response granted=true
    = role=candidate
  `);

  it('ignores a vote from an earlier term', () => script`
    candidate term=4
    n2: request-vote-response term=4 granted=true
    = role=candidate term=5
  `);

  it('does not count a denied vote', () => script`
    candidate
    n2: request-vote-response granted=false
    = role=candidate
  `);

  it('requires three votes in a cluster of four', () => script`
    candidate members=4
    n2: request-vote-response granted=true
    = role=candidate
    n3: request-vote-response granted=true
    = role=leader
  `);

  it('keeps votedFor when a candidate steps down within its term', () => script`
    candidate
    n2: append-entries
    = votedFor=n1
    n3: request-vote reason=transfer
    > n3: request-vote-response granted=false
  `);

  it('elects the server with the higher last term although its log is shorter (§5.4.1)', () => {
    const cluster = new Cluster([n1, n2, n3], (id) => ({
      term: 2,
      log: logOf(...(id === n1 ? [2] : [1, 1, 1])),
    }));
    cluster.elect(n1);
    cluster.advance(4);

    // n2's three entries were replaced by n1's entry of term 2 and its no-op entry of term 3.
    expect(cluster.terms(n2)).toEqual([2, 3]);
  });

  it('follows a leader that is not in this server’s membership (dissertation §4.1)', () => script`
    follower
    # A message from the server's own ID is ignored. The members are n1 to n3, so n5 is not one.
    n1: heartbeat term=9
    > nothing
    n5: heartbeat term=9
    = term=9 leader=n5
  `);

  it('emits role-changed, with the reason, at each step from follower to leader', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    const roleChanges = cluster.effects
      .filter(({ node }) => node === n1)
      .flatMap(({ effect }) => effectsOf([effect], 'role-changed'));
    expect(roleChanges).toEqual([
      { kind: 'role-changed', role: 'pre-candidate', term: 0, leader: null, reason: 'election-timeout' },
      { kind: 'role-changed', role: 'candidate', term: 1, leader: null, reason: 'pre-vote-won' },
      { kind: 'role-changed', role: 'leader', term: 1, leader: n1, reason: 'election-won' },
    ]);
  });
});

describe('pre-vote (dissertation §9.6)', () => {
  it('sends pre-votes without changing term or vote, and without a disk write', () => script`
    follower term=3 log=3
    tick 10
    > role-changed role=pre-candidate reason=election-timeout
    > n2: pre-vote nextTerm=4 lastLogIndex=1 lastLogTerm=3
    > n3: pre-vote nextTerm=4 lastLogIndex=1 lastLogTerm=3
    = term=3 votedFor=none
  `);

  it('grants a pre-vote without changing the voter’s term, vote or election timer', () => script`
    follower
    tick 9
    n2: pre-vote nextTerm=1
    > n2: pre-vote-response nextTerm=1 granted=true
    = term=0 votedFor=none role=follower
    tick
    = role=pre-candidate
  `);

  it('does not count a pre-vote as a real vote', () => script`
    candidate
    n2: pre-vote-response nextTerm=1 granted=true
    = role=candidate
  `);

  it('ignores a pre-vote granted for an earlier round', () => script`
    pre-candidate
    # The first round is for term 1. A denial moves n1 to term 5, so its second round is for term 6.
    n2: pre-vote-response term=5 nextTerm=1 granted=false
    disk
    tick 10
    = role=pre-candidate term=5
    n3: pre-vote-response nextTerm=1 granted=true
    = role=pre-candidate
    n3: pre-vote-response nextTerm=6 granted=true
    = role=candidate
  `);

  it('responds to a pre-vote from a stale term with a denial in the current term', () => script`
    follower term=7 log=1
    n2: pre-vote term=5 nextTerm=6 lastLogIndex=5 lastLogTerm=5
    > n2: pre-vote-response nextTerm=6 granted=false
  `);

  it('elects a leader when the server with the best log has the lowest term', () => {
    const cluster = new Cluster(THREE, (id) =>
      id === n1 ? { term: 5, log: logOf(1, 5, 5) } : { term: 9, log: logOf(1) },
    );
    cluster.crash(n3);
    cluster.advance(100);
    expect(cluster.leaders).toEqual([n1]);
    expect(cluster.terms(n2).slice(0, 3)).toEqual([1, 5, 5]);
  });

  it('lets a partitioned server rejoin without disrupting the leader', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);

    // n3 times out again and again, but a failed pre-vote does not raise its term.
    cluster.isolate(n3);
    cluster.advance(100);
    expect(cluster.core(n3).term).toBe(1);

    cluster.heal();
    cluster.advance(30);
    expect([cluster.leaders, cluster.core(n1).term, cluster.core(n3).role]).toEqual([[n1], 1, 'follower']);
  });

  it.each([
    ['a longer log', 'lastLogTerm=1 lastLogIndex=2', 'follower'],
    ['a later last term', 'lastLogTerm=2 lastLogIndex=1', 'follower'],
    ['the same log and a higher ID', 'lastLogTerm=1 lastLogIndex=1', 'pre-candidate'],
  ])(
    'decides a tie with a pre-candidate that has %s',
    (_, log, role) => script`
    pre-candidate term=2 log=1
    n2: pre-vote nextTerm=3 ${log}
    = role=${role}
  `,
  );

  it('ends when the pre-candidate grants a real vote in its own term', () => script`
    pre-candidate term=1
    n2: request-vote
    = role=follower votedFor=n2
  `);

  it('resets the election timer of a pre-candidate that grants a real vote', () => script`
    pre-candidate
    n2: request-vote term=1
    disk
    > n2: request-vote-response granted=true
    = role=follower
    tick 9
    = role=follower
  `);
});

describe('leader stickiness (dissertation §4.2.3)', () => {
  it('denies votes and pre-votes, and keeps the term, while the leader is active', () => script`
    follower term=1
    n2: heartbeat
    tick 9
    n3: request-vote term=5
    > n3: request-vote-response granted=false
    n3: pre-vote nextTerm=5
    > n3: pre-vote-response nextTerm=5 granted=false
    = term=1
  `);

  it('grants a vote for a leadership transfer although the leader is active', () => script`
    follower term=1
    n2: heartbeat
    n3: request-vote term=2 reason=transfer
    disk
    > n3: request-vote-response granted=true
  `);

  it('grants a pre-vote that comes from the current leader itself', () => script`
    follower term=1
    n2: heartbeat
    n2: pre-vote nextTerm=2
    > n2: pre-vote-response nextTerm=2 granted=true
  `);

  it('makes a leader in contact with a majority deny votes and keep its term', () => script`
    leader
    n3: request-vote term=5
    > n3: request-vote-response granted=false
    = role=leader term=1
  `);

  it('still makes the leader step down on a heartbeat response with a higher term', () => script`
    leader
    n3: heartbeat-response term=5
    = role=follower term=5
  `);
});

describe('a long message from the leader, behind which its heartbeats wait', () => {
  it('counts as a heartbeat once one is overdue, and confirms no read', () => script`
    follower term=1
    n2: heartbeat readSeq=4
    tick 2
    arriving n2
    > nothing
    tick 7
    arriving n2
    > n2: heartbeat-response
    tick 9
    = role=follower leader=n2
  `);
});

describe('check-quorum (dissertation §6.2)', () => {
  it('makes a leader step down after an election timeout without a majority’s responses', () => script`
    leader
    disk
    tick 9
    tick
    > role-changed role=follower reason=quorum-lost
    = term=1 votedFor=n1
  `);

  it('keeps a leader only while a majority has responded within the election timeout', () => script`
    leader members=5
    disk
    tick 9
    n2: heartbeat-response
    n3: heartbeat-response
    tick 9
    n2: heartbeat-response
    = role=leader
    tick
    = role=follower
  `);

  it('never makes the leader of a single-server cluster step down', () => script`
    follower members=1
    tick 10
    disk
    disk
    tick 50
    = role=leader
  `);

  it('makes a leader in a minority partition step down while the majority elects another', () => {
    const cluster = new Cluster(FIVE);
    cluster.elect(n1);

    cluster.isolate(n1, n2);
    cluster.advance(100);
    expect(cluster.leaders).toHaveLength(1);
    expect(cluster.core(n1).role).not.toBe('leader');

    // After the partition, all five agree on one leader.
    cluster.heal();
    cluster.advance(40);
    expect(new Set(FIVE.map((id) => cluster.core(id).leader)).size).toBe(1);
  });
});
