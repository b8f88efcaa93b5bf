/*
 * Checks on the names that users type: names that sound official, and the patterns that search for accounts
 * by name.
 */

import { RE2JS } from 're2js';
import { normalizeConfusables, toLatin } from '../text/look-alikes.ts';
import { foldForSearch } from '../text/search-terms.ts';
import { quoteInput } from '../text/visible-text.ts';

/**
 * Names that only the server's operators can assign, because they sound official. `looksOfficial` normalizes
 * a name before it looks here.
 */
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
 * Names of IRC services, besides those that end in `serv`, such as `NickServ`. Many IRC clients send them the
 * user's password automatically, so an account with such a name could collect passwords.
 */
const SERVICES: ReadonlySet<string> = new Set(['alis', 'chanfix', 'global', 'nickop', 'q', 'services', 'x']);
/** Words that are reserved anywhere in a name, as in `conclave-admin2`. */
const RESERVED_PARTS: ReadonlySet<string> = new Set(
  ['admin', 'administrator', 'admins', 'conclave', 'moderator', 'operator', 'operators', 'sysadmin'].map(
    mergeIAndL,
  ),
);

/**
 * Treats `i` and `l` as one letter, because a capital I looks like an l. That is safe for the reserved words,
 * because no ordinary name differs from one of them only in these letters.
 */
function mergeIAndL(word: string): string {
  return word.replaceAll('i', 'l');
}

/**
 * Official-sounding words in other languages, for display names. They are in the form that `foldForSearch`
 * returns.
 */
const RESERVED_NON_LATIN =
  /(?<!\p{L})(?:админ|администратор|модератор|оператор|адміністратор|διαχειριστης)(?!\p{L})|管理[员員者]|관리자|운영자/u;

/** Whether users could mistake this name for an operator, or for a service like `NickServ`. */
export function looksOfficial(name: string): boolean {
  // Strip accents, so that Ádmin matches too.
  const unaccented = toLatin(name).normalize('NFD').replaceAll(/\p{M}/gu, '');
  if (RESERVED_NON_LATIN.test(foldForSearch(name))) return true;

  // The digit 1 can be read as an l or as an i, so both readings are checked.
  const readings = [
    unaccented.toLowerCase(),
    normalizeConfusables(unaccented, 'l'),
    normalizeConfusables(unaccented, 'i'),
  ];
  return readings.some((reading) => RESERVED.has(reading) || hasReservedPart(reading));
}

const hasReservedPart = (name: string): boolean =>
  name.split(/[^a-z]+/).some((part) => RESERVED_PARTS.has(mergeIAndL(part)) || part.endsWith('serv'));

/** Whether IRC clients treat this exact name as a service, and may send it a password. */
export const isService = (name: string): boolean => SERVICES.has(name.toLowerCase()) || endsInServ(name);

/**
 * Whether the name ends like `NickServ`. No real person has such a name, so it is refused even on servers
 * that have turned the other checks of names off.
 */
export const endsInServ = (name: string): boolean => name.toLowerCase().endsWith('serv');

/**
 * The size limit of a compiled pattern. Matching then takes well under a millisecond per name, and no
 * hand-typed pattern is larger.
 */
const MAX_INSTRUCTIONS = 1000;

/** A regular expression over whole names. */
export interface NamePattern {
  /** The worst-case cost of one match, in engine steps. Matching is linear in the name for every pattern. */
  readonly stepsPerName: number;
  matches(name: string): boolean;
}

type PatternResult =
  | { readonly kind: 'pattern'; readonly pattern: NamePattern }
  | { readonly kind: 'refused'; readonly why: string };

/**
 * Compiles a pattern for the linear-time engine RE2. That can take milliseconds, which is too slow for the
 * parser of requests.
 */
export const compilePattern = (source: string): PatternResult => {
  let compiled: RE2JS;
  try {
    compiled = RE2JS.compile(source);
  } catch {
    return { kind: 'refused', why: `"${quoteInput(source)}" is not a valid pattern` };
  }

  const instructions = compiled.programSize();
  if (instructions > MAX_INSTRUCTIONS) {
    return {
      kind: 'refused',
      why: `the pattern "${quoteInput(source)}" is too large, use fewer or smaller repetitions`,
    };
  }

  return {
    kind: 'pattern',
    pattern: { stepsPerName: instructions, matches: (name) => compiled.testExact(name) },
  };
};
