/*
 * Decides which messages of the open thread are unread, and how far the user has read it. `new-replies.ts`
 * holds what the cluster knows about that. A comment is a reply that appears only in its thread.
 */

import { isMarked, threadMarkOf } from '../../../chat/text/entry-marks.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { mayLackUnread, unreadEntries, type Activity } from './activity.ts';
import type { ChatState } from './chat-state.ts';
import { isText, keyOf } from './conversation.ts';
import { isUnopenedComment } from './new-replies.ts';
import type { VisibleRange } from './reading.ts';

/** A thread as its panel shows it. */
export interface ShownThread {
  /** Oldest first. */
  readonly lines: readonly ConversationLine[];
  /** The room's read mark when the user opened the room. */
  readonly readAtOpening: number;
}

/** Whether a line has a row of its own in a thread. A message's further files do not. */
export const isMessage = (line: ConversationLine): boolean => isText(line) && line.isContinued !== true;

/**
 * Returns the ID of the thread's first message. If that message is gone or hidden, the lines begin with a
 * reply, whose entry in Activity names it.
 */
function rootOf({ lines: entries }: Activity, { lines: [first] }: ShownThread): number {
  if (first === undefined || first.about === 0) return first?.id ?? 0;
  return entries.find(({ id }) => id === first.id)?.thread ?? first.about;
}

/** The IDs of the unread entries of Activity in a thread, which can include its first message. */
const unreadEntriesIn = (state: ChatState, root: number): readonly number[] =>
  unreadEntries(state).flatMap(({ id, thread }) => ((thread || id) === root ? id : []));

/** The ID up to which the user is taken to have seen the comments that are not in their Activity. */
function lastSeenId(activity: Activity, thread: ShownThread, me: string): number {
  const { lines, readAtOpening } = thread;
  const { done } = activity;

  // Marks from before version 12 name the last reply that was opened. On an entry, a mark reads only that.
  const isEntry = (id: number): boolean => activity.lines.some((entry) => entry.id === id);
  const isLastOpened = (id: number): boolean => done.also.includes(id) && !isEntry(id);
  // A reply shows that its author had seen the thread, unless it has crossed others on its way.
  const last = lines.findLast(
    ({ id, from, isCrossed }) => (keyOf(from) === keyOf(me) && !isCrossed) || isLastOpened(id),
  );

  // Without a mark of its own, the thread counts as seen as far as the room.
  return Math.max(threadMarkOf(done, rootOf(activity, thread)) || readAtOpening, last?.id ?? 0);
}

/** Returns the IDs of the thread's unread messages, oldest first. */
export function unreadInThread(state: ChatState, thread: ShownThread): readonly number[] {
  const { activity, account } = state;
  if (activity === null) return [];

  const { done } = activity;
  const me = account?.name ?? '';
  const root = rootOf(activity, thread);
  const entryIds = new Set(unreadEntriesIn(state, root));
  const seenUpTo = lastSeenId(activity, thread, me);

  // The page loads a bounded number of unread entries. A thread's mark must not pass one that it lacks.
  const mayBeUnloadedEntry = ({ id, from }: ConversationLine): boolean =>
    mayLackUnread(activity, id) && keyOf(from) !== keyOf(me) && !isMarked(done, id, root);
  const isUnread = (line: ConversationLine): boolean =>
    entryIds.has(line.id) ||
    (line.id > seenUpTo && isUnopenedComment(line, root, me, done)) ||
    mayBeUnloadedEntry(line);
  return thread.lines.flatMap((line) => (isMessage(line) && isUnread(line) ? line.id : []));
}

/** What the user has read by scrolling through a part of a thread. */
interface ThreadReading {
  readonly root: number;
  /** The thread's new read mark; 0 if it needs none. */
  readonly upTo: number;
  /** The IDs of the messages that were seen. */
  readonly seenIds: ReadonlySet<number>;
}

/**
 * Decides how far a thread is read, after the user has seen its lines between two IDs. The mark stops before
 * an unread message that they have not seen, because a link led past it, or because the panel lacks it.
 */
export function threadReading(
  state: ChatState,
  thread: ShownThread,
  { from, last }: Pick<VisibleRange, 'from' | 'last'>,
): ThreadReading {
  const { activity, account } = state;
  const seen = thread.lines.filter((line) => isMessage(line) && line.id >= from && line.id <= last);
  const seenIds = new Set(seen.map(({ id }) => id));
  if (activity === null) return { root: 0, upTo: 0, seenIds };

  const root = rootOf(activity, thread);
  const unreadIds = [...unreadInThread(state, thread), ...unreadEntriesIn(state, root)].sort((a, b) => a - b);
  const skippedId = unreadIds.find((id) => !seenIds.has(id)) ?? Infinity;
  const lastRead = seen.findLast((line) => line.id < skippedId && !line.isCrossed);
  if (lastRead === undefined) return { root, upTo: 0, seenIds };

  // Any unopened comment needs a mark, because the room may show the sign "New" for it.
  const readsUnread = unreadIds.some((id) => id <= lastRead.id);
  const needsMark = readsUnread || isUnopenedComment(lastRead, root, account?.name ?? '', activity.done);
  return { root, upTo: needsMark ? lastRead.id : 0, seenIds };
}
