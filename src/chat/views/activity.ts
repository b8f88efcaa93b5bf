/*
 * Lists an account's Activity (its feed of mentions and thread replies), and then, from `withUnreadMentions`
 * on, refines the count of unread mentions in a room's summary. `ActivityIndex` proposes candidates, and this
 * file checks them.
 *
 * A "line" is one item of a conversation's history, and a "text" is a line that is a message. Generators
 * yield so that the event loop can run.
 */

import type { Pausing } from '../../base/cold-store.ts';
import {
  NO_MESSAGE,
  messageId,
  type ConversationIndex,
  type MessageId,
  type MessageIdOrNone,
} from '../ids.ts';
import { VERSION_WITH_COMMENTS } from '../newest-version.ts';
import { activityMarksOf } from '../state/activity-marks-and-pictures.ts';
import { budgets } from '../state/budgets.ts';
import { memberOf } from '../state/conversation.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import { mentionMatcher } from '../text/mentions.ts';
import { isUnread, type ReadEntries, type ReceivedMessage } from '../text/unread.ts';
import type { ActivityIndex, ActivityIndexer } from './activity-index.ts';
import type { ChatSummary, Line } from './conversation-types.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';
import { isMention } from './unread-texts.ts';

/** Towards the limit of a scan, this many characters of visible text count as one more line. */
const CHARACTERS_PER_LINE = 200;
/** Replies that are listed with each thread, and how many are checked to find them. */
const LAST_REPLIES = 3;
const REPLIES_CHECKED = 10;
/**
 * Counting mentions waits until the index has read at most this many batches. The index keeps its progress
 * for the next request.
 */
const MAX_INDEX_BATCHES = 1_000;
/**
 * Below a room's read mark, a reminder looks for unread comments only if they are this recent. Otherwise each
 * check of an absent user would scan all the history of their rooms.
 */
const COMMENT_REMINDER_MS = 7 * 24 * 3_600_000;

export interface ActivityEntry extends Line {
  /** The first message of its thread, or 0 if it is not a reply. */
  readonly thread: MessageIdOrNone;
}

/** One page of an account's Activity, which is its feed of mentions and of replies in its threads. */
export interface Activity {
  readonly lines: readonly ActivityEntry[];
  /** The cursor. Everything from this ID up was scanned. 0 if the scan is complete. */
  readonly below: number;
}

export interface ActivityQuery {
  /**
   * `entries`: mentions, and replies in threads in which the account had written. `threads`: those threads,
   * each with its first and its last lines.
   */
  readonly of: 'entries' | 'threads';
  /** Only lines below this ID. */
  readonly below: number;
  /** Returns true if the scan should stop early and return its cursor. */
  readonly isLate?: () => boolean;
}

/** Lists an account's Activity in all its rooms, newest first. The state may change at each `yield`. */
export function* activityOf(
  reader: MessageReader,
  indexer: ActivityIndexer,
  { of, below, isLate }: ActivityQuery,
): Pausing<Activity> {
  const index = yield* indexer.current(reader.state, { isLate });
  // The index was not ready in time. Return an empty page, from whose cursor the client tries again.
  if (index === null) return { lines: [], below: Math.min(below, reader.state.nextMessage) };

  const checker = new CandidateChecker(reader, index);
  const lines: ActivityEntry[] = [];

  // 0 until the scan decides to stop early. Then it is the ID at which the scan stops. That is rounded,
  // because an exact cursor could reveal the ID of a message that is hidden from the account.
  let stopAt = 0;
  const rounded = (id: number): number => id - (id % budgets.cursorStep);

  const batches =
    of === 'entries' ? index.entriesFor(reader, below) : index.lastRepliesFor(reader.account, below);

  for (const { ids, downTo } of batches) {
    if (of === 'entries') yield* reader.load(ids);

    for (const id of ids) {
      if (id < stopAt) return { lines, below: stopAt };
      lines.push(...(of === 'entries' ? checker.entry(id) : yield* checker.threadEndingWith(id)));
      if (lines.length >= budgets.foundLines) return { lines, below: id };
      if (checker.scannedLines >= budgets.scannedLines) stopAt = rounded(id);
      while (reader.turn.isOver()) yield;
    }

    if (downTo === 0) break;
    if (downTo <= stopAt) return { lines, below: stopAt };
    if (isLate?.() === true) stopAt = rounded(downTo);
    while (reader.turn.isOver()) yield;
  }

  return { lines, below: 0 };
}

