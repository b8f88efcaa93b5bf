import process from 'node:process';
import { IS_DEEP } from './test-depth.ts';

/** The seed with which the deep run must pass before a release. */
export const RELEASE_SEED = 290067;

/**
 * The seed of the floods and of the fairness tests, which `TEST_SEED` does not change. They compare
 * measurements with bounds, so most failures on a new seed are false alarms.
 */
export const FIXED_SEED = IS_DEEP ? RELEASE_SEED : 1;

/**
 * The seed of every other generated test. By default it is fixed too, so that a commit passes or fails in the
 * same way everywhere. The nightly run sets a fresh one.
 */
export const SEED = Number(process.env['TEST_SEED'] ?? FIXED_SEED);

if (!Number.isSafeInteger(SEED) || SEED < 1) throw new Error('TEST_SEED must be a positive whole number.');
