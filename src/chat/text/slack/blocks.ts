/*
 * Reads Slack's blocks, which are the layout of a message, as lines. The JSON is untrusted, so its texts and
 * arrays are read through a `Budget`, which returns no more once it is used up.
 *
 * A `Reading` holds the options for parsing a text: its `syntax`, such as Slack's or Markdown, and whether
 * `*bold*`, code and quotes count as markup (`hasMarks`).
 */

import { asText, isObject, type Fields } from '../webhook-fields.ts';
import { MAX_LEVELS, type Budget } from './budget.ts';
import { codeRangesIn } from './code.ts';
import type { Reading } from './dialects.ts';
import { parseMrkdwn } from './mrkdwn.ts';
import { RichTextParser } from './rich-text.ts';
import { bareLink, joinLines, lineOf, literal, type Line } from './spans.ts';
import { roughSpansIn, unconvertedLines } from './unconverted.ts';

/** Lines that are produced only as far as they are read. */
export type Lines = Generator<Line, void>;

/** The maximum number of fields read from one block, which is more than any Slack block has. */
const MAX_KEYS = 50;

/** The fields that hold visible text, in any type of block. */
const TEXT_FIELDS = new Set([
  'text',
  'title',
  'subtitle',
  'description',
  'body',
  'details',
  'output',
  'label',
  'hint',
  'alt_text',
  'author_name',
  'provider_name',
  'value',
]);
/** These fields come first, in this order. A block's own order means nothing, and many senders sort it. */
const LEADING_FIELDS = ['title', 'subtitle', 'label', 'text', 'fields'];
const URL_FIELDS = new Set(['url', 'title_url', 'image_url', 'external_url']);
/** Fields of interactive controls, which are skipped. */
const SKIPPED_FIELDS = new Set(['confirm', 'placeholder', 'options', 'option_groups', 'initial_option']);

export class BlockReader {
  readonly #budget: Budget;
  readonly #defaultReading: Reading;

  constructor(budget: Budget, defaultReading: Reading) {
    this.#budget = budget;
    this.#defaultReading = defaultReading;
  }

  /** The lines of a text. @param overrides the options in which it differs from the message's other texts. */
  text(value: unknown, overrides: Partial<Reading> = {}): readonly Line[] {
    const text = this.#budget.text(value).trim();
    const reading = { ...this.#defaultReading, ...overrides };

    // Markup is converted as far as the budget allows. The rest of the text is shown as code.
    const end = this.#budget.convertibleLength(text, codeRangesIn(text, reading), reading.hasMarks);

    const lines = parseMrkdwn(text.slice(0, end), reading);
    const rest = text.slice(end);
    return rest === ''
      ? lines
      : [...lines, ...unconvertedLines(rest, roughSpansIn(rest, reading), this.#budget)];
  }

  /** A line with the URL in a field, if it holds a web address. */
  url(value: unknown): readonly Line[] {
    const url = /^https?:/i.test(asText(value)) ? this.#budget.text(value).trim() : '';
    return url === '' ? [] : [lineOf(bareLink(url))];
  }

  /** Yields the lines of a list of blocks, or of a block's elements. */
  *blocks(parts: unknown, level = 0): Lines {
    if (level <= MAX_LEVELS) for (const part of this.#budget.objects(parts)) yield* this.#block(part, level);
  }

  /** Yields the labels of interactive controls, and the alternative texts of images. */
  *controls(parts: unknown, level = 0): Lines {
    if (level > MAX_LEVELS) return;
    for (const part of this.#budget.objects(parts)) {
      yield* unlessEmpty(this.#label(part['text']));
      yield* this.text(part['alt_text']);
      yield* this.controls(part['elements'], level + 1);
      yield* this.controls([part['accessory']], level + 1);
    }
  }

  *#block(block: Fields, level: number): Lines {
    switch (block['type']) {
      // These three state their own markup, whatever the message's flag `mrkdwn` says.
      case 'mrkdwn':
        yield* this.text(block['text'], { hasMarks: true });
        return;
      case 'plain_text':
        yield* this.text(block['text'], { hasMarks: false });
        return;
      case 'markdown':
        yield* this.text(block['text'], { hasMarks: true, syntax: 'markdown' });
        return;

      case 'rich_text':
        yield* new RichTextParser(this.#budget, this.#defaultReading).lines(block);
        return;

      case 'table':
      case 'data_table':
        for (const row of this.#budget.objects(block['rows'])) yield this.#row(row, level);
        return;

      // A context is one line of small print. Its images are only icons.
      case 'context': {
        const shown = [...this.#budget.objects(block['elements'])].filter(({ type }) => type !== 'image');
        yield* unlessEmpty(joinLines(this.blocks(shown, level + 1)));
        return;
      }

      // A button cannot be pressed here, but its URL can be opened.
      case 'button': {
        const url = this.#budget.text(block['url']);
        if (url !== '') yield joinLines([this.#label(block['text']), lineOf(bareLink(url))]);
        return;
      }

      default:
        yield* this.#blockByFieldNames(block, level);
    }
  }

  /** Reads a block of any type by its field names. */
  *#blockByFieldNames(block: Fields, level: number): Lines {
    const names = Object.keys(block).slice(0, MAX_KEYS);
    const leading = LEADING_FIELDS.filter((name) => names.includes(name));

    for (const name of new Set([...leading, ...names])) {
      const value = block[name];
      if (SKIPPED_FIELDS.has(name)) continue;

      if (name === 'fields')
        for (const field of this.#budget.objects(value)) yield joinLines(this.blocks([field], level + 1));
      else if (URL_FIELDS.has(name)) yield* this.url(value);
      else if (TEXT_FIELDS.has(name) && !isObject(value)) yield* this.text(value);
      // An image beside a text is only decoration.
      else if (isObject(value) && !(name === 'accessory' && value['type'] === 'image'))
        yield* this.blocks(Array.isArray(value) ? value : [value], level + 1);
    }
  }

  /** The cells of a table's row, with bars between them. */
  #row(row: unknown, level: number): Line {
    const cells = Array.from(this.#budget.objects(row), (cell) => joinLines(this.blocks([cell], level + 1)));
    const spans = cells.flatMap((cell, index) =>
      index === 0 ? cell.spans : [literal(' | '), ...cell.spans],
    );
    return { spans, isQuoted: false };
  }

  /** The text of a string, or of an object with a `text`, in one line. */
  #label(text: unknown): Line {
    return joinLines(this.text(isObject(text) ? text['text'] : text));
  }
}

const unlessEmpty = (line: Line): readonly Line[] => (line.spans.length === 0 ? [] : [line]);
