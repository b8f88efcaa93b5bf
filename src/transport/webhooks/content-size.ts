/*
 * Measures the content of a large body, apart from its spelling. Slack's largest table has 10,000 characters
 * of text, but takes 300 KB as JSON with styled cells, and 1.6 MB with indentation. Indentation, escapes and
 * the names of fields take little time to parse and no memory afterwards, so they do not count.
 */

import { asText, isObject } from '../../chat/text/webhook-fields.ts';
import { LOOKS_LIKE_JSON, parseStrictJson } from './repair-json-escapes.ts';
import type { Form } from './webhook-forms.ts';
import { LIST_FIELDS } from './webhook-keys.ts';

/** Matches the signs of JSON, one of which precedes each key and each nested value. */
const SIGN = /[{[:,]/g;
/** What a sign counts as. Measured so, a body has about as many values as the densest JSON of that size. */
const SIGN_SIZE = 3;
/** A key or a `type` counts only beyond this length. `rich_text_preformatted` fits. */
const FREE_NAME_LENGTH = 24;

/**
 * The size of a JSON text in characters. A result above `limit` may be inexact.
 * @param listFields the top-level fields in which a string is JSON again.
 */
export function jsonSize(json: string, limit: number, listFields = LIST_FIELDS): number {
  if (!LOOKS_LIKE_JSON.test(json)) return json.length;

  // The signs are counted first, because parsing a million objects would block the node.
  let size = 0;
  SIGN.lastIndex = 0;
  while (size <= limit && SIGN.test(json)) size += SIGN_SIZE;

  // Repairing JSON is slow, so an invalid text counts in full.
  const root = size <= limit ? parseStrictJson(json) : undefined;
  if (!isObject(root)) return json.length;

  // The loop also visits the objects that it appends. Recursion could overflow the stack.
  const objects = [root];
  for (const object of objects) {
    for (const key of Array.isArray(object) ? object.keys() : Object.keys(object)) {
      const value = object[key];
      const name = typeof key === 'string' ? key : '';
      size += nameSize(name);

      if (isObject(value)) objects.push(value);
      else if (name === 'type') size += nameSize(asText(value));
      else if (object === root && listFields.includes(name))
        size += jsonSize(asText(value), limit - size, []);
      else size += asText(value).length;
    }
  }
  return Math.min(size, json.length);
}

const nameSize = (name: string): number => Math.max(0, name.length - FREE_NAME_LENGTH);

/** Like `jsonSize`, for a decoded form. @param jsonFields the fields that will be parsed as JSON. */
export function formSize(form: Form, limit: number, jsonFields: readonly string[]): number {
  let size = 0;
  for (const [name, value] of form)
    size += name.length + (jsonFields.includes(name) ? jsonSize(value, limit - size) : value.length);
  return size;
}
