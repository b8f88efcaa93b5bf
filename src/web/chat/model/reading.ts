import type { ConversationLine } from '../../../client/server-line.ts';
import { firstId } from './history.ts';
import { MAX_COUNTED, isText, keyOf, linesOf, readsAll, type Conversation } from './conversation.ts';

/** The part of a conversation that is on the screen, as message IDs. */
export interface Seen {
  readonly first: number;
  readonly last: number;
  /** Where the reader began to scroll towards these lines. Infinity: the page chose the position, so nothing counts as read yet. */
  readonly from: number;
  /** The view follows new lines. */
  readonly isAtEnd: boolean;
}

export const NOTHING_SEEN: Seen = { first: Infinity, last: 0, from: Infinity, isAtEnd: false };

/** The last line that counts as read: the read mark, or the account's last message in the conversation. */
export function readTo(conversation: Conversation, me: string): number {
  const mine = linesOf(conversation).findLast((line) => readsAll(conversation, line, me));
  return Math.max(conversation.readUpTo, mine?.id ?? 0);
}

/** The messages of others after this line, among those that are shown. */
export const textsAfter = (conversation: Conversation, id: number, me: string): readonly ConversationLine[] =>
  (conversation.excerpt ?? conversation).pages.flatMap(({ lines }) =>
    lines.filter((line) => line.id > id && isText(line) && keyOf(line.from) !== keyOf(me)),
  );

/** Whether an unread message may lie before this line. The read mark must not pass over it. */
export function hasUnreadBefore(conversation: Conversation, id: number, me: string): boolean {
  const { pages, older } = conversation.excerpt ?? conversation;
  const mark = readTo(conversation, me);
  const oldest = firstId(pages) ?? Infinity;
  const unread = textsAfter(conversation, mark, me);
  if (id < oldest || (unread[0]?.id ?? Infinity) < id) return true;
  if (older === 'nothing' || oldest <= mark) return false;
  // The mark is not loaded. Only the cluster's count can prove that no message lies between.
  const isCounted = conversation.excerpt === null && older === 'more' && conversation.unread < MAX_COUNTED;
  return !isCounted || conversation.unread > unread.length;
}
