/*
 * Messages are stored in "slabs", large blocks of bytes. An old slab moves to the history file on disk, and
 * is then "cold". That file is read and cached in "pages" of 16 KiB. The code here reads cold messages
 * without blocking the event loop: its generators yield a pending read, and the caller resumes them when that
 * is done.
 *
 * A "view" is a read-only function of the state. A slab's "search texts" are its texts, normalized and
 * concatenated for fast scanning. The index gives each message's "location", one number that holds its slab
 * and its offset there.
 */

import { meterFor } from '../../../base/caches.ts';
import { PendingReads, type ColdStore, type Pausing } from '../../../base/cold-store.ts';
import { MIB } from '../../../base/units.ts';
import { asBytes } from '../../bytes/byte-writer.ts';
import type { MessageId } from '../../ids.ts';
import { CacheMiss, withoutBlocking } from './cold-reads.ts';
import type { MessageHeap } from './message-heap.ts';
import { offsetOf, slabOf, type MessageIndex } from './message-index.ts';
import type { MessageSlab, SearchTexts } from './message-slab.ts';
import { filterBytes } from './slab-filter.ts';
import { beginSearch, type SlabQuery, type SlabSearch } from './slab-search.ts';

/**
 * `read` aborts its view at each page that is not cached, loads that page, and runs the view again from the
 * start. After this many attempts it gives up, and lets the view block on the disk.
 */
const MAX_ATTEMPTS = 256;
/**
 * `read` also gives up if one attempt made more reads from the cache than this, because every further attempt
 * would repeat them all.
 */
const MAX_HITS = 10_000;

/** The bound of all filters and of the search texts in memory. Searches read a slab that gets no filter. */
const MAX_SEARCH_BYTES = 256 * MIB;
/** Normalizing can make a text 11 times as long. Search texts in memory may exceed their slab this much. */
const MAX_EXPANSION = 1.5;
/** The objects around a filter. */
const FILTER_OVERHEAD_BYTES = 600;

/**
 * Computes `searchTextsOf` for the bytes of a slab, usually in another thread. Calls back with null if that
 * fails.
 */
export type PrepareSearch = (slab: Uint8Array, done: (searchTexts: Uint8Array | null) => void) => void;

const inMemory = (texts: Uint8Array): SearchTexts['bytes'] => ({
  readAll: (done) => done(texts),
  readAllSync: () => texts,
  retain: () => undefined,
});

/** An upper estimate of the memory that a slab has for searches. It does not depend on what texts say. */
function searchBytesOf(slab: MessageSlab | undefined): number {
  if (slab === undefined || slab.searchTexts === undefined) return 0;
  const texts = slab.cold === null ? MAX_EXPANSION * slab.usedBytes : 0;
  const filter = slab.searchTexts?.filter === null ? 0 : filterBytes(slab.usedBytes) + FILTER_OVERHEAD_BYTES;
  return Math.ceil(texts + filter);
}

/**
 * Reads messages from disk without blocking, and maintains cold slabs. Nothing here changes the replicated
 * state.
 */
export class ColdMessages {
  readonly #index: MessageIndex;
  readonly #heap: MessageHeap;
  readonly #store: ColdStore | null;
  readonly #searchMeter: { bytes: number };

  constructor(index: MessageIndex, heap: MessageHeap, store: ColdStore | null) {
    this.#index = index;
    this.#heap = heap;
    this.#store = store;
    this.#searchMeter = store === null ? { bytes: 0 } : meterFor(this, 'search filters', MAX_SEARCH_BYTES);
  }

  /** Whether all messages are in memory. */
  get isEmpty(): boolean {
    return !this.#heap.hasColdSlabs;
  }

  /** The bytes of the full slabs whose search texts are still to be prepared. */
  get unpreparedBytes(): number {
    return this.#heap.slabs.reduce((sum, it) => sum + (this.#isUnprepared(it) ? it.usedBytes : 0), 0);
  }

