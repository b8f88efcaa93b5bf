/*
 * A slab is a large block of bytes that holds messages as consecutive records. A record is a fixed header,
 * the encoded message, and padding to a multiple of four. The header has the message's "fact": its hash and
 * size, as they enter the state's hash. A message of a conversation begins with its own "head" (`LineHead`),
 * which is not that header. "Uncounted" memory is memory that V8 does not count when it schedules garbage
 * collection.
 */

import { NO_MESSAGE, messageId, type MessageId } from '../../ids.ts';
import type { ColdBytes, ColdStore, PendingReads } from '../../../base/cold-store.ts';
import { copyFromUncounted, copyToUncounted, allocateUncounted } from '../../../base/memory.ts';
import { UnreadableBytesError } from '../../bytes/byte-reader.ts';
import {
  SHORT_BYTES,
  putInPlace,
  putVarint,
  asBytes,
  type BytesInPlace,
  type TextInPlace,
} from '../../bytes/byte-writer.ts';
import { windowOf } from './cold-reads.ts';
import { putLineHead, type LineHead } from './message-codec.ts';
import { messageFactBytes, messageFactCopied } from '../records.ts';
import type { Fact, FactDigest } from '../../schema/state-hash.ts';

/**
 * The size of a record's header. It holds the message's ID (f64), the two halves of its hash (i32 each), and
 * its length in bytes (u32).
 */
const HEADER_BYTES = 20;
const HASH_LOW_AT = 8;
const HASH_HIGH_AT = 12;
const LENGTH_AT = 16;

const EMPTY_BYTES = new Uint8Array(0);
const EMPTY_VIEW = new DataView(EMPTY_BYTES.buffer);
const utf8 = new TextEncoder();
const scratchFact = { low: 0, high: 0, bytes: 0 };

/** A message's ID and the range of its bytes. One object is reused for many messages. */
export interface SlabRecord {
  id: MessageId;
  view: DataView;
  start: number;
  end: number;
}

export const newSlabRecord = (): SlabRecord => ({
  id: messageId(NO_MESSAGE),
  view: EMPTY_VIEW,
  start: 0,
  end: 0,
});

/** The size of the record for a message of this length, rounded up to a multiple of four. */
export const recordBytes = (length: number): number => HEADER_BYTES + ((length + 3) & ~3);

/**
 * Reads the record at this offset, and returns the offset of the next. Throws an `UnreadableBytesError` if it
 * extends past `end`.
 */
export function readRecord(view: DataView, at: number, end: number, into: SlabRecord): number {
  const available = end - at - HEADER_BYTES;
  const length = available < 0 ? 0 : view.getUint32(at + LENGTH_AT, true);
  const next = at + recordBytes(length);
  if (length > available || next > end) throw new UnreadableBytesError('A record ends too early.');

  into.id = messageId(view.getFloat64(at, true));
  into.view = view;
  into.start = at + HEADER_BYTES;
  into.end = at + HEADER_BYTES + length;
  return next;
}

const lengthAt = (view: DataView, at: number): number => view.getUint32(at + LENGTH_AT, true);

/** Reads the fact (hash and size) of a message from its record's header. The returned object is reused. */
function factAt(view: DataView, at: number): Fact {
  scratchFact.low = view.getInt32(at + HASH_LOW_AT, true);
  scratchFact.high = view.getInt32(at + HASH_HIGH_AT, true);
  scratchFact.bytes = messageFactBytes(lengthAt(view, at));
  return scratchFact;
}

/** The lowest and the highest ID and time of a slab's lines, including removed ones. */
export class SlabRange {
  readonly lowest = { id: Infinity, wallTimeMs: Infinity };
  readonly highest = { id: -Infinity, wallTimeMs: -Infinity };

  include(id: MessageId, wallTimeMs: number): void {
    const { lowest, highest } = this;
    if (id < lowest.id) lowest.id = id;
    if (id > highest.id) highest.id = id;
    if (wallTimeMs < lowest.wallTimeMs) lowest.wallTimeMs = wallTimeMs;
    if (wallTimeMs > highest.wallTimeMs) highest.wallTimeMs = wallTimeMs;
  }
}

/** A slab's search texts (`search-texts.ts`), which are where the slab is: in memory or on the disk. */
export interface SearchTexts {
  readonly bytes: Pick<ColdBytes, 'readAll' | 'readAllSync' | 'retain'>;
  /** Null if the filters have reached their bound. */
  readonly filter: Uint8Array | null;
}

/**
 * A large block of memory to which messages are appended, in the format of `encodeMessage`. Written bytes
 * never change, so frozen versions of the store can share them. Removed messages stay, and count as waste.
 *
 * A full slab can move to the cold store on disk. Single messages are then read from there, and `read` and
 * `part` only work on a copy from `loadSync` or `load`.
 */
