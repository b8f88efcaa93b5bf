/*
 * Encodes the binary format of commands and snapshots, which `ByteReader` reads. Besides `ByteWriter`, this
 * file has the varint encoder, and helpers for bytes and texts "in place": ranges of a larger buffer that are
 * passed on without copying or decoding.
 */

import { copyFromUncounted } from '../../base/memory.ts';

const hex32 = /^[0-9a-f]{32}$/;
/** Up to this length, a loop writes ASCII faster than the encoder. */
const SHORT_TEXT_LENGTH = 24;
const SLAB_BYTES = 16_384;
/** The maximum size of a text's length prefix. */
const LENGTH_BYTES = 5;
/**
 * `view` caches its results below this length, because creating a typed array costs as much as writing a
 * short command.
 */
const CACHED_VIEW_LENGTHS = 1_024;

/**
 * Serializes commands or snapshot items into large shared buffers (slabs), because allocating a buffer for
 * each would be too expensive.
 */
export class ByteWriter {
  /**
   * `#buffer` and `#bytes` are the same slab. A `Buffer` writes texts faster, and a `Uint8Array` makes views
   * faster.
   */
  #buffer = Buffer.allocUnsafeSlow(SLAB_BYTES);
  #bytes = plainBytes(this.#buffer);
  #dataView = new DataView(this.#buffer.buffer);
  /** The cached views, indexed by length. */
  #views: (Uint8Array | undefined)[] = [];
  /**
   * The bytes that are being written run from the offset `#start` to the offset `#end` of the slab. The
   * bytes before them were handed out by `take`.
   */
  #start = 0;
  #end = 0;

  /** The number of bytes written since the last `clear` or `take`. */
  get writtenBytes(): number {
    return this.#end - this.#start;
  }

  /** Discards what was written and not taken. */
  clear(): void {
    this.#end = this.#start;
  }

  /** Returns the bytes written since the last `clear` or `take`, as a view that is never overwritten. */
  take(): Uint8Array {
    const taken = this.#bytes.subarray(this.#start, this.#end);
    this.#start = this.#end;
    return taken;
  }

  /**
   * Returns the bytes written since the last `clear`, without copying. The view is valid until the next
   * write.
   */
  view(): Uint8Array {
    // The cached views all begin at offset 0 of the slab, so their end is also their length.
    if (this.#start > 0 || this.#end >= CACHED_VIEW_LENGTHS)
      return this.#bytes.subarray(this.#start, this.#end);

    const view = this.#views[this.#end] ?? this.#bytes.subarray(0, this.#end);
    this.#views[this.#end] = view;
    return view;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#end++] = value;
  }

  /** Writes an integer from 0 to 2^53 - 1 as a varint. Throws a RangeError for any other number. */
  whole(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new RangeError(`A command can carry whole numbers from 0 to 2^53 - 1, not ${value}.`);
    }
    this.#reserve(8);
    this.#end = putVarint(this.#bytes, this.#end, value);
  }

