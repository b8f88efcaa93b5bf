import { codeIn, type Code } from './code-spans.ts';
import { parseAllFiles } from './file-address.ts';
import {
  CODE_PLACEHOLDER,
  mergeText,
  parseInlineMarkup,
  type Alignment,
  type Markup,
} from './inline-markup.ts';
import { withoutLiteralMarks } from './literal-mark.ts';

/*
 * Parses the markup of messages, a subset of Markdown. Ambiguous markup stays plain text, because smileys,
 * formulas and file names use the same characters.
 *
 * Code is replaced by placeholders first. Then come blocks (quotes, lists, headings, tables), and then the
 * inline markup within them. The end of the file does the reverse: `plainText` flattens a message to one
 * line.
 */

/**
 * Parses a message: `**bold**`, `*italic*`, `~~struck~~`, `code`, code blocks, quotes, lists, headings,
 * tables, links and mentions.
 */
export function markup(text: string): readonly Markup[] {
  try {
    if (MAY_HAVE_MARKUP.test(text)) return read(text);
  } catch {
    // Fall back to plain text. Previews, notifications and titles parse texts too, and a parser error must
    // not crash a page or a node.
  }
  return [{ type: 'words', text }];
}

function read(text: string): readonly Markup[] {
  // Replace each piece of code with a placeholder, so that nothing inside it is read as markup.
  const codes = codeIn(text);
  let masked = '';
  let from = 0;
  for (const { start, end } of codes) {
    masked += withoutPlaceholders(text.slice(from, start)) + CODE_PLACEHOLDER;
    from = end;
  }

  return new BlockParser(codes).read(masked + withoutPlaceholders(text.slice(from)), 0);
}

/**
 * A quick test that every text with markup passes. It looks for a character that markup, a link or a phone
 * number needs, for `www.`, or for a dash that may begin a list item.
 */
const MAY_HAVE_MARKUP = /[*_~`@#[•>:+(|\d]|www\.|^ {0,3}-/im;
/** Replaces placeholder characters that the user typed, so that each remaining one stands for code. */
const withoutPlaceholders = (text: string): string => text.replaceAll(CODE_PLACEHOLDER, '\ufffd');

/** The deepest nesting of quotes and lists. Deeper markers are plain text. */
const MAX_DEPTH = 6;
const QUOTED = /^>(?: |$)/;
const HEADING = /^(#{1,6}) +(?=\S)/;
/** The start of a list item. Captures its indentation and its number, if any. */
const LIST_ITEM = /^( {0,3})(?:[-*•]|(\d{1,9})[.)]) +(?=\S)/;
/** An indented line, which continues the list item above it. */
const CONTINUATION = /^ {2,}\S/;
/** A cell of the row below a table's header, such as `--:`. */
const DELIMITER = /^:?-+:?$/;
/** A bar that separates cells, because it is not escaped. */
const BAR = /(?<!\\)\|/;

/** Parses quotes, lists, headings and tables, and their content. */
class BlockParser {
  /** The message's code spans and blocks, in the order of their placeholders. */
  readonly #codes: Iterator<Code>;

  constructor(codes: readonly Code[]) {
    this.#codes = codes.values();
  }

  /**
   * Parses a text into blocks and inline markup.
   * @param depth how many quotes and lists enclose the text.
   * @param minItems the fewest items that form a list.
   */
  read(text: string, depth: number, minItems = 2): readonly Markup[] {
    const lines = text.split('\n');
    const parts: Markup[] = [];
    let plainLines: string[] = [];
    const flushPlain = (end = ''): void => {
      if (plainLines.length > 0) parts.push(...this.#parseInline(plainLines.join('\n') + end));
      plainLines = [];
    };

    for (let at = 0; at < lines.length;) {
      const block = depth < MAX_DEPTH ? blockAt(lines, at, minItems) : null;
      if (block === null) plainLines.push(lines[at] ?? '');
      else {
        flushPlain('\n');
        parts.push(this.#parseBlock(block, depth));
      }
      at += block?.lines.length ?? 1;
    }

    flushPlain();
    return mergeText(parts);
  }

  #parseBlock({ type, lines }: Block, depth: number): Markup {
    const parseNested = (text: string, minItems?: number): readonly Markup[] =>
      this.read(text, depth + 1, minItems);
    switch (type) {
      case 'quote':
        return { type, content: parseNested(lines.map((line) => line.slice(2)).join('\n')) };
      case 'heading':
        return { type, content: this.#parseInline((lines[0] ?? '').replace(HEADING, '')) };
      // Inside an item, a single item is enough for a nested list.
      case 'list':
        return {
          type,
          items: itemsOf(lines).map(({ number, text }) => ({ number, content: parseNested(text, 1) })),
        };
      case 'table':
        return {
          type,
          columns: cellsOf(lines[1] ?? '').map(alignmentOf),
          // The second line is the delimiter row.
          rows: lines
            .filter((_, at) => at !== 1)
            .map((line) => cellsOf(line).map((cell) => this.#parseInline(cell, true))),
        };
      default:
        return type satisfies never;
    }
  }

  /** Puts the code back at its placeholders. In a table's cell, `\|` is a bar even within code. */
  #parseInline(text: string, isCell = false): readonly Markup[] {
    return parseInlineMarkup(text, () => {
      const { value } = this.#codes.next() as IteratorResult<Code, undefined>;
      const code = value?.text ?? '';
      const shown = isCell ? code.replaceAll('\\|', '|') : code;
      if (value?.language !== undefined) return { type: 'block', text: shown, language: value.language };
      return { type: value?.kind ?? 'code', text: shown };
    });
  }
}

/** The consecutive lines of a quote, a list, a heading or a table. */
interface Block {
  readonly type: 'quote' | 'list' | 'heading' | 'table';
  readonly lines: readonly string[];
}

/** Returns the block that begins at this line, or null. */
function blockAt(lines: readonly string[], at: number, minItems: number): Block | null {
  const first = lines[at] ?? '';
  // `# | name` above a delimiter row is a table's header, whose first column has the numbers.
  if (HEADING.test(first)) return tableAt(lines, at) ?? { type: 'heading', lines: [first] };
  if (QUOTED.test(first)) {
    let end = at + 1;
    while (QUOTED.test(lines[end] ?? '')) end += 1;
    return { type: 'quote', lines: lines.slice(at, end) };
  }
  return LIST_ITEM.test(first) ? listAt(lines, at, minItems) : tableAt(lines, at);
}

