/*
 * Three containers that can be frozen cheaply, so that a snapshot can be written while the state keeps
 * changing: a map (`CowMap`), a table of mutable records (`RecordTable`), and a list (`ChunkedList`). They
 * work alike. `freeze` raises the container's version, and every part (shard, record or chunk) carries the
 * version in which it was made. A part with an older version may be shared with a frozen view, so it is
 * copied before it is changed.
 */

import { countBytes, countCopy, countEntries } from '../../../base/work.ts';

const SHARDS = 256;

interface Shard<K, V> {
  /**
   * The version of the map in which this shard was made. An older one may be shared with a frozen version.
   */
  readonly version: number;
  readonly entries: Map<K, V>;
}

type Shards<K, V> = readonly (Shard<K, V> | undefined)[];

/**
 * A copy-on-write map. Freezing takes time in proportion to its shards, not its entries. The frozen version
 * shares the shards, and a shard is copied before its first change after that. The order of iteration is
 * unspecified.
 */
export class CowMap<K extends string | number, V> {
  /** Ends at the last shard that was written, so that a small map is cheap to create and to freeze. */
  readonly #shards: (Shard<K, V> | undefined)[] = [];
  #version = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    // Many of these maps are usually empty, and are queried for each message.
    return this.#size === 0 ? undefined : this.#shards[shardOf(key)]?.entries.get(key);
  }

  has(key: K): boolean {
    return this.#size > 0 && this.#shards[shardOf(key)]?.entries.has(key) === true;
  }

  set(key: K, value: V): void {
    const entries = this.#writable(shardOf(key));
    const oldSize = entries.size;
    entries.set(key, value);
    this.#size += entries.size - oldSize;
  }

  delete(key: K): void {
    if (!this.has(key)) return;
    this.#writable(shardOf(key)).delete(key);
    this.#size -= 1;
  }

  values(): Generator<V> {
    return valuesOf(this.#shards);
  }

  /** An immutable view of the present map. */
  freeze(): FrozenMap<K, V> {
    this.#version += 1;
    return new FrozenMap(this.#shards.slice(), this.#size);
  }

  #writable(index: number): Map<K, V> {
    const shard = this.#shards[index];
    if (shard?.version === this.#version) return shard.entries;
    const entries = new Map(shard?.entries);
    countCopy(entries.size);
    this.#shards[index] = { version: this.#version, entries };
    return entries;
  }
}

/** A version of a `CowMap` that no longer changes. */
export class FrozenMap<K extends string | number, V> {
  readonly size: number;
  readonly #shards: Shards<K, V>;

  constructor(shards: Shards<K, V>, size: number) {
    this.#shards = shards;
    this.size = size;
  }

  get(key: K): V | undefined {
    return this.#shards[shardOf(key)]?.entries.get(key);
  }

  values(): Generator<V> {
    return valuesOf(this.#shards);
  }
}

function* valuesOf<K, V>(shards: Shards<K, V>): Generator<V> {
  // Most shards of a small map do not exist, and an indexed loop skips them without allocating.
  for (let index = 0; index < SHARDS; index++) {
    const shard = shards[index];
    if (shard === undefined) continue;
    for (const value of shard.entries.values()) {
      countEntries(1);
      yield value;
    }
  }
}

/** Every access to a map begins here, so this counts its work. */
function shardOf(key: string | number): number {
  countEntries(1);
  if (typeof key === 'number') return key % SHARDS;
  countBytes(key.length);
  let hash = key.length;
  for (let i = 0; i < key.length; i++) hash = (Math.imul(hash, 31) + key.charCodeAt(i)) | 0;
  return (hash ^ (hash >>> 15)) & (SHARDS - 1);
}

/** A record of a `RecordTable`. It is changed in place as long as no frozen version shares it. */
interface TableRecord {
  /**
   * The version of the table in which this object was made. Written only by the table, and not part of the
   * state.
   */
  version: number;
}

/**
 * A copy-on-write table of mutable records. Use `get` to read a record, and `write` to change it without
 * affecting frozen versions.
 */
export class RecordTable<K extends string | number, R extends TableRecord> {
  readonly #records = new CowMap<K, R>();
  readonly #copy: (record: Readonly<R>) => R;
  #version = 0;
  /** Caches the last lookup, because a command reads the same record several times. */
  #lastKey: K | null = null;
  #last: R | undefined;

  /** `copy` returns a record that can be changed without affecting the original. */
  constructor(copy: (record: Readonly<R>) => R) {
    this.#copy = copy;
  }

  get size(): number {
    return this.#records.size;
  }

  get(key: K): Readonly<R> | undefined {
    return this.#find(key);
  }

  /**
   * Returns the record for writing, copied first if a frozen version shares it. Change it immediately, and do
   * not keep it.
   */
  write(key: K): R | undefined {
    const record = this.#find(key);
    if (record === undefined || record.version === this.#version) return record;

    const copy = this.#copy(record);
    copy.version = this.#version;
    this.#records.set(key, copy);
    this.#last = copy;
    return copy;
  }

  add(key: K, record: R): void {
    record.version = this.#version;
    this.#records.set(key, record);
    this.#lastKey = null;
  }

  remove(key: K): void {
    this.#records.delete(key);
    this.#lastKey = null;
    this.#last = undefined;
  }

  /** In no particular order. */
  values(): Generator<Readonly<R>> {
    return this.#records.values();
  }

  freeze(): FrozenMap<K, Readonly<R>> {
    this.#version += 1;
    return this.#records.freeze();
  }

  #find(key: K): R | undefined {
    if (key === this.#lastKey) return this.#last;
    this.#last = this.#records.get(key);
    this.#lastKey = key;
    return this.#last;
  }
}

/** Items per chunk. Few, because one old item keeps its whole chunk in memory. */
const CHUNK_SIZE = 64;
/** The memory of a chunk, besides its items. */
const CHUNK_BYTES = 800;

interface Chunk<T> {
  /**
   * The version of the list in which this chunk was made. An older one may be shared with a frozen version.
   */
  readonly version: number;
  readonly index: number;
  readonly items: (T | undefined)[];
  /** How many of its items have not been cleared. */
  live: number;
}

/**
 * An append-only list whose items can be cleared without shifting the others. Items are immutable. A chunk is
 * freed when all its items are cleared. Freezing takes the same short time for any length.
 */
export class ChunkedList<T> {
  readonly #chunks = new CowMap<number, Chunk<T>>();
  #version = 0;
  #length = 0;

  /** How many items were ever appended. */
  get length(): number {
    return this.#length;
  }

  /** The memory of its chunks. It is equal for any two lists with the same items at the same positions. */
  get chunkBytes(): number {
    return this.#chunks.size * CHUNK_BYTES;
  }

  /** Appends an item at position `length`. */
  append(item: T): void {
    const index = Math.floor(this.#length / CHUNK_SIZE);
    let chunk = this.#chunks.get(index);
    if (chunk === undefined) {
      chunk = { version: this.#version, index, items: [], live: 0 };
      this.#chunks.set(index, chunk);
    }

    // A frozen version may share this array, but never reads past its own length.
    chunk.items.push(item);
    chunk.live += 1;
    this.#length += 1;
  }

  at(position: number): T | undefined {
    return this.#chunks.get(Math.floor(position / CHUNK_SIZE))?.items[position % CHUNK_SIZE];
  }

  /** Clears a position permanently. */
  clear(position: number): void {
    if (this.at(position) === undefined) return;
    const index = Math.floor(position / CHUNK_SIZE);
    const chunk = this.#writable(index);
    if (chunk === undefined) return;

    chunk.items[position % CHUNK_SIZE] = undefined;
    chunk.live -= 1;
    if (chunk.live === 0 && chunk.items.length === CHUNK_SIZE) this.#chunks.delete(index);
  }

  /**
   * Prepares an empty list for a restore by extending it to this length with cleared items. `fill` then puts
   * back the live ones.
   */
  extendTo(length: number): void {
    this.#length = length;
    if (length % CHUNK_SIZE !== 0) this.#emptyChunk(Math.floor(length / CHUNK_SIZE));
  }

  /** Restores an item at a position, which must be empty and below the length. */
  fill(position: number, item: T): void {
    const index = Math.floor(position / CHUNK_SIZE);
    const chunk = this.#chunks.get(index) ?? this.#emptyChunk(index);
    chunk.items[position % CHUNK_SIZE] = item;
    chunk.live += 1;
  }

  /** An immutable view of the present list. */
  freeze(): FrozenList<T> {
    this.#version += 1;
    return new FrozenList(this.#chunks.freeze(), this.#length);
  }

  #emptyChunk(index: number): Chunk<T> {
    const items: (T | undefined)[] = [];
    const size = Math.min(CHUNK_SIZE, this.#length - index * CHUNK_SIZE);
    for (let i = 0; i < size; i++) items.push(undefined);
    const chunk: Chunk<T> = { version: this.#version, index, items, live: 0 };
    this.#chunks.set(index, chunk);
    return chunk;
  }

  #writable(index: number): Chunk<T> | undefined {
    const chunk = this.#chunks.get(index);
    if (chunk === undefined || chunk.version === this.#version) return chunk;
    const copy: Chunk<T> = { version: this.#version, index, items: chunk.items.slice(), live: chunk.live };
    this.#chunks.set(index, copy);
    return copy;
  }
}

/** A version of a `ChunkedList` that no longer changes. */
export class FrozenList<T> {
  readonly length: number;
  readonly #chunks: FrozenMap<number, Pick<Chunk<T>, 'index' | 'items'>>;

  constructor(chunks: FrozenMap<number, Pick<Chunk<T>, 'index' | 'items'>>, length: number) {
    this.#chunks = chunks;
    this.length = length;
  }

  get chunkBytes(): number {
    return this.#chunks.size * CHUNK_BYTES;
  }

  at(position: number): T | undefined {
    if (position >= this.length) return undefined;
    return this.#chunks.get(Math.floor(position / CHUNK_SIZE))?.items[position % CHUNK_SIZE];
  }

  /** The items that were not cleared, in no particular order. */
  *values(): Generator<T> {
    for (const { index, items } of this.#chunks.values()) {
      const end = Math.min(items.length, this.length - index * CHUNK_SIZE);
      for (let i = 0; i < end; i++) {
        const item = items[i];
        if (item !== undefined) yield item;
      }
    }
  }
}
