/*
 * `MessageStore` holds all messages. `FrozenMessages` is an unchanging view of it for a snapshot, and
 * `RunReader` walks that view in storage order.
 *
 * Messages are records in "slabs", large blocks of bytes; old slabs move to disk, and are then "cold". A
 * "line" is a message or event that belongs to a conversation. A message's "fact" is its hash and size, as
 * they enter the state's hash.
 */

import type { Message } from '../result.ts';
import type { BytesInPlace, TextInPlace } from '../../bytes/byte-writer.ts';
import {
  MAX_LINE_HEAD_BYTES,
  checkMessage,
  decodeLine,
  decodeLineHead,
  decodeMessage,
  type CheckedLine,
  type LineHead,
  type StoredLine,
} from './message-codec.ts';
import { messageId, type MessageId, type MessageIdOrNone } from '../../ids.ts';
import type { ColdStore } from '../../../base/cold-store.ts';
import { ColdMessages } from './cold-messages.ts';
import { MessageHeap, type FrozenSlabs } from './message-heap.ts';
import { MessageIndex, isWaiting, offsetOf, slabOf, type FrozenIndex } from './message-index.ts';
import { newSlabRecord, readRecord, type MessageSlab, type SlabRecord } from './message-slab.ts';
import type { Fact } from '../../schema/state-hash.ts';
import { countBytes, countEntries } from '../../../base/work.ts';

/** The approximate maximum size of a run of records that are read together. */
const RUN_BYTES = 8 * 1_024;
/**
 * The work that decoding a line's head is counted as (`base/work.ts`). It takes as long as looking up this
 * many entries.
 */
const HEAD_UNITS = 15;
/** How many cold slabs a snapshot reads ahead. */
const SLABS_AHEAD = 8;
/**
 * The memory that is charged for each page of the index, which has the locations of 64 messages. It counts
 * against the state's size limit, on which decisions depend, so only new rules may change it.
 */
const PAGE_BYTES = 1_500;
/** The maximum overhead of a message, besides its text and three bytes per character of its sender's name. */
const MAX_OVERHEAD_BYTES = 64;

/**
 * All stored messages, by their sequential IDs. They are stored as bytes in large slabs outside the
 * JavaScript heap, with an index on top, so a million messages do not burden the garbage collector. Freezing
 * takes the same short time for any number of messages. After a freeze, an index page is copied before its
 * first change, and messages are never copied.
 */
export class MessageStore {
  readonly #index = new MessageIndex();
  readonly #heap: MessageHeap;
  /** Reads and maintains the messages that are not in memory. */
  readonly cold: ColdMessages;
  #length = 0;
  #live = 0;
  #latestBytes = 0;
  #revision = 0;

