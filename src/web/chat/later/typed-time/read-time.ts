/*
 * Reads the time in a sentence such as "call Bob tomorrow at 3pm". It never guesses. The sentence must have
 * one phrase about time, which is understood in full, has one meaning, and lies in the future.
 *
 * `piecesIn` finds the pieces "tomorrow" and "at 3pm". The `Meaning` of each has only the fields that its
 * words state, here `date` and `clock`. `phraseIn` merges them, `doubts.ts` checks the words around them, and
 * `timeOf` turns the merged meaning into a time.
 *
 * Each language's file is the entry point of a script, which `load-time-reader.ts` loads. So nothing in this
 * folder may import the page's state or texts.
 */

import { WEEKDAYS, type Weekday } from '../../../../chat/text/later.ts';
import { daysSinceMonday, inDays } from '../../model/times.ts';
import { isDoubtful, suggestsOtherHour } from './doubts.ts';
import { BLANK, blank, piecesIn, withoutAccents, type Grammar, type Meaning, type Piece } from './pieces.ts';

export type TypedTime =
  | { readonly kind: 'once'; readonly due: Date }
  /** `time` is the local time, as `HH:MM`. */
  | { readonly kind: 'repeat'; readonly days: readonly Weekday[]; readonly time: string };

/** A time, and the position of its words in the sentence. */
export interface FoundTime {
  readonly start: number;
  readonly end: number;
  readonly time: TypedTime;
}

export type TimeReader = (sentence: string, now: Date) => FoundTime | null;

/** Bounds the time that the patterns take, above all those of the library `chrono-node`. */
export const MAX_SENTENCE_LENGTH = 1_000;
/** The hour of a day without a time, as in Slack. */
const DEFAULT_HOUR = 9;
/** The first and the last hour of each part of the day. */
const HOURS_OF = { morning: [1, 11], afternoon: [12, 20], evening: [17, 23], tonight: [17, 23] } as const;

/** Quotes, code, links, rooms and mentions are never read as a time. They are overwritten with a filler. */
const LITERAL = /"[^"]*"|[“„][^“”„]*[“”]|«[^«»]*»|`[^`]*`|https?:\S+|#\S+|@[a-z]\S*/gi;
/** Inside a sentence, a time needs one of these words. "Send Friday notes to Ann" has none. */
const INTRODUCED =
  /^(?:at|on|in|every|tomorrow|um|am|jeden|\w*morgen|heute|a|en|el|dentro|cada|todos|manana|hoy|dans|le|demain|chaque|tous)\b/i;
/** A bare number that other words follow may count them, as in "look at 10 bugs". */
const BARE_NUMBER = /^\D+\d\d?$/;
/** What ends a time for certain: punctuation, the end, a literal, or a word that begins the note. */
const END_OF_PHRASE = new RegExp(
  String.raw`^(?:[,.:;!]|\s*$| ${BLANK}| (?:to|that|about|an|daran|que|de|para)\b| d')`,
  'i',
);

/** Returns a reader that tries these languages in turn. */
export const timeReader =
  (grammars: readonly Grammar[]): TimeReader =>
  (sentence, now) => {
    if (sentence.length > MAX_SENTENCE_LENGTH) return null;
    const text = sentence.replaceAll(LITERAL, blank).replaceAll('’', "'").replaceAll(/\s/g, ' ');
    const plain = withoutAccents(text);

    for (const grammar of grammars) {
      const phrase = phraseIn(text, grammar, now);
      if (phrase === null) continue;

      const { start, end, meaning } = phrase;
      const [before, after] = [plain.slice(0, start), plain.slice(end)];
      if (isDoubtful(before, after, grammars)) continue;

      // This language has understood all words. If they are ambiguous, no other is asked.
      const time = suggestsOtherHour(before, after, meaning) ? null : timeOf(meaning, grammar, now);
      return time === null ? null : { start, end, time };
    }
    return null;
  };

