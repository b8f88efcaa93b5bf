/*
 * How messages get their timestamps. A rule must not read a clock, or replicas would diverge. It only knows
 * "cluster time" (`state.atMs`), a monotonic clock that is replicated with the log. So nodes report their
 * wall-clock time in commands, and the state stores each node's offset from cluster time. A timestamp is the
 * cluster time plus the median of those offsets.
 */

import type { ConversationIndex, NodeId } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import { timeOfLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallClockOffset, withClock } from '../state/conversation-tables.ts';

/** The change that stores a node's new offset, or null if the stored one is close enough. */
export type ClockUpdate = Extract<Change, { readonly kind: 'setClock' }> | null;

/**
 * A node's clock offset is updated only if it differs by more than this, because a command may have waited
 * that long.
 */
const CLOCK_TOLERANCE_MS = 5_000;

/** Compares the time that a node reports with its stored offset. */
export function clockUpdateFor(
  { conversations, atMs }: ChatState,
  node: NodeId,
  wallTimeMs: number,
): ClockUpdate {
  const offsetMs = wallTimeMs - atMs;
  const storedMs = conversations.clocks.get(node);
  const isCloseEnough = storedMs !== undefined && Math.abs(offsetMs - storedMs) <= CLOCK_TOLERANCE_MS;
  return isCloseEnough ? null : { kind: 'setClock', node, offsetMs };
}

/** Puts the update, if there is one, before the change that adds a line. */
export const afterClockUpdate = (update: ClockUpdate, change: Change): readonly Change[] =>
  update === null ? [change] : [update, change];

/** The timestamp that a conversation's next line will get once the update is applied. */
export function timestampAfter(
  state: ChatState,
  update: ClockUpdate,
  index: ConversationIndex | undefined,
): number {
  if (update === null) return timeOfLine(state, index);

  const clocks = withClock(state.conversations, update.node, update.offsetMs);
  return timeOfLine(state, index, wallClockOffset(clocks));
}
