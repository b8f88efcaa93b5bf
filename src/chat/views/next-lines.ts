/*
 * Finds the next lines to push to an account's connection, across all its conversations. A "line" is one item
 * of history, a message or an event. IDs increase over all conversations, so one ID marks how far a
 * connection has got. `cold` is the part of history that is on disk.
 */

import type { Pause } from '../../base/cold-store.ts';
import type { AccountIndex, MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Line } from './conversation-types.ts';
import { idsAfter } from './merge-line-ids.ts';
import { visibleLine, sees, viewerIn, type LastEdits, type Viewer } from './visibility.ts';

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
/** Lines that are read from the disk together. */
const LOAD_BATCH = 256;

/** Reads the lines that are pushed to an account, over all its conversations. */
export class AccountLines {
  readonly #state: ChatState;
  readonly #edits: LastEdits;
  readonly #account: AccountIndex;

  constructor(state: ChatState, edits: LastEdits, account: AccountIndex) {
    this.#state = state;
    this.#edits = edits;
    this.#account = account;
  }

  /** Returns the visible lines above an ID, in order, within the query's limits. */
  after(after: number, { max, of, scanBudget, characters = Infinity }: LinesQuery): NextLines {
    const lines: Line[] = [];
    let upTo = after;
    let scanned = 0;
    let textLength = 0;
    for (const id of idsAfter(this.#state, this.#account, after, of)) {
      if (lines.length === max || scanned === scanBudget || textLength >= characters) return { lines, upTo };
      const line = this.read(id);
      if (line !== null && (of === 'all' || line.conversation.startsWith('#'))) lines.push(line);
      upTo = id;
      scanned += 1;
      textLength += line?.text.length ?? 0;
    }
    return { lines, upTo: Math.max(after, this.#state.messages.length) };
  }

  /** Like `after`, but yields while it reads from the disk, and after every `LOAD_BATCH` lines. */
  *load(after: number, query: LinesQuery): Generator<Pause, NextLines> {
    const { messages } = this.#state;
    const lines: Line[] = [];
    let upTo = after;
    let { max, scanBudget, characters = Infinity } = query;
    for (;;) {
      const step = { of: query.of, max, characters, scanBudget: Math.min(scanBudget, LOAD_BATCH) };
      // How many lines to prefetch from the disk. After a step of hidden lines, more of them are likely.
      const prefetchCount = upTo === after ? Math.min(max, LOAD_BATCH) : LOAD_BATCH;
      const next = yield* messages.cold.read(
        () => this.after(upTo, step),
        () => this.#idsAfter(upTo, query.of, prefetchCount),
      );
      lines.push(...next.lines);
      ({ upTo } = next);
      max -= next.lines.length;
      scanBudget -= LOAD_BATCH;
      for (const { text } of next.lines) characters -= text.length;
      if (upTo >= messages.length || Math.min(max, scanBudget, characters) <= 0) return { lines, upTo };
      yield;
    }
  }

  /**
   * Whether more than `max` visible lines follow `after`. It decodes no texts, because a thousand long ones
   * would block the event loop.
   */
  *isBehind(after: number, max: number): Generator<Pause, boolean> {
    const { messages } = this.#state;
    if (messages.length - after <= max) return false;
    const ids = this.#idsAfter(after, 'all', SCANS_PER_VISIBLE_LINE * max + 1);
    // Too few lines to be behind, or too many to check.
    if (ids.length <= max || ids.length > SCANS_PER_VISIBLE_LINE * max) return ids.length > max;
    // The messages in the mailbox are visible, and need no read.
    const inMailbox = new Set(this.#state.accounts.get(this.#account)?.mailbox.after(after, max + 1));
    const others = ids.filter((id) => !inMailbox.has(id));
    let visibleCount = inMailbox.size;
    for (let at = 0; at < others.length && visibleCount <= max; at += LOAD_BATCH) {
      const batch = others.slice(at, at + LOAD_BATCH);
      yield* messages.cold.load(batch);
      visibleCount += batch.filter((id) => this.#isShown(id)).length;
    }
    return visibleCount > max;
  }

  /** Returns one line as the account sees it, or null if it is not pushed to the account. */
  read(id: MessageId): Line | null {
    // IDs below `firstLine` are direct messages from before conversations existed.
    if (id < this.#state.conversations.firstLine) return readLegacyMessage(this.#state, id);
    const viewer = this.#viewerOf(id);
    return viewer === null ? null : visibleLine(viewer, id);
  }

  #idsAfter(after: number, of: LinesQuery['of'], max: number): readonly MessageId[] {
    const ids: MessageId[] = [];
    for (const id of idsAfter(this.#state, this.#account, after, of)) if (ids.push(id) >= max) break;
    return ids;
  }

  /** Whether `read` would return a line, without decoding its text. */
  #isShown(id: MessageId): boolean {
    const { conversations, messages } = this.#state;
    if (id < conversations.firstLine) return messages.has(id);
    const viewer = this.#viewerOf(id);
    const head = messages.lineHead(id);
    return viewer !== null && head !== undefined && sees(viewer, id, head);
  }

  /**
   * The account's view of the line's conversation. Null if it has none, or if the line is older than those
   * pushed to it.
   */
  #viewerOf(id: MessageId): Viewer | null {
    const index = this.#state.messages.lineHead(id)?.conversation;
    const viewer = index === undefined ? null : viewerIn(this.#state, this.#edits, this.#account, index);
    return viewer === null || id < viewer.shownFrom ? null : viewer;
  }
}

/**
 * Converts a direct message from before conversations existed (version 2 of the rules) to a line. The
 * conversation is assumed to be the one with its sender.
 */
function readLegacyMessage(state: ChatState, id: MessageId): Line | null {
  const message = state.messages.get(id);
  if (message === undefined) return null;
  const { from, wallTimeMs, text } = message;
  return { id, conversation: from, from, wallTimeMs, kind: 'text', about: 0, text };
}
