import { parentPort, workerData } from 'node:worker_threads';
import { drawPlan, type PlanOptions } from './faults/draw-plan.ts';
import { run, type Outcome } from './run.ts';

/** The seeds that a worker runs: every `step`-th from `first` on, until the Unix time `untilMs`. */
export interface Work {
  readonly first: number;
  readonly step: number;
  readonly untilMs: number;
  readonly options: PlanOptions;
}

/** A worker's report of one run: its totals, and the whole outcome if it failed. */
export interface Report {
  readonly seed: number;
  readonly events: number;
  readonly simulatedMs: number;
  readonly failed: Outcome | null;
}

export function work(): void {
  const { first, step, untilMs, options } = workerData as Work;
  for (let seed = first; Date.now() < untilMs; seed += step) {
    const outcome = run(drawPlan(seed, options));
    const { events, simulatedMs, failure } = outcome;
    // The outcome contains raw frames, which the structured clone preserves.
    const report: Report = { seed, events, simulatedMs, failed: failure === null ? null : outcome };
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker port, no window
    parentPort?.postMessage(report);
  }
}
