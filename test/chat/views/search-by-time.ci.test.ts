/*
 * The query `find`, which searches by time. `ImportedChat` is one state machine. `type` applies protocol
 * lines as a user, and `restartWith` reloads the chat with its messages in memory or in a history file.
 */

import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { textWithFile } from '../../../src/chat/text/file-address.ts';
import { containsLink, mayContainLink } from '../../../src/chat/text/has-link.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { restoreBudgets } from '../privacy/small-budgets.ts';
import { ImportedChat, NODE, PAST_MS } from './imported-chat.ts';
import { STORAGES } from './query-chat.ts';

const ROOMS = ['#a', '#b', '#c'] as const;

afterEach(restoreBudgets);

describe('find', () => {
  it('merges imported rooms by time, while search keeps the order of IDs', () => {
    const chat = new ImportedChat();
    chat.import('#a', ['tea at 10', 'tea at 20', 'tea at 30']);
    chat.import('#b', ['tea at 12', 'tea at 24'], { gapMs: 12 });

    const minutes = (line: string) => chat.texts(line).map((it) => Number(it.slice(-2)));
    expect(minutes('find|tea')).toEqual([30, 24, 20, 12, 10]);
    expect(minutes('search|tea')).toEqual([24, 12, 30, 20, 10]);
    expect(minutes('find||#b')).toEqual([24, 12]);
  });

  it('takes has:link as a filter unless it is quoted, and search takes it as a word', () => {
    const chat = new ImportedChat();
    chat.import('#a', ['tea https://example.com', 'tea has:link', 'cake www.example.com']);

    expect(chat.texts('find|HAS:LINK')).toEqual(['cake www.example.com', 'tea https://example.com']);
    expect(chat.texts('find|has:link tea')).toEqual(['tea https://example.com']);
    expect(chat.texts('find|"has:link"')).toEqual(['tea has:link']);
    expect(chat.texts('search|has:link')).toEqual(['tea has:link']);
  });

  it('covers an open room that the user has left only after preview', () => {
    const chat = new ImportedChat();
    chat.import('#a', ['tea']);
    chat.type('ann', 'leave|#a');

    expect(chat.texts('find|tea')).toEqual([]);
    expect(chat.texts('preview|find|tea')).toEqual(['tea']);
  });

  it.each(['find', 'find| ', 'find|tea||17', 'find|tea||1-2-3', 'find|tea||1-2|more'])(
    'rejects %s',
    (line) => {
      expect(() => new ImportedChat().page(line)).toThrow('is not a query');
    },
  );

  describe('behind a flood by a blocked user', () => {
    const FLOOD_LINES = 60;

    /** The only visible line has the ID 1, and bob's hidden lines follow it. */
    function floodedChat(): ImportedChat {
      const chat = new ImportedChat();
      chat.import('#a', ['tea']);
      chat.type('ann', 'block|bob');
      chat.import(
        '#a',
        Array.from({ length: FLOOD_LINES }, () => 'tea'.padEnd(1_000)),
      );
      chat.restartWith('the history file');
      Object.assign(budgets, { searchedBytes: 1 });
      return chat;
    }

    it('goes beyond its budget, so that the cursor is no hidden line', () => {
      expect(floodedChat().page('find|tea')).toEqual({ ids: [1], cursor: '' });
    });

    it('goes beyond its deadline too, so that the cursor shows no time of a hidden line', () => {
      expect(floodedChat().page('find|tea', true)).toEqual({ ids: [1], cursor: '' });
    });
  });

  it('ends a page without matches at its budget', () => {
    const chat = new ImportedChat();
    chat.import('#a', ['tea', ...Array.from({ length: 200 }, () => 'cake'.padEnd(200))]);
    chat.restartWith('the history file');
    budgets.searchedBytes = 10_000;

    const { ids, cursor } = chat.page('find|tea');
    expect(ids).toEqual([]);
    expect(Number(cursor.split('-')[1])).toBeGreaterThan(100);
  });
});

describe('containsLink', () => {
  const file = {
    id: 'a'.repeat(32),
    name: 'a.png',
    type: 'image/png',
    bytes: 3,
    width: 1,
    height: 1,
    isGone: false,
  };

  it.each([
    '[the menu](https://example.com)',
    '> **see www.example.com**',
    '- a\n- ann@example.com',
    'a | b\n--- | ---\nc | +49 30 1234567',
    'call (212) 555-0100',
    '+4 (1) / (2) / (3) / 4567',
    'WWW.example.com',
    '/me likes https://example.com',
    textWithFile('https://example.com', file),
  ])('finds the link in %j', (text) =>
    expect([containsLink(text), mayContainLink(text)]).toEqual([true, true]),
  );

  it.each([
    '`https://example.com`',
    '```\nhttps://example.com\n```',
    'example.com',
    'http://',
    textWithFile('tea', file),
  ])('finds none in %j', (text) => expect(containsLink(text)).toBe(false));
});

