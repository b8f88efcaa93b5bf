/* Elections and reads on one Raft core whose disk writes are slow, or whose peers lag behind in term. */

import { describe, expect, it } from 'vitest';
import { logOf } from './support/entries.ts';
import {
  ELECTION_TICKS,
  heartbeat,
  n2,
  n3,
  preVoteGrant,
  sent,
  Server,
  voteGrant,
} from './support/server.ts';

describe('a server with a slow disk', () => {
  it('gives the voters a full election timeout after its own vote becomes durable', () => {
    const server = new Server();
    server.tick(ELECTION_TICKS);
    server.receive(n2, preVoteGrant(1));
    server.tick(ELECTION_TICKS - 1);
    expect(sent(server.disk(), 'request-vote')).toHaveLength(2);
    server.tick(ELECTION_TICKS - 1);
    expect(server.core.role).toBe('candidate');
    server.receive(n3, voteGrant(1));
    expect(server.core.role).toBe('leader');
  });

  it('queues at most 10,000 read requests while its term is not durable', () => {
    const server = new Server({ term: 1 });
    for (let n = 0; n < 30_000; n += 1) {
      if (n % 1000 === 0) server.receive(n2, heartbeat(2));
      server.read(n);
      if (n % 1000 === 0) server.tick(ELECTION_TICKS - 1);
    }
    expect(sent(server.disk(), 'read-index-request').length).toBeLessThanOrEqual(10_000);
  });
});

describe('a pre-vote granted by a server in an earlier term', () => {
  it('counts if it is for the term being campaigned for', () => {
    const server = new Server({ term: 5, log: logOf(5) });
    server.tick(ELECTION_TICKS);
    server.receive(n2, preVoteGrant(6, 3));
    expect([server.core.role, server.core.term]).toEqual(['candidate', 6]);
  });

  it('is ignored if it is for another term', () => {
    const server = new Server({ term: 5, log: logOf(5) });
    server.tick(ELECTION_TICKS);
    server.receive(n2, preVoteGrant(5, 3));
    expect(server.core.role).toBe('pre-candidate');
  });
});
