import { describe, expect, it } from 'vitest';
import { parseBound, parsePositive, parseWhole } from '../../src/base/whole-number.ts';

const MAX = Number.MAX_SAFE_INTEGER;

describe('parseWhole', () => {
  it.each([
    ['0', 0, 0, 0],
    ['9007199254740991', MAX, MAX, MAX],
    ['007', null, 7, 7],
    ['1e3', null, null, 1_000],
    ['+7', null, null, 7],
    ['7\n', null, null, 7],
    ['-0', null, null, 0],
    ['', null, null, 0],
  ])('reads %j as %s if plain, as %s if padded, and as %s in any notation', (text, plain, padded, any) => {
    expect(parseWhole(text)).toBe(plain);
    expect(parseWhole(text, { notation: 'padded' })).toBe(padded);
    expect(parseWhole(text, { notation: 'any' })).toBe(any);
  });

  it.each(['9007199254740992', '9007199254740993', '-1', '1.5', '7a', 'NaN', 'Infinity', '٧'])(
    'refuses %s in every notation',
    (text) => {
      for (const notation of ['plain', 'padded', 'any'] as const)
        expect(parseWhole(text, { notation })).toBeNull();
    },
  );

  it('accepts both ends of its range, and nothing beyond them', () => {
    expect(['1', '2', '3', '4'].map((text) => parseWhole(text, { min: 2, max: 3 }))).toEqual([
      null,
      2,
      3,
      null,
    ]);
  });

  it('clamps the end of a range, but never the number of a message', () => {
    const texts = ['0', '1', '9999999999999999', '9'.repeat(400)];
    expect(texts.map(parseBound)).toEqual([null, 1, MAX, MAX]);
    expect(texts.map(parsePositive)).toEqual([null, 1, null, null]);
  });
});
