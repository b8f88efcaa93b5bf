/*
 * A guest is an account that sees only the rooms to which a room operator has admitted it, and only the
 * people with whom it shares a conversation. `MessageReader` guards messages for everybody. This file guards
 * the names and the existence of rooms and people.
 *
 * The rules never let a guest be an administrator, a bot, a room's owner or operator, or in a user group. So
 * the code for those rights needs no check of its own. Sign-up is never open while a guest exists.
 */

import { countEntries } from '../../base/work.ts';
import type { AccountIndex } from '../ids.ts';
import type { ChatState } from './chat-state.ts';
import { memberOf, type Room } from './conversation.ts';

export const hasGuests = ({ people }: ChatState): boolean => people.guests.size > 0;

export const isGuest = ({ people }: ChatState, account: AccountIndex): boolean =>
  people.guests.size > 0 && people.guests.count(account) > 0;

/** How many members of the room are guests. It scans the members or all guests, whichever are fewer. */
export function guestCountIn(state: ChatState, room: Readonly<Room>): number {
  if (!hasGuests(state)) return 0;

  const { guests } = state.people;
  const candidates = guests.size < room.memberships.size ? guests.fields() : [...room.memberships.keys()];
  countEntries(candidates.length);
  return candidates.filter((it) => isGuest(state, it) && memberOf(room, it) !== null).length;
}

/** Prompts the devices in the account's rooms to reload them, because their numbers of guests change. */
export function reportGuestCounts({ conversations, pendingChanges }: ChatState, account: AccountIndex): void {
  for (const index of conversations.of(account))
    if (!conversations.isPair(index)) pendingChanges.roomSettings(index);
}
