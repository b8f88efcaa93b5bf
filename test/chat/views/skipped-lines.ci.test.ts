/*
 * Queries must stay exact and run in short steps, even when they skip many lines that do not count as unread.
 * The number of message reads stands for the work of a step. `chats` is the query for a user's conversations
 * and unread counts, which stop at 100. A comment is a reply that appears only in its thread.
 *
 * `chat.type(name, line)` applies a line of the pipe protocol as that user and returns the newest message ID,
 * and `chat.repeat(name, count, line)` does so many times. `chat.query` runs a query to its end, and counts
 * its steps: the pieces of work between two yields to the event loop. `restartWith` moves the messages to
 * memory or to the history file on `chat.disk`.
 */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { MessageStore } from '../../../src/chat/state/messages/message-store.ts';
import { QueryChat, STORAGES } from './query-chat.ts';
import { blocking } from './blocking-views.ts';

const FLOOD_LINES = 2_000;
/** The maximum number of message reads in one step. */
const READS_PER_STEP = 1_500;

afterEach(() => void vi.restoreAllMocks());

/** Counts message reads per step. `pause` ends a step. */
function countReads() {
  const spies = [vi.spyOn(MessageStore.prototype, 'lineHead'), vi.spyOn(MessageStore.prototype, 'line')];
  const steps: number[] = [];
  const pause = (): readonly number[] => {
    steps.push(spies.reduce((sum, { mock }) => sum + mock.calls.length, 0));
    for (const spy of spies) spy.mockClear();
    return steps;
  };
  return { pause, longest: () => Math.max(...pause()), total: () => pause().reduce((a, b) => a + b) };
}

/** Ways to add many lines that do not count as unread for eve. `first` is one of ann's messages. */
const FLOODS: Readonly<Record<string, (chat: QueryChat, firstId: number) => unknown>> = {
  comments: (chat, firstId) => chat.repeat('ann', FLOOD_LINES, `comment|${firstId}|more`),
  'lines of a blocked author': (chat) => {
    chat.type('eve', 'block|ann');
    chat.repeat('ann', FLOOD_LINES, '3|#hall|more');
  },
  edits: (chat, firstId) => {
    for (let at = 0; at < FLOOD_LINES; at += 1) chat.type('ann', `edit|${firstId}|hello @eve ${at}`);
  },
};

/** A chat in which eve has two unread messages in #hall, one of them a mention, followed by the flood. */
function flooded(flood: (chat: QueryChat, firstId: number) => unknown): QueryChat {
  const chat = new QueryChat(['ann', 'ben', 'eve']);
  chat.type('ann', 'create|#hall');
  for (const name of ['ben', 'eve']) chat.type(name, 'join|#hall');
  const firstId = chat.type('ann', '3|#hall|hello @eve');
  chat.type('ben', '3|#hall|hello');
  flood(chat, firstId);
  return chat;
}

