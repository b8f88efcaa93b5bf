/*
 * Reads the recipients of an invitation from a list that was typed, pasted from Outlook, or saved as CSV. The
 * first of these rules that fits decides for the whole list:
 *
 * 1. A header names the column with the addresses.
 * 2. A table without a header has addresses in exactly one column.
 * 3. Any other list is a series, such as `Ann <ann@example.com>; bob@example.com`.
 *
 * One row or entry without exactly one address fails the list, so that nobody is silently left out, and no
 * code reaches the wrong person.
 */

import { isGarbled } from '../../../base/text-encoding.ts';
import { quoteInput } from '../../../chat/text/visible-text.ts';
import { readSeries, type Fault } from './entries.ts';
import { rowsOf } from './rows.ts';
import { readWithHeader, readWithoutHeader } from './table.ts';

export type RecipientList =
  | { readonly kind: 'valid'; readonly addresses: readonly string[] }
  /** `problem` continues a sentence that begins with the list's name, and lacks the final period. */
  | { readonly kind: 'invalid'; readonly problem: string };

/** As many as a node's queue of emails holds. */
const MAX_RECIPIENTS = 1_000;
const MAX_LINES = 10_000;
const LINE_BREAK = /\r\n?|\n/;

const HOW_TO_FIX =
  'Nothing was sent. Correct or remove these entries. Write a name as in "Lee, Ann" <ann@example.com>. In a table, put the heading "Email" above the right column';

/** A blank text is a valid list without addresses. The caller limits the text's length. */
export function readRecipients(list: string): RecipientList {
  if (list.trim() === '') return { kind: 'valid', addresses: [] };

  const lineCount = list.trimEnd().split(LINE_BREAK, MAX_LINES + 1).length;
  if (lineCount > MAX_LINES) return invalid('must have at most 10,000 lines');

  const lines = list.split(LINE_BREAK, lineCount);
  const rows = rowsOf(lines);
  const entries =
    readWithHeader(rows) ??
    readWithoutHeader(rows, lines) ??
    rows.flatMap(({ line, text }) => readSeries(text).map((entry) => ({ line, entry })));

  const addresses: string[] = [];
  const faults: string[] = [];
  for (const { line, entry } of entries) {
    if (typeof entry === 'string') addresses.push(entry);
    else if (faults.length < MAX_RECIPIENTS) faults.push(`  line ${line}: ${describe(entry)}`);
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

/** Splits `Ann, Lee` into `Ann`, `, ` and `Lee`. */
const WORD_SEPARATOR = /([ ,;]+)/;

function describe({ text, problem }: Fault): string {
  // A file that is not UTF-8 has lost its accented letters. That matters only in an address, so other words
  // with such a letter are left out.
  const words = text.split(WORD_SEPARATOR);
  const garbledAddress = words.find((word) => isGarbled(word) && word.includes('@'));
  if (garbledAddress !== undefined)
    return `"${quoteInput(garbledAddress.replaceAll('\ufffd', '?'))}" cannot be read, because the file is not UTF-8. Save it as "CSV UTF-8"`;

  return `"${quoteInput(words.map((word) => (isGarbled(word) ? '…' : word)).join(''))}" ${problem}`;
}
