/*
 * Random chats are too small to reach the fixed bounds of the rules. So this property overflows each bounded
 * collection, shrinks it and refills it, several times, and compares it with a plain set.
 */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { randomRuns } from '../../support/test-depth.ts';
import { Dice } from '../privacy/dice.ts';
import { COLLECTIONS, type Collection, type Item } from './collections.ts';
import { LargeChat } from './large-chat.ts';

/** Items wait in a pool of this size, so that they are added in another order than they were created. */
const POOL_SIZE = 8;
/** Collections with a higher bound get one run, and never shrink by more than this. */
const LARGE = 300;

/** Changes a collection and its model in the same way, and compares them. */
class CheckedCollection {
  readonly #chat = new LargeChat();
  readonly #collection: Collection;
  readonly #dice: Dice;
  readonly #create: (name: string) => Item;
  readonly #created: Item[] = [];
  readonly #pool: Item[] = [];
  /** The model: the items that must be stored, in the order in which they were last added. */
  readonly #expected = new Set<Item>();

  constructor(collection: Collection, dice: Dice) {
    this.#collection = collection;
    this.#dice = dice;
    this.#create = collection.open(this.#chat, dice);
  }

  /** Fills the collection, and then adds `excess` further items. */
  overflow(excess: number): void {
    while (this.#expected.size < this.#collection.max) this.#addNew();
    this.#compare(this.#created);
    this.grow(excess);
    this.#chat.restoreReplica();
  }

  grow(count: number): void {
    for (let added = 0; added < count; added += 1) {
      this.#addNew();
      if (this.#collection.allowsRepeats) this.#add(this.#dice.among(this.#created)!);
      this.#compare(this.#created);
    }
  }

  shrinkTo(size: number): void {
    while (this.#expected.size > size) {
      const item = this.#dice.among([...this.#expected])!;
      if (item.remove === undefined) return;

      item.remove();
      this.#expected.delete(item);
      this.#compare([item]);
    }
    this.#compare(this.#created);
  }

  #addNew(): void {
    while (this.#pool.length < POOL_SIZE) {
      const item = this.#create(`item${this.#created.length}x`);
      this.#created.push(item);
      this.#pool.push(item);
    }
    this.#add(this.#pool.splice(this.#dice.below(POOL_SIZE), 1)[0]!);
  }

  #add(item: Item): void {
    const { max, whenFull } = this.#collection;
    const expected = this.#expected;
    item.add();

    expected.delete(item);
    const isFull = expected.size >= max;
    if (isFull && whenFull === 'drops the first added') expected.delete([...expected][0]!);
    if (isFull && whenFull === 'drops the first created')
      expected.delete(this.#created.find((it) => expected.has(it))!);
    if (!isFull || whenFull !== 'refuses') expected.add(item);

    this.#compare([item]);
  }

  #compare(items: readonly Item[]): void {
    // A summary may cover more items than were added.
    const isExact = this.#collection.whenFull !== 'summarizes';

    for (const item of items) {
      const isExpected = this.#expected.has(item);
      if (item.isStored() === isExpected || (!isExpected && !isExact)) continue;
      throw new Error(
        `Item ${this.#created.indexOf(item)} is ${isExpected ? 'missing' : 'left over'}. The model has ${this.#expected.size} items.`,
      );
    }
  }
}

describe('a collection with a fixed bound', () => {
  it.each(Object.entries(COLLECTIONS))(
    'matches its model while it overflows, shrinks and refills: %s',
    async (_, collection) => {
      const { max } = collection;
      const mostRemoved = Math.min(max, LARGE);
      const amounts = [1, 3, mostRemoved / 2, mostRemoved];

      await fc.assert(
        fc.property(
          fc.noBias(fc.nat()),
          fc.shuffledSubarray(amounts, { minLength: amounts.length }),
          (seed, removals) => {
            const dice = new Dice(seed);
            const checked = new CheckedCollection(collection, dice);

            for (const removed of removals) {
              checked.overflow(1 + dice.below(12));
              checked.shrinkTo(max - removed);
              checked.grow(2);
            }
            checked.overflow(2);
          },
        ),
        { numRuns: randomRuns(max > LARGE ? 6 : 24), endOnFailure: true },
      );
    },
  );
});
