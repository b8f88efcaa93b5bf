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
 * if the account does not see that message. A page ends when it has enough lines, or has scanned too many.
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
  const membership = new ThreadMembership(reader, message);
  const { batchLines, scannedLines: maxScanned, threadLines: maxLines } = budgets;

  let cursor = Math.max(after, message);
  for (let scanned = 0; scanned < maxScanned; scanned += batchLines) {
    // Load the next batch from the disk first, so that reading its lines does not block.
    const ids = reader.state.conversations.lines.of(conversation).after(cursor, batchLines);
    yield* reader.load(ids);

    for (const id of ids) {
      const line = (yield* membership.has(id)) ? reader.line(id) : null;
      if (line !== null) lines.push(line);
      cursor = id;
      if (lines.length >= maxLines) return pageUpTo(cursor);
    }

    if (ids.length < batchLines) return pageUpTo(SCAN_COMPLETE);
    if (isLate?.() === true) break;
  }

  return pageUpTo(cursor);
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

  /** Whether a line's chain of replies leads to the thread's first message. A long chain makes it yield. */
  *has(id: MessageId): Pausing<boolean> {
    const { turn } = this.#reader;

    // Go from parent to parent, until the result for one of them is known.
    const chain = [id];
    let isInThread: boolean | undefined;
    for (;;) {
      while (turn.isOver()) yield;
      const parent = this.#parentOf(chain.at(-1) ?? id) as MessageId;
      isInThread = this.#knownResultFor(parent);
      if (isInThread !== undefined) break;

      chain.push(parent);
      yield* this.#reader.load([parent]);
    }

    // A single line outside the thread is not cached, because nearly all scanned lines are of that kind.
    if (!isInThread && chain.length === 1) return false;

    for (const message of chain) {
      while (turn.isOver()) yield;
      countEntries(1);
      this.#isMember.set(message, isInThread);
    }
    return isInThread;
  }

  #knownResultFor(id: MessageId): boolean | undefined {
    // A parent has a lower ID than its reply, so a chain below the first message can no longer reach it. That
    // includes a chain that has ended, because `NO_MESSAGE` is 0.
    return id < this.#first ? false : this.#isMember.get(id);
  }

  /** The message that a line replies to, if any. */
  #parentOf(id: MessageId): MessageIdOrNone {
    // A visible reply may have a hidden or deleted parent. Unlike `head`, `link` also finds hidden lines.
    const line = this.#reader.link(id);
    if (line === undefined) return NO_MESSAGE;

    // An event, such as an edit, has an `about` too, but is not a reply.
    return isText(line.kind) || line.kind === 'deleted' ? line.about : NO_MESSAGE;
  }
}
