/* Updates the page when another account is deleted. Nothing of it may pass to the next user with its name. */

import type { ChatState } from '../model/chat-state.ts';
import { keyOf } from '../model/conversation.ts';
import { withAuthorDeleted } from '../model/line-copies.ts';
import type { ChatSession } from './chat-session.ts';
import { withPresence } from './notices.ts';

/** Handles the `!deleted` notice. */
export function onAccountDeleted(session: ChatSession, name: string, upTo: number): void {
  const { state, people, refresher, activity, lists } = session;
  state.change((now) => ({
    ...withAuthorDeleted(now, name, upTo),
    online: withPresence(now.online, name, 'offline'),
  }));
  people.forget(name);
  refresher.markReactions();
  activity.markThreadsStale();

  // The direct conversation with the account gets another name, and the next user may take the old one.
  const { conversations, blocked, rooms } = state.value;
  if (conversations.has(keyOf(name))) refresher.markConversation(name);
  const isInGroup = [...rooms.values()].some(({ talk }) => talk?.includes(name));
  const isAdder = [...rooms.values()].some(({ addedBy }) => addedBy === name);
  if (isInGroup || isAdder || blocked.has(keyOf(name)) || isInvitedBy(state.value, name)) void lists.load();
}

export const isInvitedBy = ({ rooms }: ChatState, name: string): boolean =>
  [...rooms.values()].some(({ invitedBy }) => invitedBy === name);
