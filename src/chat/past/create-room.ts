import { addRoom, refuseNewRoom, type NewRoom } from '../commands/rooms/create-room.ts';
import type { Decision } from '../rules/command.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';

/** Replays the creation of a room under old rules, which had no quotas and no display names. */
export function createRoomInVersion2(
  state: ChatState,
  caller: Readonly<Account>,
  requested: NewRoom,
): Decision<'founded' | 'founded-as'> {
  return refuseNewRoom(state, caller, requested.room) ?? addRoom(state, caller, requested);
}
