/*
 * Splits a text that is too long for one message, or truncates it. Each part reads as it did in the whole
 * text: code that is cut is closed and reopened, a table repeats its header, and no cut creates a mention.
 */

import { codeIn } from './code-spans.ts';
import { cutAt, CutPoints, type Cut } from './cut-points.ts';
import { LITERAL_MARK, withoutStrayMentions } from './literal-mark.ts';
import { mentionsIn } from './mentions.ts';
import { TableCuts } from './table-cuts.ts';

/** The longest part, in bytes of UTF-8. It leaves space for the other fields of a message. */
export const MAX_PART_BYTES = 8_000;

/** Shows where a text was shortened. */
export const ELLIPSIS = '…';
/** How far `truncateText` reads beyond its limit, to see the end of a link or a name there. */
const LOOKAHEAD = 2_000;
/** Matches what is markup at the start of a message, but was none in the middle of a line. */
const MARKUP_AT_START = /^(?:#{1,6}|>|\/me) /;

/** Returns the length of a text's longest prefix of at most `size` units. It splits no character. */
type Fit = (text: string, size: number) => number;

const encoder = new TextEncoder();

/** `encodeInto` stops when the buffer is full, and reports how much of the text it has read. */
const fitBytes: Fit = (text, size) => encoder.encodeInto(text.slice(0, size + 1), new Uint8Array(size)).read;

const fitCharacters: Fit = (text, size) => {
  let length = 0;
  for (let count = 0; count < size && length < text.length; count += 1)
    length += (text.codePointAt(length) ?? 0) > 0xffff ? 2 : 1;
  return length;
};

/**
 * Splits a text into parts of at most `maxBytes`. A text that fits is the only part, even if it is empty.
 * @param maxParts if whole rows and repeated headers need more parts than this, tables are cut like prose.
 */
export function splitText(text: string, maxBytes = MAX_PART_BYTES, maxParts = Infinity): readonly string[] {
  if (fitBytes(text, maxBytes) === text.length) return [text];

  // A long run of white space can fill a part, which could not be posted.
  const split = (tables?: TableCuts): readonly string[] =>
    [...new Splitter(text, maxBytes, fitBytes, tables).parts()].filter((part) => part.trim() !== '');
  if (!text.includes('|')) return split();

  const parts = split(new TableCuts(text, maxBytes / 4));
  return parts.length <= maxParts ? parts : split();
}

/** Truncates a text to `maxCharacters` code points. If it is cut, the last one is an ellipsis. */
export function truncateText(text: string, maxCharacters: number): string {
  if (text.length <= maxCharacters) return text;
  const limit = fitCharacters(text, maxCharacters);
  if (limit === text.length) return text;

  const beginning = closedPrefix(text, Math.min(text.length, limit + LOOKAHEAD));
  const [first = ''] = new Splitter(beginning, maxCharacters - ELLIPSIS.length, fitCharacters).parts();
  return first + ELLIPSIS;
}

/**
 * Like `truncateText`, but several times faster, because it looks only for code. It may cut a link, and a
 * closing fence may exceed the limit. It is for a text that is yet to be converted.
 */
export function truncateRoughly(text: string, maxCharacters: number): string {
  if (text.length <= maxCharacters || fitCharacters(text, maxCharacters) === text.length) return text;

  // Cut at a line or a word in the last quarter, or at least not within a name, as in `@allison`.
  const limit = fitCharacters(text, maxCharacters - ELLIPSIS.length);
  const boundaries = ['\n', ' ', '@'].map((sign) => text.lastIndexOf(sign, limit));
  const end = boundaries.find((at) => at > 0.75 * limit) ?? limit;
  return closedPrefix(text, end) + ELLIPSIS;
}

/** Returns about `length` units of a text, and the fence that closes the code which is open there. */
function closedPrefix(text: string, length: number): string {
  let end = length;
  while (text[end] === '`') end += 1;
  const prefix = text.slice(0, end);

  // A fence opens code only if a later one closes it. The rest of the text may be long, so an outline is
  // parsed instead, which has the prefix and each distinct run of backticks that follows.
  const fences = new Set(text.slice(end).match(/`+/g));
  const outline = [prefix, ...fences].join(' ');
  const { closing } = cutAt(text, codeIn(outline), end);

  // A fence would merge with a backtick before it.
  const needsSpace = prefix.endsWith('`') && closing.startsWith('`');
  return needsSpace ? `${prefix} ${closing}` : prefix + closing;
}

class Splitter {
  readonly #text: string;
  readonly #maxSize: number;
  readonly #fit: Fit;
  readonly #cuts: CutPoints;
  readonly #tables: TableCuts | undefined;
  /** The names that the whole text mentions, by their offsets. */
  readonly #mentions: ReadonlyMap<number, string>;

  constructor(text: string, maxSize: number, fit: Fit, tables?: TableCuts) {
    this.#text = text;
    this.#maxSize = maxSize;
    this.#fit = fit;
    this.#tables = tables;

    const mentions = mentionsIn(text);
    this.#cuts = new CutPoints(text, mentions, maxSize / 2);
    this.#mentions = new Map(mentions.map(({ start, name }) => [start, name]));
  }

  *parts(): Generator<string, void> {
    let previous: Cut = { end: 0, next: 0, closing: '', opening: '' };
    while (previous.next < this.#text.length) {
      const { part, cut } = this.#partAfter(previous);
      yield part;
      previous = cut;
    }
  }

  /** Returns the longest part that fits, and the cut at its end. */
  #partAfter(previous: Cut): { readonly part: string; readonly cut: Cut } {
    const from = previous.next;
    const rest = this.#text.slice(from);

    // Fences and literal marks are added to the part. If it is then too long, more space is reserved for
    // them. The reserve at least doubles, so there are few rounds.
    for (let reserve = previous.opening.length; ;) {
      const size = Math.max(this.#maxSize - reserve, Math.ceil(this.#maxSize / 4));
      const limit = from + this.#fit(rest, size);
      const isLast = limit === this.#text.length;
      const cut = isLast ? { end: limit, next: limit, closing: '', opening: '' } : this.#bestCut(from, limit);

      const part = this.#partBetween(previous, cut);
      const excess = part.length - this.#fit(part, this.#maxSize);
      if (excess === 0 || reserve >= this.#maxSize) return { part, cut };
      reserve = 2 * reserve + excess;
    }
  }

  #bestCut(from: number, limit: number): Cut {
    const cut = this.#cuts.best(from, limit);
    return this.#tables?.adjust(cut, from) ?? cut;
  }

  #partBetween(previous: Cut, cut: Cut): string {
    const from = previous.next;
    const words = this.#text.slice(from, cut.end);

    // A part that begins in the middle of a line must not turn into a heading or a quote. `LITERAL_MARK` is
    // an invisible character that prevents this.
    const continuesProse = from > 0 && this.#text[from - 1] !== '\n' && !previous.opening.includes('`');
    const opening = previous.opening + (continuesProse && MARKUP_AT_START.test(words) ? LITERAL_MARK : '');

    // A cut within `name@all` or `@allison`, for example, would mention everyone. So only the mentions that
    // the whole text has at the same place stay in effect.
    return withoutStrayMentions(
      opening + words + cut.closing,
      ({ start, name }) => this.#mentions.get(from + start - opening.length) === name,
    );
  }
}
