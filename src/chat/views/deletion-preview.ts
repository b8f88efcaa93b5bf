/*
 * What `users purge`, `users delete` and `users delete-messages` would remove, for their dry runs. The
 * searches are those of the real commands, and the rules themselves decide what would become of a room.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { AccountIndex, ConversationIndex } from '../ids.ts';
import { isWorthKeeping, mayHaveMessagesOfOthers } from '../rules/abandoned-rooms.ts';
import { isImposedBy } from '../rules/full-purges.ts';
import { Turn } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { memberOf, type Room } from '../state/conversation.ts';
import { hooksOfRoom } from '../state/settings-and-hooks.ts';
import { keepsAbandonedRooms } from '../state/when-full.ts';
import { totalOf, writtenBy, type AuthoredLines } from './authored-lines.ts';

export interface PreviewQuery {
  readonly command: 'purge' | 'delete' | 'delete-messages';
  readonly account: AccountIndex;
  /** Whether the account's messages would be deleted. False only for a plain `delete`. */
  readonly deletesMessages: boolean;
  /** Empty for all conversations. */
  readonly room: string;
  readonly sinceMs: number;
}

export interface RoomPreview {
  readonly address: string;
  readonly outcome: 'stays' | 'abandoned' | 'deleted';
  /** Everybody's messages in it now. */
  readonly messages: number;
}

export interface DeletionPreview {
  /** The messages that the command selects, and how many of them have a file. */
  readonly count: number;
  readonly files: number;
  /** The rooms in which the account is the last user, and any others that would be deleted. */
  readonly rooms: readonly RoomPreview[];
}

/** @param imposedRooms the rooms that a purge would examine. */
export function* previewDeletion(
  state: ChatState,
  query: PreviewQuery,
  imposedRooms: readonly ConversationIndex[],
): Pausing<DeletionPreview> {
  const { command, account, room: roomName, sinceMs } = query;
  const name = state.accounts.get(account)?.name ?? '';
  const found = yield* writtenBy(
    state,
    command === 'purge'
      ? { storedBy: account, sinceMs, withoutReactions: true }
      : { name, room: roomName, sinceMs },
  );
  const removed = new Map(query.deletesMessages ? found.map((it) => [it.conversation, it]) : []);

  const rooms: RoomPreview[] = [];
  const turn = new Turn();
  for (const index of new Set([...state.conversations.ascendingOf(account), ...imposedRooms])) {
    while (turn.isOver()) yield;
    const room = state.conversations.table.get(index);
    if (room?.kind !== 'room') continue;

    const outcome = outcomeOf(state, query, room, removed.get(index));
    if (outcome === null) continue;
    const { texts: messages } = totalOf(yield* writtenBy(state, { conversation: index }));
    rooms.push({ address: room.name, outcome, messages });
  }

  const { texts: count, files } = totalOf(found);
  return { count, files, rooms };
}

/** Null for a room that would go on with other users. */
function outcomeOf(
  state: ChatState,
  { command, account, sinceMs }: PreviewQuery,
  room: Readonly<Room>,
  removed: AuthoredLines | undefined,
): RoomPreview['outcome'] | null {
  const gone = new Set([...(removed?.waiting ?? []), ...(removed?.received ?? [])]);

  // A purge deletes the account's own webhooks before it looks at the rooms.
  const hooks = hooksOfRoom(state, room.index);
  const isPurged =
    command === 'purge' &&
    sinceMs === 0 &&
    isImposedBy(state, room, account) &&
    hooks.every(({ maker }) => maker === account) &&
    !mayHaveMessagesOfOthers(state, room, account, gone);
  if (isPurged) return 'deleted';

  const otherBots = hooks.filter((hook) => hook.account !== account);
  const isLastUser = memberOf(room, account) !== null && room.members === otherBots.length + 1;
  if (!isLastUser) return null;
  if (command !== 'delete') return 'stays';

  const leaver = { index: account, name: '', isDeleted: true } as const;
  return keepsAbandonedRooms(state) && isWorthKeeping(state, room, leaver, gone) ? 'abandoned' : 'deleted';
}
