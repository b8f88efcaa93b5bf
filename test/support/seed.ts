import process from 'node:process';

/**
 * The seed of every generated test. It is fixed, so that a commit passes or fails in the same way everywhere.
 * The deep run sets a fresh one.
 */
export const SEED = Number(process.env['TEST_SEED'] ?? 1);

if (!Number.isSafeInteger(SEED) || SEED < 1) throw new Error('TEST_SEED must be a positive whole number.');
