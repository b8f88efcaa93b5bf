import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { assertCovering, assertCoveringAsync } from './assert-covering.ts';
import { draw } from './draw.ts';
import { SEED } from './seed.ts';

describe('generators', () => {
  it('reach their maxLength', () => {
    const arrays = draw(fc.array(fc.boolean(), { maxLength: 60 }), { numRuns: 3_000 });
    expect(Math.max(...arrays.map(({ length }) => length))).toBe(60);
  });

  it("use the run's seed", () => {
    expect(draw(fc.nat(), { numRuns: 20 })).toEqual(draw(fc.nat(), { numRuns: 20, seed: SEED }));
  });
});

describe('assertCovering', () => {
  it('adds new cases until every situation has occurred', async () => {
    const drawn = new Set<number>();
    const property = fc.property(fc.nat(), (value) => void drawn.add(value));

    await assertCovering(property, 2, () => ({ 'twenty values': drawn.size >= 20 }));
    expect(drawn.size).toBeGreaterThanOrEqual(20);
  });

  it('names a situation that never occurs', async () => {
    const property = fc.property(fc.nat(), async () => true);
    const checked = assertCoveringAsync(property, 100, () => ({ common: true, impossible: false }));
    await expect(checked).rejects.toThrow(/never occurred in \d+ runs: impossible$/);
  });
});
