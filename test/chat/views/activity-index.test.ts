/*
 * The Activity index finds a user's mentions, and replies in their threads.
 * `new ActivityIndexer(lines, bytes)` limits it to the newest lines, and `current(state)` brings it up to
 * date. The relevance `naming` means that a line probably mentions the user.
 *
 * `chat.type(name, line)` applies a line of the pipe protocol as that user and returns the newest message ID,
 * and `chat.repeat(name, count, line)` does so many times. `chat.query` runs a query to its end, and counts
 * its steps: the pieces of work between two yields to the event loop. `isLate` simulates a passed deadline,
 * at which a query ends with "more|CURSOR"; `activity|CURSOR` continues below that ID.
 */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import { messageId } from '../../../src/chat/ids.ts';
import type { ChatState } from '../../../src/chat/state/chat-state.ts';
import { Column, PairIndex } from '../../../src/chat/state/containers/columns.ts';
import { IdList } from '../../../src/chat/state/containers/message-lists.ts';
import { ActivityIndexer } from '../../../src/chat/views/activity-index.ts';
import { MessageReader } from '../../../src/chat/views/message-reader.ts';
import { QueryChat } from './query-chat.ts';
import { MessageStore } from '../../../src/chat/state/messages/message-store.ts';

afterEach(() => void vi.restoreAllMocks());

/** Captures the machine's private state by spying on a view, which receives it. */
function stateOf(chat: QueryChat): ChatState {
  const spy = vi.spyOn(ActivityIndexer.prototype, 'current');
  chat.query('ann', 'activity');
  const [state] = spy.mock.calls[0]!;
  spy.mockRestore();
  return state;
}

const textsOf = ({ lines }: { readonly lines: readonly string[] }): readonly string[] =>
  lines.map((line) => line.slice(line.lastIndexOf('|') + 1));

/** A chat in which ben and ann are in #hall, and eve and the other users are not. */
function hallChat(...others: readonly string[]): QueryChat {
  const chat = new QueryChat(['ann', 'ben', 'eve', ...others]);
  chat.type('ben', 'create|#hall|open|all');
  chat.type('ann', 'join|#hall');
  return chat;
}

