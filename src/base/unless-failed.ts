/** Returns the result of a synchronous `attempt`, or null if it throws. */
export function unlessFailed<Result>(attempt: () => Result): Result | null {
  try {
    return attempt();
  } catch {
    return null;
  }
}
