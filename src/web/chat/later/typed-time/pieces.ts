/*
 * Finds the pieces of a typed time, such as "on Friday" and "at 3pm". A language's table comes first, and
 * `chrono-node` reads the rest. The library's merging is not used, because it fills gaps with guesses.
 */

import { Chrono, casual, type ParsedResult } from 'chrono-node/en';
import { WEEKDAYS, type Weekday } from '../../../../chat/text/later.ts';

/** What some words say about a time. */
export interface Meaning {
  /** The end of a delay, such as "in 20 minutes". */
  readonly instant?: Date;
  readonly date?: Date;
  readonly weekday?: { readonly day: Weekday; readonly isNext: boolean };
  readonly repeat?: readonly Weekday[];
  /** `isExact` is false if the hour could also be twelve hours later. */
  readonly clock?: { readonly hour: number; readonly minute: number; readonly isExact: boolean };
  readonly part?: 'morning' | 'afternoon' | 'evening' | 'tonight';
}

export interface Piece {
  readonly start: number;
  readonly end: number;
  readonly meaning: Meaning;
}

/** A language. Its patterns match whole words, in any case, of a text without accents. */
export interface Grammar {
  readonly library: Chrono;
  /** What the library lacks or misreads, each with its meaning or with English for it. The first one wins. */
  readonly phrases: readonly (readonly [RegExp, Meaning | string])[];
  /** The days of the week, from Monday. */
  readonly weekdays: readonly RegExp[];
  /** The words around the name of a day, and which of them mean a repeat or "next". */
  readonly beforeWeekday: RegExp;
  readonly afterWeekday?: RegExp;
  readonly every: RegExp;
  readonly next: RegExp;
  /** The prepositions that the library leaves out of its matches. */
  readonly preposition: RegExp;
  /** Short names of days that are also ordinary words, as in "the sun deck". */
  readonly homonyms: RegExp;
  /** Names of days. A word that is one letter off is probably a typo. */
  readonly spellings: string;
  /** The earliest hour that means the morning without "am". People who say "at 3" mean either. */
  readonly firstPlainHour: number;
}

export const EVERY_DAY: Meaning = { repeat: WEEKDAYS };
export const WORKDAYS: Meaning = { repeat: WEEKDAYS.slice(0, 5) };

/** Matches a pattern as whole words. */
export const wholeWords = ({ source }: Pick<RegExp, 'source'>): RegExp =>
  new RegExp(String.raw`\b(?:${source})(?!\w)`, 'gi');

/** Drops accents, which people often omit. Every character keeps its position. */
export const withoutAccents = (text: string): string =>
  text.replaceAll(/[À-ÿ]/g, (letter) => letter.normalize('NFD').charAt(0));

/** Stands for a character that must not be read. No pattern of a time matches it. */
export const BLANK = '¤';
export const blank = (words: string): string => BLANK.repeat(words.length);

/** Returns the pieces of a text in their order. They do not overlap. */
export function piecesIn(text: string, grammar: Grammar, now: Date): readonly Piece[] {
  const plain = withoutAccents(text);
  const pieces: Piece[] = [];
  let unread = text;
  const add = (start: number, words: string, meaning: Meaning | null): void => {
    const end = start + words.length;
    if (meaning === null || pieces.some((it) => it.start < end && start < it.end)) return;
    pieces.push({ start, end, meaning });
    unread = unread.slice(0, start) + blank(words) + unread.slice(end);
  };

  for (const [pattern, meaning] of grammar.phrases)
    for (const match of plain.matchAll(wholeWords(pattern)))
      add(match.index, match[0], typeof meaning === 'string' ? readEnglish(meaning, match, now) : meaning);

  for (const { index, 0: words } of plain.matchAll(weekdayPattern(grammar)))
    add(index, words, readWeekdays(words, grammar));

  const endsInPreposition = new RegExp(String.raw`\b(?:${grammar.preposition.source}) $`, 'i');
  for (const result of parse(grammar.library, unread, now)) {
    // "5/6" is in May or in June, depending on the country. The tables have the forms that are clear.
    if (/\d\/\d|\d[.-]\d\d?[.-]\d{4}/.test(result.text)) continue;

    const [preposition = ''] = endsInPreposition.exec(withoutAccents(unread.slice(0, result.index))) ?? [];
    add(result.index - preposition.length, preposition + result.text, meaningOf(result, now));
  }

  return pieces.sort((a, b) => a.start - b.start);
}

