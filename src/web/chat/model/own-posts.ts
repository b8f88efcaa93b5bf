/*
 * Finds the messages that one of the user's posts has hidden. A post is a message that is not a reply, and
 * the cluster counts everything before it as read. That is wrong for what was stored between the user's Enter
 * and the post, unless the user has seen it. On a bad link, that time can be minutes long.
 */

import type { ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from './chat-state.ts';
import { currentName, isCountable, keyOf, linesOf, marksAllRead, type Conversation } from './conversation.ts';
import { firstId } from './history.ts';
import { othersMessagesAfter } from './reading.ts';

/** A post from its Enter until the lines before it have been checked. It is stored with these field names. */
export interface OwnPost {
  /** The command that sends it. */
  readonly line: string;
  readonly to: string;
  /** The newest line that the user could have seen at Enter; 0 if the page knew of none. */
  readonly seenUpTo: number;
  /** Its ID; 0 until the cluster has confirmed it. */
  readonly id: number;
}

/** The result of a search for hidden messages, which goes from a post back to older lines. */
export interface Hidden {
  /** The oldest one so far. */
  readonly first: ConversationLine | undefined;
  /** Whether the search has reached a line that is read, so that it need not go on. */
  readonly isComplete: boolean;
}

const conversationOf = (state: ChatState, name: string): Conversation | undefined =>
  state.conversations.get(keyOf(currentName(state, name)));

/** Searches consecutive lines, given in ascending order, for the messages that a post has hidden. */
export function hiddenAmong(state: ChatState, post: OwnPost, lines: readonly ConversationLine[]): Hidden {
  const me = state.account?.name ?? '';
  const conversation = conversationOf(state, lines[0]?.conversation ?? post.to);
  if (conversation === undefined) return { first: undefined, isComplete: true };

  // An earlier post has been checked by the device that sent it.
  const before = lines.filter(({ id }) => id < post.id);
  const readUpTo = Math.max(post.seenUpTo, conversation.readUpTo);
  const lastRead = before.findLastIndex((it) => it.id <= readUpTo || marksAllRead(conversation, it, me));

  const first = before.slice(lastRead + 1).find((it) => isCountable(it) && keyOf(it.from) !== keyOf(me));
  return { first, isComplete: lastRead !== -1 };
}

/** Searches the loaded lines for the messages that a post has hidden. */
export function hiddenAmongLoaded(state: ChatState, post: OwnPost): Hidden {
  const conversation = conversationOf(state, post.to);
  const lines = conversation === undefined ? [] : linesOf(conversation);

  // Before the first request for history, the lines are the pushed ones, between which a gap leaves holes.
  const hasHoles = conversation?.older === 'unknown' && conversation.gaps > 0;
  const hasArrived =
    (lines.at(-1)?.id ?? 0) >= post.id && (conversation?.unpushed?.[0] ?? Infinity) > post.id;
  if (conversation === undefined || hasHoles || !hasArrived) return { first: undefined, isComplete: false };

  const { first, isComplete } = hiddenAmong(state, post, lines);
  return { first, isComplete: isComplete || conversation.older === 'nothing' };
}

/** The line up to which a conversation is read in spite of its unchecked posts; null if it has none. */
function readBeforePosts(state: ChatState, { name, readUpTo }: Conversation): number | null {
  // Posts are in the order of sending, but a file is sent long after its Enter.
  const posts = state.ownPosts.filter(({ to }) => conversationOf(state, to)?.name === name);
  return posts.length === 0 ? null : Math.max(Math.min(...posts.map(({ seenUpTo }) => seenUpTo)), readUpTo);
}

/**
 * Whether a message before this line may be hidden by a post that has not been checked yet. The read mark
 * must not pass over it.
 */
export function mayHideBefore(state: ChatState, conversation: Conversation, id: number): boolean {
  const readUpTo = readBeforePosts(state, conversation);
  if (readUpTo === null) return false;

  const { pages, older } = conversation.excerpt ?? conversation;
  const areAllLoaded = older === 'nothing' || (firstId(pages) ?? Infinity) <= readUpTo;
  const [firstUnread] = othersMessagesAfter(conversation, readUpTo, state.account?.name ?? '');
  return !areAllLoaded || (firstUnread?.id ?? Infinity) < id;
}

/** Whether this message is unread only because the page corrects a post that hides it, or is about to. */
export const isKeptUnread = (state: ChatState, conversation: Conversation, id: number): boolean =>
  conversation.unreadFrom > 0
    ? id >= conversation.unreadFrom
    : id > (readBeforePosts(state, conversation) ?? id);

/** Keeps a conversation's counts from dropping for a post until it is checked, so that no badge blinks. */
export function withHiddenCounted(state: ChatState, before: Conversation, now: Conversation): Conversation {
  const readUpTo = readBeforePosts(state, now);
  if (readUpTo === null) return now;

  const hidden = Math.min(
    before.unread,
    othersMessagesAfter(now, readUpTo, state.account?.name ?? '').length,
  );
  if (hidden <= now.unread) return now;
  return { ...now, unread: hidden, mentions: Math.min(before.mentions, hidden) };
}
