/*
 * Searches messages by scanning history in small steps, newest first. There is no search index. A caller
 * builds the query once (`buildSearchQuery`), and then alternates `shortlistFor`, which loads candidates from
 * the history on disk (`cold`), and `searchStep`, which checks them. A "line" is one item of history, and a
 * `Refusal` is a string that names why the account gets no result.
 */

import type { Pause } from '../../base/cold-store.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../ids.ts';
import { firstLineSince } from '../state/changes/imported.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Shortlist } from '../state/messages/cold-messages.ts';
import { decodeLineHead, decodeText } from '../state/messages/message-codec.ts';
import { findAccount } from '../state/people.ts';
import type { Refusal } from '../state/result.ts';
import { parseFileText } from '../text/file-address.ts';
import { foldForSearch, searchableText, type SearchTerms } from '../text/search-terms.ts';
import type { Line } from './conversation-types.ts';
import type { ViewCaches } from './history-views.ts';
import { mergeConversationIds, type Span } from './merge-line-ids.ts';
import { conversationFor } from './room-views.ts';
import { mayRead, visibleLine, seesText, viewerIn, withFileStatus, type Viewer } from './visibility.ts';

export interface SearchQuery {
  /** A conversation, or null for all of the account's. */
  readonly conversation: string | null;
  /** Words normalized by `foldForSearch`. A line must contain them all. */
  readonly words: readonly string[];
  /** Only lines below this ID. */
  readonly below: number;
  /**
   * The `from:` filters, keyed by lower-case name. A line matches if one of these names sent it. If no
   * account has a name, the user may have meant the literal text `from:name`. That text is then the value,
   * and lines that contain it match too. Otherwise the value is null.
   */
  readonly from?: ReadonlyMap<string, string | null>;
  readonly hasFile?: boolean;
  /** Limits the search to these conversations, and to a range of lines in each. */
  readonly spans?: ReadonlyMap<ConversationIndex, Span>;
  /** The only lines to scan, from `shortlistFor`. */
  readonly shortlist?: Shortlist | undefined;
}

/** One step of a search, with its matches and the cursor. */
export interface SearchStep {
  readonly found: readonly Line[];
  /** The cursor. Everything from this ID up was scanned. 0 if the search is complete. */
  readonly below: number;
}

/** How many conversations have their time range resolved in one turn of the event loop. */
const CONVERSATIONS_PER_TURN = 25;

/**
 * Builds a search query from parsed terms. Times are resolved once, to a range of IDs in each conversation.
 */
export function* buildSearchQuery(
  state: ChatState,
  account: AccountIndex,
  { words, from, sinceMs, untilMs, hasFile }: SearchTerms,
  name: string | null,
): Generator<undefined, Omit<SearchQuery, 'below'> | Refusal> {
  const conversation = name === null ? null : conversationFor(state, account, name);
  if (typeof conversation === 'string') return conversation;
  const names = new Map(
    from.map((who) => [who, findAccount(state, who) === undefined ? foldForSearch(`from:${who}`) : null]),
  );
  const query = { conversation: name, words, hasFile, ...(names.size > 0 && { from: names }) };
  if (sinceMs === 0 && untilMs === Infinity) return query;
  const spans = new Map<ConversationIndex, Span>();
  const indexes = conversation === null ? state.conversations.of(account).slice() : [conversation.index];
  for (const [at, index] of indexes.entries()) {
    const first = sinceMs === 0 ? 0 : firstLineSince(state, index, sinceMs);
    const below = untilMs === Infinity ? Infinity : firstLineSince(state, index, untilMs);
    spans.set(index, { first, below });
    if (at % CONVERSATIONS_PER_TURN === CONVERSATIONS_PER_TURN - 1) yield;
  }
  return { ...query, spans };
}

const ALL_LINES: Span = { first: 0, below: Infinity };

