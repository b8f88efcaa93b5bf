/*
 * Normalizes ("folds") texts for search, so that case and accents do not matter, and parses search queries
 * with their filters and dates.
 */

import { parseAllFiles } from './file-address.ts';

/**
 * Matches a run of combining marks, and captures the first 30. That is the limit of Unicode's stream-safe
 * format, and more than any language needs. It matches short runs too, so that none is scanned twice.
 */
const MARKS = /(\p{M}{1,30})\p{M}*/gu;

/**
 * Keeps at most 30 combining marks per letter, so that normalization takes linear time. Normalization sorts
 * each letter's marks, which is quadratic in their number.
 */
export const limitCombiningMarks = (text: string): string => text.replaceAll(MARKS, '$1');

/**
 * Matches texts that need no normalization besides lower case, which is most texts. The ranges are ASCII, the
 * Russian letters except й and ё, hiragana, katakana, the common Chinese characters, and Korean syllables.
 */
const PLAIN = /^[\0-\x7fа-зик-я\u3041-\u3096\u30a1-\u30fa\u30fc\u4e00-\u9fff\uac00-\ud7a3]*$/;
/** Matches runs of the characters that `PLAIN` does not allow. */
const NOT_PLAIN = /[^\0-\x7fа-зик-я\u3041-\u3096\u30a1-\u30fa\u30fc\u4e00-\u9fff\uac00-\ud7a3]+/g;
/** Combining marks, which belong to the letter before them. */
const COMBINING = /[\p{M}\u1100-\u11ff\uff9e\uff9f]/u;
/**
 * Characters that search ignores: accents of Latin, Greek and Cyrillic letters, the points of Hebrew and
 * Arabic, and invisible characters such as joiners and soft hyphens. Marks of other scripts are kept, because
 * they change the letter.
 */
const IGNORED =
  /[\u0300-\u036f\u0591-\u05c7\u0610-\u061a\u064b-\u065f\u0670\u0640]|\p{Default_Ignorable_Code_Point}/gu;

/**
 * Variants that search treats as equal: quotation marks, dashes, Arabic letters in Persian, and letters that
 * Unicode does not decompose.
 */
const EQUIVALENTS: ReadonlyMap<string, string> = new Map(
  [
    ['‘’‚‛ʼ′', "'"],
    ['“”„‟″«»', '"'],
    ['‐‑‒–—−', '-'],
    ['يى', 'ی'],
    ['ك', 'ک'],
    ['ς', 'σ'],
    ['ł', 'l'],
    ['ø', 'o'],
    ['đð', 'd'],
    ['þ', 'th'],
    ['æ', 'ae'],
    ['œ', 'oe'],
  ].flatMap(([letters = '', to = '']) => Array.from(letters, (letter): [string, string] => [letter, to])),
);
const HAS_EQUIVALENT = /[‘’‚‛ʼ′“”„‟″«»‐‑‒–—−يىكςłøđðþæœ]/g;

/** A cache of folded pieces, because the same few letters recur. */
const foldCache = new Map<string, string>();
const MAX_CACHED = 4_096;
/** Longer pieces are rare. V8 would also store them as slices, which keep the whole text in memory. */
const LONGEST_CACHED = 12;

/** Normalizes a text for search, so that case, accents and Unicode composition do not matter. */
export function foldForSearch(text: string): string {
  const lower = text.toLowerCase();
  if (PLAIN.test(lower)) return lower;
  // Without combining marks, each run of other characters can be folded on its own, and so be cached.
  return COMBINING.test(lower) ? fold(lower) : lower.replace(NOT_PLAIN, foldCached);
}

function foldCached(part: string): string {
  if (part.length > LONGEST_CACHED) return fold(part);
  const cached = foldCache.get(part);
  if (cached !== undefined) return cached;
  if (foldCache.size >= MAX_CACHED) foldCache.clear();
  const result = fold(part);
  foldCache.set(part, result);
  return result;
}

/**
 * The full normalization. It converts to lower, upper and lower case again, which turns ß into ss and unifies
 * the sigmas.
 */
const fold = (text: string): string =>
  limitCombiningMarks(text)
    .normalize('NFKD')
    .replace(IGNORED, '')
    .toLowerCase()
    .toUpperCase()
    .toLowerCase()
    .replaceAll(HAS_EQUIVALENT, (letter) => EQUIVALENTS.get(letter) ?? letter)
    .normalize('NFC');

/** A letter with all that may compose with it: marks, Korean vowels and finals, and invisible characters. */
const LETTER = /.[\p{M}\p{Default_Ignorable_Code_Point}\u1160-\u11ff\u3131-\u318e\uff9e-\uffdc]*/gsu;

