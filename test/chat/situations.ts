import * as fc from 'fast-check';
import { assertCovering } from '../support/assert-covering.ts';
import { Dice } from './privacy/dice.ts';

/** The names of the situations that the runs of a property have reached. */
export class Situations extends Set<string> {
  addAll(situations: Iterable<string>): void {
    for (const situation of situations) this.add(situation);
  }

  /** Checks the property, and fails unless its runs have added all `required` situations. */
  assert<Values>(property: fc.Property<Values>, numRuns: number, required: readonly string[]): Promise<void> {
    return assertCovering(property, numRuns, () =>
      Object.fromEntries(required.map((it) => [it, this.has(it)])),
    );
  }
}

/** The situation in which a rule meets zero, one or several of something. */
export const amountOf = (what: string, count: number): string =>
  `${['zero', 'one'][count] ?? 'several'} ${what}`;

export const everyAmountOf = (what: string): readonly string[] => [0, 1, 2].map((it) => amountOf(what, it));

/** Plays seeded runs, which count what a rule meets. Each of `counted` must reach every amount. */
export function assertAmounts(
  numRuns: number,
  counted: readonly string[],
  run: (dice: Dice, note: (what: string, count: number) => void) => void,
): Promise<void> {
  const reached = new Situations();
  const property = fc.property(fc.noBias(fc.nat()), (seed) =>
    run(new Dice(seed), (what, count) => reached.add(amountOf(what, count))),
  );
  return reached.assert(property, numRuns, counted.flatMap(everyAmountOf));
}
