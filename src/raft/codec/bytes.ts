/*
 * Binary encoding of numbers, bytes and strings (`ByteWriter`, `ByteReader`). The end of the file has CRC-32
 * helpers that continue a checksum, combine two, and compute a short one quickly.
 */

import { crc32 } from 'node:zlib';

/**
 * Data cannot be encoded or decoded, because it is cut short, damaged, of an unknown kind, or out of range.
 */
export class CodecError extends Error {
  override readonly name = 'CodecError';
  readonly code = 'CODEC';
}

const TWO_TO_32 = 0x1_0000_0000;
/** The upper four bytes of 2^53 - 1. */
const MAX_HIGH_HALF = 0x1f_ffff;

/**
 * Writes a whole number from 0 to 2^53 - 1 as 8 bytes, little-endian. Throws `CodecError` for any other
 * number.
 */
export function putU64(view: DataView, offset: number, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0)
    throw new CodecError(`${value} is not a whole number from 0 to 2^53 - 1`);
  view.setUint32(offset, value % TWO_TO_32, true);
  view.setUint32(offset + 4, Math.floor(value / TWO_TO_32), true);
}

/**
 * Reads 8 bytes, little-endian. Throws `CodecError` above 2^53 - 1, which no valid term, index or count
 * reaches.
 */
export function getU64(view: DataView, offset: number): number {
  const high = view.getUint32(offset + 4, true);
  if (high > MAX_HIGH_HALF) throw new CodecError(`the number at byte ${offset} is above 2^53 - 1`);

  const low = view.getUint32(offset, true);
  // Skip the multiplication if possible. Even a small product would be stored by V8 as a separate object on
  // the heap, and every log entry that holds such a number would take more memory.
  return high === 0 ? low : high * TWO_TO_32 + low;
}

/** A `DataView` of exactly these bytes. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Builds a run of bytes, little-endian, growing as needed. */
export class ByteWriter {
  #bytes: Uint8Array;
  #view: DataView;
  #length = 0;

  /** `capacity` is the initial size in bytes. A good estimate avoids copying. */
  constructor(capacity = 64) {
    this.#bytes = new Uint8Array(capacity);
    this.#view = viewOf(this.#bytes);
  }

  u8(value: number): this {
    const at = this.#reserve(1);
    this.#view.setUint8(at, value);
    return this;
  }

  u32(value: number): this {
    const at = this.#reserve(4);
    this.#view.setUint32(at, value, true);
    return this;
  }

