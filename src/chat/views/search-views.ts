/*
 * Searches messages by scanning history, highest ID first. There is no search index. A "line" is one item of
 * history, and a `Refusal` is a string that names why the account gets no result. `search-by-time.ts` uses
 * the same matching in another order.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import { SCAN_COMPLETE, budgets } from '../state/budgets.ts';
import type { Shortlist } from '../state/messages/cold-messages.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import { findKnown } from '../state/guests.ts';
import type { Refusal } from '../state/result.ts';
import { countCopy, countEntries } from '../../base/work.ts';
import { containsLink } from '../text/has-link.ts';
import { HAS_FILE, searchableText, type SearchTerms } from '../text/search-terms.ts';
import { messageAround, partsOf } from '../text/whole-message.ts';
import type { Line } from './conversation-types.ts';
import { mergeConversationIds, takeIds, type Span } from './merge-line-ids.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';
import { accessByName } from './room-views.ts';
import { runsOf, type Run } from '../state/time-runs.ts';

export interface SearchQuery {
  readonly terms: SearchTerms;
  /** A conversation, or null for all of the account's. */
  readonly conversation: string | null;
  /** Only lines below this ID. */
  readonly below: number;
  /** Returns true if the scan should stop early and return its cursor. */
  readonly isLate?: () => boolean;
}

export interface SearchPage {
  readonly found: readonly Line[];
  /** The cursor. Everything from this ID up was scanned. `SCAN_COMPLETE` after the last page. */
  readonly below: number;
}

/** Towards the limit of a scan, searching this many visible characters for one word counts as one line. */
const CHARACTERS_PER_LINE = 200;
/** Parsing a text for links is slower, so fewer characters count as one line, and as one unit of work. */
const PARSED_PER_LINE = 20;
const PARSED_PER_UNIT = 4;

/** Finds one page of the messages that match all terms, newest first. */
export function* searchPage(reader: MessageReader, query: SearchQuery): Pausing<SearchPage | Refusal> {
  const { terms, conversation, below } = query;
  const access = conversation === null ? null : accessByName(reader, conversation);
  if (typeof access === 'string') return access;
  const indexes = access === null ? yield* reader.conversations() : [access.conversation.index];

  const descending = yield* linesToSearch(reader, indexes, terms, below);
  const scan = new PageScan(reader, query);
  for (;;) {
    const cursor = yield* scan.step(descending);
    if (cursor !== null) return { found: scan.found, below: cursor };
    while (reader.turn.isOver()) yield;
  }
}

/** Collects one page of matches. The page ends when it is full, or when the scan has cost too much. */
class PageScan {
  readonly found: Line[] = [];
  readonly #reader: MessageReader;
  readonly #query: SearchQuery;
  readonly #matcher: Matcher;

  constructor(reader: MessageReader, query: SearchQuery) {
    this.#reader = reader;
    this.#query = query;
    this.#matcher = new Matcher(reader, query.terms);
  }

