/* Shows the mentions of a stored text with display names, for previews and quotes. */

import { HERE, replaceMentions } from '../../../chat/text/mentions.ts';
import { plainText } from '../../../chat/text/markup.ts';

/** Hebrew, Arabic and the other scripts that are written from right to left. */
export const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]/;

/** The invisible characters of the Unicode Bidirectional Algorithm (UAX #9) that previews use. */
const BIDI = {
  leftToRightMark: '\u200e',
  rightToLeftMark: '\u200f',
  rightToLeftIsolate: '\u2067',
  firstStrongIsolate: '\u2068',
  endOfIsolate: '\u2069',
} as const;

/**
 * Replaces the account names in mentions with display names.
 * @param shown returns an account's display name.
 */
export const withNames = (text: string, shown: (name: string) => string): string =>
  replaceMentions(text, ({ name }) => `@${shown(name)}`);

/**
 * Returns a message as one line of plain text, with display names in its mentions. `HERE` is the stored form
 * of `@here`.
 */
export function plainTextWithNames(stored: string, shown: (name: string) => string): string {
  const text = stored.replaceAll(HERE, '@here');
  const withName = (unit: string, isMention: boolean): string =>
    isMention ? `@${shown(unit.slice(1))}` : unit;
  const plain = plainText(text, withName);
  if (!RIGHT_TO_LEFT.test(plain)) return plain;

  // Beside right-to-left text, `--force` would be shown as `force--`. So each mention, room, link and piece
  // of code is isolated, and has its own direction.
  const isolated = plainText(
    text,
    (unit, isMention) => BIDI.firstStrongIsolate + withName(unit, isMention) + BIDI.endOfIsolate,
  );

  // The first letter outside of those decides the direction of the line. A mark passes it on to `dir="auto"`.
  // The isolate keeps it if the line follows its author's name.
  const [firstLetter = ''] = /\p{L}/u.exec(plainText(text, () => '')) ?? [];
  if (!RIGHT_TO_LEFT.test(firstLetter)) return BIDI.leftToRightMark + isolated;
  return BIDI.rightToLeftMark + BIDI.rightToLeftIsolate + isolated + BIDI.endOfIsolate;
}
