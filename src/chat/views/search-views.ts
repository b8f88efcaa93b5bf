/*
 * Searches messages, by descending ID (`search`) or by descending time (`find`).
 *
 * Messages are stored in blocks called slabs, and each slab knows the range of its IDs and times. A search
 * takes the slab with the newest line first, and has the `Matcher` check its candidates. Ranges overlap, so
 * a later slab may still hold a newer match. The "frontier" is the highest ID or time that the remaining
 * slabs can match. Only the matches above it are certain to be the newest.
 *
 * A page ends when it is full, or when the slabs that it has scanned exceed a budget. That depends on their
 * sizes, so the cursor reveals nothing about hidden texts. A line's time and ID never change, so no page
 * skips or repeats a match, whatever is written, imported or removed between two pages.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import type { MessageId } from '../ids.ts';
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
import { SearchScope } from './search-scope.ts';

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
 * The lines of a message with files are at most this far apart, in IDs and in milliseconds. The scan may find
 * one of them while the `Matcher` returns another, so the bounds in this file have this margin.
 */
const SPREAD = MAX_CARRIED_FILES;
/** Scanning a slab costs more than reading this many lines. */
const LINES_PER_SLAB = 4;
/** A page that ends early tries this many lines as its cursor. */
const MAX_CURSOR_TRIES = 16;

/** Lines are ordered by this key, and then by their IDs. */
type KeyOf = (line: TimePosition) => number;
const BY_ID: KeyOf = ({ id }) => id;
const BY_TIME: KeyOf = ({ wallTimeMs }) => wallTimeMs;

/** Finds one page of the messages that match all terms, highest ID first. */
export function* searchPage(reader: MessageReader, query: SearchQuery): Pausing<SearchPage | Refusal> {
  const before = { wallTimeMs: 0, id: query.below };
  const page = yield* new Scan(reader, { ...query, hasLink: false, before }, BY_ID).page();
  return typeof page === 'string' ? page : { found: page.found, below: page.next?.id ?? SCAN_COMPLETE };
}

/** Finds one page of the messages that match all terms, newest first. */
export function* searchByTime(
  reader: MessageReader,
  query: TimeSearchQuery,
): Pausing<TimeSearchPage | Refusal> {
  return yield* new Scan(reader, query, BY_TIME).page();
}

/** A slab or a candidate in a heap. */
interface Ranked<Value> {
  /** Its highest ID or time, negated so that the min-heap returns the newest first. */
  readonly key: number;
  /** No line of the messages that it may match has a higher ID or time. */
  readonly ceiling: number;
  readonly value: Value;
}

/** Collects one page of matches. */
class Scan {
  readonly #reader: MessageReader;
  readonly #query: TimeSearchQuery;
  readonly #keyOf: KeyOf;
  readonly #matcher: Matcher;
  /** The newest matches so far, newest first. One more than a page holds shows that there is another page. */
  readonly #matches: Line[] = [];
  /** A line from each of the last slabs that were searched. A page that ends early may use one. */
  readonly #possibleCursors: MessageId[] = [];

  constructor(reader: MessageReader, query: TimeSearchQuery, keyOf: KeyOf) {
    this.#reader = reader;
    this.#query = query;
    this.#keyOf = keyOf;
    this.#matcher = new Matcher(reader, query.terms, query);
  }

