/*
 * Memory utilities.
 * - `allocateUncounted` and its two copy functions: large buffers that V8 does not count when it schedules
 *   garbage collections.
 * - `SlabAllocator` and `ReusedSlabs`: allocators that cut small arrays out of large blocks ("slabs").
 * - `copyIntoLarger`: grows a typed array.
 */

import { MIB } from './units.ts';

/** The size of a slab: a block of memory that is allocated at once and then cut into pieces. */
export const SLAB_BYTES = 256 * 1024;
/** V8 still counts one in this many of the bytes that `allocateUncounted` returns. */
const COUNTED_ONE_IN = 4;

/** The bytes that `allocateUncounted` has returned so far, and the part of them that V8 counts. */
let allocatedBytes = 0;
let countedBytes = 0;

/**
 * Allocates zeroed memory for large buffers that are long-lived or frequent, mostly without V8 counting it.
 *
 * V8 counts the off-heap memory of typed arrays, and runs a full collection for every 64 MiB. A growing
 * message store or an in-memory log would trigger many useless collections. V8 does not count a
 * SharedArrayBuffer, so most of these buffers are of that type. They are shared with no other thread, and are
 * garbage-collected like any other.
 *
 * A quarter of the bytes still comes from ordinary, counted arrays. So V8 collects at least every 4 * 64 =
 * 256 MiB, and frees unreferenced buffers.
 */
export function allocateUncounted(bytes: number): Uint8Array {
  allocatedBytes += bytes;
  const isEnoughCounted = countedBytes * COUNTED_ONE_IN >= allocatedBytes;
  if (isEnoughCounted) return new Uint8Array(new SharedArrayBuffer(bytes));
  countedBytes += bytes;
  return new Uint8Array(bytes);
}

const SCRATCH_BYTES = 16 * 1024;
const WORD_BYTES = 8;
/** The buffer of `copyViaScratch`. It has one word to spare, so that a part can begin at any alignment. */
const scratch = new Uint8Array(SCRATCH_BYTES + WORD_BYTES);

/** Copies a large array into memory from `allocateUncounted`. */
export function copyToUncounted(from: Uint8Array, to: Uint8Array, at: number): void {
  copyViaScratch((to.byteOffset + at) % WORD_BYTES, from, to, at);
}

/** Copies a large array out of memory from `allocateUncounted`. */
export function copyFromUncounted(from: Uint8Array, to: Uint8Array, at: number): void {
  copyViaScratch(from.byteOffset % WORD_BYTES, from, to, at);
}

/**
 * V8 copies to and from shared memory word by word only if source and target have the same alignment.
 * Otherwise it copies single bytes, which takes six times as long. So the bytes pass through a scratch buffer
 * at `scratchOffset`, which matches the shared side's alignment.
 */
function copyViaScratch(scratchOffset: number, from: Uint8Array, to: Uint8Array, at: number): void {
  for (let copiedBytes = 0; copiedBytes < from.length; copiedBytes += SCRATCH_BYTES) {
    const part = from.subarray(copiedBytes, copiedBytes + SCRATCH_BYTES);
    scratch.set(part, scratchOffset);
    to.set(scratch.subarray(scratchOffset, scratchOffset + part.length), at + copiedBytes);
  }
}

/**
 * Larger pieces get their own allocation, because the rest of a slab is wasted when the next slab is started.
 */
const LARGE_PIECE_BYTES = SLAB_BYTES / 4;

const roundUpTo8 = (offset: number): number => (offset + 7) & ~7;

/**
 * Allocates byte arrays. `cut` returns a new array of a given length, and `copy` a copy of an existing one.
 */
export type Allocator = Pick<SlabAllocator, 'cut' | 'copy'>;

/**
 * Cuts pieces from a slab one after the other, which is cheaper than one allocation for each piece. A slab is
 * freed only when none of its pieces is referenced, so pieces should be released in roughly the order of
 * allocation.
 */
export class SlabAllocator {
  #slab: Uint8Array = new Uint8Array(0);
  #used = 0;

