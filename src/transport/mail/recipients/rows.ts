/* Splits a list of recipients into the rows and cells of CSV. */

import { CsvError, parse, type Options } from 'csv-parse/sync';
import { isHeading } from './headings.ts';

export interface Row {
  /** The number of the line on which the row starts. A quoted cell can span lines. */
  readonly line: number;
  /** The cells, trimmed, and with one space for each run of white space. */
  readonly cells: readonly string[];
  /** The cells that are not empty, as one list of addresses. */
  readonly text: string;
  /** The indexes of the cells that have an `@`. */
  readonly addressColumns: readonly number[];
}

/** How many lines are searched for the delimiter and the header. */
export const TOP_LINES = 30;

const DELIMITERS = ['\t', ';', ','];

/** A cell with at most separators, or the rule that PowerShell prints below a header. */
const BLANK = /^[ ,;-]*$/;

/** Returns the rows that are not blank. */
export function rowsOf(lines: readonly string[]): readonly Row[] {
  // A first line such as `sep=;` tells Excel the delimiter.
  const [, declared] = /^"?sep=([^"])"?[,;\t]*$/i.exec(lines[0] ?? '') ?? [];
  if (declared !== undefined) return splitAt(declared, lines.with(0, ''));

  // Otherwise it is the one that gives the most headings and addresses a cell of their own.
  const scoreOf = (delimiter: string): number =>
    splitAt(delimiter, lines.slice(0, TOP_LINES))
      .flatMap(({ cells }) => (cells.length > 1 ? cells : []))
      .filter((cell) => isHeading(cell) || /^[^,;@]+@[^,;@]+$/.test(cell)).length;
  const scores = DELIMITERS.map(scoreOf);
  return splitAt(DELIMITERS[scores.indexOf(Math.max(...scores))] ?? ',', lines);
}

function splitAt(delimiter: string, lines: readonly string[]): readonly Row[] {
  const options = { delimiter, record_delimiter: '\n', relax_column_count: true, ltrim: true };

  // A list with `"Lee, Ann" <ann@example.com>` is not valid CSV. Each line is then read alone, so that a
  // stray quote cannot hide the lines below it.
  const records =
    parseOrNull(lines.join('\n'), options) ??
    lines.map((line) => parseOrNull(line, { ...options, relax_quotes: true })?.[0] ?? line.split(delimiter));

  let nextLine = 1;
  return records.flatMap((record) => {
    const line = nextLine;
    nextLine += record.join('').split('\n').length;

    const cells = record.map((cell) => cell.replaceAll(/\s+/g, ' ').trim());
    const text = cells.filter((cell) => cell !== '').join(delimiter === ',' ? ', ' : '; ');
    const addressColumns = [...cells.keys()].filter((column) => cells[column]?.includes('@'));
    return cells.every((cell) => BLANK.test(cell)) ? [] : [{ line, cells, text, addressColumns }];
  });
}

function parseOrNull(text: string, options: Options): readonly (readonly string[])[] | null {
  try {
    return parse(text, options);
  } catch (error) {
    if (error instanceof CsvError) return null;
    throw error;
  }
}
