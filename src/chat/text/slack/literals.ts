/*
 * Joins the pieces of a message, and puts a `LITERAL_MARK` where the chat would read text as code, as markup
 * or as a mention. Each step looks at the whole text, because a sign's meaning depends on its surroundings.
 *
 * A `LITERAL_MARK` is an invisible character that the chat's parser takes for a letter. The examples show it
 * as `¤`, and the step functions yield the offsets before which one is needed. A piece's role says what it is
 * meant to be: `literal` text, `code`, or `syntax` that the converter has added.
 */

import { codeIn } from '../code-spans.ts';
import { isWordChar, visibleAfter, visibleBefore } from '../letters.ts';
import { withLiteralMarks, withoutStrayMentions } from '../literal-mark.ts';
import { ME } from '../markup.ts';
import { proseCursor } from '../mentions.ts';
import { canOpenAt } from './marks.ts';
import type { Piece } from './pieces.ts';

/** A text, and for each of its offsets the piece that it comes from. */
class Draft {
  text: string;
  #pieces: (Piece | undefined)[] = [];

  constructor(pieces: readonly Piece[]) {
    this.text = pieces.map(({ text }) => text).join('');
    this.#pieces.length = this.text.length;

    let start = 0;
    for (const piece of pieces) {
      this.#pieces.fill(piece, start, start + piece.text.length);
      start += piece.text.length;
    }
  }

  /** Undefined for a `LITERAL_MARK` that was inserted. */
  pieceAt(at: number): Piece | undefined {
    return this.#pieces[at];
  }

  is(role: Piece['role'], at: number): boolean {
    return this.#pieces[at]?.role === role;
  }

  /** Inserts a `LITERAL_MARK` before each of these offsets. */
  insertLiteralMarks(offsets: Iterable<number>): void {
    const unique = new Set(offsets);
    if (unique.size === 0) return;
    const sorted = [...unique].sort((a, b) => a - b);
    this.text = withLiteralMarks(this.text, sorted);

    const pieces: (Piece | undefined)[] = [];
    for (const [at, piece] of this.#pieces.entries()) {
      if (unique.has(at)) pieces.push(undefined);
      pieces.push(piece);
    }
    this.#pieces = pieces;
  }
}

/** Yields after each pass over the text, so that a node can do other work. */
export function* joinPieces(pieces: readonly Piece[]): Generator<void, string> {
  const draft = new Draft(pieces);

  // The starts of lines come first, because the end of a quote also ends the search for a closing fence.
  for (const step of [lineStarts, backticks, styleMarks, links]) {
    draft.insertLiteralMarks(step(draft));
    yield;
  }
  return withoutStrayMentions(draft.text, ({ start }) => draft.pieceAt(start)?.hasMentions === true);
}

/**
 * Keeps backticks that are text from becoming code: `a` becomes ¤`a`. That works because a `LITERAL_MARK`
 * counts as a letter. A backtick after a letter opens no code, and backticks that are apart form no fence.
 */