  /** A whole number from 0 to 2^53 - 1, in 8 bytes. Throws `CodecError` for any other. */
  u64(value: number): this {
    const at = this.#reserve(8);
    putU64(this.#view, at, value);
    return this;
  }

  f64(value: number): this {
    const at = this.#reserve(8);
    this.#view.setFloat64(at, value, true);
    return this;
  }

  /** The bytes as they are, without a length. */
  raw(bytes: Uint8Array): this {
    const at = this.#reserve(bytes.byteLength);
    this.#bytes.set(bytes, at);
    return this;
  }

  /** A length (u32), then the bytes. */
  bytes(bytes: Uint8Array): this {
    return this.u32(bytes.byteLength).raw(bytes);
  }

  /** A length in bytes (u32), then UTF-8. */
  string(text: string): this {
    return this.bytes(encoder.encode(text));
  }

  /** Returns a view of the written bytes. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /**
   * Makes room for `count` bytes, and returns their offset. Call it before reading `#bytes` or `#view`,
   * because it may replace both.
   */
  #reserve(count: number): number {
    const at = this.#length;
    this.#length += count;
    if (this.#length > this.#bytes.byteLength) {
      const grown = new Uint8Array(Math.max(this.#length, this.#bytes.byteLength * 2));
      grown.set(this.#bytes.subarray(0, at));
      this.#bytes = grown;
      this.#view = viewOf(grown);
    }
    return at;
  }
}

/**
 * Reads what `ByteWriter` wrote. Every method throws `CodecError` if the data is cut short or invalid.
 * Lengths are checked before anything is allocated.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }

  /** Bytes left to read. */
  get remaining(): number {
    return this.#bytes.byteLength - this.#offset;
  }

  u8(): number {
    return this.#view.getUint8(this.#advance(1));
  }

  u32(): number {
    return this.#view.getUint32(this.#advance(4), true);
  }

  /** A whole number from 0 to 2^53 - 1. */
  u64(): number {
    return getU64(this.#view, this.#advance(8));
  }

  f64(): number {
    return this.#view.getFloat64(this.#advance(8), true);
  }

  /** One byte that is 0 or 1. */
  boolean(): boolean {
    const value = this.u8();
    if (value > 1) throw new CodecError(`a boolean must be 0 or 1, not ${value}`);
    return value === 1;
  }

  /** Returns a view of the next bytes, which keeps the whole buffer alive. */
  raw(count: number): Uint8Array {
    const start = this.#advance(count);
    return this.#bytes.subarray(start, start + count);
  }

  /** Reads a length (u32) of at most `maxBytes`, and returns a view of that many bytes. */
  bytes(maxBytes: number): Uint8Array {
    const count = this.u32();
    if (count > maxBytes) throw new CodecError(`${count} bytes exceed the limit of ${maxBytes}`);
    return this.raw(count);
  }

  /** A length in bytes (u32), at most `maxBytes`, then valid UTF-8. */
  string(maxBytes: number): string {
    const bytes = this.bytes(maxBytes);
    try {
      return decoder.decode(bytes);
    } catch (cause) {
      throw new CodecError('text that is not valid UTF-8', { cause });
    }
  }

  /** Throws unless everything was read. */
  end(): void {
    if (this.remaining !== 0) throw new CodecError(`${this.remaining} bytes too many`);
  }

  /** Consumes `count` bytes, and returns their offset. */
  #advance(count: number): number {
    const start = this.#offset;
    if (count > this.#bytes.byteLength - start) {
      throw new CodecError(`cut short: ${count} bytes wanted at byte ${start} of ${this.#bytes.byteLength}`);
    }
    this.#offset = start + count;
    return start;
  }
}

/** Extends the CRC-32 `checksum` with more bytes. */
export function continueChecksum(checksum: number, bytes: Uint8Array): number {
  // Node's crc32 restarts at 0 if it is given an empty array.
  return bytes.byteLength === 0 ? checksum : crc32(bytes, checksum);
}

/** The CRC-32 polynomial, with its bits reversed. */
const POLYNOMIAL = 0xedb8_8320;

/*
 * A CRC is the remainder of a division of polynomials over GF(2), where adding is XOR. Each bit of a
 * remainder is one coefficient. The highest bit is that of x^0, and the lowest that of x^31.
 */
const X_TO_THE_0 = 0x8000_0000;
const X_TO_THE_8 = X_TO_THE_0 >>> 8;

/** Multiplies a remainder by x. If that produces x^32, the CRC-32 polynomial is subtracted. */
const timesX = (remainder: number): number =>
  (remainder & 1) === 0 ? remainder >>> 1 : (remainder >>> 1) ^ POLYNOMIAL;

/**
 * Multiplies two remainders, modulo the CRC-32 polynomial. For each term x^n of `a`, it adds `b` times x^n.
 */
function multiplyModPolynomial(a: number, b: number): number {
  let sum = 0;
  let shifted = b;
  for (let bit = X_TO_THE_0; bit !== 0; bit >>>= 1) {
    if ((a & bit) !== 0) sum ^= shifted;
    shifted = timesX(shifted);
  }
  return sum >>> 0;
}

/** Returns `count` remainders: `first`, its square, the square of that, and so on. */
function repeatedSquares(first: number, count: number): number[] {
  const squares: number[] = [];
  for (let next = first; squares.length < count; next = multiplyModPolynomial(next, next)) squares.push(next);
  return squares;
}

/**
 * Entry `n` is the factor by which appending 2^n zero bytes multiplies a CRC remainder: x^8, x^16, x^32 and
 * so on, as in zlib's `crc32_combine`. There is one for each of the 53 bits of a length.
 */
const ZERO_BYTE_FACTORS: readonly number[] = repeatedSquares(X_TO_THE_8, 53);

/**
 * Returns the CRC-32 of two concatenated blocks from their CRCs, without reading them again. It advances the
 * first CRC over `secondLength` zero bytes, and XORs the second.
 *
 * Each set bit of the length costs one multiplication. For 5 bytes, it uses the factors for 1 and 4 bytes.
 */
export function joinChecksums(first: number, second: number, secondLength: number): number {
  let shifted = first;
  for (let rest = secondLength, power = 0; rest > 0; rest = Math.floor(rest / 2), power += 1)
    if (rest % 2 === 1) shifted = multiplyModPolynomial(shifted, ZERO_BYTE_FACTORS[power] ?? 0);
  return (shifted ^ second) >>> 0;
}

/** The remainder of each byte value, so that `shortChecksum` takes one step for a byte instead of eight. */
const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let remainder = byte;
  for (let bit = 0; bit < 8; bit += 1) remainder = timesX(remainder);
  return remainder;
});

/**
 * CRC-32 of a few dozen bytes. It runs for every record of a log, and a call into Node's crc32 would cost
 * more than the computation.
 */
export function shortChecksum(bytes: Uint8Array, from: number, to: number): number {
  // By its definition, CRC-32 starts with all bits set, and inverts all bits at the end.
  let remainder = 0xffff_ffff;
  for (let at = from; at < to; at += 1) {
    const lowByte = (remainder ^ (bytes[at] ?? 0)) & 0xff;
    remainder = (remainder >>> 8) ^ (CRC_TABLE[lowByte] ?? 0);
  }
  return (remainder ^ 0xffff_ffff) >>> 0;
}
