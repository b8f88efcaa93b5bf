/*
 * The index from a message's ID to its location in a slab, a large block of message bytes. It is split into
 * pages of consecutive IDs. `freeze` returns a view for a snapshot that shares the pages, and a shared page
 * is copied before it is changed.
 */

import { NO_MESSAGE, messageId, type MessageId, type MessageIdOrNone } from '../../ids.ts';
import { CowMap, type FrozenMap } from '../containers/copy-on-write.ts';

/** Messages per page. Few, because one old message keeps its whole page in memory. */
const PAGE_SIZE = 64;
/** The exclusive upper bound of an offset within a slab. */
const OFFSET_LIMIT = 2 ** 32;
/**
 * The template of an empty page. The 0.5 makes V8 store the array and its copies as doubles, which the
 * garbage collector treats as plain bytes. Such an array costs a sixth of a typed array of this size, which
 * has memory of its own.
 */
const EMPTY_PAGE: readonly MessageLocation[] = Array.from({ length: PAGE_SIZE }, () => 0.5).fill(0);

/**
 * A message's location: its slab number in the upper bits, and its offset in the lower 32 bits. Offsets are
 * multiples of four, which leaves room for the `WAITING` bit. That bit marks a direct message that its
 * recipient has not received yet. The location 0 means that the message is not stored.
 */
type MessageLocation = number;

const WAITING = 1;

/**
 * These pack and unpack a location. It has more than 32 bits, so the slab number needs a multiplication and a
 * division. `>>> 0` takes the lower 32 bits, and `& ~3` clears the lowest two, which are not part of the
 * offset.
 */
const locationOf = (slab: number, at: number): MessageLocation => slab * OFFSET_LIMIT + at;
export const slabOf = (location: MessageLocation): number => (location / OFFSET_LIMIT) | 0;
export const offsetOf = (location: MessageLocation): number => ((location >>> 0) & ~3) >>> 0;
export const isWaiting = (location: MessageLocation): boolean => ((location >>> 0) & WAITING) !== 0;

/** The locations of up to 64 messages with consecutive IDs. */
class IndexPage {
  /**
   * The version of the index in which this page was made. An older one may be shared with a frozen version.
   */
  readonly version: number;
  readonly firstId: number;
  /** How many of its messages are stored. */
  live = 0;
  readonly locations: MessageLocation[];

  constructor(version: number, firstId: number, locations = EMPTY_PAGE) {
    this.version = version;
    this.firstId = firstId;
    this.locations = locations.slice();
  }
}

type FrozenPages = FrozenMap<number, Pick<IndexPage, 'firstId' | 'locations'>>;

const pageOf = (id: MessageId): number => Math.floor((id - 1) / PAGE_SIZE);
const slotOf = (id: MessageId): number => (id - 1) % PAGE_SIZE;

/** Maps each stored message's ID to its location. Empty pages are freed. */
export class MessageIndex {
  readonly #pages = new CowMap<number, IndexPage>();
  /** The page of the last added message, cached because the next one nearly always goes there too. */
  #latest: IndexPage | null = null;
  #version = 0;
  #moves = 0;
  /**
   * For `skipGap`: how many missing pages its recent calls have skipped in a row, and the last of those
   * pages.
   */
  #skippedPages = 0;
  #lastSkippedPage = -1;

  get pages(): number {
    return this.#pages.size;
  }

  /** How often a message has changed its location. */
  get moves(): number {
    return this.#moves;
  }

  find(id: MessageId): MessageLocation {
    return this.#pages.get(pageOf(id))?.locations[slotOf(id)] ?? 0;
  }

  /** Whether the message is stored at this location. */
  isStoredAt(id: MessageId, slab: number, at: number): boolean {
    const location = this.find(id);
    return location !== 0 && slabOf(location) === slab && offsetOf(location) === at;
  }

  /**
   * Records the location of a new message. The page is not copied, because a frozen version that shares it
   * never reads that slot.
   */
  add(id: MessageId, slab: number, at: number, state: 'waiting' | 'received' = 'received'): void {
    let page = this.#latest;
    if (page === null || id < page.firstId || id >= page.firstId + PAGE_SIZE)
      page = this.#pages.get(pageOf(id)) ?? this.#openPage(id);
    this.#latest = page;
    page.locations[slotOf(id)] = locationOf(slab, at) + (state === 'waiting' ? WAITING : 0);
    page.live += 1;
  }

  /** Records the new location of a stored message. */
  move(id: MessageId, slab: number, at: number): void {
    const page = this.#writable(id);
    if (page === undefined) return;
    const mark = isWaiting(page.locations[slotOf(id)] ?? 0) ? WAITING : 0;
    page.locations[slotOf(id)] = locationOf(slab, at) + mark;
    this.#moves += 1;
  }

  /** Marks a stored message as waiting or as received. */
  mark(id: MessageId, state: 'waiting' | 'received'): void {
    const page = this.#writable(id);
    const location = page?.locations[slotOf(id)] ?? 0;
    if (page === undefined || location === 0) return;
    page.locations[slotOf(id)] =
      locationOf(slabOf(location), offsetOf(location)) + (state === 'waiting' ? WAITING : 0);
  }

  /**
   * Marks a stored message as waiting for its recipient. Returns its location, or 0 if it is not stored or is
   * marked already.
   */
  tryMarkWaiting(id: MessageId): MessageLocation {
    const page = this.#writable(id);
    const location = page?.locations[slotOf(id)] ?? 0;
    if (page === undefined || location === 0 || isWaiting(location)) return 0;
    page.locations[slotOf(id)] = location + WAITING;
    return location;
  }

