/*
 * A disk can lose writes that it had confirmed, as when it is restored from an old copy. The core throws
 * `DiskForgotError` when a message proves that this has happened.
 */

import { describe, expect, it } from 'vitest';
import { DiskForgotError } from '../../../src/raft/core/errors.ts';
import { entryOf, logOf } from './support/entries.ts';
import {
  accepted,
  appendEntries,
  heartbeat,
  heartbeatResponse,
  leader,
  n2,
  sent,
  Server,
} from './support/server.ts';

/** Runs `step`, and returns the message of the `DiskForgotError` that it throws, or 'nothing'. */
const diskErrorMessage = (step: () => unknown): string => {
  try {
    step();
  } catch (error) {
    if (error instanceof DiskForgotError) return error.message;
    throw error;
  }
  return 'nothing';
};

describe('detection of lost disk writes', () => {
  it('throws when the leader’s heartbeat commits an index beyond the end of the log', () => {
    const server = new Server({ log: logOf(1, 1), term: 1 });
    expect(diskErrorMessage(() => server.receive(n2, heartbeat(1, 2)))).toBe('nothing');
    expect(diskErrorMessage(() => server.receive(n2, heartbeat(1, 3)))).toMatch(
      /had entry 3 on disk.*ends at 2/,
    );
  });

  it('throws when the leader’s entry conflicts with one that this server had acknowledged', () => {
    // A heartbeat's commit index never exceeds what the follower has acknowledged, here entry 3.
    const stored = { log: logOf(1, 1, 1), term: 2 };

    // The leader's entry 3 has term 2, but the stored one has term 1.
    const probedServer = new Server(stored);
    probedServer.receive(n2, heartbeat(2, 3));
    expect(diskErrorMessage(() => probedServer.receive(n2, appendEntries(2, { index: 3, term: 2 })))).toMatch(
      /its entry 3/,
    );

    // The leader sends other entries for indexes 2 and 3.
    const overwrittenServer = new Server(stored);
    overwrittenServer.receive(n2, heartbeat(2, 3));
    const entries = [entryOf(2, 2), entryOf(2, 3)];
    expect(
      diskErrorMessage(() => overwrittenServer.receive(n2, appendEntries(2, { index: 1, term: 1 }, entries))),
    ).toMatch(/its entry 2/);
  });

  it('throws for such a conflict also after a late heartbeat with a lower commit index', () => {
    const server = new Server({ log: logOf(1, 1, 1), term: 2 });
    server.receive(n2, heartbeat(2, 3));
    server.receive(n2, heartbeat(2, 1));
    expect(diskErrorMessage(() => server.receive(n2, appendEntries(2, { index: 3, term: 2 })))).toMatch(
      /its entry 3/,
    );
  });

  it('throws on a leader whose follower acknowledges entries or reads that it never sent', () => {
    // A new leader has only entry 1, and has started no round of reads.
    const { server } = leader();
    expect(diskErrorMessage(() => server.receive(n2, accepted(server, 7)))).toMatch(
      /has entry 7 from this node/,
    );

    const other = leader().server;
    expect(diskErrorMessage(() => other.receive(n2, heartbeatResponse(other, 9)))).toMatch(
      /has led this term before/,
    );
  });

  it('throws when a follower acknowledges entries from a term above this server’s own', () => {
    // `ahead` only supplies the message's term, 5. Only the leader of a term is sent acknowledgements in it.
    const ahead = leader({ term: 4 }).server;
    const server = new Server({ term: 2 });
    expect(diskErrorMessage(() => server.receive(n2, accepted(ahead, 1)))).toMatch(
      /led it.*knows only term 2/,
    );
  });
});

describe('commitIndex in a heartbeat', () => {
  it('commits an entry of the leader’s term at once, since only that leader can have written it', () => {
    const server = new Server({ log: logOf(1, 2), term: 2 });
    server.receive(n2, heartbeat(2, 2));
    expect(server.core.commitIndex).toBe(2);
  });

  it('commits an entry of an earlier term only after AppendEntries has matched it', () => {
    const server = new Server({ log: logOf(1, 1), term: 2 });
    server.receive(n2, heartbeat(2, 2));
    expect(server.core.commitIndex).toBe(0);

    const effects = server.receiveDurably(n2, appendEntries(2, { index: 2, term: 1 }));
    expect(sent(effects, 'append-entries-accepted')).toMatchObject([{ matchIndex: 2 }]);
    server.receive(n2, heartbeat(2, 2));
    expect(server.core.commitIndex).toBe(2);
  });
});