/** A folded text. The character at each of its offsets comes from `starts[offset]` up to `ends[offset]`. */
export interface FoldedText {
  readonly folded: string;
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

/** Like `foldForSearch`, but letter by letter, because folding changes lengths, as from `ß` to `ss`. */
export function foldWithOffsets(text: string): FoldedText {
  let folded = '';
  const starts: number[] = [];
  const ends: number[] = [];
  for (const { 0: letter, index } of text.matchAll(LETTER)) {
    folded += foldForSearch(letter);
    while (starts.length < folded.length) {
      starts.push(index);
      ends.push(index + letter.length);
    }
  }
  return { folded, starts, ends };
}

/** Percent-encoded bytes in a URL, as in `M%C3%A4rz`. */
const PERCENT_ENCODED = /(?:%[0-9a-f]{2})+/gi;

/** Stands for `has:file` in a searchable text. No typed word matches it, because those are in lower case. */
export const HAS_FILE = 'FILE';
/** Likewise for `has:link`, but only in a slab's search texts, because finding links is slow. */
export const HAS_LINK = 'LINK';

/**
 * Returns the folded text that a search scans, which has the caption and the names of files, but not their
 * addresses. If the caption has percent-encoding, as links do, a decoded copy is appended.
 */
export function searchableText(text: string): string {
  const { caption, files } = parseAllFiles(text);
  const decoded = withPercentsDecoded(caption);
  const words = foldForSearch(decoded === caption ? caption : `${caption}\n${decoded}`);
  return files.reduce((all, { name }) => `${all}\n${foldForSearch(name)}\n${HAS_FILE}`, words);
}

export const withPercentsDecoded = (text: string): string =>
  text.includes('%') ? text.replaceAll(PERCENT_ENCODED, percentDecode) : text;

function percentDecode(coded: string): string {
  try {
    return decodeURIComponent(coded);
  } catch {
    return coded;
  }
}

/** A parsed search query. */
export interface SearchTerms {
  /** Words and quoted phrases, as `foldForSearch` returns them. A message must have them all. */
  readonly words: readonly string[];
  /** The lower-case names after `from:`. A message from any of them matches. */
  readonly from: readonly string[];
  /** The time range. `sinceMs` is inclusive, and `untilMs` exclusive. */
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly hasFile: boolean;
}

/** A phrase in quotation marks. It is captured, so `split` returns the phrases at the odd indexes. */
const PHRASE = /(?<!\S)["“„«]([^"“„«”»]+)["“”»](?!\S)/;
const FROM = /^from:@?([\w.-]{1,32})$/i;
const DAY = /^(\d{4})-(\d{1,2})-(\d{1,2})$/;
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)?$/i;

/**
 * Parses a query such as `tea from:ann after:2026-03-01 before:2026-04-01 has:file`. Days are in UTC.
 * `after:` includes its day, and `before:` does not. A malformed filter is treated as a word.
 */
export function searchTerms(typed: string): SearchTerms {
  // The parts at odd indexes were in quotation marks. They are searched as they are, and hold no filters.
  const parts = typed.split(PHRASE);
  const phrases = parts.filter((_, at) => at % 2 === 1);
  const unquoted = parts.filter((_, at) => at % 2 === 0).join(' ');
  const words = new Set(phrases.map((phrase) => foldForSearch(phrase.trim().replaceAll(/\s+/g, ' '))));

  const from = new Set<string>();
  let sinceMs = 0;
  let untilMs = Infinity;
  let hasFile = false;
  for (const term of unquoted.split(/\s+/)) {
    const lower = term.toLowerCase();
    const [, name] = FROM.exec(term) ?? [];
    const after = lower.startsWith('after:') ? parseUtcTime(term.slice('after:'.length)) : null;
    const before = lower.startsWith('before:') ? parseUtcTime(term.slice('before:'.length)) : null;

    if (name !== undefined) from.add(name.toLowerCase());
    else if (after !== null) sinceMs = Math.max(sinceMs, after);
    else if (before !== null) untilMs = Math.min(untilMs, before);
    else if (lower === 'has:file') hasFile = true;
    else words.add(foldForSearch(term));
  }

  words.delete('');
  return { words: [...words], from: [...from], sinceMs, untilMs, hasFile };
}

/** Whether the terms have neither a word nor a filter. */
export const matchesEverything = ({ words, from, sinceMs, untilMs, hasFile }: SearchTerms): boolean =>
  words.length === 0 && from.length === 0 && sinceMs === 0 && untilMs === Infinity && !hasFile;

const LINK_FILTER = /(?<!\S)has:link(?!\S)/gi;

/**
 * Takes the filter `has:link` out of a query, unless it is quoted. It is not part of `searchTerms`, because
 * only the request `find` has this filter. The older `search` takes it for a word.
 */
export function takeLinkFilter(typed: string): { readonly hasLink: boolean; readonly otherTerms: string } {
  const parts = typed.split(PHRASE);
  const isPhrase = (at: number): boolean => at % 2 === 1;

  const hasLink = parts.some((part, at) => !isPhrase(at) && part.search(LINK_FILTER) !== -1);
  const others = parts.map((part, at) => (isPhrase(at) ? `"${part}"` : part.replaceAll(LINK_FILTER, '')));
  return { hasLink, otherTerms: others.join('') };
}

/** The latest time that a `Date` can hold. */
export const MAX_DATE_MS = 8.64e15;

/** This time in UTC, such as `2026-03-01T18:00:00.000Z`. Never throws. */
export const isoTime = (timeMs: number): string => new Date(Math.min(timeMs, MAX_DATE_MS)).toISOString();

/** Parses a UTC date, or a date and time, to milliseconds. Returns null if it is invalid. */
export function parseUtcTime(text: string): number | null {
  const [, year, month = '', day = ''] = DAY.exec(text) ?? [];
  if (year !== undefined) {
    const iso = `${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`;
    const ms = Date.parse(iso);
    // Reject days that do not exist, such as February 31.
    return Number.isNaN(ms) || !new Date(ms).toISOString().startsWith(iso) ? null : ms;
  }

  const [whole, offset] = TIME.exec(text) ?? [];
  if (whole === undefined) return null;
  const ms = Date.parse(offset === undefined ? `${whole}Z` : whole);
  return Number.isNaN(ms) ? null : ms;
}
