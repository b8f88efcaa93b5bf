/*
 * Searches messages, by descending ID (`search`) or by descending time (`find`).
 *
 * Messages are stored in blocks called slabs, and each slab knows the range of its IDs and times. A search
 * takes the slabs in the order of their newest lines. It asks each for its candidates, and has the `Matcher`
 * check those. The "frontier" is the newest line of the slabs that are left. A match above it is "settled",
 * and only settled matches are returned.
 *
 * A page ends when it is full, or when its slabs have cost too much. That cost does not depend on what any
 * text says, so neither does the cursor. A line's time and ID never change, so no page skips or repeats a
 * match, whatever is written, imported or removed between them.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { NO_MESSAGE, type ConversationIndex, type MessageId, type MessageIdOrNone } from '../ids.ts';
import { SCAN_COMPLETE, budgets } from '../state/budgets.ts';
import { buildHeap, takeLowest } from '../state/containers/min-heap.ts';
import type { Candidate } from '../state/messages/search-texts.ts';
import type { SearchedSlab, SlabSearch } from '../state/messages/slab-search.ts';
import type { Refusal } from '../state/result.ts';
import { MAX_CARRIED_FILES } from '../text/file-address.ts';
import type { SearchTerms } from '../text/search-terms.ts';
import { isOlder, type TimePosition } from '../text/time-position.ts';
import type { Line } from './conversation-types.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';
import { accessByName } from './room-views.ts';
import { Matcher } from './search-matcher.ts';

export interface SearchQuery {
  readonly terms: SearchTerms;
  /** A conversation, or null for all of the account's. */
  readonly conversation: string | null;
  /** Only lines below this ID. */
  readonly below: number;
  /** Returns true if the scan should stop early and return its cursor. */
  readonly isLate?: () => boolean;
  /** Returns true if another request waits for this one, such as a message that was sent meanwhile. */
  readonly delaysNext?: (() => boolean) | undefined;
}

export interface SearchPage {
  readonly found: readonly Line[];
  /** The cursor. Everything from this ID up was scanned. `SCAN_COMPLETE` after the last page. */
  readonly below: number;
}

export interface TimeSearchQuery extends Omit<SearchQuery, 'below'> {
  /** Whether a message must have a link. */
  readonly hasLink: boolean;
  /** Only lines before this position; null for all. */
  readonly before: TimePosition | null;
}

export interface TimeSearchPage {
  readonly found: readonly Line[];
  /** The `before` of the next page; null after the last one. */
  readonly next: TimePosition | null;
}

/**
 * The lines of a message with files are at most this far apart, in IDs and in milliseconds. A candidate may
 * be one of them, and the result another.
 */
const SPREAD = MAX_CARRIED_FILES;
/** For one slab, at most this many conversations are asked whether they have a line in it. */
const MAX_ASKED = 8;
/** A page that ends early tries this many lines as its cursor. */
const MAX_CURSOR_TRIES = 16;

/** The two orders. By ID, all lines count as written at one time, so that their IDs decide. */
const ORDERS = {
  id: {
    keyOf: ({ id }: TimePosition): number => id,
    positionOf: ({ id }: TimePosition): TimePosition => ({ wallTimeMs: 0, id }),
  },
  time: {
    keyOf: ({ wallTimeMs }: TimePosition): number => wallTimeMs,
    positionOf: (line: TimePosition): TimePosition => line,
  },
};
type Order = (typeof ORDERS)[keyof typeof ORDERS];

/** Finds one page of the messages that match all terms, highest ID first. */
export function* searchPage(reader: MessageReader, query: SearchQuery): Pausing<SearchPage | Refusal> {
  const before = { wallTimeMs: 0, id: query.below };
  const page = yield* scan(reader, { ...query, hasLink: false, before }, ORDERS.id);
  return typeof page === 'string' ? page : { found: page.found, below: page.next?.id ?? SCAN_COMPLETE };
}

/** Finds one page of the messages that match all terms, newest first. */
export const searchByTime = (
  reader: MessageReader,
  query: TimeSearchQuery,
): Pausing<TimeSearchPage | Refusal> => scan(reader, query, ORDERS.time);

