import { describe, expect, it } from 'vitest';
import { foldForSearch, limitCombiningMarks } from '../../../src/chat/text/search-terms.ts';
import { normalText } from '../../../src/chat/text/visible-text.ts';

/** A letter with combining marks that alternate above and below, so that normalization must sort them. */
const withMarks = (marks: number): string => `a${'\u0301\u0323'.repeat(marks / 2)}`;

describe('a letter with many combining marks', () => {
  it('is cut to 30 marks, while ordinary text is unchanged', () => {
    expect(limitCombiningMarks(`x${withMarks(100)}y`)).toBe(`x${withMarks(30)}y`);
    expect(limitCombiningMarks(withMarks(30))).toBe(withMarks(30));
    const ordinaryText = 'Ünïcödé שָׁלוֹם हिन्दी ভাষা ภาษาไทย';
    expect(limitCombiningMarks(ordinaryText)).toBe(ordinaryText);
  });

  // Sorting all the marks would take an hour.
  it.each([
    ['folded for search', foldForSearch],
    ['normalized for a profile', normalText],
  ])('is %s in linear time', (_, normalize) => {
    expect(normalize(`${withMarks(1_000_000)} b`)).toMatch(/ b$/);
  });
});
