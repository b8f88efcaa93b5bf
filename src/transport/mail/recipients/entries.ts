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

export interface LineEntries {
  readonly line: number;
  readonly entries: readonly Entry[];
}

export const notAnAddress = (text: string): Fault => ({ text, problem: 'is not one' });
export const severalAddresses = (text: string): Fault => ({ text, problem: 'has several' });

/** Reads any number of addresses, with or without names. */
export function readEntries(text: string): readonly Entry[] {
  const standardForm = withoutQuotedNames(text)
    // Outlook repeats an address as a link: `ann@example.com<mailto:ann@example.com>`.
    .replaceAll(/<mailto:([^<>]+)>/g, (link, to, at, all) => (all.endsWith(to, at) ? '' : link))
    // Comments such as `(Sales)`, labels and quotes say nothing about the address.
    .replaceAll(/\([^()@]*\)|\b(?:to|cc|bcc|mailto|smtp):|"/gi, ' ')
    // `Ann (ann@example.com)` and `Ann [ann@example.com]` mean `Ann <ann@example.com>`.
    .replaceAll(/[([<] ?([^ ()[\]<>@]+@[^ ()[\]<>@]+) ?[)\]>](?! ?<)/g, '<$1>')
    // A space after an address separates like a comma.
    .replaceAll(/(@[^ ,;@]+) (?! ?<)/g, '$1, ');

  // The parser would take `Sales; Ann <ann@example.com>` for one person, so it gets each part alone.
  return standardForm.split(';').flatMap(readPart);
}

function readPart(part: string): readonly Entry[] {
  const mailboxes = addressparser(part);
  const words = new Set(part.split(/\.?(?:[ ,]|$)|(?=<)/));

  return mailboxes.map(({ name, address }) => {
    if (!address) return notAnAddress(name);

    // The parser is lenient. It makes `lee@example.com` of `ann lee@example.com`, and closes the gap in
    // `ann. lee@example.com`. So an address must be written in one piece, and after a name, in brackets.
    const isIntact = words.has(`<${address}>`) || (name === '' && words.has(address));
    if (!isIntact) {
      const text = mailboxes.length === 1 ? part : `${name} ${address}`;
      return { text, problem: 'has a stray space, or lacks the < > around an address that has a name' };
    }

    // In `ann@example.com, Sales, Bob <bob@example.com>`, "Sales" may be a surname or another recipient.
    if (name.includes(',') && mailboxes.length > 1)
      return { text: name, problem: 'may be two recipients. If it is one name, put it in double quotes' };

    // This strips Outlook's single quotes, and converts an international domain.
    const [plain = ''] = addressCandidatesIn(address);
    return isMailAddress(plain) ? plain : notAnAddress(address);
  });
}

/** Reads a cell of a table, which must have exactly one address. */
export function readCell(cell: string): Entry {
  const entries = readEntries(cell);
  const [first = notAnAddress(cell)] = entries;
  if (typeof first !== 'string') return first;
  if (!entries.every((entry) => typeof entry === 'string')) return notAnAddress(cell);
  if (entries.some((entry) => entry.toLowerCase() !== first.toLowerCase())) return severalAddresses(cell);

  // A domain without a period may continue in the next cell, as in `ann@example,com`.
  return first.includes('.', first.indexOf('@')) ? first : notAnAddress(cell);
}
