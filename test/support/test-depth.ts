import process from 'node:process';

/**
 * Whether this is a deep run (`npm run test:deep`, and CI). `npm test` skips the slow tests, which use
 * `describe.runIf(IS_DEEP)`.
 */
export const IS_DEEP = process.env['TEST_DEPTH'] === 'deep';

/** `npm test` divides the number of random runs by this. */
const SHARE = 12;

/** Scales the number of runs of a slow randomized test: all in a deep run, and a twelfth otherwise. */
export const randomRuns = (runs: number): number => (IS_DEEP ? runs : Math.ceil(runs / SHARE));
