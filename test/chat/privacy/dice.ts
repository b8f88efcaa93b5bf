import { seededRandom, type Random } from '../../../src/raft/core/random.ts';

/** Seeded random choices. */
export class Dice implements Random {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  below(bound: number): number {
    return this.#random.below(bound);
  }

  oneIn(chances: number): boolean {
    return this.below(chances) === 0;
  }

  pick<const Values extends readonly unknown[]>(...values: Values): Values[number] {
    return values[this.below(values.length)];
  }

  /** Returns undefined if there are no values. */
  among<Value>(values: readonly Value[]): Value | undefined {
    return values.length === 0 ? undefined : values[this.below(values.length)];
  }

  /** Picks a key with a probability in proportion to its weight. */
  weighted<Key extends string>(weights: Readonly<Partial<Record<Key, number>>>): Key {
    const entries = Object.entries(weights) as [Key, number][];
    let left = this.below(entries.reduce((sum, [, weight]) => sum + weight, 0));
    return entries.find(([, weight]) => (left -= weight) < 0)![0];
  }
}
