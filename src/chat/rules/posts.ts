/* What a webhook's posts and its edits share: who may post where, the rate limit, and later parts. */

import { messageId, type MessageId } from '../ids.ts';
import { list, text } from '../schema/field.ts';
import { group } from '../schema/group.ts';
import type { Change } from '../state/changes/change.ts';
import type { NewLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import type { Room } from '../state/conversation.ts';
import { MessageMetadata } from '../state/message-metadata.ts';
import { MAX_PARTS } from '../state/post-parts.ts';
import type { Account } from '../state/records.ts';
import { busyAfterPost, hookRoomKey, MAX_BURST, servesRoom, type Hook } from '../state/settings-and-hooks.ts';
import { changeNothing, refuse, type Decision } from './command.ts';
import { refuseIfNoSpaceForLine } from './limits.ts';

/** In a command, the parts of a long text after the first (`state/post-parts.ts`). */
export const laterTexts = list(group('laterPart', { text }));

/** A webhook that may post to this room. */
export interface Poster {
  readonly hook: Hook;
  readonly bot: Readonly<Account>;
  readonly room: Readonly<Room>;
}

/** Looks up the webhook's bot and the room. Returns a refusal unless the webhook may post there. */
export function findPoster(state: ChatState, hook: Hook, roomIndex: Room['index']): Poster | Decision<never> {
  const bot = state.accounts.get(hook.account);
  if (bot === undefined) return refuse('no-hook', '');

  const room = state.conversations.table.get(roomIndex);
  if (room?.kind !== 'room' || !servesRoom(state, hook, room.index)) return refuse('no-room', '');

  const { ban } = state.people.personOf(bot.index);
  if (ban !== null) return refuse('banned', ban);
  // Webhooks may post where only operators write, because many are made for announcements.
  if (room.writes === 'nobody') return refuse('nobody-writes', room.name);
  return { hook, bot, room };
}

/**
 * Counts a text of this many parts against the webhook's rate limit. Returns the changes that store the
 * webhook with that, or a refusal if the limit or the history lacks space.
 */
export function claimParts(
  state: ChatState,
  { hook, room }: Poster,
  partCount: number,
): readonly Change[] | Decision<never> {
  // No node submits such a command.
  if (partCount > MAX_PARTS) return changeNothing({ kind: 'unreadable' });

  // Each part keeps the webhook busy for another second. Null means that it would be too far ahead.
  const busyUntilMs = busyAfterPost(hook, state.atMs, partCount);
  if (busyUntilMs === null) return refuse('hook-busy', '', MAX_BURST);
  return refuseIfNoSpaceForLine(state) ?? recordUse(state, { ...hook, busyUntilMs }, room.index);
}

/** The changes that store the webhook, and the time of its last post to this room. */
function recordUse(state: ChatState, hook: Hook, room: Hook['room']): readonly Change[] {
  const usedMs = wallTimeNow(state);
  // The time for the first room is in the webhook itself. Each further room has a record of its own.
  const furtherRoom = state.hookRooms.get(hookRoomKey({ account: hook.account, room }));
  if (furtherRoom === undefined) return [{ kind: 'setHook', hook: { ...hook, usedMs } }];
  return [
    { kind: 'setHook', hook },
    { kind: 'setHookRoom', hookRoom: { ...furtherRoom, usedMs } },
  ];
}

/** The change that adds a line of the webhook's bot to the room. */
export const botLine = ({ bot, room }: Poster, line: Omit<NewLine, 'sender' | 'from'>) =>
  ({ kind: 'addRoomLine', room: room.index, line: { ...line, sender: bot.index, from: bot.name } }) as const;

/** Consecutive IDs, as the lines of one command get them. */
export const idsFrom = (first: number, count: number): readonly MessageId[] =>
  Array.from({ length: count }, (_, position) => messageId(first + position));

/** The changes that record these new lines as later parts of the post that begins with `firstPart`. */
export const markAsLaterParts = (ids: readonly MessageId[], firstPart: MessageId): readonly Change[] =>
  ids.map((message) => ({
    kind: 'setMetadata',
    metadata: { ...MessageMetadata.create({ message }), firstPart },
  }));