function* scan(
  reader: MessageReader,
  query: TimeSearchQuery,
  order: Order,
): Pausing<TimeSearchPage | Refusal> {
  const access = query.conversation === null ? null : accessByName(reader, query.conversation);
  if (typeof access === 'string') return access;

  // The list may change during a yield, so it is copied.
  const only = access?.conversation.index ?? null;
  const conversations = only === null ? (yield* reader.conversations()).slice() : [only];
  return yield* new Scan(reader, query, order, { conversations, only }).page();
}

interface Scope {
  readonly conversations: readonly ConversationIndex[];
  /** The conversation that the query names, if any. */
  readonly only: ConversationIndex | null;
}

/** Collects one page of matches. */
class Scan {
  readonly #reader: MessageReader;
  readonly #query: TimeSearchQuery;
  readonly #order: Order;
  readonly #conversations: readonly ConversationIndex[];
  readonly #only: ConversationIndex | null;
  readonly #matcher: Matcher;
  /** The newest matches so far, newest first. One more than a page holds shows that there is another page. */
  readonly #matches: Line[] = [];
  /** A line from each of the last slabs that were searched. One of them can become the cursor. */
  readonly #passedLines: MessageId[] = [];
  /** The position in `#conversations` of the one to ask next. */
  #asked = 0;

  constructor(reader: MessageReader, query: TimeSearchQuery, order: Order, { conversations, only }: Scope) {
    this.#reader = reader;
    this.#query = query;
    this.#order = order;
    this.#conversations = conversations;
    this.#matcher = new Matcher(reader, query.terms, query);
    this.#only = only;
  }

