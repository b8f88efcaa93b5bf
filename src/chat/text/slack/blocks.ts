/*
 * Reads blocks, which are the layout of a message, as lines. Slack and Mattermost keep adding types, so most
 * are read by the names of their fields. The JSON is untrusted, so its texts and arrays are read through a
 * `Budget`, which returns no more once it is used up.
 */

import { asText, isCredential, isObject, type Fields } from '../webhook-fields.ts';
import type { Budget } from './budget.ts';
import { CONTROL_FIELDS } from './controls.ts';
import { RichTextParser } from './rich-text.ts';
import { fieldLines, inOneLine, joinLines, orElse, SIDE_BY_SIDE, type Line, type Lines } from './spans.ts';
import { tableLines } from './tables.ts';
import type { TextReader } from './texts.ts';

/** The fields in which a string is visible text with markup, in any type of block. */
const TEXT_FIELDS = new Set(['text', 'subtitle', 'description', 'body', 'details', 'output', 'value']);
/** The fields in which a string is plain text. */
const LABEL_FIELDS = new Set([
  'title',
  'name',
  'label',
  'hint',
  'status',
  'alt_text',
  'author_name',
  'provider_name',
  'x_label',
  'y_label',
  'placeholder',
  'initial_value',
  'initial_date',
  'initial_time',
  'timezone',
]);
/** These fields come first, in this order. A block's own order means nothing, and many senders sort it. */
const LEADING_FIELDS = [
  'title',
  'rich_text_title',
  'header',
  'name',
  'subtitle',
  'label',
  'text',
  'body',
  'fields',
  'placeholder',
];
/** The blocks whose elements stand next to each other. */
const ROW_TYPES = new Set<unknown>(['actions', 'context_actions']);
const URL_FIELDS = new Set(['url', 'title_url', 'image_url', 'external_url', 'video_url', 'auth_url']);
/** What appears only after a click, or is sent back to the sender then. That often includes a secret. */
const HIDDEN_FIELDS = new Set([
  'confirm',
  'option_groups',
  'integration',
  'workflow',
  'query',
  'form',
  'submit',
]);

export class BlockReader {
  readonly #texts: TextReader;
  readonly #budget: Budget;
  readonly #actionsById: Fields;

  /** @param actionsById Mattermost's `mm_blocks_actions`, which has the URLs of its buttons. */
  constructor(texts: TextReader, actionsById?: unknown) {
    this.#texts = texts;
    this.#budget = texts.budget;
    this.#actionsById = isObject(actionsById) ? actionsById : {};
  }

