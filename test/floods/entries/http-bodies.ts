/* The bodies of HTTP requests, by their kind. */

import type { Random } from '../../../src/raft/core/random.ts';
import { NO_BYTES, pick, times, type Context } from '../flood.ts';
import { FILE_BYTES } from '../stage.ts';

export interface Body {
  readonly type: string;
  readonly bytes: Buffer;
  /** The offset at which a file begins. */
  readonly fileAt?: number;
}

/** What a route expects: nothing, JSON, or a file that is the whole body or is in a form. */
export type Content = 'nothing' | 'a file' | 'a form with a file' | { readonly json: object };

const JSON_TYPE = 'application/json';
const FIELDS_TYPE = 'application/x-www-form-urlencoded';
const FORM_TYPE = 'multipart/form-data; boundary=b';

/** Just below the limit of the webhooks' routes for text, and just below that of the other routes. */
export const LARGE_BYTES = 250_000;
export const MEDIUM_BYTES = 15_000;
const STREAMED_BYTES = 350_000;
const OVERSIZED_BYTES = 1.5 * FILE_BYTES;
/** Long enough to be cut, and to drip. */
const SMALL_BYTES = 200;

const json = (text: string): Body => ({ type: JSON_TYPE, bytes: Buffer.from(text) });
const part = (parameters: string, content: string): string =>
  `--b\r\ncontent-disposition: form-data; ${parameters}\r\n\r\n${content}\r\n`;
const FORM_END = '--b--\r\n';
const FILE_PART = 'name="files"; filename="a.txt"';

/** Repeats a text to about this length. */
const filled = (text: string, bytes = LARGE_BYTES): string => text.repeat(bytes / text.length);

/** Large bodies are shared by all requests that send them. */
const cache = new Map<string, Body>();

function cached(key: string, make: () => Body): Body {
  const body = cache.get(key) ?? make();
  cache.set(key, body);
  return body;
}

export const forgetBodies = (): void => cache.clear();

/** A well-formed body of about this size. */
function sized(content: Content, bytes: number): Body {
  return cached(`${bytes} ${JSON.stringify(content)}`, () => {
    if (content === 'a file') return { type: 'text/plain', bytes: Buffer.alloc(bytes, 'a'), fileAt: 0 };
    if (content === 'a form with a file') {
      const form = part(FILE_PART, filled('a', bytes)) + FORM_END;
      return { type: FORM_TYPE, bytes: Buffer.from(form), fileAt: form.indexOf('\r\n\r\n') };
    }

    // Whitespace inside the object is not trimmed, but is cheap to parse.
    return json(
      `{${JSON.stringify(content === 'nothing' ? {} : content.json)
        .slice(1)
        .padStart(bytes)}`,
    );
  });
}

const ordinary = (content: Content): Body =>
  content === 'nothing' ? { type: '', bytes: NO_BYTES } : sized(content, SMALL_BYTES);

/** Bodies with as many parts as fit. Each is a type and a text. */
const DENSE: readonly (() => readonly [type: string, text: string])[] = [
  () => [FORM_TYPE, filled('\r\n--b')],
  () => [FORM_TYPE, part('name="text"', '') + filled('--b\r\n\r\n\r\n')],
  () => [FORM_TYPE, part(FILE_PART, 'a') + filled('\r\n--b')],
  () => [FORM_TYPE, filled(part('name="text"', '')) + FORM_END],
  () => [FORM_TYPE, filled(part(FILE_PART, '')) + FORM_END],
  () => [FORM_TYPE, `--b\r\n${filled('a:\r\n')}`],
  // The boundary is one backslash, or two for a parser that ignores the escape.
  () => ['multipart/form-data; boundary="\\\\"', filled('\r\n--\\')],
  () => [FIELDS_TYPE, `text=a&${filled('a=%5C&')}`],
  () => [JSON_TYPE, `{"blocks":[${filled('{"a":0},')}{}]}`],
  () => [JSON_TYPE, `{"attachments":[${filled('{"text":"*a*"},')}{}]}`],
  () => [JSON_TYPE, `{"text":${filled('[', LARGE_BYTES / 2)}${filled(']', LARGE_BYTES / 2)}}`],
  () => [JSON_TYPE, `{"text":"${filled('<a|')}"}`],
];

