/* The nodes' check of a new password. The chat page runs it too, and adds stricter ones. */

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