export class MessageSlab {
  #bytes: Uint8Array;
  #view: DataView;
  #cold: ColdBytes | null = null;
  #end: number;
  #liveBytes: number;
  /** The size of the removed records whose contents have been overwritten with zeros. */
  #erasedBytes = 0;
  /**
   * Whether a reader may still refer to `#bytes`. If so, that buffer must never be reused for another slab.
   */
  #isShared = false;
  /** Undefined: not prepared yet. Null: preparing them failed. */
  searchTexts: SearchTexts | null | undefined;
  /** Whoever calls `append` extends it. */
  readonly range: SlabRange;

  private constructor(bytes: Uint8Array, end: number, liveBytes: number, range = new SlabRange()) {
    this.range = range;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#end = end;
    this.#liveBytes = liveBytes;
  }

  /**
   * Creates an empty slab.
   * @param recycled a buffer of this size to reuse, which `moveTo` has freed.
   */
  static empty(size: number, recycled?: Uint8Array): MessageSlab {
    // Clear a reused buffer, because records are padded with zeros. Shared memory is filled element by
    // element, so 32-bit elements are faster.
    if (recycled !== undefined) new Uint32Array(recycled.buffer, 0, size >> 2).fill(0);
    return new MessageSlab(recycled ?? allocateUncounted(size), 0, 0);
  }

  /** The slab's bytes in the cold store; null while it is in memory. */
  get cold(): ColdBytes | null {
    return this.#cold;
  }

  /** Whether it still holds the contents of a removed or rewritten message. */
  get hasWaste(): boolean {
    return this.#liveBytes + this.#erasedBytes < this.#end;
  }

  /** Bytes of all records. */
  get usedBytes(): number {
    return this.#end;
  }

  /** Bytes of the records of messages that were not removed. */
  get liveBytes(): number {
    return this.#liveBytes;
  }

  hasSpaceFor(record: number): boolean {
    return this.#end + record <= this.#bytes.length;
  }

