/*
 * Finds the next lines to push to an account's connection, across all its conversations. A "line" is one item
 * of history, a message or an event. IDs increase over all conversations, so one ID marks how far a
 * connection has got.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { NO_MESSAGE, type MessageId } from '../ids.ts';
import { budgets } from '../state/budgets.ts';
import type { Line } from './conversation-types.ts';
import { idsAfter, takeIds } from './merge-line-ids.ts';
import type { MessageReader } from './message-reader.ts';

/** The limits of one read. */
export interface LinesQuery {
  readonly max: number;
  readonly of: 'all' | 'rooms';
  /** The most lines to scan, including those that the account may not see. */
  readonly scanBudget: number;
  /** The read stops once the total length of its texts reaches this number. */
  readonly characters?: number;
}

/** The result of one read. */
export interface NextLines {
  readonly lines: readonly Line[];
  /** Everything up to this ID was scanned. */
  readonly upTo: number;
}

/** With more than this many times `max` lines, `isBehind` returns true without checking which are visible. */
const SCANS_PER_VISIBLE_LINE = 5;

/** Returns the lines above an ID that are pushed to the reader, in order, within the query's limits. */
export function* nextLines(
  reader: MessageReader,
  after: number,
  { max, of, scanBudget, characters = Infinity }: LinesQuery,
): Pausing<NextLines> {
  const last = Math.max(after, reader.state.lastMessage);
  const ids = yield* idsAfter(reader, after, of);

  const lines: Line[] = [];
  let upTo = after;
  let scanned = 0;
  let textLength = 0;
  const isFull = (): boolean => lines.length === max || scanned === scanBudget || textLength >= characters;

  for (;;) {
    // Usually every line is visible, so one more than `max` is enough. After a batch with hidden lines, more
    // of them are likely, so a full batch is taken.
    const hasSkippedLines = scanned > lines.length;
    const batchSize = hasSkippedLines ? budgets.batchLines : Math.min(max + 1, budgets.batchLines);
    const batch = takeIds(ids, batchSize);
    if (batch.length === 0) return { lines, upTo: last };
    if (!isFull()) yield* reader.loadWithParents(batch);

    for (const id of batch) {
      if (isFull()) return { lines, upTo };
      while (reader.turn.isOver()) yield;
      const line = pushedLine(reader, id);
      if (line !== null && (of === 'all' || line.conversation.startsWith('#'))) lines.push(line);
      upTo = id;
      scanned += 1;
      textLength += line?.text.length ?? 0;
    }
  }
}

/** Whether more than `max` lines that are pushed to the reader follow `after`. It decodes no texts. */
export function* isBehind(reader: MessageReader, after: number, max: number): Pausing<boolean> {
  const { state, account, turn } = reader;
  if (state.lastMessage - after <= max) return false;

  const maxChecked = SCANS_PER_VISIBLE_LINE * max;
  const ids = takeIds(yield* idsAfter(reader, after, 'all'), maxChecked + 1);
  if (ids.length <= max) return false;
  if (ids.length > maxChecked) return true;

  // The messages in the mailbox are visible, and need no read.
  const inMailbox = new Set(state.accounts.get(account)?.mailbox.after(after, max + 1));
  const others = ids.filter((id) => !inMailbox.has(id));
  let visibleCount = inMailbox.size;

  for (let at = 0; at < others.length && visibleCount <= max; at += budgets.batchLines) {
    while (turn.isOver()) yield;
    const batch = others.slice(at, at + budgets.batchLines);
    yield* reader.load(batch);
    visibleCount += batch.filter((id) => isPushed(reader, id)).length;
  }
  return visibleCount > max;
}

/** Returns one line as the reader sees it, or null if it is not pushed to the reader. */
export function pushedLine(reader: MessageReader, id: MessageId): Line | null {
  if (id >= reader.state.conversations.firstLine) return isPushed(reader, id) ? reader.line(id) : null;

  // A direct message from before conversations existed belongs to the conversation with its sender.
  const message = reader.legacyMessage(id);
  if (message === null) return null;
  const { from, wallTimeMs, text } = message;
  return { id, conversation: from, from, wallTimeMs, kind: 'text', about: NO_MESSAGE, text };
}

/**
 * Whether `pushedLine` returns a line. A message below the ID `firstLine` is from before conversations
 * existed, and is stored only until it is received. Any other line must be visible, and not older than
 * `shownFrom`, which is the account's join or the end of an import. Clients must request older history.
 */
function isPushed(reader: MessageReader, id: MessageId): boolean {
  if (id < reader.state.conversations.firstLine) return reader.isStored(id);
  const head = reader.head(id);
  return head !== undefined && id >= (reader.accessTo(head.conversation)?.shownFrom ?? Infinity);
}
