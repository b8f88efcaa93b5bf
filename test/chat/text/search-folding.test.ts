/* Searches compare folded texts, which ignore case, accents and typographic variants. */

import { describe, expect, it } from 'vitest';
import { foldForSearch, searchableText } from '../../../src/chat/text/search-terms.ts';

describe('foldForSearch', () => {
  it.each([
    ['Café', 'cafe\u{301}'],
    ['Café', 'CAFE'],
    ['ＡＢＣ１', 'abc1'],
    ['Straße', 'STRASSE'],
    ['GROẞ', 'groß'],
    ['ΟΔΟΣ', 'οδός'],
    ['ﬁn', 'FIN'],
    ['ﾊﾟﾘ', 'パリ'],
    ['か\u{3099}', 'が'],
    ['İstanbul', 'istanbul'],
    ['ещё', 'ЕЩЕ'],
    ['مُحَمَّد', 'محمد'],
    ['\u{1112}\u{1161}\u{11ab}', '한'],
    ['soft\u{ad}hyphen', 'softhyphen'],
    ['don’t', "don't"],
    ['«Hi» – “Hi”', '"Hi" - "Hi"'],
    ['Łódź', 'lodz'],
    ['Ærø', 'aero'],
    ['كي', 'کی'],
  ])('treats %s and %s as equal', (one, other) => {
    expect(foldForSearch(one)).toBe(foldForSearch(other));
  });

  it.each([
    ['か', 'が'],
    ['가', '각'],
    ['क', 'कि'],
    ['น', 'นี'],
  ])('keeps %s distinct from %s', (one, other) => {
    expect(foldForSearch(one)).not.toBe(foldForSearch(other));
  });
});

it.each([
  ['/files/1/M%C3%A4rz%202.pdf?bytes=1', 'März 2.pdf'],
  ['/files/1/M%C3%A4rz%202.pdf?bytes=1', 'm%c3%a4rz'],
  ['https://de.wikipedia.org/wiki/M%C3%BCnchen', 'München'],
  ['100% of %E0%A4%A and %zz', '%zz'],
])('searchableText makes %s match the query %s', (text, query) => {
  expect(searchableText(text)).toContain(foldForSearch(query));
});
