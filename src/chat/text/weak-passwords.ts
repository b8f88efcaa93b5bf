/*
 * The checks of a new password. A node runs `passwordFault` where other machines can connect. The chat page
 * runs `strictPasswordFault`, and so does a node that has a secret.
 */

import { refusalText } from './refusals.ts';

const MIN_LENGTH = 6;
/** Common sequences. A password must not be a part of one. */
const SEQUENCES = [
  '12345678901234567890',
  '09876543210987654321',
  'abcdefghijklmnopqrstuvwxyz',
  'qwertyuiop',
  'qwertzuiop',
  'azertyuiop',
  'password',
];

/**
 * Returns why a new password is easy to guess, as a text for the user, or null. `name` is the account's name.
 */
export const passwordFault = (password: string, name: string): string | null => {
  const lower = password.toLowerCase();
  if (password.length < MIN_LENGTH) return refusalText('password-short', { limit: MIN_LENGTH });
  // A name of digits only would be stripped to nothing, and match every numeric password.
  if (/\D/.test(name) && withoutNumber(lower) === withoutNumber(name.toLowerCase()))
    return refusalText('password-is-name');
  return new Set(lower).size === 1 || SEQUENCES.some((sequence) => sequence.includes(lower))
    ? refusalText('password-common')
    : null;
};

/**
 * Strips trailing digits, because many passwords are the name followed by a number. The lookbehind keeps the
 * match linear.
 */
const withoutNumber = (text: string): string => text.replace(/(?<!\d)\d+$/, '');

/** `bin/build/common-passwords.js` relies on this length. */
const STRICT_MIN_LENGTH = 8;
const PRODUCT_NAME = 'Conclave';
/** The digits and signs that people append to a common password, as in `Password2024!`. */
const USUAL_ENDING = /[\d!?.#*$@]{1,5}$/;
/** Such as `abcabcabc`. The list leaves most of these out. */
const REPETITION = /^(.{1,4})\1+$/;
/** What stands between the words of a name. */
const SEPARATORS = /[\s\p{P}]+/gu;

/** The names that an attacker would try first. `teamName` is empty if the team has none. */
export interface PasswordContext {
  readonly name: string;
  readonly teamName: string;
}

/** Like `passwordFault`, but stricter. `common` has the common passwords, in lower case. */
export function strictPasswordFault(
  password: string,
  { name, teamName }: PasswordContext,
  common: ReadonlySet<string>,
): string | null {
  if (Array.from(password.trim()).length < STRICT_MIN_LENGTH)
    return refusalText('password-short', { limit: STRICT_MIN_LENGTH });
  const basicFault = passwordFault(password, name);
  if (basicFault !== null) return basicFault;

  if (isMadeFrom(password, name)) return refusalText('password-is-name');
  if (isMadeFrom(password, teamName) || isMadeFrom(password, PRODUCT_NAME))
    return refusalText('password-is-chat-name');

  const lower = password.trim().toLowerCase();

  // A listed password can end with such a character itself, as in `trustno1!`.
  const endingLength = USUAL_ENDING.exec(lower)?.[0].length ?? 0;
  const stems = Array.from({ length: endingLength + 1 }, (_, cut) => lower.slice(0, lower.length - cut));
  const isListed = stems.some((stem) => common.has(stem));
  return isListed || REPETITION.test(lower) ? refusalText('password-common') : null;
}

/**
 * Whether the password is the name, or one of its words, with only digits and signs around it. For the name
 * `Acme Labs`, that includes `acme-labs1` and `#Acme2024!`.
 */
function isMadeFrom(password: string, name: string): boolean {
  // A password without letters has an empty stem, which would match an empty or numeric name.
  const stem = stemOf(password);
  return stem !== '' && [name, ...name.split(SEPARATORS)].some((word) => stemOf(word) === stem);
}

/** The text from its first letter to its last, without separators. The lookbehind keeps the match linear. */
const stemOf = (text: string): string =>
  text
    .normalize('NFKC')
    .toLowerCase()
    .replace(/^\P{L}+|(?<!\P{L})\P{L}+$/gu, '')
    .replace(SEPARATORS, '');
