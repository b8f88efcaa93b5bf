import { describe, expect, it, onTestFinished, vi } from 'vitest';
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

  // `normalize` sorts a letter's marks in quadratic time.
  it.each([
    ['folded for search', foldForSearch],
    ['normalized for a profile', normalText],
  ])('is cut before it is %s', (_, normalize) => {
    const spy = vi.spyOn(String.prototype, 'normalize');
    onTestFinished(() => spy.mockRestore());
    expect(normalize(`${withMarks(10_000)} b`)).toMatch(/ b$/);
    const lengths = spy.mock.contexts.map((text) => String(text).length);
    expect(lengths).not.toEqual([]);
    expect(Math.max(...lengths)).toBeLessThanOrEqual(`${withMarks(30)} b`.length);
  });
});
