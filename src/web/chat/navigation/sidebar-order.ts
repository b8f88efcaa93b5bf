/* The order of the conversations in the sidebar. A room in which `nobody` writes is archived. */

import { normalText } from '../../../chat/text/visible-text.ts';
import { locale } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isDirectOrGroup, keyOf, lastMessageTime, type Conversation } from '../model/conversation.ts';
import { notifiedCount } from '../model/history.ts';
import { conversationName } from '../model/names.ts';

const BY_NAME = new Intl.Collator(locale);

/** The names of the user's own sections, in their order. A section exists while a conversation names it. */
export const sectionNames = ({ conversations }: ChatState): readonly string[] =>
  [...new Set([...conversations.values()].flatMap(({ section }) => section ?? []))].sort(BY_NAME.compare);

/** Returns the name to store for a typed one. If it differs from an existing one only in case, it is that. */
export function sectionNamed(typed: string, existing: readonly string[]): string {
  const name = normalText(typed);
  return existing.find((it) => keyOf(it) === keyOf(name)) ?? name;
}

interface Sections extends Record<'starred' | 'rooms' | 'people' | 'archived', readonly Conversation[]> {
  /** The user's own sections, by name. */
  readonly own: ReadonlyMap<string, readonly Conversation[]>;
}

/** Sorts conversations into the sidebar's sections. A favourite appears only among the favourites. */
export function sectionsOf(state: ChatState, conversations: readonly Conversation[]): Sections {
  const byName = (a: Conversation, b: Conversation): number =>
    BY_NAME.compare(conversationName(state, a.name), conversationName(state, b.name));

  const own = new Map(sectionNames(state).map((name): [string, Conversation[]] => [name, []]));
  const others: Conversation[] = [];
  for (const it of conversations) if (!it.isStarred) (own.get(it.section ?? '') ?? others).push(it);
  for (const section of own.values()) section.sort(byName);

  const rooms = others.filter(({ name }) => !isDirectOrGroup(state, name)).sort(byName);
  const isArchived = ({ name }: Conversation): boolean => state.rooms.get(keyOf(name))?.writes === 'nobody';

  return {
    starred: conversations.filter(({ isStarred }) => isStarred),
    own,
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
