/* Reads a list of recipients that has a header row. The header chooses the column with the addresses. */

import {
  notAnAddress,
  readCell,
  readEntries,
  severalAddresses,
  type Entry,
  type LineEntries,
} from './entries.ts';
import { EMAIL_HEADINGS, headingOf, isHeading } from './headings.ts';
import { TOP_LINES, type Row } from './rows.ts';

/** The most columns that can be chosen. Outlook has three for each contact. */
const MAX_EMAIL_COLUMNS = 10;

/** How the exports of Slack, Google and Microsoft mark an account that no person uses. */
const INACTIVE_MARKS = [
  { heading: /^(?:account )?status\b/i, value: /^(?:deactivated|disabled|suspended|bot)$/i },
  { heading: /^(?:account ?)?enabled$/i, value: /^false$/i },
  { heading: /^block credential$/i, value: /^true$/i },
];

/** Returns null unless a header says which column to read. */
export function readTable(rows: readonly Row[]): readonly LineEntries[] | null {
  const header = findHeader(rows);
  if (header === null) return null;

  // Files that were joined repeat the header.
  const body = rows.filter(({ line, text }) => line > header.line && text !== header.text);
  const addressColumns = new Set(body.flatMap((row) => row.addressColumns));
  const emailColumns = emailColumnsOf(header, addressColumns);
  if (emailColumns.length === 0) return null;
  if (header.cells.length === 1) return body.map(({ line, text }) => ({ line, entries: readEntries(text) }));

  // "E-mail 2 Address" has a spare address of the same person, unless the table also has "Name 2".
  const hasSecondPerson = header.cells.some((cell) => cell.endsWith('2') && headingOf(cell) === 'name');
  const isSpare = (column: number): boolean => !hasSecondPerson && /\d/.test(header.cells[column] ?? '');
  const startsWithText = body.some(({ cells: [first] }) => first && !first.includes('@'));
  const textColumn = startsWithText ? 0 : header.cells.map(headingOf).indexOf('name');
  const marks = INACTIVE_MARKS.map(({ heading, value }) => ({
    column: header.cells.findIndex((cell) => heading.test(cell)),
    value,
  }));

  const readRow = ({ cells, text }: Row): Entry => {
    // An unquoted `Lee, Ann` shifts the cells after it, and could move a manager into the email column.
    if (cells.length > header.cells.length && addressColumns.size > 1)
      return { text, problem: 'has more cells than the header' };

    // Google Contacts puts ` ::: ` before the spare addresses in a cell.
    const email = emailColumns
      .filter((column) => cells[column])
      .filter((column, index) => index === 0 || !isSpare(column))
      .map((column) => cells[column]?.split(' ::: ')[0])
      .join('; ');
    if (!email.includes('@')) return notAnAddress(text);

    // A line that was typed below the table, such as `bob@example.com,cy@example.com`, only looks like a row.
    // It has another address where the rows have a name or other text.
    const hasOnlyAddresses = cells.every((cell) => cell === '' || cell.includes('@'));
    if (hasOnlyAddresses && cells[textColumn] && cells[textColumn] !== email) return severalAddresses(text);

    const isInactive = marks.some(({ column, value }) => value.test(cells[column] ?? ''));
    return isInactive ? { text: email, problem: 'is marked as deactivated, or as a bot' } : readCell(email);
  };
  return body.map((row) => ({ line: row.line, entries: [readRow(row)] }));
}

/** The last row with the most known headings above the first address. The rows above it are titles. */
function findHeader(rows: readonly Row[]): Row | null {
  let header: Row | null = null;
  let maxHeadings = 1;
  for (const row of rows) {
    if (row.line > TOP_LINES || row.text.includes('@')) break;

    const headings = row.cells.filter(isHeading).length;
    if (headings >= maxHeadings) [header, maxHeadings] = [row, headings];
  }
  return header;
}

/** The columns with people's own addresses. Empty if the header does not tell. */
function emailColumnsOf(header: Row, addressColumns: ReadonlySet<number>): readonly number[] {
  const headings = header.cells.map(headingOf);
  for (const wanted of EMAIL_HEADINGS) {
    // A column "Address" may also hold streets.
    const columns = [...headings.keys()].filter(
      (column) => headings[column] === wanted && (wanted !== 'address' || addressColumns.has(column)),
    );
    if (columns.length > 0) return columns.slice(0, MAX_EMAIL_COLUMNS);
  }

  // No heading tells, but perhaps only one column has addresses. A vague heading alone does not make a
  // header, because `Ben,,Business Contacts` is a person's row.
  return headings.includes('name') && addressColumns.size === 1 ? [...addressColumns] : [];
}
