import { describe, expect, it } from 'vitest';
import { drawPlan } from './faults/draw-plan.ts';
import type { Budget } from './faults/plan.ts';
import { failureReport } from './report/failure-report.ts';
import { run } from './run.ts';
import { IS_DEEP, randomRuns } from '../support/random-runs.ts';

/** `npm run simulate -- --for 8h` goes on. */
const RUNS = randomRuns(48);
const RUNS_OVER_BUDGET = randomRuns(16);
const RUNS_WITH_ROOMS = randomRuns(16);
const TOGETHER = 4;
const STEPS = IS_DEEP ? 12_000 : 4_000;

/** The first and the last seed of each test. */
const groups = (runs: number) =>
  Array.from({ length: Math.ceil(runs / TOGETHER) }, (_, group): [number, number] => [
    group * TOGETHER + 1,
    Math.min((group + 1) * TOGETHER, runs),
  ]);

function expectNoFailure(first: number, last: number, budget: Budget, theme: string | null = null): void {
  for (let seed = first; seed <= last; seed += 1) {
    const outcome = run(drawPlan(seed, { nodes: null, steps: STEPS, budget, theme }));
    expect(outcome.failure, failureReport(outcome, 40)).toBeNull();
  }
}

describe('a simulated cluster under faults', () => {
  it.each(groups(RUNS))('keeps every promise in the runs from seed %i to %i', (first, last) => {
    expectNoFailure(first, last, 'within');
  });
});

describe('a simulated cluster that loses more disks than it can bear', () => {
  it.each(groups(RUNS_OVER_BUDGET))(
    'tells nobody anything wrong, refuses clearly and deletes nothing, in the runs from seed %i to %i',
    (first, last) => {
      expectNoFailure(first, last, 'over');
    },
  );
});

describe('a simulated cluster that is upgraded to rooms, history and devices', () => {
  it.each(groups(RUNS_WITH_ROOMS))(
    'shows every device of an account the same, whole and in order, in the runs from seed %i to %i',
    (first, last) => {
      expectNoFailure(first, last, 'within', 'rooms');
    },
  );
});

describe('a simulated cluster under version 6 of the rules', () => {
  const FEATURES =
    'comment files activity-read mute picture remove-picture invitation display found-as until hours settings revoke-imported';

  it.runIf(IS_DEEP)('uses every feature in runs in which nodes also load snapshots', () => {
    const missing = new Set(FEATURES.split(' '));
    for (let seed = 1; seed <= 60 && missing.size > 0; seed += 1) {
      const outcome = run(drawPlan(seed, { nodes: null, steps: STEPS, budget: 'within', theme: 'rooms' }));
      expect(outcome.failure, failureReport(outcome, 40)).toBeNull();
      if (outcome.counts['installed'] !== 0)
        for (const feature of Object.keys(outcome.counts)) missing.delete(feature);
    }
    expect([...missing]).toEqual([]);
  });
});
