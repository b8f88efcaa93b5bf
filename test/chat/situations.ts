import type * as fc from 'fast-check';
import { assertCovering } from '../support/assert-covering.ts';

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