  /** Checks the next batch of lines. Returns the cursor if the page ends, or null if the scan goes on. */
  *step(descending: Iterator<MessageId>): Pausing<number | null> {
    const matcher = this.#matcher;
    const { ids, downTo } = yield* nextCandidates(this.#reader, descending, matcher.keyWord);
    // The search may stop only after `searchStep` more lines, so that each request makes progress.
    const stepEnd = matcher.scannedLines + budgets.searchStep;

    for (const id of ids) {
      while (this.#reader.turn.isOver()) yield;
      const text = matcher.textOf(id);
      const hasKeyWord = text !== null && text.includes(matcher.keyWord);
      const line = hasKeyWord ? yield* matcher.match(id, text) : null;

      if (line !== null) {
        // One match more than a page holds shows that there is another page.
        if (this.found.length === budgets.foundLines) return this.#oldestFoundId();
        this.found.push(line);
      }

      if (matcher.scannedLines >= stepEnd && this.#shouldStop()) return id;
    }

    // A batch with few candidates still counts as `searchStep` lines, because many were skipped to find them.
    matcher.scannedLines = Math.max(matcher.scannedLines, stepEnd);
    return downTo === SCAN_COMPLETE || this.#shouldStop() ? downTo : null;
  }

  #oldestFoundId(): number {
    return this.found.at(-1)?.id ?? SCAN_COMPLETE;
  }

  #shouldStop(): boolean {
    const { isLate } = this.#query;
    return this.#matcher.scannedLines >= budgets.scannedLines || isLate?.() === true;
  }
}

/** Merges the IDs of the lines that the search covers in these conversations, newest first. */
function* linesToSearch(
  reader: MessageReader,
  indexes: readonly ConversationIndex[],
  terms: SearchTerms,
  below: number,
): Pausing<Iterator<MessageId>> {
  // A span with dates may need the disk, so all spans are found before the merge. The list may change during
  // a yield, so it is copied.
  const spans = new Map<ConversationIndex, Span>();
  for (const index of indexes.slice()) {
    for (const run of runsOf(reader.state, index)) {
      while (reader.turn.isOver()) yield;
      countEntries(1);
      const span = yield* readWithoutBlocking(reader.state, () =>
        spanToSearch(reader, index, run, terms, below),
      );
      // One span covers those of all runs. The `Matcher` rejects the lines between them by their times.
      if (span !== null)
        spans.set(index, { first: spans.get(index)?.first ?? span.first, below: span.below });
    }
  }

  return yield* mergeConversationIds(reader, indexes, 'before', (it) => spans.get(it) ?? null);
}

/** The lines of one run of a conversation that the reader may read and the query covers; null if none. */
export function spanToSearch(
  reader: MessageReader,
  index: ConversationIndex,
  run: Run,
  { sinceMs, untilMs }: SearchTerms,
  below: number,
): Span | null {
  const access = reader.accessTo(index);
  if (access === null) return null;

  const span = {
    first: Math.max(access.readsFrom, sinceMs === 0 ? run.first : reader.firstSince(index, sinceMs, run)),
    below: Math.min(below, untilMs === Infinity ? run.below : reader.firstSince(index, untilMs, run)),
  };
  return span.first < span.below ? span : null;
}

/** Takes the next lines to check. Those on disk are preselected by one word, and loaded. */
export function* nextCandidates(
  reader: MessageReader,
  descending: Iterator<MessageId>,
  word: string,
): Pausing<Shortlist> {
  const shortlist = yield* reader.shortlist(descending, word);
  if (shortlist !== null) return shortlist;

  // All messages are in memory, so each is checked.
  const ids = takeIds(descending, budgets.searchStep);
  if (ids.length < budgets.searchStep) return { ids, downTo: SCAN_COMPLETE };
  return { ids, downTo: ids.at(-1) ?? SCAN_COMPLETE };
}

/** Checks lines against the words and filters of a search. */
export class Matcher {
  /** How many lines were checked. Long ones count several times, but only if they are visible. */
  scannedLines = 0;
  /** The word that selects the lines to check. It is the longest, which is usually the rarest. */
  readonly keyWord: string;
  readonly #reader: MessageReader;
  /**
   * What a match must contain, the longest word first. A filter for files adds `HAS_FILE`, a marker that the
   * searchable text of every line with a file has.
   */
  readonly #words: readonly string[];
  /** The names after `from:`. If there are any, one of them must be the author's. */
  readonly #from: readonly string[];
  /**
   * The names after `from:` that no known account has. Only these match an author whose account is gone.
   * The user may also have meant the literal text `from:name`, so lines that contain it pass the filter too.
   */
  readonly #unknownNames: readonly string[];
  readonly #needsLink: boolean;
  readonly #period: Pick<SearchTerms, 'sinceMs' | 'untilMs'>;

