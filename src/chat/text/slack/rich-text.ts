/*
 * Parses Slack's `rich_text` block into lines of spans. It is what Slack's editor writes: paragraphs, lists,
 * quotes and code, which consist of elements with styles. Its text has neither marks nor entities.
 */

import { codeIn } from '../code-spans.ts';
import { asNumber, asText, isObject, type Fields } from '../webhook-fields.ts';
import { MAX_LEVELS, type Budget } from './budget.ts';
import { withEmoji, type Reading } from './dialects.ts';
import {
  dateSpan,
  everyoneSpan,
  groupSpan,
  linkSpan,
  personSpan,
  roomSpan,
  unescaped,
} from './references.ts';
import {
  lineOf,
  linesOf,
  literal,
  ownMarkup,
  typed,
  wordsOf,
  type Line,
  type Span,
  type Style,
} from './spans.ts';
import { unconvertedLines } from './unconverted.ts';

/** Slack's name for each style. */
const STYLE_FLAGS: readonly (readonly [string, Style])[] = [
  ['bold', 'bold'],
  ['strike', 'struck'],
  ['italic', 'italic'],
];
/** The most code points in an emoji. */
const MAX_CODE_POINTS = 20;

export class RichTextParser {
  readonly #budget: Budget;
  readonly #reading: Reading;

  constructor(budget: Budget, reading: Reading) {
    this.#budget = budget;
    this.#reading = reading;
  }

  *lines(block: Fields): Generator<Line, void> {
    for (const part of this.#budget.objects(block['elements'])) yield* this.#part(part, 0);
  }

  /** Reads a paragraph, a list, a quote or code. A border is the bar of a quote around a list or code. */
  *#part(part: Fields, level: number): Generator<Line, void> {
    if (!this.#budget.allowsLevel(level)) return;
    const isQuoted = part['type'] === 'rich_text_quote' || part['border'] === 1;
    const lines = part['type'] === 'rich_text_list' ? this.#list(part, level) : this.#paragraph(part);
    for (const { spans } of lines) yield { spans, isQuoted };
  }

  *#list(list: Fields, level: number): Generator<Line, void> {
    const indent = '  '.repeat(Math.min(MAX_LEVELS, toCount(list['indent'])));
    // `offset` counts the earlier items of a numbered list that this one continues.
    let number = toCount(list['offset']);

    for (const item of this.#budget.objects(list['elements'])) {
      number += 1;
      const [first = lineOf(), ...others] = this.#part(item, level + 1);
      const marker = list['style'] === 'ordered' ? `${number}.` : '-';
      yield lineOf(ownMarkup(`${indent}${marker} `), ...first.spans);
      for (const { spans } of others) yield lineOf(ownMarkup(`${indent}  `), ...spans);
    }
  }

