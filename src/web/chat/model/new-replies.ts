/*
 * Decides which replies are new: which threads a room marks, where a thread opens, and how far it is read. A
 * thread is known by its first message, and a comment is a reply that appears only in its thread.
 *
 * Activity (the user's list of mentions and replies) knows exactly which replies are unread in the user's own
 * and followed threads. For other threads the cluster stores no more than the last reply that was opened.
 */

import { isMarked, threadMarkOf, type ReadEntries } from '../../../chat/text/entry-marks.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { hasThreadMarks, unreadEntries, type Entry } from './activity.ts';
import type { ChatState } from './chat-state.ts';
import { isText, keyOf } from './conversation.ts';
import type { ReplySummaries } from './history.ts';
import type { VisibleRange } from './reading.ts';

type Lines = readonly ConversationLine[];

/** Whether a line has a row of its own in a thread. A message's further files do not. */
export const isMessage = (line: ConversationLine): boolean => isText(line) && line.isContinued !== true;

/** Whether a line is another user's comment that the user has not seen in this thread. */
const isUnopenedComment = (line: ConversationLine, thread: number, me: string, done: ReadEntries): boolean =>
  line.isComment === true && keyOf(line.from) !== keyOf(me) && !isMarked(done, line.id, thread);

/**
 * Returns the first message of the thread that has these lines. If that message is gone or hidden, they begin
 * with a reply, whose entry in Activity names it.
 */
function threadOf({ activity }: ChatState, [first]: Lines): number {
  if (first === undefined || first.about === 0) return first?.id ?? 0;
  return activity?.lines.find(({ id }) => id === first.id)?.thread ?? first.about;
}

/** The unread entries of Activity in a thread, which can include its first message. Newest first. */
const unreadEntriesIn = (state: ChatState, thread: number): readonly Entry[] =>
  unreadEntries(state).filter((entry) => (entry.thread || entry.id) === thread);

/** Whether one of a thread's lines is an unread entry, and precedes the line `from`. */
export function hasSkippedEntries(state: ChatState, lines: Lines, from: number | null): boolean {
  if (from === null || from === Infinity) return false;
  const firstId = lines[0]?.id ?? 0;
  return unreadEntriesIn(state, threadOf(state, lines)).some(({ id }) => id >= firstId && id < from);
}

/**
 * Returns the ID of a thread's first unread line; 0 if there is none. That is an unread entry of Activity, or
 * a comment after the last line that the user is known to have seen.
 * @param readAtOpening the room's read mark when the user opened it.
 */
export function firstUnreadIn(state: ChatState, lines: Lines, readAtOpening: number): number {
  const { activity, account } = state;
  if (activity === null) return 0;

  const { done } = activity;
  const me = account?.name ?? '';
  const thread = threadOf(state, lines);
  const unreadIds = new Set(unreadEntriesIn(state, thread).map(({ id }) => id));

  // Without a mark of its own, the thread counts as seen as far as the room. A reply shows that its author
  // had seen the thread, unless it has crossed others on its way.
  const isOwn = (line: ConversationLine): boolean => keyOf(line.from) === keyOf(me) && !line.isCrossed;
  const seenUpTo = Math.max(threadMarkOf(done, thread) || readAtOpening, lines.findLast(isOwn)?.id ?? 0);
  const isNewComment = (line: ConversationLine): boolean =>
    line.id > seenUpTo && isUnopenedComment(line, thread, me, done);

  // Before version 12, only the last reply that the user saw is marked.
  const openedUpTo = hasThreadMarks(done) ? 0 : (lines.findLast(({ id }) => done.also.includes(id))?.id ?? 0);
  const isUnread = (line: ConversationLine): boolean =>
    unreadIds.has(line.id) || (line.id > openedUpTo && isNewComment(line));
  return lines.find((line) => isMessage(line) && isUnread(line))?.id ?? 0;
}

/**
 * Returns the threads with an unread entry in Activity, and the unmuted ones that end with an unopened
 * comment from after the user's last visit.
 * @param readAtOpening the room's read mark when the user opened it.
 */
export function threadsWithNewReplies(
  state: ChatState,
  summaries: ReplySummaries,
  readAtOpening: number,
): ReadonlySet<number> {
  const { activity, account } = state;
  if (activity === null) return new Set();

  const threads = new Set(unreadEntries(state).map(({ thread }) => thread));
  for (const [thread, summary] of summaries) {
    const last = summary.beforeCrossed ?? summary.last;
    const isNew =
      last.id > readAtOpening && isUnopenedComment(last, thread, account?.name ?? '', activity.done);
    if (isNew && !activity.muted.includes(thread)) threads.add(thread);
  }
  return threads;
}

/** What the user has read by scrolling through a part of a thread. */
interface ThreadReading {
  readonly thread: number;
  /** The thread's new read mark; 0 if it needs none. */
  readonly upTo: number;
  /** The IDs of the messages that were seen. */
  readonly seenIds: ReadonlySet<number>;
}

/**
 * Decides how far a thread is read, after the user has seen its lines between two IDs. The mark stops before
 * an unread entry that they have not seen, because a link led past it, or because the panel lacks it.
 */
export function threadReading(
  state: ChatState,
  lines: Lines,
  { from, last }: Pick<VisibleRange, 'from' | 'last'>,
): ThreadReading {
  const thread = threadOf(state, lines);
  const seen = lines.filter((line) => isMessage(line) && line.id >= from && line.id <= last);
  const seenIds = new Set(seen.map(({ id }) => id));

  const unread = unreadEntriesIn(state, thread);
  const skippedId = unread.findLast(({ id }) => !seenIds.has(id))?.id ?? Infinity;
  const lastRead = seen.findLast((line) => line.id < skippedId && !line.isCrossed);
  if (lastRead === undefined || state.activity === null) return { thread, upTo: 0, seenIds };

  // A thread without unread entries needs a mark too, to clear its sign "New" in the room.
  const isNew = isUnopenedComment(lastRead, thread, state.account?.name ?? '', state.activity.done);
  const needsMark = isNew || unread.some(({ id }) => id <= lastRead.id);
  return { thread, upTo: needsMark ? lastRead.id : 0, seenIds };
}