/** Whether a line is in an account's Activity, and which thread it is in. */
export interface ActivityMatch {
  readonly isEntry: boolean;
  /** Whether the line is a reply in a thread that the account had written in. */
  readonly isAnswer?: boolean;
  readonly thread: MessageIdOrNone;
  /** As in `ReceivedMessage`. */
  readonly isSettled?: boolean;
}

export const NO_ACTIVITY_MATCH: ActivityMatch = { isEntry: false, thread: 0 };

/**
 * Returns the `ActivityMatch` of one line. With `isLate`, it ignores later lines that are not indexed yet,
 * and returns null if the deadline stopped the index before it reached the line.
 */
export function* activityMatchOf(
  reader: MessageReader,
  indexer: ActivityIndexer,
  id: MessageId,
  isLate?: () => boolean,
): Pausing<ActivityMatch | null> {
  yield* reader.loadWithParents([id]);
  const head = reader.head(id);
  if (head === undefined || reader.accessTo(head.conversation)?.conversation.kind !== 'room')
    return NO_ACTIVITY_MATCH;

  const upTo = isLate === undefined ? reader.state.lastMessage : id;
  const index = yield* indexer.current(reader.state, { upTo, isLate });
  if (index === null) return null;

  const isEntry = new CandidateChecker(reader, index).entry(id).length > 0;
  return {
    isEntry,
    isAnswer: index.relevanceTo(reader.account, id) === 'answer',
    thread: index.threadOf(id),
    isSettled: isSettled(reader, index, id),
  };
}

/** Whether a message in a room needs no read mark (see `ReceivedMessage`). */
function isSettled(reader: MessageReader, index: ActivityIndex, id: MessageId): boolean {
  const head = reader.head(id);
  const room = head && reader.accessTo(head.conversation)?.conversation;
  if (head === undefined || room?.kind !== 'room') return false;

  const lastPost = (head.flags & FLAG.thread) === 0 ? index.lastPostIn(room.index, reader.account) : 0;
  const joined = memberOf(room, reader.account)?.since ?? NO_MESSAGE;
  return id <= Math.max(joined, lastPost) || index.isAnsweredBy(reader.account, id);
}

/** Describes a line for `isUnread`. */
export const asReceived = ({ id, flags = 0 }: Line, isSettled: boolean): ReceivedMessage => ({
  id,
  isComment: (flags & FLAG.thread) !== 0,
  isSettled,
});

/** The entries of Activity that the reader's account has read. */
export function readEntriesOf({ state, account }: MessageReader): ReadEntries {
  const { readUpTo, opened } = activityMarksOf(state, account);
  return { upTo: readUpTo, also: opened };
}

/** Checks the index's candidates against the current texts, memberships, blocks and muted threads. */
class CandidateChecker {
  /** How many lines were checked. Long ones count several times, but only if they are visible. */
  scannedLines = 0;
  readonly #reader: MessageReader;
  readonly #index: ActivityIndex;
  readonly #isMentioned: (text: string) => boolean;

