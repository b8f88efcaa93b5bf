/* What kind of character stands somewhere in a text. Each question looks at a few characters, however long the text is. */

const WORD = /[\p{L}\p{M}\p{N}]/u;
/** Scripts that write no spaces between words, so that a word may begin and end at any letter. In Korean, particles follow a word without a space. */
const UNSPACED =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Script=Thai}\p{Script=Lao}\p{Script=Khmer}\p{Script=Myanmar}\p{Script=Tibetan}ー]/u;
const UNSEEN = /[\p{Cf}\p{Variation_Selector}]/u;
/** More of them in a row are no writing. */
const MAX_UNSEEN = 8;

/** Whether it is a letter or digit of a script that writes spaces between words. */
export const isOfWord = (char: string): boolean => WORD.test(char) && !UNSPACED.test(char);

export const isUnspaced = (char: string): boolean => UNSPACED.test(char);

/** The whole character that begins here; empty at the end of the text. */
export const charAt = (text: string, at: number): string => {
  const code = text.codePointAt(at);
  return code === undefined ? '' : String.fromCodePoint(code);
};

/** The first character from here on that can be seen; empty if there is none. */
export function seenAfter(text: string, at: number): string {
  let next = at;
  let char = charAt(text, next);
  for (let passed = 0; passed < MAX_UNSEEN && UNSEEN.test(char); passed += 1) {
    next += char.length;
    char = charAt(text, next);
  }
  return char;
}

/** The last character before this place that can be seen; empty if there is none. */
export function seenBefore(text: string, at: number): string {
  let end = at;
  for (let passed = 0; passed <= MAX_UNSEEN; passed += 1) {
    const isPair = end > 1 && /[\udc00-\udfff]/.test(text.charAt(end - 1));
    const char = text.slice(Math.max(0, end - (isPair ? 2 : 1)), end);
    if (!UNSEEN.test(char)) return char;
    end -= char.length;
  }
  return '';
}

/** Longer characters than any emoji are no writing. */
const MAX_UNITS = 32;

/** The beginning of a text, up to so many characters as people count them. */
export function beginningOf(text: string, most: number): string {
  if (text.length <= most) return text;
  const piece = text.slice(0, most * MAX_UNITS);
  // Firefox has it since 2024.
  const characters =
    'Segmenter' in Intl
      ? Array.from(new Intl.Segmenter().segment(piece), ({ segment }) => segment)
      : Array.from(piece);
  return characters.slice(0, most).join('');
}

/** The longest emoji, two people with a skin each and what is between them, have one less. */
const LONGEST_EMOJI = 16;
/** Some keyboards write a sign behind each picture that needs none. */
const MAX_TYPED = 24;

/** A picture may be followed by the sign for letters or for pictures, a skin, and the region of a flag. Several are joined to one; others are a flag of two letters, or a key. Later versions of Unicode add pictures where there is room for them already. */
const EMOJI =
  /(?:\p{Extended_Pictographic}[\u{fe0e}\u{fe0f}]?(?:\p{Emoji_Modifier}\u{fe0f}?)?(?:[\u{e0020}-\u{e007e}]{3,6}\u{e007f})?(?:\u{200d}\p{Extended_Pictographic}[\u{fe0e}\u{fe0f}]?(?:\p{Emoji_Modifier}\u{fe0f}?)?(?:[\u{e0020}-\u{e007e}]{3,6}\u{e007f})?)*|(?:\p{Regional_Indicator}\u{fe0f}?){2}|[0-9#*]\u{fe0f}?\u{20e3}\u{fe0f}?)/uy;
const SIGN_OF_PICTURE = '\u{fe0f}';
const SIGNS = /[\u{fe0e}\u{fe0f}]/gu;
/** What needs the sign if it has no skin, as it may be a letter, too. */
const MAY_BE_LETTER = /(?!\p{Emoji_Presentation})\p{Extended_Pictographic}(?!\p{Emoji_Modifier})|[0-9#*]/gu;

/** Where the emoji ends that begins here; -1: none does. */
function endOfEmoji(text: string, start: number): number {
  EMOJI.lastIndex = start;
  return EMOJI.test(text) ? EMOJI.lastIndex : -1;
}

/** One emoji, written in one way wherever it was typed; undefined for anything else. */
export function emojiOf(typed: string): string | undefined {
  if (typed.length > MAX_TYPED || endOfEmoji(typed, 0) !== typed.length) return undefined;
  const emoji = typed.replaceAll(SIGNS, '').replaceAll(MAY_BE_LETTER, (it) => it + SIGN_OF_PICTURE);
  return emoji.length > LONGEST_EMOJI ? undefined : emoji;
}

/** How many emoji a text is; 0 if there is anything else in it, or if there are more than these. */
export function countOnlyEmoji(text: string, most: number): number {
  let at = 0;
  for (let count = 1; count <= most; count += 1) {
    at = endOfEmoji(text, at);
    if (at === -1) return 0;
    if (at === text.length) return count;
  }
  return 0;
}
