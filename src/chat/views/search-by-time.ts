/*
 * Searches messages in the order of their times, newest first, for the query `find`.
 *
 * It works in rounds. Each takes the next lines from `NewestLines`, and checks them in the order of their
 * IDs, in which the history file is fastest. A match is "settled" once every newer line has been checked, and
 * only settled matches are returned.
 *
 * The cursor is a time and an ID, and the next page has the matches before it. A line's time and ID never
 * change, so no page skips or repeats a match, whatever is written, imported or removed between them.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import { SCAN_COMPLETE, budgets } from '../state/budgets.ts';
import type { Refusal } from '../state/result.ts';
import { isOlder, type TimePosition } from '../text/time-position.ts';
import type { Line } from './conversation-types.ts';
import { mergeConversationIds, type Span } from './merge-line-ids.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';
import { NewestLines, type Round } from './newest-lines.ts';
import { accessByName } from './room-views.ts';
import { Matcher, nextCandidates, spanToSearch, type SearchQuery } from './search-views.ts';
import { runsOf, type Run } from '../state/time-runs.ts';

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

/** The first round has the lines of this many pages, so that it usually settles a page for a common word. */
const FIRST_ROUND_PAGES = 4;
/** Rounds double, until this many of them use up the budget of a page. */
const ROUNDS_PER_BUDGET = 4;
/** Long texts can make a round cost far more than its lines. It ends at this multiple of the budget. */
const MAX_OVERRUN = 2;
/** A round's lines lie on more pages of the history file than consecutive ones, so batches are smaller. */
const BATCHES_PER_SHORTLIST = 4;

/** Finds one page of the messages that match all terms, newest first. */
export function* searchByTime(
  reader: MessageReader,
  query: TimeSearchQuery,
): Pausing<TimeSearchPage | Refusal> {
  const access = query.conversation === null ? null : accessByName(reader, query.conversation);
  if (typeof access === 'string') return access;
  const indexes = access === null ? yield* reader.conversations() : [access.conversation.index];

  // The list may change during a yield, so it is copied.
  const spans: (readonly [ConversationIndex, Span])[] = [];
  for (const index of indexes.slice()) {
    for (const run of runsOf(reader.state, index)) {
      while (reader.turn.isOver()) yield;
      countEntries(1);
      const below = yield* readWithoutBlocking(reader.state, () =>
        dividingId(reader, index, run, query.before),
      );
      const span = yield* readWithoutBlocking(reader.state, () =>
        spanToSearch(reader, index, run, query.terms, below),
      );
      if (span !== null) spans.push([index, span]);
    }
  }

  return yield* new TimeScan(reader, query).page(yield* NewestLines.within(reader, spans));
}

/** The ID that divides a run at a position. The lines below it are those before the position. */
function dividingId(
  reader: MessageReader,
  index: ConversationIndex,
  run: Run,
  position: TimePosition | null,
): number {
  if (position === null) return Infinity;
  const isLastRun = run.below === Infinity;
  if (isLastRun && reader.state.conversations.lines.latestMs(index) < position.wallTimeMs) return Infinity;

  // Times strictly increase within a run, so only this line can have the position's time.
  // If it has, the lower ID comes first.
  const id = reader.firstSince(index, position.wallTimeMs, run);
  const isBefore = id < position.id && reader.timeOf(messageId(id)) === position.wallTimeMs;
  return isBefore ? id + 1 : id;
}

/** The IDs of a round, descending. They are merged in steps, because a round may have many conversations. */
function* idsIn(reader: MessageReader, spans: Round['spans']): Pausing<readonly MessageId[]> {
  const spanOf = (index: ConversationIndex): Span | null => spans.get(index) ?? null;
  const ids: MessageId[] = [];
  for (const id of yield* mergeConversationIds(reader, [...spans.keys()], 'before', spanOf)) {
    while (reader.turn.isOver()) yield;
    countEntries(1);
    ids.push(id);
  }
  return ids;
}

/** Collects one page of matches. The page ends when it is full, or when the scan has cost too much. */
class TimeScan {
  readonly #reader: MessageReader;
  readonly #query: TimeSearchQuery;
  readonly #matcher: Matcher;
  /** The newest matches so far, newest first. One more than a page holds shows that there is another page. */
  readonly #matches: Line[] = [];
  /** The page if the scan stopped now. Null until it has got past a line that the reader sees. */
  #partialPage: TimeSearchPage | null = null;

  constructor(reader: MessageReader, query: TimeSearchQuery) {
    this.#reader = reader;
    this.#query = query;
    this.#matcher = new Matcher(reader, query.terms, { hasLink: query.hasLink });
  }

