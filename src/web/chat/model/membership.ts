/* The user's membership in rooms, and which rooms can be previewed, that is, read without joining them. */

import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import type { Room } from '../../../client/rooms.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';
import { hasMemberRights, type RoleState } from './guests.ts';

export const isMemberOf = (room: Room | undefined): boolean =>
  room?.role === 'owner' || room?.role === 'member';

/** Whether the user is the room's owner or one of its operators, which the page calls moderators. */
export const isRoomOperator = (room: Room | undefined): boolean =>
  room?.rank === 'owner' || room?.rank === 'operator';

export const maySetTopic = (room: Room): boolean =>
  (room.topics === 'all' && room.mayWrite) || isRoomOperator(room);

/**
 * Whether this is an open room that shows its history, and that the user has not joined. A node still refuses
 * the preview if it would refuse the join.
 */
export function mayPreview(state: Pick<ChatState, 'rooms'> & RoleState, name: string): boolean {
  if (!hasMemberRights(state)) return false;
  const room = state.rooms.get(keyOf(name));
  return room?.entry === 'open' && room.past === 'shown' && room.rank !== 'banned' && !isMemberOf(room);
}

/** Returns the request with which the user can read this conversation, such as `preview|pins|#lobby`. */
export const readRequest = ({ conversations }: ChatState, name: string, query: RequestLine): RequestLine =>
  conversations.get(keyOf(name))?.isPreview ? requestLine('preview', query) : query;
