/*
 * Counts work where it happens. The message store, the tables and the indexes report each entry and byte that
 * they touch, so a loop over them cannot forget to. A query reads the count through a `Turn`
 * (`chat/state/budgets.ts`).
 *
 * The count depends on caches and on hidden text, and differs between replicas. So it may decide when to
 * yield, but never a result, a cursor, or anything in `apply`.
 */

/** One unit of work is one entry that was looked up, or this many bytes that were read. */
const BYTES_PER_UNIT = 8;
/** Copying an array is this many times as fast as looking up its entries. */
const COPIES_PER_UNIT = 16;

/**
 * The count is a field, because V8 would allocate each new fractional value of a module's variable. It starts
 * at a fraction, so that V8 stores the field as a floating-point number from the beginning.
 */
const total = { units: 0.5 };

/** The units of work that this thread has done. Only differences are meaningful. */
export const workDone = (): number => total.units;

export function countEntries(entries: number): void {
  total.units += entries;
}

export function countBytes(bytes: number): void {
  total.units += bytes / BYTES_PER_UNIT;
}

export function countCopy(entries: number): void {
  total.units += entries / COPIES_PER_UNIT;
}

/** A map that counts work by itself. Each loop over its keys or entries counts as a copy of the whole map. */
export class CountedMap<Key, Value> extends Map<Key, Value> {
  override keys(): MapIterator<Key> {
    countCopy(this.size);
    return super.keys();
  }

  override [Symbol.iterator](): MapIterator<[Key, Value]> {
    countCopy(this.size);
    return super[Symbol.iterator]();
  }
}

/** Runs a query's generator to its end at once. It blocks where it would have waited for the disk. */
export function withoutYielding<Result>(steps: Generator<unknown, Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
