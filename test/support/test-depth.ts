import process from 'node:process';

/** Whether tests try all their cases, as in the deep run, and in CI for the files of `repeatsAtFullDepth`. */
export const IS_DEEP = process.env['TEST_DEPTH'] === 'deep';

/** Otherwise, the number of random runs is divided by this. */
const SHARE = 12;

/** Scales the number of runs of a slow randomized test: all at full depth, and a twelfth otherwise. */
export const randomRuns = (runs: number): number => (IS_DEEP ? runs : Math.ceil(runs / SHARE));
