/*
 * Decodes the binary format of commands and snapshots. `ByteReader` reads the values, `ShortTextCache` speeds
 * up names that repeat, and `isUtf8` validates texts that are not decoded.
 */

import type { BytesInPlace, TextInPlace } from './byte-writer.ts';

/** The longest text that `ShortTextCache` holds. It is long enough for names and IDs. */
const MAX_CACHED_BYTES = 40;
const SLOTS = 4_096;

/**
 * A cache of short ASCII strings, keyed by their bytes. A lookup is cheaper than decoding, and reusing one
 * string object makes map lookups faster. The hash of the bytes selects one of `SLOTS` slots, and each slot
 * holds one string, so the cache never grows. The result depends only on the bytes.
 */
class ShortTextCache {
  readonly #texts: string[] = Array.from({ length: SLOTS }, () => '');
  readonly #bytes = new Uint8Array(SLOTS * MAX_CACHED_BYTES);

  /** The string for these bytes, or null if it is not short, or not ASCII. */
  find(bytes: Buffer, start: number, end: number): string | null {
    const length = end - start;
    if (length > MAX_CACHED_BYTES) return null;

    // One pass computes an FNV-style hash, and ORs all bytes to detect one that is not ASCII.
    let hash = length;
    let allBits = 0;
    for (let at = start; at < end; at++) {
      const byte = bytes[at] ?? 0;
      allBits |= byte;
      hash = Math.imul(hash ^ byte, 0x01000193);
    }
    if (allBits >= 0x80) return null;

    const slot = (hash ^ (hash >>> 15)) & (SLOTS - 1);
    const cached = this.#texts[slot] ?? '';
    if (cached.length === length && this.#slotMatches(slot, bytes, start, length)) return cached;

    // A miss. The text replaces whatever the slot held.
    const text = bytes.toString('latin1', start, end);
    this.#texts[slot] = text;
    this.#bytes.set(bytes.subarray(start, end), slot * MAX_CACHED_BYTES);
    return text;
  }

  #slotMatches(slot: number, bytes: Buffer, start: number, length: number): boolean {
    const from = slot * MAX_CACHED_BYTES;
    for (let i = 0; i < length; i++) if (bytes[start + i] !== this.#bytes[from + i]) return false;
    return true;
  }
}

/** A decoder writes this where the bytes were not valid UTF-8. A text may also contain it. */
const REPLACEMENT = '\u{fffd}';
/** `ignoreBOM` keeps a leading U+FEFF, which is part of the text. */
const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const NOT_UTF8 = 'A text is not valid UTF-8.';

const EMPTY = Buffer.alloc(0);
const EMPTY_VIEW = new DataView(EMPTY.buffer, EMPTY.byteOffset, 0);
/** Shared by all readers; it keeps no state per caller. */
const shortTextCache = new ShortTextCache();

/**
 * Thrown by `ByteReader` if the bytes do not hold the expected value. The decoders catch it and return null.
 */
export class UnreadableBytesError extends Error {
  override readonly name = 'UnreadableBytesError';
  readonly code = 'CHAT_UNREADABLE_BYTES';
}

/**
 * Reads what `ByteWriter` wrote. Every method throws `UnreadableBytesError` rather than read past the end or
 * guess.
 */
export class ByteReader {
  /** The buffer that holds the bytes. Its views are reused while the reader stays in the same buffer. */
  #source: Uint8Array | DataView = EMPTY;
  #bytes: Buffer = EMPTY;
  #view: DataView = EMPTY_VIEW;
  #offset = 0;
  #end = 0;

  constructor(bytes: Uint8Array = EMPTY) {
    this.open(bytes);
  }

