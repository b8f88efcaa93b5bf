/*
 * Random simulated runs. Each seed determines the cluster size, the client workload and the faults. A run
 * fails if it breaks a Raft invariant, disagrees with the reference model of the chat, or does not recover.
 * The budget `within` destroys at most a minority of the disks; `over` destroys more.
 *
 * `drawPlan` generates the settings and faults of a run; the seed decides the options that are null, and a
 * theme focuses the run on one area. `IS_DEEP` is set in the long test run. `randomRuns(n)` is n in that
 * run, and a twelfth of it otherwise.
 */

import { describe, expect, it } from 'vitest';
import { drawPlan } from './faults/draw-plan.ts';
import type { Budget, Plan } from './faults/plan.ts';
import { failureReport } from './report/failure-report.ts';
import { run, type Outcome } from './run.ts';
import { NEXT } from '../support/next-rules.ts';
import { IS_DEEP, randomRuns } from '../support/test-depth.ts';

/** For longer runs, use `npm run simulate -- --for 8h`. */
const RUNS = randomRuns(48);
const RUNS_OVER_BUDGET = randomRuns(16);
const RUNS_WITH_ROOMS = randomRuns(16);
const SEEDS_PER_TEST = 4;
/** The faults of a run end after this many events. */
const STEPS = IS_DEEP ? 12_000 : 4_000;
/** How many of its last events the report of a failed run shows. */
const REPORTED_EVENTS = 40;

/** Splits the seeds from 1 to `runs` into [first, last] ranges, one for each test. */
const seedRanges = (runs: number) =>
  Array.from({ length: Math.ceil(runs / SEEDS_PER_TEST) }, (_, group): [number, number] => [
    group * SEEDS_PER_TEST + 1,
    Math.min((group + 1) * SEEDS_PER_TEST, runs),
  ]);

/** The counters of the runs that have passed, by plan. Some tests draw the same plans. */
const passedRuns = new Map<string, Outcome['counts']>();

/** Simulates the plan, unless it has passed already, and returns its counters. */
function expectPasses(plan: Plan): Outcome['counts'] {
  const key = JSON.stringify(plan);
  const known = passedRuns.get(key);
  if (known !== undefined) return known;

  const outcome = run(plan);
  expect(outcome.failure, failureReport(outcome, REPORTED_EVENTS)).toBeNull();
  passedRuns.set(key, outcome.counts);
  return outcome.counts;
}

/** Simulates one run for each seed from `first` to `last`. The simulator itself makes all the checks. */
function expectNoFailure(first: number, last: number, budget: Budget, theme: string | null = null): void {
  for (let seed = first; seed <= last; seed += 1)
    expectPasses(drawPlan(seed, { nodes: null, steps: STEPS, budget, theme }));
}

describe('simulated cluster under random faults', () => {
  it.each(seedRanges(RUNS))('holds all invariants, seeds %i to %i', (first, last) => {
    expectNoFailure(first, last, 'within');
  });
});

describe('simulated cluster that loses a majority of its disks', () => {
  it.each(seedRanges(RUNS_OVER_BUDGET))(
    'gives no wrong answers, refuses with a clear error and deletes nothing, seeds %i to %i',
    (first, last) => {
      expectNoFailure(first, last, 'over');
    },
  );
});

describe('simulated cluster that is upgraded to rooms, history and devices', () => {
  it.each(seedRanges(RUNS_WITH_ROOMS))(
    'shows all devices of an account the same messages, complete and in order, seeds %i to %i',
    (first, last) => {
      expectNoFailure(first, last, 'within', 'rooms');
    },
  );
});

describe('simulated cluster whose clients ping often and acknowledge rooms rarely', () => {
  it('holds all invariants, and answers pings without commands', () => {
    const plan = drawPlan(1, { nodes: 3, steps: STEPS, budget: 'within', theme: 'rooms' });
    const client = { ...plan.settings.client, pingMs: 30, ackAfterRoomLines: 1_000 };
    const counts = expectPasses({ ...plan, settings: { ...plan.settings, client } });

    expect(counts['pings']).toBeGreaterThan(0);
    expect(counts['shownToDevices']).toBeGreaterThan(0);
  });
});

describe('simulated cluster under versions 7 and 8 of the chat rules', () => {
  it.each(['administrators', 'webhooks'])('holds all invariants in the theme %s', (theme) => {
    expectNoFailure(1, randomRuns(6), 'within', theme);
  });

  it.runIf(IS_DEEP)('holds all invariants while webhooks post several parts, retry and edit', () => {
    const unusedFeatures = new Set(['post-parts', 'post-repeat', 'edit-post']);
    for (let seed = 1; seed <= 40 && unusedFeatures.size > 0; seed += 1) {
      const counts = expectPasses(
        drawPlan(seed, { nodes: 3, steps: STEPS, budget: 'within', theme: 'webhooks' }),
      );
      for (const feature of Object.keys(counts)) unusedFeatures.delete(feature);
    }
    expect([...unusedFeatures]).toEqual([]);
  });

  it.runIf(IS_DEEP)("holds all invariants while users' webhooks flood a full history", () => {
    // Not every run has a flood, so this adds runs until one has had one.
    let trimmedLines = 0;
    for (let seed = 1; seed <= 4 || (trimmedLines === 0 && seed <= 40); seed += 1) {
      const counts = expectPasses(
        drawPlan(seed, { nodes: 1, steps: STEPS, budget: 'within', theme: 'webhook floods' }),
      );
      trimmedLines += counts['trimmedWebhookLines'] ?? 0;
    }
    expect(trimmedLines).toBeGreaterThan(0);
  });

  // The second upgrade begins after `afterMs`, unless the faults and the load have ended by then. They end
  // after 600 ms. `NEXT` is the last version of the rules, which may be unreleased.
  it.each([
    { ending: 'stays on version 6', fromVersion: 6, afterMs: 60_000, rulesVersion: 6 },
    { ending: 'is upgraded from version 6 under load', fromVersion: 6, afterMs: 300, rulesVersion: NEXT },
    { ending: 'is upgraded from version 7 under load', fromVersion: 7, afterMs: 300, rulesVersion: NEXT },
  ])('holds all invariants if it $ending', ({ fromVersion, afterMs, rulesVersion }) => {
    const plan = drawPlan(3, { nodes: 3, steps: null, budget: 'within', theme: 'administrators' });
    const counts = expectPasses({ ...plan, forMs: 600, lateUpgrade: { fromVersion, afterMs } });
    expect(counts).toMatchObject({ rulesVersion });
  });
});

describe('simulated cluster under version 6 of the chat rules', () => {
  // The simulator's names for the features of version 6. A run has a counter for each one that it used.
  const FEATURES =
    'comment files activity-read mute picture remove-picture invitation display found-as until hours settings revoke-imported';

  it.runIf(IS_DEEP)('exercises every version 6 feature in a run that also installs a snapshot', () => {
    const unusedFeatures = new Set(FEATURES.split(' '));
    for (let seed = 1; seed <= 60 && unusedFeatures.size > 0; seed += 1) {
      const counts = expectPasses(
        drawPlan(seed, { nodes: null, steps: STEPS, budget: 'within', theme: 'rooms' }),
      );

      // `installed` counts the snapshots that nodes installed.
      if (counts['installed'] !== 0)
        for (const feature of Object.keys(counts)) unusedFeatures.delete(feature);
    }

    expect([...unusedFeatures]).toEqual([]);
  });
});
