/*
 * An incremental hash of the replicated state, which replicas compare to detect divergence. `FactDigest`
 * hashes one record (a "fact"), and `StateHash` sums the facts, so a change costs only the facts that it
 * touches. The same pass estimates memory use. The hash is not cryptographic. Its constants are arbitrary odd
 * multipliers that must never change, and the mixing steps are repeated inline for speed.
 */

import type { BytesInPlace } from '../bytes/byte-writer.ts';

/**
 * A fact is one hashed unit of the replicated state, such as an account or a message. It has a 64-bit hash,
 * in two halves, and a size.
 */
export interface Fact {
  readonly low: number;
  readonly high: number;
  /** Its approximate memory use. */
  readonly bytes: number;
}

const utf8 = new TextEncoder();
const SHORT_TEXT_LENGTH = 24;

let scratch = new Uint8Array(1_024);
let scratchWords = new DataView(scratch.buffer);

function growScratch(bytes: number): void {
  scratch = new Uint8Array(2 * bytes);
  scratchWords = new DataView(scratch.buffer);
}

/**
 * Hashes one fact into 64 bits, as two 32-bit lanes. The object is reused. Call `begin`, mix in the fields,
 * and pass it to a `StateHash`. Facts of different kinds or fields always mix in different input, because
 * lengths are included.
 */
export class FactDigest implements Fact {
  #a = 0;
  #b = 0;
  #bytes = 0;

  /** Starts a new fact. `bytes` is its memory use, besides the characters of its texts. */
  begin(kind: number, bytes: number): this {
    this.#bytes = bytes;
    this.#a = Math.imul(kind + 1, 0x9e3779b1) ^ 0xdeadbeef;
    this.#b = Math.imul(kind + 1, 0x5f356495) ^ 0x41c6ce57;
    return this;
  }

  /** Mixes in a whole number up to 2^53 - 1. */
  whole(value: number): this {
    const low = value | 0;
    const high = value > 0xffff_ffff ? Math.floor(value / 0x1_0000_0000) | 0 : 0;
    let a = Math.imul(this.#a ^ low, 0x85ebca6b);
    let b = Math.imul(this.#b ^ low, 0xc2b2ae35);
    a ^= a >>> 15;
    b ^= b >>> 13;

    a = Math.imul(a ^ high, 0x9e3779b1);
    b = Math.imul(b ^ high, 0x5f356495);
    this.#a = a ^ (a >>> 16);
    this.#b = b ^ (b >>> 14);
    return this;
  }

  /** Equivalent to calling `whole` for each value, but several times as fast for a long list. */
  wholes(values: readonly number[]): this {
    let a = this.#a;
    let b = this.#b;
    for (let i = 0; i < values.length; i++) {
      const value = values[i] ?? 0;
      const high = value > 0xffff_ffff ? Math.floor(value / 0x1_0000_0000) | 0 : 0;
      a = Math.imul(a ^ value, 0x85ebca6b);
      b = Math.imul(b ^ value, 0xc2b2ae35);
      a = Math.imul(a ^ (a >>> 15) ^ high, 0x9e3779b1);
      b = Math.imul(b ^ (b >>> 13) ^ high, 0x5f356495);
      a ^= a >>> 16;
      b ^= b >>> 14;
    }

    this.#a = a;
    this.#b = b;
    return this;
  }

  /** Mixes in a text. A short text is hashed by its UTF-16 code units, and a long one by its UTF-8 bytes. */
  text(value: string): this {
    this.whole(value.length);
    if (value.length > SHORT_TEXT_LENGTH) return this.#mixLongText(value);

    let a = this.#a;
    let b = this.#b;
    let codeBits = 0;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      codeBits |= code;
      a = Math.imul(a ^ code, 0x9e3779b1);
      b = Math.imul(b ^ code, 0x5f356495);
    }

    this.#a = a;
    this.#b = b;
    // A string takes two bytes per character as soon as one character needs two.
    this.#bytes += codeBits > 0xff ? 2 * value.length : value.length;
    // Multiplications only carry upwards. Without this step, a text's end would hardly reach the low bits.
    return this.whole(0);
  }

  /** Mixes in bytes, four at a time. */
  raw(value: Uint8Array): this {
    this.whole(value.length);

    let a = this.#a;
    let b = this.#b;
    for (let i = 0; i < value.length; i += 4) {
      const word =
        (value[i] ?? 0) |
        ((value[i + 1] ?? 0) << 8) |
        ((value[i + 2] ?? 0) << 16) |
        ((value[i + 3] ?? 0) << 24);
      a = Math.imul(a ^ word, 0x9e3779b1);
      b = Math.imul(b ^ word, 0x5f356495);
      // Multiplications only carry upwards. Without the shifts, two words that differ in their highest bit
      // would cancel out.
      a ^= a >>> 15;
      b ^= b >>> 13;
    }

    this.#a = a;
    this.#b = b;
    this.#bytes += value.length;
    return this.whole(0);
  }

  /**
   * Like `raw`, but copies bytes while hashing them, which saves a pass. The caller has already written
   * `head` bytes into `to`, at the offset `start`. The range in the last argument is copied directly after
   * them, and both parts are hashed as one value. The bytes of `to` that follow, up to the end of the last
   * four-byte word, must be zero.
   */
  copyAndHash(to: DataView, start: number, head: number, { view, start: first, end }: BytesInPlace): this {
    const length = head + end - first;
    this.whole(length);

    // Copy single bytes up to the next word boundary, and mix in the head with them.
    let from = first;
    let at = start + head;
    for (; from < end && (at - start) % 4 !== 0; from++, at++) to.setUint8(at, view.getUint8(from));
    this.#mixWords(to, start, at);

    // Copy and mix the whole words in one pass. `& ~3` rounds down to a multiple of four.
    const wordBytes = (end - from) & ~3;
    this.#copyAndMixWords(to, at, view, from, wordBytes);
    from += wordBytes;
    at += wordBytes;

    // Copy the last bytes, at most three, and mix them in as one word with its padding.
    for (let tailAt = at; from < end; from++, tailAt++) to.setUint8(tailAt, view.getUint8(from));
    this.#mixWords(to, at, start + length);

    this.#bytes += length;
    return this.whole(0);
  }

  /** Mixes in the 32-bit words from `start` to `end`. */
  #mixWords(view: DataView, start: number, end: number): void {
    let a = this.#a;
    let b = this.#b;
    for (let at = start; at < end; at += 4) {
      const word = view.getInt32(at, true);
      a = Math.imul(a ^ word, 0x9e3779b1);
      b = Math.imul(b ^ word, 0x5f356495);
      a ^= a >>> 15;
      b ^= b >>> 13;
    }
    this.#a = a;
    this.#b = b;
  }

