/*
 * Writes the spans of one line as pieces of the chat's markup, all but the marks of their styles. The chat
 * finds names, URLs and code by what is around them, so each gets the form or the space that it needs there.
 *
 * A span holds the meaning, and a piece is the text for it. A link with a label, for example, is one span
 * and three pieces: `[`, the label, and `](URL)`.
 *
 * A later step may escape a `*`, `~` or backtick with a `LITERAL_MARK`, an invisible character that the chat
 * takes for a letter.
 */

import { isUnspaced, isWordChar, visibleBefore, CONTINUES_WORD } from '../letters.ts';
import { webAddressAt } from '../links.ts';
import { CONTEXT } from './marks.ts';
import { literal, type Span, type Style } from './spans.ts';

/** A part of the resulting text. */
export interface Piece {
  readonly text: string;
  /** `literal` and `markdown` are text. `syntax` is what the writer adds, such as the brackets of a link. */
  readonly role: 'literal' | 'markdown' | 'name' | 'url' | 'code' | 'syntax';
  readonly hasMentions: boolean;
  readonly styles: readonly Style[];
  /** Whether the piece ends inside a URL, which would take in what follows. */
  readonly endsInUrl: boolean;
}

export const URL_START = /https?:\/\/|www\./i;
/** Matches the start of what may follow a URL, without becoming a part of it. */
export const AFTER_URL = /^[.,;:!?)\]"]{0,3}(?:\s|$)/;
const CONTINUES_NAME = new RegExp(`^[./-]*${CONTINUES_WORD}`, 'u');

/** How many of the following spans are checked for text that would continue a name or a URL. */
const LOOKAHEAD_SPANS = 3;

export function piecesOf(spans: readonly Span[]): readonly Piece[] {
  const line = new PieceWriter();
  line.add(spans.flatMap(writable), []);
  return line.pieces;
}

class PieceWriter {
  readonly pieces: Piece[] = [];

  /** @param outer the styles of the link whose label these spans are. */
  add(spans: readonly Span[], outer: readonly Style[]): void {
    for (const [index, span] of spans.entries()) {
      const styles = [...outer, ...(span.styles ?? [])];
      const following = spans.slice(index + 1, index + 1 + LOOKAHEAD_SPANS);

      if (span.kind === 'text') this.#addText(span.text, span.isMarkdown, span.hasMentions, styles);
      else if (span.kind === 'name') this.#addName(span.text, styles, following);
      else if (span.kind === 'markdown-code') this.#push(span.text, 'code', styles);
      else if (span.kind !== 'link') this.#addCode(span.text, styles);
      else if (span.label.length > 0) this.#addLink(span.url, span.label, styles);
      else this.#addUrl(span.url, styles, following);
    }
  }

  get #last(): Piece | undefined {
    return this.pieces.at(-1);
  }

  get #lastCharacter(): string {
    const text = this.#last?.text ?? '';
    return visibleBefore(text, text.length);
  }

  #push(text: string, role: Piece['role'], styles: readonly Style[], hasMentions = role === 'name'): void {
    if (text === '') return;

    // A URL extends to the next white space.
    const isText = role === 'literal' || role === 'markdown';
    const continuesUrl = isText && this.#last?.endsInUrl === true && !/\s/.test(text);
    const lastWord = isText && URL_START.test(text) ? text.split(/\s/).at(-1) : undefined;
    const endsInUrl = role === 'url' || continuesUrl || URL_START.test(lastWord ?? '');
    this.pieces.push({ text, role, hasMentions, styles, endsInUrl });
  }

  #addSpace(styles: readonly Style[]): void {
    this.#push(' ', 'literal', styles);
  }

  /** A style cannot begin or end with white space, so that becomes a piece of its own. */
  #addText(text: string, isMarkdown: boolean, hasMentions: boolean, styles: readonly Style[]): void {
    const start = styles.length === 0 ? 0 : text.length - text.trimStart().length;
    const end = styles.length === 0 ? text.length : Math.max(start, text.trimEnd().length);
    for (const part of [text.slice(0, start), text.slice(start, end), text.slice(end)])
      this.#push(part, isMarkdown ? 'markdown' : 'literal', styles, hasMentions);
  }

  /** Without spaces, `to<@U1>` would be no mention, and `<@U1>e` a mention of somebody else. */
  #addName(name: string, styles: readonly Style[], following: readonly Span[]): void {
    const before = this.#lastCharacter;
    // The slash in `@ann/@bob` needs no space.
    const separatesNames = this.#last?.text === '/' && this.pieces.at(-2)?.role === 'name';
    const isInWord = !isUnspaced(before) && /[\p{L}\p{M}\p{N}_./&#@-]/u.test(before) && !separatesNames;
    if (isInWord || this.#last?.endsInUrl === true) this.#addSpace(styles);

    this.#push(name, 'name', styles);

    // A `*`, `~` or backtick that is text may get a `LITERAL_MARK` before it, which would continue the name.
    const after = beginningOf(following);
    const isBeforeMarkdown = following[0]?.kind === 'text' && following[0].isMarkdown;
    const sign = isBeforeMarkdown ? /^[./-]*`/ : /^[./-]*[`*~]/;
    if (CONTINUES_NAME.test(after) || sign.test(after)) this.#addSpace(styles);
  }

  /** One backtick cannot open code after a letter or a `LITERAL_MARK`, but three can. */
  #addCode(code: string, styles: readonly Style[]): void {
    if (this.#last?.role === 'code') this.#addSpace(styles);
    const before = this.#lastCharacter;
    const mayFollowLetter = isWordChar(before) || /[`*~]/.test(before);
    const fence = fenceFor(code, mayFollowLetter ? 3 : 1);
    this.#push(fence + code + fence, 'code', styles);
  }

  #addLink(url: string, label: readonly Span[], styles: readonly Style[]): void {
    if (this.#last?.endsInUrl === true) this.#addSpace(styles);
    this.#push('[', 'syntax', styles);
    this.add(label, styles);
    this.#push(`](${url})`, 'syntax', styles);
  }

  #addUrl(url: string, styles: readonly Style[], following: readonly Span[]): void {
    // Punctuation at the end of a URL would count as the sentence's, or keep a style from ending. Such a URL
    // is written as `[URL](URL)`.
    const isWhole = webAddressAt(url, 0)?.end === url.length;
    if (!isWhole || (styles.length > 0 && !/[a-z\d]$/i.test(url)))
      return this.#addLink(url, [literal(url)], styles);

    // Without a space, the URL would continue a word, a URL or a mention. After `'` or `|`, it would end at
    // the next such character.
    const before = this.#lastCharacter;
    if (isWordChar(before) || this.#last?.endsInUrl === true || /['’|@]/.test(before)) this.#addSpace(styles);
    this.#push(url, 'url', styles);

    // Markdown's marks end a URL that they enclose.
    const isBeforeMarkdown = following[0]?.kind === 'text' && following[0].isMarkdown;
    const after = beginningOf(following);
    if (!AFTER_URL.test(isBeforeMarkdown ? after.replace(/^(?:\*\*|~~)/, '') : after)) this.#addSpace(styles);
  }
}