/** Returns the library's matches, the longest first. */
const parse = ({ parsers }: Chrono, text: string, now: Date): readonly ParsedResult[] =>
  new Chrono({ parsers, refiners: [] }).parse(text, now).sort((a, b) => b.text.length - a.text.length);

/** Reads the English for a phrase, in which `$1` stands for the first group of the match. */
function readEnglish(template: string, match: RegExpMatchArray, now: Date): Meaning | null {
  const english = template.replaceAll(/\$(\d)/g, (_, group: string) => match[Number(group)] ?? '');
  const [result] = parse(casual, english, now);
  return result?.text === english ? meaningOf(result, now) : null;
}

/** Matches one day of the week, or a list of them, with the words that belong to it. */
function weekdayPattern({ weekdays, beforeWeekday, afterWeekday }: Grammar): RegExp {
  const name = weekdays.map(({ source }) => source).join('|');
  const day = `(?:(?:${beforeWeekday.source}) ){0,2}(?:${name})`;
  const suffix = afterWeekday === undefined ? '' : `(?: (?:${afterWeekday.source}))?`;
  return wholeWords({ source: `${day}(?:(?:,|,? (?:and|und|y|et|&)) ${day}){0,6}${suffix}` });
}

function readWeekdays(words: string, { weekdays, every, next }: Grammar): Meaning | null {
  const has = (pattern: RegExp | undefined): boolean =>
    pattern !== undefined && wholeWords(pattern).test(words);
  const days = WEEKDAYS.filter((_, at) => has(weekdays[at]));
  if (has(every)) return has(next) ? null : { repeat: days };

  const [day, another] = days;
  return day === undefined || another !== undefined ? null : { weekday: { day, isNext: has(next) } };
}

/** The library also reads "for 2 hours", "next week" and "in a few minutes" as delays. */
const DELAY = /^(?:in|en|dentro de|dans) | from now$/i;
const VAGUE =
  /\b(?:few|couple|several|end|last|einigen|paar|wenigen|unos|algunos|quelques|a sec(?:ond)?)\b|nacht/i;
/** What makes a number a time of day. */
const CLOCK = /^(?:at|um|à) |\d:\d\d|\d ?(?:[ap]\.?m|h|uhr|o.clock)/i;
/** A date without a year that is further away than this has more likely just passed. */
const MAX_MONTHS_AHEAD = 10;

/** Takes from a match only what its words state. Returns null if that is no day and no time of day. */
function meaningOf({ text, start, end }: ParsedResult, now: Date): Meaning | null {
  const isRange = Boolean(end);
  const isDelay = start.tags().has('result/relativeDate');
  if (isRange || VAGUE.test(text) || (isDelay && !DELAY.test(text))) return null;

  const [hasDay, hasHour] = [start.isCertain('day'), start.isCertain('hour')];
  if (isDelay && hasHour) return { instant: start.date() };

  if (hasHour && !hasDay && CLOCK.test(text)) {
    const [hour, minute] = [start.get('hour') ?? 0, start.get('minute') ?? 0];
    const isExact = hour > 12 || /^\D*0\d|\d ?[ap]\.?m/i.test(text);
    return { clock: { hour, minute, isExact } };
  }

  if (!hasDay || hasHour) return null;
  const date = start.date();
  if (date.getDate() !== start.get('day')) return null;
  if (start.isCertain('year')) return { date };

  // The library picks the nearest year, which may be the last one.
  if (date < now && date.toDateString() !== now.toDateString()) date.setFullYear(date.getFullYear() + 1);
  const limit = new Date(now.getFullYear(), now.getMonth() + MAX_MONTHS_AHEAD, now.getDate());
  return date < limit && date.getDate() === start.get('day') ? { date } : null;
}
