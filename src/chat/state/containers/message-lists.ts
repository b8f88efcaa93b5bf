/*
 * Three containers of message IDs. `IdList` is a sorted list that is cheap to copy. `LineIndex` keeps one
 * such list for the lines (messages and events) of each conversation. `InFlightQueue` has the messages that
 * were sent to one connection and are not acknowledged yet.
 *
 * `countEntries` and `countCopy` only meter work, so that a long query knows when to yield. `countCopy` has
 * the smaller unit, which is the cost of reading one element of an array.
 */

import { NO_MESSAGE, type AccountIndex, type ConversationIndex, type MessageId } from '../../ids.ts';
import { copyIntoLarger } from '../../../base/memory.ts';
import { account, message, whole, word, type ValueOf } from '../../schema/field.ts';
import { group } from '../../schema/group.ts';
import { countCopy, countEntries } from '../../../base/work.ts';

/**
 * How many IDs an `IdList` keeps in one chunk. A single array would be copied whenever it outgrows its
 * buffer, and many lists of equal length would all do so in the same command.
 */
const CHUNK_SIZE = 256;
/** Most lists are empty, and share these two arrays, which always stay empty. */
const NO_CHUNKS: readonly (readonly MessageId[])[] = [];
const NO_TAIL: MessageId[] = [];

/**
 * An ascending list of message IDs, such as a mailbox or the lines of a conversation. IDs are appended at the
 * end, and mostly removed from the front. They are stored in immutable chunks, followed by a "tail": the
 * array to which new IDs are appended until it becomes a chunk.
 *
 * A copy shares all these arrays with the original, because neither list reads past its own size. The list
 * that grows first appends to the shared tail. The other one copies the tail when it grows.
 */
export class IdList {
  /** Each began as a full tail. Removing an ID from within one replaces it with a shorter copy. */
  #chunks = NO_CHUNKS;
  /** How many IDs were removed from the start of the first chunk, or of the tail if there are no chunks. */
  #removedAtFront = 0;
  /** The IDs that do not fill a chunk yet. Only the first `#tailSize` belong to this list. */
  #tail = NO_TAIL;
  #tailSize = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The lowest ID; undefined if there is none. */
  get first(): MessageId | undefined {
    return this.#size === 0 ? undefined : (this.#chunks[0] ?? this.#tail)[this.#removedAtFront];
  }

  /** The highest ID; undefined if there is none. */
  get last(): MessageId | undefined {
    return this.#tailSize > 0 ? this.#tail[this.#tailSize - 1] : this.#chunks.at(-1)?.at(-1);
  }

