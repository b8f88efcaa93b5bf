/*
 * Decides which messages count as read. A line is a message or an event in a conversation's history, and the
 * read mark (`readUpTo`) is the ID of the last line that the user has read. `older` says whether lines exist
 * before the loaded ones.
 */

import type { ConversationLine } from '../../../client/server-line.ts';
import { firstId } from './history.ts';
import type { ChatState } from './chat-state.ts';
import {
  MAX_COUNTED,
  isCountable,
  isDirectOrGroup,
  isText,
  keyOf,
  linesOf,
  marksAllRead,
  mentionsUser,
  type Conversation,
} from './conversation.ts';

/** The part of a conversation that is on the screen, as message IDs. */
export interface VisibleRange {
  readonly first: number;
  readonly last: number;
  /**
   * The first message of the range that the user has scrolled through without a jump. Infinity if the page
   * chose the position, so that nothing counts as read yet.
   */
  readonly from: number;
  /** Whether the view is at the end, and scrolls as new lines arrive. */
  readonly isAtEnd: boolean;
}

export const NOTHING_VISIBLE: VisibleRange = { first: Infinity, last: 0, from: Infinity, isAtEnd: false };

/** Returns the newest loaded line of a conversation that has none missing before it; 0 if there is none. */
export function newestShown(conversation: Conversation | undefined): number {
  if (conversation === undefined || conversation.older === 'unknown') return 0;
  const firstUnpushed = conversation.unpushed?.[0] ?? Infinity;
  return linesOf(conversation).findLast(({ id }) => id < firstUnpushed)?.id ?? 0;
}

/** The last line that counts as read: the read mark, or the account's last message in the conversation. */
export function lastReadId(conversation: Conversation, me: string): number {
  const ownMessage = linesOf(conversation).findLast((line) => marksAllRead(conversation, line, me));
  return Math.max(conversation.readUpTo, ownMessage?.id ?? 0);
}

/**
 * Returns the loaded messages from other users after this ID. While an excerpt of older history is shown,
 * only that is searched.
 */
export const othersMessagesAfter = (
  conversation: Conversation,
  id: number,
  me: string,
): readonly ConversationLine[] =>
  (conversation.excerpt ?? conversation).pages.flatMap(({ lines }) =>
    lines.filter((line) => line.id > id && isCountable(line) && keyOf(line.from) !== keyOf(me)),
  );

/**
 * Whether the cluster may learn late that the user has read up to this line. That holds for plain messages
 * that arrive in a room while the user is watching it. Anything that could notify must be marked at once, or
 * the user's other devices would announce it.
 */
export function canMarkLate(state: ChatState, conversation: Conversation, upTo: number): boolean {
  const { name, unread, notify, readUpTo } = conversation;
  if (isDirectOrGroup(state, name) || notify === 'all' || unread > 0) return false;

  // The read mark does not cover a comment, which is a reply that appears only in its thread.
  const lines = linesOf(conversation).filter(
    ({ id, isComment }) => id > readUpTo && id <= upTo && isComment !== true,
  );
  // Checking for `@` also catches `@here`, which is no mention but is listed in Activity.
  const isPlain = (line: ConversationLine): boolean =>
    isText(line) && line.about === 0 && !line.text.includes('@') && !mentionsUser(state, line.text, line.id);
  return lines.length > 0 && lines.every(isPlain);
}

/** Whether an unread message may lie before this line. The read mark must not pass over it. */
export function hasUnreadBefore(conversation: Conversation, id: number, me: string): boolean {
  const { pages, older } = conversation.excerpt ?? conversation;
  const lastRead = lastReadId(conversation, me);
  const oldestLoadedId = firstId(pages) ?? Infinity;
  const unread = othersMessagesAfter(conversation, lastRead, me);

  // Either the line is older than the loaded ones, so nothing is known, or a loaded unread one precedes it.
  if (id < oldestLoadedId || (unread[0]?.id ?? Infinity) < id) return true;

  const areAllUnreadLoaded = older === 'nothing' || oldestLoadedId <= lastRead;
  if (areAllUnreadLoaded) return false;

  // The line at the read mark is not loaded, so unread messages may precede the loaded ones. The cluster's
  // unread count rules that out only if it is exact, and no higher than the loaded count.
  const isCountExact = conversation.excerpt === null && older === 'more' && conversation.unread < MAX_COUNTED;
  return !isCountExact || conversation.unread > unread.length;
}