  /**
   * Skips freed pages. Returns this ID, or the first ID of a later page if its own page is gone. Nothing in
   * between is stored.
   */
  skipGap(id: MessageId): MessageId {
    const page = pageOf(id);
    if (this.#pages.has(page)) return id;

    this.#skippedPages = page === this.#lastSkippedPage + 1 ? this.#skippedPages + 1 : 0;
    this.#lastSkippedPage = page;

    // Usually this advances by one page. Once more pages were skipped in a row than exist, scanning all pages
    // is cheaper, so jump to just before the next existing one. Such long gaps occur in a cluster restored
    // from a backup.
    const nextPage =
      this.#skippedPages > this.#pages.size ? Math.max(page + 1, this.#pageAfter(page) - 1) : page + 1;
    return messageId(nextPage * PAGE_SIZE + 1);
  }

  /**
   * How many messages are stored from `from` to `below` (exclusive). IDs have gaps, so it scans all pages.
   */
  countBetween(from: number, below: number): number {
    let count = 0;
    for (const { firstId, live, locations } of from < below ? this.#pages.values() : []) {
      const isOutside = firstId + PAGE_SIZE <= from || firstId >= below;
      if (isOutside) continue;

      // Only in a page at either end of the range are the slots counted one by one.
      const isWithin = firstId >= from && firstId + PAGE_SIZE <= below;
      if (isWithin) count += live;
      else count += locations.slice(Math.max(0, from - firstId), below - firstId).filter(Boolean).length;
    }
    return count;
  }

  /** The highest ID that is stored, if any. */
  get newest(): MessageIdOrNone {
    let newest: IndexPage | null = null;
    for (const page of this.#pages.values())
      if (page.live > 0 && page.firstId > (newest?.firstId ?? 0)) newest = page;
    if (newest === null) return NO_MESSAGE;

    const lastSlot = newest.locations.findLastIndex((location) => location !== 0);
    return messageId(newest.firstId + lastSlot);
  }

  /**
   * Removes a message. `last` is the highest ID ever assigned. An empty page stays if new messages may still
   * be added to it.
   */
  remove(id: MessageId, last: number): void {
    const page = this.#writable(id);
    if (page === undefined) return;
    page.locations[slotOf(id)] = 0;
    page.live -= 1;

    // Keep the page if it has other messages, or if its highest ID has not been assigned yet.
    if (page.live > 0 || page.firstId + PAGE_SIZE - 1 > last) return;
    this.#pages.delete(pageOf(id));
    this.#latest = null;
  }

  /**
   * Sets up an empty index as if `length` messages had been added and removed. Creates the last page if it is
   * only partly used.
   */
  extendTo(length: number): void {
    if (length % PAGE_SIZE !== 0) this.#openPage(messageId(length));
  }

  /**
   * Skips the IDs after `from`, the last one assigned so far, up to `to`. No message will be added to the
   * page of `from` any more, so that page is freed if it is empty.
   */
  skip(from: number, to: number): void {
    const page = this.#pages.get(pageOf(messageId(from)));
    if (page?.live === 0) this.#pages.delete(pageOf(messageId(from)));
    this.#latest = null;
    if (!this.#pages.has(pageOf(messageId(to)))) this.extendTo(to);
  }

  freeze(): FrozenIndex {
    this.#version += 1;
    return new FrozenIndex(this.#pages.freeze());
  }

  /** The first existing page after this one; Infinity if there is none. */
  #pageAfter(page: number): number {
    let nextPage = Infinity;
    for (const { firstId } of this.#pages.values()) {
      const at = pageOf(messageId(firstId));
      if (at > page && at < nextPage) nextPage = at;
    }
    return nextPage;
  }

  #openPage(id: MessageId): IndexPage {
    const page = new IndexPage(this.#version, pageOf(id) * PAGE_SIZE + 1);
    this.#pages.set(pageOf(id), page);
    return page;
  }

  #writable(id: MessageId): IndexPage | undefined {
    const page = this.#pages.get(pageOf(id));
    if (page === undefined || page.version === this.#version) return page;

    const copy = new IndexPage(this.#version, page.firstId, page.locations);
    copy.live = page.live;
    this.#pages.set(pageOf(id), copy);
    this.#latest = null;
    return copy;
  }
}

/**
 * A frozen version of a `MessageIndex`. It never changes, except that shared pages may gain entries for later
 * messages.
 */
export class FrozenIndex {
  readonly #pages: FrozenPages;
  /** The last page that was read, cached because adjacent records have adjacent IDs. */
  #lastPage: Pick<IndexPage, 'firstId' | 'locations'> | undefined;

  constructor(pages: FrozenPages) {
    this.#pages = pages;
  }

  get pages(): number {
    return this.#pages.size;
  }

  /** Whether the message is stored at this location. */
  isStoredAt(id: MessageId, slab: number, at: number): boolean {
    const location = this.find(id);
    return location !== 0 && slabOf(location) === slab && offsetOf(location) === at;
  }

  find(id: MessageId): MessageLocation {
    let page = this.#lastPage;
    if (page === undefined || id < page.firstId || id >= page.firstId + PAGE_SIZE)
      page = this.#lastPage = this.#pages.get(pageOf(id));
    return page?.locations[slotOf(id)] ?? 0;
  }
}