  /** Writes a text as UTF-8, prefixed with its length in bytes. A lone surrogate is written as U+FFFD. */
  text(value: string): void {
    if (value.length <= SHORT_TEXT_LENGTH && this.#tryWriteShortAscii(value)) return;

    // One UTF-16 unit takes at most three bytes in UTF-8.
    this.#reserve(LENGTH_BYTES + 3 * value.length);

    // The length in bytes comes first, but is known only after encoding. So leave space for the prefix that
    // an ASCII text would have, and move the bytes if the real prefix is longer.
    const at = this.#end + varintBytes(value.length);
    const written = this.#buffer.write(value, at);
    const textStart = this.#end + varintBytes(written);
    if (textStart !== at) this.#bytes.copyWithin(textStart, at, at + written);

    this.#end = putVarint(this.#bytes, this.#end, written);
    this.#end += written;
  }

  /**
   * Writes 32 lower-case hex digits in 17 bytes. Any other text is written as a marker byte and the plain
   * text.
   */
  digest(value: string): void {
    if (!hex32.test(value)) {
      this.byte(0);
      this.text(value);
      return;
    }

    this.byte(1);
    this.#reserve(16);
    for (let at = 0; at < 32; at += 2)
      this.#bytes[this.#end++] = Number.parseInt(value.slice(at, at + 2), 16);
  }

  /**
   * Copies raw bytes out of the message store's memory. That memory is "uncounted": V8 does not count it when
   * it schedules garbage collection (see `allocateUncounted`).
   */
  copyUncounted(bytes: BytesInPlace): void {
    const length = bytes.end - bytes.start;
    this.#reserve(length);
    if (length > SHORT_BYTES) copyFromUncounted(asBytes(bytes), this.#bytes, this.#end);
    else putInPlace(this.#dataView, this.#end, bytes);
    this.#end += length;
  }

  /**
   * A fast path for nearly every name, which avoids the encoder's fixed cost. Returns false if the text is
   * not ASCII.
   */
  #tryWriteShortAscii(value: string): boolean {
    this.#reserve(value.length + 1);
    let at = this.#end;
    this.#bytes[at++] = value.length;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code >= 0x80) return false;
      this.#bytes[at++] = code;
    }
    this.#end = at;
    return true;
  }

  #reserve(extraBytes: number): void {
    const needed = this.#end + extraBytes;
    if (needed <= this.#bytes.length) return;

    // Bytes that were taken stay in the old slab; the command that is being written moves to a new one.
    const slab = Buffer.allocUnsafeSlow(Math.max(SLAB_BYTES, (needed - this.#start) * 2));
    slab.set(this.#bytes.subarray(this.#start, this.#end));

    this.#buffer = slab;
    this.#bytes = plainBytes(slab);
    this.#dataView = new DataView(slab.buffer);
    this.#views = [];
    this.#end -= this.#start;
    this.#start = 0;
  }
}

/** How many bytes `whole` writes for a number below 2^31. */
function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 0x80; rest >>>= 7) bytes += 1;
  return bytes;
}

function plainBytes({ buffer, byteOffset, byteLength }: Buffer): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

const BITS_28 = 2 ** 28;

/**
 * Writes a whole number from 0 to 2^53 - 1 as a varint: seven bits a byte, the lowest first, with the high
 * bit set in all but the last byte. There must be room for up to eight bytes. Returns the end offset.
 */
export function putVarint(bytes: Uint8Array, at: number, value: number): number {
  if (value < BITS_28) return putSmallVarint(bytes, at, value);

  // Bit operations are limited to 32 bits, so split the number. Its lower 28 bits fill exactly four bytes,
  // and the rest is a small varint.
  const high = Math.floor(value / BITS_28);
  let low = value - high * BITS_28;
  for (let byte = 0; byte < 4; byte += 1) {
    bytes[at + byte] = (low & 0x7f) | 0x80;
    low >>>= 7;
  }
  return putSmallVarint(bytes, at + 4, high);
}

function putSmallVarint(bytes: Uint8Array, at: number, value: number): number {
  let to = at;
  let rest = value;
  while (rest >= 0x80) {
    bytes[to++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  bytes[to++] = rest;
  return to;
}

const utf8 = new TextEncoder();
/** Up to this length, a loop copies bytes faster than a call that needs views of them. */
export const SHORT_BYTES = 512;

/**
 * A range of a larger buffer, from `start` to `end` (exclusive). Valid as long as that buffer is unchanged.
 */
export interface BytesInPlace {
  readonly view: DataView;
  readonly start: number;
  readonly end: number;
}

/** A text as valid UTF-8 inside a larger buffer. This avoids decoding texts that are only copied. */
export type TextInPlace = BytesInPlace;

/** The range that covers a whole array. */
const fullRange = ({ buffer, byteOffset, byteLength }: Uint8Array): BytesInPlace => ({
  view: new DataView(buffer, byteOffset, byteLength),
  start: 0,
  end: byteLength,
});

export const textInPlace = (text: string | TextInPlace): TextInPlace =>
  typeof text === 'string' ? fullRange(utf8.encode(text)) : text;

export const plainText = (text: string | TextInPlace): string =>
  typeof text === 'string' ? text : Buffer.from(asBytes(text)).toString('utf8');

/** Returns the range as a `Uint8Array`, without copying. */
export const asBytes = ({ view, start, end }: BytesInPlace): Uint8Array =>
  new Uint8Array(view.buffer, view.byteOffset + start, end - start);

/**
 * Copies the bytes to this offset in a loop, four at a time and then the last ones singly. Meant for at most
 * `SHORT_BYTES`.
 */
export function putInPlace(to: DataView, at: number, { view, start, end }: BytesInPlace): void {
  const length = end - start;
  const wordBytes = length & ~3;
  for (let i = 0; i < wordBytes; i += 4) to.setInt32(at + i, view.getInt32(start + i, true), true);
  for (let i = wordBytes; i < length; i++) to.setUint8(at + i, view.getUint8(start + i));
}
