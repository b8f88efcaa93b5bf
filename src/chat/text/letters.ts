/*
 * Unicode helpers for the text parsers: they classify characters, step over invisible ones, shorten texts and
 * recognize emoji. Each function reads a bounded number of characters, however long the text is.
 */

const WORD = /[\p{L}\p{M}\p{N}]/u;
/**
 * Scripts that write no spaces between words, so that a word may begin and end at any letter. In Korean,
 * particles follow a word without a space.
 */
const UNSPACED =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Script=Thai}\p{Script=Lao}\p{Script=Khmer}\p{Script=Myanmar}\p{Script=Tibetan}ー]/u;
const INVISIBLE = /[\p{Cf}\p{Variation_Selector}]/u;
/** The maximum number of consecutive invisible characters that are skipped. Real text has no more. */
const MAX_INVISIBLE = 8;

/** The alphabets whose letters continue a name, as part of a character class. */
export const ALPHABETS = String.raw`\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Greek}`;
/**
 * The pattern for what continues a word after a `#room` or `@name`, so that the name does not end there. It
 * needs the flag `u`. Chinese and Japanese have no spaces, so only a letter of an alphabet continues a word.
 */
export const CONTINUES_WORD = String.raw`[.-]?[\w\p{M}${ALPHABETS}]`;

/** Whether it is a letter or digit of a script that writes spaces between words. */
export const isWordChar = (char: string): boolean => WORD.test(char) && !UNSPACED.test(char);

export const isUnspaced = (char: string): boolean => UNSPACED.test(char);

/** Returns the code point at `at` as a string, or an empty string at the end of the text. */
export const charAt = (text: string, at: number): string => {
  const code = text.codePointAt(at);
  return code === undefined ? '' : String.fromCodePoint(code);
};

/** Returns the first visible character at or after `at`, or an empty string. */
export function visibleAfter(text: string, at: number): string {
  let next = at;
  let char = charAt(text, next);
  for (let skipped = 0; skipped < MAX_INVISIBLE && INVISIBLE.test(char); skipped += 1) {
    next += char.length;
    char = charAt(text, next);
  }
  return char;
}

/** Returns the last visible character before `at`, or an empty string. */
export function visibleBefore(text: string, at: number): string {
  let end = at;
  for (let skipped = 0; skipped <= MAX_INVISIBLE; skipped += 1) {
    const isSurrogatePair = end > 1 && /[\udc00-\udfff]/.test(text.charAt(end - 1));
    const char = text.slice(Math.max(0, end - (isSurrogatePair ? 2 : 1)), end);
    if (!INVISIBLE.test(char)) return char;
    end -= char.length;
  }
  return '';
}

/** The maximum number of UTF-16 units assumed for one grapheme. That is more than any emoji has. */
const MAX_GRAPHEME_UNITS = 32;

/** Returns the first `max` graphemes of a text. */
export function firstGraphemes(text: string, max: number): string {
  if (text.length <= max) return text;
  const prefix = text.slice(0, max * MAX_GRAPHEME_UNITS);
  // Firefox has had `Intl.Segmenter` only since 2024.
  const characters =
    'Segmenter' in Intl
      ? Array.from(new Intl.Segmenter().segment(prefix), ({ segment }) => segment)
      : Array.from(prefix);
  return characters.slice(0, max).join('');
}

/**
 * The maximum length of a normalized emoji, in UTF-16 units. The longest one, a couple with two skin tones,
 * has 15.
 */
const LONGEST_EMOJI = 16;
/** The limit before normalization, because some keyboards add needless variation selectors. */
const MAX_RAW_EMOJI = 24;

/**
 * Matches one emoji. That is a sequence of joined pictographs, a flag of two letters, or a keycap. Each
 * pictograph may have a variation selector, a skin tone and region tags. Future emoji match too, because
 * Unicode has reserved their code points.
 */
const EMOJI =
  /(?:\p{Extended_Pictographic}[\u{fe0e}\u{fe0f}]?(?:\p{Emoji_Modifier}\u{fe0f}?)?(?:[\u{e0020}-\u{e007e}]{3,6}\u{e007f})?(?:\u{200d}\p{Extended_Pictographic}[\u{fe0e}\u{fe0f}]?(?:\p{Emoji_Modifier}\u{fe0f}?)?(?:[\u{e0020}-\u{e007e}]{3,6}\u{e007f})?)*|(?:\p{Regional_Indicator}\u{fe0f}?){2}|[0-9#*]\u{fe0f}?\u{20e3}\u{fe0f}?)/uy;
const EMOJI_SELECTOR = '\u{fe0f}';
const SELECTORS = /[\u{fe0e}\u{fe0f}]/gu;
/**
 * Characters that may be shown as text, and so need the emoji variation selector unless they have a skin
 * tone.
 */
const NEEDS_SELECTOR = /(?!\p{Emoji_Presentation})\p{Extended_Pictographic}(?!\p{Emoji_Modifier})|[0-9#*]/gu;

/** Returns the end of the emoji that begins at `start`, or -1. */
function endOfEmoji(text: string, start: number): number {
  EMOJI.lastIndex = start;
  return EMOJI.test(text) ? EMOJI.lastIndex : -1;
}

/**
 * Normalizes a single emoji, so that all keyboards give the same string. Returns undefined for anything else.
 */
export function normalizeEmoji(typed: string): string | undefined {
  if (typed.length > MAX_RAW_EMOJI || endOfEmoji(typed, 0) !== typed.length) return undefined;
  const emoji = typed.replaceAll(SELECTORS, '').replaceAll(NEEDS_SELECTOR, (char) => char + EMOJI_SELECTOR);
  return emoji.length > LONGEST_EMOJI ? undefined : emoji;
}

/**
 * Counts the emoji in a text that has nothing else. Returns 0 for other texts, or for more than `max` emoji.
 */
export function countOnlyEmoji(text: string, max: number): number {
  let at = 0;
  for (let count = 1; count <= max; count += 1) {
    at = endOfEmoji(text, at);
    if (at === -1) return 0;
    if (at === text.length) return count;
  }
  return 0;
}
