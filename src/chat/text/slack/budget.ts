/*
 * Bounds the work of reading untrusted JSON, whatever its shape. What is beyond the budget is not read, and
 * an ellipsis takes its place.
 */

import { withoutControlCharacters } from '../control-characters.ts';
import type { Span as Range } from '../links.ts';
import { truncateRoughly } from '../split-text.ts';
import { asText, isObject, withoutTerminalCodes, type Fields } from '../webhook-fields.ts';
import { affordablePrefix } from './markup-cost.ts';
import { ELLIPSIS_SPAN, lineOf, type Line } from './spans.ts';

/**
 * The maximum number of JSON objects and keys ("parts") read from one body, even if they contain no text.
 * Slack's largest table has 201 rows of 20 cells, and a cell with rich text has three parts.
 */
export const MAX_JSON_PARTS = 12_500;
/** A message or an attachment has many fields to read, so it counts as several parts. */
export const LARGE_OBJECT_PARTS = 5;
/** What a block costs in addition, if it is read by the names of its fields. */
const BLOCK_KEYS_PARTS = 3;
/** The maximum nesting depth, which is deeper than any Slack block. */
export const MAX_LEVELS = 16;
/** The maximum number of fields read from one block, which is more than any Slack block has. */
const MAX_BLOCK_KEYS = 50;
/**
 * The input may be this many times as long as the result. Senders repeat a text in their blocks, and entities
 * and emoji codes shrink.
 */
const INPUT_FACTOR = 4;
/** The markup that is converted in one request: 10,000 lines, or 2,500 marks, or 1,250 references. */
const MAX_MARKUP_COST = 10_000;
/** Text beyond that limit is shown as code, so its mentions are repeated before it, up to this many. */
const MAX_NAMES = 100;

export class Budget {
  readonly #maxCharacters: number;
  readonly isLive: boolean;
  #partsLeft = MAX_JSON_PARTS;
  #markupLeft = MAX_MARKUP_COST;
  readonly #names = new Set<string>();
  #charactersLeft: number;
  /** Whether something was left unread, for which there is no ellipsis yet. */
  #hasSkipped = false;

  /**
   * @param maxCharacters the greatest length of one text.
   * @param isLive true for a request to a node, and false for an import. A node has little time, so a
   *   request's markup is limited. Its control characters stay, because the node escapes them later.
   */
  constructor(maxCharacters: number, isLive: boolean) {
    this.#maxCharacters = maxCharacters;
    this.isLive = isLive;
    this.#charactersLeft = INPUT_FACTOR * maxCharacters;
  }

  get hasReadText(): boolean {
    return this.#charactersLeft < INPUT_FACTOR * this.#maxCharacters;
  }

  /** Reads a string or a number, without a terminal's codes. One that is too long is truncated. */
  text(value: unknown): string {
    const sent = asText(value);
    if (sent === '' || !this.#allows(this.#charactersLeft > 0)) return '';

    // Characters are removed before the text is parsed, because that can join an `@` and a name.
    const lines = withoutTerminalCodes(sent).replaceAll(/\r\n?/g, '\n');
    const whole = this.isLive ? lines : withoutControlCharacters(lines);

    const text = truncateRoughly(whole, Math.min(this.#maxCharacters, this.#charactersLeft));
    const isLast = text !== whole && this.#charactersLeft < this.#maxCharacters;
    this.#hasSkipped ||= isLast;
    this.#charactersLeft = isLast ? 0 : this.#charactersLeft - text.length;
    return text;
  }

  /**
   * Returns the length up to which a text's markup may be converted, and charges the budget for it.
   * @param codes the ranges of the text that are code.
   * @param hasMarks whether backticks count as markup, so that the text between them needs no conversion.
   */
  convertibleLength(text: string, codes: readonly Range[], hasMarks: boolean): number {
    if (!this.isLive) return text.length;
    const { end, cost } = affordablePrefix(text, codes, hasMarks, this.#markupLeft);
    this.#markupLeft -= cost;
    return end;
  }

  /** Returns those of the mentioned names that no earlier call has returned, up to `MAX_NAMES` in all. */
  newNames(names: Iterable<string>): readonly string[] {
    const knownCount = this.#names.size;
    for (const name of names) {
      if (this.#names.size >= MAX_NAMES) break;
      this.#names.add(name);
    }
    return [...this.#names].slice(knownCount);
  }

  /** Returns an object's keys, each of which is a part. */
  keys(object: Fields): readonly string[] {
    const keys = this.#firstKeys(object, Math.max(0, this.#partsLeft));
    this.#partsLeft -= keys.length;
    return keys;
  }

  /** Returns the keys of a block, which together count as a few parts. */
  keysOfBlock(block: Fields): readonly string[] {
    this.#partsLeft -= BLOCK_KEYS_PARTS;
    return this.#firstKeys(block, MAX_BLOCK_KEYS);
  }

  /** Yields the elements of an array, each of which counts as `partsEach` parts. */
  *items(value: unknown, partsEach = 1): Generator<unknown, void> {
    if (!Array.isArray(value)) return;
    for (const item of value as readonly unknown[]) {
      this.#partsLeft -= partsEach;
      if (!this.#allows(this.#partsLeft >= 0 && this.#charactersLeft > 0)) return;
      yield item;
    }
  }

  /** Yields those of the `items` that are objects. */
  *objects(value: unknown, partsEach = 1): Generator<Fields, void> {
    for (const item of this.items(value, partsEach)) if (isObject(item)) yield item;
  }

  /** Whether an object at this depth may be read. */
  allowsLevel(level: number): boolean {
    return this.#allows(level <= MAX_LEVELS);
  }

  /** Returns a line with an ellipsis if something was left unread since the last call. */
  takeEllipsis(): readonly Line[] {
    const lines = this.#hasSkipped ? [lineOf(ELLIPSIS_SPAN)] : [];
    this.#hasSkipped = false;
    return lines;
  }

  #firstKeys(object: Fields, maxCount: number): readonly string[] {
    const keys = Object.keys(object);
    return this.#allows(keys.length <= maxCount) ? keys : keys.slice(0, maxCount);
  }

  /** Returns its argument, and remembers a refusal. */
  #allows(isWithinLimit: boolean): boolean {
    this.#hasSkipped ||= !isWithinLimit;
    return isWithinLimit;
  }
}
