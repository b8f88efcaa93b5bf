/*
 * Renders the Markdown-like markup of a message for a terminal. `markup` parses the text into a tree of
 * parts, and `render` turns that into styled text. `safeLines` escapes control characters.
 */

import { parseAllFiles, plainFileText } from '../../chat/text/file-address.ts';
import type { Markup } from '../../chat/text/inline-markup.ts';
import { withoutLiteralMarks } from '../../chat/text/literal-mark.ts';
import { markup } from '../../chat/text/markup.ts';
import { safeLines, safeLine } from '../../chat/text/visible-text.ts';

export type TextStyle = 'bold' | 'dim' | 'italic' | 'strikethrough' | 'underline' | 'cyan' | 'yellow';

/** Wraps a text in the escape sequences of a style. */
export type Paint = (style: TextStyle, text: string) => string;

/**
 * The maximum width of a table column. A longer cell sticks out of its column. Otherwise every row would be
 * padded to its length, which could multiply the size of the output.
 */
const MAX_COLUMN_WIDTH = 30;

/**
 * A message with its markup rendered for a terminal. The only escape sequences in it are those of `paint`.
 * @param message its ID, for the links to its files.
 */
export function styledText(text: string, paint: Paint, message?: number): string {
  // If the message has files, only its caption is markup. Their names and links follow unstyled.
  const { caption } = parseAllFiles(text);
  const fileSuffix = plainFileText(text, () => message).slice(caption.length);

  const parts = markup(safeLines(caption));
  const [first] = parts;
  // The message follows its author's name, so a block at its start needs a line break first.
  const leadingBreak = first !== undefined && isBlock(first) ? '\n' : '';
  return leadingBreak + render(parts, [], paint) + safeLines(fileSuffix);
}

const isBlock = ({ type }: Markup): boolean => ['block', 'quote', 'list', 'heading', 'table'].includes(type);

const unstyled = (parts: readonly Markup[]): string => render(parts, [], (_style, text) => text);

/** Applies all active styles to each run of text separately, because terminals cannot nest styles. */
function render(parts: readonly Markup[], styles: readonly TextStyle[], paint: Paint): string {
  const paintText = (text: string, ...extra: readonly TextStyle[]): string =>
    text.replace(/.+/g, (line) =>
      [...styles, ...extra].reduce((styled, style) => paint(style, styled), line),
    );
  const renderNested = (content: readonly Markup[], ...extra: readonly TextStyle[]): string =>
    render(content, [...new Set([...styles, ...extra])], paint);

  const renderPart = (part: Markup): string => {
    switch (part.type) {
      case 'words':
        return paintText(withoutLiteralMarks(part.text));
      case 'code':
      case 'block':
        return paintText(part.text, 'cyan');
      case 'mention':
      case 'room':
        return paintText(part.name, 'bold');
      case 'bold':
      case 'italic':
        return renderNested(part.content, part.type);
      // Many terminals ignore this style, and would show what the author has taken back as if it held.
      case 'struck':
        return `${paintText('~~')}${renderNested(part.content, 'strikethrough')}${paintText('~~')}`;
      case 'heading':
        return renderNested(part.content, 'bold', 'underline');
      case 'quote':
        return renderNested(part.content).replace(/^/gm, paint('dim', '│ '));
      case 'list':
        return renderList(part, renderNested);
      case 'table':
        return renderTable(part, renderNested);
      case 'link': {
        // Show the URL after the label, unless they are the same, so that a label cannot hide where a link
        // leads.
        const label = unstyled(part.content);
        const labelIsUrl = part.url === label || part.url === `http://${label}`;
        const isWebLink = part.url.startsWith('http');
        if (labelIsUrl || !isWebLink) return renderNested(part.content, 'underline');
        return `${renderNested(part.content)} (${paintText(safeLine(part.url), 'underline')})`;
      }
      default:
        return part satisfies never;
    }
  };

  // A block must start and end on a line of its own.
  const texts = parts.map(renderPart);
  return texts
    .map((text, at) => {
      const bordersBlock = at > 0 && parts.slice(at - 1, at + 1).some(isBlock);
      const hasLineBreak = text.startsWith('\n') || texts[at - 1]?.endsWith('\n') === true;
      return bordersBlock && !hasLineBreak ? `\n${text}` : text;
    })
    .join('');
}

/** Renders the content of a part, with the styles around it and any further ones. */
type RenderNested = (content: readonly Markup[], ...extra: readonly TextStyle[]) => string;

/** Renders an item a line. An item's further lines are indented to the end of its bullet. */
function renderList({ items }: Extract<Markup, { type: 'list' }>, renderNested: RenderNested): string {
  return items
    .map(({ number, content }) => {
      const bullet = number === null ? '• ' : `${number}. `;
      return bullet + renderNested(content).replaceAll('\n', `\n${' '.repeat(bullet.length)}`);
    })
    .join('\n');
}

function renderTable(
  { rows, columns }: Extract<Markup, { type: 'table' }>,
  renderNested: RenderNested,
): string {
  // Cells are measured without styles, because escape sequences take no room on the screen.
  const widths: number[] = [];
  for (const row of rows)
    for (const [at, cell] of row.entries())
      widths[at] = Math.min(MAX_COLUMN_WIDTH, Math.max(widths[at] ?? 0, unstyled(cell).length));

  const aligned = (cell: readonly Markup[], at: number, isHeader: boolean): string => {
    const text = isHeader ? renderNested(cell, 'bold') : renderNested(cell);
    const gap = ' '.repeat(Math.max(0, (widths[at] ?? 0) - unstyled(cell).length));
    return columns[at] === 'end' ? gap + text : text + gap;
  };

  return rows
    .map((row, number) =>
      row
        .map((cell, at) => aligned(cell, at, number === 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}
