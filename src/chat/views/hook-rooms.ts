/*
 * A webhook's own rooms, and the names and IDs by which its senders find them. No result depends on any other
 * room, so the holder of its secret code cannot tell whether such a room exists.
 *
 * An "old" name or ID is one that the room had in the chat from which it was imported. Senders
 * use Conclave's imitations of the APIs of Slack and Mattermost, and may still be set up with these.
 */

import { parseWhole } from '../../base/whole-number.ts';
import { conversationIndex, type ConversationIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { MAX_OLD_NAME_LENGTH, type Room } from '../state/conversation.ts';
import { channelNameKey, mattermostChannelOf } from '../state/origins.ts';
import { inEachRoom, servesRoom, type Hook } from '../state/settings-and-hooks.ts';

/** All that the holder of a code may learn about one of its rooms. The names have no `#`. */
export interface OwnRoom {
  readonly index: ConversationIndex;
  readonly name: string;
  /** Empty if the room has none. */
  readonly displayName: string;
  /** Its old names, as far as they differ from `name`. */
  readonly oldNames: readonly string[];
  /** The team in Mattermost from which it was imported; empty if there is none. */
  readonly oldTeam: string;
  readonly isPrivate: boolean;
  readonly isArchived: boolean;
}

/** A room's ID in the responses of both APIs: `C`, and its index with leading zeros. */
const ROOM_ID = /^c(0\d{9,24})$/i;

/** The index in such an ID. Any other text gives 0, which no room has. */
export const roomIndexIn = (id: string): ConversationIndex =>
  conversationIndex(parseWhole(ROOM_ID.exec(id)?.[1] ?? '', { notation: 'padded' }) ?? 0);

/** The records of the webhook's rooms, in the order in which they were added. */
export const roomsOfHook = (state: ChatState, hook: Hook): readonly Readonly<Room>[] =>
  inEachRoom(state, hook).flatMap(({ room: index }) => {
    const room = state.conversations.table.get(index);
    return room?.kind === 'room' ? room : [];
  });

/** The webhook's rooms, in the order in which they were added. */
export const listOwnRooms = (state: ChatState, hook: Hook): readonly OwnRoom[] =>
  roomsOfHook(state, hook).map((room) => ({
    index: room.index,
    name: room.name.slice(1),
    displayName: room.displayName,
    oldNames: oldNamesOf(room).filter((it) => `#${it}` !== room.name),
    oldTeam: mattermostChannelOf(room.origin)?.team ?? '',
    isPrivate: room.entry !== 'open',
    isArchived: room.writes === 'nobody',
  }));

/**
 * Finds one of the webhook's rooms. An old name or ID that several of them share finds none, because a guess
 * could show the post to the wrong people.
 * @param name `#`, and then a name or an old ID.
 * @param index the room's index, if `name` has the form of an ID from a response.
 * @param team the team in Mattermost whose channel is meant; empty if unknown.
 */
export function findOwnRoom(
  state: ChatState,
  hook: Hook,
  name: string,
  index: ConversationIndex,
  team: string,
): ConversationIndex | undefined {
  const isOwn = (room: ConversationIndex | undefined): boolean =>
    room !== undefined && servesRoom(state, hook, room);
  const channel = name.slice(1);

  // Each team has a `town-square`, and only one of them can keep that name here.
  const inTeam = team === '' ? undefined : findInTeam(roomsOfHook(state, hook), team, channel);
  if (inTeam !== undefined) return inTeam;

  // Then try the current name, an old ID, the index, and an old name. An old ID precedes the index, because
  // Slack's `C0123456789` has the form of an ID from a response.
  const withOldId = theOnly(state.conversations.bySlackId.of(channel).filter(isOwn));
  const found = [state.conversations.findRoom(name), withOldId, index].find(isOwn);
  return found ?? findByOldName(roomsOfHook(state, hook), channel);
}

function findInTeam(
  rooms: readonly Readonly<Room>[],
  team: string,
  name: string,
): ConversationIndex | undefined {
  // An origin has both names in lower case.
  const [wantedTeam, wantedName] = [team.toLowerCase(), name.toLowerCase()];
  const matches = rooms.filter(({ origin }) => {
    const channel = mattermostChannelOf(origin);
    return channel?.team === wantedTeam && channel.name === wantedName;
  });
  return theOnly(matches)?.index;
}

function findByOldName(rooms: readonly Readonly<Room>[], name: string): ConversationIndex | undefined {
  // Normalizing can take quadratic time, and no old name is this long.
  if (name.length > MAX_OLD_NAME_LENGTH) return undefined;

  const key = channelNameKey(name);
  return theOnly(rooms.filter((room) => oldNamesOf(room).some((it) => channelNameKey(it) === key)))?.index;
}

/** The name that an import has stored, and the one in the origin of a channel from Mattermost. */
function oldNamesOf({ oldName, origin }: Readonly<Room>): readonly string[] {
  const names = new Set([oldName, mattermostChannelOf(origin)?.name ?? '']);
  return [...names].filter((it) => it !== '');
}

/** The one item of a list; undefined if it has none, or several. */
export const theOnly = <Item>(items: readonly Item[]): Item | undefined =>
  items.length === 1 ? items[0] : undefined;
