/* The guests who read a room now or may come to read it, and whom a new guest would therefore meet there. */

import type { AccountIndex } from '../ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { memberOf, membershipIn, type Room } from './conversation.ts';
import { guestsWithEntryIn, isGuest } from './guests.ts';
import { welcomeRooms } from './settings-and-hooks.ts';

/** Whether new members join the room. They skip it while it is private. */
export const isWelcomeRoom = (state: ChatState, room: Readonly<Room>): boolean =>
  welcomeRooms(state).some((name) => state.conversations.findRoom(name) === room.index);

export interface GuestAudience {
  /** The guests who are members, the oldest account first. */
  readonly present: readonly AccountIndex[];
  /** The guests who are invited, in the same order. */
  readonly invited: readonly AccountIndex[];
  /** How many new guests can still sign up with the room's links. */
  readonly signUps: number;
}

export function guestAudienceOf(state: ChatState, room: Readonly<Room>): GuestAudience {
  const guests = guestsWithEntryIn(state, room).toSorted((a, b) => a - b);
  const present = guests.filter((it) => memberOf(room, it) !== null);
  if (room.groupAccounts !== null) return { present, invited: absentReaders(state, room), signUps: 0 };

  const links = state.people.invitationsToRoom.of(room.index).filter((it) => it.untilMs >= state.atMs);
  return {
    present,
    invited: guests.filter((it) => membershipIn(state, room, it)?.kind === 'invited'),
    signUps: links.reduce((sum, { uses }) => sum + uses, 0),
  };
}

/** Before version 13, an absent guest can be brought back into a group conversation, and reads it all. */
const absentReaders = (state: ChatState, group: Readonly<Room>): readonly AccountIndex[] =>
  state.rules >= VERSION_WITH.separatedGuests
    ? []
    : (group.groupAccounts ?? []).filter((it) => isGuest(state, it) && memberOf(group, it) === null);