  /** Switches to these bytes, from `start` to `end` (exclusive). */
  open(bytes: Uint8Array | DataView, start = 0, end = bytes.byteLength): void {
    this.#offset = start;
    this.#end = end;
    if (bytes === this.#source) return;
    this.#source = bytes;
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  byte(): number {
    if (this.#offset >= this.#end) throw new UnreadableBytesError('The bytes end too early.');
    const value = this.#view.getUint8(this.#offset);
    this.#offset += 1;
    return value;
  }

  /**
   * Reads a varint of up to 2^53 - 1. It has seven bits in each byte, the lowest first. The high bit (0x80)
   * says that another byte follows.
   */
  whole(): number {
    const first = this.byte();
    if (first < 0x80) return first;

    let value = first & 0x7f;
    let scale = 0x80;
    for (;;) {
      const next = this.byte();
      value += (next & 0x7f) * scale;
      if (!Number.isSafeInteger(value)) throw new UnreadableBytesError('A number is above 2^53 - 1.');
      if (next < 0x80) return value;
      scale *= 0x80;
      if (scale > Number.MAX_SAFE_INTEGER) throw new UnreadableBytesError('A number is too long.');
    }
  }

  /** Reads a UTF-8 text that is prefixed with its length in bytes. */
  text(): string {
    const length = this.whole();
    const start = this.#consume(length);
    const text = this.#bytes.toString('utf8', start, this.#offset);
    return text.includes(REPLACEMENT) ? this.#decodeStrict(start) : text;
  }

  /** Like `text`, but faster for short texts that repeat, such as names. */
  name(): string {
    const length = this.whole();
    const start = this.#consume(length);
    const cached = shortTextCache.find(this.#bytes, start, this.#offset);
    return cached ?? this.#decodeStrict(start);
  }

  /**
   * Reads a text that was validated as UTF-8 before it was stored. Bytes that have been damaged since become
   * U+FFFD instead of causing an error.
   */
  storedText(): string {
    const start = this.#consume(this.whole());
    return this.#bytes.toString('utf8', start, this.#offset);
  }

  /** Like `storedText`, but faster for short texts that repeat. */
  storedName(): string {
    const start = this.#consume(this.whole());
    return (
      shortTextCache.find(this.#bytes, start, this.#offset) ??
      this.#bytes.toString('utf8', start, this.#offset)
    );
  }

  /** Reads and validates a text without copying or decoding it. Throws where `text` would. */
  textInPlace(): TextInPlace {
    const start = this.#consume(this.whole());
    if (!isUtf8(this.#view, start, this.#offset)) throw new UnreadableBytesError(NOT_UTF8);
    return { view: this.#view, start, end: this.#offset };
  }

  /** Skips a text without checking its bytes. */
  skipText(): void {
    this.#consume(this.whole());
  }

  /** Reads what `ByteWriter.digest` wrote: 32 hex digits packed into 16 bytes, or any other text. */
  digest(): string {
    if (!this.flag()) return this.text();
    return this.#bytes.toString('hex', this.#consume(16), this.#offset);
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new UnreadableBytesError(`A flag is ${value}, not 0 or 1.`);
    return value === 1;
  }

  /** Peeks at the next byte. Returns undefined at the end. */
  get nextByte(): number | undefined {
    return this.#offset < this.#end ? this.#view.getUint8(this.#offset) : undefined;
  }

  get leftBytes(): number {
    return this.#end - this.#offset;
  }

  /** Reads the next `length` bytes without copying them. */
  part(length: number): BytesInPlace {
    return { view: this.#view, start: this.#consume(length), end: this.#offset };
  }

  /** Throws if bytes are left over, which means that the writer used another format. */
  end(): void {
    if (this.leftBytes > 0) throw new UnreadableBytesError('Bytes are left over.');
  }

  /** Consumes `length` bytes, and returns the offset at which they start. */
  #consume(length: number): number {
    const start = this.#offset;
    const end = start + length;
    if (end > this.#end) throw new UnreadableBytesError('The bytes end too early.');
    this.#offset = end;
    return start;
  }

  #decodeStrict(start: number): string {
    try {
      return strictUtf8.decode(this.#bytes.subarray(start, this.#offset));
    } catch (cause) {
      throw new UnreadableBytesError(NOT_UTF8, { cause });
    }
  }
}

/**
 * Whether these bytes are valid UTF-8, by the same rules as a strict decoder. ASCII is skipped four bytes at
 * a time: the mask 0x80808080 shows that none of the four has its high bit set.
 */
export function isUtf8(view: DataView, start: number, end: number): boolean {
  let at = start;
  while (at < end) {
    while (at + 4 <= end && (view.getInt32(at, true) & 0x80808080) === 0) at += 4;
    if (at === end) return true;
    const length = sequenceLengthAt(view, at, end);
    if (length === 0) return false;
    at += length;
  }
  return true;
}

/**
 * The byte length of the character that starts here; 0 if it is invalid (Unicode, table 3-7: no overlong
 * forms, no surrogates).
 */
function sequenceLengthAt(view: DataView, at: number, end: number): number {
  const first = view.getUint8(at);
  if (first < 0x80) return 1;

  // The first byte gives the length.
  let length = 2;
  if (first >= 0xe0) length = first < 0xf0 ? 3 : 4;
  if (first < 0xc2 || first > 0xf4 || at + length > end) return 0;

  // The second byte has a narrower range after four of the first bytes. That excludes overlong forms (E0,
  // F0), surrogates (ED), and code points above U+10FFFF (F4).
  const second = view.getUint8(at + 1);
  let lowest = 0x80;
  let highest = 0xbf;
  if (first === 0xe0) lowest = 0xa0;
  else if (first === 0xed) highest = 0x9f;
  else if (first === 0xf0) lowest = 0x90;
  else if (first === 0xf4) highest = 0x8f;
  if (second < lowest || second > highest) return 0;

  // The remaining bytes must have the form 10xxxxxx.
  for (let i = 2; i < length; i++) if ((view.getUint8(at + i) & 0xc0) !== 0x80) return 0;
  return length;
}

/** Decodes an enum value, which is stored as its index in `words`. Throws if the index is out of range. */
export function wordAt<const Word>(words: readonly Word[], code: number): Word {
  const word = words[code];
  if (word === undefined) throw new UnreadableBytesError(`There is no word with the code ${code}.`);
  return word;
}
