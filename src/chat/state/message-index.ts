import { messageId, type MessageId } from '../ids.ts';
import { CowMap, type FrozenMap } from './containers/copy-on-write.ts';

/** Messages in a page. Few, because one old message keeps its whole page in memory. */
const PAGE = 64;
/** A place is below this. */
const PLACES = 2 ** 32;
/**
 * What an empty page begins as. V8 keeps the half as a double, and then the whole list and its copies: they are bytes to the collector, and cost a
 * sixth of what a typed array of this size does, which has memory of its own.
 */
const EMPTY: readonly Spot[] = Array.from({ length: PAGE }, () => 0.5).fill(0);

/**
 * Where a message lies: the number of its slab, and in the lower 32 bits its place there. Places are multiples of four, so there is room for a mark: a
 * message of a conversation that was not received yet. 0: it is not stored.
 */
type Spot = number;

const WAITING = 1;

const spotOf = (slab: number, at: number): Spot => slab * PLACES + at;
export const slabOf = (spot: Spot): number => (spot / PLACES) | 0;
export const placeOf = (spot: Spot): number => ((spot >>> 0) & ~3) >>> 0;
export const isWaiting = (spot: Spot): boolean => ((spot >>> 0) & WAITING) !== 0;

/** Where up to 64 messages with consecutive IDs lie. */
class IndexPage {
  /** The version of the index in which this page was made. An older one may be shared with a frozen version. */
  readonly version: number;
  readonly firstId: number;
  live = 0;
  readonly spots: Spot[];

  constructor(version: number, firstId: number, spots = EMPTY) {
    this.version = version;
    this.firstId = firstId;
    this.spots = spots.slice();
  }
}

type FrozenPages = FrozenMap<number, Pick<IndexPage, 'firstId' | 'spots'>>;

const pageOf = (id: MessageId): number => Math.floor((id - 1) / PAGE);
const slotOf = (id: MessageId): number => (id - 1) % PAGE;

/** Where each stored message lies, by its ID. A page with nothing left in it is let go. */
export class MessageIndex {
  readonly #pages = new CowMap<number, IndexPage>();
  /** The page that a message was added to last: the next one is nearly always added there, too. */
  #latest: IndexPage | null = null;
  #version = 0;
  /** How many missing pages were skipped in a row, and the last of them. */
  #passed = 0;
  #lastPassed = -1;

  get pages(): number {
    return this.#pages.size;
  }

  find(id: MessageId): Spot {
    return this.#pages.get(pageOf(id))?.spots[slotOf(id)] ?? 0;
  }

  /** Whether this is where the message lies, and it is stored. */
  liesAt(id: MessageId, slab: number, at: number): boolean {
    const spot = this.find(id);
    return spot !== 0 && slabOf(spot) === slab && placeOf(spot) === at;
  }

  /** Notes where a message lies that was not stored. A frozen version that shares the page looks at no such place. */
  add(id: MessageId, slab: number, at: number, state: 'waiting' | 'received' = 'received'): void {
    let page = this.#latest;
    if (page === null || id < page.firstId || id >= page.firstId + PAGE)
      page = this.#pages.get(pageOf(id)) ?? this.#openPage(id);
    this.#latest = page;
    page.spots[slotOf(id)] = spotOf(slab, at) + (state === 'waiting' ? WAITING : 0);
    page.live += 1;
  }

  /** Notes that a stored message lies elsewhere now. */
  move(id: MessageId, slab: number, at: number): void {
    const page = this.#writable(id);
    if (page === undefined) return;
    const mark = isWaiting(page.spots[slotOf(id)] ?? 0) ? WAITING : 0;
    page.spots[slotOf(id)] = spotOf(slab, at) + mark;
  }

  /** Marks whether a stored message was not received yet. */
  mark(id: MessageId, state: 'waiting' | 'received'): void {
    const page = this.#writable(id);
    const spot = page?.spots[slotOf(id)] ?? 0;
    if (page === undefined || spot === 0) return;
    page.spots[slotOf(id)] = spotOf(slabOf(spot), placeOf(spot)) + (state === 'waiting' ? WAITING : 0);
  }

  /** Marks a stored message as not received, and returns its place; 0 if it is not stored, or is marked already. */
  beginWaiting(id: MessageId): Spot {
    const page = this.#writable(id);
    const spot = page?.spots[slotOf(id)] ?? 0;
    if (page === undefined || spot === 0 || isWaiting(spot)) return 0;
    page.spots[slotOf(id)] = spot + WAITING;
    return spot;
  }