  #paragraph({ type, elements }: Fields): readonly Line[] {
    const spans = Array.from(this.#budget.objects(elements), (element) => this.#styled(element));
    const words = spans.map(shownText).join('');

    if (type === 'rich_text_preformatted') return [lineOf({ kind: 'block', text: words })];

    // Backticks are plain text here, so no ranges of code are exempt from the budget.
    const isOverBudget = this.#budget.convertibleLength(words, [], false) < words.length;
    if (isOverBudget) return unconvertedLines(wordsOf(spans), spans, this.#budget);

    // A paragraph ends with a line break if a list or code follows it. Empty lines at its ends are dropped.
    const prose = this.#budget.isLive ? spans.map((span) => this.#withEmoji(span)) : spans;
    const lines = linesOf(withCodeJoined(prose).flatMap(withoutMentionsInBackticks));
    const isFilled = (line: Line): boolean => wordsOf(line.spans).trim() !== '';
    return lines.slice(lines.findIndex(isFilled), lines.findLastIndex(isFilled) + 1);
  }

  /** Slack's editor makes an element of each emoji, but programs also write codes into the text. */
  #withEmoji(span: Span): Span {
    if (span.kind === 'link') return { ...span, label: span.label.map((part) => this.#withEmoji(part)) };
    return span.kind === 'text' ? { ...span, text: withEmoji(span.text, this.#reading.names) } : span;
  }

  /** Reads an element with its styles. A mention stays one, even in the style of code. */
  #styled(element: Fields): Span {
    const flags = isObject(element['style']) ? element['style'] : {};
    const styles = STYLE_FLAGS.flatMap(([flag, style]) => (flags[flag] === true ? style : []));
    const span = this.#element(element);
    if (flags['code'] !== true || span.kind === 'name') return { ...span, styles };

    // Slack links a URL that was typed as code. Only a label of its own makes that a link here.
    const text = shownText(span);
    const code: Span = { kind: text.includes('\n') ? 'block' : 'code', text };
    const isLink =
      span.kind === 'link' && code.kind === 'code' && ![text, `http://${text}`].includes(span.url);
    return isLink ? { ...span, label: [code], styles } : { ...code, styles };
  }

  #element(element: Fields): Span {
    const read = (name: string): string => this.#budget.text(element[name]);

    switch (element['type']) {
      case 'emoji':
        return literal(this.#emoji(read('name'), element));
      case 'broadcast':
        return everyoneSpan(asText(element['range'])) ?? literal(`@${read('range')}`);
      case 'user':
      case 'canvas_user_mention':
        return personSpan(read('user_id'), '', this.#reading);
      case 'usergroup':
        return groupSpan(read('usergroup_id'), '', this.#reading);
      case 'channel':
        return roomSpan(read('channel_id'), '', this.#reading);
      case 'team':
        return literal(read('team_id'));
      case 'color':
        return literal(read('value'));
      case 'date':
        return dateSpan(asNumber(element['timestamp']), read('format'), read('fallback'), read('url'));
      // Any other element is a text or a link, such as one to a message or a canvas.
      default: {
        const text = read('text') || read('label');
        const { hasTypedMentions } = this.#reading;

        // Slack escapes the `&` of some URLs even here.
        const url = unescaped(read('url'));
        if (url === '') return typed(text, hasTypedMentions);
        return linkSpan(url, text, [typed(text.replaceAll('\n', ' '), hasTypedMentions)]);
      }
    }
  }

  #emoji(name: string, { unicode, skin_tone: tone }: Fields): string {
    const toned = typeof tone === 'number' ? `${name}::skin-tone-${tone}` : name;
    return emojiFromCodePoints(asText(unicode)) ?? this.#reading.names.emoji?.(toned) ?? `:${name}:`;
  }
}

/** Joins inline code that Slack has stored as several elements, as it does around a URL. */
function withCodeJoined(spans: readonly Span[]): readonly Span[] {
  const joined: Span[] = [];
  for (const span of spans) {
    const last = joined.at(-1);
    if (last?.kind === 'code' && span.kind === 'code')
      joined[joined.length - 1] = { ...last, text: last.text + span.text };
    else joined.push(span);
  }
  return joined;
}

/** Backticks are text here, but a program that sends them means code. */
function withoutMentionsInBackticks(span: Span): readonly Span[] {
  if (span.kind !== 'text' || !span.hasMentions || !span.text.includes('@')) return [span];

  // The parts at odd indexes are code.
  const edges = [0, ...codeIn(span.text).flatMap(({ start, end }) => [start, end])];
  return edges.map((from, index) => ({
    ...span,
    text: span.text.slice(from, edges[index + 1]),
    hasMentions: index % 2 === 0,
  }));
}

/** What Slack shows for a span. A link shows its label, or else its URL. */
const shownText = (span: Span): string =>
  span.kind === 'link' ? wordsOf(span.label) || span.url : span.text;

const toCount = (value: unknown): number => Math.max(0, Math.floor(asNumber(value)) || 0);

/** Decodes Slack's notation for code points, such as `1f44b-1f3fd`; undefined if it is invalid. */
function emojiFromCodePoints(unicode: string): string | undefined {
  const codes = unicode.split('-', MAX_CODE_POINTS).map((code) => Number.parseInt(code, 16));
  return codes.every((code) => code > 0x20 && code <= 0x10ffff) ? String.fromCodePoint(...codes) : undefined;
}
