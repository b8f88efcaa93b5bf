/*
 * Decides whether a message is unread, for badges, the page's title, Activity, notifications and emails.
 *
 * An account has two independent read marks. `read` moves the mark of one conversation, and `activity-read`
 * marks entries of Activity, the account's list of mentions and thread replies in all rooms.
 */

import { NO_MESSAGE } from '../ids.ts';

/** The cluster keeps this many individually read entries for an account, the newest ones. */
export const MAX_READ_ENTRIES = 200;

/** The most threads that an account follows. */
export const MAX_FOLLOWED = 200;

/** Which entries of Activity the account has read. */
export interface ReadEntries {
  /** All entries up to this message ID are read. */
  readonly upTo: number;
  /** The IDs of entries above `upTo` that were read individually, ascending. */
  readonly also: readonly number[];
}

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
  { id, isComment = false, isSettled = false }: ReceivedMessage,
  { readUpTo, unreadFrom }: ConversationMarks,
  entries: ReadEntries | null,
): boolean {
  const isReadInActivity = entries !== null && (id <= entries.upTo || entries.also.includes(id));
  if (isReadInActivity) return false;

  // When `entries.also` is full, it drops its oldest IDs, and those comments must not become unread again. So
  // everything below its oldest ID then counts as read. While it is shorter, `at` finds nothing.
  if (isComment) {
    const oldestOfFullList = entries?.also.at(-MAX_READ_ENTRIES) ?? NO_MESSAGE;
    return !isSettled && id > oldestOfFullList;
  }

  // Marking a conversation as unread again overrides its read mark.
  if (unreadFrom > NO_MESSAGE) return id >= unreadFrom;
  return id > readUpTo && !isSettled;
}

/** The marks of a conversation in which nothing was read. */
export const NOTHING_READ: ConversationMarks = { readUpTo: NO_MESSAGE, unreadFrom: NO_MESSAGE };
