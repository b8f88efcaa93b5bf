/* Memory outside of the heap that V8 collects, for messages and the log; and a map that forgets what is oldest. */

/** The size of a slab: memory that is asked for at once, and then cut into pieces. */
export const SLAB_BYTES = 256 * 1024;
/** V8 is told of one byte in so many: see `uncountedBytes`. */
const COUNTED_OF = 4;

let madeBytes = 0;
let countedBytes = 0;

/**
 * Memory for large pieces of bytes that live long or come often: zeros at first. V8 counts what typed arrays hold outside of its
 * heap, and answers every 64 MiB of it with a collection of the whole heap, in which there is nothing of it to find: a message store
 * that grows, and a log that is kept in memory, would be looked through again and again. What lies in a SharedArrayBuffer V8 does not
 * count. Here it is shared with no other thread, and freed like any other memory when nothing refers to it any more. A quarter of it is counted all
 * the same, so that V8 looks once in 256 MiB at the latest, and what was let go does not stay for ever.
 */
export function uncountedBytes(bytes: number): Uint8Array {
  madeBytes += bytes;
  if (countedBytes * COUNTED_OF >= madeBytes) return new Uint8Array(new SharedArrayBuffer(bytes));
  countedBytes += bytes;
  return new Uint8Array(bytes);
}

const SCRATCH_BYTES = 16 * 1024;
const WORD_BYTES = 8;
const scratch = new Uint8Array(SCRATCH_BYTES + WORD_BYTES);

/** Puts many bytes into such memory. */
export function copyToUncounted(from: Uint8Array, to: Uint8Array, at: number): void {
  copyThrough((to.byteOffset + at) % WORD_BYTES, from, to, at);
}

/** Takes many bytes from such memory. */
export function copyFromUncounted(from: Uint8Array, to: Uint8Array, at: number): void {
  copyThrough(from.byteOffset % WORD_BYTES, from, to, at);
}

/**
 * Where both begin alike within a word, V8 copies to and from shared memory by words, and by single bytes where they do not, which takes six times as
 * long. So they go through other memory, in which they begin `shift` bytes behind a word, like the shared ones.
 */
function copyThrough(shift: number, from: Uint8Array, to: Uint8Array, at: number): void {
  for (let done = 0; done < from.length; done += SCRATCH_BYTES) {
    const part = from.subarray(done, done + SCRATCH_BYTES);
    scratch.set(part, shift);
    to.set(scratch.subarray(shift, shift + part.length), at + done);
  }
}

/** Anything larger gets memory of its own: what is left of a slab is lost when the next one is begun. */
const LARGE_BYTES = SLAB_BYTES / 4;

/** Gives memory for pieces of bytes. */
export type Cutter = Pick<SlabCutter, 'cut' | 'copy'>;

/**
 * Cuts pieces from slabs, one behind the other: an array of its own for each would cost more. A slab is freed when the last of its
 * pieces is let go, so pieces of one cutter should be let go in about the order in which they were cut.
 */
export class SlabCutter {
  #slab: Uint8Array = new Uint8Array(0);
  #used = 0;

  /** Bytes that no other caller gets. They begin at a multiple of eight. */
  cut(bytes: number): Uint8Array {
    if (bytes > LARGE_BYTES) return uncountedBytes(bytes);
    if (this.#used + bytes > this.#slab.byteLength) {
      this.#slab = uncountedBytes(SLAB_BYTES);
      this.#used = 0;
    }
    const from = this.#used;
    this.#used = (from + bytes + 7) & ~7;
    return this.#slab.subarray(from, from + bytes);
  }

  /** A copy of these bytes. */
  copy(bytes: Uint8Array): Uint8Array {
    const copied = this.cut(bytes.byteLength);
    copied.set(bytes);
    return copied;
  }
}

const REUSED_SLAB_BYTES = 2 * 1024 * 1024;
/** A piece that is larger than this share of a slab gets memory of its own. */
const LARGE = 1 / 4;
const MAX_SPARE = 4;

/**
 * Cuts pieces from slabs, and cuts the slabs anew when their pieces are let go. Memory that is new to a process costs more than anything else that is done with it.
 * Who keeps a piece after it was let go finds it empty, and never sees what another one holds there.
 */
export class ReusedSlabs {
  /** In the order in which they were begun. The last one is being cut. */
  readonly #slabs: ArrayBuffer[] = [];
  readonly #spare: ArrayBuffer[] = [];
  readonly #slabBytes: number;
  /** Bytes of the slab that is being cut which are taken. */
  #used: number;
  /** Where the last piece begins. */
  #lastFrom: number;

  constructor(slabBytes = REUSED_SLAB_BYTES) {
    this.#slabBytes = slabBytes;
    this.#used = slabBytes;
    this.#lastFrom = slabBytes;
  }

  /** Bytes that no other caller gets; what stands in them is of no meaning. They begin at a multiple of eight. */
  cut(bytes: number): Uint8Array {
    if (bytes > this.#slabBytes * LARGE) {
      this.#lastFrom = this.#used;
      return new Uint8Array(bytes);
    }
    if (this.#used + bytes > this.#slabBytes) {
      this.#slabs.push(this.#spare.pop() ?? new ArrayBuffer(this.#slabBytes));
      this.#used = 0;
    }
    const slab = this.#slabs.at(-1) ?? new ArrayBuffer(this.#slabBytes);
    const from = this.#used;
    this.#lastFrom = from;
    this.#used = (from + bytes + 7) & ~7;
    return new Uint8Array(slab, from, bytes);
  }

  /** A copy of these bytes. */
  copy(bytes: Uint8Array): Uint8Array {
    const copied = this.cut(bytes.byteLength);
    copied.set(bytes);
    return copied;
  }

  /** The piece that was cut last is of no use, and nobody has kept any of it: the next one takes its place. */
  takeBackLast(): void {
    this.#used = this.#lastFrom;
  }

  /** Lets go of all slabs that were begun before that of this piece. Does nothing if it is in none of them. */
  freeBefore({ buffer }: Uint8Array): void {
    const kept = this.#slabs.findIndex((slab) => slab === buffer);
    for (const slab of this.#slabs.splice(0, Math.max(0, kept))) {
      // Takes the memory away from every view of it.
      const free = structuredClone(slab, { transfer: [slab] });
      if (this.#spare.length < MAX_SPARE) this.#spare.push(free);
    }
  }
}

/** The numbers of a typed array in a larger one that has just been made. */
export function grown<Numbers extends Uint32Array | Float64Array>(old: Numbers, larger: Numbers): Numbers {
  larger.set(old);
  return larger;
}

/** A map of limited size. When it is full, it forgets what was set the longest time ago. */
export class RecentMap<Key, Value> extends Map<Key, Value> {
  readonly #most: number;

  constructor(most: number) {
    super();
    this.#most = most;
  }

  /** Counts as recent again if it was there. */
  override set(key: Key, value: Value): this {
    this.delete(key);
    super.set(key, value);
    if (this.size <= this.#most) return this;
    for (const oldest of this.keys()) {
      this.delete(oldest);
      break;
    }
    return this;
  }
}
