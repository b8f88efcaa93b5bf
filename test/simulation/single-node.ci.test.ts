/*
 * A one-node cluster has no peer to recover from, so it must not start on a corrupted log. The `misread`
 * fault flips one bit of the log and restores it later. A run fails if any acknowledged data is lost.
 *
 * `drawPlan` generates the settings of a run. `birth` is how the cluster's first start goes, and `weather`
 * how network and clocks behave; both are fault-free here. `refusals` counts refused starts, and `doubts` the
 * starts that reported a possible data loss.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { drawPlan } from './faults/draw-plan.ts';
import type { Plan } from './faults/plan.ts';
import { failureReport } from './report/failure-report.ts';
import { run } from './run.ts';
import { runAndCheck } from './scenario-helpers.ts';
import { CALM } from './world/peer-mesh.ts';

describe('simulated single-node cluster', () => {
  it('refuses to start while the disk misreads its log, and recovers fully after the repair', () => {
    const drawn = drawPlan(1, { nodes: 1, steps: null, budget: 'within' });
    const { raft } = drawn.settings;
    const plan: Plan = {
      ...drawn,
      birth: 'calm',
      forMs: 1_000,
      weather: { ...CALM, clockRates: [1] },
      // Never take a snapshot, so that all data stays in the log.
      settings: {
        ...drawn.settings,
        raft: { ...raft, snapshots: { ...raft.snapshots, everyLogBytes: 1_000_000_000 } },
      },
      faults: [{ id: 1, atMs: 600, kind: 'misread', node: nodeId('n1'), downMs: 20 }],
    };
    const outcome = run(plan);
    expect(outcome.failure, failureReport(outcome, 40)).toBeNull();
    expect(outcome.counts).toMatchObject({ refusals: 1, doubts: 0 });
  });

  it('grows to three, refuses a second cluster of its wiped founder, and readmits the founder', () => {
    const drawn = drawPlan(1, { nodes: 1, steps: null, budget: 'within' });
    const { gate: _, ...settings } = drawn.settings;
    const counts = runAndCheck({
      ...drawn,
      settings,
      birth: 'calm',
      spares: 2,
      forMs: 3_000,
      weather: { ...CALM, clockRates: [1, 1, 1] },
      faults: [
        { id: 1, atMs: 100, kind: 'members', change: 'add', luck: 0 },
        { id: 2, atMs: 1_200, kind: 'members', change: 'add', luck: 0 },
        { id: 3, atMs: 2_600, kind: 'damage', node: nodeId('n1'), how: 'wipe', downMs: 50 },
      ],
    });
    expect(counts).toMatchObject({ secondClustersMet: 2, voters: 3, lost: 0 });
  });
});
