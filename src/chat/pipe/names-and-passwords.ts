import { RE2JS } from 're2js';
import { folded } from '../text/search-terms.ts';
import { echo } from '../text/visible-text.ts';
import { refusalText } from '../text/refusals.ts';

/** Names that only operators can give, because they sound official. Written as `looksOf` gives them. */
const RESERVED: ReadonlySet<string> = new Set([
  'all',
  'everybody',
  'everyone',
  'here',
  'nobody',
  'root',
  'security',
  'server',
  'service',
  'support',
  'system',
]);
/**
 * Services of IRC networks, besides those that end in `serv`, such as `NickServ`. Many IRC clients send them their user's password without being asked. Nobody
 * may have such a name here, or they would collect passwords.
 */
const SERVICES: ReadonlySet<string> = new Set(['alis', 'chanfix', 'global', 'nickop', 'q', 'services', 'x']);
/** The same, wherever they stand in a name, as in `conclave-admin2`. */
const RESERVED_PARTS: ReadonlySet<string> = new Set(
  ['admin', 'administrator', 'admins', 'conclave', 'moderator', 'operator', 'operators', 'sysadmin'].map(
    bare,
  ),
);

/** In these words an l counts as an i, too. No other name looks like them. */
function bare(word: string): string {
  return word.replaceAll('i', 'l');
}

/** What sounds official in other languages, in display names. Written as `folded` gives them. */
const RESERVED_ELSEWHERE =
  /(?<!\p{L})(?:админ|администратор|модератор|оператор|адміністратор|διαχειριστης)(?!\p{L})|管理[员員者]|관리자|운영자/u;

/** Letters that look like those of the Latin alphabet, in the order of these. */
const TWINS: readonly (readonly [letters: string, latin: string])[] = [
  ['АВЕЅІЈКМНОРСТУХҮԚԜаеѕіјорсухүһԁԛԝѵӏ', 'ABESIJKMHOPCTYXYQWaesijopcyxyhdqwvl'],
  ['ΑΒΕΖΗΙΚΜΝΟΡΤΥΧϹϺαικνορυχγϲϳ', 'ABEZHIKMNOPTYXCMaikvopuxycj'],
  ['ՕՍԼհոսօցքյ', 'OULhnuogqj'],
  ['ᎠᎪᎬᎳᎷᎻᏀᏃᏞᏢᏦᏧᏴᏟᏙᏚᏔᎢᎡᎥ', 'DAEWMHGZLPKdBCVSWTRi'],
  ['ıɩɑɡᴀᴄᴏꜱᴛᴠᴡᴢ', 'iiagacostvwz'],
];
const LATIN: ReadonlyMap<string, string> = new Map(
  TWINS.flatMap(([letters, latin]) =>
    Array.from(letters, (letter, place): [string, string] => [letter, latin.charAt(place)]),
  ),
);
const UNSEEN = /[\p{Default_Ignorable_Code_Point}\u2800]/gu;

/** A name as one sees it: without signs that nobody sees, and each letter as the Latin one that it looks like, where there is one. */
function seenLetters(name: string): string {
  if (/^[\x20-\x7e]*$/.test(name)) return name;
  const plain = name.normalize('NFKC').replaceAll(UNSEEN, '').trim();
  return Array.from(plain, (letter) => LATIN.get(letter) ?? letter).join('');
}

/** What a name looks like at a glance: the same for `mal`, `maI` and `ma1`. The case of other letters does not matter, as in names. */
export const looksOf = (name: string): string => seenAs(seenLetters(name), 'l');

const seenAs = (name: string, one: 'l' | 'i'): string => {
  const looks = name
    .replaceAll('1', one)
    .replaceAll('I', 'l')
    .toLowerCase()
    .replaceAll('0', 'o')
    .replaceAll('rn', 'm')
    .replaceAll('vv', 'w')
    .replace(/[-_.]+/g, '-')
    .replace(/^-|-$/g, '');
  return looks === '' ? name : looks;
};

/** Whether people could take this name for that of an operator, or of a service like `NickServ`. */
export function looksOfficial(name: string): boolean {
  // Nobody is called Ádmin.
  const seen = seenLetters(name).normalize('NFD').replaceAll(/\p{M}/gu, '');
  return (
    RESERVED_ELSEWHERE.test(folded(name)) ||
    [seen.toLowerCase(), seenAs(seen, 'l'), seenAs(seen, 'i')].some(
      (looks) =>
        RESERVED.has(looks) ||
        looks.split(/[^a-z]+/).some((part) => RESERVED_PARTS.has(bare(part)) || part.endsWith('serv')),
    )
  );
}

/** Whether IRC clients take this very name for a service, and may send it a password. */
export const isService = (name: string): boolean => SERVICES.has(name.toLowerCase()) || endsAsServices(name);

/** Nobody is called so, so the name is refused also where there are no strangers. */
export const endsAsServices = (name: string): boolean => name.toLowerCase().endsWith('serv');

/** A program of this many instructions costs well under a millisecond a name, and no pattern that a person types needs it. */
const MAX_INSTRUCTIONS = 1000;

/** A regular expression over whole names. */
export interface NamePattern {
  /** What one match costs, at most, in steps of the engine: linear in the name, whatever the pattern. */
  readonly stepsPerName: number;
  matches(name: string): boolean;
}

type PatternAnswer =
  | { readonly kind: 'pattern'; readonly pattern: NamePattern }
  | { readonly kind: 'refused'; readonly why: string };

/** Compiles a pattern for the linear-time engine RE2. Takes milliseconds at worst, so do not call it while parsing lines. */
export const compilePattern = (source: string): PatternAnswer => {
  let compiled: RE2JS;
  try {
    compiled = RE2JS.compile(source);
  } catch {
    return { kind: 'refused', why: `"${echo(source)}" is not a valid pattern` };
  }
  const instructions = compiled.programSize();
  if (instructions > MAX_INSTRUCTIONS) {
    return {
      kind: 'refused',
      why: `the pattern "${echo(source)}" is too large, use fewer or smaller repetitions`,
    };
  }
  return {
    kind: 'pattern',
    pattern: { stepsPerName: instructions, matches: (name) => compiled.testExact(name) },
  };
};

const FEWEST_CHARACTERS = 6;
/** Sequences that people type without thinking, whole or in part. */
const ROWS = [
  '12345678901234567890',
  '09876543210987654321',
  'abcdefghijklmnopqrstuvwxyz',
  'qwertyuiop',
  'qwertzuiop',
  'azertyuiop',
  'password',
];

/** Why this new password is easy to guess, in words for a person; null if it is acceptable. `name`: of the account. */
export const passwordFault = (password: string, name: string): string | null => {
  const lower = password.toLowerCase();
  if (password.length < FEWEST_CHARACTERS) return refusalText('password-short', { limit: FEWEST_CHARACTERS });
  if (/\D/.test(name) && withoutNumber(lower) === withoutNumber(name.toLowerCase()))
    return refusalText('password-is-name');
  return new Set(lower).size === 1 || ROWS.some((row) => row.includes(lower))
    ? refusalText('password-common')
    : null;
};

/** Many passwords are the name and a number, like the account's ID. */
const withoutNumber = (text: string): string => text.replace(/(?<!\d)\d+$/, '');
