/*
 * What a server must have on disk before it acts. `ticket` is the number of a write, and `standing` is
 * whether the server may vote. `durableIndex` is the last index known to be on disk.
 */

import { describe, expect, it } from 'vitest';
import { DiskForgotError, RaftInvariantError } from '../../../src/raft/core/errors.ts';
import { writeSeq } from '../../../src/raft/core/ids.ts';
import { Cluster } from './support/cluster.ts';
import { entryOf, logOf } from './support/entries.ts';
import { script } from './support/script.ts';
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
  requestVote,
  sent,
  Server,
  THREE,
} from './support/server.ts';

describe('persistence before responding (dissertation §3.8, §10.2.1)', () => {
  it('sends RequestVote only after the candidate’s own vote is durable', () => script`
    pre-candidate
    n2: pre-vote-response nextTerm=1 granted=true
    > persist term=1 votedFor=n1
    > role-changed role=candidate reason=pre-vote-won
    = role=candidate
    disk
    > n2: request-vote reason=timeout
    > n3: request-vote reason=timeout
  `);

  it('does not count a candidate’s own vote when only an earlier write has completed', () => script`
    follower term=1
    # The entry is write 1. TimeoutNow starts an election at once, so n1's vote for itself is write 2.
    n2: append-entries entries=1/1
    n2: timeout-now
    disk 1
    > nothing
    n3: request-vote-response term=2 granted=true
    = role=candidate
    disk
    = role=leader
  `);

  it('drops pending RequestVote messages if the candidate has become a follower', () => script`
    pre-candidate
    n2: pre-vote-response nextTerm=1 granted=true
    n3: heartbeat
    disk
    > n3: heartbeat-response
  `);

  it('denies a delayed pre-vote if a leader was heard from during the write (§4.2.3)', () => script`
    follower term=1
    n2: request-vote term=2
    n3: pre-vote nextTerm=3
    > nothing
    n2: heartbeat
    disk
    > n2: request-vote-response granted=true
    > n3: pre-vote-response nextTerm=3 granted=false
    > n2: heartbeat-response
  `);

  it('grants a delayed pre-vote if no leader was heard from during the write', () => script`
    follower term=1
    n2: request-vote term=2
    n3: pre-vote nextTerm=3
    disk
    > n2: request-vote-response granted=true
    > n3: pre-vote-response nextTerm=3 granted=true
  `);

  it('persists term and vote in a single write', () => {
    const server = new Server({ term: 1 });
    expect(effectsOf(server.receive(n2, requestVote(4)), 'persist')).toEqual([
      {
        kind: 'persist',
        ticket: 1,
        hardState: { term: 4, votedFor: n2, standing: 'voting' },
        reset: null,
        truncateFrom: null,
        entries: [],
      },
    ]);
  });

  it('persists a new term, a truncation and the replacing entries in a single write', () => script`
    follower term=2 log=1,2,2
    n2: append-entries term=3 prevLogIndex=1 prevLogTerm=1 entries=3/2
    > persist term=3 votedFor=none truncateFrom=2 entries=3/2
    > role-changed role=follower leader=n2 reason=leader-found
  `);

  it('delays every response, even a rejection, until the term it carries is durable', () => script`
    follower term=1 log=1
    n2: request-vote term=2
    > persist term=2 votedFor=none
    > role-changed role=follower reason=higher-term-seen
    n3: heartbeat
    > role-changed role=follower leader=n3 reason=leader-found
    disk
    > n2: request-vote-response granted=false
    > n3: heartbeat-response
  `);

  it('sends rejections and heartbeat responses at once while only entries are pending', () => script`
    follower term=1
    n2: append-entries entries=1/1
    n2: heartbeat readSeq=7
    > n2: heartbeat-response readSeq=7
    n2: append-entries prevLogIndex=5 prevLogTerm=1
    > n2: append-entries-rejected prevLogIndex=5 conflictIndex=2
    n3: pre-vote nextTerm=1
    > n3: pre-vote-response nextTerm=1 granted=false
  `);

  it('acknowledges each AppendEntries as soon as its own entries are durable', () => script`
    follower term=1
    n2: append-entries entries=1/1
    n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    disk 1
    > n2: append-entries-accepted matchIndex=1
    disk 2
    > n2: append-entries-accepted matchIndex=2
  `);

  it('does not acknowledge a duplicate AppendEntries before the entries are durable', () => script`
    follower term=1
    n2: append-entries entries=1/1
    n2: append-entries entries=1/1
    > nothing
    disk
    > n2: append-entries-accepted matchIndex=1
  `);

  it('sends one acknowledgement when several writes complete together', () => script`
    follower term=1
    n2: append-entries entries=1/1
    n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    disk
    > n2: append-entries-accepted matchIndex=2
    = durableIndex=2
  `);

  it('sends the highest of the pending acknowledgements, whatever their order', () => script`
    follower
    n2: heartbeat term=1
    n2: append-entries entries=1/1
    # A late probe waits only for the term's write.
    n2: append-entries
    disk
    > n2: heartbeat-response
    > n2: append-entries-accepted matchIndex=1
  `);

  it('keeps responding after the late completion of an earlier write', () => script`
    follower
    n2: heartbeat term=1
    n3: heartbeat term=2
    disk
    disk 1
    n3: heartbeat
    > n3: heartbeat-response
  `);

  it('drops a pending acknowledgement when its term has ended', () => script`
    follower term=1
    n2: append-entries entries=1/1
    n3: request-vote term=2 lastLogIndex=1 lastLogTerm=1 reason=transfer
    disk
    > n3: request-vote-response granted=true
  `);

  it('lets a follower vote again if it crashed before its vote was durable', () => {
    const cluster = new Cluster(THREE);
    cluster.autoCompleteWrites = false;
    cluster.step(n1, { kind: 'receive', from: n2, message: requestVote(1) });
    expect(cluster.inTransit).toEqual([]);

    cluster.crash(n1);
    cluster.restart(n1);

    cluster.step(n1, { kind: 'receive', from: n3, message: requestVote(1) });
    cluster.save(n1);
    expect(cluster.inTransit).toMatchObject([{ to: n3, message: { granted: true } }]);
  });

  it('remembers a durable vote across a crash', () => {
    const cluster = new Cluster(THREE);
    cluster.step(n1, { kind: 'receive', from: n2, message: requestVote(1) });

    cluster.crash(n1);
    cluster.restart(n1);

    cluster.step(n1, { kind: 'receive', from: n3, message: requestVote(1) });
    expect(cluster.inTransit.at(-1)).toMatchObject({ to: n3, message: { granted: false } });
  });

  it('queues only the latest heartbeat response while the disk hangs', () => {
    const server = new Server({ term: 1 });

    // The heartbeats are of term 2, so every response must wait until that term is on disk.
    for (let n = 0; n < 1000; n += 1) server.receive(n2, heartbeat(2, 0, n));
    expect(sent(server.disk(), 'heartbeat-response')).toEqual([
      { kind: 'heartbeat-response', term: 2, readSeq: 999 },
    ]);
  });
});

