import * as fc from 'fast-check';
import { withSizes } from '../../src/base/fixed-size.ts';
import { SEED } from './seed.ts';

/** If this many runs and rounds miss a situation, the generator does not produce it. */
const ENOUGH_RUNS = 1_000;
const ENOUGH_ROUNDS = 4;
/** The distance between the seeds of two rounds, so that neighboring values of `SEED` share no round. */
const SEED_STEP = 1_000_003;

/** Says for each situation whether the runs so far, of which it gets the number, have reached it. */
type Reached = (runs: number) => Readonly<Record<string, boolean>>;

/**
 * Checks a property that proves little unless its runs reach certain situations. A few runs can miss one by
 * chance, so it adds rounds of `numRuns` until none is missing. Pools and scans have their small sizes.
 */
export async function assertCovering<Values>(
  property: fc.Property<Values>,
  numRuns: number,
  reached: Reached,
): Promise<void> {
  const withSmallSizes: fc.Plugin<Values> = () => ({
    decorateRun: (run) => (values, context) => withSizes('small', () => run(values, context)),
  });
  for (const seed of seedsUntil(reached, numRuns))
    await fc.assert(property, { seed, numRuns, endOnFailure: true, plugins: [withSmallSizes] });
}

/** `assertCovering` for an asynchronous property, which keeps the usual sizes. */
export async function assertCoveringAsync<Values>(
  property: fc.Property<Values>,
  numRuns: number,
  reached: Reached,
): Promise<void> {
  for (const seed of seedsUntil(reached, numRuns))
    await fc.assert(property, { seed, numRuns, endOnFailure: true });
}

/** Yields the seed of each round. @throws if a situation is still missing after the last one. */
function* seedsUntil(reached: Reached, numRuns: number): Generator<number> {
  for (let round = 1; ; round += 1) {
    yield SEED + (round - 1) * SEED_STEP;

    const runs = round * numRuns;
    const missing = Object.entries(reached(runs)).flatMap(([name, isReached]) => (isReached ? [] : [name]));
    if (missing.length === 0) return;
    if (runs >= ENOUGH_RUNS && round >= ENOUGH_ROUNDS)
      throw new Error(`These situations never occurred in ${runs} runs: ${missing.join(', ')}`);
  }
}
