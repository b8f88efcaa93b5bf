import fc from 'fast-check';
import { expect } from 'vitest';

/** If this many runs miss a situation, the generator no longer produces it. */
const MAX_RUNS = 400;

/**
 * Checks a property that proves little unless its runs reach certain situations. A few runs can miss one by
 * chance, so it adds runs until none is missing.
 * @param reached says for each situation whether the runs so far, of which it gets the number, reached it.
 */
export function assertCovering<Values>(
  property: fc.IProperty<Values>,
  numRuns: number,
  reached: (runs: number) => Readonly<Record<string, boolean>>,
): void {
  let runs = 0;
  const missing = (): readonly string[] =>
    Object.entries(reached(runs)).flatMap(([situation, isReached]) => (isReached ? [] : [situation]));
  do {
    fc.assert(property, { numRuns, endOnFailure: true });
    runs += numRuns;
  } while (missing().length > 0 && runs < MAX_RUNS);
  expect(missing(), `missing after ${runs} runs`).toEqual([]);
}
