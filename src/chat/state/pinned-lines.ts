/*
 * Which lines a pin protects from the limits on history. A message with several files has one line for each.
 * Their IDs are consecutive, and all but the first are `continued`. From version 7 of the rules on, a pin on
 * any of them protects all. Before, it protects only its own line.
 */

import { messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { pinsOf } from './message-metadata.ts';
import { FLAG } from './messages/message-codec.ts';

/** The lines that a pin on this line would protect, ascending. A removed line splits its message. */
export function linesPinnedWith({ rules, messages }: ChatState, id: MessageId): readonly MessageId[] {
  if (rules < VERSION_WITH.wholePins) return [id];

  const isContinued = (line: number): boolean => {
    const flags = messages.lineHead(messageId(line))?.flags ?? 0;
    return (flags & FLAG.continued) !== 0;
  };

  // Go back to the first line of the message, and then collect its lines from there.
  let first: number = id;
  while (isContinued(first) && messages.has(messageId(first - 1))) first -= 1;
  const lines = [messageId(first)];
  while (isContinued(first + lines.length)) lines.push(messageId(first + lines.length));
  return lines;
}

/** Whether a pin protects this line. */
export function isProtected(state: ChatState, conversation: ConversationIndex, id: MessageId): boolean {
  const pinned = pinsOf(state, conversation);
  return pinned.length > 0 && linesPinnedWith(state, id).some((it) => pinned.includes(it));
}

/**
 * All lines of the conversation that pins protect. They are cached, because a full conversation needs them
 * for each new line, and pinned lines are usually on disk.
 */
export function protectedLines(state: ChatState, conversation: ConversationIndex): readonly MessageId[] {
  const pinned = pinsOf(state, conversation);
  if (pinned.length === 0 || state.rules < VERSION_WITH.wholePins) return pinned;

  // The key is the list of pins itself. Each change of the pins replaces that list, and so misses the cache.
  const cache = state.conversations.protectedByPins;
  const lines = cache.get(pinned) ?? [...new Set(pinned.flatMap((id) => linesPinnedWith(state, id)))];
  cache.set(pinned, lines);
  return lines;
}
