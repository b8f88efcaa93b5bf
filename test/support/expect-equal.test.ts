import { expect, it } from 'vitest';
import { expectEqual } from './expect-equal.ts';

const iterableOf = (item: number) => ({ [Symbol.iterator]: () => [item].values() });

it.each<[string, unknown, unknown]>([
  ['numbers', 1, 2],
  ['lengths', [1], [1, undefined]],
  ['nested items', { a: [{ b: 1 }] }, { a: [{ b: 2 }] }],
  ['numbers of keys', { a: 1 }, { a: 1, b: 2 }],
  ['keys', { a: undefined }, { b: 1 }],
  ['types', [], {}],
  ['sets', new Set([1]), new Set([2])],
  ['iterables', iterableOf(1), iterableOf(2)],
])('expectEqual fails for different %s', (_, one, other) => {
  expect(() => expectEqual(one, other, 'the message')).toThrow('the message');
  expect(() => expectEqual(other, one, 'the message')).toThrow('the message');
});
