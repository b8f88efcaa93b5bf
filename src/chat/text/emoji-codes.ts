/* Finds emoji codes such as `:tada:`. Nodes and the page share this rule, and each has its own names. */

import { isWordChar, visibleAfter, visibleBefore } from './letters.ts';
import { LITERAL_MARK } from './literal-mark.ts';
import { splitProse } from './mentions.ts';

/** Matches one code, or several without a space between them. */
const CODE_RUN = /(?::[a-z0-9_+-]+:)+/gi;
/** Matches a code with its skin tone, as in `:+1::skin-tone-2:`, and captures all but the outer colons. */
const CODE = /:([^:]+(?:::skin-tone-[^:]+)?):/g;

/** A literal mark only stands in for a letter at the edge of a style, as in `**¤:fire: Down**`. */
const continuesWord = (char: string): boolean => char === ':' || (char !== LITERAL_MARK && isWordChar(char));

/**
 * Replaces the codes in a text. Code, URLs and text like `key:value:more` are left unchanged.
 * @param replace gets a name in lower case and the code as it was typed. Undefined leaves the code as it is.
 */
export function replaceEmojiCodes(
  text: string,
  replace: (name: string, code: string) => string | undefined,
): string {
  if (text.search(CODE_RUN) === -1) return text;

  const replaceIn = (prose: string): string =>
    prose.replaceAll(CODE_RUN, (run, at: number) => {
      const isInWord = [visibleBefore(prose, at), visibleAfter(prose, at + run.length)].some(continuesWord);
      if (isInWord) return run;
      return run.replaceAll(CODE, (code, name: string) => replace(name.toLowerCase(), code) ?? code);
    });

  // `splitProse` puts code and URLs at odd indexes.
  return splitProse(text)
    .map((part, index) => (index % 2 === 1 ? part : replaceIn(part)))
    .join('');
}
