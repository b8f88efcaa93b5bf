/*
 * Reads a list of recipients that has no header row. A line is either a row about one person, such as
 * `Ann,ann@example.com,Sales`, or a series of addresses, such as `Ann <ann@example.com>; bob@example.com`.
 */

import {
  notAnAddress,
  readCell,
  readEntries,
  severalAddresses,
  type Entry,
  type LineEntries,
} from './entries.ts';
import type { Row } from './rows.ts';

/** @param lines the lines from which the rows were parsed. */
export function readLines(rows: readonly Row[], lines: readonly string[]): readonly LineEntries[] {
  // The table consists of the most rows that have their address in the same column. An address elsewhere may
  // be a manager's, or the end of `ann,lee@example.com`.
  const withAddresses = rows.filter(({ addressColumns }) => addressColumns.length > 0);
  const groups = [...Map.groupBy(withAddresses, ({ addressColumns }) => addressColumns.join()).values()];
  const [largest = []] = groups.toSorted((a, b) => b.length - a.length);
  const table = new Set(largest);

  return rows.map((row) => {
    const source = lines[row.line - 1] ?? '';
    const isRow = table.has(row) && (table.size > 1 || (groups.length === 1 && isRowByItself(source)));

    // Outlook puts `; ` after each recipient, so `ann@example.com; Sales` names two.
    const isFromOutlook = source.includes('; ', source.indexOf('@'));
    return { line: row.line, entries: readLine(row, isRow && !isFromOutlook ? 'row' : 'series') };
  });
}

/** Matches `ann@example.com, Sales`, `Sales; ann@example.com` and `ann,lee@example.com`. */
const SERIES_OR_TYPING_ERROR = /^[^,;@]+@|; |^[\w.-]+,[^ ,]+$/;

const isRowByItself = (line: string): boolean => line.includes('\t') || !SERIES_OR_TYPING_ERROR.test(line);

function readLine({ cells, text, addressColumns }: Row, form: 'row' | 'series'): readonly Entry[] {
  const [cell, ...others] = new Set(addressColumns.map((column) => cells[column] ?? ''));
  if (cell === undefined) return [notAnAddress(text)];

  // `ben.example.com` beside `ann@example.com` is not a name or a website, but has lost its `@`.
  const [, domain] = /@([\w.-]+)/.exec(cell) ?? [];
  const mistyped = text.split(/[,;] ?/).find((it) => it.endsWith(`.${domain}`) && !/@|^www\.|^http/.test(it));
  if (mistyped !== undefined) return [notAnAddress(mistyped)];

  const hasOtherCells = cells.some((it) => it !== '' && !it.includes('@'));
  if (form === 'series' || !hasOtherCells) return readEntries(text);
  if (others.length === 0) return [readCell(cell)];

  // In `Ann,ann@example.com,boss@example.com`, only a header could choose among the addresses.
  return text.includes('<') ? readEntries(text) : [severalAddresses(text)];
}
