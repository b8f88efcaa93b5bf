/*
 * Measures the work of the node's turns. Here, a turn is one iteration of the event loop, with the callbacks
 * of all sockets that are ready. Work is counted in the units of `src/base/work.ts`, and includes the steps
 * of `counters.ts`.
 */

import { workDone } from '../../../src/base/work.ts';
import { $counters } from './counters.ts';

const STEPS_PER_UNIT = 5;

/** All work of the node so far. Only differences are meaningful. */
export const unitsDone = (): number => workDone() + $counters.steps / STEPS_PER_UNIT;

/** The value of `unitsDone` from which the current turn counts. */
let unitsBefore = 0;

/** Runs work that is no part of the current turn, because it belongs to the test or to another thread. */
export function uncounted<Result>(work: () => Result): Result {
  const before = unitsDone();
  const result = work();
  unitsBefore += unitsDone() - before;
  return result;
}

/** Starts measuring. Returns a function that gives the work of the longest turn since its previous call. */
export function watchTurns(): () => number {
  unitsBefore = unitsDone();
  let longest = 0;

  // An immediate without a reference runs once in each iteration, but does not cause one.
  const endTurn = (): void => {
    longest = Math.max(longest, unitsDone() - unitsBefore);
    unitsBefore = unitsDone();
    setImmediate(endTurn).unref();
  };
  endTurn();

  return () => {
    const units = Math.round(longest);
    longest = 0;
    return units;
  };
}
