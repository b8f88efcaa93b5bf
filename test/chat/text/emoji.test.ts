/*
 * `normalizeEmoji` returns the canonical form of a single emoji, or undefined for any other text. Keyboards
 * differ in whether they add the invisible variation selectors U+FE0E and U+FE0F. `gemoji` lists all emoji.
 */

import { gemoji } from 'gemoji';
import { expect, it } from 'vitest';
import { countOnlyEmoji, normalizeEmoji } from '../../../src/chat/text/letters.ts';

it.each([
  '👍',
  '👍🏽',
  '❤️',
  '🇩🇪',
  '🏴\u{e0067}\u{e0062}\u{e0065}\u{e006e}\u{e0067}\u{e007f}',
  '1️⃣',
  '👨‍👩‍👧‍👦',
  '👩🏽‍❤️‍💋‍👨🏽',
  '🏳️‍🌈',
])('normalizeEmoji accepts %s', (emoji) => {
  expect(normalizeEmoji(emoji)).toBe(emoji);
});

it('normalizeEmoji normalizes variation selectors', () => {
  expect(normalizeEmoji('❤')).toBe('❤️');
  expect(normalizeEmoji('❤\u{fe0e}')).toBe('❤️');
  expect(normalizeEmoji('👍️')).toBe('👍');
  expect(normalizeEmoji('✌️🏽')).toBe('✌🏽');
  expect(normalizeEmoji('1\u{20e3}')).toBe('1️⃣');
});

it('normalizeEmoji gives the same form for every emoji, with or without variation selectors', () => {
  for (const { emoji } of gemoji) {
    expect(normalizeEmoji(emoji)).toBe(emoji);
    expect(normalizeEmoji(emoji.replaceAll('\u{fe0f}', ''))).toBe(emoji);
    expect(normalizeEmoji(emoji.replace('\u{fe0f}', ''))).toBe(emoji);
  }
});

it('countOnlyEmoji counts emoji up to the limit, and returns 0 for any other text', () => {
  expect(['🎉', '🎉❤👩‍🚀', '🇩🇪🏴󠁧󠁢󠁳󠁣󠁴󠁿'].map((text) => countOnlyEmoji(text, 3))).toEqual([1, 3, 2]);
  expect(['', 'a', '🎉a', '🎉🎉🎉🎉', '1'].map((text) => countOnlyEmoji(text, 3))).toEqual([0, 0, 0, 0, 0]);
});

it.each(['', 'a', '1', '#', '👍👍', '👍 ', 'ok👍', '👍|', ':+1:', '\u{200d}', '\u{fe0f}', '👩‍'.repeat(9)])(
  'normalizeEmoji rejects "%s"',
  (typed) => {
    expect(normalizeEmoji(typed)).toBeUndefined();
  },
);

it.each([
  ['\u261d\u{1f3fe}\ufe0f', '\u261d\u{1f3fe}'],
  ['\u{1f9d1}\u{1f3fe}\ufe0f\u200d\u{1f680}\ufe0f', '\u{1f9d1}\u{1f3fe}\u200d\u{1f680}'],
  ['\u{1f1e9}\u{1f1ea}\ufe0f', '\u{1f1e9}\u{1f1ea}'],
  ['1\u20e3\ufe0f', '1\ufe0f\u20e3'],
])('normalizeEmoji ignores a stray variation selector in %s', (typed, emoji) => {
  expect(normalizeEmoji(typed)).toBe(emoji);
});
