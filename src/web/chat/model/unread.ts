/*
 * Counts what is unread in a conversation, for the sidebar, the menus and the tab's title. A conversation's
 * own counts lack its comments, which are the replies that appear only in their thread. Activity has those.
 */

import { unreadEntries } from './activity.ts';
import type { ChatState } from './chat-state.ts';
import { isRoom, keyOf, type Conversation } from './conversation.ts';
import { notifiedCount } from './history.ts';

export interface UnreadCounts {
  /** The messages that the user is notified of. */
  readonly alerts: number;
  /** All other unread messages. */
  readonly others: number;
  /** The messages in a room that mention the user, or reply to them. */
  readonly mentions: number;
}

/** A render asks once for each conversation, so a state's entries are counted only once. */
const commentCounts = new WeakMap<ChatState, ReadonlyMap<string, number>>();

/** The number of a conversation's comments that are unread in Activity, even if it is muted. */
export function unreadComments(state: ChatState, name: string): number {
  const known = commentCounts.get(state);
  if (known !== undefined) return known.get(keyOf(name)) ?? 0;

  const counts = new Map<string, number>();
  for (const { conversation, isComment } of unreadEntries(state))
    if (isComment === true) counts.set(keyOf(conversation), (counts.get(keyOf(conversation)) ?? 0) + 1);
  commentCounts.set(state, counts);
  return counts.get(keyOf(name)) ?? 0;
}

/** The counts that the page shows for a conversation. A muted one shows none. */
export function unreadCounts(state: ChatState, conversation: Conversation): UnreadCounts {
  const { name, notify, unread, mentions } = conversation;
  if (notify === 'none') return { alerts: 0, others: 0, mentions: 0 };

  const notified = notifiedCount(conversation);
  const comments = unreadComments(state, name);
  return {
    alerts: notified + comments,
    others: unread - notified,
    mentions: isRoom(name) ? mentions + comments : 0,
  };
}
