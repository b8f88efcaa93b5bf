/*
 * Search texts, filters and the order of slabs must not change what a search finds. The model here reads the
 * whole history, and checks every message.
 */

import * as fc from 'fast-check';
import { afterEach, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { parseLine } from '../../../src/chat/protocol/requests.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { FLAG } from '../../../src/chat/state/messages/message-codec.ts';
import { addKey, hasKeys, visitKeysOfText } from '../../../src/chat/state/messages/slab-filter.ts';
import { containsLink } from '../../../src/chat/text/has-link.ts';
import { HAS_FILE, searchTerms, searchableText } from '../../../src/chat/text/search-terms.ts';
import { hasText, partsOf, wholeMessages } from '../../../src/chat/text/whole-message.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { restoreBudgets } from '../privacy/small-budgets.ts';
import { FileChat } from './file-chat.ts';

afterEach(restoreBudgets);

it('a filter passes every part of its texts', async () => {
  const anyText = fc.string({
    unit: fc.constantFrom('a', 'b', ' ', '\n', 'ü', '日', '😀'),
    maxLength: 30,
    size: 'max',
  });
  await fc.assert(
    fc.property(anyText, anyText, anyText, (before, part, after) => {
      const filter = new Uint8Array(4_001);
      visitKeysOfText(before + part + after, (key) => addKey(filter, key));
      visitKeysOfText(part, (key) => expect(hasKeys(filter, [key])).toBe(true));
    }),
    { numRuns: randomRuns(500) },
  );
});

const WORDS = [
  'tea',
  'Teapot',
  'green tea',
  'Zürich',
  'Straße',
  '東京タワー',
  'from:zoe',
  'www.example.com',
  '+49 30 1234567',
];
const TERMS = [
  'tea',
  'teapot',
  '"green tea"',
  'zurich',
  'strasse',
  '京',
  'タワー',
  'hut',
  'lake',
  'z',
  'nowhere',
];
const FILTERS = ['from:ann', 'from:bob', 'from:zoe', 'has:file', 'has:link'];

// The padding fills slabs, so that the lines of one message are sometimes in two.
const text = fc
  .tuple(fc.subarray(WORDS, { maxLength: 2 }), fc.constantFrom(1, 1, 2_500))
  .map(([words, padding]) => `${words.join(' ')} ${'-'.repeat(padding)}`.trim());
const step = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      by: fc.constantFrom('ann', 'bob'),
      to: fc.constantFrom('#hall', 'ann', 'bob'),
      text,
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ text, files: fc.array(fc.constantFrom('hut.png', 'lake.png'), { maxLength: 4 }) }),
  },
  { weight: 2, arbitrary: fc.record({ change: fc.constantFrom('edit', 'erase'), pick: fc.nat(), text }) },
  { weight: 1, arbitrary: fc.constantFrom('prepare', 'block|ann', 'unblock|ann') },
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** The rules may refuse a step. */
function play(chat: FileChat, it: Step): void {
  if (it === 'prepare') chat.disk.idle(chat.chat.machine);
  else if (typeof it === 'string')
    chat.do('bob', parseLine(it, { maxPatternLength: 100 }).request as CommandBody);
  else if ('files' in it) chat.post(it.text, it.files);
  else if ('to' in it) chat.do(it.by, { kind: 'send', to: it.to, text: it.text, wallTimeMs: 0 });
  else {
    const message = messageId(1 + (it.pick % chat.views.last));
    chat.do('ann', { kind: it.change, message, text: it.text });
  }
}

/** The results that bob should get, newest first. */
function byScan(chat: FileChat, typed: string, verb: string, within: string): readonly number[] {
  const { words, from, hasFile } = searchTerms(typed.replace('has:link', ''));
  const needed = [...words.toSorted((a, b) => b.length - a.length), ...(hasFile ? [HAS_FILE] : [])];

  const messages = (within === '' ? ['#hall', 'ann', 'bob'] : [within]).flatMap((name) =>
    wholeMessages(
      chat.history('bob', name).map((it) => ({ ...it, isContinued: !!(it.flags! & FLAG.continued) })),
    ),
  );
  const results = messages.filter(hasText).flatMap((message) => {
    const parts = partsOf(message);
    const has = (word: string): boolean => parts.some((it) => searchableText(it.text).includes(word));
    const isByAuthor =
      from.length === 0 || from.includes(message.from) || (from.includes('zoe') && has('from:zoe'));
    const passesLink = !typed.includes('has:link') || parts.some((it) => containsLink(it.text));
    if (!needed.every(has) || !isByAuthor || !passesLink) return [];
    return parts.find((it) => searchableText(it.text).includes(needed[0] ?? ''))!;
  });

  results.sort((a, b) => (verb === 'find' ? b.wallTimeMs - a.wallTimeMs : 0) || b.id - a.id);
  return results.map(({ id }) => id);
}

