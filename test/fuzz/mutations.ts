/* The boundary values, and the functions that put them into a text, a JSON value or bytes. */

import { inspect } from 'node:util';
import type { Random } from '../../src/raft/core/random.ts';

export const pick = <Item>(random: Random, items: readonly Item[]): Item =>
  items[random.below(items.length)]!;

/** 2^53 + 1. It has as many digits as the largest safe integer, but no codec can store it. */
export const UNSAFE_INTEGER = '9007199254740993';

/** The last millisecond that a `Date` can hold. */
const LAST_DATE_MS = 8.64e15;

const NUMBERS: readonly number[] = [
  [0, 1, -1, 1.5, -1.5, 1e21, 1e308, 5e-324],
  [2 ** 8, 2 ** 16, 2 ** 31, 2 ** 32, 2 ** 53].flatMap((limit) => [limit - 1, limit]),
  [LAST_DATE_MS, LAST_DATE_MS + 1, LAST_DATE_MS / 1_000 + 1, -LAST_DATE_MS - 1],
].flat();

const NUMBERS_AS_TEXT: readonly string[] = [
  NUMBERS.map(String),
  [UNSAFE_INTEGER, '9'.repeat(20), '9'.repeat(400), '-0', '+1', '01', '0x10', '1e3', 'NaN', 'Infinity', '٣'],
].flat();

/** No value here is a URL or has a port, so none can direct a node to a server. */
const TEXTS: readonly (readonly string[])[] = [
  NUMBERS_AS_TEXT,
  // Separators, escapes and markup.
  [
    '',
    ' ',
    '..',
    '%ff',
    '%00',
    '\\n',
    '\\u{110000}',
    '(?',
    '```',
    '<@',
    '<!date^1e99^{date}|a>',
    '&#x110000;',
  ],
  Array.from('|,:;=#@*~%/\\"([.-'),
  // The keys that every object has.
  ['__proto__', 'constructor', 'toString', '#constructor', 'null', '[]', '{}'],
  // Control characters, lone surrogates, invisible characters, and letters that grow when they are converted.
  ['\0', '\x01', '\r', '\n', '\t', '\x1b[2J', '\ud800', '\udfff', '\u202e', '\u2028', '\ufeff', '\ufe0f'],
  ['İ'.repeat(32), 'ß', '\ufdfa'.repeat(64), `a${'\u0301'.repeat(99)}`, '👍'.repeat(32), '👍'.repeat(100)],
  // Lengths at and above the limits.
  [32, 64, 100, 128, 200, 250, 1_000, 8_000, 8_192].flatMap((limit) => [
    'a'.repeat(limit),
    'a'.repeat(limit + 1),
  ]),
  // Times.
  ['0000-01-01', '1969-12-31T23:59Z', '9999-12-31T23:59-23:59', '+275760-09-13T00:00:00.001Z', '2026-02-30'],
];

const OTHER_TYPES: readonly unknown[] = [
  undefined,
  null,
  true,
  1,
  'a',
  [],
  [null],
  [[]],
  {},
  { toString: 1 },
];

/** Replaces the text or one of its parts with a boundary value, or appends one. */
export function mutateText(random: Random, text: string): string {
  const value = pick(random, pick(random, TEXTS));
  const replaceOne = (pattern: RegExp, replacement: string): string => {
    const part: RegExpExecArray | undefined = pick(random, [...text.matchAll(pattern)]);
    if (part === undefined) return value;
    return text.slice(0, part.index) + replacement + text.slice(part.index + part[0].length);
  };

  // The parts are such as the number in `msgid=17`, and the date in `after:2026-01-01`.
  return pick(random, [
    () => value,
    () => text + value,
    () => replaceOne(/\d+/g, pick(random, NUMBERS_AS_TEXT)),
    () => replaceOne(/[^ ,:;=.#@<>|^]+/g, value),
  ])();
}

/** Returns a boundary value, which usually has the type of the given one. `undefined` omits a field. */
export function mutateJson(random: Random, value: unknown): unknown {
  if (random.below(4) === 0) return pick(random, OTHER_TYPES);

  if (typeof value === 'string') return mutateText(random, value);
  if (typeof value === 'number') return pick(random, NUMBERS);
  if (typeof value === 'boolean') return !value;
  if (Array.isArray(value)) return Array.from({ length: pick(random, [0, 2, 11, 21]) }, () => value[0]);
  return { ...Object(value), [mutateText(random, 'key')]: pick(random, OTHER_TYPES) };
}

/** A place in a JSON value. `path` has the keys that lead there. */
export interface Field {
  readonly path: readonly string[];
  readonly value: unknown;
}

/** Lists everything inside a JSON value, at every depth. */
export function fieldsIn(parent: unknown, parentPath: readonly string[] = []): readonly Field[] {
  if (typeof parent !== 'object' || parent === null) return [];

  return Object.entries(parent).flatMap(([key, value]) => {
    const path = [...parentPath, key];
    return [{ path, value }, ...fieldsIn(value, path)];
  });
}

/** Returns a copy with one field changed. Changes nothing if an earlier change has removed its parent. */
export function withField<Tree>(
  tree: Tree,
  path: readonly string[],
  change: (old: unknown) => unknown,
): Tree {
  const [key, ...rest] = path;
  if (key === undefined) return change(tree) as Tree;
  if (typeof tree !== 'object' || tree === null) return tree;

  const copy = Array.isArray(tree) ? [...tree] : { ...tree };
  return Object.assign(copy, { [key]: withField(Reflect.get(tree, key), rest, change) }) as Tree;
}

/** Returns a copy of a JSON value with boundary values in one or two fields, and those fields. */
export function mutateFields<Tree>(random: Random, tree: Tree): readonly [Tree, readonly Field[]] {
  const fields = fieldsIn(tree);
  const changes = Array.from({ length: 1 + random.below(2) }, () => {
    const { path, value } = pick(random, fields);
    return { path, value: mutateJson(random, value) };
  });

  return [changes.reduce((changed, { path, value }) => withField(changed, path, () => value), tree), changes];
}

/** Limits as little-endian integers, as varints, and as floats (NaN and infinity). */
const BINARY_NUMBERS: readonly Buffer[] = [
  ['00', '01', '7f', '80', 'ff', '00000000', 'ffffff7f', 'ffffffff'],
  ['ffffffffffff1f00', '0000000000002000', 'ffffffffffffffff'],
  ['ffffffff07', '8080808010', 'ffffffffffffff0f', '8080808080808010'],
  ['000000000000f87f', '000000000000f07f'],
].flatMap((group) => group.map((hex) => Buffer.from(hex, 'hex')));

/** Returns a copy that is damaged in one place. */
export function mutateBytes(random: Random, bytes: Uint8Array): Buffer {
  const at = random.below(bytes.length);
  const number = pick(random, BINARY_NUMBERS);
  const splice = (removed: number, inserted: Uint8Array = Buffer.of()): Buffer =>
    Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + removed)]);

  const mutations = {
    flipBit: () => splice(1, Buffer.of((bytes[at] ?? 0) ^ (1 << random.below(8)))),
    overwrite: () => splice(number.length, number),
    widenVarint: () => splice(1, number),
    remove: () => splice(pick(random, [1, 8, bytes.length])),
    repeat: () => splice(0, bytes.subarray(at, at + 1 + random.below(60))),
  };
  return pick(random, Object.values(mutations))();
}

/** Formats an input for a failure's message. */
export const shown = (input: unknown): string =>
  inspect(input, { depth: 8, maxStringLength: 200, breakLength: Infinity, compact: true });