  /** Allocates `bytes` bytes, aligned to 8. */
  cut(bytes: number): Uint8Array {
    if (bytes > LARGE_PIECE_BYTES) return allocateUncounted(bytes);

    if (this.#used + bytes > this.#slab.byteLength) {
      this.#slab = allocateUncounted(SLAB_BYTES);
      this.#used = 0;
    }

    const from = this.#used;
    this.#used = roundUpTo8(from + bytes);
    return this.#slab.subarray(from, from + bytes);
  }

  /** Allocates a copy of `bytes`. */
  copy(bytes: Uint8Array): Uint8Array {
    const copied = this.cut(bytes.byteLength);
    copied.set(bytes);
    return copied;
  }
}

const REUSED_SLAB_BYTES = 2 * MIB;
/** A piece larger than this fraction of a slab gets its own allocation. */
const LARGE_FRACTION = 1 / 4;
const MAX_SPARE_SLABS = 4;

/**
 * Like `SlabAllocator`, but the caller frees slabs explicitly (`freeBefore`), and they are reused, because
 * the first access to fresh memory is the slowest. A piece that is kept after its slab was freed becomes
 * empty, so it never exposes another piece's data.
 */
export class ReusedSlabs {
  /** Oldest first. New pieces come from the last one. */
  readonly #slabs: ArrayBuffer[] = [];
  /** Freed slabs that wait to be reused. */
  readonly #spare: ArrayBuffer[] = [];
  readonly #slabBytes: number;
  /**
   * Bytes allocated in the current slab. Initially a whole slab's worth, so that the first `cut` starts a
   * slab.
   */
  #used: number;
  /** The value of `#used` to which `undoLast` returns. */
  #usedBeforeLastCut: number;

  constructor(slabBytes = REUSED_SLAB_BYTES) {
    this.#slabBytes = slabBytes;
    this.#used = slabBytes;
    this.#usedBeforeLastCut = slabBytes;
  }

  /** Allocates `bytes` uninitialized bytes, aligned to 8. */
  cut(bytes: number): Uint8Array {
    if (bytes > this.#slabBytes * LARGE_FRACTION) {
      // This piece takes nothing from the slab, so `undoLast` must have nothing to give back.
      this.#usedBeforeLastCut = this.#used;
      return new Uint8Array(bytes);
    }

    if (this.#used + bytes > this.#slabBytes) {
      this.#slabs.push(this.#spare.pop() ?? new ArrayBuffer(this.#slabBytes));
      this.#used = 0;
    }

    const slab = this.#slabs.at(-1) ?? new ArrayBuffer(this.#slabBytes);
    const from = this.#used;
    this.#usedBeforeLastCut = from;
    this.#used = roundUpTo8(from + bytes);
    return new Uint8Array(slab, from, bytes);
  }

  /** Allocates a copy of `bytes`. */
  copy(bytes: Uint8Array): Uint8Array {
    const copied = this.cut(bytes.byteLength);
    copied.set(bytes);
    return copied;
  }

  /**
   * Undoes the latest allocation, so that the next one reuses its space. The caller must keep no reference to
   * it.
   */
  undoLast(): void {
    this.#used = this.#usedBeforeLastCut;
  }

  /** Frees all slabs older than the one that holds this piece. Does nothing if no slab holds it. */
  freeBefore({ buffer }: Uint8Array): void {
    const slabIndex = this.#slabs.findIndex((slab) => slab === buffer);
    if (slabIndex === -1) return;

    for (const slab of this.#slabs.splice(0, slabIndex)) {
      // Transferring moves the memory to a new buffer without copying it, and empties every view of the old
      // one.
      const recycled = structuredClone(slab, { transfer: [slab] });
      if (this.#spare.length < MAX_SPARE_SLABS) this.#spare.push(recycled);
    }
  }
}

/** Copies `old` into the newly allocated `larger`, and returns `larger`. */
export function copyIntoLarger<Numbers extends Uint8Array | Uint32Array | Float64Array>(
  old: Numbers,
  larger: Numbers,
): Numbers {
  larger.set(old);
  return larger;
}
