/* What a message says, apart from any markup. The parsers return it, and `writer.ts` writes it. */

import { ELLIPSIS } from '../split-text.ts';

export type Style = 'bold' | 'struck' | 'italic';

interface TextSpan {
  readonly kind: 'text';
  readonly text: string;
  /** Whether Markdown in the text counts. If not, the text is shown as it is. */
  readonly isMarkdown: boolean;
  /** Whether an `@name` in the text is a mention. */
  readonly hasMentions: boolean;
}

interface LinkSpan {
  readonly kind: 'link';
  readonly url: string;
  /** Empty if the link shows its URL. */
  readonly label: readonly Span[];
}

/**
 * `name` is a mention or a room, with its `@` or `#`. `code` and `block` hold the code alone. `markdown-code`
 * is code that has the chat's markup already, with its backticks.
 */
interface WholeSpan {
  readonly kind: 'name' | 'code' | 'block' | 'markdown-code';
  readonly text: string;
}

export type Span = (TextSpan | LinkSpan | WholeSpan) & { readonly styles?: readonly Style[] };

/** Only code can hold a line break. */
export interface Line {
  readonly spans: readonly Span[];
  readonly isQuoted: boolean;
  /** Set in the lines of a table, to which nothing may be added. */
  readonly row?: 'first' | 'later';
}

/** Lines that are produced only as far as they are read. */
export type Lines = Generator<Line, void>;

/** Text that is shown as it is. @param hasMentions whether an `@name` in it is a mention. */
export const typed = (text: string, hasMentions: boolean): Span => ({
  kind: 'text',
  text,
  isMarkdown: false,
  hasMentions,
});

/** Text that is shown as it is, and mentions nobody. */
export const literal = (text: string): Span => typed(text, false);

/** Markup that the converter adds, such as the marker of a list item. */
export const ownMarkup = (text: string): Span => ({
  kind: 'text',
  text,
  isMarkdown: true,
  hasMentions: false,
});

/** A link that shows its URL. */
export const bareLink = (url: string): Span => ({ kind: 'link', url, label: [] });

export const lineOf = (...spans: readonly Span[]): Line => ({ spans, isQuoted: false });

/** Joins lines with a separator. Empty lines are left out. */
export function joinLines(lines: Iterable<Line>, separator = ' '): Line {
  const spans: Span[] = [];
  for (const line of lines) {
    if (spans.length > 0 && line.spans.length > 0) spans.push(literal(separator));
    for (const span of line.spans) spans.push(span);
  }
  return { spans, isQuoted: false };
}

/** Like `joinLines`, but returns no line instead of an empty one. */
export function inOneLine(lines: Iterable<Line>, separator?: string): readonly Line[] {
  const line = joinLines(lines, separator);
  return line.spans.length === 0 ? [] : [line];
}

/** Formats a field as `title: value`. */
export function fieldLines(title: readonly Line[], value: readonly Line[]): readonly Line[] {
  const [name] = inOneLine(title);
  const [first, ...others] = value;
  if (name === undefined) return value;

  // A quote or a table must begin its line.
  if (first === undefined || first.isQuoted || first.row !== undefined) return [name, ...value];
  return [joinLines([name, first], wordsOf(name.spans).endsWith(':') ? ' ' : ': '), ...others];
}

/** The separator for things that Slack shows next to each other, such as buttons. */
export const SIDE_BY_SIDE = ' · ';

/** Stands for something that was not read. Its identity tells it from an ellipsis that the sender wrote. */
export const ELLIPSIS_SPAN = literal(ELLIPSIS);

export const isEllipsis = ({ spans }: Line): boolean => spans.length === 1 && spans[0] === ELLIPSIS_SPAN;

/** Yields the lines, and then the fallback if they had nothing from the sender. */
export function* orElse(lines: Iterable<Line>, fallback: () => Iterable<Line>): Lines {
  let isEmpty = true;
  for (const line of lines) {
    isEmpty &&= isEllipsis(line);
    yield line;
  }
  if (isEmpty) yield* fallback();
}

/** The text and the URLs of some spans, without any markup. It serves for comparisons. */
export const wordsOf = (spans: readonly Span[]): string =>
  spans.map((span) => (span.kind === 'link' ? `${wordsOf(span.label)} ${span.url} ` : span.text)).join('');

/** Whether the span is code that needs lines of its own. */
export const isBlock = (span: Span): boolean =>
  span.kind === 'block' || (span.kind === 'markdown-code' && span.text.startsWith('```'));

/** Breaks spans into lines, at the line breaks in their text. */
export function linesOf(spans: Iterable<Span>): readonly Line[] {
  let line: Span[] = [];
  const lines = [line];

  for (const span of spans) {
    if (span.kind !== 'text' || (span.text !== '' && !span.text.includes('\n'))) {
      line.push(span);
      continue;
    }
    for (const [index, text] of span.text.split('\n').entries()) {
      if (index > 0) lines.push((line = []));
      if (text !== '') line.push({ ...span, text });
    }
  }
  return lines.map((own) => ({ spans: own, isQuoted: false }));
}