  *page(): Pausing<TimeSearchPage> {
    const { turn } = this.#reader;
    const isCovered = (it: Candidate): boolean =>
      (this.#only === null || it.conversation === this.#only) && this.#mayCover(it, it);
    const search = yield* this.#reader.searchSlabs(this.#matcher.clues(this.#only), isCovered);
    const slabs = yield* this.#newestFirst(search);

    let cost = 0;
    for (let top = takeLowest(slabs); top !== undefined; top = takeLowest(slabs)) {
      while (turn.isOver()) yield;
      const frontier = SPREAD - top.next;
      if (this.#isFullAbove(frontier)) break;

      const page = this.#shouldStop(cost) ? yield* this.#pageAbove(frontier) : null;
      if (page !== null) return page;

      if (!(yield* this.#mayHaveLinesIn(top.slab.range))) continue;
      yield* this.#check(yield* search.candidatesIn(top.slab));
      cost += top.slab.cost;
    }

    const found = this.#matches.slice(0, budgets.foundLines);
    return { found, next: found.length < this.#matches.length ? (found.at(-1) ?? null) : null };
  }

  #shouldStop(cost: number): boolean {
    const { isLate, delaysNext } = this.#query;
    const budget = delaysNext?.() === true ? budgets.hurriedBytes : budgets.searchedBytes;
    return cost >= budget || isLate?.() === true;
  }

  /** A heap of the slabs that the query's cursor and dates cover. */
  *#newestFirst(search: SlabSearch): Pausing<{ readonly next: number; readonly slab: SearchedSlab }[]> {
    const { turn } = this.#reader;
    const slabs = [];
    for (const slab of search.slabs()) {
      while (turn.isOver()) yield;
      countEntries(1);
      const { lowest, highest } = slab.range;
      if (this.#mayCover(lowest, highest)) slabs.push({ next: -this.#order.keyOf(highest), slab });
    }

    yield* buildHeap(slabs, turn);
    return slabs;
  }

  /** Whether the query may cover a message that has a line within these IDs and times. */
  #mayCover(lowest: TimePosition, highest: TimePosition): boolean {
    const { terms, before } = this.#query;
    const { keyOf } = this.#order;
    const isInPeriod =
      highest.wallTimeMs + SPREAD >= terms.sinceMs && lowest.wallTimeMs - SPREAD < terms.untilMs;
    return isInPeriod && (before === null || keyOf(lowest) - SPREAD <= keyOf(before));
  }

  /** False if none of the searched conversations has a readable line with an ID in this range. */
  *#mayHaveLinesIn(range: SearchedSlab['range']): Pausing<boolean> {
    const { length } = this.#conversations;

    // The conversation that had a line in the last slab is asked first, because it usually has one here too.
    for (let tries = Math.min(length, MAX_ASKED); tries > 0; tries -= 1) {
      while (this.#reader.turn.isOver()) yield;
      const id = this.#lastLineIn(range, this.#conversations[this.#asked]);
      if (id !== NO_MESSAGE) {
        if (this.#passedLines.push(id) > MAX_CURSOR_TRIES) this.#passedLines.shift();
        return true;
      }
      this.#asked = (this.#asked + 1) % length;
    }
    return length > MAX_ASKED;
  }

  #lastLineIn(
    { lowest, highest }: SearchedSlab['range'],
    conversation: ConversationIndex | undefined,
  ): MessageIdOrNone {
    countEntries(1);
    const access = conversation === undefined ? null : this.#reader.accessTo(conversation);
    if (access === null) return NO_MESSAGE;

    const [id] = this.#reader.state.conversations.lines
      .of(access.conversation.index)
      .before(highest.id + 1, 1);
    return id !== undefined && id >= Math.max(lowest.id, access.readsFrom) ? id : NO_MESSAGE;
  }

  /** Checks a slab's candidates, newest first, until the rest are too old for this page. */
  *#check(ofSlab: readonly Candidate[]): Pausing<void> {
    const reader = this.#reader;
    const candidates: { readonly next: number; readonly candidate: Candidate }[] = [];
    for (const candidate of ofSlab) {
      while (reader.turn.isOver()) yield;
      countEntries(1);
      candidates.push({ next: -this.#order.keyOf(candidate), candidate });
    }
    yield* buildHeap(candidates, reader.turn);

    while (candidates[0] !== undefined && !this.#isFullAbove(SPREAD - candidates[0].next)) {
      // A batch is about as large as the page's remaining space, because each line may cost a read.
      const space = budgets.foundLines + SPREAD - this.#matches.length;
      const size = Math.min(space, candidates.length, budgets.batchLines);
      const batch = Array.from({ length: size }, () => takeLowest(candidates)?.candidate ?? []).flat();
      yield* reader.load(batch.map(({ id }) => id));

      for (const { id, conversation } of batch) {
        while (reader.turn.isOver()) yield;
        const line = yield* this.#matcher.match(id);
        // A message that waits for its recipient is still stored after it has left the history.
        if (line !== null && reader.state.conversations.lines.of(conversation).has(line.id)) this.#add(line);
      }
    }
  }

  /** Inserts a match in order, and keeps only one more than a page. */
  #add(line: Line): void {
    const matches = this.#matches;
    if (!this.#isBeforeCursor(line)) return;
    countEntries(1 + matches.length / SPREAD);

    const place = matches.findLastIndex((it) => this.#isOlder(line, it)) + 1;
    if (matches[place]?.id === line.id) return;
    matches.splice(place, 0, line);
    matches.splice(budgets.foundLines + 1);
  }

  #isOlder(a: TimePosition, b: TimePosition): boolean {
    return isOlder(this.#order.positionOf(a), this.#order.positionOf(b));
  }

  #isBeforeCursor(line: TimePosition): boolean {
    return this.#query.before === null || this.#isOlder(line, this.#query.before);
  }

  /** Whether more than a page of matches is newer than this ID or time. */
  #isFullAbove(key: number): boolean {
    const extra = this.#matches[budgets.foundLines];
    return extra !== undefined && this.#order.keyOf(extra) > key;
  }

  /**
   * The page if the scan stops at this frontier. The cursor must be a line that the reader sees, because it
   * shows that line's time. So this is null, and the scan goes on, while it has met only hidden lines.
   */
  *#pageAbove(frontier: number): Pausing<TimeSearchPage | null> {
    const reader = this.#reader;
    const isSettled = (line: Line): boolean => this.#order.keyOf(line) > frontier;
    const found = this.#matches.filter(isSettled);

    let next = found.at(-1) ?? null;
    for (const id of this.#passedLines) {
      while (reader.turn.isOver()) yield;
      const line = yield* readWithoutBlocking(reader.state, () => reader.line(id));
      const isPossible = line !== null && isSettled(line) && this.#isBeforeCursor(line);
      if (isPossible && (next === null || this.#isOlder(line, next))) next = line;
    }
    return next && { found, next };
  }
}
