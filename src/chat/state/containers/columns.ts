/* Tables of numbers outside the JavaScript heap. They grow in chunks, so nothing is copied or rehashed. */

import { countCopy } from '../../../base/work.ts';

const CHUNK_BITS = 12;
const CHUNK = 2 ** CHUNK_BITS;
/**
 * The work that one access to a cell is counted as (`base/work.ts`). It takes as long as copying this many
 * entries.
 */
const CELL_COPIES = 2;
const BUCKETS = 2 ** 18;

/** Adds up the memory of the columns that share it. */
export interface MemoryMeter {
  bytes: number;
}

/** An array of 32-bit integers, or of doubles. A row that was never set is 0. */
export class Column {
  readonly #chunks: (Int32Array | Float64Array | undefined)[] = [];
  readonly #meter: MemoryMeter;
  readonly #type: typeof Int32Array | typeof Float64Array;

  constructor(meter: MemoryMeter, type: typeof Int32Array | typeof Float64Array = Int32Array) {
    this.#meter = meter;
    this.#type = type;
  }

  get(row: number): number {
    countCopy(CELL_COPIES);
    return this.#chunks[row >>> CHUNK_BITS]?.[row & (CHUNK - 1)] ?? 0;
  }

  set(row: number, value: number): void {
    countCopy(CELL_COPIES);
    let chunk = this.#chunks[row >>> CHUNK_BITS];
    if (chunk === undefined) {
      chunk = this.#chunks[row >>> CHUNK_BITS] = new this.#type(CHUNK);
      this.#meter.bytes += chunk.byteLength;
    }
    chunk[row & (CHUNK - 1)] = value;
  }
}

/**
 * The bucket of a pair. Multiplying by 2^32 divided by the golden ratio scatters the accounts over the
 * buckets. Consecutive keys of one account get consecutive buckets, so they collide only if they are a
 * multiple of `BUCKETS` apart.
 */
const bucketOf = (key: number, account: number): number =>
  (key + Math.imul(account, 0x9e37_79b1)) & (BUCKETS - 1);

/**
 * A chained hash table that assigns the numbers 1, 2, 3… to pairs of a numeric key and an account. Callers
 * use such a number as the row of the pair's data in their own columns. A table of plain keys leaves the
 * account 0.
 */
export class PairIndex {
  readonly keys: Column;
  readonly #accounts: Column;
  /**
   * The chains: `#buckets` has the newest pair of each bucket, and `#next` the next older one for each pair.
   * 0 ends a chain.
   */
  readonly #buckets: Column;
  readonly #next: Column;
  #size = 0;

  constructor(meter: MemoryMeter) {
    this.keys = new Column(meter, Float64Array);
    this.#accounts = new Column(meter);
    this.#buckets = new Column(meter);
    this.#next = new Column(meter);
  }

  /** The pair's number; 0 if it has none. */
  find(key: number, account = 0): number {
    let pair = this.#buckets.get(bucketOf(key, account));
    while (pair !== 0 && (this.keys.get(pair) !== key || this.#accounts.get(pair) !== account))
      pair = this.#next.get(pair);
    return pair;
  }

  /** The pair's number, which is assigned if it has none. */
  add(key: number, account = 0): number {
    const existing = this.find(key, account);
    if (existing !== 0) return existing;

    const pair = ++this.#size;
    const bucket = bucketOf(key, account);
    this.keys.set(pair, key);
    this.#accounts.set(pair, account);
    this.#next.set(pair, this.#buckets.get(bucket));
    this.#buckets.set(bucket, pair);
    return pair;
  }
}
