/*
 * Reads the recipients of an invitation from a list that was typed, pasted from Outlook, or saved as CSV. One
 * entry without exactly one address fails the whole list, so that nobody is silently left out, and no code
 * reaches the wrong person. The command line and the admin API both use this.
 */

import { quoteInput } from '../../../chat/text/visible-text.ts';
import type { NumberedEntry } from './entry.ts';
import { readLines } from './lines.ts';
import { readTable } from './table.ts';

export type RecipientList =
  | { readonly kind: 'valid'; readonly addresses: readonly string[] }
  /** `problem` continues a sentence that begins with the list's name, and lacks the final period. */
  | { readonly kind: 'invalid'; readonly problem: string };

/** As many as a node's queue of emails holds. */
const MAX_RECIPIENTS = 1_000;
const MAX_LINES = 10_000;

const DELIMITERS = [',', ';', '\t'];
/** The first line with which a file tells Excel its delimiter. */
const DELIMITER_LINE = /^"?sep=([^"\n])"?[,;\t]*$/im;

/** A blank text is a valid list without addresses. The caller limits the text's length. */
export function readRecipients(list: string): RecipientList {
  // `"$(cat list.csv)"` turns the byte order mark of UTF-16 into replacement characters.
  const text = list.replaceAll(/^\ufffd{2}|\ufeff/gm, '').replaceAll(/\r\n?/g, '\n');
  if (text.trim() === '') return { kind: 'valid', addresses: [] };

  // The last line's break does not begin another line.
  const lines = (text.endsWith('\n') ? text.slice(0, -1) : text).split('\n', MAX_LINES + 1);
  if (lines.length > MAX_LINES) return invalid('must have at most 10,000 lines');

  const entries = entriesOf(text);
  const faults = entries.flatMap((entry) => (entry.kind === 'address' ? [] : [entry]));
  if (faults.length > 0) return invalid(describeFaults(faults));
  if (entries.length === 0) return invalid('must list at least one email address');

  return withoutDuplicates(entries.flatMap((entry) => (entry.kind === 'address' ? [entry.address] : [])));
}

/** Makes one list of valid addresses, which may come from several. */
export function withoutDuplicates(all: readonly string[]): RecipientList {
  const addresses = [...new Map(all.map((address) => [address.toLowerCase(), address])).values()];
  if (addresses.length <= MAX_RECIPIENTS) return { kind: 'valid', addresses };

  return invalid('must have at most 1,000 addresses. Split the list');
}

const invalid = (problem: string): RecipientList => ({ kind: 'invalid', problem });

/** Reads the text as a table if it has a header row, and otherwise line by line. */
function entriesOf(text: string): readonly NumberedEntry[] {
  const declared = DELIMITER_LINE.exec(text);
  const declaresDelimiter = declared?.index === 0;
  if (!declaresDelimiter) return readTable(text, DELIMITERS) ?? readLines(text, DELIMITERS);

  // Remove the declaration. Its line break stays, so that the other lines keep their numbers.
  const rest = text.slice(declared[0].length);
  const delimiter = declared[1] ?? ',';
  return readTable(rest, [delimiter]) ?? readLines(rest.replaceAll(delimiter, '\t'), DELIMITERS);
}

function describeFaults(faults: readonly Exclude<NumberedEntry, { kind: 'address' }>[]): string {
  const named = faults.slice(0, MAX_RECIPIENTS).map(({ kind, line, text }) => {
    const quoted = quoteInput(text.replaceAll(/\s+/g, ' ').trim());
    return `  line ${line}: "${quoted}" ${kind === 'none' ? 'is not one' : 'has several'}`;
  });
  const more = faults.length > named.length ? [`  and ${faults.length - named.length} more`] : [];

  return [
    'must have exactly one email address for each person:',
    ...named,
    ...more,
    'Nothing was sent. Correct or remove these entries. Write a name as in Ann <ann@example.com>. In a table, give the right column the heading "Email"',
  ].join('\n');
}
