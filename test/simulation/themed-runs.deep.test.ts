/* Further runs of some themes, with checks of their features. `themes.ci.test.ts` runs every theme. */

import { describe, expect, it } from 'vitest';
import { FLOOR } from '../../src/chat/version-table.ts';
import { seedOfRun } from '../support/generated-runs.ts';
import { randomRuns } from '../support/test-depth.ts';
import {
  expectNoFailure,
  expectPasses,
  expectThemeReaches,
  MAX_RUNS,
  seedRanges,
  STEPS,
} from './expect-passes.ts';
import { drawPlan } from './faults/draw-plan.ts';
import { MADE_UP_VERSION } from './world/releases.ts';

const RUNS_WITH_ROOMS = randomRuns(16);

describe('simulated cluster with rooms, history and devices', () => {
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

describe('simulated cluster with administrators, webhooks and imports', () => {
  it.each(['administrators', 'webhooks'])('holds all invariants in the theme %s', (theme) => {
    expectNoFailure(seedOfRun(1), seedOfRun(randomRuns(6)), 'within', theme);
  });

  it("counts no duplicate if a retried post's code has passed to another webhook", () => {
    expectPasses(drawPlan(71_077_700_004, { nodes: 5, steps: 12_000, budget: 'within', theme: 'webhooks' }));
  });

  it("finds an import undone although the importer's node stops right after the undo", () => {
    expectPasses(drawPlan(29_006_603_901, { nodes: 3, steps: 12_000, budget: 'within', theme: 'history' }));
  });

  it("holds all invariants while users' webhooks flood a full history", () => {
    expectThemeReaches('webhook floods', ['trimmedWebhookLines'], { minRuns: 4, nodes: 1, steps: STEPS });
  });

  // The faults and the load end after 600 ms, and no upgrade begins after that.
  it.each([
    { ending: 'stays at the floor', upgrade: { afterMs: 60_000 }, rulesVersion: FLOOR },
    { ending: 'is upgraded under load', upgrade: { afterMs: 300 }, rulesVersion: MADE_UP_VERSION },
    { ending: 'begins with the next release', upgrade: 'at-birth', rulesVersion: MADE_UP_VERSION },
  ] as const)('holds all invariants if it $ending', ({ upgrade, rulesVersion }) => {
    const plan = drawPlan(3, { nodes: 3, steps: null, budget: 'within', theme: 'administrators' });
    expect(expectPasses({ ...plan, forMs: 600, upgrade })).toMatchObject({ rulesVersion });
  });
});

describe('simulated cluster with threads, files and profiles', () => {
  // The simulator's names for these features. A run has a counter for each one that it used.
  const FEATURES =
    'comment files activity-read mute picture remove-picture invitation display found-as until hours settings revoke-imported';

  it('exercises every feature in a run that also installs a snapshot', () => {
    const unusedFeatures = new Set(FEATURES.split(' '));
    for (let run = 1; run <= MAX_RUNS && unusedFeatures.size > 0; run += 1) {
      const counts = expectPasses(
        drawPlan(seedOfRun(run), { nodes: null, steps: STEPS, budget: 'within', theme: 'rooms' }),
      );

      // `installed` counts the snapshots that nodes installed.
      if (counts['installed'] !== 0)
        for (const feature of Object.keys(counts)) unusedFeatures.delete(feature);
    }

    expect([...unusedFeatures]).toEqual([]);
  });
});

describe('simulated cluster with timers', () => {
  it('holds all invariants while posts repeat, fail, and race with changes', () => {
    const outcomes = ['reminders', 'repeatedPosts', 'missedPosts', 'refusedPosts'];
    const situations = [...outcomes, 'firesAfterChange', 'lateChanges', 'installed'];
    expectThemeReaches('timer races', situations, { minRuns: 3, steps: null });
  });
});
