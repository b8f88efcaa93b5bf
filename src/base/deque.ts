const INITIAL_CAPACITY = 4;

/** A queue with constant-time access by index. It is a ring buffer, and allocates only when it grows. */
export class Deque<T> {
  /**
   * Its length is a power of two, so `position & (length - 1)` is `position % length`. That wraps a position
   * around the end of the ring.
   */
  #ring: (T | undefined)[] = emptyRing(INITIAL_CAPACITY);
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** How many items fit before the ring grows. `clear` resets it. */
  get capacity(): number {
    return this.#ring.length;
  }

  push(item: T): void {
    if (this.#length === this.#ring.length) this.#grow();
    this.#ring[(this.#head + this.#length) & (this.#ring.length - 1)] = item;
    this.#length += 1;
  }

  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const item = this.#ring[this.#head];
    this.#ring[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#ring.length - 1);
    this.#length -= 1;
    return item;
  }

  at(index: number): T | undefined {
    if (index < 0 || index >= this.#length) return undefined;
    return this.#ring[(this.#head + index) & (this.#ring.length - 1)];
  }

  /** Replaces an item. The index must be below `length`. */
  set(index: number, item: T): void {
    this.#ring[(this.#head + index) & (this.#ring.length - 1)] = item;
  }

  /** A copy of the items, in order. */
  items(): readonly T[] {
    // The items run from `#head` to the ring's end, and those that did not fit there continue at its start.
    const { length } = this.#ring;
    const upToEnd = this.#ring.slice(this.#head, this.#head + this.#length);
    const fromStart = this.#ring.slice(0, Math.max(0, this.#head + this.#length - length));
    return [...upToEnd, ...fromStart] as T[];
  }

  clear(): void {
    this.#ring = emptyRing(INITIAL_CAPACITY);
    this.#head = 0;
    this.#length = 0;
  }

  #grow(): void {
    const ring = emptyRing<T>(2 * this.#ring.length);
    for (let index = 0; index < this.#length; index += 1) ring[index] = this.at(index);
    this.#ring = ring;
    this.#head = 0;
  }
}

const emptyRing = <T>(capacity: number): (T | undefined)[] =>
  Array.from<T | undefined>({ length: capacity }).fill(undefined);
