/*
 * Reads one conversation for one account: a page of its history, and its summary with unread counts and
 * marks. The "marks" say how far the account has read it, and how far others have received its messages.
 *
 * A "line" is one item of history, a message or an event, and `cold` is the part of history that is on disk.
 * A `pair` is the direct conversation of two users. Generators yield so that the event loop can run.
 */

import { firstLineSince } from '../state/changes/imported.ts';
import { isStarred, levelOf, marksIn, type Marks, type Pair } from '../state/conversation.ts';
import { nameFor } from '../state/conversation-tables.ts';
import type { Refusal } from '../state/result.ts';
import type { Pause } from '../../base/cold-store.ts';
import type { ChatMarks, ChatSummary, Page, PageQuery } from './conversation-types.ts';
import { messageId, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { LastEdits, seesLine, visibleLine, viewerIn, viewerOf } from './visibility.ts';
import { conversationFor, participantsIn } from './room-views.ts';
import { ActivityIndexer } from './activity-index.ts';
import { UnreadTexts, type Unread } from './unread-texts.ts';

/** A node's local caches for views. They are not replicated, and no command's result depends on them. */
export class ViewCaches {
  readonly edits = new LastEdits();
  readonly unread = new UnreadTexts();
  readonly activity = new ActivityIndexer();
}

/**
 * Returns a page of history before or after a message, or why the account may not read it. Gives up after
 * skipping about `scanBudget` lines that are hidden from the account.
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
  const firstReadable = viewer.readsFrom;
  const lines = state.conversations.lines.of(conversation.index);
  let cursor: number = direction === 'before' ? from : Math.max(from, firstReadable - 1);
  for (let scanned = 0; ; scanned += max) {
    if (scanned >= scanBudget) return { lines: [], more: true, hiddenTo: cursor };
    const ids = direction === 'before' ? lines.before(cursor, max + 1) : lines.after(cursor, max + 1);
    const readable = ids.filter((id) => id >= firstReadable);
    const shown = readable.slice(0, max).flatMap((id) => visibleLine(viewer, id) ?? []);
    const more = readable.length > max;
    if (shown.length > 0 || !more)
      return { lines: direction === 'before' ? shown.toReversed() : shown, more };
    // The whole page is hidden. Look further, as the caller could not name a line from which to continue.
    cursor = readable[max - 1] ?? cursor;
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
  // Finish a count that another caller began, before the marks are read.
  yield* unread.resume(state, account, index);
  const viewer = viewerIn(state, edits, account, index);
  const stored = marksIn(viewer?.conversation, account);
  if (stored === null || viewer === null) return null;
  const marks: Marks =
    counts === 'unread' || stored.unreadFrom === 0
      ? stored
      : { readUpTo: messageId(Math.max(stored.readUpTo, stored.unreadFrom)), unreadFrom: 0 };
  // The shared cache holds counts for the stored read marks only, so adjusted marks get a throwaway one.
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
  // `metadataFrom` is 0 until the cluster supports notification levels.
  const hasLevels = state.conversations.metadataFrom !== 0;
  const notifications = hasLevels ? { notify: levelOf(state, conversation, account), mentions } : null;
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

/**
 * `marksOf` looks for the last visible line among this many of a room's newest. If all are hidden, it uses
 * the read mark.
 */
const MAX_LINES_FOR_MARKS = 32;

/**
 * Returns how far the account has read a conversation and how far others have received it, without counting
 * unread messages. Null if the account does not take part.
 */
export function marksOf(state: ChatState, account: AccountIndex, index: ConversationIndex): ChatMarks | null {
  const viewer = viewerIn(state, null, account, index);
  const readUpTo = marksIn(viewer?.conversation, account)?.readUpTo;
  if (viewer === null || readUpTo === undefined) return null;
  const { conversation } = viewer;
  const newest = state.conversations.lines.of(index).before(Infinity, MAX_LINES_FOR_MARKS);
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
  // A waiting message in the account's own mailbox is from the other side, so its sender need not be read
  // from the disk. That does not hold for notes to oneself.
  const ownMailbox = first.account === second.account ? undefined : state.accounts.get(account)?.mailbox;
  const lines = state.conversations.lines.of(index);
  // Received messages stay received, so the next call continues from there.
  const cached = state.conversations.receipts.get(index)?.get(account) ?? 0;
  let upTo: MessageId | 0 = cached;
  for (let next = lines.after(cached, 64); next.length > 0; next = lines.after(upTo, 64)) {
    for (const id of next) {
      const isUndelivered = state.messages.isWaiting(id) && ownMailbox?.has(id) !== true;
      if (isUndelivered && state.messages.lineHead(id)?.sender === account)
        return state.conversations.cacheReceipt(index, account, upTo);
      upTo = id;
    }
  }
  return state.conversations.cacheReceipt(index, account, upTo);
}
