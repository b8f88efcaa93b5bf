/*
 * Reads the single values of a message as lines: texts with markup, plain texts, and links.
 *
 * A `Reading` holds the options for parsing a text: its `syntax`, such as Slack's or Markdown, and whether
 * `*bold*`, code and quotes count as markup (`hasMarks`).
 */

import { replaceEmojiCodes } from '../emoji-codes.ts';
import { LITERAL_MARK } from '../literal-mark.ts';
import { asText, isObject, isOff, type Fields } from '../webhook-fields.ts';
import type { Budget } from './budget.ts';
import { codeRangesIn } from './code.ts';
import { withEmoji, type Reading } from './dialects.ts';
import { parseMrkdwn } from './mrkdwn.ts';
import { URL_START } from './pieces.ts';
import { linkSpan, unescaped } from './references.ts';
import {
  bareLink,
  inOneLine,
  isBlock,
  lineOf,
  linesOf,
  literal,
  wordsOf,
  type Line,
  type Span,
} from './spans.ts';
import { withMarkdownRows } from './tables.ts';
import { roughSpansIn, unconvertedLines } from './unconverted.ts';

export class TextReader {
  readonly budget: Budget;
  readonly reading: Reading;

  constructor(budget: Budget, reading: Reading) {
    this.budget = budget;
    this.reading = reading;
  }

  /** A reader that differs in some options, and shares the budget. */
  with(changes: Partial<Reading>): TextReader {
    return new TextReader(this.budget, { ...this.reading, ...changes });
  }

  /** Reads a string with markup. */
  text(value: unknown): readonly Line[] {
    const { budget, reading } = this;
    const text = budget.text(value).trim();
    if (text === '') return [];

    // Markup is converted as far as the budget allows. The rest of the text is shown as code.
    const end = budget.convertibleLength(text, codeRangesIn(text, reading), reading.hasMarks);
    const parsed = parseMrkdwn(text.slice(0, end), reading);
    const mayHaveTable = reading.hasMarks && reading.syntax !== 'slack' && text.includes('|');
    const lines = mayHaveTable ? withMarkdownRows(parsed) : parsed;

    const rest = text.slice(end);
    return rest === '' ? lines : [...lines, ...unconvertedLines(rest, roughSpansIn(rest, reading), budget)];
  }

  /** Reads one of Slack's text objects, which states its own markup. A string is read like `plain_text`. */
  label(value: unknown): readonly Line[] {
    if (!isObject(value)) return this.#plainText({ text: value });
    if (value['type'] !== 'mrkdwn') return this.#plainText(value);

    const hasTypedMentions = this.reading.hasTypedMentions && value['verbatim'] !== true;
    return this.with({ hasMarks: true, hasTypedMentions }).text(value['text']);
  }

  /** A line with the URL in a field, if it holds a web address. */
  url(value: unknown): readonly Line[] {
    return /^https?:/i.test(asText(value)) ? this.link([], value) : [];
  }

  /** Makes these lines the label of a link. Without a URL, they stay as they are. */
  link(label: readonly Line[], target: unknown): readonly Line[] {
    const url = this.budget.text(target).trim();
    if (url === '') return label;

    const spans = inOneLine(label)[0]?.spans ?? [];
    const words = wordsOf(spans);
    const isLinkedAlready = spans.some((span) => span.kind === 'link' && span.url === url);
    if (isLinkedAlready) return label;
    if (words === url || spans.every(fitsInLabel)) return [lineOf(linkSpan(url, words, spans))];
    return [...label, lineOf(bareLink(url))];
  }

  #plainText({ text: value, emoji }: Fields): readonly Line[] {
    const { syntax, names } = this.reading;
    const sent = this.budget.text(value).trim();
    if (sent === '') return [];

    // Slack escapes what it stores, so an export has entities even here.
    const text = syntax === 'slack' ? unescaped(sent) : sent;

    // Keeping signs from being read as markup takes as much work as converting them.
    const isOverBudget = this.budget.convertibleLength(text, [], false) < text.length;
    if (isOverBudget) return unconvertedLines(text, [], this.budget);

    return linesOf([literal(isOff(emoji) ? withLiteralCodes(text) : withEmoji(text, names))]);
  }
}

/** A link cannot contain another link, a name, or a block of code. */
function fitsInLabel(span: Span): boolean {
  if (span.kind === 'text') return !URL_START.test(span.text);
  return span.kind !== 'link' && span.kind !== 'name' && !isBlock(span);
}

/** The page expands the emoji codes in stored posts, but not `:¤fire:`. */
const withLiteralCodes = (text: string): string =>
  replaceEmojiCodes(text, (_, code) => `:${LITERAL_MARK}${code.slice(1)}`);
