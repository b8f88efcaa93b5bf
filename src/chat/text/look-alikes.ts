/*
 * Decides whether two names of rooms or people look alike. That is not transitive: a capital I looks like a
 * small l, which is a capital L in another case, but `IT` does not look like `LT`. So no key can decide it.
 * An index finds candidates by their `keys`, and `areAlike` compares each pair.
 *
 * No replicated rule or stored value depends on this comparison, so it can change in any release.
 */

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

/** A key that is equal for names of the same shape, such as `mal`, `maI` and `ma1`, and for some others. */
export const skeleton = (name: string): string =>
  normalizeConfusables(toLatin(name), 'l').replaceAll('i', 'l');

/** The glyphs that `skeleton` merges although not all of them look alike. */
const MERGED_GLYPHS = /[il1m]|rn/gi;
/** The pairs of them that a reader can tell apart, in both orders. */
const DISTINCT_GLYPHS: ReadonlySet<string> = new Set(
  ['i l', 'i L', 'i 1', 'I L', 'RN m', 'RN M', 'Rn m', 'Rn M', 'rN m', 'rN M'].flatMap((pair) => [
    pair,
    pair.split(' ').toReversed().join(' '),
  ]),
);

/** What `areAlike` needs of a name, first as it is written, and then in lower case. */
export interface Look {
  /** The skeletons. Names that look alike have one in common. */
  readonly keys: readonly [written: string, folded: string];
  /** The `MERGED_GLYPHS`, in their order. */
  readonly glyphs: readonly [written: readonly string[], folded: readonly string[]];
}

/** The positions in both pairs of a `Look`. */
const WRITTEN = 0;
const FOLDED = 1;

/** A room's `#` is ignored. */
export function lookOf(name: string): Look {
  const bare = name.replace(/^#/, '');
  const [written, folded] = [toLatin(bare), toLatin(foldName(bare))];
  return {
    keys: [skeleton(written), skeleton(folded)],
    glyphs: [written.match(MERGED_GLYPHS) ?? [], folded.match(MERGED_GLYPHS) ?? []],
  };
}

export const lookKeys = (name: string): readonly string[] => lookOf(name).keys;

/** Whether a reader could take one name for the other. */
export function areAlike(a: Look, b: Look): boolean {
  // As written, each glyph must resemble its counterpart, as in `generaI` and `general`.
  const isDistinct = (glyph: string, at: number): boolean =>
    DISTINCT_GLYPHS.has(`${glyph} ${b.glyphs[WRITTEN][at]}`);
  if (a.keys[WRITTEN] === b.keys[WRITTEN] && !a.glyphs[WRITTEN].some(isDistinct)) return true;

  // Letters of other scripts may have a homoglyph in only one case, as in `ОТДЕЛ` and `отдел`. Lower case
  // changes the shapes of the merged glyphs, so here they must be equal.
  return a.keys[FOLDED] === b.keys[FOLDED] && a.glyphs[FOLDED].join() === b.glyphs[FOLDED].join();
}

export const looksAlike = (a: string, b: string): boolean => areAlike(lookOf(a), lookOf(b));

/**
 * The most names with one key that are compared in pairs. Names such as `lili` and `illi` share a key without
 * looking alike, so there can be very many. A key with this many is "crowded", and every name with it counts
 * as a look-alike. That bounds the work, and nobody can hide a name behind others.
 */
export const MAX_PER_KEY = 32;

/** Whether a name reads as ASCII but has other letters, such as Cyrillic ones. The Turkish ı is ordinary. */
export function imitatesLatin(name: string): boolean {
  const letters = name.replaceAll(/[\P{L}ı]/gu, '');
  return !hasOnlyAsciiLetters(letters) && hasOnlyAsciiLetters(toLatin(letters));
}

const hasOnlyAsciiLetters = (text: string): boolean => !/[^a-z]/i.test(text);