function bySearch(
  chat: FileChat,
  typed: string,
  verb: string,
  { within = '', onPause = (): unknown => null } = {},
): readonly number[] {
  const ids: number[] = [];
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const { lines, end = '' } = chat.query('bob', `${verb}|${typed}|${within}|${cursor}`, { onPause });
    ids.push(...lines.map((it) => parseInt(it)));
    cursor = end.split('|')[1];
  }
  return ids;
}

it('a search finds exactly what a plain scan finds, in the same order', async () => {
  const query = fc
    .tuple(fc.subarray(TERMS, { maxLength: 2 }), fc.subarray(FILTERS, { maxLength: 2 }))
    .map((parts) => parts.flat().join(' ') || 'tea');
  const sizes = fc.record({
    foundLines: fc.constantFrom(1, 3, 50),
    searchedBytes: fc.constantFrom(1, 20_000, 2 ** 28),
    unfilteredBytes: fc.constantFrom(0, 0, 2 ** 24),
    directLines: fc.constantFrom(0, 1_000),
    turn: fc.constantFrom(8, 4_096),
  });
  const steps = fc.array(step, { maxLength: 60, size: 'max' });

  let results = 0;
  await fc.assert(
    fc.property(
      steps,
      steps,
      fc.array(fc.tuple(query, fc.constantFrom('', '', '#hall', 'ann')), { minLength: 8 }),
      sizes,
      (early, later, queries, small) => {
        const chat = new FileChat();
        chat.type('ann', '3|bob|hello');
        for (const it of early) play(chat, it);
        chat.restartWith('the history file');
        for (const it of later) play(chat, it);
        Object.assign(budgets, small);

        for (const [typed, within] of queries)
          for (const verb of typed.includes('has:link')
            ? (['find'] as const)
            : (['search', 'find'] as const)) {
            const expected = byScan(chat, typed, verb, within);
            expect(bySearch(chat, typed, verb, { within }), `${verb}|${typed}`).toEqual(expected);
            results += expected.length;
          }
      },
    ),
    { numRuns: randomRuns(100) },
  );
  expect(results).toBeGreaterThan(100);
});

it('finds a message that an edit moves to another slab during the search', () => {
  const chat = new FileChat();
  const id = chat.post('green tea', []);
  chat.pad().pad().restartWith('the history file');

  const edit = () => chat.do('ann', { kind: 'edit', message: messageId(id), text: 'black tea' });
  expect(bySearch(chat, 'tea', 'find', { onPause: edit })).toEqual([id]);
});

it('reads few slabs for a rare word, an author or a file', () => {
  const chat = new FileChat();
  const id = chat.post('xylophone', ['hut.png']);
  for (let at = 0; at < 50; at += 1) chat.pad();
  chat.restartWith('the history file');
  budgets.unfilteredBytes = 0;

  let reads = 0;
  chat.disk.raw.misread = () => ((reads += 1), null);
  for (const typed of ['xylophone', 'xyl', '---------- xylophone', 'from:ann', 'has:file'])
    expect(bySearch(chat, typed, 'find')).toEqual(typed.startsWith('-') ? [] : [id]);
  expect(reads).toBeLessThan(15);
});

it("costs a user with few lines, or only recent ones, nothing for other people's history", () => {
  const stepsAfter = (pads: number, ownLines: number): number => {
    const chat = new FileChat();
    chat.type('bob', 'leave|#hall');
    chat.repeat('ann', 20 * pads, `3|#hall|tea ${'-'.repeat(500)}`);
    for (let room = 0; room < 12; room += 1) {
      chat.type('bob', `create|#own${room}`);
      chat.repeat('bob', ownLines, `3|#own${room}|cake`);
    }
    return chat.restartWith('the history file').query('bob', 'find|tea').steps;
  };

  for (const ownLines of [1, 100]) expect(stepsAfter(50, ownLines)).toBeLessThan(stepsAfter(1, ownLines) + 5);
});