describe.each(STORAGES)('queries with messages in %s', (storage) => {
  it.each(Object.entries(FLOODS))(
    'count unread texts exactly and in short steps despite many %s',
    (_, flood) => {
      const chat = flooded(flood).restartWith(storage);

      const reads = countReads();
      const { lines } = chat.query('eve', 'chats', { onPause: reads.pause });
      expect(lines).toEqual([expect.stringMatching(/unread=2;.*mentions=1/)]);
      expect(reads.longest()).toBeLessThan(READS_PER_STEP);
      expect(chat.disk.file.status.blockingReads).toBe(0);
    },
  );

  it('count long unread texts in short steps', () => {
    const chat = flooded((floodedChat) =>
      floodedChat.repeat('ann', 40, `3|#hall|@eve ${'www.a.b/( '.repeat(790)}`),
    );
    chat.restartWith(storage);

    const lineReads = vi.spyOn(MessageStore.prototype, 'line');
    const { lines } = chat.query('eve', 'chats', {
      onPause: () => {
        expect(lineReads.mock.calls.length).toBeLessThan(5);
        lineReads.mockClear();
      },
    });
    // These are the 40 long mentions, and the two messages before the flood, one of which is a mention.
    expect(lines).toEqual([expect.stringMatching(/unread=42;.*mentions=41/)]);
    expect(chat.disk.file.status.blockingReads).toBe(0);
  });

  it('count unread texts without reading a whole mailbox', () => {
    const chat = new QueryChat(['ann', 'eve']);
    chat.do('eve', { kind: 'logout' });
    chat.repeat('ann', FLOOD_LINES, '3|eve|hello');
    chat.restartWith(storage);

    const reads = countReads();
    expect(chat.query('eve', 'chats').lines).toEqual([
      expect.stringContaining(`unread=100;read=0;received=${FLOOD_LINES}`),
    ]);
    expect(reads.total()).toBeLessThan(READS_PER_STEP);
  });

  it('load missed lines in short steps despite many lines of a blocked author', () => {
    const chat = flooded(FLOODS['lines of a blocked author']!);
    chat.type('ben', '3|#hall|second', '3|#hall|third');
    const { views } = chat.restartWith(storage);
    const reads = countReads();
    // Line 4 is ann's first message, after the three joins. The next two that eve may see lie on both sides
    // of the flood.
    const loading = views.linesAfter(chat.account('eve'), 4, { max: 2, of: 'all', scanBudget: Infinity });
    let step = loading.next();
    for (; step.done !== true; step = loading.next()) {
      chat.disk.raw.settle();
      reads.pause();
    }
    expect(step.value.lines.map(({ text }) => text)).toEqual(['hello', 'second']);
    expect(reads.longest()).toBeLessThan(READS_PER_STEP);
    expect(chat.disk.file.status.blockingReads).toBe(0);
  });
});

describe('the read marks that are pushed to a device', () => {
  it.each(Object.entries(FLOODS))('need few message reads despite many %s', (name, flood) => {
    const chat = flooded(flood);
    const eve = chat.account('eve');
    const [room] = chat.views.conversationsOf(eve);

    const reads = countReads();
    const marks = blocking(chat.views).marks(eve, room!);
    expect(reads.total()).toBeLessThan(50);

    // The marks agree with the full summary, except that after a flood of blocked lines they report no line
    // as received beyond the read mark.
    const { readUpTo, receivedUpTo } = blocking(chat.views).chat(eve, room!)!;
    expect(marks).toEqual({
      name: '#hall',
      readUpTo,
      receivedUpTo: name.includes('blocked') ? readUpTo : receivedUpTo,
    });
  });
});

describe('an unread count that takes many steps', () => {
  it('continues where an abandoned query stopped, and includes lines that arrived since', () => {
    const chat = flooded(FLOODS['comments']!).restartWith('memory');
    const [room] = chat.views.conversationsOf(chat.account('eve'));
    const abandoned = chat.views.fullChat(chat.account('eve'), room!);
    for (let at = 0; at < 4; at += 1) expect(abandoned.next().done).toBe(false);

    // The abandoned query has already passed a good part of the flood, which is not read again.
    chat.type('ben', '3|#hall|new');
    const reads = countReads();
    expect(chat.query('eve', 'chats').lines).toEqual([expect.stringContaining('unread=3;')]);
    expect(reads.total()).toBeLessThan(FLOOD_LINES * 0.6);
  });

  it('finishes while lines keep arriving, and counts them all later', () => {
    const chat = flooded(FLOODS['comments']!).restartWith('memory');
    const { steps } = chat.query('eve', 'chats', { onPause: () => chat.type('ben', '3|#hall|new') });
    // Two messages were unread, and one more arrived in each of the `steps - 1` pauses.
    expect(chat.query('eve', 'chats').lines).toEqual([expect.stringContaining(`unread=${steps + 1};`)]);
  });

  it('does not list a room from which the user is banned meanwhile', () => {
    const chat = flooded(FLOODS['comments']!).restartWith('memory');
    const ban = vi.fn().mockImplementationOnce(() => chat.type('ann', 'rank|#hall|eve|banned'));
    expect(chat.query('eve', 'chats', { onPause: ban }).lines).not.toContainEqual(
      expect.stringContaining('#hall'),
    );
  });
});
