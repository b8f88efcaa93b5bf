/*
 * Finds the largest of many things whose sizes keep changing, in logarithmic time. It is a binary heap in
 * which each thing knows its own position.
 */

/** The place of one value in a ranking. Only the ranking changes it. */
export interface Rank<Value> {
  readonly value: Value;
  /** Its number in the order of `add`. Among equal sizes, the lowest number comes first. */
  readonly number: number;
  size: number;
  position: number;
}

const isAhead = (one: Rank<unknown>, other: Rank<unknown>): boolean =>
  one.size === other.size ? one.number < other.number : one.size > other.size;

export class Ranking<Value> {
  /** The rank at position `p` is ahead of its children, which are at `2p + 1` and `2p + 2`. */
  #heap: Rank<Value>[] = [];
  #added = 0;

  /** The value with the largest size; undefined if no size is above 0. */
  get largest(): Value | undefined {
    const [first] = this.#heap;
    return first !== undefined && first.size > 0 ? first.value : undefined;
  }

  get isEmpty(): boolean {
    return this.#heap.length === 0;
  }

  /** Adds a value with the size 0. As the smallest and newest, it belongs at the end. */
  add(value: Value): Rank<Value> {
    const rank = { value, number: this.#added, size: 0, position: this.#heap.length };
    this.#added += 1;

    // Most rankings hold one value, and the first `push` would allocate space for 17.
    if (this.isEmpty) this.#heap = [rank];
    else this.#heap.push(rank);
    return rank;
  }

  resize(rank: Rank<Value>, size: number): void {
    rank.size = size;
    this.#settle(rank);
  }

  delete(rank: Rank<Value>): void {
    const last = this.#heap.pop();
    if (last === undefined || last === rank) return;

    // The last rank fills the gap.
    last.position = rank.position;
    this.#heap[last.position] = last;
    this.#settle(last);
  }

  /** Moves a rank up or down, until it is behind its parent and ahead of its children. */
  #settle(rank: Rank<Value>): void {
    for (;;) {
      const parent = rank.position === 0 ? undefined : this.#heap[(rank.position - 1) >> 1];
      const child = this.#leadingChildOf(rank);

      if (parent !== undefined && isAhead(rank, parent)) this.#swap(rank, parent);
      else if (child !== undefined && isAhead(child, rank)) this.#swap(rank, child);
      else return;
    }
  }

  #leadingChildOf({ position }: Rank<Value>): Rank<Value> | undefined {
    const left = this.#heap[2 * position + 1];
    const right = this.#heap[2 * position + 2];
    return left !== undefined && right !== undefined && isAhead(right, left) ? right : left;
  }

  #swap(one: Rank<Value>, other: Rank<Value>): void {
    [one.position, other.position] = [other.position, one.position];
    this.#heap[one.position] = one;
    this.#heap[other.position] = other;
  }
}
