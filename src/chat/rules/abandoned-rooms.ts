/* Decides which rooms are worth keeping without members (`state/changes/abandoned-rooms.ts`). */

import { conversationIndex, type AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isAbandoned, type Room } from '../state/conversation.ts';
import { isText } from '../state/messages/message-codec.ts';
import { VERSION_WITH } from '../version-table.ts';

/** How many lines of a room a command may read to find their authors. The lines may be on disk. */
export const MAX_CHECKED_LINES = 100;

/** A member who leaves a room. `isDeleted` is set if the deletion of their account is the reason. */
export interface Leaver {
  readonly index: AccountIndex;
  readonly name: string;
  readonly isDeleted?: true;
}

const NO_LINES: ReadonlySet<number> = new Set();

/**
 * Whether a chat that `keepsAbandonedRooms` keeps the room that this last user leaves.
 * @param removed see `mayHaveMessagesOfOthers`.
 */
export function isWorthKeeping(
  state: ChatState,
  room: Readonly<Room>,
  leaver: Leaver,
  removed = NO_LINES,
): boolean {
  // Others can read an open room without joining it, and deleting an account is no decision about that room.
  const keepsOwnTexts =
    leaver.isDeleted === true && room.entry === 'open' && state.rules >= VERSION_WITH.abandonedOpenRooms;

  return mayHaveMessagesOfOthers(state, room, keepsOwnTexts ? null : leaver.index, removed);
}

/**
 * False only if all of the room's messages are by this account, or for null, if it has none. Always true
 * above `MAX_CHECKED_LINES`.
 * @param removed the IDs of lines of the room that a dry run treats as deleted.
 */
export function mayHaveMessagesOfOthers(
  { conversations, messages }: ChatState,
  { index }: Readonly<Room>,
  account: AccountIndex | null,
  removed = NO_LINES,
): boolean {
  if (conversations.lines.size(index) - removed.size > MAX_CHECKED_LINES) return true;

  return conversations.lines
    .of(index)
    .after(0, MAX_CHECKED_LINES + removed.size)
    .some((id) => {
      const head = removed.has(id) ? undefined : messages.lineHead(id);
      return head !== undefined && isText(head.kind) && head.sender !== account;
    });
}

/** The abandoned room with this index, which operators call its number; null if there is none. */
export function findAbandonedRoom({ conversations }: ChatState, number: number): Readonly<Room> | null {
  if (number > conversations.createdCount) return null;
  const room = conversations.table.get(conversationIndex(number));
  return room?.kind === 'room' && isAbandoned(room) ? room : null;
}