  /**
   * @param store the disk storage for old messages; with null, all stay in memory. No result depends on it,
   *   but any read of a message may block on it, or throw.
   */
  constructor(store: ColdStore | null = null) {
    this.#heap = new MessageHeap(this.#index, store);
    this.cold = new ColdMessages(this.#index, this.#heap, store);
  }

  /** How many messages were ever stored, which is also the ID of the last one. */
  get length(): number {
    return this.#length;
  }

  /** How many messages are still stored. */
  get live(): number {
    return this.#live;
  }

  /** Changes whenever a message is rewritten or removed, so that copies of messages can be checked. */
  get revision(): number {
    return this.#revision;
  }

  /** The memory of the index. It is equal for any two stores with the same messages. */
  get chunkBytes(): number {
    return this.#index.pages * PAGE_BYTES;
  }

  /**
   * The size of the messages in memory and in the cold store on this replica, including removed ones that
   * have not been freed yet.
   */
  get heapBytes(): number {
    return this.#heap.bytes;
  }

  get(id: MessageId): Message | undefined {
    const bytes = this.bytesOf(id);
    return bytes === undefined ? undefined : decodeMessage(id, bytes);
  }

  /** The bytes of a stored message in the format of `encodeMessage`, not copied. Use them immediately. */
  bytesOf(id: MessageId): BytesInPlace | undefined {
    const location = this.#index.find(id);
    return counted(this.#heap.at(slabOf(location))?.bytesAt(offsetOf(location)));
  }

  /** Like `bytesOf`, but the bytes stay valid even if the message is changed or removed. */
  bytesToKeep(id: MessageId): BytesInPlace | undefined {
    const location = this.#index.find(id);
    return this.#heap.at(slabOf(location))?.bytesToKeep(offsetOf(location));
  }

  has(id: MessageId): boolean {
    return this.#index.find(id) !== 0;
  }

  /**
   * The message with this ID as a line of its conversation; undefined if it is not stored, or belongs to
   * none.
   */
  line(id: MessageId): StoredLine | undefined {
    const bytes = this.bytesOf(id);
    return bytes === undefined ? undefined : (decodeLine(id, bytes) ?? undefined);
  }

  /** Like `line`, but decodes only the head. */
  lineHead(id: MessageId): LineHead | undefined {
    const location = this.#index.find(id);
    const bytes = this.#heap.at(slabOf(location))?.firstBytesAt(offsetOf(location), MAX_LINE_HEAD_BYTES);
    countEntries(HEAD_UNITS);
    return bytes === undefined ? undefined : (decodeLineHead(bytes) ?? undefined);
  }

  /** Whether this is a message of a conversation that was not received yet. */
  isWaiting(id: MessageId): boolean {
    return isWaiting(this.#index.find(id));
  }

  /** Marks a stored line as waiting or as received. */
  mark(id: MessageId, state: 'waiting' | 'received'): void {
    this.#index.mark(id, state);
  }

  /** Marks a line as not received. Returns false if it is not stored, or is marked already. */
  tryMarkWaiting(id: MessageId): boolean {
    return this.#index.tryMarkWaiting(id) !== 0;
  }

  /**
   * Skips a gap of removed messages. Returns this ID, or a higher one if no message from this ID up to that
   * one is stored.
   */
  skipGap(id: MessageId): MessageId {
    return this.#index.skipGap(id);
  }

  /**
   * Stores a message under the next ID. Returns its fact (its hash and size), which must be used immediately.
   */
  append(from: string, wallTimeMs: number, text: TextInPlace): Fact {
    return this.#append(null, from, wallTimeMs, text, 'received');
  }

  /** Like `append`, for a message that belongs to a conversation. */
  appendLine(
    head: LineHead,
    from: string,
    wallTimeMs: number,
    text: TextInPlace,
    state: 'waiting' | 'received',
  ): Fact {
    return this.#append(head, from, wallTimeMs, text, state);
  }

  /** The memory estimate of the message that was stored last. */
  get latestBytes(): number {
    return this.#latestBytes;
  }

  /** The fact of a stored message. Use it immediately. */
  factOf(id: MessageId): Fact | undefined {
    const location = this.#index.find(id);
    return this.#heap.at(slabOf(location))?.fact(offsetOf(location));
  }

  /** Replaces a stored message, keeping its ID. Returns its new fact, which must be used immediately. */
  rewrite({ id, from, wallTimeMs, ...head }: Omit<StoredLine, 'text'>, text: TextInPlace): Fact {
    // A replaced text is waste, like a removed message. Compacting comes first, because it can move this one.
    this.#compact(this.#heap.mostWasteful);

    const location = this.#index.find(id);
    this.#revision += 1;

    const slab = this.#slabFor(from, text);
    this.#index.move(id, this.#heap.newest, slab.usedBytes);
    const fact = slab.write(id, head, from, wallTimeMs, text);
    this.#heap.discard(slabOf(location), offsetOf(location));
    return fact;
  }

  /**
   * Prepares an empty store for a restore. `length` is the number of messages ever stored; `restoreRun` then
   * adds those that still exist.
   */
  extendTo(length: number): void {
    this.#length = length;
    this.#index.extendTo(length);
  }

  /** How many messages are stored from `from` to `below` (exclusive). */
  countBetween(from: number, below: number): number {
    return this.#index.countBetween(from, below);
  }

  /** The highest ID that is stored, if any. */
  get newest(): MessageIdOrNone {
    return this.#index.newest;
  }

  /** Skips this many IDs. */
  skip(count: number): void {
    this.#index.skip(this.#length, this.#length + count);
    this.#length += count;
  }

  /**
   * Stores consecutive records, as `FrozenMessages.runs` returns them. Calls `accept` with each record and
   * its fact before storing it; both must be used immediately. It returns the result of `checkMessage`. An
   * error from `accept`, or an `UnreadableBytesError` for malformed records, leaves the store unusable.
   */
  restoreRun(
    records: BytesInPlace,
    accept: (record: Readonly<SlabRecord>, fact: Fact) => CheckedLine | null,
  ): void {
    const slab = this.#heap.slabFor(records.end - records.start);
    const record = newSlabRecord();
    let at = slab.usedBytes;
    slab.append(records);

    for (let next = at; at < slab.usedBytes; at = next) {
      next = slab.read(at, record);
      const line = accept(record, slab.fact(at));
      if (line) slab.range.include(record.id, line.wallTimeMs);
      this.#addToIndex(record.id, at);
    }
  }

  /** Removes a message. Returns its fact, which must be used immediately. */
  remove(id: MessageId): Fact | undefined {
    const location = this.#index.find(id);
    const slabNumber = slabOf(location);
    const at = offsetOf(location);
    const slab = this.#heap.at(slabNumber);
    if (slab === undefined) return undefined;

    this.#index.remove(id, this.#length);
    this.#heap.discard(slabNumber, at);
    this.#live -= 1;
    this.#revision += 1;

    this.#compact(this.#heap.mostWasteful);
    return slab.fact(at);
  }

  /** An immutable view of the present messages. */
  freeze(): FrozenMessages {
    return new FrozenMessages(this.#index.freeze(), this.#heap.freeze(), this.#length);
  }

  #append(
    head: LineHead | null,
    from: string,
    wallTimeMs: number,
    text: TextInPlace,
    state: 'waiting' | 'received',
  ): Fact {
    this.#length += 1;
    this.#live += 1;
    const id = messageId(this.#length);

    const slab = this.#slabFor(from, text);
    this.#index.add(id, this.#heap.newest, slab.usedBytes, state);
    const fact = slab.write(id, head, from, wallTimeMs, text);
    this.#latestBytes = fact.bytes;
    return fact;
  }

  #slabFor(from: string, text: TextInPlace): MessageSlab {
    countBytes(text.end - text.start);
    return this.#heap.slabFor(MAX_OVERHEAD_BYTES + 3 * from.length + text.end - text.start);
  }

  #addToIndex(id: MessageId, at: number): void {
    this.#index.add(id, this.#heap.newest, at);
    this.#live += 1;
  }

  /**
   * Moves a slab's remaining messages to the newest slab, which frees it. The number 0 means that there is
   * nothing to compact.
   */
  #compact(slabNumber: number): void {
    const slab = this.#heap.at(slabNumber)?.loadSync();
    if (slab === undefined) return;
    countBytes(slab.usedBytes);

    const record = newSlabRecord();
    for (let at = 0, next = 0; at < slab.usedBytes; at = next) {
      next = slab.read(at, record);
      const { id, start, end } = record;
      if (!this.#index.isStoredAt(id, slabNumber, at)) continue;

      const to = this.#heap.slabFor(end - start);
      this.#index.move(id, this.#heap.newest, to.usedBytes);
      // The whole record is copied, so that it keeps the hash in its header. The state's hash includes that
      // value.
      to.append(slab.part(at, next));
      const line = checkMessage(record);
      if (line !== null) to.range.include(id, line.wallTimeMs);
      this.#heap.discard(slabNumber, at);
    }
  }
}

/** Counts reading these bytes as work, and returns them. */
function counted(bytes: BytesInPlace | undefined): BytesInPlace | undefined {
  if (bytes !== undefined) countBytes(bytes.end - bytes.start);
  return bytes;
}

/** A version of a `MessageStore` that no longer changes. */
export class FrozenMessages {
  readonly length: number;
  readonly #index: FrozenIndex;
  readonly #slabs: FrozenSlabs;

  constructor(index: FrozenIndex, slabs: FrozenSlabs, length: number) {
    this.#index = index;
    this.#slabs = slabs;
    this.length = length;
  }

  get chunkBytes(): number {
    return this.#index.pages * PAGE_BYTES;
  }

  /**
   * The records of all messages in storage order, in runs and without copying. Any other order would touch a
   * different page for each message. A run is valid until the next is requested.
   */
  *runs(): Generator<BytesInPlace> {
    const reader = new RunReader(this.#index, this.#slabs, this.length);
    for (let run = reader.next(); run !== null; run = reader.next()) yield run;
  }

  /** Whether this is a message of a conversation that was not received yet. */
  isWaiting(id: MessageId): boolean {
    return isWaiting(this.#index.find(id));
  }

  /** In no particular order. */
  *values(): Generator<Message> {
    for (const record of this.records()) yield decodeMessage(record.id, record);
  }

  /** The raw records of all messages, in storage order. One object is reused for all of them. */
  *records(): Generator<Readonly<SlabRecord>> {
    const record = newSlabRecord();
    for (const { view, start, end } of this.runs())
      for (let at = start; at < end;) {
        at = readRecord(view, at, end, record);
        yield record;
      }
  }
}

/** Finds runs of consecutive records whose messages are still stored. */
class RunReader {
  readonly #index: FrozenIndex;
  readonly #slabs: FrozenSlabs;
  readonly #length: number;
  readonly #record = newSlabRecord();
  /** Cold slabs that were read ahead, by their numbers; null while the read is running. */
  readonly #ahead = new Map<number, MessageSlab | null>();
  /** The reader's position: the slab in memory, its number, and the offset of its next record. */
  #slab: MessageSlab | undefined;
  #number = 0;
  #at = 0;

  constructor(index: FrozenIndex, slabs: FrozenSlabs, length: number) {
    this.#index = index;
    this.#slabs = slabs;
    this.#length = length;
  }

  /** The next run of at least one record; null after the last. */
  next(): BytesInPlace | null {
    for (; this.#number < this.#slabs.length; this.#advance()) {
      const slab = this.#slab;
      if (slab === undefined) continue;
      // A run begins at the next stored record, and ends at a removed one, or after about `RUN_BYTES`.
      this.#skip(slab, 'removed', Infinity);
      const start = this.#at;
      this.#skip(slab, 'stored', start + RUN_BYTES);
      if (this.#at > start) return slab.part(start, this.#at);
    }
    return null;
  }

  /**
   * Advances to the next slab, and starts to read a later cold one. Blocks on the disk only if the read-ahead
   * has not finished. A read that finishes after its slab was passed is discarded.
   */
  #advance(): void {
    const slabNumber = (this.#number += 1);
    // Take the slab from the read-ahead if it is ready. A read that is still running (null) removes its own
    // entry when it ends.
    const loaded = this.#ahead.get(slabNumber);
    if (loaded !== null) this.#ahead.delete(slabNumber);
    this.#slab = loaded ?? this.#slabs[slabNumber]?.loadSync();
    this.#at = 0;

    // Start the next read-ahead.
    const aheadNumber = slabNumber + SLABS_AHEAD;
    const slab = this.#slabs[aheadNumber];
    if (slab === undefined || slab.cold === null || this.#ahead.size >= SLABS_AHEAD) return;
    this.#ahead.set(aheadNumber, null);
    slab.load((it) =>
      aheadNumber > this.#number ? this.#ahead.set(aheadNumber, it) : this.#ahead.delete(aheadNumber),
    );
  }

  /** Skips records of the given kind, and stops at the first that begins at or after `end`. */
  #skip(slab: MessageSlab, which: 'stored' | 'removed', end: number): void {
    const record = this.#record;
    while (this.#at < Math.min(end, slab.usedBytes)) {
      const next = slab.read(this.#at, record);
      // The newest slab is shared with the live store, so it may have messages from after the freeze.
      const isStored = record.id <= this.#length && this.#index.isStoredAt(record.id, this.#number, this.#at);
      if (isStored !== (which === 'stored')) return;
      this.#at = next;
    }
  }
}