  *page(lines: NewestLines): Pausing<TimeSearchPage> {
    const maxRoundLines = Math.ceil(budgets.scannedLines / ROUNDS_PER_BUDGET);

    for (let roundLines = FIRST_ROUND_PAGES * budgets.foundLines; ; roundLines *= 2) {
      const { spans, reached } = yield* lines.take(Math.min(roundLines, maxRoundLines));
      const cutShort = yield* this.#check(spans);
      if (cutShort !== null) return cutShort;

      // The "frontier" is the newest line that is not checked yet, so the matches above it are settled. The
      // page is complete if they overfill it, or if no lines are left.
      const { frontier } = lines;
      const settled = this.#matches.filter((it) => frontier === null || isOlder(frontier, it));
      const found = settled.slice(0, budgets.foundLines);
      if (settled.length > found.length) return { found, next: found.at(-1) ?? null };
      if (frontier === null) return { found, next: null };

      // The frontier may be a hidden line, so the cursor is the oldest visible line that is known above it.
      const oldestVisible = reached ?? this.#partialPage?.next ?? null;
      const next = older(found.at(-1) ?? null, oldestVisible);
      if (next !== null) this.#partialPage = { found, next };

      const page = this.#pageIfSpent(budgets.scannedLines);
      if (page !== null) return page;
    }
  }

  /** Checks the lines of a round. If it has to give up, it returns the page of the earlier rounds. */
  *#check(spans: Round['spans']): Pausing<TimeSearchPage | null> {
    const reader = this.#reader;
    const matcher = this.#matcher;
    const roundIds = yield* idsIn(reader, spans);
    const batchLines = Math.ceil(budgets.shortlistLines / BATCHES_PER_SHORTLIST);
    /** The conversations whose remaining lines are too old for this page. */
    const passed = new Set<ConversationIndex>();

    for (let at = 0; at < roundIds.length;) {
      while (reader.turn.isOver()) yield;

      // The candidates may cover only a part of the batch, which ends with `downTo`.
      const batch = roundIds.slice(at, at + batchLines);
      const { ids, downTo } = yield* nextCandidates(reader, batch.values(), matcher.keyWord);
      at += downTo === SCAN_COMPLETE ? batch.length : batch.indexOf(messageId(downTo)) + 1;

      // The budget and the deadline are checked once in each step of `searchStep` lines.
      let stepEnd = matcher.scannedLines + budgets.searchStep;

      for (const id of ids) {
        while (reader.turn.isOver()) yield;
        if (this.#isTooOld(id, passed)) {
          // Once all of the round's conversations are too old, it has nothing more to add.
          if (passed.size === spans.size) return null;
          continue;
        }

        const text = matcher.textOf(id);
        const line = text?.includes(matcher.keyWord) ? yield* matcher.match(id, text) : null;
        if (line !== null) this.#add(line);

        if (matcher.scannedLines < stepEnd) continue;
        const page = this.#pageIfSpent(MAX_OVERRUN * budgets.scannedLines);
        if (page !== null) return page;
        stepEnd = matcher.scannedLines + budgets.searchStep;
      }

      // A batch with few candidates still counts as a step, because many lines were skipped to find them.
      if (ids.length < budgets.searchStep) matcher.scannedLines = Math.max(matcher.scannedLines, stepEnd);
      if (at === roundIds.length) break;

      const page = this.#pageIfSpent(MAX_OVERRUN * budgets.scannedLines);
      if (page !== null) return page;
    }
    return null;
  }

  /**
   * Whether more than a page of newer matches is known. The round's remaining lines of this conversation are
   * older still, so it is added to `passed`.
   */
  #isTooOld(id: MessageId, passed: Set<ConversationIndex>): boolean {
    const oldestKept = this.#matches[budgets.foundLines];
    const conversation = oldestKept && this.#reader.head(id)?.conversation;
    if (oldestKept === undefined || conversation === undefined) return false;
    if (passed.has(conversation)) return true;

    const isTooOld = isOlder({ wallTimeMs: this.#reader.timeOf(id) ?? 0, id }, oldestKept);
    if (isTooOld) passed.add(conversation);
    return isTooOld;
  }

  /** Inserts a match in order, and keeps only one more than a page. */
  #add(line: Line): void {
    const place = this.#matches.findLastIndex((it) => isOlder(line, it)) + 1;
    countEntries(this.#matches.length - place);
    this.#matches.splice(place, 0, line);
    this.#matches.splice(budgets.foundLines + 1);
  }

  /**
   * Returns the partial page once this many lines are checked or the query is late. A scan that has met only
   * hidden lines has none, and continues, because any cursor would reveal the time of one of them.
   */
  #pageIfSpent(maxLines: number): TimeSearchPage | null {
    const isSpent = this.#matcher.scannedLines >= maxLines || this.#query.isLate?.() === true;
    return isSpent ? this.#partialPage : null;
  }
}

/** The older of two positions, of which either may be missing. */
function older(a: TimePosition | null, b: TimePosition | null): TimePosition | null {
  if (a === null || b === null) return a ?? b;
  return isOlder(b, a) ? b : a;
}
