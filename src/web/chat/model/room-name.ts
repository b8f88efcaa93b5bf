/*
 * Converts typed text to room names. A room has a restricted ASCII name, and may also have a free-form
 * display name.
 */

import { foldForSearch } from '../../../chat/text/search-terms.ts';
import { nameFault, normalText } from '../../../chat/text/visible-text.ts';
import { language } from '../i18n/say.ts';

/** Normalizes a typed room name as nodes do, and removes the `#`. */
export const typedName = (typed: string): string => normalText(typed.replace(/^[\s#]+/, ''));

/**
 * Adds an `e` after each German umlaut. Its dots are dropped later, so `ü` becomes `ue`. In French and
 * Spanish, the dots are a diaeresis, which is just dropped.
 */
const addUmlautE = (text: string): string =>
  language === 'fr' || language === 'es' ? text : text.replaceAll(/[äöü]/gi, '$&e');

/**
 * Returns the nearest valid room name: `hut weekend` is `#hut-weekend`, and `Büro & Küche` is
 * `#Buero-Kueche`. Latin letters lose their accents and keep their case. Letters of other scripts stay, and
 * make the name invalid.
 */
export function roomName(typed: string): string {
  // The pattern matches the Latin letters outside A to Z. Folding gives lower case, so `É` first becomes `e`.
  const name = addUmlautE(typed.normalize('NFC')).replaceAll(/(?![a-z])\p{Script=Latin}/giu, (letter) =>
    letter === letter.toLowerCase() ? foldForSearch(letter) : foldForSearch(letter).toUpperCase(),
  );

  // An apostrophe does not split a word, so `Ann's room` becomes `#Anns-room`.
  const words = name.replaceAll(/['’]/g, '').match(/[\p{L}\p{M}\p{N}_.-]+/gu) ?? [];
  return `#${words.join('-')}`;
}

/** The maximum length of a room's name, including the `#`. */
export const MAX_NAME = 33;

/** Suggests the name of a room with this display name. Empty if it has no Latin spelling, as for `日本語`. */
export function suggestedName(displayName: string): string {
  // The cut may leave dots or hyphens at the end, which are removed. The lookbehind keeps that search linear.
  const name = roomName(displayName)
    .toLowerCase()
    .slice(0, MAX_NAME)
    .replace(/(?<![.-])[.-]+$/, '');
  return nameFault(name.slice(1)) === null ? name : '';
}
