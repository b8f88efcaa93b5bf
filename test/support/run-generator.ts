/**
 * Runs a generator to completion, ignoring the points where it yields to the event loop. Returns its result.
 */
export function finished<Result>(steps: Generator<unknown, Result>): Result {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}
