/*
 * Finds where a text can be cut with the least harm, and what closes and reopens the code that is cut there.
 * `split-text.ts` makes the parts.
 */

import { codeIn, type Code } from './code-spans.ts';
import { webAddressAt, type Span } from './links.ts';
import { HERE, splitProse, type Mention } from './mentions.ts';

/** A place between two parts. */
export interface Cut {
  /** Where the first part ends in the text. */
  readonly end: number;
  /** Where the next part begins. A line break at the cut belongs to neither, nor does a space in prose. */
  readonly next: number;
  /** What is added to the end of the first part and to the start of the next, such as a fence for each. */
  readonly closing: string;
  readonly opening: string;
}

/** How far a cut moves back to find a line break or a space, at most. */
const MAX_SEARCH = 2_000;
/** A fence and its language are repeated in each part only up to this length. No real one is longer. */
const MAX_OPENING = 100;
/** The indentation of a fence, which may follow a list marker. */
const INDENT = /^ {0,12}(?:(?:[-*•]|\d{1,9}[.)]) {1,12})?$/;
/** Matches what belongs to the character before it: the second half of a pair, an accent, or a joiner. */
const CONTINUES_CHARACTER = /^(?:[\udc00-\udfff]|\p{M}|\p{Emoji_Modifier}|\u200d)/u;

export class CutPoints {
  readonly #text: string;
  readonly #codes: readonly Code[];
  /** Has a 1 at each offset where a cut would break something. */
  readonly #isInside: Uint8Array;

  /**
   * @param mentions those of the text.
   * @param maxWhole the greatest length of a link or of inline code that is kept in one piece.
   */
  constructor(text: string, mentions: readonly Mention[], maxWhole: number) {
    this.#text = text;
    this.#codes = codeIn(text);
    this.#isInside = new Uint8Array(text.length + 1);

    const inlineCode = this.#codes.filter(({ kind }) => kind === 'code');
    const edges = this.#codes.flatMap((code) => edgesOf(text, code));
    const unbreakable = [...inlineCode, ...edges, ...linksIn(text), ...mentionRanges(text, mentions)];
    for (const { start, end } of unbreakable)
      if (end - start <= maxWhole) this.#isInside.fill(1, start + 1, end);
  }

  /**
   * Returns the best cut after `from`, and at `limit` at the latest. That is at a line break near the limit,
   * or else at a space near it, or else as late as possible.
   */
  best(from: number, limit: number): Cut {
    const quarterOfPart = Math.floor((limit - from) / 4);
    const earliest = limit - Math.min(MAX_SEARCH, quarterOfPart);
    for (const separator of ['\n', ' '])
      for (let at = limit; at > earliest; at -= 1)
        if (this.#text[at] === separator && this.#isHarmless(at)) return cutAt(this.#text, this.#codes, at);

    let at = limit;
    while (at > from && !this.#isHarmless(at)) at -= 1;
    return cutAt(this.#text, this.#codes, at > from ? at : limit);
  }

  #isHarmless(at: number): boolean {
    if (this.#isInside[at] === 1) return false;
    const text = this.#text;
    if (text[at] === '\n') return true;

    // A backtick at the cut would merge with a fence that is added there.
    const touchesBacktick = text[at - 1] === '`' || text[at] === '`';
    if (touchesBacktick) return false;

    const followsJoiner = text[at - 1] === '\u200d';
    return !followsJoiner && !CONTINUES_CHARACTER.test(text.slice(at, at + 2));
  }
}

/** Describes the cut at an offset. @param codes the code in the text. */
export function cutAt(text: string, codes: readonly Code[], at: number): Cut {
  const isLineEnd = text[at] === '\n';
  const code = codes.find(({ start, end }) => start < at && at < end);
  const fence = code === undefined ? '' : fenceOf(text, code);
  const language = code?.language ?? '';

  // A line that is cut continues in its quote.
  const quote = !isLineEnd && text.startsWith('> ', lineStart(text, at)) ? '> ' : '';

  // In prose, a line break or a space at the cut is dropped.
  if (code === undefined || fence.length + language.length > MAX_OPENING) {
    const isAtSeparator = isLineEnd || text[at] === ' ';
    return { end: at, next: isAtSeparator ? at + 1 : at, closing: '', opening: quote };
  }

  // Inline code is closed and reopened with its backticks.
  if (code.kind === 'code') return { end: at, next: at, closing: fence, opening: quote + fence };

  // A block is reopened on a line of its own, with its language.
  const margin = marginOf(text, code);
  const opening = `${margin}${fence}${language}\n`;
  return isLineEnd
    ? { end: at, next: at + 1, closing: `\n${margin}${fence}`, opening }
    : { end: at, next: at, closing: fence, opening: opening + margin };
}

const lineStart = (text: string, at: number): number => (at === 0 ? 0 : text.lastIndexOf('\n', at - 1) + 1);

function fenceOf(text: string, { start }: Code): string {
  let end = start;
  while (text[end] === '`') end += 1;
  return text.slice(start, end);
}

/** What each line of a block begins with, because the block is in a quote or a list. */
function marginOf(text: string, { start }: Code): string {
  const before = text.slice(lineStart(text, start), start);
  if (before.startsWith('> ')) return '> ';
  return INDENT.test(before) ? ' '.repeat(before.length) : '';
}

/** The two fences, each with the nearest character of the code. A cut there would leave empty code. */
function edgesOf(text: string, code: Code): readonly Span[] {
  const { length } = fenceOf(text, code);
  const isPadding = (at: number): boolean => /[\s>]/.test(text.charAt(at));

  let first = code.start + length + (code.language?.length ?? 0);
  while (isPadding(first)) first += 1;
  let last = code.end - length - 1;
  while (isPadding(last)) last -= 1;

  return [
    { start: code.start, end: first + 1 },
    { start: last, end: code.end },
  ];
}

/** The ranges of URLs, and of links such as `[words](URL)`. */
function linksIn(text: string): readonly Span[] {
  if (!/:\/\/|www\./i.test(text)) return [];
  const links: Span[] = [];

  // The parts at odd indexes are code and URLs.
  let offset = 0;
  for (const [index, part] of splitProse(text).entries()) {
    if (index % 2 === 1 && !part.startsWith('`')) links.push({ start: offset, end: offset + part.length });
    offset += part.length;
  }

  // Pair the square brackets within each line. A pair is a link if `(URL)` follows.
  let openBrackets: number[] = [];
  for (const { index, 0: sign } of text.matchAll(/[[\]\n]/g)) {
    if (sign === '\n') openBrackets = [];
    if (sign === '[') openBrackets.push(index);
    if (sign !== ']') continue;

    const start = openBrackets.pop();
    const address = text.startsWith('(http', index + 1) ? webAddressAt(text, index + 2) : null;
    if (start !== undefined && address !== null) links.push({ start, end: address.endInBrackets + 1 });
  }
  return links;
}

/** `@all (here)` counts as one mention, because its first word alone would also send email. */
const mentionRanges = (text: string, mentions: readonly Mention[]): readonly Span[] =>
  mentions.map(({ start, typed }) => ({
    start,
    end: start + (text.startsWith(HERE, start) ? HERE : `@${typed}`).length,
  }));
