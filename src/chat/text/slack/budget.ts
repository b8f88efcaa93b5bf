/* Bounds the work of reading untrusted JSON, whatever its shape. What is beyond the budget is not read. */

import { withoutControlCharacters } from '../control-characters.ts';
import type { Span as Range } from '../links.ts';
import { truncateRoughly } from '../split-text.ts';
import { asText, isObject, withoutTerminalCodes, type Fields } from '../webhook-fields.ts';
import { affordablePrefix } from './markup-cost.ts';

/**
 * The maximum number of JSON objects and keys ("parts") read from one body, even if they contain no text.
 * Slack allows a few hundred.
 */
export const MAX_JSON_PARTS = 2_000;
/** An attachment has many fields to read, so it counts as several parts. Slack allows 100 attachments. */
export const ATTACHMENT_PARTS = 5;
/** The maximum nesting depth, which is deeper than any Slack block. */
export const MAX_LEVELS = 12;
/** The input may be this many times as long as the result, because senders repeat a text in their blocks. */
const INPUT_FACTOR = 2;
/** The markup that is converted in one request: 10,000 lines, or 2,500 marks, or 1,250 references. */
const MAX_MARKUP_COST = 10_000;
/** Text beyond that limit is shown as code, so its mentions are repeated before it, up to this many. */
const MAX_NAMES = 100;

export class Budget {
  readonly #maxCharacters: number;
  readonly #isLive: boolean;
  #partsLeft = MAX_JSON_PARTS;
  #markupLeft = MAX_MARKUP_COST;
  readonly #names = new Set<string>();
  #charactersLeft: number;

  /**
   * @param maxCharacters the greatest length of one text.
   * @param isLive true for a request to a node, and false for an import. A node has little time, so a
   *   request's markup is limited. Its control characters stay, because the node escapes them later.
   */
  constructor(maxCharacters: number, isLive: boolean) {
    this.#maxCharacters = maxCharacters;
    this.#isLive = isLive;
    this.#charactersLeft = INPUT_FACTOR * maxCharacters;
  }

  /** Reads a string or a number, without a terminal's codes. One that is too long is truncated. */
  text(value: unknown): string {
    if (this.#charactersLeft <= 0) return '';

    // Characters are removed before the text is parsed, because that can join an `@` and a name.
    const lines = withoutTerminalCodes(asText(value)).replaceAll(/\r\n?/g, '\n');
    const whole = this.#isLive ? lines : withoutControlCharacters(lines);

    const text = truncateRoughly(whole, Math.min(this.#maxCharacters, this.#charactersLeft));
    this.#charactersLeft -= text.length;
    return text;
  }

  /**
   * Returns the length up to which a text's markup may be converted, and charges the budget for it.
   * @param codes the ranges of the text that are code.
   * @param hasMarks whether backticks count as markup, so that the text between them needs no conversion.
   */
  convertibleLength(text: string, codes: readonly Range[], hasMarks: boolean): number {
    if (!this.#isLive) return text.length;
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
    const keys = Object.keys(object).slice(0, Math.max(0, this.#partsLeft));
    this.#partsLeft -= keys.length;
    return keys;
  }

  /** Yields the objects in an array, each element of which counts as `partsEach` parts. */
  *objects(value: unknown, partsEach = 1): Generator<Fields, void> {
    if (!Array.isArray(value)) return;
    for (const item of value as readonly unknown[]) {
      this.#partsLeft -= partsEach;
      if (this.#partsLeft < 0) return;
      if (isObject(item)) yield item;
    }
  }
}
