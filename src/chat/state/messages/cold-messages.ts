/*
 * Messages are stored in "slabs", large blocks of bytes. An old slab moves to the history file on disk, and
 * is then "cold". That file is read and cached in "pages" of 16 KiB. The code here reads cold messages
 * without blocking the event loop: its generators yield a pending read, and the caller resumes them when that
 * is done.
 *
 * A "view" is a read-only function of the state. A slab's "search texts" are its texts, normalized and
 * concatenated for fast scanning. A "shortlist" is the messages of a range that may match a search. The index
 * gives each message's "location", one number that holds its slab and its offset there.
 */

import { PendingReads, type ColdStore, type Pausing } from '../../../base/cold-store.ts';
import { countCopy } from '../../../base/work.ts';
import type { MessageId } from '../../ids.ts';
import { SCAN_COMPLETE, budgets } from '../budgets.ts';
import { CacheMiss, withoutBlocking } from './cold-reads.ts';
import type { MayRead, TextOrigin } from './message-codec.ts';
import type { MessageHeap } from './message-heap.ts';
import { offsetOf, slabOf, type MessageIndex } from './message-index.ts';
import type { MessageSlab } from './message-slab.ts';
import { messagesWith } from './search-texts.ts';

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

/** The lines of a range that may match a search. */
export interface Shortlist {
  /** Descending. */
  readonly ids: readonly MessageId[];
  /** The lowest ID of the range; `SCAN_COMPLETE` if there are no lines below it. */
  readonly downTo: number;
}

/**
 * Computes `searchTextsOf` for the bytes of a slab, usually in another thread. Calls back with null if that
 * fails.
 */
export type PrepareSearch = (slab: Uint8Array, done: (searchTexts: Uint8Array | null) => void) => void;

/** The lines of a shortlist that are in one cold slab. */
interface SlabLines {
  count: number;
  /** The messages that contain the word, by their offsets; null if they are not known. */
  matches: ReadonlyMap<number, TextOrigin> | null;
}

/** The range of lines from which a shortlist is chosen. */
interface LineRange {
  readonly candidates: readonly MessageId[];
  readonly downTo: number;
  /** The cold slabs that these lines are in. */
  readonly slabs: ReadonlyMap<MessageSlab, SlabLines>;
}

const isUnprepared = (slab: MessageSlab | undefined): slab is MessageSlab =>
  slab !== undefined && slab.cold !== null && slab.searchTexts === undefined;

/**
 * Starts to scan the search texts of each slab that has at least `budgets.readsPerSearchTexts` of the range's
 * lines. From that number on, one scan is cheaper than reading each line. The slabs' `matches` are set once
 * the returned reads are done.
 */
function findMatches(slabs: LineRange['slabs'], word: string): PendingReads {
  const pending = new PendingReads();
  for (const [{ searchTexts }, lines] of slabs) {
    if (word === '' || lines.count < budgets.readsPerSearchTexts || !searchTexts) continue;

    const finish = pending.add();
    searchTexts.readAll((bytes) => {
      countCopy(bytes.length);
      lines.matches = messagesWith(word, bytes);
      finish();
    });
  }
  return pending;
}

/**
 * Reads messages from disk without blocking, and maintains cold slabs. Nothing here changes the replicated
 * state.
 */
export class ColdMessages {
  readonly #index: MessageIndex;
  readonly #heap: MessageHeap;
  readonly #store: ColdStore | null;

  constructor(index: MessageIndex, heap: MessageHeap, store: ColdStore | null) {
    this.#index = index;
    this.#heap = heap;
    this.#store = store;
  }

  /** Whether all messages are in memory. */
  get isEmpty(): boolean {
    return !this.#heap.hasColdSlabs;
  }

  /** The bytes of the cold slabs whose search texts are still to be prepared. */
  get unpreparedBytes(): number {
    return this.#heap.slabs.reduce((sum, it) => sum + (isUnprepared(it) ? it.usedBytes : 0), 0);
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

  /**
   * Takes the next lines (message IDs) from `descending`, drops those that certainly lack the word, and loads
   * the others. Whether a line stays never depends on a text that fails `mayRead`, so a search reveals
   * nothing about such texts.
   * @param word normalized by `foldForSearch`; empty to keep all lines.
   */
  *shortlist(descending: Iterator<MessageId>, word: string, mayRead: MayRead): Pausing<Shortlist> {
    const { candidates, downTo, slabs } = this.#takeRange(descending);
    yield findMatches(slabs, word);

    const ids = candidates.filter((id) => this.#mayMatch(id, slabs, mayRead));
    yield* this.load(ids);
    return { ids, downTo };
  }

  /**
   * Takes lines until there are too many, or reading them would take too many pages from the disk. Also
   * counts them per cold slab.
   */
  #takeRange(descending: Iterator<MessageId>): LineRange {
    const candidates: MessageId[] = [];
    const slabs = new Map<MessageSlab, SlabLines>();
    let pages = 0;

    for (let next = descending.next(); next.done !== true; next = descending.next()) {
      const id = next.value;
      candidates.push(id);

      const slab = this.#heap.at(slabOf(this.#index.find(id)));
      if (slab !== undefined && slab.cold !== null) {
        let lines = slabs.get(slab);
        if (lines === undefined) slabs.set(slab, (lines = { count: 0, matches: null }));
        lines.count += 1;

        // Estimate the disk reads. A line that is read by itself costs about one page. Once a slab has
        // `readsPerSearchTexts` lines, `findMatches` usually scans its search texts instead, which costs
        // about as much as that many pages. So further lines of the slab add nothing.
        if (lines.count <= budgets.readsPerSearchTexts) pages += 1;
      }

      const isFull = candidates.length >= budgets.shortlistLines || pages > budgets.shortlistPages;
      if (isFull) return { candidates, downTo: id, slabs };
    }

    return { candidates, downTo: SCAN_COMPLETE, slabs };
  }

  /** False if the line is gone, or if its slab's search texts show that it lacks the word or is hidden. */
  #mayMatch(id: MessageId, slabs: LineRange['slabs'], mayRead: MayRead): boolean {
    const location = this.#index.find(id);
    const slab = this.#heap.at(slabOf(location));

    // Nothing is known about a line whose slab was not scanned, so it stays. That includes a line that was
    // edited or moved during the scan, because it is in another slab now.
    const matches = slab && slabs.get(slab)?.matches;
    if (!matches) return slab !== undefined;

    const origin = matches.get(offsetOf(location));
    return origin !== undefined && mayRead(id, origin);
  }

  /**
   * Prepares the search texts (`search-texts.ts`) of the newest cold slab that lacks them. Returns false, and
   * does not call back, if there is none.
   */
  prepareSearch(prepare: PrepareSearch, done: () => void): boolean {
    const slab = this.#heap.slabs.findLast(isUnprepared);
    if (slab === undefined) return false;
    slab.cold?.readAll((bytes) =>
      prepare(bytes, (texts) => {
        slab.searchTexts = texts === null ? null : this.#store?.put(texts);
        done();
      }),
    );
    return true;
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
      slab?.searchTexts?.retain();
    }
  }
}
