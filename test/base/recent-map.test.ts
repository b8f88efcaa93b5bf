import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RecentMap } from '../../src/base/memory.ts';

describe('a map of limited size', () => {
  it('keeps what was set last, and nothing else (property)', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), fc.array(fc.nat({ max: 9 })), (most, keys) => {
        const map = new RecentMap<number, number>(most);
        for (const [at, key] of keys.entries()) map.set(key, at);
        const last = [...new Set(keys.toReversed())].slice(0, most).toReversed();
        expect([...map]).toEqual(last.map((key) => [key, keys.lastIndexOf(key)]));
      }),
    );
  });
});
