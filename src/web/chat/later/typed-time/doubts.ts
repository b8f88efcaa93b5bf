/*
 * Detects a typed time that was read only in part, such as "Friday" in "before Friday". When in doubt, the
 * user picks the time by hand, which is better than a wrong one. The texts arrive here without accents.
 */

import { AFTER, ANYWHERE, AT_EDGE, BEFORE, EVENING } from './doubtful-words.ts';
import { BLANK, wholeWords, type Grammar, type Meaning } from './pieces.ts';

const ENDS_IN_QUALIFIER = new RegExp(String.raw`(?:^|\s)(?:${BEFORE})\.?\s+$`, 'i');
const CONTINUES_TIME = new RegExp(String.raw`^[\s,(]*(?:${AFTER})(?![\w'])`, 'i');
const TIME_WORD = wholeWords({ source: ANYWHERE });
const EVENING_WORD = wholeWords({ source: EVENING });

/** Whether the text before or after the recognized time probably says more about that time. */
export function isDoubtful(before: string, after: string, grammars: readonly Grammar[]): boolean {
  // As in "tomorrow's agenda", or "3pm-ish".
  const isPartOfWord = /[^\s,(]$/.test(before) || !/^[,.:;!?)]*(?:\s|$)/.test(after);
  if (isPartOfWord) return true;

  // As in "before Friday", or "3pm Berlin time".
  if (ENDS_IN_QUALIFIER.test(before) || CONTINUES_TIME.test(after)) return true;

  // As in "tomorrow call Bob after lunch". `BLANK` is a filler that keeps the two sides apart.
  if ((before + BLANK + after).search(TIME_WORD) >= 0) return true;

  // The first and last word of each side may be about time, as in "at 3pm water the plants weekly". It may
  // also be a day's short name ("sat"), or a typo in its full name ("firday").
  const edgeWords = [before, after].flatMap((text) => {
    const words = text.toLowerCase().match(/[a-z]+/g) ?? [];
    return [...words.slice(0, 1), ...words.slice(-1)];
  });
  const edgeTimeWord = new RegExp(`^(?:${AT_EDGE}|${grammars.map((it) => it.homonyms.source).join('|')})$`);
  const dayNames = grammars.flatMap((it) => it.spellings.split(' '));
  return edgeWords.some((word) => edgeTimeWord.test(word) || dayNames.some((it) => isTypoOf(word, it)));
}

/** Whether the text suggests another hour than the one that would be assumed. */
export function suggestsOtherHour(before: string, after: string, { clock, part, instant }: Meaning): boolean {
  // A delay, such as "in 20 minutes", assumes no hour.
  if (instant !== undefined) return false;

  // No time of day was read, but a number follows, as in "tomorrow, say 3".
  if (clock === undefined) return /^\W*(?:[a-z]+ )?\d\d?\b/i.test(after);

  // Neither "pm" nor a part of the day fixes the hour, as in "dinner tomorrow at 9".
  return !clock.isExact && part === undefined && `${before} ${after}`.search(EVENING_WORD) >= 0;
}

/** Whether the words are equal once each loses at most one letter: "firday" and "friday" give "frday". */
function isTypoOf(word: string, spelling: string): boolean {
  const shortened = (it: string): string[] => [
    it,
    ...Array.from(it, (_, at) => it.slice(0, at) + it.slice(at + 1)),
  ];
  const variants = new Set(shortened(spelling));
  return shortened(word).some((it) => variants.has(it));
}
