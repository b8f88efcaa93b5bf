/* Removes a deleted account from its rooms, in bounded steps. */

import { VERSION_WITH_DEPARTURES } from '../newest-rules.ts';
import type { Change } from '../state/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { memberOf } from '../state/conversation.ts';
import type { Account } from '../state/records.ts';
import { leaveChanges } from './rooms.ts';

type Leaver = Pick<Account, 'index' | 'name'>;

/** One command removes the account from a fifth of the rooms that it may join, and from at most this many. */
const MAX_ROOMS_A_STEP = 100;
const STEPS_FOR_ALL_ROOMS = 5;
/** A step also ends once its rooms have this many places, because finding an heir or ending a room visits all of them. */
const MAX_PLACES_A_STEP = 10_000;

/** Removes the account from its first rooms, and records whether any remain. Before version 6 of the rules, one command removes it from all. */
export function leaveSomeRooms(state: ChatState, who: Leaver): readonly Change[] {
  const { conversations } = state;
  const share = Math.max(1, Math.ceil(conversations.limits.roomsOfAccount / STEPS_FOR_ALL_ROOMS));
  const isInSteps = state.rules >= VERSION_WITH_DEPARTURES;
  let [rooms, places] = [0, 0];
  const changes: Change[] = [];
  // Sorted, because each departure adds a line and all replicas must agree on their order.
  for (const index of conversations.ascendingOf(who.index)) {
    const room = conversations.isPair(index) ? undefined : conversations.table.get(index);
    if (room?.kind !== 'room') continue;
    if (isInSteps && (rooms >= Math.min(MAX_ROOMS_A_STEP, share) || places >= MAX_PLACES_A_STEP))
      return [...changes, { kind: 'begin-departure', account: who.index, name: who.name }];
    rooms += 1;
    places += room.places.size;
    if (memberOf(room, who.index) !== null) changes.push(...leaveChanges(state, room, who, null, null));
    else changes.push({ kind: 'set-place', room: index, account: who.index, place: null });
  }
  if (state.people.departures.has(who.index)) changes.push({ kind: 'end-departure', account: who.index });
  return changes;
}
