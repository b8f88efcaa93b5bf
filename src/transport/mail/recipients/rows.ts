/* Splits a list of recipients into the rows and cells of CSV. */

import { CsvError, parse, type Options } from 'csv-parse/sync';
import { isHeading } from './headings.ts';

export interface Row {
  /** The number of the line on which the row starts. A quoted cell can span lines. */
  readonly line: number;
  /** The cells, trimmed, and with one space for each run of white space. */
  readonly cells: readonly string[];
  /** The cells that are not empty, as one series. */
  readonly text: string;
}

const DELIMITERS = ['\t', ';', ','];
const SAMPLE_LINES = 30;

/** Matches a first line such as `sep=;`, which tells Excel the delimiter. */
const DECLARED_DELIMITER = /^"?sep=([^"])"?[,;\t]*$/i;
/** Matches `ann@example.com`, but not `Ann;ann@example.com`. */
const LONE_ADDRESS = /^[^,;@]+@[^,;@]+$/;
/** Matches `;;;`, and the `-----` that PowerShell prints below a header. */
const BLANK = /^[ ,;-]*$/;

/** Returns the rows that are not blank. */
export function rowsOf(lines: readonly string[]): readonly Row[] {
  const [, declared] = DECLARED_DELIMITER.exec(lines[0] ?? '') ?? [];
  if (declared !== undefined) return splitAt(declared, lines.with(0, ''));

  // The right delimiter gives the most headings and addresses a cell of their own.
  const scores = DELIMITERS.map((delimiter) => {
    const rows = splitAt(delimiter, lines.slice(0, SAMPLE_LINES)).filter(({ cells }) => cells.length > 1);
    return rows.flatMap(({ cells }) => cells).filter((it) => isHeading(it) || LONE_ADDRESS.test(it)).length;
  });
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
    return BLANK.test(text) ? [] : [{ line, cells, text }];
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
