import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { backoffMs } from '../../../src/transport/peers/peer-links.ts';

it('backoffMs is always between 50 ms and 1 s', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 1e9 }),
      fc.double({ min: 0, max: 0.999_999, noNaN: true }),
      (failures, jitter) => {
        expect(backoffMs(failures, jitter)).toBeGreaterThanOrEqual(50);
        expect(backoffMs(failures, jitter)).toBeLessThanOrEqual(1_000);
      },
    ),
  );
});

it('backoffMs doubles with each failure, and jitter shortens it by at most half', () => {
  expect([1, 2, 3, 4, 5, 6].map((failures) => backoffMs(failures, 0))).toEqual([
    100, 200, 400, 800, 1_000, 1_000,
  ]);
  expect(backoffMs(5, 0.999_999)).toBe(500);
});