  /** This ID, or the first one of a later page if its own page is gone: nothing between them is stored. */
  passGone(id: MessageId): MessageId {
    const page = pageOf(id);
    if (this.#pages.has(page)) return id;
    this.#passed = page === this.#lastPassed + 1 ? this.#passed + 1 : 0;
    this.#lastPassed = page;
    // A long gap, as a cluster has that began with a backup, is crossed in one step. To look at all pages then takes no longer than what was done.
    const next = this.#passed > this.#pages.size ? Math.max(page + 1, this.#pageAfter(page) - 1) : page + 1;
    return messageId(next * PAGE + 1);
  }

  /** How many messages are stored from one ID to below another. IDs have gaps, so it looks at all pages. */
  countBetween(from: number, below: number): number {
    let count = 0;
    for (const { firstId, live, spots } of from < below ? this.#pages.values() : []) {
      if (firstId + PAGE <= from || firstId >= below) continue;
      const isWithin = firstId >= from && firstId + PAGE <= below;
      count += isWithin
        ? live
        : spots.slice(Math.max(0, from - firstId), below - firstId).filter(Boolean).length;
    }
    return count;
  }

  /** The highest ID that is stored; 0 if there is none. */
  get newest(): MessageId | 0 {
    let newest: IndexPage | null = null;
    for (const page of this.#pages.values())
      if (page.live > 0 && page.firstId > (newest?.firstId ?? 0)) newest = page;
    return newest === null ? 0 : messageId(newest.firstId + newest.spots.findLastIndex((spot) => spot !== 0));
  }

  /** A stored message is no longer one. `last`: the highest ID that there ever was; a page that may still be added to stays. */
  remove(id: MessageId, last: number): void {
    const page = this.#writable(id);
    if (page === undefined) return;
    page.spots[slotOf(id)] = 0;
    page.live -= 1;
    if (page.live > 0 || page.firstId + PAGE - 1 > last) return;
    this.#pages.delete(pageOf(id));
    this.#latest = null;
  }

  /** Of an empty index: there were so many messages. If the next one belongs to a page that has begun, there is that page. */
  extendTo(length: number): void {
    if (length % PAGE !== 0) this.#openPage(messageId(length));
  }

  /** So many messages count as given out, up to this ID; the last one was `from`. A page that is not added to any more goes if it is empty. */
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

  /** The first page behind this one that is there; Infinity if none is. */
  #pageAfter(page: number): number {
    let next = Infinity;
    for (const { firstId } of this.#pages.values()) {
      const at = pageOf(messageId(firstId));
      if (at > page && at < next) next = at;
    }
    return next;
  }

  #openPage(id: MessageId): IndexPage {
    const page = new IndexPage(this.#version, pageOf(id) * PAGE + 1);
    this.#pages.set(pageOf(id), page);
    return page;
  }

  #writable(id: MessageId): IndexPage | undefined {
    const page = this.#pages.get(pageOf(id));
    if (page === undefined || page.version === this.#version) return page;
    const copy = new IndexPage(this.#version, page.firstId, page.spots);
    copy.live = page.live;
    this.#pages.set(pageOf(id), copy);
    this.#latest = null;
    return copy;
  }
}

/** A version of a `MessageIndex` that no longer changes, but for messages that were stored later. */
export class FrozenIndex {
  readonly #pages: FrozenPages;
  /** The page that was looked at last: messages that lie side by side have IDs that do, too. */
  #seen: Pick<IndexPage, 'firstId' | 'spots'> | undefined;

  constructor(pages: FrozenPages) {
    this.#pages = pages;
  }

  get pages(): number {
    return this.#pages.size;
  }

  /** Whether this is where the message lies, and it is stored. */
  liesAt(id: MessageId, slab: number, at: number): boolean {
    const spot = this.find(id);
    return spot !== 0 && slabOf(spot) === slab && placeOf(spot) === at;
  }

  find(id: MessageId): Spot {
    let page = this.#seen;
    if (page === undefined || id < page.firstId || id >= page.firstId + PAGE)
      page = this.#seen = this.#pages.get(pageOf(id));
    return page?.spots[slotOf(id)] ?? 0;
  }
}
