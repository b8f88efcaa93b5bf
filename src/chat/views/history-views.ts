/*
 * Reads one conversation for one account: a page of its history, and its summary with unread counts and
 * marks. The "marks" say how far the account has read it, and how far others have received its messages.
 *
 * A "line" is one item of history, a message or an event. A `pair` is the direct conversation of two users.
 * Generators yield so that the event loop can run.
 */

import { isStarred, levelOf, marksIn, otherSide, type Marks, type Pair } from '../state/conversation.ts';
import { nameFor } from '../state/conversation-tables.ts';
import type { Refusal } from '../state/result.ts';
import type { Pause } from '../../base/cold-store.ts';
import type { ChatMarks, ChatSummary, Page, PageQuery } from './conversation-types.ts';
import { messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import { unreceivedBy } from '../state/presence.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';
import { accessByName, participantsIn } from './room-views.ts';
import type { Unread, UnreadTexts } from './unread-texts.ts';

/**
 * Returns a page of history before or after a message, or why the account may not read it. Gives up after
 * skipping about `scanBudget` lines that are hidden from the account.
 */
export function* pageOf(
  reader: MessageReader,
  name: string,
  { direction, from, max }: PageQuery,
  scanBudget = Infinity,
): Generator<Pause, Page | Refusal> {
  let cursor = from;
  for (let scanned = 0; ; scanned += max) {
    const access = accessByName(reader, name);
    if (typeof access === 'string') return access;
    if (scanned >= scanBudget) return { lines: [], more: true, hiddenTo: cursor };
    const { readsFrom, conversation } = access;
    const lines = reader.state.conversations.lines.of(conversation.index);
    const ids =
      direction === 'before'
        ? lines.before(cursor, max + 1)
        : lines.after(Math.max(cursor, readsFrom - 1), max + 1);
    const readable = ids.filter((id) => id >= readsFrom);
    const shown = yield* reader.lines(readable.slice(0, max));
    const more = readable.length > max;
    if (shown.length > 0 || !more)
      return { lines: direction === 'before' ? shown.toReversed() : shown, more };
    // The whole page is hidden. Look further, as the caller could not name a line from which to continue.
    cursor = readable[max - 1] ?? cursor;
  }
}

/** Finds a conversation's first line at or after a time. Times never decrease within a conversation. */
export function firstSince(reader: MessageReader, name: string, wallTimeMs: number): number {
  const access = accessByName(reader, name);
  return typeof access === 'string'
    ? reader.state.nextMessage
    : reader.firstSince(access.conversation.index, wallTimeMs);
}

/**
 * Builds a conversation's entry in the account's list. Returns null if the account does not take part in it.
 * @param counts `unseen` leaves out messages that the account has already seen and then marked as unread.
 */
export function* summaryOf(
  reader: MessageReader,
  unread: UnreadTexts,
  index: ConversationIndex,
  counts: 'unread' | 'unseen' = 'unread',
): Generator<Pause, ChatSummary | null> {
  // Finish a count that another caller began, before the marks are read.
  yield* unread.resume(reader, index);
  const access = reader.accessTo(index);
  const stored = marksIn(access?.conversation, reader.account);
  if (stored === null || access === null) return null;
  const marks: Marks =
    counts === 'unread' || stored.unreadFrom === 0
      ? stored
      : { readUpTo: messageId(Math.max(stored.readUpTo, stored.unreadFrom)), unreadFrom: 0 };
  // A count from adjusted marks is cached apart from the one for the stored marks.
  const counted = yield* unread.count(reader, access, marks, marks === stored ? index : ~index);
  return yield* readWithoutBlocking(reader.state, () => summarize(reader, index, marks, counted));
}

function summarize(
  reader: MessageReader,
  index: ConversationIndex,
  marks: Marks,
  { texts, mentions, last }: Unread,
): ChatSummary | null {
  const { state, account } = reader;
  // The account may have left during the count.
  const conversation = reader.accessTo(index)?.conversation;
  if (conversation === undefined) return null;
  // `metadataFrom` is 0 until the cluster supports notification levels.
  const hasLevels = state.conversations.metadataFrom !== 0;
  const notifications = hasLevels ? { notify: levelOf(state, conversation, account), mentions } : null;
  return {
    name: nameFor(state, account, conversation),
    displayName: (conversation.kind === 'room' && conversation.displayName) || undefined,
    last,
    lastMs: last === 0 ? 0 : (reader.line(last)?.wallTimeMs ?? 0),
    readUpTo: marks.readUpTo,
    unreadFrom: marks.unreadFrom,
    unread: texts,
    notifications,
    isStarred: isStarred(state, conversation.index, account),
    writes: conversation.kind === 'room' ? conversation.writes : 'all',
    talk: conversation.kind === 'room' ? participantsIn(state, conversation, account) : null,
    receivedUpTo: conversation.kind === 'pair' ? receivedUpTo(reader, conversation) : last,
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
export function marksOf(reader: MessageReader, index: ConversationIndex): ChatMarks | null {
  const { state, account } = reader;
  const conversation = reader.accessTo(index)?.conversation;
  const readUpTo = marksIn(conversation, account)?.readUpTo;
  if (conversation === undefined || readUpTo === undefined) return null;
  const newest = state.conversations.lines.of(index).before(Infinity, MAX_LINES_FOR_MARKS);
  const received =
    conversation.kind === 'pair'
      ? receivedUpTo(reader, conversation)
      : (newest.find((id) => reader.head(id) !== undefined) ?? readUpTo);
  return { name: nameFor(state, account, conversation), readUpTo, receivedUpTo: received };
}

/** `receivedUpTo` checks this many new lines one by one. With more, it consults the other side's mailbox. */
const MAX_LINES_FOR_RECEIPTS = 64;

/**
 * Returns the message up to which all of the account's direct messages in this conversation have been
 * received.
 */
function receivedUpTo(reader: MessageReader, pair: Readonly<Pair>): MessageId | 0 {
  const { state, account } = reader;
  const other = otherSide(pair, account).account;
  // A waiting message in the account's own mailbox is from the other side, so its sender need not be read
  // from the disk. That does not hold for notes to oneself.
  const ownMailbox = other === account ? undefined : state.accounts.get(account)?.mailbox;
  const isUndelivered = (id: MessageId): boolean =>
    reader.isWaiting(id) && ownMailbox?.has(id) !== true && reader.head(id)?.sender === account;
  const lines = state.conversations.lines.of(pair.index);
  // Received messages stay received, so the next call continues from there.
  const key = account === pair.first.account ? pair.index : ~pair.index;
  const cached = state.conversations.receipts.get(key) ?? 0;
  const newLines = lines.after(cached, MAX_LINES_FOR_RECEIPTS);
  let undelivered = newLines.find(isUndelivered);
  if (newLines.length === MAX_LINES_FOR_RECEIPTS)
    undelivered ??= unreceivedBy(state, other).find(
      (id) => id > cached && lines.has(id) && isUndelivered(id),
    );
  const [upTo = 0] = lines.before(undelivered ?? Infinity, 1);
  if (upTo > cached) state.conversations.receipts.set(key, upTo);
  return upTo > cached ? upTo : cached;
}
