/*
 * Reads a list of recipients that has no header row. Each line is either a row about one person, such as
 * `Ann,ann@example.com,Sales`, or a series of entries, such as `Lee, Ann <ann@example.com>; bob@example.com`.
 *
 * From `entry.ts`, `readEntry` reads one person's text, and fails unless it has exactly one address.
 * `candidatesIn` lists the words with an `@`. `resemblesAddress` detects a text such as `ben.example.com`,
 * and `namesOwnerOf` a name that the address repeats, such as `Ann` for `ann.lee@example.com`.
 */

import { withoutQuotedNames } from '../../../chat/text/mail-addresses.ts';
import {
  candidatesIn,
  namesOwnerOf,
  readEntry,
  resemblesAddress,
  type Entry,
  type NumberedEntry,
} from './entry.ts';
import { rowsOf, type Row } from './rows.ts';

/** Returns the entries of all lines. @param delimiters those that may separate the cells of a row. */
export function readLines(text: string, delimiters: readonly string[]): readonly NumberedEntry[] {
  const rows = rowsOf(text, delimiters);

  // Alone, `ann@example.com;Sales` may be two recipients. But if two or more lines have the same number of
  // cells, they count as the rows of a table.
  const rowsByWidth = new Map<number, number>();
  for (const { cells } of rows.filter(canBeRow))
    rowsByWidth.set(cells.length, (rowsByWidth.get(cells.length) ?? 0) + 1);

  return rows.flatMap((row) => {
    const isInTable = canBeRow(row) && (rowsByWidth.get(row.cells.length) ?? 0) > 1;
    const entries = isInTable || isAboutOnePerson(row) ? [readEntry(row.text)] : readLine(row.text);
    return entries.map((entry) => ({ ...entry, line: row.line }));
  });
}

/** Matches the end of `Ann <ann@example.com>; ` or of `ann@example.com; `. */
const SEMICOLON_AFTER_ADDRESS = /(?:>|@[\w.-]{1,254}) ?; /;
const ADDRESS_OR_WEBSITE = /@|^www\.|^https?:/;

/** Whether nothing suggests that the line names a second recipient. */
function canBeRow({ text, cells }: Row): boolean {
  const [address = '', ...others] = candidatesIn(text);

  // Outlook puts `; ` after each recipient.
  if (others.length > 0 || SEMICOLON_AFTER_ADDRESS.test(text)) return false;

  // A row may have a website, or a user name such as `ann.lee`. But a cell that ends in the address's domain,
  // such as `ben.example.com`, is probably a second address that has lost its `@`.
  const [, domain = ''] = address.toLowerCase().split('@');
  const hasLostItsAt = (cell: string): boolean =>
    !ADDRESS_OR_WEBSITE.test(cell) && cell !== domain && cell.endsWith(domain);
  return domain === '' || !cells.some((cell) => hasLostItsAt(cell.toLowerCase()));
}

/** Whether a line that is not part of a table is a row all the same. */
function isAboutOnePerson({ text, cells }: Row): boolean {
  // `; ` between entries, a second address, and `Ann <ann@example.com>` are all signs of a series.
  const [address, ...others] = candidatesIn(text);
  if (address === undefined) return !/; /.test(text);
  if (others.length > 0 || text.includes('<')) return false;

  // The other cells are details of this person, unless one is a mistyped address.
  // Tabs suggest a row that was copied from a spreadsheet.
  const details = cells.filter((cell) => !cell.includes('@'));
  if (details.some(resemblesAddress)) return false;
  if (text.includes('\t') || namesOwnerOf(address, details.join(' '))) return true;

  // A name usually comes before its address, and has a capital, unlike the start of `ann,lee@example.com`.
  // Semicolons usually separate recipients.
  const [first = ''] = cells;
  const startsWithName = !first.includes('@') && !/^\p{Ll}+$/u.test(first);
  return startsWithName && !text.includes(';');
}

/** Reads a series of entries. */
export function readLine(line: string): readonly Entry[] {
  // A separator within a name's quotes or a comment's parentheses separates nothing.
  const text = withoutQuotedNames(line).replaceAll(/\([^()@]{0,200}\)/g, '()');

  // A row with other cells and several addresses, such as `Ann,ann@example.com,boss@example.com`, is one
  // faulty entry, because only a header could choose among them. `<` or `; ` would suggest a series instead.
  const cells = text.split(/[,;\t]/).filter(hasContent);
  const isWideRow = !/<|; /.test(text) && cells.some((cell) => !cell.includes('@'));
  if (isWideRow && candidatesIn(text).length > 1 && !cells.some(isMistyped))
    return [{ kind: 'several', text: line }];

  // Split at semicolons first, then at commas, and last at spaces.
  const parts = text.split(';').filter(hasContent);
  return parts.flatMap((part) => splitAtCommas(part, parts.length > 1)).flatMap(readNeighbors);
}

