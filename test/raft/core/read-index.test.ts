/*
 * Linearizable reads by ReadIndex. The leader confirms that it still leads with a round of heartbeats,
 * numbered by `readSeq`.
 *
 * `read 1` starts the read with ID 1. The leader answers a heartbeat response from a follower that is behind
 * with an empty AppendEntries. Those lines in the scripts are replication, and no part of the read.
 */

import { describe, expect, it } from 'vitest';
import { readId } from '../../../src/base/ordered-log.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import { seededRandom } from '../../../src/raft/core/random.ts';
import { Cluster } from './support/cluster.ts';
import { learner, snapshotOf, voter } from './support/memberships.ts';
import { script } from './support/script.ts';
import {
  accepted,
  effectsOf,
  ELECTION_TICKS,
  heartbeat,
  heartbeatResponse,
  leader,
  n1,
  n2,
  n3,
  sent,
  Server,
  THREE,
} from './support/server.ts';

const readRequest = (requestTerm: number, id: number): Message => ({
  kind: 'read-index-request',
  term: term(requestTerm),
  id,
});

const readResponse = (answerTerm: number, id: number, readIndex: number | null): Message => ({
  kind: 'read-index-response',
  term: term(answerTerm),
  id,
  readIndex: readIndex === null ? null : logIndex(readIndex),
});

/** A leader that has committed its no-op entry at index 1. */
function establishedLeader(): Server {
  const { server } = leader();
  server.disk();
  server.receive(n2, accepted(server, 1));
  return server;
}

/** The same leader as `establishedLeader`, as the first lines of a script. */
const ESTABLISHED = `
  leader
  disk
  n2: append-entries-accepted matchIndex=1`;

