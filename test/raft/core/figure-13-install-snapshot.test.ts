/*
 * Figure 13 of the Raft paper. The driver transfers and stores the chunks of a snapshot (steps 2 to 5), and
 * then passes `snapshot-received` to the core. A number in a title is the step of the receiver
 * implementation.
 */

import { describe, expect, it } from 'vitest';
import { alignLogWithSnapshot } from '../../../src/raft/core/align-log.ts';
import { RaftInvariantError } from '../../../src/raft/core/errors.ts';
import { logIndex, term, type NodeId } from '../../../src/raft/core/ids.ts';
import type { SnapshotMeta } from '../../../src/raft/core/snapshot-meta.ts';
import { entryOf, logOf } from './support/entries.ts';
import { membersEntry, snapshotOf, voters } from './support/memberships.ts';
import {
  appendEntries,
  candidate,
  effectsOf,
  FIVE,
  heartbeat,
  n1,
  n2,
  n3,
  n4,
  requestVote,
  sent,
  Server,
  THREE,
} from './support/server.ts';

/** The input that reports a stored snapshot, sent by the leader `from` in term `inTerm`. */
const snapshotReceived = (meta: SnapshotMeta, inTerm = 2, from: NodeId = n2) =>
  ({ kind: 'snapshot-received', from, term: term(inTerm), meta }) as const;
/** A snapshot of three voters whose last entry has this index and term. Its cluster time is arbitrary. */
const snapshotAt = (index: number, inTerm: number): SnapshotMeta =>
  snapshotOf(index, inTerm, voters(...THREE), 50);

