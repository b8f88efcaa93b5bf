/*
 * Finds all messages and events ("lines") of one account, for an operator who purges them. Operators are not
 * bound by an account's rights, so this reads the store directly.
 */

import type { Pause } from '../../base/cold-store.ts';
import { conversationIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import { Turn, budgets } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isText } from '../state/messages/message-codec.ts';
import { findAccount } from '../state/people.ts';
import { isAuthoredBy } from './visibility.ts';

/** The stored lines that one account wrote in one conversation. */
export interface AuthoredLines {
  readonly conversation: ConversationIndex;
  /** The undelivered lines, in ascending order. */
  readonly waiting: readonly MessageId[];
  readonly received: readonly MessageId[];
  /** How many of the lines are texts, rather than events or deleted messages. */
  readonly texts: number;
}

export interface WrittenQuery {
  /** The name or ID of an account. */
  readonly name: string;
  /** Limits the search to this room. Empty for all conversations. */
  readonly room: string;
  readonly sinceMs: number;
}

/**
 * Finds the lines that an account wrote, even in rooms that it has left. There is no index for this, so it
 * scans all lines of the room or of the chat.
 */
export function* writtenBy(
  state: ChatState,
  { name, room, sinceMs }: WrittenQuery,
): Generator<Pause, readonly AuthoredLines[]> {
  const author = findAccount(state, name)?.index;
  const { conversations, messages } = state;
  // Null stands for all conversations, and undefined for a room that does not exist.
  const roomIndex = room === '' ? null : conversations.findRoom(room);
  if (author === undefined || roomIndex === undefined) return [];
  const written: AuthoredLines[] = [];
  const turn = new Turn();
  const last = roomIndex ?? conversationIndex(conversations.createdCount);
  for (let index = roomIndex ?? conversationIndex(1); index <= last; index = conversationIndex(index + 1)) {
    const waiting: MessageId[] = [];
    const received: MessageId[] = [];
    let texts = 0;
    for (let batch = linesAfter(state, index, 0); batch.length > 0;) {
      yield* messages.cold.load(batch);
      for (const id of batch) {
        while (turn.isOver()) yield;
        const head = messages.lineHead(id);
        if (head === undefined || !isAuthoredBy(head, author)) continue;
        if (sinceMs > 0 && (messages.line(id)?.wallTimeMs ?? 0) < sinceMs) continue;
        (messages.isWaiting(id) ? waiting : received).push(id);
        if (isText(head.kind)) texts += 1;
      }
      batch = linesAfter(state, index, batch.at(-1) ?? Infinity);
    }
    while (turn.isOver()) yield;
    if (waiting.length + received.length === 0) continue;
    written.push({ conversation: index, waiting, received, texts });
  }
  return written;
}

const linesAfter = ({ conversations }: ChatState, index: ConversationIndex, after: number) =>
  conversations.lines.of(index).after(after, budgets.batchLines);
