/* Reads a list of recipients that is a table, with one person in each row. */

import { isMailAddress } from '../../../chat/text/mail-addresses.ts';
import { isSameAddress, notAnAddress, readSeries, type Entry } from './entries.ts';
import * as headings from './headings.ts';
import type { Row } from './rows.ts';

type Entries = readonly { readonly line: number; readonly entry: Entry }[];

/** Matches `Ann <ann@example.com>`, and a line that begins as `ann@example.com, ` does. */
const SIGN_OF_SERIES = /<|^[^,;@\t]+@[^,;\t]+[,;] /;

/** Google Contacts puts this between a person's addresses in one cell. */
const GOOGLE_SEPARATOR = ' ::: ';

/** Returns null unless a header says which column to read. */
export function readWithHeader(rows: readonly Row[]): Entries | null {
  const header = findHeader(rows);
  if (header === undefined) return null;

  // Files that were joined repeat the header.
  const body = rows.filter(({ line, text }) => line > header.line && text !== header.text);
  const withAddresses = columnsWithAddresses(body);
  const emailColumns = new Set(chooseColumns(header, withAddresses));
  if (emailColumns.size === 0) return null;

  // An address in a name column counts too. So `bob@example.com,cy@example.com` below `Name,Email` is refused
  // as two people, and Bob is not silently left out.
  const nameColumns = new Set(columnsWhere(header, headings.isName));
  const isRecipient = (cell: string, column: number): boolean =>
    emailColumns.has(column) ? cell !== '' : nameColumns.has(column) && isMailAddress(cell);

  const spareColumns = new Set(columnsWhere(header, headings.isSpare));
  const startsWithText = body.some(({ cells: [first = ''] }) => first !== '' && !first.includes('@'));

  return body.map((row) => {
    const { line, cells, text } = row;

    // An unquoted `Lee, Ann` shifts the cells after it, and could move a manager into the email column.
    if (cells.length > header.cells.length && withAddresses.size > 1)
      return { line, entry: { text, problem: 'has more cells than the header' } };

    // A spare column, such as "E-mail 2 Address", counts only if the row has no recipient before it.
    const filled = columnsWhere(row, isRecipient);
    const used = filled.filter((column, index) => index === 0 || !spareColumns.has(column));
    const entry = readPerson(row, used);

    // Below `Sales,ann@example.com`, the line `bob@example.com,cy@example.com` is two people, and not a row.
    const [first = ''] = cells;
    const isSeries = startsWithText && first !== '' && cells.every((it) => it === '' || isMailAddress(it));
    if (isSeries && typeof entry === 'string' && !isSameAddress(first, entry))
      return { line, entry: { text, problem: 'has several' } };
    return { line, entry };
  });
}

/** The row with the most headings above the first address. In a tie it is the last, as titles come first. */
function findHeader(rows: readonly Row[]): Row | undefined {
  const firstWithAddress = rows.findIndex(({ text }) => text.includes('@'));
  const top = firstWithAddress === -1 ? rows : rows.slice(0, firstWithAddress);
  const counts = top.map(({ cells }) => cells.filter(headings.isHeading).length);
  return top[counts.lastIndexOf(Math.max(1, ...counts))];
}

/** The columns with people's own addresses, and not a manager's, say. Empty if the header does not tell. */
function chooseColumns(header: Row, withAddresses: ReadonlySet<number>): readonly number[] {
  const bestFirst = [
    columnsWhere(header, headings.isEmail),
    columnsWhere(header, headings.isWorkEmail),
    // A column "Address" may also hold streets.
    columnsWhere(header, (cell, column) => headings.isVague(cell) && withAddresses.has(column)),
    // In `Name,Login`, only "Name" is known. That is enough if just one column has addresses.
    header.cells.some(headings.isName) && withAddresses.size === 1 ? [...withAddresses] : [],
  ];
  return bestFirst.find((columns) => columns.length > 0) ?? [];
}

/** Returns null unless each row has several cells, and only one column has addresses. */
export function readWithoutHeader(rows: readonly Row[], lines: readonly string[]): Entries | null {
  const columns = [...columnsWithAddresses(rows)];
  if (columns.length !== 1 || rows.some(({ cells }) => cells.length < 2)) return null;

  // Neither `ann@example.com; Sales` nor a single `ann,lee@example.com` is safe to read as a row.
  if (lines.some((line) => SIGN_OF_SERIES.test(line))) return null;
  if (rows.length === 1 && !lines.some((line) => line.includes('\t'))) return null;

  return rows.map((row) => ({ line: row.line, entry: readPerson(row, columns) }));
}

/** Reads the one address that a row must have in these columns. */
function readPerson({ cells, text }: Row, columns: readonly number[]): Entry {
  const email = columns.map((column) => cells[column]?.split(GOOGLE_SEPARATOR)[0]).join('; ');
  if (!email.includes('@')) return notAnAddress(text);

  const [entry = notAnAddress(email), ...others] = readSeries(email);
  if (typeof entry !== 'string') return entry;
  if (!others.every((other) => typeof other === 'string')) return notAnAddress(email);
  if (!others.every((other) => isSameAddress(other, entry))) return { text: email, problem: 'has several' };

  // A domain without a period may continue in the next cell, as in `ann@example,com`.
  return entry.includes('.', entry.indexOf('@')) ? entry : notAnAddress(email);
}

const columnsWhere = ({ cells }: Row, test: (cell: string, column: number) => boolean): readonly number[] =>
  cells.flatMap((cell, column) => (test(cell, column) ? [column] : []));

const columnsWithAddresses = (rows: readonly Row[]): ReadonlySet<number> =>
  new Set(rows.flatMap((row) => columnsWhere(row, (cell) => cell.includes('@'))));
