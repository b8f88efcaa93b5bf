import { workDone } from '../../../src/base/work.ts';
import { $meter } from './step-meter.ts';

/** What one request cost. Steps come from `step-meter.ts`, and units from `base/work.ts`. */
export interface Cost {
  /** The most in one turn. */
  turnSteps: number;
  turnUnits: number;
  /** The most steps in one turn that its units do not account for. */
  unchargedSteps: number;
  totalSteps: number;
  blockingReads: number;
}

/** One unit accounts for this many steps. A scan charges a sixteenth of a unit for each element. */
const STEPS_PER_UNIT = 200;

export const noCost = (): Cost => ({
  turnSteps: 0,
  turnUnits: 0,
  unchargedSteps: 0,
  totalSteps: 0,
  blockingReads: 0,
});

/** Runs one turn of a request, and adds it to the request's cost. */
export function inOneTurn<Result>(cost: Cost, work: () => Result): Result {
  const before = { units: workDone(), steps: $meter.steps };
  const result = work();
  const units = workDone() - before.units;
  const steps = $meter.steps - before.steps;
  cost.totalSteps += steps;
  cost.turnSteps = Math.max(cost.turnSteps, steps);
  cost.turnUnits = Math.max(cost.turnUnits, units);
  cost.unchargedSteps = Math.max(cost.unchargedSteps, steps - STEPS_PER_UNIT * units);
  return result;
}
