/* Runs the scenarios of a test in "passes", each with other seeds. */

import process from 'node:process';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { draw } from '../../../support/draw.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { SEED } from '../../../support/seed.ts';
import { IS_DEEP } from '../../../support/test-depth.ts';
import { comparePlan } from './compare-plan.ts';
import { situationsIn } from './coverage.ts';
import { plans, type Plan, type Scenario, type User } from './plan.ts';

/** In each pass, every test runs its scenarios once. */
const PASSES = Number(process.env['PRIVACY_ROUNDS'] ?? (IS_DEEP ? 12 : 1));
/** If this many further passes miss a situation, the generator no longer produces it. */
const MAX_EXTRA_PASSES = 60;
const PARTS = 3;

export const USER: User = { kind: 'user', credential: 'password', client: 'device', isAdministrator: false };
export const EMPTY = { rules: NEXT, hasPredecessor: false, moves: [], sweep: null, lockout: null } as const;

/**
 * Divides the moves among a few plans, differently in each pass. In one long plan, the observer would come to
 * know most rooms in the end, and the second twin could omit little.
 */
export function movesInParts(all: readonly string[], pass: number): readonly (readonly string[])[] {
  const shuffled = fc.shuffledSubarray([...all], { minLength: all.length });
  const [moves = []] = draw(shuffled, { seed: SEED + pass, numRuns: 1 });
  return Array.from({ length: PARTS }, (_, part) => moves.filter((_, at) => at % PARTS === part));
}

/** Runs the scenarios of each pass, and adds passes until they have reached the `required` situations. */
export async function expectTwinsToAgree(
  scenariosOf: (pass: number) => readonly Scenario[],
  required: readonly string[],
): Promise<void> {
  const reached = new Set<string>();
  const twinsAgree = async (plan: Plan): Promise<void> => {
    const comparison = await comparePlan(plan);
    if (comparison.leak !== null) throw new Error(comparison.leak);
    for (const situation of situationsIn(comparison)) reached.add(situation);
  };

  const missing = (): readonly string[] => required.filter((it) => !reached.has(it));
  for (let pass = 0; pass < PASSES || (missing().length > 0 && pass < PASSES + MAX_EXTRA_PASSES); pass += 1)
    for (const [at, scenario] of scenariosOf(pass).entries())
      await fc.assert(fc.property(plans(scenario), twinsAgree), {
        seed: SEED * 1_000_000 + pass * 100 + at,
        numRuns: 1,
        plugins: [fc.defaultReporter({ includeErrorInReport: true })],
        // `npm run mutants` needs only the verdict.
        endOnFailure: process.env['TEST_SHRINKING'] === 'off',
      });
  expect(missing(), 'no run covers these').toEqual([]);
}
