/*
 * Runs the simulator for tests. `drawPlan` generates the settings and faults of a run. The seed decides the
 * options that are null, and a theme focuses the run on one area.
 */

import { expect } from 'vitest';
import { seedOfRun } from '../support/generated-runs.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { drawPlan } from './faults/draw-plan.ts';
import type { Budget, Plan } from './faults/plan.ts';
import { THEMES } from './faults/themes.ts';
import { failureReport } from './report/failure-report.ts';
import { run, type Outcome } from './run.ts';

const SEEDS_PER_TEST = 4;
/** The faults of a run end after this many events. */
export const STEPS = IS_DEEP ? 12_000 : 4_000;
/** If this many runs miss a situation, the theme does not produce it. */
export const MAX_RUNS = 150;
/** How many of its last events the report of a failed run shows. */
const REPORTED_EVENTS = 40;

/** Splits the seeds of this many runs into [first, last] ranges, one for each test. */
export const seedRanges = (runs: number) =>
  Array.from({ length: Math.ceil(runs / SEEDS_PER_TEST) }, (_, group): [number, number] => [
    seedOfRun(group * SEEDS_PER_TEST + 1),
    seedOfRun(Math.min((group + 1) * SEEDS_PER_TEST, runs)),
  ]);

/** The counters of the runs that have passed, by plan. Some tests draw the same plans. */
const passedRuns = new Map<string, Outcome['counts']>();

/** Simulates the plan, unless it has passed already, and returns its counters, including `events`. */
export function expectPasses(plan: Plan): Outcome['counts'] {
  const key = JSON.stringify(plan);
  const known = passedRuns.get(key);
  if (known !== undefined) return known;

  const outcome = run(plan);
  expect(outcome.failure, failureReport(outcome, REPORTED_EVENTS)).toBeNull();
  const counts = { ...outcome.counts, events: outcome.events };
  passedRuns.set(key, counts);
  return counts;
}

/** Simulates one run for each seed from `first` to `last`. The simulator itself makes all the checks. */
export function expectNoFailure(
  first: number,
  last: number,
  budget: Budget,
  theme: string | null = null,
): void {
  for (let seed = first; seed <= last; seed += 1)
    expectPasses(drawPlan(seed, { nodes: null, steps: STEPS, budget, theme }));
}

type Length = { minRuns?: number; minEvents?: number; nodes?: 1 | null; steps: number | null };

/**
 * Simulates at least `minRuns` runs of a theme, with `minEvents` events in all. They prove little unless its
 * situations occur, so it adds runs until each of these counters has been above zero.
 */
export function expectThemeReaches(
  theme: string,
  situations: readonly string[],
  { minRuns = 1, minEvents = 0, nodes = null, steps }: Length,
): void {
  // The settings of a run depend only on its seed, so each theme gets its own seeds.
  const firstSeed = seedOfRun((1 + THEMES.findIndex(({ name }) => name === theme)) * MAX_RUNS);

  let [missing, events] = [situations, 0];
  for (let runs = 0; runs < minRuns || events < minEvents || missing.length > 0; runs += 1) {
    expect(runs, `never reached: ${missing.join(', ')}`).toBeLessThan(MAX_RUNS);
    const counts = expectPasses(drawPlan(firstSeed + runs, { nodes, steps, budget: 'within', theme }));
    missing = missing.filter((situation) => (counts[situation] ?? 0) === 0);
    events += counts['events']!;
  }
}
