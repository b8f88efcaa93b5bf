/*
 * Reads the recipients of an invitation from a list that was typed, pasted from Outlook, or saved as CSV. One
 * entry without exactly one address fails the whole list, so that nobody is silently left out, and no code
 * reaches the wrong person. The command line and the admin API both use this.
 */

import { quoteInput } from '../../../chat/text/visible-text.ts';
import type { Fault } from './entries.ts';
import { readLines } from './lines.ts';
import { rowsOf } from './rows.ts';
import { readTable } from './table.ts';

export type RecipientList =
  | { readonly kind: 'valid'; readonly addresses: readonly string[] }
  /** `problem` continues a sentence that begins with the list's name, and lacks the final period. */
  | { readonly kind: 'invalid'; readonly problem: string };

/** As many as a node's queue of emails holds. */
const MAX_RECIPIENTS = 1_000;
const MAX_LINES = 10_000;

const HOW_TO_FIX =
  'Nothing was sent. Correct or remove these entries. Write a name as in Ann <ann@example.com>. In a table, give the right column the heading "Email"';

/** A blank text is a valid list without addresses. The caller limits the text's length. */
export function readRecipients(list: string): RecipientList {
  if (list.trim() === '') return { kind: 'valid', addresses: [] };

  const lines = list.trimEnd().split(/\r\n?|\n/, MAX_LINES + 1);
  if (lines.length > MAX_LINES) return invalid('must have at most 10,000 lines');

  const rows = rowsOf(lines);
  const addresses: string[] = [];
  const faults: string[] = [];
  for (const { line, entries } of readTable(rows) ?? readLines(rows, lines)) {
    for (const entry of entries) {
      if (typeof entry === 'string') addresses.push(entry);
      else if (faults.length < MAX_RECIPIENTS) faults.push(`  line ${line}: ${describe(entry)}`);
    }
  }

  if (faults.length > 0)
    return invalid(
      ['must have exactly one email address for each person:', ...faults, HOW_TO_FIX].join('\n'),
    );
  if (addresses.length === 0) return invalid('must list at least one email address');
  return withoutDuplicates(addresses);
}

/** Makes one list of valid addresses, which may come from several. */
export function withoutDuplicates(all: readonly string[]): RecipientList {
  const addresses = [...new Map(all.map((address) => [address.toLowerCase(), address])).values()];
  if (addresses.length <= MAX_RECIPIENTS) return { kind: 'valid', addresses };

  return invalid('must have at most 1,000 addresses. Split the list');
}

const invalid = (problem: string): RecipientList => ({ kind: 'invalid', problem });

function describe({ text, problem }: Fault): string {
  // A file that is not UTF-8 has lost its accented letters. That matters only in an address, so other words
  // with such a letter are left out.
  const isGarbled = (word: string): boolean => word.includes('\ufffd');
  const words = text.trim().split(/([ ,;]+)/);
  const garbledAddress = words.find((word) => isGarbled(word) && word.includes('@'));
  if (garbledAddress !== undefined)
    return `"${quoteInput(garbledAddress.replaceAll('\ufffd', '?'))}" cannot be read, because the file is not UTF-8. Save it as "CSV UTF-8"`;

  return `"${quoteInput(words.map((word) => (isGarbled(word) ? '…' : word)).join(''))}" ${problem}`;
}