/**
 * Parses a table. It has a header, a delimiter row such as `|---|--:|` with as many cells, and all following
 * lines that contain a bar.
 */
export function tableAt(lines: readonly string[], at: number): Block | null {
  const [header = '', delimiters = ''] = lines.slice(at, at + 2);
  if (!header.includes('|') || !delimiters.includes('|')) return null;

  const cells = cellsOf(delimiters);
  if (!cells.every((cell) => DELIMITER.test(cell)) || cells.length !== cellsOf(header).length) return null;

  let end = at + 2;
  while (lines[end]?.includes('|') === true) end += 1;
  return { type: 'table', lines: lines.slice(at, end) };
}

/** Splits a table row into cells. The bars at both ends are optional. `\|` is a bar within a cell. */
export function cellsOf(line: string): readonly string[] {
  const cells = line.trim().split(BAR);
  if (cells[0] === '') cells.shift();
  if (cells.length > 1 && cells.at(-1) === '') cells.pop();
  return cells.map((cell) => cell.trim().replaceAll('\\|', '|'));
}

function alignmentOf(delimiter: string): Alignment {
  if (!delimiter.endsWith(':')) return 'start';
  return delimiter.startsWith(':') ? 'center' : 'end';
}

/** Parses a list. A single item counts only inside another list, so that `- 5 °C` gets no bullet. */
function listAt(lines: readonly string[], at: number, minItems: number): Block | null {
  let items = 1;
  let end = at + 1;
  for (; end < lines.length; end += 1) {
    const line = lines[end] ?? '';
    // One empty line may stand between two items.
    const isGap = line === '' && LIST_ITEM.test(lines[end + 1] ?? '');
    if (LIST_ITEM.test(line)) items += 1;
    else if (!isGap && !CONTINUATION.test(line)) break;
  }
  return items < minItems ? null : { type: 'list', lines: lines.slice(at, end) };
}

interface Item {
  readonly number: number | null;
  readonly text: string;
}

/** Splits a list into items. Lines that are indented more than the first belong to the item above them. */
function itemsOf(lines: readonly string[]): readonly Item[] {
  const items: { readonly number: number | null; readonly lines: string[] }[] = [];
  const outermostIndent = LIST_ITEM.exec(lines[0] ?? '')?.[1]?.length ?? 0;
  for (const line of lines) {
    const [marker = '', indent = '', digits] = LIST_ITEM.exec(line) ?? [];
    if (marker !== '' && indent.length <= outermostIndent)
      items.push({
        number: digits === undefined ? null : Number(digits),
        lines: [line.slice(marker.length)],
      });
    else if (line !== '') items.at(-1)?.lines.push(line.replace(/^ {1,4}/, ''));
  }
  return items.map(({ number, lines: itemLines }) => ({ number, text: itemLines.join('\n') }));
}