  constructor(reader: MessageReader, terms: SearchTerms, { hasLink = false } = {}) {
    const { words, from, hasFile } = terms;
    this.#period = terms;
    this.#needsLink = hasLink;
    this.#reader = reader;
    this.#words = [...words.toSorted((a, b) => b.length - a.length), ...(hasFile ? [HAS_FILE] : [])];
    this.keyWord = this.#words[0] ?? '';
    this.#from = from;
    this.#unknownNames = from.filter((name) => findKnown(reader.state, reader.account, name) === undefined);
  }

  /** Returns the searchable text of a line, if the reader may read it. */
  textOf(id: MessageId): string | null {
    this.scannedLines += 1;
    const stored = this.#reader.text(id);
    if (stored === null) return null;
    const text = searchableText(stored);

    const characters = Math.max(text.length, stored.length);
    this.scannedLines += Math.floor(characters / CHARACTERS_PER_LINE);
    countCopy(characters);
    return text;
  }

  /**
   * Returns a line that has the key word, if its message matches. A message with several files is one result,
   * and its words may be in different lines. The result is its first line with the key word, so no cursor
   * between its lines can repeat it.
   */
  *match(id: MessageId, text: string): Pausing<Line | null> {
    // Collect the texts of the whole message. If an earlier line has the key word, that line is the result.
    const texts = [text];
    const others = yield* this.#otherLines(id, text);
    yield* this.#reader.load(others);
    for (const other of others) {
      while (this.#reader.turn.isOver()) yield;
      const otherText = this.textOf(other) ?? '';
      if (other < id && otherText.includes(this.keyWord)) return null;
      texts.push(otherText);
    }

    // Check the other words. The first one is the key word.
    const whole = texts.join('\n');
    const has = (word: string): boolean => {
      this.scannedLines += whole.length / CHARACTERS_PER_LINE;
      countCopy(whole.length);
      return whole.includes(word);
    };
    if (!this.#words.slice(1).every(has)) return null;
    if (this.#needsLink && !(yield* this.#hasLink([id, ...others]))) return null;

    const line = yield* readWithoutBlocking(this.#reader.state, () => this.#reader.line(id));
    if (line === null) return null;
    if (line.wallTimeMs < this.#period.sinceMs || line.wallTimeMs >= this.#period.untilMs) return null;

    // Check the filter `from:`.
    const names = line.isAuthorGone ? this.#unknownNames : this.#from;
    const isFromSender = this.#from.length === 0 || names.includes(line.from.toLowerCase());
    if (isFromSender) return line;

    const hasFilterAsText = this.#unknownNames.some((name) => has(`from:${name}`));
    return hasFilterAsText ? line : null;
  }

  /** Whether one of these lines has a link that the reader may read. */
  *#hasLink(ids: readonly MessageId[]): Pausing<boolean> {
    const reader = this.#reader;
    for (const id of ids) {
      while (reader.turn.isOver()) yield;
      const text = (yield* readWithoutBlocking(reader.state, () => reader.text(id))) ?? '';

      this.scannedLines += text.length / PARSED_PER_LINE;
      countEntries(text.length / PARSED_PER_UNIT);
      if (containsLink(text)) return true;
    }
    return false;
  }

  /** The IDs of the readable lines with the other files of this line's message. */
  *#otherLines(id: MessageId, text: string): Pausing<readonly MessageId[]> {
    const reader = this.#reader;
    // A line without a file is a whole message, unless an edit has removed its file.
    if (!text.includes(HAS_FILE) && reader.head(id)?.kind !== 'edited') return [];

    // A message's lines have consecutive IDs, and all but the first are `continued`. `messageAround` finds
    // them by calling `partAt` for the neighboring IDs. It needs no texts.
    const partAt = (at: number) => {
      const head = reader.head(messageId(at));
      const isContinued = ((head?.flags ?? 0) & FLAG.continued) !== 0;
      return head && { id: messageId(at), kind: head.kind, text: '', isContinued };
    };

    return yield* readWithoutBlocking(reader.state, () => {
      const part = partAt(id);
      if (part === undefined) return [];

      const parts = partsOf(messageAround(part, partAt));
      return parts.flatMap((it) => (it.id === id ? [] : it.id));
    });
  }
}
