/*
 * Decides which threads a room marks as having new replies. A thread is known by its first message, and a
 * comment is a reply that appears only in its thread.
 *
 * Activity (the user's list of mentions and replies) knows exactly which replies are unread in the user's own
 * and followed threads. For other threads the cluster stores only the last reply that was opened.
 */

import { isMarked, type ReadEntries } from '../../../chat/text/entry-marks.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { unreadEntries } from './activity.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';
import type { ReplySummaries } from './history.ts';

/** Whether a line is another user's comment that the user has not seen in this thread. */
export const isUnopenedComment = (
  line: ConversationLine,
  thread: number,
  me: string,
  done: ReadEntries,
): boolean => line.isComment === true && keyOf(line.from) !== keyOf(me) && !isMarked(done, line.id, thread);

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
  const { activity } = state;
  if (activity === null) return new Set();

  const threads = new Set(unreadEntries(state).map(({ thread }) => thread));
  for (const [thread, { lastComment }] of summaries) {
    const isNew = lastComment > readAtOpening && !isMarked(activity.done, lastComment, thread);
    if (isNew && !activity.muted.includes(thread)) threads.add(thread);
  }
  return threads;
}
