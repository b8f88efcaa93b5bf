/* Reads the email addresses that an administrator has pasted from a spreadsheet or a mail program. */

import {
  addressCandidatesIn,
  addressesIn,
  isMailAddress,
  withoutQuotedNames,
} from '../../../chat/text/mail-addresses.ts';

export interface PastedAddresses {
  /** The valid addresses, without duplicates. */
  readonly addresses: readonly string[];
  /** What may have been meant as a person, but is no valid address. */
  readonly skipped: readonly string[];
}

/** The form reads its text again after each key. This is far more than 100 rows of a spreadsheet need. */
export const MAX_PASTED_LENGTH = 100_000;

export function readPastedAddresses(text: string): PastedAddresses {
  const addresses = addressesIn(text);
  const domains = new Set(addresses.map((it) => it.slice(it.indexOf('@') + 1).toLowerCase()));
  return { addresses, skipped: [...new Set(text.split('\n').flatMap((line) => skippedIn(line, domains)))] };
}

/** The parts of a line that are left out. @param domains those of the list's valid addresses. */
function skippedIn(line: string, domains: ReadonlySet<string>): readonly string[] {
  // A line without any `@` is a table's heading, or a person without an address.
  const candidates = addressCandidatesIn(line);
  if (candidates.length === 0) return /[\p{L}\p{N}]/u.test(line) ? [line.trim()] : [];

  // Other words are names and the like, except one such as `ben.example.com`, which has lost its `@`.
  const hasLostItsAt = (word: string): boolean =>
    !word.includes('@') && domains.has(word.toLowerCase().split('.').slice(-2).join('.'));
  const words = withoutQuotedNames(line).split(/[\s,;<>"]/);
  return [...candidates.filter((it) => !isMailAddress(it)), ...words.filter(hasLostItsAt)];
}
