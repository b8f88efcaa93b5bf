import { crc32 } from 'node:zlib';

/** Bytes that are not what they should be: cut short, damaged, of an unknown kind, or out of range. */
export class CodecError extends Error {
  override readonly name = 'CodecError';
  readonly code = 'CODEC';
}

const TWO_TO_32 = 0x1_0000_0000;

/** Writes a whole number from 0 to 2^53 - 1 as 8 bytes, little-endian. Throws `CodecError` for any other number. */
export function putU64(view: DataView, offset: number, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0)
    throw new CodecError(`${value} is not a whole number from 0 to 2^53 - 1`);
  view.setUint32(offset, value % TWO_TO_32, true);
  view.setUint32(offset + 4, Math.floor(value / TWO_TO_32), true);
}

/** Reads 8 bytes, little-endian. Throws `CodecError` above 2^53 - 1, which no term, index or count of ours ever is. */
export function getU64(view: DataView, offset: number): number {
  const high = view.getUint32(offset + 4, true);
  if (high > 0x1f_ffff) throw new CodecError(`the number at byte ${offset} is above 2^53 - 1`);
  return high * TWO_TO_32 + view.getUint32(offset, true);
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

  /** `capacity`: bytes to have room for from the start; a good guess saves copying. */
  constructor(capacity = 64) {
    this.#bytes = new Uint8Array(capacity);
    this.#view = viewOf(this.#bytes);
  }

  u8(value: number): this {
    const at = this.#claim(1);
    this.#view.setUint8(at, value);
    return this;
  }

  u32(value: number): this {
    const at = this.#claim(4);
    this.#view.setUint32(at, value, true);
    return this;
  }

  /** A whole number from 0 to 2^53 - 1, in 8 bytes. Throws `CodecError` for any other. */
  u64(value: number): this {
    const at = this.#claim(8);
    putU64(this.#view, at, value);
    return this;
  }

  f64(value: number): this {
    const at = this.#claim(8);
    this.#view.setFloat64(at, value, true);
    return this;
  }

  /** The bytes as they are, without a length. */
  raw(bytes: Uint8Array): this {
    const at = this.#claim(bytes.byteLength);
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

  /** What was written. A view: the writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  #claim(count: number): number {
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
 * Reads what `ByteWriter` wrote. Every method throws `CodecError` when the bytes end too soon or hold something
 * impossible, and nothing is allocated for a length that is not there.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }

  /** Bytes read so far. */
  get offset(): number {
    return this.#offset;
  }

  /** Bytes left to read. */
  get remaining(): number {
    return this.#bytes.byteLength - this.#offset;
  }

  u8(): number {
    return this.#view.getUint8(this.#take(1));
  }

  u32(): number {
    return this.#view.getUint32(this.#take(4), true);
  }

  /** A whole number from 0 to 2^53 - 1. */
  u64(): number {
    return getU64(this.#view, this.#take(8));
  }

  f64(): number {
    return this.#view.getFloat64(this.#take(8), true);
  }

  /** One byte that is 0 or 1. */
  boolean(): boolean {
    const value = this.u8();
    if (value > 1) throw new CodecError(`a boolean must be 0 or 1, not ${value}`);
    return value === 1;
  }

  /** The next bytes, as a view: they live as long as the whole buffer does. */
  raw(count: number): Uint8Array {
    const start = this.#take(count);
    return this.#bytes.subarray(start, start + count);
  }

  /** A length (u32), then so many bytes, at most `maxBytes`. A view. */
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

  #take(count: number): number {
    const start = this.#offset;
    if (count > this.#bytes.byteLength - start) {
      throw new CodecError(`cut short: ${count} bytes wanted at byte ${start} of ${this.#bytes.byteLength}`);
    }
    this.#offset = start + count;
    return start;
  }
}

/** CRC-32 of what `checksum` stands for, followed by these bytes. */
export function continueChecksum(checksum: number, bytes: Uint8Array): number {
  // Node's own begins anew at 0 if it is given an empty array.
  return bytes.byteLength === 0 ? checksum : crc32(bytes, checksum);
}

const POLYNOMIAL = 0xedb8_8320;

/** Of two remainders, as polynomials over GF(2) modulo that of CRC-32: the highest bit is x^0. */
function product(a: number, b: number): number {
  let sum = 0;
  let shifted = b;
  for (let bit = 0x8000_0000; bit !== 0; bit >>>= 1) {
    if ((a & bit) !== 0) sum ^= shifted;
    shifted = (shifted & 1) === 0 ? shifted >>> 1 : (shifted >>> 1) ^ POLYNOMIAL;
  }
  return sum >>> 0;
}

/** x^8, x^16, x^32, ...: what so many more zero bytes do to a remainder, of which there are 1, 2, 4, ... */
const ZERO_BYTES: readonly number[] = Array.from({ length: 52 }).reduce<number[]>(
  (powers) => [...powers, product(powers.at(-1) ?? 0, powers.at(-1) ?? 0)],
  [0x0080_0000],
);

/**
 * CRC-32 of what `first` stands for, followed by `bytes` bytes that `second` stands for: without looking at them again.
 */
export function joinChecksums(first: number, second: number, bytes: number): number {
  let moved = first;
  for (let rest = bytes, power = 0; rest > 0; rest = Math.floor(rest / 2), power += 1)
    if (rest % 2 === 1) moved = product(moved, ZERO_BYTES[power] ?? 0);
  return (moved ^ second) >>> 0;
}

const TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let remainder = byte;
  for (let bit = 0; bit < 8; bit += 1)
    remainder = (remainder & 1) === 1 ? (remainder >>> 1) ^ POLYNOMIAL : remainder >>> 1;
  return remainder;
});

/** CRC-32 of a few bytes, some dozens: for as many as there are records in a log, a call into Node's own costs more than the sum. */
export function checksumOfFew(bytes: Uint8Array, from: number, to: number): number {
  let remainder = 0xffff_ffff;
  for (let at = from; at < to; at += 1)
    remainder = (remainder >>> 8) ^ (TABLE[(remainder ^ (bytes[at] ?? 0)) & 0xff] ?? 0);
  return (remainder ^ 0xffff_ffff) >>> 0;
}