describe('ReadIndex on the leader (dissertation §6.4)', () => {
  it('starts a heartbeat round at once, and confirms the read when a majority responds', () => script`
    ${ESTABLISHED}
    read 1
    > n2: heartbeat commitIndex=1 readSeq=1
    > n3: heartbeat readSeq=1
    n2: heartbeat-response readSeq=1
    > read-ready id=1 index=1
  `);

  it('does not confirm a read with a response to an earlier round', () => script`
    ${ESTABLISHED}
    read 1
    n2: heartbeat-response readSeq=1
    read 2
    n3: heartbeat-response readSeq=1
    > n3: append-entries leaderCommit=1
    n3: heartbeat-response readSeq=2
    > read-ready id=2 index=1
    > n3: append-entries leaderCommit=1
  `);

  it('counts a duplicate heartbeat response only once', () => script`
    leader members=5
    read 1
    n2: heartbeat-response readSeq=1
    > n2: append-entries prevLogIndex=1 prevLogTerm=1
    n2: heartbeat-response readSeq=1
    > n2: append-entries prevLogIndex=1 prevLogTerm=1
    n3: heartbeat-response readSeq=1
    > read-ready id=1 index=1
    > n3: append-entries prevLogIndex=1 prevLogTerm=1
  `);

  it('uses a new leader’s uncommitted no-op entry as the read index', () => script`
    leader log=1,1,1
    read 1
    n2: heartbeat-response readSeq=1
    > read-ready id=1 index=4
    > n2: append-entries prevLogIndex=4 prevLogTerm=2
    = commitIndex=0
  `);

  it('batches the reads that arrive during a round into the next round', () => script`
    ${ESTABLISHED}
    read 1
    read 2
    > nothing
    read 3
    > nothing
    n2: heartbeat-response readSeq=1
    > read-ready id=1 index=1
    > n2: heartbeat commitIndex=1 readSeq=2
    > n3: heartbeat readSeq=2
    n3: heartbeat-response readSeq=2
    > read-ready id=2 index=1
    > read-ready id=3 index=1
    > n3: append-entries leaderCommit=1
  `);

  it('starts the next round for a single read that arrived during a round', () => script`
    settled-leader
    read 1
    read 2
    n2: heartbeat-response readSeq=1
    n2: heartbeat-response readSeq=2
    > read-ready id=2 index=1
  `);

  it('responds to every follower whose read a round confirms (tikv #4071)', () => {
    const server = establishedLeader();

    // The leader's own read starts round 1, so both followers' reads wait for round 2. They use the same ID.
    server.read(1);
    for (const follower of [n2, n3]) server.receive(follower, readRequest(server.core.term, 7));
    server.receive(n2, heartbeatResponse(server, 1));
    const effects = server.receive(n2, heartbeatResponse(server, 2));

    const answers = effectsOf(effects, 'send').filter(
      ({ message }) => message.kind === 'read-index-response',
    );
    expect(answers.map(({ to }) => to)).toEqual([n2, n3]);
  });

  it('responds to a learner’s read at once if the leader is the only voter (etcd #10589)', () => {
    const { server } = leader({ members: [n1], snapshot: snapshotOf(0, 0, [voter(n1), learner(n2)]) });
    server.disk();
    const { term: current } = server.core;
    const effects = effectsOf(server.receive(n2, readRequest(current, 7)), 'send');
    expect(effects.map(({ message }) => message)).toContainEqual(readResponse(current, 7, 1));
  });

  it('starts a new round with the next heartbeat if a round’s messages are lost', () => script`
    ${ESTABLISHED}
    read 1
    read 2
    tick 2
    > n2: heartbeat commitIndex=1 readSeq=2
    > n3: heartbeat readSeq=2
    n2: heartbeat-response readSeq=2
    > read-ready id=1 index=1
    > read-ready id=2 index=1
  `);

  it('uses the commit index at the read’s arrival, not at its confirmation', () => script`
    ${ESTABLISHED}
    read 1
    propose
    disk
    n2: append-entries-accepted matchIndex=2
    = commitIndex=2
    n2: heartbeat-response readSeq=1
    > read-ready id=1 index=1
  `);

  it('confirms a read at once in a single-server cluster', () => script`
    follower members=1
    tick 10
    disk
    read 1
    > read-ready id=1 index=1
  `);

  it('fails pending local and forwarded reads when leadership is lost', () => script`
    ${ESTABLISHED}
    read 1
    n3: read-index-request id=77
    n2: heartbeat-response term=4 readSeq=1
    > persist term=4 votedFor=none
    > read-failed id=1 reason=leadership-lost
    > role-changed role=follower reason=higher-term-seen
    disk
    > n3: read-index-response id=77
  `);

  it('does not confirm a read with a response that arrives after stepping down', () => script`
    ${ESTABLISHED}
    read 1
    tick 10
    = role=follower
    n2: heartbeat-response readSeq=1
    > nothing
  `);

  it('is not confirmed by a response to a stale heartbeat, which omits readSeq', () => script`
    follower term=5
    n2: heartbeat term=4 readSeq=10
    > n2: heartbeat-response
  `);

  it('fails further reads once 10,000 are pending', () => {
    const server = establishedLeader();
    for (let id = 0; id < 10_000; id += 1) server.read(id);
    expect(server.read(10_000)).toEqual([{ kind: 'read-failed', id: 10_000, reason: 'too-many' }]);
    expect(sent(server.receive(n2, readRequest(1, 5)), 'read-index-response')).toMatchObject([
      { readIndex: null },
    ]);
  });
});

