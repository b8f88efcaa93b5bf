/*
 * One test for each rule in Figure 2 of the Raft paper; a number in a title is the step of the receiver
 * implementation.
 */

import { describe, expect, it } from 'vitest';
import { script } from './support/script.ts';
import { ELECTION_TICKS, sent, Server } from './support/server.ts';

describe('Figure 2, state', () => {
  it('persistent state: restores currentTerm, votedFor and the log from stable storage', () => script`
    follower term=7 votedFor=n3 log=1,1,5
    = term=7 votedFor=n3 log=1,1,5
  `);

  it('persistent state: stores a vote before responding to RequestVote', () => script`
    follower
    n2: request-vote term=1
    > persist term=1 votedFor=n2
    > role-changed role=follower reason=higher-term-seen
    disk
    > n2: request-vote-response granted=true
  `);

  it('persistent state: stores entries before responding to AppendEntries', () => script`
    follower
    n2: append-entries term=1 entries=1/1
    > persist term=1 votedFor=none entries=1/1
    > role-changed role=follower leader=n2 reason=leader-found
    disk
    > n2: append-entries-accepted matchIndex=1
  `);

  it('volatile state: initializes commitIndex to 0', () => script`
    follower log=1,1
    = commitIndex=0
  `);

  it('volatile state on leaders: initializes nextIndex to last log index + 1, matchIndex to 0', () => script`
    candidate log=1,1
    n2: request-vote-response granted=true
    > persist entries=2/3:noop
    > role-changed role=leader leader=n1 reason=election-won
    > n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=2/3:noop
    > n3: append-entries prevLogIndex=2 prevLogTerm=1 entries=2/3:noop
    n3: request-vote-response granted=true
    = n2 matchIndex=0
    = n3 matchIndex=0
  `);
});

describe('Figure 2, AppendEntries RPC', () => {
  it('1. replies false, with currentTerm, if term < currentTerm', () => script`
    follower term=5 log=1
    n2: append-entries term=4 prevLogIndex=1 prevLogTerm=1 entries=4/2
    > n2: append-entries-rejected prevLogIndex=1 conflictIndex=2
    = term=5 leader=none log=1
  `);

  it('2. replies false if the log has no entry at prevLogIndex', () => script`
    follower term=2 log=1
    # The rejection tells the leader where to retry: conflictIndex is the first index that n1 lacks.
    n2: append-entries prevLogIndex=3 prevLogTerm=2
    > role-changed role=follower leader=n2 reason=leader-found
    > n2: append-entries-rejected prevLogIndex=3 conflictIndex=2
  `);

  it('2. replies false if the term of the entry at prevLogIndex is not prevLogTerm', () => script`
    follower term=4 log=1,2,2,2
    # Entry 4 has term 2 here, and conflictIndex is the first entry of that term.
    n2: append-entries prevLogIndex=4 prevLogTerm=3
    > role-changed role=follower leader=n2 reason=leader-found
    > n2: append-entries-rejected prevLogIndex=4 conflictTerm=2 conflictIndex=2
  `);

  it('3. deletes a conflicting entry and all that follow it', () => script`
    follower term=3 log=1,2,2,2
    n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=3/2
    > persist truncateFrom=2 entries=3/2
    > role-changed role=follower leader=n2 reason=leader-found
    = log=1,3
  `);

  it('3. keeps existing entries that do not conflict', () => script`
    follower term=2 log=1,2,2
    n2: append-entries entries=1/1
    > role-changed role=follower leader=n2 reason=leader-found
    > n2: append-entries-accepted matchIndex=1
    = log=1,2,2
  `);

  it('4. appends any new entries not already in the log', () => script`
    follower term=2 log=1,2
    n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=2/2,2/3,2/4
    > persist entries=2/3,2/4
    > role-changed role=follower leader=n2 reason=leader-found
    = log=1,2,2,2
  `);

  it('5. sets commitIndex to leaderCommit if that is below the last new entry', () => script`
    follower term=1
    n2: append-entries entries=1/1,1/2,1/3 leaderCommit=2
    > persist entries=1/1,1/2,1/3
    > role-changed role=follower leader=n2 reason=leader-found
    > commit index=2
  `);

  it('5. sets commitIndex to the last new entry if that is below leaderCommit', () => script`
    follower term=2 log=1,1,1
    n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2 leaderCommit=9
    = commitIndex=2
  `);
});

describe('Figure 2, RequestVote RPC', () => {
  it('1. replies false if term < currentTerm', () => script`
    follower term=3
    n2: request-vote term=2
    > n2: request-vote-response granted=false
  `);

  it('2. grants its vote to one candidate per term, first come, first served', () => script`
    follower
    n2: request-vote term=1
    disk
    > n2: request-vote-response granted=true
    n3: request-vote
    > n3: request-vote-response granted=false
    n2: request-vote
    > n2: request-vote-response granted=true
  `);

  it.each([
    // The terms in the voter's log, the candidate's last entry, and whether the vote is granted.
    ['1', { index: 1, term: 1 }, true],
    ['1', { index: 2, term: 1 }, true],
    ['1,1', { index: 1, term: 1 }, false],
    ['1', { index: 1, term: 2 }, true],
    ['1,1,1', { index: 1, term: 2 }, true],
    ['2', { index: 1, term: 1 }, false],
    ['2', { index: 9, term: 1 }, false],
    ['', { index: 0, term: 0 }, true],
  ] as const)(
    '2. requires an up-to-date log (§5.4.1): own log %j, candidate’s last %j, granted %s',
    (log, last, granted) =>
      script`
      follower term=3 log=${log}
      n2: request-vote term=4 lastLogIndex=${last.index} lastLogTerm=${last.term}
      disk
      > n2: request-vote-response granted=${granted}
    `,
  );
});

