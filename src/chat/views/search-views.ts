/*
 * Searches messages by scanning history, newest first. There is no search index. A "line" is one item of
 * history, and a `Refusal` is a string that names why the account gets no result.
 */

import type { Pause } from '../../base/cold-store.ts';
import type { ConversationIndex, MessageId } from '../ids.ts';
import { budgets } from '../state/budgets.ts';
import type { Shortlist } from '../state/messages/cold-messages.ts';
import { findAccount } from '../state/people.ts';
import type { Refusal } from '../state/result.ts';
import { countCopy } from '../../base/work.ts';
import { parseFileText } from '../text/file-address.ts';
import { foldForSearch, searchableText, type SearchTerms } from '../text/search-terms.ts';
import type { Line } from './conversation-types.ts';
import { mergeConversationIds, takeIds, type Span } from './merge-line-ids.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';
import { accessByName } from './room-views.ts';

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
  /** The cursor. Everything from this ID up was scanned. 0 if the search is complete. */
  readonly below: number;
}

/** Towards the limit of a scan, searching this many visible characters for one word counts as one line. */
const CHARACTERS_PER_LINE = 200;

/** Finds one page of the messages that match all terms, newest first. */
export function* searchPage(
  reader: MessageReader,
  { terms, conversation, below, isLate }: SearchQuery,
): Generator<Pause, SearchPage | Refusal> {
  const access = conversation === null ? null : accessByName(reader, conversation);
  if (typeof access === 'string') return access;
  const indexes =
    access === null ? reader.state.conversations.of(reader.account) : [access.conversation.index];
  const spans = new Map<ConversationIndex, Span | null>();
  // The list may change during a yield, so it is copied.
  for (const index of indexes.slice()) {
    while (reader.turn.isOver()) yield;
    spans.set(
      index,
      yield* readWithoutBlocking(reader.state, () => spanToSearch(reader, index, terms, below)),
    );
  }
  const descending = yield* mergeConversationIds(reader, indexes, 'before', (it) => spans.get(it) ?? null);
  const matcher = new Matcher(reader, terms);
  const found: Line[] = [];
  const shouldStop = (): boolean => matcher.scannedLines >= budgets.scannedLines || isLate?.() === true;
  for (;;) {
    const { ids, downTo } = yield* nextCandidates(reader, descending, terms);
    const stepEnd = matcher.scannedLines + budgets.searchStep;
    for (const id of ids) {
      while (reader.turn.isOver()) yield;
      const line = matcher.match(id);
      // One match more than a page holds shows that there is another page.
      if (line !== null && found.length === budgets.foundLines)
        return { found, below: found.at(-1)?.id ?? 0 };
      if (line !== null) found.push(line);
      if (matcher.scannedLines >= stepEnd && shouldStop()) return { found, below: id };
    }
    // A short list of candidates counts as a whole step, because many lines were skipped for it.
    matcher.scannedLines = Math.max(matcher.scannedLines, stepEnd);
    if (downTo === 0 || shouldStop()) return { found, below: downTo };
    while (reader.turn.isOver()) yield;
  }
}

/** The lines of a conversation that the reader may read and the query covers. Null if there are none. */
function spanToSearch(
  reader: MessageReader,
  index: ConversationIndex,
  { sinceMs, untilMs }: SearchTerms,
  below: number,
): Span | null {
  const access = reader.accessTo(index);
  if (access === null) return null;
  return {
    first: Math.max(access.readsFrom, sinceMs === 0 ? 0 : reader.firstSince(index, sinceMs)),
    below: Math.min(below, untilMs === Infinity ? Infinity : reader.firstSince(index, untilMs)),
  };
}

/** Takes the next lines to check. Those on disk are preselected by one word, and loaded. */
function* nextCandidates(
  reader: MessageReader,
  descending: Iterator<MessageId>,
  { words, hasFile }: SearchTerms,
): Generator<Pause, Shortlist> {
  // The longest word is usually the rarest. Without words, a search for files uses the start of a file's
  // address.
  const [word = hasFile ? '/files/' : ''] = words.toSorted((a, b) => b.length - a.length);
  const shortlist = yield* reader.shortlist(descending, word);
  if (shortlist !== null) return shortlist;
  const ids = takeIds(descending, budgets.searchStep);
  return { ids, downTo: ids.length < budgets.searchStep ? 0 : (ids.at(-1) ?? 0) };
}

/** Checks lines against the words and filters of a search. */
class Matcher {
  /** How many lines were checked. Long ones count several times, but only if they are visible. */
  scannedLines = 0;
  readonly #reader: MessageReader;
  readonly #terms: SearchTerms;
  /**
   * If no account has the name in a `from:` filter, the user may have meant the literal text `from:name`.
   * Lines that contain one of these texts pass the filter too.
   */
  readonly #literals: readonly string[];

  constructor(reader: MessageReader, terms: SearchTerms) {
    this.#reader = reader;
    this.#terms = terms;
    const unknownNames = terms.from.filter((name) => findAccount(reader.state, name) === undefined);
    this.#literals = unknownNames.map((name) => foldForSearch(`from:${name}`));
  }

  /** Returns the line if the reader may read it and it matches. */
  match(id: MessageId): Line | null {
    const { words, from, hasFile } = this.#terms;
    this.scannedLines += 1;
    const stored = this.#reader.text(id);
    if (stored === null) return null;
    const text = searchableText(stored);
    const missingAt = words.findIndex((word) => !text.includes(word));
    // The text is scanned once for each word up to the first missing one, and once for each `from:` name.
    const passes = Math.max(1, missingAt === -1 ? words.length : missingAt + 1) + from.length;
    this.scannedLines += Math.floor((text.length * passes) / CHARACTERS_PER_LINE);
    countCopy(text.length * passes);
    // Most lines lack a word, and for those only the text is decoded.
    const line = missingAt === -1 ? this.#reader.line(id) : null;
    if (line === null || (hasFile && parseFileText(line.text) === null)) return null;
    const isFromSender = from.length === 0 || from.includes(line.from.toLowerCase());
    return isFromSender || this.#literals.some((literal) => text.includes(literal)) ? line : null;
  }
}
