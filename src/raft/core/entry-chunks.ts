import { fixedSize } from '../../base/fixed-size.ts';
import { sizeOf, withoutContent, type Entry } from './entry.ts';
import { invariantViolated } from './errors.ts';

/** Entries per chunk. Dropping the front of the log clears at most this many entries one by one. */
const chunkSize = fixedSize({ usual: 1024, small: 4 });

/**
 * Up to `chunkSize` consecutive entries. Chunk 0 has the slots for indexes 1 to 1024, chunk 1 those for 1025
 * to 2048, and so on.
 */
interface Chunk {
  readonly number: number;
  /** Null where an entry was dropped, so that the chunk does not keep its bytes alive. */
  readonly entries: (Entry | null)[];
  /** The cumulative size up to and including each entry, counted from the first entry ever appended. */
  readonly bytesUpTo: number[];
}

/**
 * The in-memory storage of the Raft log: consecutive entries by index, in chunks of fixed size. Entries are
 * appended and truncated at the end, and *dropped* at the front. Dropping takes time proportional to the
 * chunks dropped, not the entries kept.
 *
 * An entry can also be *released*. It then stays in the log with its index, term and size, but its bytes are
 * only on disk.
 */
export class EntryChunks {
  /** Consecutive chunks. After a drop, the first one need not be chunk 0. */
  readonly #chunks: Chunk[] = [];
  readonly #chunkSize = chunkSize();
  #base: number;
  #last: number;
  /** The cumulative size at the base, which is kept here because its chunk may be gone. */
  #bytesUpToBase = 0;
  /** The bytes of command entries up to this index were released from memory. */
  #released: number;

  /** Creates an empty store, whose first entry will follow `base`. */
  constructor(base: number) {
    this.#base = base;
    this.#last = base;
    this.#released = base;
  }

  /** The index before the first entry. */
  get base(): number {
    return this.#base;
  }

  /** The index of the last entry; `base` if there is none. */
  get last(): number {
    return this.#last;
  }

  at(index: number): Entry | undefined {
    if (index <= this.#base || index > this.#last) return undefined;
    return this.#chunkOf(index).entries[this.#slotOf(index)] ?? undefined;
  }

  push(entry: Entry): void {
    const bytesUpTo = this.#bytesUpTo(this.#last) + sizeOf(entry);

    let chunk = this.#chunks.at(-1);
    if (chunk === undefined || chunk.number !== this.#chunkNumberOf(entry.index)) {
      // A log may begin in the middle of a chunk. Pad the slots before its first entry.
      chunk = { number: this.#chunkNumberOf(entry.index), entries: [], bytesUpTo: [] };
      for (let slot = 0; slot < this.#slotOf(entry.index); slot += 1) {
        chunk.entries.push(null);
        chunk.bytesUpTo.push(0);
      }
      this.#chunks.push(chunk);
    }

    chunk.entries.push(entry);
    chunk.bytesUpTo.push(bytesUpTo);
    this.#last = entry.index;
  }

  /** Returns the total size of the entries in (after, upTo]. Dropped entries count as 0. */
  bytesBetween(after: number, upTo: number): number {
    return Math.max(0, this.#bytesUpTo(upTo) - this.#bytesUpTo(after));
  }

  /** The bytes of command entries up to this index were released from memory. */
  get released(): number {
    return this.#released;
  }

  /**
   * Releases the bytes of command entries up to and including `index`. Other entries are kept, because they
   * are few and small, and some are read again.
   */
  release(index: number): void {
    for (let next = this.#released + 1; next <= index; next += 1) {
      const { entries } = this.#chunkOf(next);
      const slot = this.#slotOf(next);
      const entry = entries[slot];
      if (entry?.kind === 'commands') entries[slot] = withoutContent(entry);
    }
    this.#released = Math.max(this.#released, index);
  }

  /** Returns the oldest command entry that is still in memory, or null. */
  oldestCommandEntry(): Entry | null {
    for (let index = this.#released + 1; index <= this.#last; index += 1) {
      const entry = this.at(index);
      if (entry?.kind === 'commands') return entry;
    }
    return null;
  }

  /** Drops every entry above this index. */
  dropAbove(index: number): void {
    if (index < this.#base)
      invariantViolated(`entries above ${index} are to be dropped, but the log begins after ${this.#base}`);
    if (index < this.#released)
      invariantViolated(`entries above ${index} are to be dropped, but ${this.#released} has left memory`);
    if (index >= this.#last) return;

    this.#last = index;

    // Remove whole chunks from the end, and shorten the one that holds the new last entry.
    for (let chunk = this.#chunks.at(-1); chunk !== undefined; chunk = this.#chunks.at(-1)) {
      const keptSlots = index - chunk.number * this.#chunkSize;
      if (keptSlots > 0) {
        chunk.entries.length = Math.min(keptSlots, chunk.entries.length);
        chunk.bytesUpTo.length = chunk.entries.length;
        return;
      }
      this.#chunks.pop();
    }
  }

  /** Drops every entry up to and including `index`, which becomes the base. */
  dropUpTo(index: number): void {
    if (index <= this.#base) return;
    if (index > this.#last)
      invariantViolated(`entries up to ${index} are to be dropped, but the log ends at ${this.#last}`);

    this.#bytesUpToBase = this.#bytesUpTo(index);

    // Remove the chunks that lie entirely at or before `index`.
    const firstKeptChunk = this.#chunks.findIndex((chunk) => (chunk.number + 1) * this.#chunkSize > index);
    this.#chunks.splice(0, firstKeptChunk === -1 ? this.#chunks.length : firstKeptChunk);

    // The first remaining chunk may begin with dropped entries. Clear their slots, so that their bytes are
    // freed.
    const first = this.#chunks[0];
    if (first !== undefined) {
      const indexBeforeChunk = first.number * this.#chunkSize;
      const alreadyCleared = Math.max(0, this.#base - indexBeforeChunk);
      first.entries.fill(null, alreadyCleared, index - indexBeforeChunk);
    }

    this.#base = index;
    this.#released = Math.max(this.#released, index);
  }

  /** Returns the cumulative size at this index, which is clamped to the stored range. */
  #bytesUpTo(index: number): number {
    if (index <= this.#base) return this.#bytesUpToBase;
    const stored = Math.min(index, this.#last);
    return this.#chunkOf(stored).bytesUpTo[this.#slotOf(stored)] ?? 0;
  }

  #chunkOf(index: number): Chunk {
    const first = this.#chunks[0]?.number ?? 0;
    return (
      this.#chunks[this.#chunkNumberOf(index) - first] ?? invariantViolated(`no chunk holds entry ${index}`)
    );
  }

  #chunkNumberOf(index: number): number {
    return Math.floor((index - 1) / this.#chunkSize);
  }

  #slotOf(index: number): number {
    return (index - 1) % this.#chunkSize;
  }
}
