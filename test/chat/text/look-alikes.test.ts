import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_PER_KEY, lookKeys, looksAlike } from '../../../src/chat/text/look-alikes.ts';
import { lookAlikes } from '../../../src/chat/text/unclear-names.ts';

describe('looksAlike', () => {
  it.each([
    ['AIice', 'Alice'],
    ['AIice', 'alice'],
    ['paypaI', 'paypal'],
    ['PaypaI', 'PayPal'],
    ['PAYPA1', 'PAYPAL'],
    ['BiIIing', 'billing'],
    ['IT', 'lT'],
    ['lT', 'LT'],
    ['MAIL', 'mail'],
    ['BERN.', 'bern'],
    ['rnike', 'Mike'],
    ['q-a', 'Q_A'],
    ['ОТДЕЛ.', 'отдел'],
    ['STRASSE', 'Straße'],
  ])('is true for %s and %s', (a, b) => {
    expect([looksAlike(a, b), looksAlike(b, a)]).toEqual([true, true]);
  });

  it.each([
    ['IT', 'LT'],
    ['ML', 'MI'],
    ['CI', 'CL'],
    ['Ian', 'Lan'],
    ['mail', 'mall'],
    ['PRN', 'PM'],
    ['Büro IT', 'Büro LT'],
  ])('is false for %s and %s', (a, b) => {
    expect([looksAlike(a, b), looksAlike(b, a)]).toEqual([false, false]);
  });

  it('is symmetric, holds for any case of a name, and implies a common key', async () => {
    const name = fc.string({
      unit: fc.constantFrom(...Array.from('iIlL1rRnNmM.Тт')),
      minLength: 1,
      maxLength: 3,
    });
    await fc.assert(
      fc.property(name, name, (a, b) => {
        expect(looksAlike(a, b)).toBe(looksAlike(b, a));
        expect(looksAlike(a, a.toUpperCase())).toBe(true);
        if (looksAlike(a, b)) expect(lookKeys(a).some((key) => lookKeys(b).includes(key))).toBe(true);
      }),
      { numRuns: 6_000 },
    );
  });
});

describe('lookAlikes', () => {
  /** People whose display names share a key, but differ in their letters i and l. */
  const peopleWithOneKey = (count: number) =>
    Array.from({ length: count }, (_, at) => ({
      name: `user-${at}x`,
      displayName: at.toString(2).padStart(8, '0').replaceAll('0', 'i').replaceAll('1', 'l'),
    }));

  it('compares names with one key in pairs, until that key is crowded', () => {
    expect(lookAlikes(peopleWithOneKey(MAX_PER_KEY)).size).toBe(0);
    expect(lookAlikes(peopleWithOneKey(MAX_PER_KEY + 1)).size).toBe(MAX_PER_KEY + 1);
  });
});