  /** Mixes in 32-bit words like `#mixWords`, and also copies them to `to`. */
  #copyAndMixWords(to: DataView, at: number, view: DataView, from: number, length: number): void {
    let a = this.#a;
    let b = this.#b;
    for (let i = 0; i < length; i += 4) {
      const word = view.getInt32(from + i, true);
      to.setInt32(at + i, word, true);
      a = Math.imul(a ^ word, 0x9e3779b1);
      b = Math.imul(b ^ word, 0x5f356495);
      a ^= a >>> 15;
      b ^= b >>> 13;
    }
    this.#a = a;
    this.#b = b;
  }

  /**
   * Hashes four bytes at a time, because reading a string's characters one by one would cost more than all
   * the rest of a message.
   */
  #mixLongText(value: string): this {
    // A UTF-16 unit takes at most three bytes in UTF-8. The bytes are padded with zeros to whole words.
    if (value.length * 3 > scratch.length) growScratch(value.length * 3);
    const { written } = utf8.encodeInto(value, scratch);
    const words = (written + 3) >> 2;
    scratch.fill(0, written, words * 4);

    let a = this.#a;
    let b = this.#b;
    for (let i = 0; i < words; i++) {
      const word = scratchWords.getInt32(i * 4, true);
      a = Math.imul(a ^ word, 0x9e3779b1);
      b = Math.imul(b ^ word, 0x5f356495);
      // Multiplications only carry upwards. The shifts let the high bits of a word affect the low ones.
      a ^= a >>> 15;
      b ^= b >>> 13;
    }

    this.#a = a;
    this.#b = b;
    this.#bytes += written;
    return this.whole(written);
  }

  /** Adds to the fact's memory estimate, such as for an element of a list. */
  addBytes(bytes: number): this {
    this.#bytes += bytes;
    return this;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get low(): number {
    return avalanche(this.#a ^ Math.imul(this.#b ^ (this.#b >>> 13), 0xc2b2ae35));
  }

  get high(): number {
    return avalanche(this.#b ^ Math.imul(this.#a ^ (this.#a >>> 16), 0x85ebca6b));
  }
}

/**
 * The hash of a set of facts. It is their sum, lane by lane, so it can be updated as facts are added and
 * removed in any order. The class also sums their bytes.
 */
export class StateHash {
  #low = 0;
  #high = 0;
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  add(fact: Fact): void {
    this.#low = (this.#low + fact.low) | 0;
    this.#high = (this.#high + fact.high) | 0;
    this.#bytes += fact.bytes;
  }

  /** Removes a fact that was added. */
  remove(fact: Fact): void {
    this.#low = (this.#low - fact.low) | 0;
    this.#high = (this.#high - fact.high) | 0;
    this.#bytes -= fact.bytes;
  }

  /** Copies the hash, but not the byte count. */
  copy(): StateHash {
    const copy = new StateHash();
    copy.#low = this.#low;
    copy.#high = this.#high;
    return copy;
  }

  /** Sixteen hex digits. */
  toHex(): string {
    return hex(this.#high) + hex(this.#low);
  }
}

/** Mixes 32 bits, so that each input bit affects every output bit. */
export function avalanche(lane: number): number {
  let mixed = Math.imul(lane ^ (lane >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

const hex = (lane: number): string => (lane >>> 0).toString(16).padStart(8, '0');
