/* Splits a list of recipients into the rows and cells of CSV. */

import { CsvError, parse, type Options } from 'csv-parse/sync';

export interface Row {
  /** The number of the line on which the row starts. A quoted cell can span lines. */
  readonly line: number;
  readonly text: string;
  /** The cells, without their quotes and surrounding spaces. */
  readonly cells: readonly string[];
}

/** An empty cell, or the rule that PowerShell prints below a header. */
const BLANK = /^[\s-]*$/;

/** Returns the rows that are not blank. The text's lines must end in `\n`. */
export function rowsOf(text: string, delimiters: readonly string[]): readonly Row[] {
  const lines = text.split('\n');
  const options = { delimiter: [...delimiters], record_delimiter: '\n', relax_column_count: true };

  // Typed lists are often not valid CSV. Each line is then read alone, so that a stray quote cannot hide the
  // lines below it.
  const records = parseOrNull(text, options) ?? lines.map((line) => parseLineLeniently(line, options));

  // A record takes one line, and one more for each line break in its cells.
  let start = 0;
  const rows = records.map((record): Row => {
    const first = start;
    start += record.join('').split('\n').length;
    const cells = record.map((cell) => cell.trim());
    return { line: first + 1, text: lines.slice(first, start).join(' '), cells };
  });
  return rows.filter(({ cells }) => cells.some((cell) => !BLANK.test(cell)));
}

/** Parses one line. It tolerates quotes inside a cell, and if that fails, treats quotes as ordinary text. */
const parseLineLeniently = (line: string, options: Options): readonly string[] =>
  parseOrNull(line, { ...options, relax_quotes: true })?.[0] ??
  parseOrNull(line, { ...options, quote: false })?.[0] ??
  [];

function parseOrNull(text: string, options: Options): readonly (readonly string[])[] | null {
  try {
    return parse(text, options);
  } catch (error) {
    if (error instanceof CsvError) return null;
    throw error;
  }
}
