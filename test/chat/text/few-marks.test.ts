import { describe, expect, it } from 'vitest';
import { folded, limitCombiningMarks } from '../../../src/chat/text/search-terms.ts';
import { normalText } from '../../../src/chat/text/visible-text.ts';

/** Marks that go below and above a letter by turns, which are sorted when the text is normalised. */
const piled = (marks: number): string => `a${'\u0301\u0323'.repeat(marks / 2)}`;

describe('a letter with many marks', () => {
  it('keeps thirty of them', () => {
    expect(limitCombiningMarks(`x${piled(100)}y`)).toBe(`x${piled(30)}y`);
    expect(limitCombiningMarks(piled(30))).toBe(piled(30));
    const names = 'Ünïcödé שָׁלוֹם हिन्दी ভাষা ภาษาไทย';
    expect(limitCombiningMarks(names)).toBe(names);
  });

  // If all marks were sorted, this would take an hour.
  it.each([
    ['searched for', folded],
    ['shown in a profile', normalText],
  ])('is %s in time that grows with the length of the text', (_, read) => {
    expect(read(`${piled(1_000_000)} b`)).toMatch(/ b$/);
  });
});