  *page(): Pausing<TimeSearchPage | Refusal> {
    const { conversation } = this.#query;
    const access = conversation === null ? null : accessByName(this.#reader, conversation);
    if (typeof access === 'string') return access;

    const only = access?.conversation.index ?? null;
    const scope = yield* SearchScope.of(this.#reader, only);
    const isCovered = (it: Candidate): boolean =>
      (only === null || it.conversation === only) && this.#mayCover(it, it);
    const search = yield* this.#reader.searchSlabs(this.#matcher.clues(only), isCovered);
    const slabs = yield* this.#newestFirst(search);

    // A few lines are quicker to check one by one.
    const hasFewLines = scope.lineCount <= Math.min(LINES_PER_SLAB * slabs.length, budgets.directLines);
    if (hasFewLines) {
      for (const ids of scope.batches()) yield* this.#checkLines(ids);
    } else {
      const earlyPage = yield* this.#checkSlabs(scope, search, slabs);
      if (earlyPage !== null) return earlyPage;
    }

    const found = this.#matches.slice(0, budgets.foundLines);
    const hasMore = found.length < this.#matches.length;
    return { found, next: hasMore ? (found.at(-1) ?? null) : null };
  }

  /** A heap of the slabs that the query's cursor and dates cover. */
  *#newestFirst(search: SlabSearch): Pausing<Ranked<SearchedSlab>[]> {
    const { turn } = this.#reader;
    const slabs = [];
    for (const slab of search.slabs()) {
      while (turn.isOver()) yield;
      countEntries(1);
      const { lowest, highest } = slab.range;
      if (this.#mayCover(lowest, highest)) slabs.push(this.#ranked(slab, highest));
    }

    yield* buildHeap(slabs, turn);
    return slabs;
  }

  #ranked<Value>(value: Value, newest: TimePosition): Ranked<Value> {
    const key = this.#keyOf(newest);
    return { key: -key, ceiling: key + SPREAD, value };
  }

  /** Whether the query may cover a message that has a line within these IDs and times. */
  #mayCover(lowest: TimePosition, highest: TimePosition): boolean {
    const { terms, before } = this.#query;
    const isInPeriod =
      highest.wallTimeMs + SPREAD >= terms.sinceMs && lowest.wallTimeMs - SPREAD < terms.untilMs;
    return isInPeriod && (before === null || this.#keyOf(lowest) - SPREAD <= this.#keyOf(before));
  }

  /** Fills `#matches` until the page is full or no slab is left. Returns a page only if it stops earlier. */
  *#checkSlabs(
    scope: SearchScope,
    search: SlabSearch,
    slabs: Ranked<SearchedSlab>[],
  ): Pausing<TimeSearchPage | null> {
    let cost = 0;
    for (let top = takeLowest(slabs); top !== undefined; top = takeLowest(slabs)) {
      while (this.#reader.turn.isOver()) yield;
      const { ceiling: frontier, value: slab } = top;
      if (this.#isFullAbove(frontier)) break;

      const page = this.#shouldStop(cost) ? yield* this.#pageAbove(frontier) : null;
      if (page !== null) return page;

      const line = yield* scope.lineIn(slab);
      if (line === 'none') continue;
      if (line !== 'unknown') this.#possibleCursors.push(line);
      if (this.#possibleCursors.length > MAX_CURSOR_TRIES) this.#possibleCursors.shift();

      yield* this.#checkCandidates(yield* search.candidatesIn(slab));
      // Slabs that span the cursor's time are not charged. An import leaves many, and each page rescans them.
      if (this.#isBeforeCursor(slab.range.highest)) cost += slab.cost;
    }
    return null;
  }

  #shouldStop(cost: number): boolean {
    const { isLate, delaysNext } = this.#query;
    const budget = delaysNext?.() === true ? budgets.hurriedBytes : budgets.searchedBytes;
    return cost >= budget || isLate?.() === true;
  }

  /** Checks a slab's candidates, newest first, until the rest are too old for this page. */
  *#checkCandidates(candidates: readonly Candidate[]): Pausing<void> {
    const { turn } = this.#reader;
    const heap: Ranked<MessageId>[] = [];
    for (const candidate of candidates) {
      while (turn.isOver()) yield;
      countEntries(1);
      heap.push(this.#ranked(candidate.id, candidate));
    }
    yield* buildHeap(heap, turn);

    while (heap[0] !== undefined && !this.#isFullAbove(heap[0].ceiling)) {
      // A batch is about as large as the page's remaining space, because each line may cost a read.
      const space = budgets.foundLines + SPREAD - this.#matches.length;
      const length = Math.min(space, heap.length, budgets.batchLines);
      yield* this.#checkLines(Array.from({ length }, () => takeLowest(heap)?.value ?? []).flat());
    }
  }

  *#checkLines(ids: readonly MessageId[]): Pausing<void> {
    const reader = this.#reader;
    while (reader.turn.isOver()) yield;
    yield* reader.load(ids);

    for (const id of ids) {
      while (reader.turn.isOver()) yield;
      const line = yield* this.#matcher.match(id);
      if (line !== null) this.#add(line);
    }
  }

  /** Inserts a match in order, and keeps only one more than a page. */
  #add(line: Line): void {
    const matches = this.#matches;
    if (!this.#isBeforeCursor(line)) return;

    const place = matches.findLastIndex((it) => this.#isOlder(line, it)) + 1;
    countEntries(matches.length - place);
    if (matches[place]?.id === line.id) return;
    matches.splice(place, 0, line);
    matches.splice(budgets.foundLines + 1);
  }

  #isOlder(a: TimePosition, b: TimePosition): boolean {
    return this.#keyOf === BY_ID ? a.id < b.id : isOlder(a, b);
  }

  #isBeforeCursor(line: TimePosition): boolean {
    return this.#query.before === null || this.#isOlder(line, this.#query.before);
  }

  /** Whether more than a page of matches is newer than this ID or time. */
  #isFullAbove(key: number): boolean {
    const extra = this.#matches[budgets.foundLines];
    return extra !== undefined && this.#keyOf(extra) > key;
  }

  /**
   * Ends the page early, with the matches above the frontier. A cursor reveals its line's time, so it must be
   * a line that the user may read. Returns null if there is no such line yet, and the scan then continues.
   */
  *#pageAbove(frontier: number): Pausing<TimeSearchPage | null> {
    const reader = this.#reader;
    const isAboveFrontier = (line: Line): boolean => this.#keyOf(line) > frontier;
    const found = this.#matches.filter(isAboveFrontier);

    // The oldest such line makes the best cursor, because the next page then repeats the least work.
    let next = found.at(-1) ?? null;
    for (const id of this.#possibleCursors) {
      while (reader.turn.isOver()) yield;
      const line = yield* readWithoutBlocking(reader.state, () => reader.line(id));
      const isPossible = line !== null && isAboveFrontier(line) && this.#isBeforeCursor(line);
      if (isPossible && (next === null || this.#isOlder(line, next))) next = line;
    }
    return next && { found, next };
  }
}
