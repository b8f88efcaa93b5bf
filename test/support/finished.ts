/** Runs a generator that yields to let others have a turn, and returns its result. */
export function finished<Result>(steps: Generator<undefined, Result>): Result {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}