  /**
   * Appends a message at offset `usedBytes`, with a head if it belongs to a conversation. Returns its fact,
   * which must be used immediately.
   */
  write(
    id: MessageId,
    head: LineHead | null,
    from: string,
    wallTimeMs: number,
    text: TextInPlace,
  ): FactDigest {
    if (head !== null) this.range.include(id, wallTimeMs);

    const start = this.#end + HEADER_BYTES;
    let at = head === null ? start : putLineHead(this.#bytes, start, head);
    at = this.#putText(at, from);
    at = putVarint(this.#bytes, at, wallTimeMs);
    at = putVarint(this.#bytes, at, text.end - text.start);
    return this.#finish(id, at - start, text);
  }

  /** Appends consecutive records unchanged, starting at offset `usedBytes`. */
  append(records: BytesInPlace): void {
    const bytes = records.end - records.start;
    if (bytes > SHORT_BYTES) copyToUncounted(asBytes(records), this.#bytes, this.#end);
    else putInPlace(this.#view, this.#end, records);
    this.#end += bytes;
    this.#liveBytes += bytes;
  }

  /** Counts the record at this offset as waste. */
  discard(at: number): void {
    this.#liveBytes -= recordBytes(this.#lengthAt(at));
  }

  /** The fact of the message at this offset. Use it immediately. */
  fact(at: number): Fact {
    if (this.#cold === null) return factAt(this.#view, at);
    const { view, start } = windowOf(this.#cold, at, HEADER_BYTES);
    return factAt(view, start);
  }

  /** The bytes of the message at this offset. Use them immediately. */
  bytesAt(at: number): BytesInPlace {
    const length = this.#lengthAt(at);
    if (this.#cold === null)
      return { view: this.#view, start: at + HEADER_BYTES, end: at + HEADER_BYTES + length };
    const { view, start } = windowOf(this.#cold, at + HEADER_BYTES, length);
    return { view, start, end: start + length };
  }

  /**
   * Like `bytesAt`, but a cold message is cut to `max` bytes. A long one may span two pages, which would be
   * read and copied.
   */
  firstBytesAt(at: number, max: number): BytesInPlace {
    if (this.#cold === null) return this.bytesAt(at);
    const length = Math.min(max, this.#lengthAt(at));
    const { view, start } = windowOf(this.#cold, at + HEADER_BYTES, length);
    return { view, start, end: start + length };
  }

  /**
   * Starts to read the message at this offset, unless it is cached. Its length is in its header, so a long
   * message takes two rounds.
   */
  prefetch(at: number, pending: PendingReads): void {
    if (this.#cold?.prefetch(at, HEADER_BYTES, pending) === true)
      this.#cold.prefetch(at + HEADER_BYTES, this.#lengthAt(at), pending);
  }

  /**
   * Like `bytesAt`, for callers that keep the bytes. Cold ones are copied, because they would keep a whole
   * page in memory.
   */
  bytesToKeep(at: number): BytesInPlace {
    const bytes = this.bytesAt(at);
    this.#isShared = true;
    if (this.#cold === null) return bytes;
    const copy = asBytes(bytes).slice();
    return { view: new DataView(copy.buffer), start: 0, end: copy.length };
  }

  /** Moves the bytes of a full slab out of memory. `onFree` gets that memory if nothing else refers to it. */
  moveTo(store: ColdStore, onFree: (memory: Uint8Array) => void): void {
    const bytes = this.#bytes;
    this.#cold = store.put(bytes.subarray(0, this.#end), this.#isShared ? undefined : () => onFree(bytes));
    this.#bytes = EMPTY_BYTES;
    this.#view = EMPTY_VIEW;
    this.searchTexts = undefined;
  }

  /**
   * Returns an in-memory copy of the slab, which shares its bytes unless the slab is cold. Blocks on the disk
   * if it is.
   */
  loadSync(): MessageSlab {
    this.#isShared = true;
    return this.#copyWith(this.#cold?.readAllSync() ?? this.#bytes);
  }

  /** Like `loadSync`, without blocking. */
  load(done: (loaded: MessageSlab) => void): void {
    if (this.#cold === null) done(this.loadSync());
    else this.#cold.readAll((bytes) => done(this.#copyWith(bytes)));
  }

  /** A copy in which removed records are zeroed except for their lengths. Their ID reads as 0. */
  erased(isStored: (id: MessageId, at: number) => boolean): MessageSlab {
    const bytes = new Uint8Array(this.#end);
    copyFromUncounted(this.#bytes.subarray(0, this.#end), bytes, 0);

    const record = newSlabRecord();
    for (let at = 0, next = 0; at < this.#end; at = next) {
      next = this.read(at, record);
      if (!isStored(record.id, at)) bytes.fill(0, at, at + LENGTH_AT).fill(0, at + HEADER_BYTES, next);
    }

    const copy = this.#copyWith(bytes);
    copy.#erasedBytes = this.#end - this.#liveBytes;
    return copy;
  }

  /** Reads the record at this offset, even of a removed message. Returns the offset of the next. */
  read(at: number, into: SlabRecord): number {
    return readRecord(this.#view, at, this.#end, into);
  }

  /** The records between two offsets, not copied. */
  part(start: number, end: number): BytesInPlace {
    return { view: this.#view, start, end };
  }

  #copyWith(bytes: Uint8Array): MessageSlab {
    return new MessageSlab(bytes, this.#end, this.#liveBytes, this.range);
  }

  #lengthAt(at: number): number {
    if (this.#cold === null) return lengthAt(this.#view, at);
    const { view, start } = windowOf(this.#cold, at, HEADER_BYTES);
    return lengthAt(view, start);
  }

  /** Copies the rest of a message after its first `writtenBytes`, and fills in the record's header. */
  #finish(id: MessageId, writtenBytes: number, rest: BytesInPlace): FactDigest {
    const at = this.#end;
    const length = writtenBytes + rest.end - rest.start;
    const record = recordBytes(length);
    this.#end += record;
    this.#liveBytes += record;

    const fact = messageFactCopied(id, this.#view, at + HEADER_BYTES, writtenBytes, rest);
    this.#view.setFloat64(at, id, true);
    this.#view.setInt32(at + HASH_LOW_AT, fact.low, true);
    this.#view.setInt32(at + HASH_HIGH_AT, fact.high, true);
    this.#view.setUint32(at + LENGTH_AT, length, true);
    return fact;
  }

  /**
   * Writes a length-prefixed text, and returns its end offset. This fast path handles up to 127 (0x7f) ASCII
   * characters, whose length fits into one byte.
   */
  #putText(at: number, text: string): number {
    const bytes = this.#bytes;
    let to = at + 1;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code >= 0x80 || i === 0x7f) return this.#putAnyText(at, text);
      bytes[to++] = code;
    }
    bytes[at] = text.length;
    return to;
  }

  /** The slow path of `#putText`, for a text that is long or not ASCII. Account names are neither. */
  #putAnyText(at: number, text: string): number {
    const encoded = utf8.encode(text);
    const to = putVarint(this.#bytes, at, encoded.length);
    this.#bytes.set(encoded, to);
    return to + encoded.length;
  }
}
