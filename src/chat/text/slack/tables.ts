/* Makes the lines of a table in the chat's markup, and recognizes those that a sender wrote in Markdown. */

import { tableAt } from '../markup.ts';
import { isObject } from '../webhook-fields.ts';
import { lineOf, ownMarkup, wordsOf, type Line, type Span } from './spans.ts';

const DELIMITERS = new Map<unknown, string>([
  ['center', ':-:'],
  ['right', '--:'],
]);
const ROW_START = ownMarkup('| ');
const BETWEEN_CELLS = ownMarkup(' | ');
const ROW_END = ownMarkup(' |');

/**
 * The first row becomes the header. A table without any text has no lines.
 * @param rows has a line for each cell.
 * @param settings Slack's `column_settings`.
 */
export function tableLines(rows: readonly (readonly Line[])[], settings: unknown): readonly Line[] {
  if (rows.every((cells) => cells.every(({ spans }) => spans.length === 0))) return [];

  // The header decides the number of columns, so it is filled up to the longest row.
  const [first = [], ...others] = rows.filter((cells) => cells.length > 0);
  const length = rows.reduce((max, cells) => Math.max(max, cells.length), 0);
  const header = Array.from({ length }, (_, column) => first[column] ?? lineOf());

  const delimiters = header.map((_, column) => {
    const setting: unknown = Array.isArray(settings) ? settings[column] : undefined;
    return DELIMITERS.get(isObject(setting) && setting['align']) ?? '---';
  });
  return [
    { ...rowOf(header), row: 'first' },
    { ...lineOf(ownMarkup(`| ${delimiters.join(' | ')} |`)), row: 'later' },
    ...others.map(rowOf),
  ];
}

function rowOf(cells: readonly Line[]): Line {
  const spans: Span[] = [];
  for (const cell of cells) {
    spans.push(spans.length === 0 ? ROW_START : BETWEEN_CELLS);
    for (const span of cell.spans) spans.push(inCell(span));
  }
  return { spans: [...spans, ROW_END], isQuoted: false, row: 'later' };
}

/** A bar would end the cell, and a line break the row. */
function inCell(span: Span): Span {
  if (span.kind === 'link')
    return { ...span, url: span.url.replaceAll('|', '%7C'), label: span.label.map(inCell) };

  const text = span.text.replaceAll('|', '\\|').replaceAll('\n', ' ');
  if (span.kind !== 'block' && span.kind !== 'code') return text === span.text ? span : { ...span, text };

  // Code with a backtick at its edge would be written as a block.
  return { ...span, kind: 'code', text: /^`|`$/.test(text) ? ` ${text} ` : text };
}

/** Sets `row` in the lines of a Markdown text that form a table. */
export function withMarkdownRows(lines: readonly Line[]): readonly Line[] {
  const texts = lines.map(({ spans }) => spans.map((it) => (it.kind === 'text' ? it.text : 'x')).join(''));

  let tableEnd = 0;
  return lines.map((line, at) => {
    if (at < tableEnd) return { ...line, row: 'later' };
    tableEnd = at + (tableAt(texts, at)?.lines.length ?? 0);
    return at < tableEnd ? { ...line, row: 'first' } : line;
  });
}

/** Whether the table above would take this line for one more row, as it does with any line that has a bar. */
export const wouldJoinTable = (line: Line, above: Line | undefined): boolean =>
  above?.row !== undefined && line.row !== 'later' && wordsOf(line.spans).includes('|');