/** Joins the pieces of a text. Returns null unless they stand together, and each adds something new. */
function phraseIn(text: string, grammar: Grammar, now: Date): Piece | null {
  const [first, ...others] = piecesIn(text, grammar, now);
  if (first === undefined) return null;

  let { end, meaning } = first;
  for (const piece of others) {
    const isAdjacent = /^[ ,@]*$/.test(text.slice(end, piece.start));
    if (!isAdjacent || Object.keys(piece.meaning).some((key) => key in meaning)) return null;
    [end, meaning] = [piece.end, { ...meaning, ...piece.meaning }];
  }

  const { start } = first;
  const [words, after] = [withoutAccents(text.slice(start, end)), text.slice(end)];
  if (others.length > 0 || END_OF_PHRASE.test(after)) return { start, end, meaning };

  // A single piece that other words follow may belong to them, as in "send Friday notes" or "at 10 bugs".
  if (start > 0 && !INTRODUCED.test(words)) return null;
  if (meaning.clock !== undefined && BARE_NUMBER.test(words)) return null;
  return first;
}

/** Returns null if the meaning is ambiguous, contradicts itself, or lies in the past. */
function timeOf(meaning: Meaning, grammar: Grammar, now: Date): TypedTime | null {
  const { instant, date, weekday, repeat, clock, part } = meaning;
  const once = (due: Date): TypedTime | null => (due > now ? { kind: 'once', due } : null);

  // A delay, such as "in 20 minutes", must stand alone.
  if (instant !== undefined) return Object.keys(meaning).length === 1 ? once(instant) : null;

  const hour = hourOf(meaning, grammar);
  const minute = clock?.minute ?? 0;
  if (hour === null) return null;

  const hasDay = date !== undefined || weekday !== undefined;
  if (repeat !== undefined) {
    const time = [hour, minute].map((it) => String(it).padStart(2, '0')).join(':');
    return hasDay ? null : { kind: 'repeat', days: repeat, time };
  }

  const on = (day: Date): Date => new Date(day.getFullYear(), day.getMonth(), day.getDate(), hour, minute);
  if (hasDay) {
    const day = dayOf(meaning, now);
    return day === null ? null : once(on(day));
  }

  // Once 9:30 has passed, "at 9:30am" means tomorrow, but "at 9:30" may mean tonight.
  if (clock === undefined) return null;
  const mayBeTomorrow = part === undefined ? clock.isExact : part !== 'tonight';
  return once(on(now)) ?? (mayBeTomorrow ? once(on(inDays(now, 1, 0))) : null);
}

/** Returns the hour on a clock of 24 hours; null if it is ambiguous. */
function hourOf({ clock, part }: Meaning, { firstPlainHour }: Grammar): number | null {
  if (clock === undefined) return part === undefined || part === 'morning' ? DEFAULT_HOUR : null;

  // Midnight may begin or end the day that is named.
  const { hour, isExact } = clock;
  if (hour % 24 === 0) return null;

  // "At 3pm" is exact. "At 10" is taken as the morning, but "at 3" needs a part of the day.
  if (part === undefined) return isExact || hour >= firstPlainHour ? hour : null;

  const [from, to] = HOURS_OF[part];
  return (isExact ? [hour] : [hour, hour + 12]).find((it) => it >= from && it <= to) ?? null;
}

/** Returns the day that a date or a weekday names; null if it is ambiguous, or if the two disagree. */
function dayOf({ date, weekday }: Meaning, now: Date): Date | null {
  if (weekday === undefined) return date ?? null;
  const wanted = WEEKDAYS.indexOf(weekday.day);
  if (date !== undefined) return daysSinceMonday(date) === wanted ? date : null;

  // On a Friday, "Friday" may be today or in a week.
  const today = daysSinceMonday(now);
  const days = (wanted - today + 7) % 7 || 7;
  if (!weekday.isNext) return wanted === today ? null : inDays(now, days, 0);

  // "Next Friday" is the coming one to some people, and that of next week to others. They agree only once
  // this week's has come. On a Sunday, though, "next Monday" may not mean tomorrow.
  return wanted <= today && days > 1 ? inDays(now, days, 0) : null;
}
