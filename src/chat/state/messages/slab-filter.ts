/*
 * A Bloom filter of a slab (a block of stored messages). It stays in memory, and tells a search which slabs
 * it need not read from the disk. It may pass a slab in vain, but never rejects one that has a match.
 *
 * A search finds parts of words, so the filter holds "grams", which are short runs of characters. `raft` has
 * `ra`, `af`, `ft`, `raf`, `aft` and `raft`. For phrases, `raft log` also has `aft log`. A text that contains
 * a word has all its grams too. The filter also holds "labels", such as an author's name. Each gram or label
 * gives a few "keys", which are 32-bit hashes, and each key sets one bit.
 */

/** With English texts, about two in five bits end up set. */
const SLAB_BYTES_PER_BYTE = 13;
const MIN_BYTES = 256;

/** The size of the filter for a slab of this size. It does not depend on what the texts say. */
export const filterBytes = (slabBytes: number): number =>
  Math.max(MIN_BYTES, Math.ceil(slabBytes / SLAB_BYTES_PER_BYTE));

/** From here on come the scripts of East Asia. One of their characters says as much as two letters. */
const FIRST_WIDE = 0x2e80;
/** The gram of a space has this many characters on each side. */
const AROUND_SPACE = 3;

/** Odd multipliers, each of which makes another key of one hash. */
const MULTIPLIERS = [0x85eb_ca6b, 0xc2b2_ae35, 0x27d4_eb2f, 0x1656_67b1, 0xcc9e_2d51, 0x1b87_3593];
/**
 * How many keys a gram gives, indexed by its length. A short word has few grams, so each must set more bits.
 * Lengths with 0 are left out. The length 7 tells a rare word from a common one with another ending.
 */
const KEYS_BY_LENGTH = [0, 0, 3, 2, 1, 1, 0, 1];

type Visit = (key: number) => void;

function withCharacter(hash: number, code: number): number {
  const mixed = Math.imul(hash + code, 0x9e37_79b1);
  return mixed ^ (mixed >>> 15);
}

/** A 32-bit hash of a part of a text. */
export function hashOf(text: string, start = 0, end = text.length): number {
  let hash = 0;
  for (let at = start; at < end; at++) hash = withCharacter(hash, text.charCodeAt(at));
  return hash;
}

function visitKeys(hash: number, count: number, visit: Visit): void {
  for (let at = 0; at < count; at++) visit(Math.imul(hash, MULTIPLIERS[at] ?? 1));
}

export function visitKeysOfText(text: string, visit: Visit): void {
  for (const word of new Set(text.split(/[ \n]/)))
    for (let start = 0; start < word.length; start++) visitGramsAt(word, start, visit);

  for (let at = text.indexOf(' ', AROUND_SPACE); at !== -1; at = text.indexOf(' ', at + 1)) {
    const end = at + 1 + AROUND_SPACE;
    if (end <= text.length) visitKeys(hashOf(text, at - AROUND_SPACE, end), 1, visit);
  }
}

/** Visits the keys of the grams that begin at this character. The hash of each extends that of the last. */
function visitGramsAt(word: string, start: number, visit: Visit): void {
  for (let at = start, hash = 0, length = 0; at < word.length; at++) {
    const code = word.charCodeAt(at);
    length += code < FIRST_WIDE ? 1 : 2;
    if (length >= KEYS_BY_LENGTH.length) return;

    hash = withCharacter(hash, code);
    visitKeys(hash, KEYS_BY_LENGTH[length] ?? 0, visit);
  }
}

export const visitKeysOfLabel = (label: string, visit: Visit): void =>
  visitKeys(hashOf(label), MULTIPLIERS.length, visit);

/** Scales a key from its 2 ** 32 values to the filter's bits, of which each byte has 2 ** 3. */
const bitOf = (filter: Uint8Array, key: number): number => ((key >>> 0) * (filter.length / 2 ** 29)) | 0;

export function addKey(filter: Uint8Array, key: number): void {
  const bit = bitOf(filter, key);
  filter[bit >> 3] = (filter[bit >> 3] ?? 0) | (1 << (bit & 7));
}

export const hasKeys = (filter: Uint8Array, keys: readonly number[]): boolean =>
  keys.every((key) => {
    const bit = bitOf(filter, key);
    return ((filter[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0;
  });
