/*
 * The sizes of pools, blocks and bounded scans. Such a size decides speed and memory, and never a result. A
 * generated test is too short to reach the usual size, so it runs with the small one. No option selects it.
 */

let areSizesSmall = false;

/** Declares a size, and returns the function that reads it. */
export function fixedSize({
  usual,
  small,
}: {
  readonly usual: number;
  readonly small: number;
}): () => number {
  return () => (areSizesSmall ? small : usual);
}

/** For tests: runs a synchronous function with these sizes. The objects that it creates must end with it. */
export function withSizes<Result>(sizes: 'usual' | 'small', run: () => Result): Result {
  const before = areSizesSmall;
  areSizesSmall = sizes === 'small';
  try {
    return run();
  } finally {
    areSizesSmall = before;
  }
}
