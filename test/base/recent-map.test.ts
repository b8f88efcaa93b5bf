import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RecentMap } from '../../src/base/memory.ts';

describe('RecentMap', () => {
  it('keeps only the most recently set keys, up to its limit (property)', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), fc.array(fc.nat({ max: 9 })), (limit, keys) => {
        const map = new RecentMap<number, number>(limit);
        for (const [index, key] of keys.entries()) map.set(key, index);
        const newestKeys = [...new Set(keys.toReversed())].slice(0, limit).toReversed();
        expect([...map]).toEqual(newestKeys.map((key) => [key, keys.lastIndexOf(key)]));
      }),
    );
  });
});
