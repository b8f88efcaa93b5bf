/*
 * Reads the history of conversations for one account: pages, summaries, new lines and threads. A "line" is
 * one item of history, and `cold` is the part of history that is on disk. Generators yield so that the event
 * loop can run.
 */

import { firstLineSince } from '../state/changes/imported.ts';
import { isStarred, levelOf, marksIn, type Marks, type Pair } from '../state/conversation.ts';
import { nameFor } from '../state/conversation-tables.ts';
import type { Refusal } from '../state/result.ts';
import type { Pause } from '../../base/cold-store.ts';
import type { ChatMarks, ChatSummary, Line, Page, PageQuery } from './conversation-types.ts';
import { messageId, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { LastEdits, isText, seesLine, visibleLine, viewerIn, viewerOf } from './visibility.ts';
import { conversationFor, participantsIn } from './room-views.ts';
import { ActivityIndexer } from './activity-index.ts';
import { UnreadTexts, type Unread } from './unread-texts.ts';
import type { IdList } from '../state/containers/message-lists.ts';
import { unreceivedBy } from '../state/presence.ts';
import type { LineHead } from '../state/messages/message-codec.ts';

/** A node's local caches for views. They are not replicated, and no command's result depends on them. */
export class ViewCaches {
  readonly edits = new LastEdits();
  readonly unread = new UnreadTexts();
  readonly activity = new ActivityIndexer();
}

/**
 * Returns a page of history before or after a message. Gives up after skipping about `scanBudget` hidden
 * lines.
 */
export function pageOf(
  state: ChatState,
  { edits }: ViewCaches,
  account: AccountIndex,
  name: string,
  { direction, from, max }: PageQuery,
  scanBudget = Infinity,
): Page | Refusal {
  const conversation = conversationFor(state, account, name);
  if (typeof conversation === 'string') return conversation;
  const viewer = viewerOf(state, edits, account, conversation);
  if (viewer === null) return 'not-a-member';
  const first = viewer.readsFrom;
  const lines = state.conversations.lines.of(conversation.index);
  let at: number = direction === 'before' ? from : Math.max(from, first - 1);
  for (let scanned = 0; ; scanned += max) {
    if (scanned >= scanBudget) return { lines: [], more: true, hiddenTo: at };
    const ids = direction === 'before' ? lines.before(at, max + 1) : lines.after(at, max + 1);
    const readable = ids.filter((id) => id >= first);
    const shown = readable.slice(0, max).flatMap((id) => visibleLine(viewer, id) ?? []);
    const more = readable.length > max;
    if (shown.length > 0 || !more)
      return { lines: direction === 'before' ? shown.toReversed() : shown, more };
    // The whole page is hidden. Look further, as the caller could not name a line from which to continue.
    at = readable[max - 1] ?? at;
  }
}

/** Loads the lines of a page from the disk, so that `pageOf` does not block. */
export function* loadPage(
  state: ChatState,
  account: AccountIndex,
  name: string,
  { direction, from, max }: PageQuery,
): Generator<Pause, void> {
  const { cold } = state.messages;
  const conversation = cold.isEmpty ? null : conversationFor(state, account, name);
  if (conversation === null || typeof conversation === 'string') return;
  yield* cold.load(state.conversations.lines.of(conversation.index)[direction](from, max));
}

/** Finds a conversation's first line at or after a time. Times never decrease within a conversation. */
export function firstSince(
  state: ChatState,
  account: AccountIndex,
  name: string,
  wallTimeMs: number,
): number {
  const conversation = conversationFor(state, account, name);
  return typeof conversation === 'string'
    ? state.messages.length + 1
    : firstLineSince(state, conversation.index, wallTimeMs);
}

/**
 * Builds a conversation's entry in the account's list. Returns null if the account does not take part in it.
 * @param counts `unseen` leaves out messages that the account has already seen and then marked as unread.
 */
export function* summaryOf(
  state: ChatState,
  { edits, unread }: ViewCaches,
  account: AccountIndex,
  index: ConversationIndex,
  counts: 'unread' | 'unseen' = 'unread',
): Generator<Pause, ChatSummary | null> {
  yield* unread.resume(state, account, index);
  const viewer = viewerIn(state, edits, account, index);
  const stored = marksIn(viewer?.conversation, account);
  if (stored === null || viewer === null) return null;
  const marks: Marks =
    counts === 'unread' || stored.unreadFrom === 0
      ? stored
      : { readUpTo: messageId(Math.max(stored.readUpTo, stored.unreadFrom)), unreadFrom: 0 };
  // The shared cache holds counts for the account's real read marks.
  const counted = yield* (marks === stored ? unread : new UnreadTexts()).count(viewer, marks);
  return yield* state.messages.cold.read(() => summarize(state, account, index, marks, counted));
}

function summarize(
  state: ChatState,
  account: AccountIndex,
  index: ConversationIndex,
  marks: Marks,
  { texts, mentions, last }: Unread,
): ChatSummary | null {
  // The account may have left during the count.
  const conversation = viewerIn(state, null, account, index)?.conversation;
  if (conversation === undefined) return null;
  const notifications =
    state.conversations.metadataFrom === 0
      ? null
      : { notify: levelOf(state, conversation, account), mentions };
  return {
    name: nameFor(state, account, conversation),
    displayName: (conversation.kind === 'room' && conversation.displayName) || undefined,
    last,
    lastMs: last === 0 ? 0 : (state.messages.line(last)?.wallTimeMs ?? 0),
    readUpTo: marks.readUpTo,
    unreadFrom: marks.unreadFrom,
    unread: texts,
    notifications,
    isStarred: isStarred(state, conversation.index, account),
    writes: conversation.kind === 'room' ? conversation.writes : 'all',
    talk: conversation.kind === 'room' ? participantsIn(state, conversation, account) : null,
    receivedUpTo: conversation.kind === 'pair' ? receivedUpTo(state, account, conversation) : last,
  };
}

/** If this many of a room's newest lines are hidden, `marksOf` reports the read mark as received. */
const MARKS_LINES = 32;

/** Returns the marks of `summaryOf` without counting unread texts, or null for an outsider. */
export function marksOf(state: ChatState, account: AccountIndex, index: ConversationIndex): ChatMarks | null {
  const viewer = viewerIn(state, null, account, index);
  const readUpTo = marksIn(viewer?.conversation, account)?.readUpTo;
  if (viewer === null || readUpTo === undefined) return null;
  const { conversation } = viewer;
  const newest = state.conversations.lines.of(index).before(Infinity, MARKS_LINES);
  const received =
    conversation.kind === 'pair'
      ? receivedUpTo(state, account, conversation)
      : (newest.find((id) => seesLine(viewer, id)) ?? readUpTo);
  return { name: nameFor(state, account, conversation), readUpTo, receivedUpTo: received };
}

/**
 * Returns the message up to which all of the account's direct messages in this conversation have been
 * received.
 */
function receivedUpTo(
  state: ChatState,
  account: AccountIndex,
  { index, first, second }: Readonly<Pair>,
): MessageId | 0 {
  // The account's mailbox holds the other side's messages, which need not be read from the disk.
  const incoming = first.account === second.account ? undefined : state.accounts.get(account)?.mailbox;
  const lines = state.conversations.lines.of(index);
  // Received messages stay received, so the next call continues from there.
  const cached = state.conversations.receipts.get(index)?.get(account) ?? 0;
  let upTo: MessageId | 0 = cached;
  for (let next = lines.after(cached, 64); next.length > 0; next = lines.after(upTo, 64)) {
    for (const id of next) {
      const isUndelivered = state.messages.isWaiting(id) && incoming?.has(id) !== true;
      if (isUndelivered && state.messages.lineHead(id)?.sender === account)
        return state.conversations.cacheReceipt(index, account, upTo);
      upTo = id;
    }
  }
  return state.conversations.cacheReceipt(index, account, upTo);
}

/**
 * Converts a direct message from before version 2 of the rules to a line. The conversation is assumed to be
 * the one with its sender.
 */
export function readLegacyMessage(state: ChatState, id: MessageId): Line | null {
  const message = state.messages.get(id);
  if (message === undefined) return null;
  const { from, wallTimeMs, text } = message;
  return { id, conversation: from, from, wallTimeMs, kind: 'text', about: 0, text };
}

/**
 * Up to this many new messages per conversation, scanning all messages is faster than merging the
 * conversations.
 */
const FULL_SCAN_THRESHOLD = 2;
/** The first and the largest batch of IDs read from a conversation. */
const FIRST_BATCH = 4;
const MAX_BATCH = 32;

/**
 * Yields candidate IDs above `after` for the account's conversations, in order. The caller must check that
 * the account may read each.
 */
export function* idsAfter(
  state: ChatState,
  account: AccountIndex,
  after: number,
  of: 'all' | 'rooms',
): Generator<MessageId> {
  const { conversations, messages } = state;
  const { firstLine } = conversations;
  if (of === 'all' && after + 1 < firstLine) {
    // Messages from before version 2 of the rules are included only until they are received.
    for (const id of unreceivedBy(state, account)) if (id > after && id < firstLine) yield id;
  }
  const start = Math.max(after, firstLine - 1);
  const ownConversations = conversations.of(account);
  if (messages.length - start <= FULL_SCAN_THRESHOLD * ownConversations.length) {
    for (let id = start + 1; id <= messages.length; id++) yield messageId(id);
    return;
  }
  const wanted = of === 'all' ? ownConversations : ownConversations.filter((it) => !conversations.isPair(it));
  yield* mergeConversationIds(state, wanted, start, 'after');
}

/**
 * Merges the IDs of these conversations, ascending above `from` or descending below it.
 * @param spanOf limits a descending merge. Null leaves a conversation out.
 */
export function* mergeConversationIds(
  state: ChatState,
  indexes: readonly ConversationIndex[],
  from: number,
  direction: 'after' | 'before',
  spanOf?: (index: ConversationIndex) => Span | null,
): Generator<MessageId> {
  const sign = direction === 'after' ? 1 : -1;
  const sources: Source[] = [];
  // Only the first ID of each list is read now, because a caller needs few of an account's thousands of
  // lists.
  for (const index of indexes) {
    if (direction === 'after' && state.conversations.lines.lastId(index) <= from) continue;
    const span = spanOf?.(index);
    if (span === null) continue;
    const lines = state.conversations.lines.of(index);
    const first = lines[direction](Math.min(from, span?.below ?? from), 1)[0];
    if (first === undefined || first < (span?.first ?? 0)) continue;
    const rest = span === undefined ? idsFrom(lines, first, direction) : idsWithin(lines, span, first);
    sources.push({ next: sign * first, rest });
  }
  // With a min-heap, each ID takes few steps, however many conversations there are.
  for (let at = sources.length >> 1; at >= 0; at -= 1) {
    const source = sources[at];
    if (source !== undefined) siftDown(sources, source, at);
  }
  for (let source = sources[0]; source !== undefined; source = sources[0]) {
    yield messageId(sign * source.next);
    const next = source.rest.next();
    if (next.done !== true) {
      source.next = sign * next.value;
      siftDown(sources, source);
      continue;
    }
    const last = sources.pop();
    if (last !== undefined && last !== source) siftDown(sources, last);
  }
}

/** A range of a conversation's lines. `first` is inclusive, and `below` exclusive. */
export interface Span {
  readonly first: number;
  readonly below: number;
}

/** The IDs of a span that are below this one, descending. */
function* idsWithin(lines: IdList, { first }: Span, below: number): Generator<MessageId, undefined> {
  for (const id of idsFrom(lines, below, 'before')) {
    if (id < first) return;
    yield id;
  }
}

/** One input of the merge. */
interface Source {
  /** Its next ID, negated if the order is descending. */
  next: number;
  readonly rest: Iterator<MessageId>;
}

/** Puts `source` at this position of the heap, and sifts it down. */
function siftDown(heap: Source[], source: Source, start = 0): void {
  let at = start;
  for (;;) {
    const left = heap[2 * at + 1];
    const right = heap[2 * at + 2];
    const isRight = right !== undefined && left !== undefined && right.next < left.next;
    const child = isRight ? right : left;
    if (child === undefined || source.next <= child.next) break;
    heap[at] = child;
    at = 2 * at + (isRight ? 2 : 1);
  }
  heap[at] = source;
}

/** Yields a list's IDs, read in growing batches, because callers usually need only a few. */
function* idsFrom(
  lines: IdList,
  from: number,
  direction: 'after' | 'before',
): Generator<MessageId, undefined> {
  let last = from;
  for (let batchSize = FIRST_BATCH; ; batchSize = Math.min(2 * batchSize, MAX_BATCH)) {
    const batch = lines[direction](last, batchSize);
    yield* batch;
    if (batch.length < batchSize) return;
    last = batch.at(-1) ?? last;
  }
}

/** Lines scanned in one turn. */
const LINES_PER_TURN = 250;
/** After this many lines, the scan stops and returns a cursor to continue from. */
const MAX_SCANNED = 100_000;
const MAX_LINES = 100;

export interface ThreadQuery {
  readonly message: MessageId;
  /** Only lines above this ID. With 0, the result includes the first message itself. */
  readonly after: number;
  /** Returns true if the scan should stop early and return its cursor. */
  readonly isLate?: () => boolean;
}

export interface Thread {
  /** The message and all its direct and indirect replies that the account may see, oldest first. */
  readonly lines: readonly Line[];
  /** The cursor. Everything up to this ID was scanned. 0 if the scan is complete. */
  readonly upTo: number;
}

/**
 * Finds a thread by scanning the lines after its first message, because threads are not stored. Returns null
 * if the account does not see that message. The state may change at each `yield`, so access is checked again.
 */
export function* threadOf(
  state: ChatState,
  edits: LastEdits,
  account: AccountIndex,
  { message, after, isLate }: ThreadQuery,
): Generator<Pause, Thread | null> {
  const { cold } = state.messages;
  yield* cold.load([message]);
  const index = state.messages.lineHead(message)?.conversation;
  const viewerNow = () => (index === undefined ? null : viewerIn(state, edits, account, index));
  let viewer = viewerNow();
  const first = viewer === null ? null : visibleLine(viewer, message);
  if (index === undefined || first === null) return null;
  const lines: Line[] = after < message ? [first] : [];
  const membership = new ThreadMembership(state, message);
  let at = Math.max(after, message);
  for (let scanned = 0; scanned < MAX_SCANNED; scanned += LINES_PER_TURN) {
    const ids = state.conversations.lines.of(index).after(at, LINES_PER_TURN);
    if (yield* cold.load(ids)) viewer = viewerNow();
    if (viewer === null) return null;
    for (const id of ids) {
      // Following a long chain of replies up to its start may take several turns.
      while (!membership.resolve(id)) {
        yield;
        viewer = viewerNow();
        if (viewer === null) return null;
      }
      const line = membership.has(id) && viewer !== null ? visibleLine(viewer, id) : null;
      if (line !== null) lines.push(line);
      at = id;
      if (lines.length === MAX_LINES) return { lines, upTo: at };
    }
    if (ids.length < LINES_PER_TURN) return { lines, upTo: 0 };
    if (isLate?.() === true) break;
    yield;
    viewer = viewerNow();
    if (viewer === null) return null;
  }
  return { lines, upTo: at };
}

/** Determines which messages belong to a thread, by following their reply chains. Caches the results. */
class ThreadMembership {
  readonly #state: ChatState;
  readonly #first: MessageId;
  readonly #known = new Map<MessageId, boolean>();
  /** The chain of replies being followed, from the queried message upwards. */
  #path: MessageId[] = [];

  constructor(state: ChatState, first: MessageId) {
    this.#state = state;
    this.#first = first;
    this.#known.set(first, true);
  }

  has(id: MessageId): boolean {
    return this.#known.get(id) === true;
  }

  /**
   * Follows a message's reply chain for at most `LINES_PER_TURN` steps. Returns false if it must be called
   * again.
   */
  resolve(id: MessageId): boolean {
    if (this.#path.length === 0) this.#path.push(id);
    for (let steps = 0; steps < LINES_PER_TURN; steps += 1) {
      const top = this.#path.at(-1) ?? id;
      const parent = parentOf(this.#state.messages.lineHead(top));
      const isInThread = parent < this.#first ? false : this.#known.get(parent as MessageId);
      if (isInThread !== undefined) {
        // Nearly all lines are not replies, and those are not cached.
        if (isInThread || this.#path.length > 1)
          for (const one of this.#path) this.#known.set(one, isInThread);
        this.#path = [];
        return true;
      }
      this.#path.push(parent as MessageId);
    }
    return false;
  }
}

/**
 * The message that a line replies to, or 0. A deleted reply still counts, because others may have replied to
 * it.
 */
const parentOf = (head: LineHead | undefined): MessageId | 0 =>
  head !== undefined && (isText(head.kind) || head.kind === 'deleted') ? head.about : 0;
