/*
 * A chat keeps a room that has lost its last member. Such a room is "abandoned". It is in no lookup index, so
 * clients cannot find it, another room may get its name, and no limit of rooms counts it. Its lines remain
 * history, and it is removed with the last of them. Operators know it by its index.
 */

import type { AccountIndex, ConversationIndex } from '../../ids.ts';
import type { ChatState } from '../chat-state.ts';
import { wallTimeNow } from '../conversation-tables.ts';
import { isAbandoned } from '../conversation.ts';
import { alterConversation, endConversation } from './lines.ts';

/** Abandons a room that has no memberships left. */
export function abandonRoom(state: ChatState, index: ConversationIndex): void {
  const { conversations } = state;
  const room = conversations.table.get(index);
  if (room === undefined || isAbandoned(room) || conversations.ended.includes(index)) return;
  if (conversations.lines.size(index) === 0) return endConversation(state, index);

  // With an origin and no members, the room would count as one that is being imported.
  conversations.unindex(room);
  const abandonedMs = Math.max(1, wallTimeNow(state));
  alterConversation(state, index, (it) => Object.assign(it, { abandonedMs, origin: '' }));
}

/** Ends the room if it is abandoned. Retention then removes its lines, a few at a time. */
export function endAbandonedRoom(state: ChatState, { room }: { room: ConversationIndex }): void {
  const stored = state.conversations.table.get(room);
  if (stored !== undefined && isAbandoned(stored)) endConversation(state, room);
}

interface Restoration {
  readonly room: ConversationIndex;
  /** Both names must be free. */
  readonly name: string;
  readonly displayName: string;
  readonly owner: AccountIndex;
}

/**
 * Turns an abandoned room or group conversation into a private room. It is private because its bans ended
 * with its last member. The owner's membership must follow.
 */
export function restoreRoom(state: ChatState, { room, name, displayName, owner }: Restoration): void {
  alterConversation(state, room, (it) => {
    if (it.kind === 'room') it.hadOtherName ||= it.formerName !== '' || it.name !== name;
    Object.assign(it, { name, displayName, formerName: '', owner, entry: 'invited' });
    Object.assign(it, { groupAccounts: null, createdBy: 0, abandonedMs: 0 });
    state.conversations.index(it);
  });
}
