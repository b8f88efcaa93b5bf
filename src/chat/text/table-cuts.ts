/* Adjusts the cuts in a long text, so that each part of a table is a table too, with the same header. */

import { codeIn } from './code-spans.ts';
import type { Cut } from './cut-points.ts';
import { cellsOf, tableAt } from './markup.ts';

const QUOTE = '> ';

/** The numbers are offsets in the text. */
interface Table {
  readonly start: number;
  /** The start of the first row below the header and the delimiter row. */
  readonly bodyStart: number;
  readonly end: number;
  readonly columnCount: number;
  /** What each of its lines begins with. */
  readonly margin: '' | typeof QUOTE;
}

export class TableCuts {
  readonly #text: string;
  /** The text with letters in place of its code, whose bars and line breaks mean nothing to a table. */
  readonly #masked: string;
  readonly #tables: readonly Table[];
  readonly #maxOpeningBytes: number;

  /** @param maxOpeningBytes how much may be added to the start of a part. */
  constructor(text: string, maxOpeningBytes: number) {
    let masked = '';
    for (const { start, end } of codeIn(text))
      masked += text.slice(masked.length, start) + 'x'.repeat(end - start);

    this.#text = text;
    this.#masked = masked + text.slice(masked.length);
    this.#tables = [...tablesIn(this.#masked)];
    this.#maxOpeningBytes = maxOpeningBytes;
  }

  /** Returns this cut or an earlier one. @param from the start of the part that it ends. */
  adjust(cut: Cut, from: number): Cut {
    const table = this.#tables.find(({ start, end }) => start < cut.end && cut.end < end);
    if (table === undefined) return cut;

    // Cut between two rows, or else above the table.
    const lineBreak = this.#masked.lastIndexOf('\n', cut.end);
    const isBetweenRows = lineBreak > table.bodyStart;
    const end = isBetweenRows ? lineBreak : table.start - 1;
    if (end > from)
      return { end, next: end + 1, closing: '', opening: isBetweenRows ? this.#opening(table, '') : '' };

    const isInCodeBlock = cut.opening.includes('\n');
    if (cut.end < table.bodyStart || isInCodeBlock) return cut;

    // The row is longer than a part. Its rest follows empty cells, so that it stays in its column.
    const rowSoFar = this.#masked.slice(lineBreak + 1 + table.margin.length, cut.end);
    const bars = '| '.repeat(cellsOf(`${rowSoFar}x`).length);
    const opening = this.#opening(table, table.margin + bars + cut.opening.replace(QUOTE, ''));
    return opening === '' ? cut : { ...cut, opening };
  }

  /** The header and `rowStart`. A header that is too long is left blank. Empty if that does not fit. */
  #opening({ start, bodyStart, columnCount, margin }: Table, rowStart: string): string {
    const blankHeader = ['| ', '|-'].map((cell) => `${margin}${cell.repeat(columnCount)}|\n`).join('');
    const openings = [this.#text.slice(start, bodyStart), blankHeader].map((header) => header + rowStart);
    return openings.find((it) => new TextEncoder().encode(it).length <= this.#maxOpeningBytes) ?? '';
  }
}

function* tablesIn(text: string): Generator<Table, void> {
  const lines = text.split('\n');
  const unquoted = lines.map((line) => (line.startsWith(QUOTE) ? line.slice(QUOTE.length) : ''));

  let start = 0;
  for (let at = 0; at < lines.length;) {
    const margin = unquoted[at] === '' ? '' : QUOTE;
    const rows = tableAt(margin === '' ? lines : unquoted, at)?.lines;
    const endOfLines = (count: number): number => start + lines.slice(at, at + count).join('\n').length;

    const lineCount = rows?.length ?? 1;
    const end = endOfLines(lineCount);
    if (rows !== undefined)
      yield { start, bodyStart: endOfLines(2) + 1, end, columnCount: cellsOf(rows[0] ?? '').length, margin };

    at += lineCount;
    start = end + 1;
  }
}
