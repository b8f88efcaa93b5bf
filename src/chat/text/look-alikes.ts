/* Decides whether two names of rooms or people look alike. */

import { limitCombiningMarks } from './search-terms.ts';

const INVISIBLE = /[\p{Default_Ignorable_Code_Point}\u2800\u{1d159}]/gu;

/** Reduces a name to what a reader sees: one Unicode form, single spaces and no invisible characters. */
export const visibleForm = (name: string): string =>
  limitCombiningMarks(name.replaceAll(INVISIBLE, '')).normalize('NFKC').trim().replaceAll(/\s+/g, ' ');

/**
 * Returns a key that is equal for all spellings of a name, in any case and Unicode form. The round trip
 * through upper case unifies ß with ss, and the sigmas. The Turkish İ leaves a dot behind, which is dropped.
 * Phones type the apostrophe as ’.
 */
export const foldName = (name: string): string =>
  visibleForm(name)
    .toLowerCase()
    .toUpperCase()
    .toLowerCase()
    .replaceAll('i\u0307', 'i')
    .replaceAll('’', "'")
    .normalize('NFC');

/**
 * Homoglyphs. Each letter of the first string looks like the Latin letter at the same index of the second.
 */
const HOMOGLYPHS: readonly (readonly [letters: string, latin: string])[] = [
  ['АВЕЅІЈКМНОРСТУХҮԚԜаеѕіјорсухүһԁԛԝѵӏ', 'ABESIJKMHOPCTYXYQWaesijopcyxyhdqwvl'],
  ['ΑΒΕΖΗΙΚΜΝΟΡΤΥΧϹϺαικνορυχγϲϳ', 'ABEZHIKMNOPTYXCMaikvopuxycj'],
  ['ՕՍԼհոսօցքյ', 'OULhnuogqj'],
  ['ᎠᎪᎬᎳᎷᎻᏀᏃᏞᏢᏦᏧᏴᏟᏙᏚᏔᎢᎡᎥ', 'DAEWMHGZLPKdBCVSWTRi'],
  ['ıɩɑɡᴀᴄᴏꜱᴛᴠᴡᴢȷǀƖӀꞁꬲƍ', 'iiagacostvwzjlllleg'],
  ['ꓮꓐꓚꓓꓰꓝꓖꓧꓲꓙꓗꓡꓟꓠꓳꓑꓣꓢꓔꓴꓦꓪꓫꓬꓜ', 'ABCDEFGHIJKLMNOPRSTUVWXYZ'],
  ['‐‒–—−‘’ʼ', "-----'''"],
];
const LATIN_BY_HOMOGLYPH: ReadonlyMap<string, string> = new Map(
  HOMOGLYPHS.flatMap(([letters, latin]) =>
    Array.from(letters, (letter, index): [string, string] => [letter, latin.charAt(index)]),
  ),
);

/** Removes invisible characters, and replaces homoglyphs with their Latin letters. */
export function toLatin(name: string): string {
  const isPrintableAscii = /^[\x20-\x7e]*$/.test(name);
  if (isPrintableAscii) return name;
  return Array.from(visibleForm(name), (letter) => LATIN_BY_HOMOGLYPH.get(letter) ?? letter).join('');
}

/**
 * Returns a key that is equal for confusable names, such as `mal`, `maI` and `ma1`. The case of other letters
 * is ignored.
 */
export const skeleton = (name: string): string => normalizeConfusables(toLatin(name), 'l');

/**
 * Replaces look-alike ASCII characters with one form each. `digitOneAs` is the letter that the digit 1 is
 * read as.
 */
export const normalizeConfusables = (name: string, digitOneAs: 'l' | 'i'): string => {
  const normalized = name
    .replaceAll('1', digitOneAs)
    .replaceAll('I', 'l')
    .toLowerCase()
    .replaceAll('0', 'o')
    .replaceAll('rn', 'm')
    .replaceAll('vv', 'w')
    .replace(/[-_.]+/g, '-')
    .replace(/^-|-$/g, '');
  // A name of nothing but separators is its own key, so that not all such names look alike.
  return normalized === '' ? name : normalized;
};

/**
 * Two names look alike if they share one of these keys. The first covers shapes (`generaI` and `general`),
 * and the second covers case (`MAIL` and `mail`). A room's `#` is ignored.
 */
export const lookKeys = (name: string): readonly string[] =>
  [name, foldName(name)].map((it) => skeleton(it.replace(/^#/, '')));

/** Whether a name reads as ASCII but has other letters, such as Cyrillic ones. The Turkish ı is ordinary. */
export function imitatesLatin(name: string): boolean {
  const letters = name.replaceAll(/[\P{L}ı]/gu, '');
  return !hasOnlyAsciiLetters(letters) && hasOnlyAsciiLetters(toLatin(letters));
}

const hasOnlyAsciiLetters = (text: string): boolean => !/[^a-z]/i.test(text);
