/*
 * `Outbox` collects the messages of one event loop turn and sends them on `flush`. It holds back heartbeats
 * that a later message may make unnecessary. A heartbeat with a new `readSeq` starts a round that confirms
 * reads.
 *
 * `heartbeat(commitIndex, readSeq)` and `append(prevLogIndex, leaderCommit)` build messages of term 3.
 * `outbox.tick()` reports a tick, after which heartbeats are no longer held back.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import type { AppendEntries, Message } from '../../../src/raft/core/messages.ts';
import { Outbox, decodeFrame } from '../../../src/raft/driver/frames.ts';

const PEER = nodeId('n2');
const heartbeat = (commitIndex: number, readSeq = 0): Message => ({
  kind: 'heartbeat',
  term: term(3),
  commitIndex: logIndex(commitIndex),
  readSeq,
});
const append = (prevLogIndex: number, leaderCommit: number): AppendEntries => ({
  kind: 'append-entries',
  term: term(3),
  prevLogIndex: logIndex(prevLogIndex),
  prevLogTerm: term(3),
  entries: [],
  leaderCommit: logIndex(leaderCommit),
});

class Harness {
  readonly outbox = new Outbox();
  #sent: string[] = [];
  readonly network = {
    send: (_to: unknown, frames: readonly Uint8Array[]) => {
      for (const bytes of frames) {
        const frame = decodeFrame(bytes);
        if (frame.kind === 'raft') this.#sent.push(frame.message.kind);
      }
    },
    setPeers: () => undefined,
  };

  /** Returns the kinds of the messages sent since the last call. */
  takeSent(): readonly string[] {
    const sent = this.#sent;
    this.#sent = [];
    return sent;
  }

  /** Adds these messages, flushes the outbox, and returns the kinds of the messages that it sent. */
  turn(...messages: readonly Message[]): readonly string[] {
    for (const message of messages) this.outbox.add(PEER, { kind: 'raft', message });
    this.outbox.flush(this.network);
    return this.takeSent();
  }
}

/** Returns a harness whose peer has already received a heartbeat in this term. */
function afterFirstHeartbeat(): Harness {
  const harness = new Harness();
  expect(harness.turn(heartbeat(1))).toEqual(['heartbeat']);
  return harness;
}

describe('Outbox with a heartbeat that only advances the commit index', () => {
  it('delays it until the next tick, or drops it for an AppendEntries that covers it', () => {
    const harness = afterFirstHeartbeat();

    // The AppendEntries carries commit index 6, which makes the heartbeat for 5 unnecessary.
    expect(harness.turn(heartbeat(5))).toEqual([]);
    expect(harness.turn(append(5, 6))).toEqual(['append-entries']);

    // Nothing follows this heartbeat, so the tick releases it.
    expect(harness.turn(heartbeat(7))).toEqual([]);
    harness.outbox.tick();
    expect(harness.turn()).toEqual(['heartbeat']);
  });

  it('sends it at once on release()', () => {
    const harness = afterFirstHeartbeat();
    expect(harness.turn(heartbeat(5))).toEqual([]);
    harness.outbox.release(harness.network, PEER);
    expect(harness.takeSent()).toEqual(['heartbeat']);
  });

  it('drops it on forget(), so that a restarted peer never receives it', () => {
    const harness = afterFirstHeartbeat();
    expect(harness.turn(heartbeat(5))).toEqual([]);
    harness.outbox.forget(PEER);
    harness.outbox.tick();
    expect(harness.turn()).toEqual([]);
  });
});

describe('Outbox with a heartbeat that needs a response', () => {
  it('sends it at once if it starts a read round', () => {
    expect(afterFirstHeartbeat().turn(heartbeat(5, 1))).toEqual(['heartbeat']);
  });

  it('sends it on a tick even with an AppendEntries, whose response waits for the disk', () => {
    const harness = afterFirstHeartbeat();
    harness.outbox.tick();
    expect(harness.turn(heartbeat(5), append(5, 6))).toEqual(['heartbeat', 'append-entries']);
  });
});

describe('Outbox.repeatHeartbeats', () => {
  it('sends the last heartbeat of the term again', () => {
    const harness = afterFirstHeartbeat();
    harness.outbox.repeatHeartbeats(harness.network, term(3));
    expect(harness.takeSent()).toEqual(['heartbeat']);
  });

  it('sends nothing after forget(), because a peer with a new folder lacks the committed entries', () => {
    const harness = afterFirstHeartbeat();
    harness.outbox.forget(PEER);
    harness.outbox.repeatHeartbeats(harness.network, term(3));
    expect(harness.takeSent()).toEqual([]);
  });
});

describe('Outbox with AppendEntries', () => {
  const OTHER = nodeId('n3');
  const entryOf = (index: number, text: string): Entry =>
    sealEntry(term(3), logIndex(index), { kind: 'commands', clusterTimeMs: 1, payload: Buffer.from(text) });

  /** Returns the frames that the two peers are sent in one flush. */
  function sentTo(toPeer: Message, toOther: Message): readonly [Uint8Array, Uint8Array] {
    const outbox = new Outbox();
    const sent = new Map<unknown, Uint8Array>();
    outbox.add(PEER, { kind: 'raft', message: toPeer });
    outbox.add(OTHER, { kind: 'raft', message: toOther });
    outbox.flush({
      send: (to, [frame]) => void sent.set(to, frame ?? new Uint8Array()),
      setPeers: () => undefined,
    });
    return [sent.get(PEER) ?? new Uint8Array(), sent.get(OTHER) ?? new Uint8Array()];
  }

  it('encodes identical messages to two followers once', () => {
    const entries = [entryOf(6, 'a'), entryOf(7, 'b')];
    const [one, other] = sentTo({ ...append(5, 4), entries }, { ...append(5, 4), entries: [...entries] });
    expect(one).toBe(other);
    expect(decodeFrame(other)).toMatchObject({
      message: { prevLogIndex: 5, entries: [{ index: 6 }, { index: 7 }] },
    });
  });

  it('encodes messages separately if their entries or commit indexes differ', () => {
    const entries = [entryOf(6, 'a'), entryOf(7, 'b')];

    const fewer = sentTo({ ...append(5, 4), entries }, { ...append(5, 4), entries: entries.slice(0, 1) });
    expect(fewer.map((frame) => decodeFrame(frame))).toMatchObject([
      { message: { entries: [{ index: 6 }, { index: 7 }] } },
      { message: { entries: [{ index: 6 }] } },
    ]);

    const later = sentTo({ ...append(5, 4), entries }, { ...append(6, 4), entries: entries.slice(1) });
    expect(later.map((frame) => decodeFrame(frame))).toMatchObject([
      { message: { prevLogIndex: 5 } },
      { message: { prevLogIndex: 6, entries: [{ index: 7 }] } },
    ]);

    const commits = sentTo({ ...append(5, 4), entries }, { ...append(5, 5), entries });
    expect(commits.map((frame) => decodeFrame(frame))).toMatchObject([
      { message: { leaderCommit: 4 } },
      { message: { leaderCommit: 5 } },
    ]);
  });
});