/**
 * The first characters that these spans will have. Only the first one of a link or of code matters, which
 * is the `h` of `https` for a link without a label.
 */
function beginningOf(spans: readonly Span[]): string {
  const beginnings = spans.map((span) => {
    if (span.kind === 'link') return span.label.length > 0 ? '[' : 'h';
    return span.kind === 'code' ? '`' : span.text.slice(0, CONTEXT);
  });
  return beginnings.join('');
}

/** A run of at least `minLength` backticks that is longer than any in the code. */
export function fenceFor(code: string, minLength: number): string {
  let length = minLength;
  for (const [run] of code.matchAll(/`+/g)) length = Math.max(length, run.length + 1);
  return '`'.repeat(length);
}

/** Replaces what the chat's markup cannot express. `<ftp://host|files>` becomes `files (ftp://host)`. */
function writable(span: Span): readonly Span[] {
  const styled = (part: Span): Span => ({
    ...part,
    styles: [...(span.styles ?? []), ...(part.styles ?? [])],
  });
  if (span.kind === 'code' && span.text.trim() === '') return [styled(literal(span.text))];
  if (span.kind !== 'link') return span.text === '' ? [] : [span];

  const url = webUrl(span.url);

  // Slack takes the Japanese words after a URL for a part of it. Encoded, nobody could read or find them, so
  // the original URL becomes the label.
  const isEncoded = url !== undefined && url.length !== span.url.length;
  const label =
    span.label.length === 0 && isEncoded
      ? [literal(span.url.replaceAll('\n', ' '))]
      : span.label.flatMap(writable);
  const target: Span =
    url === undefined ? literal(span.url.replaceAll('\n', ' ')) : { kind: 'link', url, label: [] };
  if (label.length === 0) return span.url === '' ? [] : [styled(target)];

  // `[label](URL)` needs a web address, and a label whose brackets are balanced.
  const prose = label.map((part) => (part.kind === 'text' ? part.text : 'x')).join('');
  if (url !== undefined && unmatchedBrackets(prose) === '') return [{ ...span, url, label }];
  return [...label, literal(' ('), target, literal(')')].map(styled);
}

/** Returns a URL in a form that the chat's parser reads to its end; undefined if it is no web address. */
function webUrl(url: string): string | undefined {
  if (!/^https?:\/\//i.test(url)) return undefined;
  const isWhole = (candidate: string): boolean =>
    webAddressAt(`${candidate})`, 0)?.endInBrackets === candidate.length;

  // The URL is changed as little as possible. Encoding leaves its meaning as it is.
  const typed = url.replace(/^https?/i, (scheme) => scheme.toLowerCase());
  if (isWhole(typed)) return typed;

  // Encode all but the plain characters, and a `,` or `;` that would seem to start a second URL.
  const encoded = typed.replaceAll(/[^\w%./?&=+#:!$@~*,;-]+|[,;](?=http)/gi, percentEncoded);
  return isWhole(encoded) ? encoded : undefined;
}

const percentEncoded = (text: string): string =>
  Array.from(
    new TextEncoder().encode(text),
    (byte) => `%${byte.toString(16).padStart(2, '0').toUpperCase()}`,
  ).join('');

/** The brackets in a text that have no partner. As in the chat's parser, `\[` and `![` open nothing. */
export function unmatchedBrackets(text: string): string {
  const unmatched: string[] = [];
  for (const [sign] of text.matchAll(/[\\!]\[|[()[\]]/g)) {
    const closesLast = ['()', '[]'].includes(`${unmatched.at(-1)}${sign}`);
    if (closesLast) unmatched.pop();
    else if (sign.length === 1) unmatched.push(sign);
  }
  return unmatched.join('');
}
