import process from 'node:process';

/** Whether this is the deep run. The depth decides how many cases a test tries, and never whether it runs. */
export const IS_DEEP = process.env['TEST_DEPTH'] === 'deep';

/** `npm test` and CI divide the number of random runs by this. */
const SHARE = 12;

/** Scales the number of runs of a slow randomized test: all in a deep run, and a twelfth otherwise. */
export const randomRuns = (runs: number): number => (IS_DEEP ? runs : Math.ceil(runs / SHARE));
