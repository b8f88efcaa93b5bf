/* Helpers for generated tests: the seeds of their runs, and the situations that those runs must reach. */

import { SEED } from './seed.ts';

/** No test has more runs than this, so neighboring values of `SEED` share no run. */
const SEEDS_PER_TEST_RUN = 100_000;

/** The seed of a generator's run with this number. With the default `SEED`, it is that number. */
export const seedOfRun = (run: number): number => (SEED - 1) * SEEDS_PER_TEST_RUN + run;

/** The seeds of the runs from 1 to `count`. */
export const seedsOfRuns = (count: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => seedOfRun(index + 1));

/** The situations that a generator exists for. Its runs note them, and `assertCovering` takes `reached`. */
export class Situations<Name extends string> {
  readonly #names: readonly Name[];
  readonly #seen = new Set<string>();

  constructor(...names: readonly Name[]) {
    this.#names = names;
  }

  note(name: Name, hasOccurred = true): void {
    if (hasOccurred) this.#seen.add(name);
  }

  readonly reached = (): Readonly<Record<string, boolean>> =>
    Object.fromEntries(this.#names.map((name) => [name, this.#seen.has(name)]));
}