const hasContent = (text: string): boolean => /[^\s"'(),.]/.test(text);

const isMistyped = (field: string): boolean => !field.includes('@') && resemblesAddress(field);

/**
 * Splits at commas and tabs. `Lee, Ann <ann@example.com>` gives one entry, because `Lee` is the start of a
 * name, and so is dropped.
 * @param isBetweenSemicolons whether the text is one of several parts that semicolons separate.
 */
function splitAtCommas(text: string, isBetweenSemicolons: boolean): readonly string[] {
  const fields = text.split(/[,\t]/).filter(hasContent);
  const addressCount = fields.filter((field) => field.includes('@')).length;
  if (addressCount === 0) return [text];

  const entries: string[] = [];
  let withoutAddress: string[] = [];
  for (const field of fields) {
    if (!field.includes('@')) {
      withoutAddress.push(field);
      continue;
    }

    // The fields since the last address are either the start of this name, or entries without an address.
    const isStartOfName = startOfNameTest(field, addressCount === 1, isBetweenSemicolons);
    for (const other of withoutAddress) if (!isStartOfName(other)) entries.push(other);
    entries.push(field);
    withoutAddress = [];
  }
  return [...entries, ...withoutAddress];
}

const MAX_NAME_LENGTH = 200;

/** Returns a test for whether an earlier field begins the name that belongs to the address in `field`. */
function startOfNameTest(
  field: string,
  isOnlyAddress: boolean,
  isBetweenSemicolons: boolean,
): (earlier: string) => boolean {
  const [address = ''] = candidatesIn(field);
  // `Ann <ann@example.com>` has a name, and `Ann Lee <ann@example.com>` a full one.
  const hasName = /^[^<@\p{L}]*\p{L}[^<@]*</u.test(field.slice(0, MAX_NAME_LENGTH));
  const hasFullName = /^\s*\p{L}{2,}\s+\p{L}{2,}/u.test(field.slice(0, MAX_NAME_LENGTH));

  return (earlier) => {
    if (resemblesAddress(earlier)) return false;

    // With only one address, all before it is a name, as in `Lee, Ann <ann@example.com>`. Between semicolons,
    // that holds even without the brackets.
    if (isOnlyAddress && (hasName || isBetweenSemicolons)) return true;

    // Otherwise the address must repeat the earlier field, or that field must be the one word that the name
    // lacks, as `Lee` is before `Ann <sales@example.com>`.
    const isOneWord = !/\S\s+\S/.test(earlier);
    return namesOwnerOf(address, earlier) || (hasName && !hasFullName && isOneWord);
  };
}

/** The words that join addresses in a sentence. */
const CONJUNCTION = /(?<=^|\s)(?:and|und|et|y|&)\s/g;

/** Reads entries that only spaces separate, such as `ann@example.com Bob <bob@example.com>`. */
function readNeighbors(text: string): readonly Entry[] {
  const joined = text.replaceAll(CONJUNCTION, ' ');
  if (candidatesIn(joined).length <= 1) return [readEntry(text.includes('@') ? joined : text)];

  // Each entry ends with its address. The words before that must belong to it, or they may be a person
  // without an address.
  const entries: Entry[] = [];
  let words: string[] = [];
  for (const word of joined.split(/\s+|(?<=>)/).filter(hasContent)) {
    words.push(word);
    if (!word.includes('@')) continue;

    const entry = words.join(' ');
    const isOneEntry = belongsTo(words.slice(0, -1).join(' '), word);
    entries.push(isOneEntry ? readEntry(entry) : { kind: 'none', text: entry });
    words = [];
  }
  return words.length === 0 ? entries : [...entries, { kind: 'none', text: words.join(' ') }];
}

/** Whether the text `before` an address is empty, a label such as `To:`, or the name of its owner. */
function belongsTo(before: string, address: string): boolean {
  if (before === '' || before.endsWith(':')) return true;
  if (resemblesAddress(before)) return false;

  const isInBrackets = /^[<([]/.test(address);
  return isInBrackets || namesOwnerOf(address, before);
}
