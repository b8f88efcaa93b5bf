import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { foldForSearch, foldWithOffsets } from '../../../../src/chat/text/search-terms.ts';
import { excerptOf } from '../../../../src/web/chat/navigation/search-excerpt.ts';

/** Letters whose folding is longer or shorter than they are, or depends on their neighbors. */
const LETTERS = [
  'a',
  ' ',
  'ß',
  'œ',
  '…',
  '❤️',
  '⚠️',
  'é',
  'e\u0301',
  'İ',
  'Σ',
  'ﬁ',
  '\u00ad',
  '日',
  '한',
  '\u1112\u1161',
  'ｶﾞ',
  '👩‍💻',
];
const anyText = fc
  .array(fc.constantFrom(...LETTERS), { maxLength: 200, size: 'max' })
  .map((it) => it.join(''));

const marked = (shown: string, query: string, source = shown): string =>
  excerptOf(shown, source, query)
    .map(({ text, isHit }) => (isHit ? `[${text}]` : text))
    .join('');

it('folding letter by letter gives the text that a node searches', async () => {
  await fc.assert(fc.property(anyText, (text) => foldWithOffsets(text).folded === foldForSearch(text)));
});

it('a result shows its hit near the start, and marks exactly that, whatever letters surround it', async () => {
  await fc.assert(
    fc.property(anyText, anyText, (before, after) => {
      const [start = '', end] = marked(`${before}Grüße!${after}`, 'grusse').split('[Grüße]');
      expect(end).toBe(`!${after}`);
      expect(before.endsWith(start.replace(/^… /, ''))).toBe(true);
      expect(start.length).toBeLessThanOrEqual(62);
    }),
  );
});

it('marks a letter once, even if it holds two hits', () => {
  expect(marked('Maß', 's')).toBe('Ma[ß]');
});

it("shows the message as it was written if the hit is in a link's address", () => {
  expect(marked('menu', 'cafe', '[menu](https://cafe.example)')).toBe('[menu](https://[cafe].example)');
  expect(marked('https://a.example/M%C3%A4rz', 'märz')).toBe('https://a.example/[März]');
  expect(marked('menu', 'from:ann', '**menu**')).toBe('menu');
});

it('marks what a node searches as text, also if it looks like a filter', () => {
  expect(marked('green tea after:lunch', '"green  tea" after:lunch from:ann has:link')).toBe(
    '[green tea] [after:lunch]',
  );
});

it('shows that a late hit is quoted or struck, although the opening sign is cut off', () => {
  const words = 'word '.repeat(20);
  expect(marked(`“~~${words}ship it~~”`, 'ship')).toMatch(/^… “~~word .*\[ship\] it~~”$/);
  expect(marked(`“a” ~~b~~ ${words}ship it`, 'ship')).toMatch(/^… word /);
});