  constructor(reader: MessageReader, index: ActivityIndex) {
    const { state, account } = reader;
    this.#reader = reader;
    this.#index = index;
    this.#isMentioned = mentionMatcher(
      state.accounts.get(account)?.name ?? '',
      state.people.personOf(account).isBot,
    );
  }

  #isMuted(thread: MessageIdOrNone): boolean {
    return thread !== 0 && activityMarksOf(this.#reader.state, this.#reader.account).muted.includes(thread);
  }

  /**
   * Returns the line if another user wrote it, and it mentions the account or replies in one of its unmuted
   * threads. Otherwise returns nothing.
   */
  entry(id: MessageId): readonly ActivityEntry[] {
    // `answer` is a reply in one of the account's threads, and `no` is neither that nor a mention.
    const relevance = this.#index.relevanceTo(this.#reader.account, id);
    const isFromOtherUser = relevance !== 'no' && this.#reader.head(id)?.sender !== this.#reader.account;
    if (!isFromOtherUser) this.scannedLines += 1;
    return (isFromOtherUser ? this.#visibleText(id, this.#index.threadOf(id)) : [])
      .filter(
        ({ thread, text }) => (relevance === 'answer' && !this.#isMuted(thread)) || this.#isMentioned(text),
      )
      .map((entry) => (isSettled(this.#reader, this.#index, id) ? { ...entry, isSettled: true } : entry));
  }

  /** Returns the first line and the last replies of the thread whose last reply is `id`, oldest first. */
  *threadEndingWith(id: MessageId): Pausing<readonly ActivityEntry[]> {
    const first = messageId(this.#index.threadOf(id));
    const ids = this.#index.repliesUpTo(id, REPLIES_CHECKED);
    yield* this.#reader.load([first, ...ids]);
    const lastReplies = ids.flatMap((replyId) => this.#visibleText(replyId, first)).slice(-LAST_REPLIES);
    return lastReplies.length === 0 ? [] : [...this.#visibleText(first, first), ...lastReplies];
  }

  /**
   * Returns the line if it is a text that the account may see. Skips continuation lines, which carry a
   * message's additional files.
   */
  #visibleText(id: MessageId, thread: MessageIdOrNone): readonly ActivityEntry[] {
    const line = visibleText(this.#reader, id);
    this.scannedLines += 1 + Math.floor((line?.text.length ?? 0) / CHARACTERS_PER_LINE);
    return line === null || ((line.flags ?? 0) & FLAG.continued) !== 0 ? [] : [{ ...line, thread }];
  }
}

/**
 * Corrects the number of mentions in a room's summary, which covers only the newest `budgets.unreadTexts`
 * texts and knows only the room's read mark.
 * @param counts `unseen` is for email reminders. It leaves out `@here`, and adds the comments that mention
 *   the account to both counts.
 * @param lastReply is at least the ID of the account's newest reply among the unread lines.
 */
export function* withUnreadMentions(
  reader: MessageReader,
  indexer: ActivityIndexer,
  room: ConversationIndex,
  summary: ChatSummary,
  { counts, lastReply }: { readonly counts: 'unread' | 'unseen'; readonly lastReply: number },
): Pausing<ChatSummary> {
  const { state, account, turn } = reader;
  const { notifications, unread, unreadFrom, readUpTo, last } = summary;
  if (notifications === null || state.conversations.table.get(room)?.kind !== 'room') return summary;
  const isForEmail = counts === 'unseen';
  const addsComments = isForEmail && state.rules >= VERSION_WITH_COMMENTS;
  const entries = readEntriesOf(reader);
  const mayBeCleared =
    isForEmail || unreadFrom > 0 || Math.max(lastReply, entries.upTo, entries.also.at(-1) ?? 0) > readUpTo;
  const isExact = unread < budgets.unreadTexts && (notifications.mentions === 0 || !mayBeCleared);
  // Most summaries are right, and must not wait for the index.
  if (isExact && !addsComments) return summary;
  let batches = 0;
  const index = yield* indexer.current(state, { isLate: () => (batches += 1) > MAX_INDEX_BATCHES });
  if (index === null) return summary;
  // The summary has counted the texts after this one.
  const lastRead = unreadFrom > 0 ? unreadFrom - 1 : Math.max(readUpTo, index.lastPostIn(room, account));
  const wallTimeMs = state.atMs + state.conversations.offsetMs;
  const recent = addsComments
    ? yield* readWithoutBlocking(state, () => reader.firstSince(room, wallTimeMs - COMMENT_REMINDER_MS))
    : Infinity;
  const after = addsComments ? Math.max(entries.upTo, Math.min(readUpTo, recent - 1)) : lastRead;
  let [inRoom, cleared, comments, checked] = [0, 0, 0, 0];
  for (const batch of index.mentionsIn(reader, room, Math.min(after, lastRead))) {
    const ids = batch.ids.filter((id) => id <= last);
    yield* reader.loadWithParents(ids);
    for (const id of ids) {
      while (turn.isOver()) yield;
      const line = reader.head(id)?.sender === account ? null : visibleText(reader, id);
      const { flags = 0 } = line ?? {};
      const isCounted = flags === 0 ? id > lastRead : flags === FLAG.thread && addsComments;
      if (line === null || !isCounted || !isMention(reader, line)) continue;
      const isNew =
        isUnread(asReceived(line, isSettled(reader, index, id)), summary, entries) &&
        (!isForEmail || isMention(reader, line, true));
      if (flags === FLAG.thread) comments += Number(isNew);
      else if (isNew) inRoom += 1;
      else cleared += 1;
    }
    checked += ids.length;
    if (inRoom + comments >= budgets.unreadTexts || checked >= budgets.mentionCandidates) break;
    while (turn.isOver()) yield;
  }
  // The scan is limited, so it may have missed mentions that the summary has counted.
  const total = Math.max(inRoom, notifications.mentions - cleared) + comments;
  const mentions = Math.min(total, budgets.unreadTexts);
  return { ...summary, unread: unread + comments, notifications: { ...notifications, mentions } };
}

/** Returns the line as the account sees it. Returns null if it is hidden or not a text. */
const visibleText = (reader: MessageReader, id: MessageId): Line | null =>
  reader.seesText(id) ? reader.line(id) : null;
