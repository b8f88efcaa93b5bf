/*
 * Marks text as literal, so that it is read neither as markup nor as a mention. With `¤` for the mark,
 * `@¤ann` mentions nobody, and `¤*a*` is shown with its stars.
 *
 * The mark is U+034F COMBINING GRAPHEME JOINER. It is invisible, and search ignores it. Yet the parsers take
 * it for a part of a word, in which no markup begins, and it is no character of a name. So it needs no rule
 * of its own, and works with older pages and nodes. docs/reference/protocol.md lists its places.
 */

import { mentionsIn, type Mention } from './mentions.ts';

export const LITERAL_MARK = '\u034f';

/** Removes the literal marks. One before an accent stays, because that is its usual purpose in Unicode. */
export const withoutLiteralMarks = (text: string): string => text.replaceAll(/\u034f(?!\p{M})/gu, '');

/** Inserts a mark at each of these ascending offsets. */
export const withLiteralMarks = (text: string, offsets: readonly number[]): string =>
  [0, ...offsets].map((from, index) => text.slice(from, offsets[index])).join(LITERAL_MARK);

/** Matches a name that is also the start of a URL. */
const URL_AS_NAME = /^(?:www\.|https?$)/i;
const URL_REST = /[^\s`]*/y;

/** Turns each mention that is not meant as one into text. */
export function withoutStrayMentions(text: string, isMeant: (mention: Mention) => boolean): string {
  const offsets: number[] = [];
  let markedTo = 0;

  for (const mention of mentionsIn(text)) {
    if (mention.start < markedTo || isMeant(mention)) continue;

    // Usually only this `@` needs a mark. But in `@www.example.com/?@ann`, that mark makes the URL plain
    // text, which turns `@ann` into a mention. So each `@` up to the end of such a URL gets one.
    URL_REST.lastIndex = mention.start;
    const textToMark = URL_AS_NAME.test(mention.name) ? (URL_REST.exec(text)?.[0] ?? '') : '@';
    for (const { index } of textToMark.matchAll(/@/g)) offsets.push(mention.start + index + 1);
    markedTo = mention.start + textToMark.length;
  }
  return withLiteralMarks(text, offsets);
}