  /** Loads up to a few hundred messages into the cache. Does not yield if they are in memory. */
  *load(ids: readonly MessageId[]): Pausing<void> {
    if (this.isEmpty) return;
    // Two rounds, because a message's length is known only once its header has been read.
    for (let round = 0; round < 2; round++) {
      const pending = new PendingReads();
      for (const id of ids) {
        const location = this.#index.find(id);
        this.#heap.at(slabOf(location))?.prefetch(offsetOf(location), pending);
      }
      if (pending.isDone) return;
      yield pending;
    }
  }

  /**
   * Runs `view` and returns its result in the same event loop turn. On a cache miss, it yields until the read
   * is done and then runs `view` again, so `view` must have no side effects.
   */
  *read<Result>(view: () => Result): Pausing<Result> {
    let previousHits = -1;
    for (let attempt = 0; !this.isEmpty && attempt < MAX_ATTEMPTS; attempt++) {
      const result = withoutBlocking(view);
      if (!(result instanceof CacheMiss)) return result;

      // `hits` counts the reads from the cache before the miss. If it has not grown, the view got no further
      // than last time, because the cache has evicted what it read before.
      if (result.hits <= previousHits || result.hits > MAX_HITS) break;
      previousHits = result.hits;

      // A caller that resumes this before the read is done does not want to wait.
      yield result.reads;
      if (!result.reads.isDone) break;
    }

    // Run the view once more, and let it block on the disk if it must.
    return view();
  }

  /** Begins a search of the slabs as they are now. */
  search(query: SlabQuery): Pausing<SlabSearch> {
    return beginSearch(this.#index, this.#heap, query);
  }

  /**
   * Prepares the search texts (`search-texts.ts`) of the newest full slab that lacks them. Returns false, and
   * does not call back, if there is none.
   */
  prepareSearch(prepare: PrepareSearch, done: () => void): boolean {
    const { slabs } = this.#heap;
    this.#searchMeter.bytes = slabs.reduce((sum, it) => sum + searchBytesOf(it), 0);
    const slab = slabs.findLast((it) => this.#isUnprepared(it));
    if (slab === undefined) return false;

    slab.load((loaded) =>
      prepare(asBytes(loaded.part(0, loaded.usedBytes)), (prepared) => {
        slab.searchTexts = prepared && this.#keep(slab, prepared);
        done();
      }),
    );
    return true;
  }

  #isUnprepared(slab: MessageSlab | undefined): slab is MessageSlab {
    return slab !== undefined && slab.searchTexts === undefined && slab !== this.#heap.at(this.#heap.newest);
  }

  /** The texts of a slab in memory stay there too, because no erasure would reach them on the disk. */
  #keep(slab: MessageSlab, prepared: Uint8Array): SearchTexts | null {
    const filterEnd = filterBytes(slab.usedBytes);
    const texts = prepared.subarray(filterEnd);

    if (slab.cold === null || this.#store === null) {
      if (texts.length > MAX_EXPANSION * slab.usedBytes) return null;
      return { filter: prepared.subarray(0, filterEnd), bytes: inMemory(texts) };
    }

    // The slabs in memory need their share of the bound. The copy lets go of the texts' memory.
    const hasSpace = this.#searchMeter.bytes + 2 * this.#store.warmBytes < MAX_SEARCH_BYTES;
    const filter = hasSpace ? new Uint8Array(prepared.subarray(0, filterEnd)) : null;
    return { filter, bytes: this.#store.put(texts) };
  }

  /**
   * Erases deleted text from the first cold slab above this number that still holds any, by rewriting the
   * slab. Calls back with its number. Returns false, and does not call back, if there is none.
   */
  eraseAfter(after: number, done: (number: number) => void): boolean {
    const number = this.#heap.slabs.findIndex((it, at) => at > after && it?.cold && it.hasWaste);
    const slab = this.#heap.at(number);
    if (slab === undefined) return false;
    slab.load((loaded) => {
      // The slab may have been freed during the read, and its number given to another.
      if (this.#heap.at(number) === slab) this.#heap.store(number, loaded);
      done(number);
    });
    return true;
  }

  /** Marks all bytes that this state has in the cold store as in use. */
  retain(): void {
    for (const slab of this.#heap.slabs) {
      slab?.cold?.retain();
      slab?.searchTexts?.bytes.retain();
    }
  }
}
