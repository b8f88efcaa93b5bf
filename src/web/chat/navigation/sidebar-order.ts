/* The order of the conversations in the sidebar. A room in which `nobody` writes is archived. */

import { locale } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isDirectOrGroup, keyOf, lastMessageTime, type Conversation } from '../model/conversation.ts';
import { notifiedCount } from '../model/history.ts';
import { conversationName } from '../model/names.ts';

const BY_NAME = new Intl.Collator(locale);

/** Sorts conversations into the sidebar's sections. A favourite appears only among the favourites. */
export function sectionsOf(
  state: ChatState,
  conversations: readonly Conversation[],
): Record<'starred' | 'rooms' | 'people' | 'archived', readonly Conversation[]> {
  const others = conversations.filter(({ isStarred }) => !isStarred);
  const rooms = others
    .filter(({ name }) => !isDirectOrGroup(state, name))
    .sort((a, b) => BY_NAME.compare(conversationName(state, a.name), conversationName(state, b.name)));
  const isArchived = ({ name }: Conversation): boolean => state.rooms.get(keyOf(name))?.writes === 'nobody';

  return {
    starred: conversations.filter(({ isStarred }) => isStarred),
    rooms: rooms.filter((room) => !isArchived(room)),
    people: others.filter(({ name }) => isDirectOrGroup(state, name)).sort(byNewestMessage),
    archived: rooms.filter(isArchived),
  };
}

/** Puts the conversation with the newer message first. The times are ISO strings, which sort as text. */
function byNewestMessage(a: Conversation, b: Conversation): number {
  if (lastMessageTime(a) === lastMessageTime(b)) return 0;
  return lastMessageTime(a) > lastMessageTime(b) ? -1 : 1;
}

/** Puts conversations that notify the user first, such as direct messages and rooms with a mention. */
export const byUrgency = (a: Conversation, b: Conversation): number =>
  Math.sign(notifiedCount(b)) - Math.sign(notifiedCount(a)) || byNewestMessage(a, b);
