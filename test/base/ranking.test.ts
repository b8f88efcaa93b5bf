import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Ranking } from '../../src/base/ranking.ts';

describe('Ranking', () => {
  it('yields the largest value, and the oldest of equals, after any changes', async () => {
    const sizes = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 10, maxLength: 40 });
    // A change picks a value, and resizes it. The size 0 deletes it.
    const changes = fc.array(fc.tuple(fc.nat(1_000), fc.oneof(fc.constant(0), fc.nat(20))));

    const property = fc.property(sizes, changes, (initialSizes, steps) => {
      const ranking = new Ranking<number>();
      const ranks = initialSizes.map((_, value) => ranking.add(value));
      for (const rank of ranks) ranking.resize(rank, initialSizes[rank.value]!);

      for (const [pick, size] of steps.slice(0, ranks.length)) {
        const at = pick % ranks.length;
        if (size === 0) ranking.delete(ranks.splice(at, 1)[0]!);
        else ranking.resize(ranks[at]!, size);
      }

      // Sorting is stable, so the oldest of equals stays first.
      for (const rank of ranks.toSorted((one, other) => other.size - one.size)) {
        expect(ranking.largest).toBe(rank.value);
        ranking.delete(rank);
      }
      expect(ranking.isEmpty).toBe(true);
    });

    await fc.assert(property, { numRuns: 240 });
  });
});
