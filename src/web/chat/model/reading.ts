import type { ConversationLine } from '../../../client/server-line.ts';
import { firstId } from './history.ts';
import { MAX_COUNTED, isText, keyOf, linesOf, readsAll, type Talk } from './talk.ts';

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
export function readTo(talk: Talk, me: string): number {
  const mine = linesOf(talk).findLast((line) => readsAll(talk, line, me));
  return Math.max(talk.readUpTo, mine?.id ?? 0);
}

/** The messages of others after this line, among those that are shown. */
export const textsAfter = (talk: Talk, id: number, me: string): readonly ConversationLine[] =>
  (talk.excerpt ?? talk).pages.flatMap(({ lines }) =>
    lines.filter((line) => line.id > id && isText(line) && keyOf(line.from) !== keyOf(me)),
  );

/** Whether an unread message may lie before this line. The read mark must not pass over it. */
export function hasUnreadBefore(talk: Talk, id: number, me: string): boolean {
  const { pages, older } = talk.excerpt ?? talk;
  const mark = readTo(talk, me);
  const oldest = firstId(pages) ?? Infinity;
  const unread = textsAfter(talk, mark, me);
  if (id < oldest || (unread[0]?.id ?? Infinity) < id) return true;
  if (older === 'nothing' || oldest <= mark) return false;
  // The mark is not loaded. Only the cluster's count can prove that no message lies between.
  const isCounted = talk.excerpt === null && older === 'more' && talk.unread < MAX_COUNTED;
  return !isCounted || talk.unread > unread.length;
}
