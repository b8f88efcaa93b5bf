/*
 * Reads a thread, which is a message and all its replies, for one account. A "line" is one item of a
 * conversation's history, and its `about` is the message that it replies to.
 * The generator yields so that the event loop can run.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { NO_MESSAGE, type MessageId, type MessageIdOrNone } from '../ids.ts';
import { SCAN_COMPLETE, budgets } from '../state/budgets.ts';
import { isText } from '../state/messages/message-codec.ts';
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
 * Finds a thread by scanning the lines after its first message, because threads are not stored. Returns null
 * if the account does not see that message. The state may change at each `yield`, so access is checked again.
 */
export function* threadOf(
  reader: MessageReader,
  { message, after, isLate }: ThreadQuery,
): Pausing<Thread | null> {
  const [first] = yield* reader.lines([message]);
  const index = reader.head(message)?.conversation;
  if (index === undefined || first === undefined) return null;

  const lines: Line[] = after < message ? [first] : [];
  const page = (upTo: number): Thread | null => (reader.accessTo(index) === null ? null : { lines, upTo });
  const membership = new ThreadMembership(reader, message);
  const { batchLines } = budgets;

  let cursor = Math.max(after, message);
  for (let scanned = 0; scanned < budgets.scannedLines; scanned += batchLines) {
    const ids = reader.state.conversations.lines.of(index).after(cursor, batchLines);
    yield* reader.load(ids);
    for (const id of ids) {
      const line = (yield* membership.has(id)) ? reader.line(id) : null;
      if (line !== null) lines.push(line);
      cursor = id;
      if (lines.length >= budgets.threadLines) return page(cursor);
    }

    if (ids.length < batchLines) return page(SCAN_COMPLETE);
    if (isLate?.() === true) break;
  }

  return page(cursor);
}

/** Determines which messages belong to a thread, by following their reply chains. Caches the results. */
class ThreadMembership {
  readonly #reader: MessageReader;
  readonly #first: MessageId;
  readonly #isMember = new Map<MessageId, boolean>();

  constructor(reader: MessageReader, first: MessageId) {
    this.#reader = reader;
    this.#first = first;
    this.#isMember.set(first, true);
  }

  /** Follows a message's reply chain. A long one may take several turns. */
  *has(id: MessageId): Pausing<boolean> {
    const { turn } = this.#reader;
    const path = [id];
    for (;;) {
      while (turn.isOver()) yield;
      const parent = parentOf(this.#reader.link(path.at(-1) ?? id)) as MessageId;

      // A chain that passes below the thread's first message, or ends in `NO_MESSAGE`, cannot reach it. A
      // parent that is not cached yet is followed further.
      const isInThread = parent < this.#first ? false : this.#isMember.get(parent);

      if (isInThread === undefined) {
        path.push(parent);
        yield* this.#reader.load([parent]);
        continue;
      }

      // Cache the result for the whole chain. A single line outside the thread is not cached, because nearly
      // all scanned lines are of that kind.
      if (!isInThread && path.length === 1) return false;
      for (const message of path) {
        while (turn.isOver()) yield;
        countEntries(1);
        this.#isMember.set(message, isInThread);
      }
      return isInThread;
    }
  }
}

/** The message that a line replies to, if any. A deleted reply counts, as others may have replied to it. */
const parentOf = (head: ReturnType<MessageReader['link']>): MessageIdOrNone =>
  head !== undefined && (isText(head.kind) || head.kind === 'deleted') ? head.about : NO_MESSAGE;
