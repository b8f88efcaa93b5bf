/*
 * Every fuzzer works in rounds. A round starts from nothing, and draws all its choices from one seed.
 *
 * By default a fuzzer runs the round of `TEST_SEED`. With `FUZZ_MINUTES`, it continues with the following
 * seeds, so that the whole folder takes about that long on one worker.
 */

import process from 'node:process';
import { seededRandom, type Random } from '../../src/raft/core/random.ts';
import { SEED } from '../support/seed.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { shown } from './mutations.ts';

const TOTAL_MS = Number(process.env['FUZZ_MINUTES'] ?? 0) * 60_000;
if (!Number.isFinite(TOTAL_MS) || TOTAL_MS < 0) throw new Error('FUZZ_MINUTES must be a number, such as 30.');

/** Each fuzzer's share of `FUZZ_MINUTES`. */
const SHARES = { lines: 0.25, IRC: 0.2, routes: 0.3, 'peer frames': 0.05, backups: 0.1, imports: 0.1 };

/** Whether each round tries several times as many inputs. */
export const IS_THOROUGH = IS_DEEP || TOTAL_MS > 0;

/** The timeout of a test that calls `runRounds`. */
export const TIMEOUT_MS = TOTAL_MS + 1_800_000;

/** How many inputs the product has accepted and refused. */
export interface Tally {
  accepted: number;
  refused: number;
}

/** Runs a fuzzer's rounds. Each adds its inputs to the tally, which is returned. */
export async function runRounds(
  fuzzer: keyof typeof SHARES,
  round: (random: Random, tally: Tally) => Promise<void> | void,
): Promise<Tally> {
  const endMs = performance.now() + SHARES[fuzzer] * TOTAL_MS;
  const tally: Tally = { accepted: 0, refused: 0 };

  let seed = SEED;
  for (; seed === SEED || performance.now() < endMs; seed += 1) {
    try {
      await round(seededRandom(seed), tally);
    } catch (cause) {
      const depth = IS_THOROUGH ? ' TEST_DEPTH=deep' : '';
      throw new Error(`A round failed. To repeat only that one, set TEST_SEED=${seed}${depth}.`, { cause });
    }
  }

  // The reporter hides what a passing test writes to the console.
  if (TOTAL_MS > 0)
    process.stdout.write(
      `${fuzzer}: ${tally.accepted + tally.refused} inputs, ${tally.accepted} accepted, ` +
        `seeds ${SEED} to ${seed - 1}, ${Math.round(process.memoryUsage.rss() / 2 ** 20)} MiB of memory\n`,
    );
  return tally;
}

/** Runs a decoder on one input, and counts the outcome. It may throw only the given kinds of errors. */
export async function countDecoding(
  tally: Tally,
  input: unknown,
  refusals: readonly (new (...args: never[]) => Error)[],
  decode: () => unknown,
): Promise<void> {
  try {
    await decode();
    tally.accepted += 1;
  } catch (cause) {
    if (!refusals.some((kind) => cause instanceof kind))
      throw new Error(`Failed with ${shown(input)}`, { cause });
    tally.refused += 1;
  }
}