  /** Yields the lines of a list of blocks, or of a block's elements. */
  *blocks(parts: unknown, level = 0): Lines {
    if (!Array.isArray(parts)) return;
    for (const part of this.#budget.objects(parts)) yield* this.#block(part, level);
    yield* this.#budget.takeEllipsis();
  }

  /** A row of buttons and menus, in one line. */
  actions(parts: unknown, level = 0): readonly Line[] {
    return inOneLine(this.#eachInOneLine(parts, level), SIDE_BY_SIDE);
  }

  /** Yields the alternative texts of icons, and misplaced texts, for a message that has nothing else. */
  *leftovers(parts: unknown, level = 0): Lines {
    for (const part of this.#budget.objects(parts)) {
      if (!this.#budget.allowsLevel(level)) return;
      yield* this.#texts.label(part['text']);
      yield* this.#texts.label(part['alt_text']);
      yield* this.leftovers(part['elements'], level + 1);
      yield* this.leftovers([part['accessory']], level + 1);
    }
  }

  #block(block: Fields, level: number): Iterable<Line> {
    const texts = this.#texts;
    if (!this.#budget.allowsLevel(level)) return [];

    const { type } = block;
    switch (type) {
      // These state their own markup, whatever the message's flag `mrkdwn` says.
      case 'mrkdwn':
      case 'plain_text':
        return texts.label(block);
      case 'raw_text':
      case 'raw_number':
        return orElse(texts.label(block), () => this.#fields(block, level));
      case 'rich_text':
        return new RichTextParser(this.#budget, texts.reading).lines(block);

      // A sender for Slack may put references into Markdown. Mattermost reads them only in attachments.
      case 'markdown': {
        const syntax = texts.reading.syntax === 'mattermost' ? 'markdown' : 'mattermost';
        return texts.with({ hasMarks: true, syntax }).text(block['text']);
      }

      case 'table':
      case 'data_table':
        return this.#table(block, level);
      case 'context':
        return inOneLine(this.#context(block, level));

      // The capitalized types are those of Adaptive Cards.
      case 'button':
      case 'url':
      case 'Action.OpenUrl':
      case 'Action.Submit':
      case 'Action.Execute':
        return this.#button(block);

      default:
        return type === undefined && isPair(block) ? this.#pair(block) : this.#otherBlock(block, level);
    }
  }

  #pair({ label, title, value }: Fields): readonly Line[] {
    return fieldLines(this.#texts.label(label ?? title), this.#texts.text(value));
  }

  #otherBlock(block: Fields, level: number): Iterable<Line> {
    const lines = this.#fields(block, level);

    // A `fallback` repeats the block for older clients.
    return 'fallback' in block ? orElse(lines, () => this.#nested(block['fallback'], level)) : lines;
  }

  *#fields(block: Fields, level: number): Lines {
    const leading = LEADING_FIELDS.filter((name) => name in block);
    const others = this.#budget.keysOfBlock(block).filter((name) => !leading.includes(name));

    for (const name of [...leading, ...others]) {
      if (!isShown(name, block)) continue;
      const lines = this.#field(name, block, level);
      yield* name === 'title' ? this.#texts.link([...lines], block['title_url']) : lines;
    }
  }

  #field(name: string, block: Fields, level: number): Iterable<Line> {
    const value = block[name];
    const readControl = CONTROL_FIELDS.get(name);
    if (readControl !== undefined) return readControl(this.#texts, value, block);

    const isRow = name === 'elements' && Array.isArray(value) && ROW_TYPES.has(block['type']);
    if (isRow) return this.actions(value, level);
    if (name === 'fields') return this.#sectionFields(value, level);
    if (isObject(value)) return isCredential(name) ? [] : this.#nested(value, level);
    if (URL_FIELDS.has(name)) return this.#texts.url(value);
    if (LABEL_FIELDS.has(name)) return this.#texts.label(value);
    return TEXT_FIELDS.has(name) ? this.#texts.text(value) : [];
  }

  #nested(value: unknown, level: number): Lines {
    return this.blocks(Array.isArray(value) ? value : [value], level + 1);
  }

  *#eachInOneLine(parts: unknown, level: number): Lines {
    for (const part of this.#budget.objects(parts)) yield* inOneLine(this.#block(part, level + 1));
    yield* this.#budget.takeEllipsis();
  }

  /** A field is usually a name above a value, which fit into one line. A longer one keeps its lines. */
  *#sectionFields(fields: unknown, level: number): Lines {
    for (const field of this.#budget.objects(fields)) {
      const lines = [...this.#block(field, level + 1)];
      const isShort = lines.length <= 2 && lines.every(({ isQuoted }) => !isQuoted);
      yield* isShort ? inOneLine(lines) : lines;
    }
    yield* this.#budget.takeEllipsis();
  }

  /** A context is small print. Its images are only icons. */
  *#context({ elements }: Fields, level: number): Lines {
    for (const part of this.#budget.objects(elements))
      if (part['type'] !== 'image') yield* this.#block(part, level + 1);
  }

  /** A button cannot be pressed here, but its URL can be opened. */
  #button({ text, name, title, url, action_id: id }: Fields): readonly Line[] {
    const action = this.#actionsById[asText(id)];
    const target = isObject(action) && action['type'] === 'openURL' ? action['url'] : url;
    return this.#texts.link(this.#texts.label(text || name || title), target);
  }

  *#table(table: Fields, level: number): Lines {
    yield* this.#texts.label(table['caption']);

    // A cell that is no object, such as null, still takes its column.
    const readCell = (cell: unknown): Line =>
      joinLines(isObject(cell) ? this.#block(cell, level + 1) : this.#texts.label(cell));
    const readRow = (row: unknown): readonly Line[] => Array.from(this.#budget.items(row), readCell);
    yield* tableLines(Array.from(this.#budget.items(table['rows']), readRow), table['column_settings']);
  }
}

/** Whether it has only a name and a value, like a point of a chart or a fact in a card. */
const isPair = (block: Fields): boolean =>
  ('label' in block || 'title' in block) && asText(block['value']) !== '' && Object.keys(block).length === 2;

const hasText = ({ text }: Fields): boolean => asText(isObject(text) ? text['text'] : text).trim() !== '';

/** Whether a field of a block is posted in its own right. */
function isShown(name: string, block: Fields): boolean {
  switch (name) {
    // Beside a `text`, these two are IDs for the sender. So are an icon's name and a provider's value.
    case 'name':
      return !hasText(block) && block['type'] !== 'icon';
    case 'value':
      return !hasText(block) && block['type'] !== 'auth_provider';

    // A video has one link, whose label is its title.
    case 'title_url':
      return !('title' in block);
    case 'video_url':
      return !block['title_url'];

    // An image beside a text is only decoration.
    case 'accessory':
      return isObject(block[name]) && block[name]['type'] !== 'image';
    default:
      return name !== 'fallback' && !HIDDEN_FIELDS.has(name);
  }
}
