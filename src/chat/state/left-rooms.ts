/*
 * The rooms that an account has left, declined an invitation to, or was removed from. Others cannot add it to
 * these rooms, and can only invite it (`commands/rooms/add.ts`). In `record`, `item` and `fact` are the
 * type's codes in snapshots and in the state's hash, and `bytes` estimates its memory use.
 */

import { account, conversation, list, whole, withMemoryCost, type ValueOf } from '../schema/field.ts';
import { record } from '../schema/record.ts';
import type { AccountIndex, ConversationIndex } from '../ids.ts';
import type { ChatState } from './chat-state.ts';
import { isAbandoned } from './conversation.ts';

/** The most rooms that one record lists. */
export const MAX_LEFT_ROOMS = 256;

/**
 * The record is bounded, and yet forgets nothing. When its list is full, the oldest room leaves the list, and
 * `allUpTo` rises to that room's index. Rooms that are older still then count as left, too. That can turn an
 * addition into an invitation, but never the reverse.
 */
export type LeftRooms = ValueOf<typeof LeftRooms>;
export const LeftRooms = record(
  'leftRooms',
  { item: 38, fact: 46, bytes: 120 },
  {
    account,
    /** Every room up to this index counts as left; 0: none. */
    allUpTo: whole,
    /** The left rooms above `allUpTo`, ascending. */
    rooms: list(withMemoryCost(8, conversation)),
  },
);

/** True for every room that the account has left since version 8 of the rules, and rarely for others. */
export function mayHaveLeft(
  { leftRooms }: ChatState,
  account: AccountIndex,
  room: ConversationIndex,
): boolean {
  const left = leftRooms.get(account);
  return left !== undefined && (room <= left.allUpTo || left.rooms.includes(room));
}

/** Records that the account has left the room, and drops the rooms that have ended since the last time. */
export function addLeftRoom(
  state: ChatState,
  { account, room }: { account: AccountIndex; room: ConversationIndex },
): void {
  if (state.accounts.get(account) === undefined || mayHaveLeft(state, account, room)) return;

  // No other room ever gets the index of one that has ended. An abandoned one may be restored.
  const exists = (index: ConversationIndex): boolean => {
    const it = state.conversations.table.get(index);
    return it?.kind === 'room' && (it.members > 0 || isAbandoned(it));
  };
  if (!exists(room)) return;

  const before = state.leftRooms.get(account) ?? { allUpTo: 0, rooms: [] };
  const rooms = [...before.rooms.filter(exists), room].sort((a, b) => a - b);
  const dropped = rooms.length > MAX_LEFT_ROOMS ? rooms.shift() : undefined;
  state.leftRooms.set({ account, allUpTo: dropped ?? before.allUpTo, rooms });
}
