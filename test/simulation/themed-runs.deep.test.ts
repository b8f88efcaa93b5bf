/* Further runs of some themes, with checks of their features. `themes.ci.test.ts` runs every theme. */

import { describe, expect, it } from 'vitest';
import { seedOfRun } from '../support/generated-runs.ts';
import { NEXT } from '../support/next-rules.ts';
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

const RUNS_WITH_ROOMS = randomRuns(16);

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

  // The second upgrade begins after `afterMs`, unless the faults and the load have ended by then. They end
  // after 600 ms. `NEXT` is the last version of the rules, which may be unreleased.
  it.each([
    { ending: 'stays on version 6', fromVersion: 6, afterMs: 60_000, rulesVersion: 6 },
    { ending: 'is upgraded from version 6 under load', fromVersion: 6, afterMs: 300, rulesVersion: NEXT },
    { ending: 'is upgraded from version 7 under load', fromVersion: 7, afterMs: 300, rulesVersion: NEXT },
    { ending: 'stays on version 8', fromVersion: 8, afterMs: 60_000, rulesVersion: 8 },
    { ending: 'is upgraded from version 8 under load', fromVersion: 8, afterMs: 300, rulesVersion: NEXT },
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

  it('exercises every version 6 feature in a run that also installs a snapshot', () => {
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
