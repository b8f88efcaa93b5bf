/*
 * Finds the code in a text with Slack's markup, and converts it into spans, the converter's units of meaning.
 * A "reference" is Slack's form of a link or a name, such as `<https://example.com|label>` or `<@U1>`.
 *
 * `reading.syntax` says whose rules apply: `slack`, `markdown`, `mattermost` (Markdown with references), or
 * `mixed`, for programs that may write either Slack's markup or Markdown.
 */

import { codeIn } from '../code-spans.ts';
import { isLanguage } from '../languages.ts';
import { isWordChar, visibleAfter, visibleBefore } from '../letters.ts';
import type { Reading } from './dialects.ts';
import { partsOf, REFERENCE, referenceSpan, unescaped } from './references.ts';
import { literal, type Span } from './spans.ts';

/** A range of a text that is code, with its backticks. */
interface CodeRange {
  readonly start: number;
  readonly end: number;
  /** Set if it has single backticks around several lines, which the chat does not read as code. */
  readonly isLongSpan?: true;
}

/** Returns all code in a text, in order. */
export function codeRangesIn(text: string, { syntax }: Reading): readonly CodeRange[] {
  if (!text.includes('`')) return [];
  if (syntax === 'markdown') return codeIn(text);

  // A pair of backticks in a reference belongs to its label, so it is hidden from the search for code.
  const masked = text.replaceAll(REFERENCE, (all) =>
    hasPairedBackticks(all) ? all.replaceAll('`', 'x') : all,
  );

  // `codeIn` finds what the chat reads as code. The gaps between may have single backticks around several
  // lines, which only Slack reads as code.
  const ranges: CodeRange[] = [];
  let from = 0;
  for (const code of codeIn(masked)) {
    const hasBacktickBefore = masked.indexOf('`', from) < code.start;
    if (hasBacktickBefore) ranges.push(...longSpansIn(masked, from, code.start));
    ranges.push(code);
    from = code.end;
  }
  return [...ranges, ...longSpansIn(masked, from, masked.length)];
}

/** An even number of backticks splits a text into an odd number of parts. */
const hasPairedBackticks = (text: string): boolean => text.split('`').length % 2 === 1;

/** Finds single backticks around several lines. One that touches a word outside is a quotation mark. */
function* longSpansIn(text: string, from: number, to: number): Generator<CodeRange, void> {
  let start: number | undefined;
  for (const { index, 0: run } of text.slice(from, to).matchAll(/`+/g)) {
    const at = from + index;
    const mayClose = run === '`' && !isWordChar(visibleAfter(text, at + 1));

    if (start !== undefined && mayClose && text.slice(start + 1, at).trim() !== '') {
      yield { start, end: at + 1, isLongSpan: true };
      start = undefined;
    } else {
      const mayOpen = run === '`' && !isWordChar(visibleBefore(text, at));
      start = mayOpen ? at : undefined;
    }
  }
}

/**
 * Converts the code in a range of a text. Slack's code loses its backticks, and the writer adds new ones.
 * Code that may be Markdown keeps them, and becomes a span of the kind `markdown-code`.
 */
export function codeSpan(text: string, range: CodeRange, reading: Reading): Span {
  const source = text.slice(range.start, range.end);
  const [fence = ''] = /^`+/.exec(source) ?? [];
  const inside = source.slice(fence.length, -fence.length);
  if (reading.syntax === 'markdown') return { kind: 'markdown-code', text: source };

  // Where markup is turned off, the backticks are text too.
  const code = decoded(inside, reading);
  if (!reading.hasMarks) return literal(fence + code + fence);

  // Programs write `<https://…|1a2b3c>` in backticks for a link that looks like code.
  const url = fence === '`' ? soleLinkIn(inside) : undefined;
  if (url !== undefined)
    return {
      kind: 'link',
      url,
      label: [{ kind: 'code', text: unescaped(partsOf(inside.slice(1, -1)).label) }],
    };

  // Only code of several lines needs to know whether it is in a quote. Each search back for the start of the
  // line then stops within the previous such code at the latest, which keeps the work linear.
  const lineStart = inside.includes('\n') ? text.lastIndexOf('\n', range.start) + 1 : undefined;
  const lineStartsWith = (marker: string): boolean =>
    lineStart !== undefined && text.startsWith(marker, lineStart);
  const isQuoted = lineStartsWith('&gt;') || lineStartsWith('>');

  // Code in the chat's own markup stays as it is, with its language and its place in a list or a quote.
  // Of the markers of a quote, the chat knows only `> `.
  const isMarkdown =
    reading.syntax !== 'slack' && range.isLongSpan !== true && (lineStartsWith('> ') || !isQuoted);
  if (isMarkdown) {
    const lineBreak = beginsAtFence(code, reading) ? `\n${isQuoted ? '> ' : ''}` : '';
    return { kind: 'markdown-code', text: fence + lineBreak + code + fence };
  }

  const isInline = fence.length < 3 && range.isLongSpan !== true;
  if (isInline) return { kind: 'code', text: code };

  const lines = isQuoted ? withoutQuoteMarkers(code) : code;
  return { kind: 'block', text: lines.replace(/^\n/, '').replace(/\n$/, '') };
}

/**
 * Undoes what Slack does even in code. It escapes three characters, and in stored messages it turns URLs,
 * names and numbers into references. A program's own `<https://…>` is left as it is.
 */
function decoded(code: string, reading: Reading): string {
  if (reading.syntax === 'mattermost') return code;
  if (reading.syntax !== 'slack') return unescaped(code);

  // The pattern has one group, so the parts at odd indexes are the insides of references.
  const parts = code.split(REFERENCE).map((part, index) => {
    if (index % 2 === 0) return unescaped(part);
    const span = referenceSpan(part, reading, () => []);
    return span.kind === 'link' ? unescaped(partsOf(part).label) || span.url : span.text;
  });
  return parts.join('');
}

/** The URL of a link that is all of this code. Slack's own link for a typed `example.com` does not count. */
function soleLinkIn(code: string): string | undefined {
  const [, url = '', label = ''] = /^<(https?:[^<>|\n]+)\|([^<>`\n]+)>$/.exec(code) ?? [];
  const wasTyped = url === label || url === `http://${label}`;
  return label.trim() === '' || wasTyped ? undefined : unescaped(url);
}

/**
 * Whether the code begins with a word such as `error`, which the caller moves to a line of its own. Slack
 * shows it as code, but older clients and other readers of Markdown would hide it as a language.
 */
function beginsAtFence(code: string, { syntax }: Reading): boolean {
  const [, word] = /^([\w+#.-]+)\n/.exec(code) ?? [];
  return syntax === 'mixed' && word !== undefined && !isLanguage(word);
}

/** Removes the quote's marker from the later lines of quoted code, if they all have it. */
const withoutQuoteMarkers = (code: string): string =>
  /\n(?!>)/.test(code) ? code : code.replaceAll(/\n> ?/g, '\n');
