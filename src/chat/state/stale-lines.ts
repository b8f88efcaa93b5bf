/*
 * Devices keep copies of lines (the messages and events of a conversation). A line is "stale" there once it
 * has changed, and no pushed line reports that: it was removed, its file was evicted, or it was imported.
 * This file collects such lines, so that nodes can tell their readers' devices. They are a hint, and not part
 * of the state.
 */

import { NO_MESSAGE, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import type { ChatState } from './chat-state.ts';
import type { Pair } from './conversation.ts';
import type { LineHead } from './messages/message-codec.ts';

/**
 * The most lines that are listed for one conversation. It bounds the work of deciding whether an account
 * could see any of them. One command of a purge or of retention removes fewer.
 */
const MAX_LISTED = 256;

/** What decides who could see a line, which may be gone by the time that is asked. */
export interface StaleLine {
  readonly id: MessageId;
  /** The message that the line edits or deletes, and otherwise the line itself. */
  readonly subject: MessageId;
  readonly sender: AccountIndex;
  /** Whether it is stale only because its text links to a deleted file (`file-copies.ts`). */
  readonly isCopy: boolean;
}

/** The lines of one conversation that a batch of commands has made stale. */
export interface StaleLines {
  readonly index: ConversationIndex;
  /** The record of a direct conversation, because it leaves the state with its last line. Null for a room. */
  readonly pair: Readonly<Pair> | null;
  /** The range of IDs that covers the lines and their subjects. */
  first: number;
  last: number;
  /** Null if there are more than `MAX_LISTED`. */
  lines: StaleLine[] | null;
  /**
   * A room's copies, of which a node knows at most `MAX_COPIES`. They count towards neither the range nor
   * `MAX_LISTED`, because both would then depend on what hidden messages say.
   */
  readonly copies: Map<MessageId, StaleLine>;
}

/** Records that devices' copies of this line are stale. Call it while the line's conversation exists. */
export function markStale(state: ChatState, id: MessageId, head: LineHead | undefined, cause?: 'copy'): void {
  // While no device is logged in, there is nobody to tell.
  if (head === undefined || state.deviceLogins === 0) return;

  // A room without members has no readers. It has ended, or is still being imported.
  const conversation = state.conversations.table.get(head.conversation);
  if (conversation === undefined || (conversation.kind === 'room' && conversation.members === 0)) return;

  const isChange = (head.kind === 'edit' || head.kind === 'deletion') && head.about !== NO_MESSAGE;
  const line = { id, subject: isChange ? head.about : id, sender: head.sender, isCopy: cause === 'copy' };
  state.pendingChanges.staleLines(
    head.conversation,
    conversation.kind === 'pair' ? conversation : null,
    line,
  );
}

/** Adds a line to those that were collected for its conversation. */
export function addStaleLine(stale: StaleLines, line: StaleLine): void {
  if (line.isCopy && stale.pair === null) {
    stale.copies.set(line.id, line);
    return;
  }

  stale.first = Math.min(stale.first, line.subject);
  stale.last = Math.max(stale.last, line.id);

  if (stale.lines?.length === MAX_LISTED) stale.lines = null;
  stale.lines?.push(line);
}
