/*
 * The reader for a language that has none of its own. It reads English, but takes only some of the results,
 * because it cannot tell whether the other words are about time. In the Italian "domani alle 15:00", it would
 * miss "tomorrow", and propose today.
 */

import { readTime as readEnglish } from './en.ts';
import type { TimeReader } from './read-time.ts';

/** A day or a unit that only English spells this way, unlike "min", "mar" or "November". */
const ENGLISH_WORD = /\b(?:[a-z]*days?|tomorrow|tonight|minutes?|hours?|weeks?)\b/i;

export const readTime: TimeReader = (sentence, now) => {
  const found = readEnglish(sentence, now);
  if (found === null) return null;

  // Without a number, the hour may be in the other language, as in "tomorrow alle tre".
  const words = sentence.slice(found.start, found.end);
  return ENGLISH_WORD.test(words) && /\d/.test(words) ? found : null;
};
