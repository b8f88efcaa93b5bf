/*
 * Lists an account's Activity, which is its feed of mentions and thread replies. `ActivityIndex` proposes
 * candidates, and this file checks them.
 *
 * A "line" is one item of a conversation's history, and a "text" is a line that is a message. Generators
 * yield so that the event loop can run.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { NO_MESSAGE, messageId, type MessageId, type MessageIdOrNone } from '../ids.ts';
import { activityMarksOf } from '../state/activity-marks-and-pictures.ts';
import { SCAN_COMPLETE, budgets } from '../state/budgets.ts';
import { marksIn, memberOf } from '../state/conversation.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import type { MentionMatcher } from '../text/mentions.ts';
import { isMarked, readEntriesIn, type ReadEntries } from '../text/entry-marks.ts';
import { NOTHING_READ, isUnread, type ReceivedMessage } from '../text/unread.ts';
import type { ActivityIndex, ActivityIndexer, Candidates } from './activity-index.ts';
import type { Line } from './conversation-types.ts';
import type { MessageReader } from './message-reader.ts';
import { mentionMatcherFor } from './unread-texts.ts';

/** Towards the limit of a scan, this many characters of visible text count as one more line. */
const CHARACTERS_PER_LINE = 200;
/** Replies that are listed with each thread, and how many are checked to find them. */
const LAST_REPLIES = 3;
const REPLIES_CHECKED = 10;

export interface ActivityEntry extends Line {
  /** The first message of its thread, if it is a reply. */
  readonly thread: MessageIdOrNone;
}

/** One page of an account's Activity, which is its feed of mentions and of replies in its threads. */
export interface Activity {
  readonly lines: readonly ActivityEntry[];
  /** The cursor. Everything from this ID up was scanned. `SCAN_COMPLETE` after the last page. */
  readonly below: number;
}

export interface ActivityQuery {
  /**
   * `entries`: mentions, and replies in threads that the account had written in or was following.
   * `unread`: those of the entries that are unread.
   * `threads`: those threads, each with its first and its last lines.
   */
  readonly of: 'entries' | 'unread' | 'threads';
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

  // When the scan runs out of budget or time, it does not stop at once. Its cursor would be the ID of a
  // candidate, and could reveal a message that is hidden from the account. So it sets `stopAt` to a round ID
  // below, such as 4,096 after 5,000, and continues down to there.
  let stopAt = NO_MESSAGE;
  const rounded = (id: number): number => id - (id % budgets.cursorStep);

  for (const { ids, downTo } of candidatesOf(reader, index, of, below)) {
    if (of !== 'threads') yield* reader.load(ids);

    for (const id of ids) {
      if (id < stopAt) return { lines, below: stopAt };

      const found = of === 'threads' ? yield* checker.threadEndingWith(id) : checker.entry(id);
      lines.push(...(of === 'unread' ? found.filter((it) => isUnreadEntry(reader, it)) : found));

      if (lines.length >= budgets.foundLines) return { lines, below: id };
      if (checker.scannedLines >= budgets.scannedLines) stopAt = rounded(id);
      while (reader.turn.isOver()) yield;
    }

    // The index has now scanned everything from `downTo` up.
    if (downTo === SCAN_COMPLETE) break;
    if (downTo <= stopAt) return { lines, below: stopAt };
    if (isLate?.() === true) stopAt = rounded(downTo);
    while (reader.turn.isOver()) yield;
  }

  return { lines, below: SCAN_COMPLETE };
}

function candidatesOf(
  reader: MessageReader,
  index: ActivityIndex,
  of: ActivityQuery['of'],
  below: number,
): Generator<Candidates> {
  if (of === 'threads') return index.lastRepliesFor(reader, below);
  return of === 'entries' ? index.entriesFor(reader, below) : unmarkedCandidates(reader, index, below);
}

/** The candidates for entries that no mark of Activity covers. The others need not be loaded. */
function* unmarkedCandidates(
  reader: MessageReader,
  index: ActivityIndex,
  below: number,
): Generator<Candidates> {
  const entries = readEntriesOf(reader);
  for (const { ids, downTo } of index.entriesFor(reader, below, entries.upTo))
    yield { ids: ids.filter((id) => !isMarked(entries, id, index.threadOf(id))), downTo };
}

