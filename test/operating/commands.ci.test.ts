/*
 * An operator's command that succeeds has told the truth, and one that fails has lost nothing and names the
 * cause. docs/testing.md describes the parts. `TEST_SEED` and `OPERATING_RUNS` select other runs.
 *
 * A plan decides its whole run, including the elections, because `host/` replaces time, threads and chance.
 */

import process from 'node:process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SEED } from '../support/seed.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import type { Plan } from './plan.ts';
import { Planner } from './planner.ts';
import { PlayerProcess } from './player-process.ts';
import { commandsFor, requiredSituations, stillMissing } from './situations.ts';

const RUNS = Number(process.env['OPERATING_RUNS'] ?? (IS_DEEP ? 12 : 4));
/** If this many further runs miss a situation, the generator no longer produces it. */
const MAX_EXTRA_RUNS = 30;

describe("the operator's commands", () => {
  let player: PlayerProcess;

  beforeAll(async () => {
    player = new PlayerProcess();
    await player.build();
  });
  afterAll(() => player.close());

  /** Leaves out each round without which the plan still fails, and reports the last failure. */
  async function shrink(plan: Plan, failure: string): Promise<string> {
    let smallest = { plan, failure };

    // `npm run mutants` needs only the verdict.
    for (const round of process.env['TEST_SHRINKING'] === 'off' ? [] : plan.rounds.toReversed()) {
      const shorter = { ...plan, rounds: smallest.plan.rounds.filter((other) => other !== round) };
      const played = await player.play(shorter);
      if (played.failure !== null) smallest = { plan: shorter, failure: played.failure };
    }
    return `${smallest.failure}\n\nThe plan: ${JSON.stringify(smallest.plan)}`;
  }

  it('tell the truth when they succeed, and lose nothing and name the cause when they fail', async () => {
    const planner = new Planner(SEED);
    let missing = await requiredSituations();

    for (let run = 1; run <= RUNS || (missing.length > 0 && run <= RUNS + MAX_EXTRA_RUNS); run += 1) {
      // A further run has only the commands that still miss a situation.
      const plan = run <= RUNS ? planner.next(missing) : planner.next(missing, commandsFor(missing));
      const { failure, reached } = await player.play(plan);
      if (failure !== null) expect.fail(`TEST_SEED=${SEED}, run ${run}: ${await shrink(plan, failure)}`);

      missing = stillMissing(missing, reached);
    }

    expect(missing, 'no run has reached these situations').toEqual([]);
  });
});
