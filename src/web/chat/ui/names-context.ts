/*
 * A Preact context with the lookups for names of people and rooms, so that the components of a message do not
 * need the whole state. `keyOf` converts a name to lower case.
 */

import { createContext } from 'preact';
import type { ConversationLine } from '../../../client/server-line.ts';
import { localText } from '../model/built-in-messages.ts';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf } from '../model/conversation.ts';
import { roomTitle, shownName, type Mentionable } from '../model/names.ts';
import { colleaguesFirst } from '../model/people-order.ts';
import { isBuiltIn, accountLabel, markedName } from '../model/roles.ts';
import { roomLinker, type RoomLinker } from '../model/room-links.ts';
import { pauseText } from '../model/schedules.ts';

/** The name lookups that rendering a message needs. */
export interface Names {
  /** The user's account. */
  readonly me: string;
  /** The loaded profiles. */
  readonly people: ChatState['people'];
  /** The display name of an account. */
  readonly shown: (name: string) => string;
  readonly isPerson: (name: string) => boolean;
  readonly isBot: (name: string) => boolean;
  readonly isBuiltIn: (name: string) => boolean;
  /** A line's text, which is translated if the built-in account has sent it. */
  readonly localText: (line: ConversationLine) => string;
  /** These accounts' names for a sentence, with bots and deactivated accounts last and marked. */
  readonly listed: (names: readonly string[]) => readonly string[];
  /** "Bot", "Guest", "Deactivated" or "Administrator"; empty for other accounts. */
  readonly label: (name: string) => string;
  /** The text that says that an account has paused its notifications; empty if it has not. */
  readonly pause: (name: string) => string;
  readonly isRoom: (name: string) => boolean;
  /** The display name of a room, with its `#`. */
  readonly title: (room: string) => string;
  /** Turns the names of rooms in a parsed message into links. */
  readonly linkRooms: RoomLinker;
  /** All rooms that the user can see, without the `#`. */
  readonly rooms: readonly Mentionable[];
  readonly userGroups: ChatState['userGroups'];
}

/**
 * Builds the lookups from the page's state. A room's `talk` field is null unless it is a group conversation.
 */
export const namesOf = ({ account, people, online, conversations, rooms, userGroups }: ChatState): Names => ({
  me: account?.name ?? '',
  people,
  shown: (name) => shownName(people, name),
  isPerson: (name) => people.has(keyOf(name)) || online.has(keyOf(name)) || conversations.has(keyOf(name)),
  isBot: (name) => people.get(keyOf(name))?.isBot === true,
  isBuiltIn: (name) => isBuiltIn(people, name),
  localText: (line) => localText({ people, rooms }, line),
  listed: (names) => colleaguesFirst(people, names).map((name) => markedName(people, name)),
  label: (name) => accountLabel(people.get(keyOf(name))),
  pause: (name) => pauseText(people.get(keyOf(name))),
  isRoom: (name) => rooms.has(keyOf(name)),
  title: (name) => roomTitle(rooms.get(keyOf(name)) ?? { name }, rooms),
  linkRooms: roomLinker(rooms),
  userGroups,
  rooms: [...rooms.values()].flatMap(({ name, displayName = '', talk: groupMembers }) =>
    groupMembers === null ? { name: name.slice(1), displayName } : [],
  ),
});

/** Provides the lookups to the components of a conversation. */
export const NamesContext = createContext<Names>({
  me: '',
  people: new Map(),
  shown: (name) => name,
  isPerson: () => false,
  isBot: () => false,
  isBuiltIn: () => false,
  localText: ({ text }) => text,
  listed: (names) => names,
  label: () => '',
  pause: () => '',
  isRoom: () => false,
  title: (name) => name,
  linkRooms: (parts) => parts,
  rooms: [],
  userGroups: [],
});