/** The prefix of a stored action, as in `/me waves`. IRC clients send and receive it as a CTCP ACTION. */
export const ME = '/me ';

/** Rewrites a piece of plain text that is not prose: a mention, a room, a link, code, or a file's name. */
type UnitWriter = (unit: string, isMention: boolean) => string;

/**
 * Returns a message as one line of plain text, for previews and notifications. Markup that only emphasizes is
 * dropped, and markup that changes the meaning gets signs. A file is shown as its name, and an action begins
 * with `*`.
 */
export const plainText = (text: string, writeUnit: UnitWriter = (unit) => unit): string =>
  text.startsWith(ME)
    ? `* ${withoutMarkup(text.slice(ME.length), writeUnit)}`
    : withoutMarkup(text, writeUnit);

function withoutMarkup(text: string, writeUnit: UnitWriter): string {
  const { caption, files } = parseAllFiles(text);
  const words = inOneLine(flattenParts(markup(caption), writeUnit));
  if (files.length === 0) return words;
  const names = files.map(({ name }) => writeUnit(name, false)).join(', ');
  return caption === '' ? names : `${words} (${names})`;
}

/**
 * Joins lines, and collapses whitespace. U+FEFF is kept, because it is not a space although `\s` matches it.
 * Lines that would run together, as in `Do not` above `Deploy on Monday`, get a dot between them.
 */
function inOneLine(text: string): string {
  const lines = text
    .split('\n')
    .map((line) => line.replaceAll(/[^\S\ufeff]+/g, ' ').trim())
    .filter((line) => line !== '');

  const standsApart = (line: string, previous: string): boolean =>
    /^[•“]/.test(line) || /[\p{Terminal_Punctuation}”]$/u.test(previous);
  return lines
    .map((line, at) => (at === 0 || standsApart(line, lines[at - 1] ?? '') ? line : `· ${line}`))
    .join(' ');
}

const flattenParts = (parts: readonly Markup[], writeUnit: UnitWriter): string =>
  parts.map((part) => flattenPart(part, writeUnit)).join('');

/** The text of one part. A block has lines of its own. */
function flattenPart(part: Markup, writeUnit: UnitWriter): string {
  const flatten = (parts: readonly Markup[]): string => flattenParts(parts, writeUnit);
  switch (part.type) {
    case 'words':
      return withoutLiteralMarks(part.text);
    case 'code':
      return writeUnit(part.text, false);
    case 'mention':
    case 'room':
      return writeUnit(part.name, part.type === 'mention');
    case 'link':
      return writeUnit(withHost(flatten(part.content), part.url), false);
    case 'bold':
    case 'italic':
      return flatten(part.content);
    // Without its marks, the text would state what its author has taken back.
    case 'struck':
      return `~~${flatten(part.content)}~~`;

    // Two commands must not read as one.
    case 'block':
      return `\n${writeUnit(part.text.trim().replaceAll(/\n+/g, ' ⏎ '), false)}\n`;
    case 'heading':
      return `\n${flatten(part.content)}\n`;
    case 'quote':
      return `\n“${inOneLine(flatten(part.content))}”\n`;
    case 'list':
      return part.items
        .map(({ number, content }) => `\n${bullet(number)} ${flatten(content).trim()}\n`)
        .join('');
    case 'table':
      return `\n${part.rows.map((row) => row.map(flatten).join(' | ')).join('\n')}\n`;
    default:
      return part satisfies never;
  }
}

const bullet = (number: number | null): string => (number === null ? '•' : `${number}.`);

/** Adds the host to a label that lacks it, because plain text has no other way to show where a link leads. */
function withHost(label: string, url: string): string {
  const host = new URL(url).host.replace(/^www\./, '');
  const isAddress = host === '' || url === label || url === `http://${label}`;

  // Only a whole name counts, because `110.0.0.12` contains `10.0.0.1`.
  const names = label.toLowerCase().split(/[^\p{L}\p{N}.:-]+/u);
  return isAddress || names.includes(host) || names.includes(`www.${host}`) ? label : `${label} (${host})`;
}
