/* Reads addresses as mail programs write them, such as `Lee, Ann <ann@example.com>; bob@example.com`. */

import addressparser from 'nodemailer/lib/addressparser';
import { addressCandidatesIn, isMailAddress, withoutQuotedNames } from '../../../chat/text/mail-addresses.ts';

/** A part of a list that cannot be invited. `problem` continues a sentence that begins with the `text`. */
export interface Fault {
  readonly text: string;
  readonly problem: string;
}

/** A valid address, or a fault. */
export type Entry = string | Fault;

export const notAnAddress = (text: string): Fault => ({ text, problem: 'is not one' });
export const isSameAddress = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();

/** Matches the start of `To: ann@example.com` and of `mailto:ann@example.com`. */
const LABEL = /^(?:to|cc|mailto|smtp): ?/i;

/** Matches `Dr. Lee, Ann <ann@example.com>`, but not `ben.example.com, Ann <ann@example.com>`. */
const SURNAME_FIRST = /^(?:[^@.,]|\. ){1,100},[^@]+@[^,]+>$/;

/** Reads recipients that semicolons or commas separate. Addresses without names need only a space. */
export function readSeries(series: string): readonly Entry[] {
  // Outlook puts semicolons between recipients, and does not quote the comma in a name.
  const recipients = withoutQuotedNames(series)
    .split(';')
    .flatMap((part) => (SURNAME_FIRST.test(part.trim()) ? [part] : part.split(',')));

  return recipients.flatMap((recipient) => {
    const text = recipient.trim().replace(LABEL, '');
    if (text === '') return [];

    const words = text.split(' ');
    return words.every(isMailAddress) ? words : [readRecipient(text)];
  });
}

/** Reads `ann@example.com` or `Ann <ann@example.com>`. */
function readRecipient(text: string): Entry {
  // This strips Outlook's single quotes, and converts an international domain. The last word with an `@` is
  // the address. Outlook may repeat it in the name.
  const [address = '', ...others] = addressCandidatesIn(text).toReversed();
  if (!isMailAddress(address)) return notAnAddress(text);
  if (!others.every((other) => isSameAddress(other, address))) return { text, problem: 'has several' };

  // The parser is lenient, and makes `lee@example.com` of `ann lee@example.com`. So its result must be the
  // whole text, or all that follows the name.
  const written = text.toLowerCase();
  const parsed = addressparser(written, { flatten: true })[0]?.address;
  const isIntact = written === parsed || written.slice(written.indexOf('<')) === `<${parsed}>`;
  return isIntact ? address : { text, problem: 'has stray text, or a name without < > around the address' };
}