describe('the leader’s own disk write', () => {
  it('counts toward the majority only once it has completed', () => script`
    leader members=5
    n2: append-entries-accepted matchIndex=1
    n3: append-entries-accepted matchIndex=1
    = commitIndex=0
    disk
    = commitIndex=1
  `);

  it('is not needed for a commit if the followers alone form a majority', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    n3: append-entries-accepted matchIndex=1
    = commitIndex=1 durableIndex=0
  `);

  it('must complete before a single-server cluster commits', () => script`
    follower members=1
    tick 10
    # The first write is the vote, and the second is the no-op entry.
    disk
    disk
    propose
    > persist entries=1/2
    disk
    > commit index=2
  `);

  it('does not make a single server step down while it hangs', () => script`
    leader members=1
    tick 30
    = role=leader term=1
  `);

  it('makes the leader step down, and not campaign, while it hangs past the election timeout', () => {
    const { server } = leader();
    const tickWithHeartbeatResponses = (times: number): void => {
      for (let n = 0; n < times; n += 1) {
        server.tick();
        if (server.core.role === 'leader') server.receive(n2, heartbeatResponse(server));
      }
    };

    // The write of the no-op entry hangs, while n2 keeps responding. The leader gives up after two election
    // timeouts.
    tickWithHeartbeatResponses(2 * ELECTION_TICKS - 1);
    expect(server.core.role).toBe('leader');
    tickWithHeartbeatResponses(1);
    expect(server.core.role).toBe('follower');

    // It campaigns again only once the write has completed.
    server.tick(5 * ELECTION_TICKS);
    expect(server.core.role).toBe('follower');
    server.disk();
    server.tick();
    expect(server.core.role).toBe('pre-candidate');
  });
});

describe('durableIndex', () => {
  it('does not advance when the write of since-truncated entries completes late', () => script`
    follower term=1
    n2: append-entries entries=1/1,1/2,1/3
    n3: append-entries term=2 prevLogIndex=1 prevLogTerm=1 entries=2/2
    disk 1
    = durableIndex=1
    disk
    > n3: append-entries-accepted matchIndex=2
    = durableIndex=2
  `);

  it('drops when a durable entry is replaced by another at the same index (ABA)', () => script`
    follower term=1 log=1,1
    n2: append-entries term=2 prevLogIndex=1 prevLogTerm=1 entries=2/2
    = durableIndex=1
  `);

  it('is unaffected by a duplicate or late write completion', () => script`
    follower term=1
    n2: append-entries entries=1/1
    disk
    disk
    > nothing
    disk 0
    > nothing
  `);

  it('throws on the completion of a write that was never requested', () => {
    expect(() => new Server().step({ kind: 'persisted', ticket: writeSeq(1) })).toThrow(RaftInvariantError);
  });
});

describe('invariant checks', () => {
  /** A follower of n2 in term 1, with the committed entries 1/1 and 1/2. */
  const follower = (): Server => {
    const server = new Server({ term: 1, log: logOf(1, 1) });
    server.receive(n2, heartbeat(1, 2));
    return server;
  };

  it('throw instead of truncating a committed entry', () => {
    // Entry 2 is contradicted first by the same leader, and then by the leader of the next term.
    expect(() =>
      follower().receive(n2, appendEntries(1, { index: 0, term: 0 }, [entryOf(1, 1), entryOf(0, 2)])),
    ).toThrow(RaftInvariantError);
    expect(() => follower().receive(n3, appendEntries(2, { index: 1, term: 1 }, [entryOf(2, 2)]))).toThrow(
      /2 is committed/,
    );
  });

  it('stop a voter whose committed entry the leader lacks, and do not make it start over', () => {
    const receive = () => follower().receive(n3, appendEntries(2, { index: 2, term: 2 }));
    expect(receive).toThrow(/lacks the committed/);
    expect(receive).not.toThrow(DiskForgotError);
  });

  it('throw if two leaders appear in the same term', () => {
    // The error names n2, which the follower already knows as the leader of term 1.
    expect(() => follower().receive(n3, heartbeat(1))).toThrow(/n2/);

    // Here n1 itself is the leader of term 1.
    const { server } = leader();
    expect(() => server.receive(n2, appendEntries(1, { index: 0, term: 0 }))).toThrow(/so does this node/);
  });

  it('throw if a follower acknowledges entries that the leader does not have', () => {
    const { server } = leader();
    expect(() => server.receive(n2, accepted(server, 5))).toThrow(RaftInvariantError);
  });

  it('throw if the leader’s heartbeat shows that this server has lost durable entries', () => {
    expect(() => new Server({ term: 1 }).receive(n2, heartbeat(1, 3))).toThrow(/lost entries/);
  });

  it('throw on entries with index gaps, decreasing terms or a term above the leader’s', () => {
    const receiveEntries = (entries: ReturnType<typeof logOf>) => () =>
      new Server({ term: 2 }).receive(n2, appendEntries(2, { index: 0, term: 0 }, entries));
    expect(receiveEntries([entryOf(1, 2)])).toThrow('has entry 2 of term 1 after 0');
    expect(receiveEntries([entryOf(2, 1), entryOf(1, 2)])).toThrow('has entry 2 of term 1 after 1');
    expect(receiveEntries([entryOf(3, 1)])).toThrow('has entry 1 of term 3 after 0');
  });

  it('throw at startup on a log ahead of the saved term, or on invalid timeouts', () => {
    expect(() => new Server({ term: 1, log: logOf(1, 2) })).toThrow(/term 2/);

    // The election timeout is too short for this heartbeat interval.
    expect(() => new Server({ options: { electionTicks: 5, heartbeatTicks: 2 } })).toThrow(/electionTicks/);
    expect(() => new Server({ options: { heartbeatTicks: 0 } })).toThrow(/heartbeatTicks must/);
  });

  it('leave a candidate’s vote for itself intact when another candidate requests it', () => script`
    candidate
    n2: request-vote
    = term=1 votedFor=n1
  `);
});
