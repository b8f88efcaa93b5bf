/* The generators of `AllCommands` for abandoned rooms and full purges. */

import { conversationIndex, type AccountIndex, type MessageId } from '../../src/chat/ids.ts';
import { isAbandoned } from '../../src/chat/state/conversation.ts';
import type { Random } from '../../src/raft/core/random.ts';
import type { Chat } from './harness.ts';

export const abandonedRoomsOf = ({ machine }: Chat): readonly number[] =>
  machine
    .exportViews()
    .rooms()
    .filter(isAbandoned)
    .map(({ index }) => index);

export function cleanupMakers(chat: Chat, random: Random, name: () => string, room: () => string) {
  /** The number of an abandoned room, if there is one. */
  function number(): number {
    const abandoned = abandonedRoomsOf(chat);
    return abandoned[random.below(Math.max(1, abandoned.length))] ?? 1;
  }

  return {
    'restore-room': () => ({ number: number(), name: name(), newName: random.below(2) === 0 ? '' : room() }),
    'delete-room': () => ({ number: number() }),
    purge: () => ({ name: name(), sinceMs: random.below(2), accounts: random.below(3) }),
  };
}

export function drawPurgeStep(random: Random, account: () => AccountIndex, message: () => MessageId) {
  const parts = [
    { kind: 'webhook', bot: account() },
    { kind: 'lines', messages: Array.from({ length: random.below(12) }, message) },
    { kind: 'room', room: conversationIndex(1 + random.below(12)) },
  ] as const;
  return { account: account(), part: parts[random.below(parts.length)]! };
}
