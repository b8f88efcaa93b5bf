/*
 * Spreads the parsing and converting of webhooks' bodies over iterations of the event loop. All requests wait
 * in one line, so an iteration has at most one of their long steps, however many requests there are.
 */

import { setImmediate } from 'node:timers/promises';

/** A conversion that has taken this long waits for another iteration. Ordinary messages never do. */
const BUDGET_MS = 5;

let lastTurn = Promise.resolve();

/** Resolves in an iteration of the event loop that no earlier caller has got. */
export function ownTurn(): Promise<void> {
  lastTurn = lastTurn.then(() => setImmediate());
  return lastTurn;
}

/** Runs one pass over a body. If that took long, the caller continues in another iteration. */
export async function asStep<Result>(pass: () => Result): Promise<Result> {
  const startMs = performance.now();
  const result = pass();
  if (performance.now() - startMs >= BUDGET_MS) await ownTurn();
  return result;
}

/** Runs a generator to its end. Each `yield` is a place where it can wait for another iteration. */
export async function inTurns<Result>(
  steps: Generator<void, Result>,
  nowMs: () => number = () => performance.now(),
): Promise<Result> {
  for (let startMs = nowMs(); ;) {
    const step = steps.next();

    // The last step counts too, because the caller continues in its iteration.
    if (nowMs() - startMs >= BUDGET_MS) {
      await ownTurn();
      startMs = nowMs();
    }
    if (step.done === true) return step.value;
  }
}