describe('the Activity index', () => {
  it('uses no memory per mentioned user, and keeps earlier entries', async () => {
    const names = Array.from({ length: 200 }, (_, at) => `user${at}x`);
    /** The size of the index after messages with all the names, each behind this prefix. */
    const bytesAfter = async (prefix: string): Promise<number> => {
      const chat = hallChat(...names);
      chat.type('ben', '3|#hall|hello @ann');
      const text = ['ann', ...names].map((name) => `${prefix}${name}`).join(' ');
      for (let at = 0; at < 50; at += 1) chat.type('eve', `create|#r${at}|open|all`, `3|#r${at}|${text}`);
      expect(textsOf(chat.query('ann', 'activity'))).toEqual(['hello @ann']);
      return (await runView(new ActivityIndexer().current(stateOf(chat))))!.memory.bytes;
    };

    expect(await bytesAfter('@')).toBe(await bytesAfter(' '));
  });

  it('lists earlier mentions for a user who joins after they were indexed', () => {
    const chat = hallChat();
    chat.type('ben', '3|#hall|where is @eve?', '3|#hall|hello @all');

    expect(chat.query('eve', 'activity').lines).toEqual([]);
    chat.type('eve', 'join|#hall');
    expect(textsOf(chat.query('eve', 'activity'))).toEqual(['hello @all', 'where is @eve?']);
  });

  // An index of ten lines is rebuilt when it exceeds its bytes, or has grown by about 10,000 lines. Each row
  // writes enough to pass one of these limits.
  it.each([
    ['bytes', 250_000],
    ['lines', Infinity],
  ])('stays within its limit of %s while it catches up', async (limit, maxBytes) => {
    const chat = hallChat();
    const state = stateOf(chat);
    const indexer = new ActivityIndexer(10, maxBytes);
    await runView(indexer.current(state));

    const last = chat.repeat('ben', limit === 'bytes' ? 5_000 : 10_500, '3|#hall|@ann');
    const index = (await runView(indexer.current(state)))!;
    expect(index.indexedCount).toBe(10);
    expect(index.memory.bytes).toBeLessThan(250_000);
    expect(index.relevanceTo(new MessageReader(state, chat.account('ann')), messageId(last))).toBe('naming');
  });

  it('yields between the passes over all messages that find its first line', () => {
    const chat = hallChat();
    const state = stateOf(chat);
    chat.repeat('ben', 30, '3|#hall|hello');
    chat.chat.machine.skipMessageNumbers(1_000_000);
    chat.repeat('ben', 5, '3|#hall|hello');

    const passes = vi.spyOn(MessageStore.prototype, 'countBetween');
    // To find where the newest ten lines begin, the indexer counts the messages in ever narrower ranges of
    // IDs.
    const steps = new ActivityIndexer(10).current(state);
    const passesByStep: number[] = [];
    for (let isDone = false; !isDone; passes.mockClear()) {
      isDone = steps.next().done === true;
      passesByStep.push(passes.mock.calls.length);
    }
    expect(passesByStep.length).toBeGreaterThan(10);
    expect(Math.max(...passesByStep)).toBe(1);
  });

  it('writes a constant amount for an edit, however many mentions follow it', () => {
    const chat = hallChat();
    const last = chat.repeat('ben', 20, '3|#hall|hello');
    chat.repeat('ben', 500, '3|#hall|@ann');
    chat.query('ann', 'activity');

    // Edit the first 20 messages into mentions. Then only the writes of indexing those edits are counted.
    for (let at = 0; at < 20; at += 1) chat.type('ben', `edit|${last - at}|now @ann`);
    const writes = [vi.spyOn(Column.prototype, 'set'), vi.spyOn(IdList.prototype, 'add')];

    expect(textsOf(chat.query('ann', `activity|${last + 1}`))).toEqual(Array(20).fill('now @ann'));
    // Inserting each edit before the 500 later mentions would take thousands of writes.
    expect(writes.reduce((sum, { mock }) => sum + mock.calls.length, 0)).toBeLessThan(100);
  });

  it('counts each name lookup toward the work of a step', () => {
    const stepsFor = (text: string): number => {
      const chat = hallChat();
      chat.repeat('ben', 50, `3|#hall|${text.repeat(60)}`);
      return chat.query('eve', 'activity').steps;
    };
    // Each trailing dot may or may not be part of the name, so it costs another lookup.
    expect(stepsFor(` @a${'.'.repeat(30)}`)).toBeGreaterThan(5 * stepsFor(` @a${'a'.repeat(30)}`));
  });

  it("pauses while skipping others' lines, and returns a rounded cursor after the deadline", () => {
    const chat = hallChat();
    chat.type('ben', '3|#hall|hello @ann');
    chat.repeat('ben', 10_000, '3|#hall|hello');

    // The first query builds the index, so that the second only skips lines.
    chat.query('ann', 'activity');
    expect(chat.query('ann', 'activity').steps).toBe(2);

    // A late query stops at a multiple of 1,024. The next one continues from there, and finds the mention.
    expect(chat.query('ann', 'activity', { isLate: true })).toMatchObject({ lines: [], end: 'more|1024' });
    expect(textsOf(chat.query('ann', 'activity|1024', { isLate: true }))).toEqual(['hello @ann']);
  });
});

describe('PairIndex', () => {
  it('numbers pairs that share a bucket separately, also with keys above 32 bits', () => {
    // `add` numbers each distinct pair of keys from 1, and `find` returns 0 for an unknown pair.
    const index = new PairIndex({ bytes: 0 });
    // There are 2 ** 18 buckets, and these keys differ by multiples of that.
    const keys = [5, 5 + 2 ** 18, 5 + 2 ** 40];
    expect([...keys, ...keys].map((key) => index.add(key, 7))).toEqual([1, 2, 3, 1, 2, 3]);
    expect([index.find(5, 7 + 2 ** 18), index.find(5 + 2 ** 19, 7)]).toEqual([0, 0]);
    expect(index.keys.get(3)).toBe(5 + 2 ** 40);
  });
});