  /** Adds an ID that is above all others. */
  add(id: MessageId): void {
    countEntries(1);

    // Copy the tail if it is the shared empty one, or if a copy of this list has appended to it.
    if (this.#tail === NO_TAIL || this.#tail.length !== this.#tailSize)
      this.#tail = this.#tail.slice(0, this.#tailSize);

    // Assigns by index, because V8 stops inlining `push` once it has seen arrays of both small integers and
    // doubles.
    this.#tail[this.#tailSize] = id;
    this.#tailSize += 1;
    this.#size += 1;

    // A full tail becomes a chunk.
    if (this.#tailSize < CHUNK_SIZE) return;
    this.#chunks = [...this.#chunks, this.#tail];
    this.#tail = NO_TAIL;
    this.#tailSize = 0;
  }

  /**
   * Inserts IDs in order. Takes time in proportion to the IDs after the first inserted one, plus one chunk.
   */
  insertAll(ids: readonly MessageId[]): void {
    const sorted = ids.toSorted((a, b) => a - b);
    const [first = Infinity] = sorted;

    // Take out the chunks that have IDs above the lowest new one, and the tail. Then add all of them back in
    // order, with the new IDs.
    let keptChunks = this.#chunks.length;
    while (keptChunks > 0 && (this.#chunks[keptChunks - 1]?.at(-1) ?? 0) > first) keptChunks -= 1;
    const following = this.#takeFrom(keptChunks);
    for (const id of [...following, ...sorted].sort((a, b) => a - b)) this.add(id);
  }

  /** Removes and returns all IDs. */
  takeAll(): readonly MessageId[] {
    return this.#takeFrom(0);
  }

  /** Removes an ID, if it is there. Fast for the first one. */
  remove(id: MessageId): void {
    if (id === this.first) this.#removeFirst();
    else this.#removeWithin(id);
  }

  has(id: MessageId): boolean {
    return this.after(id - 1, 1)[0] === id;
  }

  /** The lowest IDs above this one, ascending. */
  after(id: number, max: number): readonly MessageId[] {
    const found: MessageId[] = [];
    for (let chunk = this.#chunkWith(id + 1); chunk <= this.#chunks.length; chunk++) {
      const { ids, start, end } = this.#rangeOf(chunk);
      for (let at = indexAbove(ids, start, end, id); at < end; at++) {
        const next = ids[at];
        if (next === undefined || found.length >= max) return found;
        countEntries(1);
        found.push(next);
      }
    }
    return found;
  }

  /** The highest IDs below this one, descending. */
  before(id: number, max: number): readonly MessageId[] {
    const found: MessageId[] = [];
    for (let chunk = this.#chunkWith(id); chunk >= 0; chunk--) {
      const { ids, start, end } = this.#rangeOf(chunk);
      for (let at = indexAbove(ids, start, end, id - 1) - 1; at >= start; at--) {
        const next = ids[at];
        if (next === undefined || found.length >= max) return found;
        countEntries(1);
        found.push(next);
      }
    }
    return found;
  }

  copy(): IdList {
    const copy = new IdList();
    copy.#chunks = this.#chunks;
    copy.#removedAtFront = this.#removedAtFront;
    copy.#tail = this.#tail;
    copy.#tailSize = this.#tailSize;
    copy.#size = this.#size;
    return copy;
  }

  /**
   * All IDs in order, as immutable arrays of a few hundred. A snapshot can read them while a copy of this
   * list grows.
   */
  get lists(): readonly (readonly MessageId[])[] {
    countCopy(this.#size);
    return Array.from({ length: this.#chunks.length + 1 }, (_, chunk) => {
      const { ids, start, end } = this.#rangeOf(chunk);
      // A whole chunk is returned as it is. The tail is always sliced, because a copy of this list may append
      // to it.
      return ids !== this.#tail && start === 0 ? ids : ids.slice(start, end);
    });
  }

  *[Symbol.iterator](): Generator<MessageId> {
    for (const ids of this.lists) yield* ids;
  }

  /** Removes and returns everything after the first `keptChunks` chunks. */
  #takeFrom(keptChunks: number): readonly MessageId[] {
    const removed = this.lists.slice(keptChunks).flat();
    this.#chunks = keptChunks === 0 ? NO_CHUNKS : this.#chunks.slice(0, keptChunks);
    if (keptChunks === 0) this.#removedAtFront = 0;
    this.#tail = NO_TAIL;
    this.#tailSize = 0;
    this.#size -= removed.length;
    return removed;
  }

  #removeFirst(): void {
    this.#removedAtFront += 1;
    this.#size -= 1;
    const [first] = this.#chunks;
    if (this.#removedAtFront < (first?.length ?? this.#tailSize)) return;

    // The first chunk, or else the tail, is used up.
    this.#removedAtFront = 0;
    if (first !== undefined) this.#chunks = this.#chunks.length === 1 ? NO_CHUNKS : this.#chunks.slice(1);
    else {
      this.#tail = NO_TAIL;
      this.#tailSize = 0;
    }
  }

  #removeWithin(id: MessageId): void {
    const chunk = this.#chunkWith(id);
    const { ids, start, end } = this.#rangeOf(chunk);
    const position = indexAbove(ids, start, end, id - 1);
    if (position >= end || ids[position] !== id) return;

    // The array may be shared with a copy of this list, so it is replaced instead of changed.
    const remaining = ids.slice(0, end).toSpliced(position, 1);
    countCopy(remaining.length + this.#chunks.length);
    this.#size -= 1;

    if (chunk < this.#chunks.length)
      this.#chunks =
        remaining.length === 0 ? this.#chunks.toSpliced(chunk, 1) : this.#chunks.with(chunk, remaining);
    else {
      this.#tail = remaining;
      this.#tailSize = remaining.length;
    }
  }

  /**
   * The index of the first chunk that ends with this ID or a higher one. An index equal to the number of
   * chunks means the tail.
   */
  #chunkWith(id: number): number {
    countEntries(1);
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#chunks[middle]?.at(-1) ?? 0) < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The array of a chunk or of the tail, and the range in it that belongs to this list. */
  #rangeOf(chunk: number): {
    readonly ids: readonly MessageId[];
    readonly start: number;
    readonly end: number;
  } {
    const start = chunk === 0 ? this.#removedAtFront : 0;
    const ids = this.#chunks[chunk];
    return ids === undefined
      ? { ids: this.#tail, start, end: this.#tailSize }
      : { ids, start, end: ids.length };
  }
}

/** The index of the first ID above this one between `start` and `end`, by binary search. */
export function indexAbove(ids: readonly number[], start: number, end: number, id: number): number {
  let low = start;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ids[middle] ?? 0) <= id) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * New lines are buffered, and added to their lists this many at a time, or earlier if a list is read. It is
 * also the initial size of the arrays per conversation.
 */
const BATCH = 4_096;
const NO_LINES = new IdList();

/**
 * Indexes the lines of each conversation, and the time of its last line. Derived from the messages. The
 * values that every message updates are in compact arrays. The lists are scattered in memory, so they are
 * updated in batches.
 */
export class LineIndex {
  readonly #lists: (IdList | undefined)[] = [];
  /** Per conversation, the time and ID of its last line, and its number of lines. */
  #latestMs = new Float64Array(BATCH);
  #lastIds = new Float64Array(BATCH);
  #sizes = new Uint32Array(BATCH);
  /** Lines that are not in a list yet, and their conversations. */
  readonly #pendingIds = new Float64Array(BATCH);
  readonly #pendingConversations = new Float64Array(BATCH);
  #pendingCount = 0;

  /** Creates the empty list of a new conversation. */
  open(conversation: ConversationIndex): void {
    while (this.#lists.length <= conversation) this.#lists.push(undefined);
    this.#lists[conversation] = new IdList();

    if (conversation < this.#sizes.length) return;
    const size = 2 * Math.max(conversation, this.#sizes.length);
    this.#lastIds = copyIntoLarger(this.#lastIds, new Float64Array(size));
    this.#latestMs = copyIntoLarger(this.#latestMs, new Float64Array(size));
    this.#sizes = copyIntoLarger(this.#sizes, new Uint32Array(size));
  }

  close(conversation: ConversationIndex): void {
    this.#flush();
    this.#lists[conversation] = undefined;
  }

  isOpen(conversation: ConversationIndex): boolean {
    return this.#lists[conversation] !== undefined;
  }

  /** The conversation's number of lines. */
  size(conversation: ConversationIndex): number {
    countCopy(1);
    return this.#sizes[conversation] ?? 0;
  }

  /** The time of the conversation's last line; 0 if it has none. The next line must be later. */
  latestMs(conversation: ConversationIndex): number {
    return this.#latestMs[conversation] ?? 0;
  }

  /** The ID of the conversation's last line; 0 if it has none. */
  lastId(conversation: ConversationIndex): number {
    countCopy(1);
    return this.#lastIds[conversation] ?? 0;
  }

  setLatest(conversation: ConversationIndex, ms: number): void {
    this.#latestMs[conversation] = ms;
  }

  /** Adds a line, whose ID is above all others. */
  add(conversation: ConversationIndex, id: MessageId, ms: number): void {
    if (this.#pendingCount === BATCH) this.#flush();

    this.#pendingIds[this.#pendingCount] = id;
    this.#pendingConversations[this.#pendingCount] = conversation;
    this.#pendingCount += 1;

    this.#latestMs[conversation] = ms;
    this.#lastIds[conversation] = id;
    this.#sizes[conversation] = this.size(conversation) + 1;
  }

  /** Inserts lines that are older than the conversation's last line. */
  addOlder(conversation: ConversationIndex, ids: readonly MessageId[]): void {
    const lines = this.of(conversation);
    lines.insertAll(ids);
    this.#sizes[conversation] = lines.size;
  }

  remove(conversation: ConversationIndex, id: MessageId): void {
    const lines = this.of(conversation);
    lines.remove(id);
    this.#sizes[conversation] = lines.size;
    this.#lastIds[conversation] = lines.last ?? NO_MESSAGE;
  }

  /** The current list of the conversation's lines. Read it immediately. */
  of(conversation: ConversationIndex): IdList {
    this.#flush();
    return this.#lists[conversation] ?? NO_LINES;
  }

  #flush(): void {
    for (let at = 0; at < this.#pendingCount; at++)
      this.#lists[this.#pendingConversations[at] ?? 0]?.add((this.#pendingIds[at] ?? 0) as MessageId);
    this.#pendingCount = 0;
  }
}

export const inFlightEntry = group('inFlight', {
  /** The message's sequence number on this connection. */
  ordinal: whole,
  /** Whether the node pushed the message, or the user fetched it from the mailbox. */
  by: word('push', 'collect'),
  /** The account whose mailbox it returns to if it is not delivered. */
  account,
  message,
});
/** A message that was sent to a connection, and whose delivery is not confirmed yet. Immutable. */
export type InFlightEntry = ValueOf<typeof inFlightEntry>;

/** A queue drops its removed entries once there are this many, and they fill half of its array. */
const COMPACT_FROM = 64;

/**
 * The messages in flight to one connection, by ascending ordinal. Entries are nearly always added at the end
 * and taken from the front.
 */
export class InFlightQueue {
  #entries: InFlightEntry[];
  /** The index of the first entry. Earlier ones were already removed. */
  #head = 0;

  constructor(entries: InFlightEntry[] = []) {
    this.#entries = entries;
  }

  get size(): number {
    return this.#entries.length - this.#head;
  }

  get first(): InFlightEntry | undefined {
    return this.#entries[this.#head];
  }

  add(entry: InFlightEntry): void {
    this.#entries.push(entry);
  }

  dropFirst(): void {
    if (this.size === 0) return;
    this.#head += 1;
    if (this.#head >= COMPACT_FROM && this.#head * 2 >= this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head);
      this.#head = 0;
    }
  }

  /** Removes and returns all entries that `matches` accepts, in order. Scans the whole queue. */
  extract(matches: (entry: InFlightEntry) => boolean): readonly InFlightEntry[] {
    const removed: InFlightEntry[] = [];
    const remaining: InFlightEntry[] = [];
    for (const entry of this) (matches(entry) ? removed : remaining).push(entry);
    this.#entries = remaining;
    this.#head = 0;
    return removed;
  }

  /** Whether there are messages for this account. Scans the whole queue. */
  hasMessagesFor(account: AccountIndex): boolean {
    for (const entry of this) if (entry.account === account) return true;
    return false;
  }

  /** Entries with a higher ordinal, in order, at most `max`. */
  after(ordinal: number, max: number): readonly InFlightEntry[] {
    let low = this.#head;
    let high = this.#entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const entry = this.#entries[middle];
      if (entry !== undefined && entry.ordinal <= ordinal) low = middle + 1;
      else high = middle;
    }

    return this.#entries.slice(low, low + Math.max(0, max));
  }

  copy(): InFlightQueue {
    countCopy(this.size);
    return new InFlightQueue(this.#entries.slice(this.#head));
  }

  *[Symbol.iterator](): Generator<InFlightEntry> {
    for (let at = this.#head; at < this.#entries.length; at++) {
      const entry = this.#entries[at];
      countEntries(1);
      if (entry !== undefined) yield entry;
    }
  }
}