function* backticks(draft: Draft): Generator<number, void> {
  const { text } = draft;
  if (!text.includes('`')) return;

  const isCode = (at: number): boolean => draft.is('code', at);
  const strays = Array.from(text.matchAll(/`/g), ({ index }) => index).filter((at) => !isCode(at));
  if (strays.length === 0) return;

  // Most stray backticks have no partner, and do no harm.
  const touchesCode = strays.some((at) => isCode(at - 1) || isCode(at + 1));
  if (!touchesCode && codeIn(text).every(({ start }) => isCode(start))) return;

  for (const at of strays) {
    // The last backtick of a line opens nothing. A `LITERAL_MARK` before it could extend a URL.
    const isLastOfLine = text[at - 1] !== '`' && !continuesWithBacktick(text, at + 1);
    if (!isWordChar(visibleBefore(text, at)) && !isLastOfLine) yield at;
    if (isCode(at + 1)) yield at + 1;
  }
}

const UP_TO_BACKTICK = /[^`\n]*/y;

/** Whether the line has a backtick from this offset on. */
function continuesWithBacktick(text: string, from: number): boolean {
  UP_TO_BACKTICK.lastIndex = from;
  UP_TO_BACKTICK.test(text);
  return text[UP_TO_BACKTICK.lastIndex] === '`';
}

/** Matches a run of the characters of marks, or the end of a line. */
const MARK_RUN = /\*+|_+|~+|\n/g;
const IS_MARK = /^(?:\*{1,3}|_|~~)$/;

/**
 * Keeps marks that are text from making a style. A mark after a letter opens none, so `*a*` becomes `¤*a*`.
 * A mark before a letter closes none, so `a* b` in bold becomes `**a*¤ b**`.
 */
function* styleMarks(draft: Draft): Generator<number, void> {
  const { text } = draft;
  if (!/[*_~]/.test(text)) return;
  const isProse = proseCursor(text);
  // For each character, the offsets in this line at which it is text, but could open a style.
  const openers = new Map<string, number[]>();

  for (const { index: start, 0: run } of text.matchAll(MARK_RUN)) {
    if (run === '\n') openers.clear();
    if (run === '\n' || draft.is('code', start)) continue;

    const sign = run.charAt(0);
    const end = start + run.length;
    const isBeforeWord = isWordChar(visibleAfter(text, end));
    const isAfterSpace = visibleBefore(text, start).trim() === '';

    // An opener does harm only if something could close it.
    const pending = openers.get(sign) ?? [];
    const couldClose = !isAfterSpace && !isBeforeWord;
    if (couldClose) yield* pending.splice(0);

    if (!draft.is('literal', start) || !IS_MARK.test(run) || !isProse(start)) continue;

    // A mark between spaces does nothing. Nor does the one in `rm *.log`, because no style begins with a dot.
    if (isAfterSpace && /^[\s.]?$/.test(visibleAfter(text, end))) continue;
    if (canOpenAt(text, start)) pending.push(start);
    openers.set(sign, pending);

    // Within styled text, this mark could end the style early. An `_` cannot, because `styles.ts` puts
    // italic text that contains one between stars.
    const isInStyle = sign !== '_' && (draft.pieceAt(start)?.styles.length ?? 0) > 0;
    if (isInStyle && !isBeforeWord) yield end;
  }
}

/** A literal `[words](URL)` must not become a link, and `!` or `\` must not undo the link after it. */
function* links(draft: Draft): Generator<number, void> {
  if (!/[[\]]/.test(draft.text)) return;
  for (const { index } of draft.text.matchAll(/\]\(http/g)) if (draft.is('literal', index)) yield index + 1;
  for (const { index } of draft.text.matchAll(/[!\\]\[/g)) if (draft.is('syntax', index + 1)) yield index + 1;
}

/** Matches the markers of the quotes and the list items that a line is in, one at a time. */
const MARKER = /(?:>|[-•]|\d{1,9}\.) | /y;
const HEADING_OR_QUOTE = /#{1,6} +\S|>(?: |$)/my;
/** The list markers that the chat would show as other characters. `•` and `1.` look the same in a list. */
const CHANGED_MARKER = /(?:[-*]|\d{1,9}\)|0\d{1,8}\.) +\S/y;
const LIST_ITEM = /^[> ]*(?:[-*•]|\d{1,9}[.)]) /;
/** Matches a line with only the characters of the row below a table's header. */
const DELIMITER_ROW = /^[\s>|:-]+$/;

/**
 * Keeps a line of text from becoming an action (`/me`), a heading, a quote, a list item or a part of a
 * table's header. For example, `# a` becomes `¤# a`.
 */
function* lineStarts(draft: Draft): Generator<number, void> {
  const { text } = draft;
  const lines = text.split('\n');
  const mayHaveList = lines.filter((line) => LIST_ITEM.test(line)).length > 1;
  const matchesAt = (pattern: RegExp, at: number): boolean => {
    pattern.lastIndex = at;
    return pattern.test(text);
  };
  const isMisread = (at: number): boolean =>
    draft.is('literal', at) &&
    (matchesAt(HEADING_OR_QUOTE, at) || (mayHaveList && matchesAt(CHANGED_MARKER, at)));

  if (text.startsWith(ME) && draft.is('literal', 0)) yield 0;

  let start = 0;
  for (const line of lines) {
    // Skip the markers that are meant as such, and check the text behind them.
    let at = start;
    while (!isMisread(at) && matchesAt(MARKER, at)) at = MARKER.lastIndex;
    if (isMisread(at)) yield at;

    // A row such as `|---|` would make the line above it a table's header.
    const dash = line.includes('|') && DELIMITER_ROW.test(line) ? line.lastIndexOf('-') : -1;
    if (dash !== -1 && draft.is('literal', start + dash)) yield start + dash;
    start += line.length + 1;
  }
}