describe('Figure 13, InstallSnapshot RPC', () => {
  it('1. installs a snapshot from a stale term, as it is committed, but does not respond', () => {
    const server = new Server({ term: 3 });
    const effects = [...server.step(snapshotReceived(snapshotAt(5, 2))), ...server.disk()];
    expect(effectsOf(effects, 'send')).toEqual([]);
    expect(effectsOf(effects, 'install-snapshot')).toHaveLength(1);
    expect([server.core.term, server.core.commitIndex]).toEqual([3, 5]);
  });

  it('1. adopts a higher term, and follows the sender', () => {
    const server = new Server({ term: 1 });
    server.step(snapshotReceived(snapshotAt(5, 2), 4));
    expect([server.core.term, server.core.leader, server.core.role]).toEqual([4, n2, 'follower']);
  });

  it('6. retains the log if it has an entry with the snapshot’s last index and term', () => {
    const server = new Server({ term: 2, log: logOf(1, 1, 2, 2) });
    const effects = server.step(snapshotReceived(snapshotAt(3, 2)));
    expect(effectsOf(effects, 'install-snapshot')).toEqual([]);
    expect(effectsOf(effects, 'persist')).toEqual([]);
    expect(effectsOf(effects, 'commit')).toEqual([{ kind: 'commit', index: 3 }]);
    expect(server.terms).toEqual([1, 1, 2, 2]);
    expect(sent(effects, 'append-entries-accepted', n2)).toMatchObject([{ matchIndex: 3 }]);
  });

  it('6. retains the entries after the snapshot, which may have been acknowledged', () => {
    const server = new Server({ term: 3, log: logOf(1, 2, 3, 3) });
    server.step(snapshotReceived(snapshotAt(2, 2), 3));
    expect([server.core.log.lastIndex, server.core.log.lastTerm]).toEqual([4, 3]);
  });

  it('7. discards the entire log if it has a conflicting entry at the snapshot’s last index', () => {
    const server = new Server({ term: 2, log: logOf(1, 1, 1, 1, 1) });
    const effects = server.step(snapshotReceived(snapshotAt(3, 2)));
    expect(effectsOf(effects, 'persist')).toMatchObject([
      { reset: { index: 3, term: 2 }, truncateFrom: null, entries: [] },
    ]);
    // The log is empty, so its first index is one above its last.
    expect([server.core.log.firstIndex, server.core.log.lastIndex, server.core.log.lastTerm]).toEqual([
      4, 3, 2,
    ]);
  });

  it('7. discards the entire log if it ends before the snapshot', () => {
    const server = new Server({ term: 2, log: logOf(1, 1) });
    expect(effectsOf(server.step(snapshotReceived(snapshotAt(9, 2))), 'persist')).toMatchObject([
      { reset: { index: 9, term: 2 } },
    ]);
    expect([server.core.log.firstIndex, server.core.log.lastIndex]).toEqual([10, 9]);
  });

  it('8. resets the state machine before committing, and loads the snapshot’s membership', () => {
    const server = new Server({ term: 2, log: logOf(1) });
    const meta = snapshotOf(9, 2, voters(n1, n2, n3, n4), 77);
    const effects = server.step(snapshotReceived(meta));
    const kinds = effects.map(({ kind }) => kind);
    expect(kinds.indexOf('install-snapshot')).toBeLessThan(kinds.indexOf('commit'));
    expect(effectsOf(effects, 'install-snapshot')).toEqual([{ kind: 'install-snapshot', meta }]);
    expect(effectsOf(effects, 'membership-changed')).toMatchObject([
      { membership: { members: voters(n1, n2, n3, n4) }, committed: true },
    ]);
    expect([server.core.commitIndex, server.core.log.lastClusterTimeMs]).toEqual([9, 77]);
  });

  it('acknowledges the snapshot only once the log reset is durable', () => {
    const server = new Server({ term: 2, log: logOf(1, 1) });
    expect(sent(server.step(snapshotReceived(snapshotAt(9, 2))), 'append-entries-accepted')).toEqual([]);
    expect(server.core.durableIndex).toBeLessThan(9);
    expect(sent(server.disk(), 'append-entries-accepted', n2)).toEqual([
      { kind: 'append-entries-accepted', term: 2, matchIndex: 9 },
    ]);
    expect(server.core.durableIndex).toBe(9);
  });

  it('does not advance durableIndex when a write from before the snapshot completes', () => {
    // The write of three entries is still pending when a snapshot replaces the log.
    const server = new Server({ term: 2 });
    const [append] = effectsOf(
      server.receive(n2, appendEntries(2, { index: 0, term: 0 }, logOf(1, 1, 1))),
      'persist',
    );
    if (append === undefined) throw new Error('nothing to write');
    server.step(snapshotReceived(snapshotAt(9, 2)));

    // The three entries are acknowledged, but nothing of the new log is durable until its reset is written.
    const effects = server.step({ kind: 'persisted', ticket: append.ticket });
    expect(sent(effects, 'append-entries-accepted')).toMatchObject([{ matchIndex: 3 }]);
    expect(server.core.durableIndex).toBe(0);
  });

  it('acknowledges a late or duplicate snapshot without changing anything', () => {
    const server = new Server({ term: 2, log: logOf(1, 2, 2) });
    server.receive(n2, heartbeat(2, 3));

    // The snapshot ends at 2, below the commit index of 3, which is what the server acknowledges.
    const effects = server.step(snapshotReceived(snapshotAt(2, 2)));
    expect(effects).toMatchObject([{ kind: 'send', to: n2, message: { matchIndex: 3 } }]);
    expect([server.core.commitIndex, server.core.log.firstIndex]).toEqual([3, 1]);
  });

  it('ignores a snapshot older than the one already installed', () => {
    const server = new Server({ term: 2, log: logOf(1) });
    server.step(snapshotReceived(snapshotAt(9, 2)));
    server.disk();
    const effects = server.step(snapshotReceived(snapshotAt(4, 2)));
    expect(effectsOf(effects, 'install-snapshot')).toEqual([]);
    expect([server.core.commitIndex, server.core.log.firstIndex]).toEqual([9, 10]);
  });

  it('appends entries that follow the snapshot', () => {
    const server = new Server({ term: 2, log: logOf(1) });
    server.step(snapshotReceived(snapshotAt(9, 2)));
    server.receive(n2, appendEntries(2, { index: 9, term: 2 }, [entryOf(2, 10)], 10));
    expect(sent(server.disk(), 'append-entries-accepted')).toMatchObject([{ matchIndex: 10 }]);
    expect(server.core.commitIndex).toBe(10);
  });

  it('turns a candidate of the same term into a follower of the sender', () => {
    const { server } = candidate({ log: logOf(1), term: 1 });
    server.step(snapshotReceived(snapshotAt(9, 1), 2, n3));
    expect([server.core.role, server.core.leader]).toEqual(['follower', n3]);
  });

  it('leaves a leader’s log unchanged when the snapshot comes from an earlier term', () => {
    // n1 wins term 2, and then receives a snapshot that n3 sent in term 1.
    const { server } = candidate({ log: logOf(1, 1, 1), term: 1 });
    server.receive(n2, { kind: 'request-vote-response', term: term(2), granted: true });
    server.step(snapshotReceived(snapshotAt(2, 1), 1, n3));
    expect([server.core.role, server.core.log.firstIndex, server.core.commitIndex]).toEqual(['leader', 1, 0]);
  });

  it('uses the snapshot’s last index and term for the election restriction (§5.4.1)', () => {
    const server = new Server({ term: 2, log: logOf(1) });
    server.step(snapshotReceived(snapshotAt(9, 2)));
    server.disk();

    // The reason 'transfer' makes the server consider the request although it has just heard from a leader.
    const requestVoteWithLastIndex = (index: number) =>
      sent(
        server.receiveDurably(n3, requestVote(3, { index, term: 2 }, 'transfer')),
        'request-vote-response',
      );
    expect(requestVoteWithLastIndex(8)).toMatchObject([{ granted: false }]);
    expect(requestVoteWithLastIndex(9)).toMatchObject([{ granted: true }]);
  });
});

