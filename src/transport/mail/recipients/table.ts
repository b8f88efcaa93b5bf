/*
 * Reads a list of recipients that has a header row. The header chooses the column with the addresses.
 *
 * `headingOf` classifies a cell of the header: as `email`, `work-email`, a vague `address` (such as
 * "Contact"), `name` or `unknown`. `EMAIL_HEADINGS` has the first three, best first. An entry of the kind
 * `none` has no valid address, and one of the kind `several` has more than one. Either fails the list.
 */

import { candidatesIn, readCell, readEntry, type Entry, type NumberedEntry } from './entry.ts';
import { EMAIL_HEADINGS, headingOf } from './headings.ts';
import { readLine } from './lines.ts';
import { rowsOf, type Row } from './rows.ts';

/** How many lines are searched for the header. Those above it are the table's title. */
const MAX_HEADER_LINE = 30;

interface Header {
  readonly row: Row;
  /** How many of its headings are known. */
  readonly known: number;
}

interface Table {
  readonly header: Row;
  /** The indexes of the columns with people's own addresses. */
  readonly columns: readonly number[];
  /** Whether the first column has something other than addresses. */
  readonly startsWithText: boolean;
  /** Whether a row can be about two people, because there is a column such as "Name 2". */
  readonly hasSecondPerson: boolean;
}

/**
 * Returns the entries, or null if the text has no header.
 * @param delimiters those that may separate the cells.
 */
export function readTable(text: string, delimiters: readonly string[]): readonly NumberedEntry[] | null {
  // Under the right delimiter, the most headings are recognized.
  const top = text.split('\n', MAX_HEADER_LINE).join('\n');
  const [best] = delimiters
    .map((delimiter) => ({ delimiter, known: findHeader(rowsOf(top, [delimiter]))?.known ?? 0 }))
    .sort((a, b) => b.known - a.known);
  if (best === undefined || best.known === 0) return null;

  const rows = rowsOf(text, [best.delimiter]);
  const header = findHeader(rows)?.row;
  if (header === undefined) return null;

  // Files that were joined repeat the header.
  const body = rows.filter(({ line, text }) => line > header.line && text !== header.text);
  const columns = emailColumns(header, body);
  if (isPerson(header, columns)) return null;

  const table = {
    header,
    columns,
    startsWithText: body.some(({ cells: [first = ''] }) => first !== '' && !first.includes('@')),
    hasSecondPerson: header.cells.some(isSecondName),
  };
  return body.flatMap((row) => readRow(row, table).map((entry) => ({ ...entry, line: row.line })));
}

/**
 * Whether the supposed header is really a person's row. `Ben,,Business Contacts` only happens to have a word
 * of a vague heading, and the column below that word has no addresses.
 */
function isPerson({ cells }: Row, columns: readonly number[]): boolean {
  const headings = cells.map(headingOf);
  const isVague = headings.every((heading) => heading === 'address' || heading === 'unknown');
  return isVague && !columns.some((column) => headings[column] === 'address');
}

/** Matches "Name 2", but not Outlook's "E-mail 2 Display Name". */
const isSecondName = (heading: string): boolean => heading.endsWith('2') && headingOf(heading) === 'name';

/** Finds the row with the most known headings above the first address. A title may have one too. */
function findHeader(rows: readonly Row[]): Header | null {
  let best: Header | null = null;
  for (const row of rows) {
    if (row.line > MAX_HEADER_LINE || row.text.includes('@')) break;

    const known = row.cells.filter((cell) => headingOf(cell) !== 'unknown').length;
    if (known > (best?.known ?? 0)) best = { row, known };
  }
  return best;
}

/** The most columns that can be chosen. Outlook has three for each contact. */
const MAX_EMAIL_COLUMNS = 10;

