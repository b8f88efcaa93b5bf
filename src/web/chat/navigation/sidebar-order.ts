/* The order of conversations in the sidebar and in Ctrl+K. A room in which `nobody` writes is archived. */

import { normalText } from '../../../chat/text/visible-text.ts';
import { locale } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import {
  isDirectOrGroup,
  keyOf,
  lastMessageTime,
  unclosedConversations,
  type Conversation,
} from '../model/conversation.ts';
import { conversationName } from '../model/names.ts';
import { colleaguesFirst } from '../model/people-order.ts';
import { unreadCounts } from '../model/unread.ts';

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
  const sortedByName = (all: readonly Conversation[]): Conversation[] =>
    all
      .map((conversation) => ({ conversation, shown: conversationName(state, conversation.name) }))
      .sort((a, b) => BY_NAME.compare(a.shown, b.shown))
      .map(({ conversation }) => conversation);

  const own = new Map(sectionNames(state).map((name): [string, Conversation[]] => [name, []]));
  const others: Conversation[] = [];
  for (const it of conversations) if (!it.isStarred) (own.get(it.section ?? '') ?? others).push(it);
  for (const [name, section] of own) own.set(name, sortedByName(section));

  const rooms = sortedByName(others.filter(({ name }) => !isDirectOrGroup(state, name)));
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
  const [timeOfA, timeOfB] = [lastMessageTime(a), lastMessageTime(b)];
  if (timeOfA === timeOfB) return 0;
  return timeOfA > timeOfB ? -1 : 1;
}

/** Muted messages do not count. A room to which the user was added is unread even without a message. */
export function isUnread(state: ChatState, conversation: Conversation): boolean {
  const { alerts, others } = unreadCounts(state, conversation);
  return alerts + others > 0 || state.rooms.get(keyOf(conversation.name))?.isUnopened === true;
}

/** The unread conversations. Those that notify the user come first, such as rooms with a mention. */
export function unreadByUrgency(
  state: ChatState,
  conversations: readonly Conversation[],
): readonly Conversation[] {
  const urgencyOf = (it: Conversation): number => Math.sign(unreadCounts(state, it).alerts);
  return conversations
    .filter((it) => isUnread(state, it))
    .sort((a, b) => urgencyOf(b) - urgencyOf(a) || byNewestMessage(a, b));
}

/** Ctrl+K moves at most this many unread conversations ahead, which leaves room for visited ones. */
const MAX_UNREAD_OFFERED = 5;

/**
 * The conversations that Ctrl+K offers before the user types: the previous one, the most urgent unread ones,
 * other visited ones, and those with the newest messages. The open one is left out, so Enter goes back.
 * @param visited the keys of the conversations that were open, the latest first.
 */
export function offeredConversations(
  state: ChatState,
  visited: readonly string[],
  open: string | null,
): readonly string[] {
  const listed = unclosedConversations(state).filter(({ name }) => keyOf(name) !== keyOf(open ?? ''));
  const names = new Map(listed.map(({ name }) => [keyOf(name), name]));
  const inOrder = (all: readonly Conversation[]): readonly string[] =>
    colleaguesFirst(
      state.people,
      all.map(({ name }) => name),
    );

  // A visited conversation is skipped if it is no longer listed.
  const recent = visited.flatMap((key) => names.get(key) ?? []);
  const unread = unreadByUrgency(state, listed).slice(0, MAX_UNREAD_OFFERED);
  return [...new Set([...recent.slice(0, 1), ...inOrder(unread), ...recent, ...inOrder(listed)])];
}
