import { invariantViolated } from './errors.ts';

/** How many of `members` make a majority. */
export const majorityOf = (members: number): number => Math.floor(members / 2) + 1;

/**
 * Returns the highest value that a majority has reached, given one value per member. For 7, 5 and 2, that is
 * 5.
 */
export function reachedByMajority<T extends number>(values: readonly T[]): T {
  const descending = values.toSorted((a, b) => b - a);
  return (
    descending[majorityOf(values.length) - 1] ??
    invariantViolated('cannot compute the majority of an empty membership')
  );
}
