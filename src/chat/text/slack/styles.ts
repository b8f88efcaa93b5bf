/*
 * Adds the marks for bold, struck and italic text to the pieces of one line. The chat's parser accepts marks
 * only at the edges of words. A style that begins or ends elsewhere is left out, and its text stays. Struck
 * text would then read as if it held, so it gets spaces around it instead.
 *
 *     bold "a ", then bold and italic "b"   **a _b_**
 *     plain "un", then bold "do"            undo
 *     struck "10", then plain "20"          ~~10~~ 20
 */

import { CODE_PLACEHOLDER, mayClose, mayOpen } from '../inline-markup.ts';
import { LITERAL_MARK } from '../literal-mark.ts';
import { canCloseBefore, canOpenAt, CHAT_MARKS, CONTEXT } from './marks.ts';
import { AFTER_URL, unmatchedBrackets, URL_START, type Piece } from './pieces.ts';
import type { Style } from './spans.ts';

/** The order in which styles of the same extent are nested, outermost first. */
const STYLES: readonly Style[] = ['bold', 'struck', 'italic'];
/**
 * Matches a character that a later step may escape with a `LITERAL_MARK`. That is an invisible character,
 * shown here as `¤`, which the chat's parser takes for a letter.
 */
const SIGN = /[*_~`]/;
/** A name continues after dots, dashes and slashes, if a letter follows them. */
const ENDS_IN_NAME = /[@#]\w[\w./-]*$/;

/** The consecutive pieces that have a style, from `start` up to `end`. */
interface Run {
  readonly style: Style;
  readonly start: number;
  readonly end: number;
}

export function withStyleMarks(pieces: readonly Piece[]): readonly Piece[] {
  if (pieces.every(({ styles }) => styles.length === 0)) return pieces;
  return new StyleWriter(
    pieces.flatMap((piece, at) => [...gapBetween(pieces[at - 1], piece), piece]),
  ).write();
}

/** Returns a space if struck text begins or ends between two pieces, where the parser accepts no mark. */
function gapBetween(before: Piece | undefined, after: Piece): readonly Piece[] {
  const isStruck = after.styles.includes('struck');
  if (before === undefined || before.styles.includes('struck') === isStruck) return [];

  const fits = isStruck
    ? canOpenAt(before.text, before.text.length)
    : canCloseBefore(CHAT_MARKS.struck, after.text.slice(0, CONTEXT));
  if (fits || before.text.trim() === '' || after.text.trim() === '') return [];

  const styles = after.styles.filter((style) => before.styles.includes(style));
  return [{ text: ' ', role: 'literal', hasMentions: false, styles, endsInUrl: false }];
}

class StyleWriter {
  readonly #pieces: Piece[];
  readonly #written: Piece[] = [];
  /** The last characters that were written, as the chat's parser sees them. */
  #before = '';
  /** The last two characters that were written, as far as they are literal text. */
  #literalBefore = '';
  /** Whether the last thing that was written keeps a style from beginning after it. */
  #blocksOpener = false;
  /** Whether an opening bracket has been written outside code. */
  #hasBracket = false;

  constructor(pieces: readonly Piece[]) {
    this.#pieces = [...pieces];
  }

  write(): readonly Piece[] {
    this.#writeRange(0, this.#pieces.length, STYLES);
    return this.#written;
  }

  /**
   * Writes the pieces in a range, with marks around each run.
   * @param styles those that no enclosing run has dealt with.
   */
  #writeRange(from: number, to: number, styles: readonly Style[]): void {
    for (let at = from; at < to;) {
      const run = this.#longestRun(at, to, styles);
      if (run === undefined) this.#writePiece(at);
      else this.#writeRun(run, styles);
      at = run?.end ?? at + 1;
    }
  }

  /** The longest run that begins at a piece. It neither begins nor ends with white space. */
  #longestRun(start: number, to: number, styles: readonly Style[]): Run | undefined {
    const isBlank = (at: number): boolean => this.#pieces[at]?.text.trim() === '';
    if (isBlank(start)) return undefined;

    let longest: Run | undefined;
    for (const style of styles) {
      let end = start;
      while (end < to && this.#pieces[end]?.styles.includes(style) === true) end += 1;
      while (end > start && isBlank(end - 1)) end -= 1;
      if (end > (longest?.end ?? start)) longest = { style, start, end };
    }
    return longest;
  }

  #writePiece(at: number): void {
    const piece = this.#pieces[at];
    if (piece === undefined) return;
    this.#append(piece);

    // A mark would become a part of a URL before it, or merge with a literal sign, as in `*` or `*/`.
    const endsInSign = /[*_~`]\/?$/.test(this.#literalBefore);
    this.#blocksOpener = piece.endsInUrl || endsInSign;
    this.#hasBracket ||= piece.role !== 'code' && /[([]/.test(piece.text);
  }

  /** Writes a run between its two marks, or without them if the chat's parser would not find both. */
  #writeRun(run: Run, styles: readonly Style[]): void {
    const inner = styles.filter((style) => style !== run.style);
    const content = this.#pieces.slice(run.start, run.end).map(shapeOf).join('');

    // An `_` would be read as a part of a name or a URL, so italic `hi @ann` is written as `*hi @ann*`.
    const needsStar = run.style === 'italic' && (/[@#_]/.test(content) || URL_START.test(content));
    const mark = needsStar ? '*' : CHAT_MARKS[run.style];
    if (!this.#fitsAround(run, mark, content) || !this.#tryPadEnds(run, mark, content, inner))
      return this.#writeRange(run.start, run.end, inner);

    const marks: Piece = { text: mark, role: 'syntax', hasMentions: false, styles: [], endsInUrl: false };
    this.#append(marks);
    this.#writeRange(run.start, run.end, inner);
    this.#append(marks);
    this.#blocksOpener = true;
  }

  #append(piece: Piece): void {
    this.#written.push(piece);
    this.#before = (this.#before + shapeOf(piece).slice(-CONTEXT)).slice(-CONTEXT);
    this.#literalBefore = piece.role === 'literal' ? (this.#literalBefore + piece.text).slice(-2) : '';
  }

  /** Whether the text around a run lets the chat's parser find both of its marks. */
  #fitsAround({ end }: Run, mark: string, content: string): boolean {
    if (this.#blocksOpener || !canOpenAt(this.#before, this.#before.length)) return false;

    // A sign just after the run may get a `¤` before it, and no style ends before a letter.
    const following = this.#pieces.slice(end, end + 3);
    const after = following.map((piece) => shapeOf(piece).slice(0, CONTEXT)).join('');
    const isBeforeSign =
      following[0]?.role !== 'markdown' && SIGN.test(after.slice(0, 2)) && /^\S/.test(after);
    if (isBeforeSign || !canCloseBefore(mark, after)) return false;

    // A URL takes in the mark after it, unless the URL ends there. A mark inside a URL would end the style.
    if (this.#pieces[end - 1]?.endsInUrl === true && !AFTER_URL.test(after)) return false;
    if (content.split(/\s/).some((word) => URL_START.test(word) && /\*|~~/.test(word))) return false;

    // A style cannot extend beyond the end of a bracket that was opened before it.
    return !this.#hasBracket || !/[)\]]/.test(unmatchedBrackets(content));
  }

  /**
   * The text of a style must begin and end like a word. Where it does not, a `LITERAL_MARK` stands in for a
   * letter, so bold `<b>` becomes `**¤<b>¤**`. Returns false if that would change a name, a URL or code.
   */
  #tryPadEnds({ start, end }: Run, mark: string, content: string, inner: readonly Style[]): boolean {
    const isLiteralSign = (piece: Piece | undefined, character: string): boolean =>
      piece?.role === 'literal' && SIGN.test(character);

    // Pad the end.
    const tail = content.slice(-CONTEXT);
    const last = this.#pieces[end - 1];
    const canEnd = mayClose(tail + mark, tail.length, tail.length + mark.length);
    if (last !== undefined && (!canEnd || isLiteralSign(last, tail.slice(-1)))) {
      if (ENDS_IN_NAME.test(content) || last.endsInUrl) return false;
      this.#pieces[end - 1] = { ...last, text: last.text + LITERAL_MARK };
    }

    // The parser takes a single letter in `(_o_)` for a smiley. Padding prevents that, but breaks code.
    const first = this.#pieces[start];
    const isSmiley = content.length === 1 && this.#before.endsWith('(') && this.#pieces[end]?.text[0] === ')';
    if (isSmiley && first?.role === 'code') return false;

    // Pad the start. The first letter must be near the mark, even if the marks of other styles come between.
    const pieces = this.#pieces.slice(start, end);
    const between = inner.filter((style) => pieces.some(({ styles }) => styles.includes(style)));
    const head = between.map((style) => CHAT_MARKS[style]).join('') + content.slice(0, CONTEXT);
    const canBegin = mayOpen(mark + head, 0, mark.length) && !isSmiley;
    if (first !== undefined && (!canBegin || isLiteralSign(first, content.charAt(0))))
      this.#pieces[start] = { ...first, text: LITERAL_MARK + first.text };
    return true;
  }
}

/** A piece as the chat's parser sees it when it looks for marks. It sees neither code nor a link's URL. */
function shapeOf({ text, role }: Piece): string {
  if (role === 'code') return CODE_PLACEHOLDER;
  return role === 'syntax' && text.startsWith('](') ? ']()' : text;
}