describe('startup from a snapshot', () => {
  it('restores commitIndex, last term, cluster time and membership from the snapshot', () => {
    const server = new Server({ snapshot: snapshotOf(9, 2, voters(...FIVE), 44) });
    const { core } = server;
    expect([core.commitIndex, core.durableIndex, core.log.lastIndex, core.log.lastTerm]).toEqual([
      9, 9, 9, 2,
    ]);
    expect(core.log.lastClusterTimeMs).toBe(44);
    expect(core.membership.members).toEqual(voters(...FIVE));
    expect(server.tick()).toEqual([]);
  });

  it('restores the entries after the snapshot, and the latest membership among them', () => {
    const log = [entryOf(2, 10), membersEntry(2, 11, voters(n1, n2))];
    const { core } = new Server({ snapshot: snapshotOf(9, 2, voters(...THREE)), log });
    expect([core.log.firstIndex, core.log.lastIndex, core.commitIndex]).toEqual([10, 11, 9]);
    expect([core.membership.members, core.membershipCommitted]).toEqual([voters(n1, n2), false]);
  });

  it('keeps entries that the snapshot also covers', () => {
    const { core } = new Server({ snapshot: snapshotAt(2, 1), log: logOf(1, 1, 1), term: 1 });
    expect([core.log.firstIndex, core.log.lastIndex, core.commitIndex]).toEqual([1, 3, 2]);
  });

  it('adopts the snapshot’s term, and clears the vote, if the saved term is lower', () => {
    const server = new Server({ snapshot: snapshotAt(9, 4), term: 3, votedFor: n3 });
    expect([server.core.term, server.core.votedFor]).toEqual([4, null]);
    expect(effectsOf(server.tick(), 'persist')).toMatchObject([{ hardState: { term: 4, votedFor: null } }]);
  });

  it('throws if the log does not match the snapshot', () => {
    // Starts a server whose log holds entries of these terms after the index `base`.
    const startWith =
      (snapshot: SnapshotMeta | null, base: number, ...terms: readonly number[]) =>
      () =>
        new Server({
          term: 9,
          snapshot,
          options: {
            base: { index: logIndex(base), term: term(base === 0 ? 0 : 1) },
            log: terms.map((entryTerm, offset) => entryOf(entryTerm, base + 1 + offset)),
          },
        });

    // The log has entries 4 and 5 of term 1. It ends before the first snapshot, and contradicts the second.
    expect(startWith(snapshotAt(9, 2), 3, 1, 1)).toThrow(RaftInvariantError);
    expect(startWith(snapshotAt(4, 2), 3, 1, 1)).toThrow(/term 2/);

    // The log starts at entry 7, so there is a gap before it, with the snapshot or without one.
    expect(startWith(snapshotAt(4, 1), 6, 1)).toThrow(/beyond the snapshot/);
    expect(startWith(null, 6, 1)).toThrow(RaftInvariantError);

    // For comparison, entries 4 and 5 do match this snapshot.
    expect(startWith(snapshotAt(4, 1), 3, 1, 1)).not.toThrow();
  });
});

describe('alignLogWithSnapshot, after a crash between writing the snapshot and the log', () => {
  const origin = { index: logIndex(0), term: term(0) };

  it('keeps a log that matches the snapshot', () => {
    // There is no snapshot.
    expect(alignLogWithSnapshot(null, origin, logOf(1))).toEqual({
      base: origin,
      log: logOf(1),
      reset: null,
    });

    // The log contains the snapshot's last entry.
    expect(alignLogWithSnapshot(snapshotAt(1, 1), origin, logOf(1, 2))).toMatchObject({
      base: origin,
      reset: null,
    });

    // The log is empty, and starts right after the snapshot.
    const base = { index: logIndex(9), term: term(2) };
    expect(alignLogWithSnapshot(snapshotAt(9, 2), base, [])).toEqual({ base, log: [], reset: null });
  });

  it('discards a log that ends before the snapshot or conflicts with it', () => {
    const snapshotEnd = { index: 9, term: 2 };
    expect(alignLogWithSnapshot(snapshotAt(9, 2), origin, logOf(1, 1))).toEqual({
      base: snapshotEnd,
      log: [],
      reset: snapshotEnd,
    });
    expect(alignLogWithSnapshot(snapshotAt(2, 2), origin, logOf(1, 1, 1))).toMatchObject({
      log: [],
      reset: { index: 2, term: 2 },
    });
  });

  it('throws if entries are missing between the snapshot and the log', () => {
    const base = { index: logIndex(9), term: term(2) };
    expect(() => alignLogWithSnapshot(snapshotAt(5, 1), base, [])).toThrow(/between are gone/);
    expect(() => alignLogWithSnapshot(null, base, [])).toThrow(RaftInvariantError);
  });
});
