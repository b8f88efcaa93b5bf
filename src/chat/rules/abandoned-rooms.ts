/* Decides which rooms are worth keeping without members (`state/changes/abandoned-rooms.ts`). */

import { conversationIndex, type AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isAbandoned, type Room } from '../state/conversation.ts';
import { isText } from '../state/messages/message-codec.ts';

/** How many lines of a room a command may read to find their authors. The lines may be on disk. */
export const MAX_CHECKED_LINES = 100;

/** False only if all of the room's messages are by this account. Always true above `MAX_CHECKED_LINES`. */
export function mayHaveMessagesOfOthers(
  { conversations, messages }: ChatState,
  { index }: Readonly<Room>,
  account: AccountIndex,
): boolean {
  if (conversations.lines.size(index) > MAX_CHECKED_LINES) return true;

  return conversations.lines
    .of(index)
    .after(0, MAX_CHECKED_LINES)
    .some((id) => {
      const head = messages.lineHead(id);
      return head !== undefined && isText(head.kind) && head.sender !== account;
    });
}

/** The abandoned room with this index, which operators call its number; null if there is none. */
export function findAbandonedRoom({ conversations }: ChatState, number: number): Readonly<Room> | null {
  if (number > conversations.createdCount) return null;
  const room = conversations.table.get(conversationIndex(number));
  return room?.kind === 'room' && isAbandoned(room) ? room : null;
}
