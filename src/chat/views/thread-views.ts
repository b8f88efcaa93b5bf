/*
 * Reads a thread, which is a message and all its replies, for one account. A "line" is one item of a
 * conversation's history, and its `about` is the message that it replies to. `cold` is the part of history
 * that is on disk. The generator yields so that the event loop can run.
 */

import type { Pause } from '../../base/cold-store.ts';
import type { AccountIndex, MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { LineHead } from '../state/messages/message-codec.ts';
import type { Line } from './conversation-types.ts';
import { isText, visibleLine, viewerIn, type LastEdits } from './visibility.ts';

/** Lines scanned in one turn of the event loop. */
const LINES_PER_TURN = 250;
/** After this many lines, the scan stops and returns a cursor to continue from. */
const MAX_SCANNED = 100_000;
const MAX_THREAD_LINES = 100;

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
  /** The cursor. Everything up to this ID was scanned. 0 if the scan is complete. */
  readonly upTo: number;
}

/**
 * Finds a thread by scanning the lines after its first message, because threads are not stored. Returns null
 * if the account does not see that message. The state may change at each `yield`, so access is checked again.
 */
export function* threadOf(
  state: ChatState,
  edits: LastEdits,
  account: AccountIndex,
  { message, after, isLate }: ThreadQuery,
): Generator<Pause, Thread | null> {
  const { cold } = state.messages;
  yield* cold.load([message]);
  const index = state.messages.lineHead(message)?.conversation;
  const viewerNow = () => (index === undefined ? null : viewerIn(state, edits, account, index));
  let viewer = viewerNow();
  const first = viewer === null ? null : visibleLine(viewer, message);
  if (index === undefined || first === null) return null;
  const lines: Line[] = after < message ? [first] : [];
  const membership = new ThreadMembership(state, message);
  let cursor = Math.max(after, message);
  for (let scanned = 0; scanned < MAX_SCANNED; scanned += LINES_PER_TURN) {
    const ids = state.conversations.lines.of(index).after(cursor, LINES_PER_TURN);
    if (yield* cold.load(ids)) viewer = viewerNow();
    if (viewer === null) return null;
    for (const id of ids) {
      // Following a long chain of replies up to its start may take several turns.
      while (!membership.resolve(id)) {
        yield;
        viewer = viewerNow();
        if (viewer === null) return null;
      }
      const line = membership.has(id) && viewer !== null ? visibleLine(viewer, id) : null;
      if (line !== null) lines.push(line);
      cursor = id;
      if (lines.length === MAX_THREAD_LINES) return { lines, upTo: cursor };
    }
    if (ids.length < LINES_PER_TURN) return { lines, upTo: 0 };
    if (isLate?.() === true) break;
    yield;
    viewer = viewerNow();
    if (viewer === null) return null;
  }
  return { lines, upTo: cursor };
}

/** Determines which messages belong to a thread, by following their reply chains. Caches the results. */
class ThreadMembership {
  readonly #state: ChatState;
  readonly #first: MessageId;
  readonly #isMember = new Map<MessageId, boolean>();
  /** The chain of replies being followed, from the queried message upwards. */
  #path: MessageId[] = [];

  constructor(state: ChatState, first: MessageId) {
    this.#state = state;
    this.#first = first;
    this.#isMember.set(first, true);
  }

  has(id: MessageId): boolean {
    return this.#isMember.get(id) === true;
  }

  /**
   * Follows a message's reply chain for at most `LINES_PER_TURN` steps. Returns false if it must be called
   * again.
   */
  resolve(id: MessageId): boolean {
    if (this.#path.length === 0) this.#path.push(id);
    for (let steps = 0; steps < LINES_PER_TURN; steps += 1) {
      const current = this.#path.at(-1) ?? id;
      const parent = parentOf(this.#state.messages.lineHead(current));
      const isInThread = parent < this.#first ? false : this.#isMember.get(parent as MessageId);
      if (isInThread !== undefined) {
        // Cache the result for the whole chain. Skip a lone line outside the thread, because nearly all lines
        // are such.
        if (isInThread || this.#path.length > 1)
          for (const message of this.#path) this.#isMember.set(message, isInThread);
        this.#path = [];
        return true;
      }
      this.#path.push(parent as MessageId);
    }
    return false;
  }
}

/**
 * The message that a line replies to, or 0. A deleted reply still counts, because others may have replied to
 * it.
 */
const parentOf = (head: LineHead | undefined): MessageId | 0 =>
  head !== undefined && (isText(head.kind) || head.kind === 'deleted') ? head.about : 0;