describe.each(STORAGES)('find, with messages in %s', (storage) => {
  // The long text fills the blocks of the history file, and counts as several lines.
  const TEXTS = [
    'tea',
    'cake',
    'tea https://a.example',
    'tea `https://a.example`',
    `cake ${'-'.repeat(1_500)}`,
  ];
  const MATCHES: Readonly<Record<string, (line: Line) => boolean>> = {
    tea: ({ text }) => text.includes('tea'),
    'has:link': ({ text }) => text.includes(' https'),
    'cake from:ann': ({ text, from }) => text.includes('cake') && from === 'ann',
    [`tea before:${new Date(PAST_MS + 8).toISOString()}`]: (it) =>
      it.text.includes('tea') && it.wallTimeMs < PAST_MS + 8,
  };

  const room = fc.constantFrom(...ROOMS);
  const text = fc.constantFrom(...TEXTS);
  // Gaps of a few milliseconds give lines of different rooms the same time.
  const imported = fc.record({
    kind: fc.constant('import'),
    room,
    texts: fc.array(text, { minLength: 1, maxLength: 12, size: 'max' }),
    gapMs: fc.integer({ min: 1, max: 3 }),
  });
  const step = fc.oneof(
    imported,
    fc.record({ kind: fc.constant('send'), by: fc.constantFrom('ann', 'bob'), room, text }),
    fc.record({ kind: fc.constantFrom('block', 'unblock') }),
    fc.record({ kind: fc.constantFrom('delete', 'purge', 'edit'), pick: fc.nat(), text }),
  );
  type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

  /** Plays a step. The rules may refuse it. */
  function play(chat: ImportedChat, it: Step): void {
    if (it.kind === 'import') {
      // A room takes either normal lines or late ones.
      const lastBefore = chat.views.last;
      chat.import(it.room, it.texts, it);
      if (chat.views.last === lastBefore) chat.import(it.room, it.texts, { ...it, isLate: true });
    } else if (it.kind === 'send') {
      chat.tryTyping(it.by, `3|${it.room}|${it.text}`);
    } else if ('pick' in it) {
      const id = messageId(1 + (it.pick % (chat.views.last || 1)));
      if (it.kind === 'purge')
        chat.chat.do(NODE, { kind: 'unsay', account: chat.account('bob'), messages: [id], ended: [] });
      else chat.tryTyping('bob', it.kind === 'edit' ? `edit|${id}|${it.text}` : `delete|${id}`);
    } else {
      chat.tryTyping('ann', `${it.kind}|bob`);
    }
  }

  /** A text that sorts like a cursor or a line: by time, and then by ID. */
  const keyOf = (...position: readonly (string | number)[]): string =>
    position.map((it) => `${it}`.padStart(16, '0')).join();
  const keyOfLine = ({ wallTimeMs, id }: Line): string => keyOf(wallTimeMs, id);

  // Each page begins where the previous one ended, so no match is skipped or repeated.
  it('returns exactly the matches between two cursors, newest first, while the chat changes', async () => {
    const scenario = fc.record({
      first: fc.array(imported, { minLength: 2, maxLength: 4 }),
      later: fc.array(step, { maxLength: 20, size: 'max' }),
      betweenPages: fc.array(step, { maxLength: 10, size: 'max' }),
      terms: fc.constantFrom(...Object.keys(MATCHES)),
      isLate: fc.boolean(),
      sizes: fc.record({
        foundLines: fc.integer({ min: 1, max: 5 }),
        searchedBytes: fc.constantFrom(1, 10_000, 2 ** 28),
        unfilteredBytes: fc.constantFrom(0, 2 ** 24),
        turn: fc.constantFrom(8, 4_096),
      }),
    });

    await fc.assert(
      fc.property(scenario, ({ first, later, betweenPages, terms, isLate, sizes }) => {
        const chat = new ImportedChat();
        for (const it of [...first, ...later]) play(chat, it);
        chat.restartWith(storage);
        Object.assign(budgets, sizes);

        for (let from = '', pages = 0; ; pages += 1) {
          const { ids, cursor } = chat.page(`find|${terms}||${from}`, isLate);
          const upper = from === '' ? '~' : keyOf(...from.split('-'));
          const lower = cursor === '' ? '' : keyOf(...cursor.split('-'));

          const expected = ROOMS.flatMap((name) => chat.history('ann', name))
            .filter((it) => (it.kind === 'text' || it.kind === 'edited') && MATCHES[terms]!(it))
            .filter((it) => lower <= keyOfLine(it) && keyOfLine(it) < upper)
            .sort((a, b) => (keyOfLine(a) < keyOfLine(b) ? 1 : -1));
          expect(ids).toEqual(expected.map(({ id }) => id));
          expect(ids.length).toBeLessThanOrEqual(sizes.foundLines);
          if (cursor === '') return;

          // The cursor advances, and is a line that ann sees.
          const [timeMs, id] = cursor.split('-').map(Number) as [number, number];
          expect(lower < upper).toBe(true);
          expect(chat.views.line(chat.account('ann'), messageId(id))?.wallTimeMs).toBe(timeMs);

          const change = betweenPages[pages];
          if (change !== undefined) play(chat, change);
          from = cursor;
        }
      }),
      { numRuns: randomRuns(400) },
    );
  });
});