export const DENSE_BODIES = DENSE.length;

function dense(index: number): Body {
  return cached(`dense ${index}`, () => {
    const [type, text] = DENSE[index]!();
    return { type, bytes: Buffer.from(text), fileAt: 0 };
  });
}

/** Values that code fails on if it assumes a type or a range. */
export const ODD_VALUES: readonly unknown[] = [
  null,
  { valueOf: 1, toString: 1 },
  [{ valueOf: 1, toString: 1 }],
  [null],
  '',
  -1,
  1e308,
  '\ud800%',
  '__proto__',
];

/** Replaces about one in `rarity` of a document's values with an odd one. */
function mutated(value: unknown, random: Random, rarity: number, depth = 0): unknown {
  const isLeaf = typeof value !== 'object' || value === null;
  // A change near the root hides everything below it, so it is rarer.
  const odds = (isLeaf ? rarity : 4 * rarity) * (depth === 1 ? 2 : 1);
  if (depth > 0 && random.below(odds) === 0) return pick(random, ODD_VALUES);
  if (isLeaf) return value;

  const next = (item: unknown): unknown => mutated(item, random, rarity, depth + 1);
  if (Array.isArray(value)) return value.map(next);
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, next(item)]));
}

/** A document as JSON, as a URL-encoded form, or as a multipart form. */
function encoded(document: object, random: Random): Body {
  const fields = Object.entries(document).map(([name, value]): [string, string] => [
    name,
    typeof value === 'string' ? value : JSON.stringify(value),
  ]);
  const form = fields.map(([name, value]) => part(`name="${name}"`, value)).join('') + FORM_END;

  const others = [
    { type: FIELDS_TYPE, bytes: Buffer.from(new URLSearchParams(fields).toString()) },
    { type: FORM_TYPE, bytes: Buffer.from(form) },
  ];
  return others[random.below(6)] ?? json(JSON.stringify(document));
}

const ODD_TYPES = [
  JSON_TYPE,
  FIELDS_TYPE,
  FORM_TYPE,
  '',
  'multipart/form-data',
  'multipart/form-data; boundary=""',
  `multipart/form-data; boundary=${'b'.repeat(300)}`,
  'text/plain; charset=utf-16',
  'a/b; charset=x',
];

/** Breaks the syntax of a body. */
function damaged({ type, bytes }: Body, random: Random): Body {
  const at = random.below(bytes.length);
  const noise = Buffer.from(times(1 + random.below(20), () => random.below(256)));
  const damages = [
    { type, bytes: bytes.subarray(0, at) },
    { type, bytes: bytes.subarray(at) },
    { type, bytes: Buffer.concat([bytes.subarray(0, at), noise, bytes.subarray(at)]) },
    { type, bytes: Buffer.concat([bytes, bytes]) },
    { type: pick(random, ODD_TYPES), bytes },
    { type: pick(random, ODD_TYPES), bytes: noise },
  ];
  return { ...pick(random, damages), fileAt: 0 };
}

/** Some of these bodies stay intact, and so succeed among the others. */
function malformed(content: Content, random: Random): Body {
  if (random.below(4) === 0) return ordinary(content);
  if (typeof content === 'string') return damaged(sized(content, SMALL_BYTES), random);

  const body = encoded(mutated(content.json, random, pick(random, [3, 6])) as object, random);
  return random.below(5) === 0 ? damaged(body, random) : body;
}

export function bodyFor(content: Content, { flood, round, index, random }: Context): Body {
  switch (flood.body) {
    case 'ordinary':
      return ordinary(content);
    case 'long head':
      return sized(content, MEDIUM_BYTES);
    case 'large':
      return sized(content, LARGE_BYTES);
    case 'streamed':
      return sized(content, STREAMED_BYTES);
    case 'oversized':
      return sized(content, OVERSIZED_BYTES);
    case 'dense':
      return dense((round + index) % DENSE.length);
    case 'malformed':
      return malformed(content, random);
    default:
      return flood.body satisfies never;
  }
}