describe('ReadIndex on a follower', () => {
  const follower = (): Server => {
    const server = new Server({ term: 1 });
    server.receive(n2, heartbeat(1));
    return server;
  };
  /** Starts a read, and returns the ID of the request that the follower sends to its leader, n2. */
  const sendRead = (server: Server, id: number): number =>
    sent(server.read(id), 'read-index-request', n2)[0]?.id ?? -1;

  it('requests the read index from the leader under its own request ID', () => script`
    follower term=1
    n2: heartbeat
    read 8
    > n2: read-index-request id=1
    n2: read-index-response id=1 readIndex=5
    > read-ready id=8 index=5
  `);

  it('sends every request that waited for the term to be durable', () => {
    const server = new Server();
    server.receive(n2, heartbeat(1));
    server.read(1);
    server.read(2);
    expect(sent(server.disk(), 'read-index-request')).toHaveLength(2);
  });

  it('fails further reads once 10,000 wait for the leader', () => {
    const server = follower();
    for (let id = 0; id < 10_000; id += 1) server.read(id);
    expect(server.read(10_000)).toEqual([{ kind: 'read-failed', id: 10_000, reason: 'too-many' }]);
  });

  it('uses a new request ID for each read, and a different range after a restart', () => {
    const followerWithSeed = (seed: number): Server => {
      const server = new Server({ term: 1, options: { random: seededRandom(seed) } });
      server.receive(n2, heartbeat(1));
      return server;
    };
    const first = followerWithSeed(1);
    expect(sendRead(first, 1)).not.toBe(sendRead(first, 2));

    // Another seed stands for a restart. The first ID is random, so the two ranges lie far apart.
    const second = followerWithSeed(2);
    expect(Math.abs(sendRead(second, 1) - sendRead(first, 3))).toBeGreaterThan(1_000_000);
  });

  it('ignores a response that is a duplicate, has an unknown ID or is not from the leader', () => {
    const server = follower();
    const requestId = sendRead(server, 8);
    expect(server.receive(n2, readResponse(1, requestId + 1, 5))).toEqual([]);
    expect(server.receive(n3, readResponse(1, requestId, 5))).toEqual([]);
    server.receive(n2, readResponse(1, requestId, 5));
    expect(server.receive(n2, readResponse(1, requestId, 5))).toEqual([]);
  });

  it('fails the read if the leader refuses, does not respond, or is unknown', () => {
    const server = follower();

    // A response without a read index is a refusal.
    const refused = sendRead(server, 1);
    expect(server.receive(n2, readResponse(1, refused, null))).toMatchObject([
      { id: 1, reason: 'refused-by-leader' },
    ]);

    // The read times out although a heartbeat keeps the leader known, and the late response is ignored.
    const unanswered = sendRead(server, 2);
    server.tick(ELECTION_TICKS - 1);
    server.receive(n2, heartbeat(1));
    expect(effectsOf(server.tick(), 'read-failed')).toEqual([
      { kind: 'read-failed', id: 2, reason: 'timed-out' },
    ]);
    expect(server.receive(n2, readResponse(1, unanswered, 5))).toEqual([]);

    // A new server knows no leader.
    expect(new Server().read(3)).toEqual([{ kind: 'read-failed', id: 3, reason: 'no-leader' }]);
  });

  it('fails pending reads when the leader changes, and ignores the old leader’s response', () => script`
    follower term=1
    n2: heartbeat
    read 1
    > n2: read-index-request id=1
    n3: heartbeat term=2
    > persist term=2 votedFor=none
    > read-failed id=1 reason=leadership-lost
    > role-changed role=follower leader=n3 reason=leader-found
    n2: read-index-response term=1 id=1 readIndex=5
    > nothing
  `);

  it('fails with no-leader once the follower has become a pre-candidate', () => script`
    follower term=1
    n2: heartbeat
    tick 10
    read 1
    > read-failed id=1 reason=no-leader
  `);

  it('refuses a read index request sent to a follower, or sent in a stale term', () => {
    expect(sent(follower().receive(n3, readRequest(1, 4)), 'read-index-response')).toEqual([
      { kind: 'read-index-response', term: 1, id: 4, readIndex: null },
    ]);

    // This leader was elected in term 7, and the request is from term 2.
    expect(sent(leader({ term: 6 }).server.receive(n3, readRequest(2, 4)), 'read-index-response')).toEqual([
      { kind: 'read-index-response', term: 7, id: 4, readIndex: null },
    ]);
  });

  it('returns an index that covers all earlier commits in a cluster', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.propose(n1);
    cluster.deliverAll();

    // Entry 1 is the no-op, and entry 2 is the command.
    cluster.step(n3, { kind: 'read', id: readId(1) });
    cluster.deliverAll();
    expect(cluster.effects.filter(({ effect }) => effect.kind === 'read-ready')).toEqual([
      { node: n3, effect: { kind: 'read-ready', id: 1, index: 2 } },
    ]);
  });

  it('fails the read of a partitioned leader instead of serving stale data', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.isolate(n1);
    cluster.step(n1, { kind: 'read', id: readId(1) });
    cluster.advance(60);

    const readResults = cluster.effects.filter(
      ({ effect }) => effect.kind === 'read-ready' || effect.kind === 'read-failed',
    );
    expect(readResults).toEqual([
      { node: n1, effect: { kind: 'read-failed', id: 1, reason: 'leadership-lost' } },
    ]);
    expect(cluster.leaders).not.toContain(n1);
  });
});
