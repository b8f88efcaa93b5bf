import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Latencies } from '../../../src/cli/local/bench.ts';

describe('Latencies', () => {
  it('returns NaN as the quantile if there are no samples', () => {
    expect(new Latencies().quantile(0.5)).toBeNaN();
  });

  it('returns the latency that the given share of samples does not exceed', () => {
    const latencies = new Latencies();
    for (let ms = 100; ms >= 1; ms -= 1) latencies.add(ms);
    expect([0.01, 0.5, 0.99, 1].map((q) => latencies.quantile(q))).toEqual([1, 50, 99, 100]);
  });

  it('keeps every sample, including those added after a quantile was read', async () => {
    const times = fc.array(fc.integer({ min: 0, max: 1_000_000 }), { minLength: 1, maxLength: 200 });
    await fc.assert(
      fc.property(times, times, (before, after) => {
        const latencies = new Latencies();
        for (const ms of before) latencies.add(ms);
        latencies.quantile(0.5);
        for (const ms of after) latencies.add(ms);
        const all = [...before, ...after].toSorted((a, b) => a - b);
        expect(latencies.count).toBe(all.length);
        expect(latencies.quantile(0)).toBe(all[0]);
        expect(latencies.quantile(1)).toBe(all.at(-1));
      }),
    );
  });
});