/** The indexes of the columns with people's own addresses. Empty if the header does not tell. */
function emailColumns(header: Row, body: readonly Row[]): readonly number[] {
  const headings = header.cells.map(headingOf);
  const withAddresses = new Set(
    body
      .filter((row) => !isShifted(row, header))
      .flatMap(({ cells }) => cells.flatMap((cell, column) => (cell.includes('@') ? [column] : []))),
  );

  for (const wanted of EMAIL_HEADINGS) {
    // A column "Address" may also hold streets.
    const columns = [...headings.keys()].filter(
      (column) => headings[column] === wanted && (wanted !== 'address' || withAddresses.has(column)),
    );
    if (columns.length > 0) return columns.slice(0, MAX_EMAIL_COLUMNS);
  }

  // No heading tells, but perhaps only one column has addresses.
  return withAddresses.size === 1 ? [...withAddresses] : [];
}

/** Whether a row reaches beyond the header, as when `Lee, Ann` lacks its quotes. */
const isShifted = (row: Row, header: Row): boolean => row.cells.length > header.cells.length;

/** The entry for a row that lacks its address. */
const withoutAddress = ({ cells }: Row): Entry => ({
  kind: 'none',
  text: cells.filter((cell) => cell !== '').join(', '),
});

/** Reads a row below the header. `readLine` takes a line that is a series of entries instead of a row. */
function readRow(row: Row, table: Table): readonly Entry[] {
  const { header, columns, startsWithText } = table;
  const { cells, text } = row;

  // Addresses may have been added below the table, or several typed on one line of a single column.
  const isOneColumn = header.cells.length === 1;
  if (cells.length === 1 && !isOneColumn) return readLine(text);
  if (isOneColumn && candidatesIn(text).length > 1) return readLine(text);

  // A line of added addresses can have commas too, and then looks like a row. It shows by an address outside
  // the email columns. In a column of names, the line is read as a series. In a first column that otherwise
  // has text, its meaning is unclear, so it fails.
  if (hasOnlyAddresses(row)) {
    const others = [...cells.keys()].filter((column) => cells[column] !== '' && !columns.includes(column));
    if (others.some((column) => headingOf(header.cells[column] ?? '') === 'name')) return readLine(text);
    if (others.includes(0) && startsWithText) return [{ kind: 'several', text }];
  }

  if (isShifted(row, header)) return [readShiftedRow(row, table)];

  // The header does not say which column has people's own addresses, so any could be a manager's.
  if (columns.length === 0) return [text.includes('@') ? { kind: 'several', text } : withoutAddress(row)];

  return [readEmailCells(row, table)];
}

/** Whether a row has several different addresses, one in each cell that is not empty. */
function hasOnlyAddresses({ cells, text }: Row): boolean {
  const filled = cells.filter((cell) => cell !== '');
  if (filled.length <= 1 || !filled.every((cell) => cell.includes('@'))) return false;
  return candidatesIn(text).length === filled.length;
}

/**
 * Reads a row with more cells than the header. The headings do not apply, so it must have only one address.
 */
function readShiftedRow(row: Row, { header, columns }: Table): Entry {
  const { cells, text } = row;
  const [column = 0] = columns;
  if (cells[column]?.includes('@') === true) return readEntry(text);

  // The email cell has moved to the right, by at most the number of extra cells. If it may be an empty one,
  // an address elsewhere in the row may be another person's.
  const extraCells = cells.length - header.cells.length;
  const possibleCells = cells.slice(column, column + extraCells + 1);
  return possibleCells.includes('') ? withoutAddress(row) : readEntry(cells.join(' '));
}

/** Reads the cells of a regular row that are in the email columns. */
function readEmailCells(row: Row, { header, columns, hasSecondPerson }: Table): Entry {
  const { cells } = row;

  // A numbered column, such as Outlook's "E-mail 2 Address", has another address of the same person. It
  // counts only if the columns before it are empty. If the table has "Name 2", it is another person's, and
  // counts.
  const filled = columns.filter((column) => (cells[column] ?? '') !== '');
  const isNumbered = (column: number): boolean => /\d/.test(header.cells[column] ?? '');
  const isSpareAddress = (column: number): boolean =>
    column !== filled[0] && !hasSecondPerson && isNumbered(column);
  const chosen = filled.filter((column) => !isSpareAddress(column));

  // Two different addresses in the joined cells make the entry fail, as they would in one cell.
  const cell = chosen.map((column) => cells[column]).join(', ');
  return cell.includes('@') ? readCell(cell) : withoutAddress(row);
}
