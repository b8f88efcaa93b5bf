/*
 * Decides whether a message is unread, for badges, the page's title, Activity, notifications and emails.
 *
 * An account has two independent read marks. `read` moves the mark of one conversation, and
 * `entry-marks.ts` has the marks in Activity, the account's list of mentions and thread replies in all rooms.
 */

import { NO_MESSAGE } from '../ids.ts';
import { floorOf, isMarked, type ReadEntries } from './entry-marks.ts';

/** The most threads that an account follows. */
export const MAX_FOLLOWED = 200;

/** The account's marks in one conversation. */
export interface ConversationMarks {
  /** The last line that the account has read. */
  readonly readUpTo: number;
  /** The message from which the account marked the conversation as unread again, or 0. */
  readonly unreadFrom: number;
}

/** Another user's message, as it relates to one account. */
export interface ReceivedMessage {
  readonly id: number;
  /** The first message of its thread; 0 if it is no reply. */
  readonly thread?: number | undefined;
  /** Whether it is a reply that appears only in its thread. */
  readonly isComment?: boolean | undefined;
  /**
   * Whether it needs no read mark. That holds if the account joined the room later, or replied later in its
   * thread. Unless it is a comment, a later post in the conversation settles it too.
   */
  readonly isSettled?: boolean | undefined;
}

/**
 * Whether a message is unread. A message that is an entry of Activity is read once either mark covers it. A
 * comment is the exception: the conversation's mark never covers it, because the page hides comments in the
 * room.
 * @param entries null if the message is not an entry of Activity.
 */
export function isUnread(
  { id, thread = NO_MESSAGE, isComment = false, isSettled = false }: ReceivedMessage,
  { readUpTo, unreadFrom }: ConversationMarks,
  entries: ReadEntries | null,
): boolean {
  if (entries !== null && isMarked(entries, id, thread)) return false;
  if (isComment) return !isSettled && (entries === null || id > floorOf(entries));

  // Marking a conversation as unread again overrides its read mark.
  if (unreadFrom > NO_MESSAGE) return id >= unreadFrom;
  return id > readUpTo && !isSettled;
}

/** The marks of a conversation in which nothing was read. */
export const NOTHING_READ: ConversationMarks = { readUpTo: NO_MESSAGE, unreadFrom: NO_MESSAGE };
