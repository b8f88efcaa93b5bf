/* The letters that an avatar shows in place of a picture. */

import { firstGraphemes } from '../../../chat/text/letters.ts';

const WORD = /[\p{L}\p{N}][\p{L}\p{N}\p{M}'’]*/gu;
/** A letter or digit with its accents. Their number is limited, because a pile of them would overflow. */
const LETTER = /[\p{L}\p{N}]\p{M}{0,2}/gu;
const ARABIC = /\p{Script=Arabic}/u;
/** Keeps two Arabic initials from joining into a word. */
const NON_JOINER = '\u200c';

const lettersOf = (text: string): readonly string[] => text.match(LETTER) ?? [];

/** Capitalizes a letter, unless it would become two, as `ß` does. */
const capital = (letter: string): string =>
  letter.toUpperCase().length === letter.length ? letter.toUpperCase() : letter;

/** The first letter of a name. A name without letters gives its first symbol, such as an emoji. */
export const initialOf = (name: string): string =>
  capital(lettersOf(name)[0] ?? (firstGraphemes(name.trim(), 1) || '?'));

/**
 * Returns the initials of the first and the last word of a name, or the first two letters of its only word.
 * A remark in parentheses is ignored, so `Anna Müller (anna2)` gives `AM`.
 */
export function initialsOf(shownName: string): string {
  const [name = ''] = shownName.split(' (', 1);
  const words = name.match(WORD) ?? [];
  if (words.length < 2) return initialOf(name) + (lettersOf(name)[1] ?? '');

  const separator = ARABIC.test(name) ? NON_JOINER : '';
  return initialOf(name) + separator + initialOf(words.at(-1) ?? '');
}
