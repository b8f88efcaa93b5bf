import { expect } from 'vitest';
import { drawPlan } from './faults/draw-plan.ts';
import type { Budget, Fault, Plan } from './faults/plan.ts';
import { failureReport } from './report/failure-report.ts';
import type { Listener } from './report/event-log.ts';
import { run } from './run.ts';
import { CALM } from './world/peer-mesh.ts';

/** How long clients keep sending after the last fault has ended. */
const AFTERWARDS_MS = 500;

const endMsOf = (fault: Fault): number =>
  fault.atMs + ('downMs' in fault ? fault.downMs : 'forMs' in fault ? fault.forMs : 0);

/**
 * A plan for three nodes with a reliable network, frequent snapshots, no gate, and only the given faults.
 * `budget`: whether a minority of the disks (`within`) or more (`over`) may be destroyed.
 * `spares`: the number of extra machines that may join.
 */
export function planWithFaults(seed: number, budget: Budget, faults: readonly Fault[], spares = 0): Plan {
  const drawn = drawPlan(seed, { nodes: 3, steps: null, budget });
  const { gate: _, raft, ...settings } = drawn.settings;
  const snapshots = { ...raft.snapshots, everyLogBytes: 1_500, trailingBytes: 0, chunkBytes: 300 };
  return {
    ...drawn,
    birth: 'calm',
    spares,
    forMs: Math.max(...faults.map(endMsOf)) + AFTERWARDS_MS,
    weather: { ...CALM, clockRates: [1, 1, 1, 1] },
    settings: { ...settings, raft: { ...raft, snapshots, maxUncommittedBytes: 65_536 } },
    faults,
  };
}

/** Runs the plan, asserts that no invariant was broken, and returns the run's event counters. */
export function runAndCheck(plan: Plan, listener: Listener | null = null) {
  const outcome = run(plan, listener);
  expect(outcome.failure, failureReport(outcome, 40)).toBeNull();
  return outcome.counts;
}