describe('Figure 2, rules for all servers', () => {
  it('emits one commit effect for each increase of commitIndex', () => script`
    follower term=1
    n2: append-entries entries=1/1,1/2
    n2: heartbeat commitIndex=2
    > n2: heartbeat-response
    > commit index=2
    n2: heartbeat commitIndex=2
    > n2: heartbeat-response
  `);

  it.each(['follower', 'pre-candidate', 'candidate', 'leader'])(
    'converts a %s to follower, and sets currentTerm, on seeing a higher term',
    (role) => script`
      ${role}
      = role=${role}
      n2: heartbeat-response term=9
      > persist term=9 votedFor=none
      > role-changed role=follower reason=higher-term-seen
      = role=follower term=9 votedFor=none
    `,
  );
});

describe('Figure 2, rules for followers', () => {
  it('responds to RPCs from candidates and leaders', () => script`
    follower term=1
    n2: heartbeat
    > role-changed role=follower leader=n2 reason=leader-found
    > n2: heartbeat-response
    # The vote is denied because n1 has just heard from a leader.
    n3: request-vote term=2
    > n3: request-vote-response granted=false
  `);

  it('starts an election when the election timeout elapses', () => script`
    follower
    tick 9
    = role=follower
    tick
    = role=pre-candidate
  `);

  it('resets the election timer on hearing from the leader or granting a vote', () => script`
    follower
    tick 9
    n2: request-vote term=1
    disk
    tick 9
    = role=follower
    n2: heartbeat
    tick 9
    = role=follower
    n2: append-entries
    tick 9
    = role=follower
  `);

  it('does not reset the election timer on denying a vote or hearing from a stale leader', () => script`
    follower term=3 log=3
    tick 9
    n2: heartbeat term=2
    n2: request-vote term=4
    disk
    tick
    = role=pre-candidate
  `);
});

describe('Figure 2, rules for candidates', () => {
  it('increments currentTerm, votes for itself and sends RequestVote to all other servers', () => script`
    pre-candidate members=5 log=1,1
    n2: pre-vote-response nextTerm=2 granted=true
    n3: pre-vote-response nextTerm=2 granted=true
    > persist term=2 votedFor=n1
    > role-changed role=candidate reason=pre-vote-won
    disk
    > n2: request-vote lastLogIndex=2 lastLogTerm=1 reason=timeout
    > n3: request-vote lastLogIndex=2 lastLogTerm=1 reason=timeout
    > n4: request-vote lastLogIndex=2 lastLogTerm=1 reason=timeout
    > n5: request-vote lastLogIndex=2 lastLogTerm=1 reason=timeout
  `);

  it('randomizes each election timeout between 1 and 2 times electionTicks (§5.2)', () => {
    // The random extra ticks of the first three timeouts.
    const drawn = [3, 9, 0];
    const below = (bound: number): number => (bound === ELECTION_TICKS ? (drawn.shift() ?? 0) : 0);
    const server = new Server({ options: { random: { below } } });

    // The first timeout elapses 3 ticks late, and a pre-vote goes to each of the two peers.
    server.tick(ELECTION_TICKS + 2);
    expect(server.core.role).toBe('follower');
    expect(sent(server.tick(), 'pre-vote')).toHaveLength(2);

    // The second elapses 9 ticks late.
    expect(sent(server.tick(ELECTION_TICKS + 8), 'pre-vote')).toHaveLength(0);
    expect(sent(server.tick(), 'pre-vote')).toHaveLength(2);
  });

  it('becomes leader on receiving votes from a majority', () => script`
    candidate members=5
    n2: request-vote-response granted=true
    = role=candidate
    n3: request-vote-response granted=true
    = role=leader
  `);

  it('converts to follower on AppendEntries from a leader of the same term', () => script`
    candidate
    n2: append-entries
    = role=follower leader=n2 votedFor=n1
  `);

  it('starts a new election when the election timeout elapses', () => script`
    candidate
    tick 10
    > role-changed role=pre-candidate reason=election-timeout
    > n2: pre-vote nextTerm=2
    > n3: pre-vote nextTerm=2
    n2: pre-vote-response nextTerm=2 granted=true
    = role=candidate term=2
  `);
});

describe('Figure 2, rules for leaders', () => {
  it('sends a no-op entry to every server upon election (§8)', () => script`
    candidate log=1
    n2: request-vote-response granted=true
    > persist entries=2/2:noop
    > role-changed role=leader leader=n1 reason=election-won
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=2/2:noop
    > n3: append-entries prevLogIndex=1 prevLogTerm=1 entries=2/2:noop
    = leader=n1
  `);

  it('repeats heartbeats during idle periods', () => script`
    leader
    tick 2
    > n2: heartbeat
    > n3: heartbeat
    tick 2
    > n2: heartbeat
    > n3: heartbeat
  `);

  it('appends a client’s commands to its own log', () => script`
    leader
    # Only n2 voted for n1. The log of n3 is unknown, so it gets no more until it answers the no-op entry.
    propose 10,10
    > persist entries=1/2,1/3
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3
    = log=1,1,1
  `);

  it('sends a follower the entries starting at nextIndex', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    propose
    > persist entries=1/2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
  `);

  it('updates nextIndex and matchIndex when AppendEntries succeeds', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    = n2 matchIndex=1 nextIndex=2
  `);

  it('lowers nextIndex and retries when AppendEntries fails because of log inconsistency', () => script`
    leader log=1,1,1
    n2: append-entries-rejected prevLogIndex=3 conflictIndex=2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3,2/4:noop
  `);

  it('commits an entry of its current term once a majority has stored it', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    > nothing
    disk
    > n2: heartbeat commitIndex=1
    > commit index=1
  `);
});