function isUnreadEntry(reader: MessageReader, entry: ActivityEntry): boolean {
  const head = reader.head(entry.id);
  const marks = head && marksIn(reader.accessTo(head.conversation)?.conversation, reader.account);
  return isUnread(asReceived(entry, entry), marks ?? NOTHING_READ, readEntriesOf(reader));
}

/** Whether a line is in an account's Activity, and which thread it is in. */
export interface ActivityMatch {
  readonly isEntry: boolean;
  /** Whether the line is a reply in a thread that the account had written in or was following. */
  readonly isAnswer?: boolean;
  readonly thread: MessageIdOrNone;
  /** Whether the line needs no read mark, because the account has joined, posted or replied since. */
  readonly isSettled?: boolean;
}

export const NO_ACTIVITY_MATCH: ActivityMatch = { isEntry: false, thread: NO_MESSAGE };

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
    isAnswer: index.relevanceTo(reader, id) === 'answer',
    thread: index.threadOf(id),
    isSettled: isSettled(reader, index, id),
  };
}

/**
 * Whether a message in a room needs no read mark, because the account has joined, posted, or replied in its
 * thread since. A post does not settle a comment, which is a reply that appears only in its thread.
 */
export function isSettled(reader: MessageReader, index: ActivityIndex, id: MessageId): boolean {
  const head = reader.head(id);
  const room = head && reader.accessTo(head.conversation)?.conversation;
  if (head === undefined || room?.kind !== 'room') return false;

  const isComment = (head.flags & FLAG.thread) !== 0;
  const lastPost = isComment ? NO_MESSAGE : index.lastPostIn(room.index, reader.account);
  const joined = memberOf(room, reader.account)?.since ?? NO_MESSAGE;
  return id <= Math.max(joined, lastPost) || index.isAnsweredBy(reader.account, id);
}

/** Describes a line for `isUnread`. */
export const asReceived = (
  { id, flags = 0 }: Line,
  { thread, isSettled }: Pick<ReceivedMessage, 'thread' | 'isSettled'>,
): ReceivedMessage => ({ id, thread, isComment: (flags & FLAG.thread) !== 0, isSettled });

/** The entries of Activity that the reader's account has read. */
export const readEntriesOf = ({ state, account }: MessageReader): ReadEntries =>
  readEntriesIn(activityMarksOf(state, account));

/** Checks the index's candidates against the current texts, memberships, blocks and muted threads. */
class CandidateChecker {
  /** How many lines were checked. Long ones count several times, but only if they are visible. */
  scannedLines = 0;
  readonly #reader: MessageReader;
  readonly #index: ActivityIndex;
  readonly #isMentioned: MentionMatcher;

  constructor(reader: MessageReader, index: ActivityIndex) {
    this.#reader = reader;
    this.#index = index;
    this.#isMentioned = mentionMatcherFor(reader);
  }

  #isMuted(thread: MessageIdOrNone): boolean {
    return (
      thread !== NO_MESSAGE &&
      activityMarksOf(this.#reader.state, this.#reader.account).muted.includes(thread)
    );
  }

  /**
   * Returns the line if another user wrote it, and it mentions the account or replies in one of its unmuted
   * threads. Otherwise returns nothing.
   */
  entry(id: MessageId): readonly ActivityEntry[] {
    // `answer` is a reply in one of the account's threads, and `no` is neither that nor a mention.
    const relevance = this.#index.relevanceTo(this.#reader, id);
    if (relevance === 'no' || this.#reader.head(id)?.sender === this.#reader.account) {
      this.scannedLines += 1;
      return [];
    }

    const [entry] = this.#visibleText(id, this.#index.threadOf(id));
    if (entry === undefined) return [];

    const isUnmutedReply = relevance === 'answer' && !this.#isMuted(entry.thread);
    if (!isUnmutedReply && !this.#isMentioned(entry.text, id)) return [];

    return [isSettled(this.#reader, this.#index, id) ? { ...entry, isSettled: true } : entry];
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
    if (line === null) return [];

    const isContinuation = ((line.flags ?? 0) & FLAG.continued) !== 0;
    return isContinuation ? [] : [{ ...line, thread }];
  }
}

/** Returns the line as the account sees it. Returns null if it is hidden or not a text. */
export const visibleText = (reader: MessageReader, id: MessageId): Line | null =>
  reader.seesText(id) ? reader.line(id) : null;
