import { describe, expect, it } from 'vitest';
import { describeValue } from '../../src/base/arguments.ts';

describe('describeValue', () => {
  it.each([
    ['"10"', '10'],
    ['10', 10],
    ['undefined', undefined],
    ['null', null],
    ['an array', [1]],
    ['an object', { a: 1 }],
    ['a function', () => 1],
    [`"${'x'.repeat(60)}…"`, 'x'.repeat(1_000)],
  ])('describes an invalid argument as %s', (name, value) => {
    expect(describeValue(value)).toBe(name);
  });
});
