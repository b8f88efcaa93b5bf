/*
 * Chooses the part of a message that a search result shows, and finds the hits in it. Hits are found in the
 * folded text, which ignores case and accents: `Straße` folds to `strasse`.
 */

import {
  foldForSearch,
  foldWithOffsets,
  searchTerms,
  takeLinkFilter,
  withPercentsDecoded,
} from '../../../chat/text/search-terms.ts';

const REGEX_SPECIALS = /[\\^$.*+?()[\]{}|]/g;
/** Few lines are shown, so a text with its first hit beyond this offset starts shortly before that. */
const MAX_HIT_OFFSET = 60;
/** The characters that are then shown before the hit. */
const LEAD_WITH_SPACES = 30;
const LEAD_WITHOUT_SPACES = 15;

export interface ExcerptPart {
  readonly text: string;
  readonly isHit: boolean;
}

/**
 * Splits a message into its hits and the text between them.
 * @param shown the message as plain text.
 * @param source the message as it was written. It is used if only it has a hit, as in a link's address.
 * @param query the words and filters that the node has got.
 */
export function excerptOf(shown: string, source: string, query: string): readonly ExcerptPart[] {
  const pattern = termsPattern(query);
  const hasHit = (it: string): boolean => pattern !== null && foldForSearch(it).search(pattern) !== -1;
  const text = [shown, source, withPercentsDecoded(source)].find(hasHit);
  if (pattern === null || text === undefined) return [{ text: shown, isHit: false }];

  // `starts` and `ends` map an offset in the folded text back to its letter in `text`.
  const { folded, starts, ends } = foldWithOffsets(text);
  let at = excerptStart(text, starts[folded.search(pattern)] ?? 0);
  const parts: ExcerptPart[] = at > 0 ? [{ text: `… ${openSigns(text.slice(0, at))}`, isHit: false }] : [];

  for (const { 0: hit, index } of folded.matchAll(pattern)) {
    // Two hits can lie in one letter, such as `s` and `s` in `ß`.
    const start = Math.max(at, starts[index] ?? at);
    const end = ends[index + hit.length - 1] ?? start;
    parts.push({ text: text.slice(at, start), isHit: false }, { text: text.slice(start, end), isHit: true });
    at = end;
  }
  return [...parts, { text: text.slice(at), isHit: false }].filter((part) => part.text !== '');
}

/** Returns the `“` of a quote and the `~~` of struck text, if the skipped text leaves them open. */
function openSigns(skipped: string): string {
  // In German, as in `„so“`, the same sign closes a quote.
  const isQuoted = skipped.lastIndexOf('“') > skipped.lastIndexOf('”') && !skipped.includes('„');
  const isStruck = (skipped.match(/(?<!~)~~(?!~)/g)?.length ?? 0) % 2 === 1;
  return `${isQuoted ? '“' : ''}${isStruck ? '~~' : ''}`;
}

/** A pattern that matches any word or phrase of the query, in folded text. Null if it has none. */
function termsPattern(query: string): RegExp | null {
  const { words } = searchTerms(takeLinkFilter(query).otherTerms);
  if (words.length === 0) return null;

  const escaped = words.map((word) => word.replaceAll(REGEX_SPECIALS, '\\$&'));
  return new RegExp(escaped.join('|'), 'g');
}

/** The offset from which a text is shown. For a late hit, it is the start of a word shortly before. */
function excerptStart(text: string, firstHit: number): number {
  if (firstHit <= MAX_HIT_OFFSET) return 0;

  const wordStart = text.lastIndexOf(' ', firstHit - LEAD_WITH_SPACES) + 1;
  if (firstHit - wordStart <= MAX_HIT_OFFSET) return wordStart;

  // Japanese and long addresses have no spaces. Cutting by code points keeps an emoji's two halves together.
  const before = Array.from(text.slice(firstHit - MAX_HIT_OFFSET, firstHit)).slice(-LEAD_WITHOUT_SPACES);
  return firstHit - before.join('').length;
}