/** Returns the IDs that a query covers in the history that the account may read, newest first. */
function linesToSearch(
  state: ChatState,
  account: AccountIndex,
  { conversation: name, below, spans }: SearchQuery,
): Iterable<MessageId> | Refusal {
  const conversation = name === null ? null : conversationFor(state, account, name);
  if (typeof conversation === 'string') return conversation;
  const indexes = conversation === null ? state.conversations.of(account) : [conversation.index];
  return mergeConversationIds(state, indexes, below, 'before', (index) => {
    const span = spans === undefined ? ALL_LINES : spans.get(index);
    const viewer = viewerIn(state, null, account, index);
    return span && viewer ? { first: Math.max(span.first, viewer.readsFrom), below: span.below } : null;
  });
}

/**
 * Preselects the next candidates by one word of the query, and loads them from the disk. Returns undefined if
 * all messages are in memory.
 */
export function* shortlistFor(
  state: ChatState,
  { edits }: ViewCaches,
  account: AccountIndex,
  query: SearchQuery,
): Generator<Pause, Shortlist | undefined> {
  const { cold } = state.messages;
  const lines = cold.isEmpty ? null : linesToSearch(state, account, query);
  if (lines === null || typeof lines === 'string') return undefined;
  // The longest word is usually the rarest. Without words, a search for files uses the start of a file's
  // address.
  const [word = query.hasFile === true ? '/files/' : ''] = query.words.toSorted(
    (a, b) => b.length - a.length,
  );
  return yield* cold.shortlist(lines, word, mayRead(state, edits, account));
}

/** Searching this many characters for one word costs one unit of work, the same as visiting a line. */
const CHARACTERS_PER_UNIT = 200;

/**
 * Finds lines that contain all words, newest first. Stops after `scanBudget` units of work, and returns a
 * cursor.
 */
export function searchStep(
  state: ChatState,
  { edits }: ViewCaches,
  account: AccountIndex,
  query: SearchQuery,
  scanBudget: number,
): SearchStep | Refusal {
  const { words, below, from, hasFile = false, shortlist } = query;
  const candidates = linesToSearch(state, account, query);
  if (typeof candidates === 'string') return candidates;
  const viewers = new Map<ConversationIndex, Viewer | null>();
  const viewerAt = (index: ConversationIndex): Viewer | null => {
    const cached = viewers.get(index);
    if (cached !== undefined) return cached;
    const viewer = viewerIn(state, edits, account, index);
    viewers.set(index, viewer);
    return viewer;
  };
  const found: Line[] = [];
  let scanned = 0;
  for (const id of shortlist?.ids.filter((candidate) => candidate < below) ?? candidates) {
    const bytes = state.messages.bytesOf(id);
    const head = bytes === undefined ? null : decodeLineHead(bytes);
    const viewer = head === null ? null : viewerAt(head.conversation);
    if (bytes !== undefined && head !== null && viewer !== null && seesText(viewer, id, head)) {
      const text = searchableText(withFileStatus(state, decodeText(bytes)));
      // Stop at the first missing word. Only the words tried count as work.
      const missingAt = words.findIndex((word) => !text.includes(word));
      // Most lines lack a word, and for those only the text is decoded.
      const line = missingAt === -1 ? visibleLine(viewer, id) : null;
      const matches =
        line !== null &&
        (!hasFile || parseFileText(line.text) !== null) &&
        (!from || isFrom(from, line, text));
      if (matches) found.push(line);
      // Each text is scanned at least once, and once more for each `from:` name.
      const passes = Math.max(1, missingAt === -1 ? words.length : missingAt + 1) + (from?.size ?? 0);
      scanned += Math.floor((text.length * passes) / CHARACTERS_PER_UNIT);
    }
    scanned += 1;
    if (scanned >= scanBudget) return { found, below: id };
  }
  return { found, below: shortlist?.downTo ?? 0 };
}

const isFrom = (senders: ReadonlyMap<string, string | null>, line: Line, text: string): boolean =>
  senders.has(line.from.toLowerCase()) ||
  [...senders.values()].some((literal) => literal !== null && text.includes(literal));
