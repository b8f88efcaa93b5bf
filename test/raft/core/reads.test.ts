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
  heartbeatAnswer,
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

const readAnswer = (answerTerm: number, id: number, readIndex: number | null): Message => ({
  kind: 'read-index-response',
  term: term(answerTerm),
  id,
  readIndex: readIndex === null ? null : logIndex(readIndex),
});

/** A leader that has committed its noop at index 1. */
function established(): Server {
  const { server } = leader();
  server.disk();
  server.receive(n2, accepted(server, 1));
  return server;
}

/** A leader that has committed its noop at index 1. */
const ESTABLISHED = `
  leader
  disk
  n2: append-entries-accepted matchIndex=1`;

describe('ReadIndex on the leader (dissertation §6.4)', () => {
  it('asks all at once, and is ready when a majority has answered that round', () => script`
    ${ESTABLISHED}
    read 1
    > n2: heartbeat commitIndex=1 readSeq=1
    > n3: heartbeat readSeq=1
    n2: heartbeat-response readSeq=1
    > read-ready id=1 index=1
  `);

  it('an answer to an earlier round confirms nothing that was asked after it', () => script`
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

  it('one of four others is no majority of five', () => script`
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

  it('a new leader’s reads wait for the noop of its own term', () => script`
    leader log=1,1,1
    read 1
    n2: heartbeat-response readSeq=1
    > read-ready id=1 index=4
    > n2: append-entries prevLogIndex=4 prevLogTerm=2
    = commitIndex=0
  `);

  it('many reads share a round: those that come while one is under way wait for the next', () => script`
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

  it('answers every follower whose read a round confirms (tikv #4071)', () => {
    const server = established();
    server.read(1);
    for (const follower of [n2, n3]) server.receive(follower, readRequest(server.core.term, 7));
    server.receive(n2, heartbeatAnswer(server, 1));
    const effects = server.receive(n2, heartbeatAnswer(server, 2));
    const answers = effectsOf(effects, 'send').filter(
      ({ message }) => message.kind === 'read-index-response',
    );
    expect(answers.map(({ to }) => to)).toEqual([n2, n3]);
  });

  it('the only voter answers the read of a learner at once (etcd #10589)', () => {
    const { server } = leader({ members: [n1], snapshot: snapshotOf(0, 0, [voter(n1), learner(n2)]) });
    server.disk();
    const { term: current } = server.core;
    const effects = effectsOf(server.receive(n2, readRequest(current, 7)), 'send');
    expect(effects.map(({ message }) => message)).toContainEqual(readAnswer(current, 7, 1));
  });

  it('if a round’s messages are lost the next heartbeat begins the next', () => script`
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

  it('the index is the commit index at the read’s arrival, not at its answer', () => script`
    ${ESTABLISHED}
    read 1
    propose
    disk
    n2: append-entries-accepted matchIndex=2
    = commitIndex=2
    n2: heartbeat-response readSeq=1
    > read-ready id=1 index=1
  `);

  it('a group of one answers at once', () => script`
    follower members=1
    tick 10
    disk
    read 1
    > read-ready id=1 index=1
  `);

  it('what waits is refused when leadership is lost, to its own driver and to followers', () => script`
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

  it('an answer after leadership was lost and won again confirms nothing of before', () => script`
    ${ESTABLISHED}
    read 1
    tick 10
    = role=follower
    n2: heartbeat-response readSeq=1
    > nothing
  `);

  it('whoever refuses an earlier leader’s heartbeat confirms no round, for its answer may meet a leader of its own term', () => script`
    follower term=5
    n2: heartbeat term=4 readSeq=10
    > n2: heartbeat-response
  `);

  it('does not gather reads without end', () => {
    const server = established();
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
  const ask = (server: Server, id: number): number =>
    sent(server.read(id), 'read-index-request', n2)[0]?.id ?? -1;

  it('asks the leader under a number of its own and passes the answer on', () => script`
    follower term=1
    n2: heartbeat
    read 8
    > n2: read-index-request id=1
    n2: read-index-response id=1 readIndex=5
    > read-ready id=8 index=5
  `);

  it('uses each number once, and other numbers in its next life', () => {
    const life = (seed: number): Server => {
      const server = new Server({ term: 1, options: { random: seededRandom(seed) } });
      server.receive(n2, heartbeat(1));
      return server;
    };
    const first = life(1);
    expect(ask(first, 1)).not.toBe(ask(first, 2));
    const second = life(2);
    expect(Math.abs(ask(second, 1) - ask(first, 3))).toBeGreaterThan(1_000_000);
  });

  it('ignores answers that nobody waits for: repeated, from a stranger to the question, or of another number', () => {
    const server = follower();
    const number = ask(server, 8);
    expect(server.receive(n2, readAnswer(1, number + 1, 5))).toEqual([]);
    expect(server.receive(n3, readAnswer(1, number, 5))).toEqual([]);
    server.receive(n2, readAnswer(1, number, 5));
    expect(server.receive(n2, readAnswer(1, number, 5))).toEqual([]);
  });

  it('says so when the leader refuses, when there is none, and when no answer comes', () => {
    const server = follower();
    const refused = ask(server, 1);
    expect(server.receive(n2, readAnswer(1, refused, null))).toMatchObject([
      { id: 1, reason: 'refused-by-leader' },
    ]);
    const unanswered = ask(server, 2);
    server.tick(ELECTION_TICKS - 1);
    server.receive(n2, heartbeat(1));
    expect(effectsOf(server.tick(), 'read-failed')).toEqual([
      { kind: 'read-failed', id: 2, reason: 'timed-out' },
    ]);
    expect(server.receive(n2, readAnswer(1, unanswered, 5))).toEqual([]);
    expect(new Server().read(3)).toEqual([{ kind: 'read-failed', id: 3, reason: 'no-leader' }]);
  });

  it('gives up what waits when the leader changes, and ignores the old one’s answer', () => script`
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

  it('a pre-candidate knows no leader', () => script`
    follower term=1
    n2: heartbeat
    tick 10
    read 1
    > read-failed id=1 reason=no-leader
  `);

  it('whoever does not lead refuses at once', () => {
    expect(sent(follower().receive(n3, readRequest(1, 4)), 'read-index-response')).toEqual([
      { kind: 'read-index-response', term: 1, id: 4, readIndex: null },
    ]);
    expect(sent(leader({ term: 6 }).server.receive(n3, readRequest(2, 4)), 'read-index-response')).toEqual([
      { kind: 'read-index-response', term: 7, id: 4, readIndex: null },
    ]);
  });

  it('through a whole cluster: ready at an index that covers what was committed before', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.propose(n1);
    cluster.deliverAll();
    cluster.step(n3, { kind: 'read', id: readId(1) });
    cluster.deliverAll();
    expect(cluster.effects.filter(({ effect }) => effect.kind === 'read-ready')).toEqual([
      { node: n3, effect: { kind: 'read-ready', id: 1, index: 2 } },
    ]);
  });

  it('a leader cut off from its followers serves no read, while the others elect another', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.isolate(n1);
    cluster.step(n1, { kind: 'read', id: readId(1) });
    cluster.pass(60);
    const told = cluster.effects.filter(
      ({ effect }) => effect.kind === 'read-ready' || effect.kind === 'read-failed',
    );
    expect(told).toEqual([{ node: n1, effect: { kind: 'read-failed', id: 1, reason: 'leadership-lost' } }]);
    expect(cluster.leaders).not.toContain(n1);
  });
});
