/*
 * Reads a thread, which is a message and all its replies, for one account. A "line" is one item of a
 * conversation's history. The generators yield so that the event loop can run.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { MessageId } from '../ids.ts';
import { SCAN_COMPLETE, budgets } from '../state/budgets.ts';
import type { Reply } from '../state/reply-index.ts';
import type { Line } from './conversation-types.ts';
import type { MessageReader } from './message-reader.ts';

export interface ThreadQuery {
  readonly message: MessageId;
  /** Only lines above this ID. With 0, the result includes the first message itself. */
  readonly after: number;
  /** Returns true if the scan should stop early and return its cursor. */
  readonly isLate?: () => boolean;
}

export interface Thread {
  /** The message and all its direct and indirect replies that the account may see, oldest first. */
  readonly lines: readonly Line[];
  /** The cursor. Everything up to this ID was scanned. `SCAN_COMPLETE` after the last page. */
  readonly upTo: number;
}

/**
 * Returns null if the account does not see the thread's first message. A page ends when it has enough lines,
 * or has skipped too many hidden replies. The cursor may be a hidden reply's ID, which is not a secret.
 */
export function* threadOf(
  reader: MessageReader,
  { message, after, isLate }: ThreadQuery,
): Pausing<Thread | null> {
  const [first] = yield* reader.lines([message]);
  const conversation = reader.head(message)?.conversation;
  if (conversation === undefined || first === undefined) return null;

  const lines: Line[] = after < message ? [first] : [];
  // The account may leave the conversation during a yield, and then gets nothing.
  const pageUpTo = (upTo: number): Thread | null =>
    reader.accessTo(conversation) === null ? null : { lines, upTo };
  const replies = reader.state.replies.below(message, reader.state.lastMessage);
  const { batchLines, scannedLines: maxScanned, threadLines: maxLines } = budgets;

  let cursor = Math.max(after, message);
  for (let scanned = 0; scanned < maxScanned && lines.length < maxLines;) {
    const wanted = Math.min(batchLines, maxLines - lines.length);
    const ids = yield* takeAfter(reader, replies, cursor, wanted);
    scanned += ids.length;

    // Load the batch from the disk first, so that reading its lines does not block.
    yield* reader.load(ids);
    for (const id of ids) {
      while (reader.turn.isOver()) yield;
      const line = reader.line(id);
      if (line !== null) lines.push(line);
      cursor = id;
    }

    if (ids.length < wanted) return pageUpTo(SCAN_COMPLETE);
    if (isLate?.() === true) break;
  }

  return pageUpTo(cursor);
}

/** Takes the next `max` IDs above `after`. The walk always starts at the first reply, so it skips some. */
function* takeAfter(
  { turn }: MessageReader,
  replies: Iterator<Reply, undefined>,
  after: number,
  max: number,
): Pausing<readonly MessageId[]> {
  const ids: MessageId[] = [];
  while (ids.length < max) {
    while (turn.isOver()) yield;
    const { value: reply } = replies.next();
    if (reply === undefined) break;
    if (reply.id > after) ids.push(reply.id);
  }
  return ids;
}
