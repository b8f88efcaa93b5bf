import { meterFor } from '../../../base/caches.ts';
import type { ColdStore } from '../../../base/cold-store.ts';
import { SLAB_BYTES } from '../../../base/memory.ts';
import type { MessageIndex } from './message-index.ts';
import { MessageSlab, recordBytes } from './message-slab.ts';

/** Slabs are compacted when their waste (removed messages) exceeds both their live data and this size. */
const MIN_WASTE_BYTES = 8 * 1_024 * 1_024;

/** The maximum number of unused slab buffers that are kept for reuse. */
const MAX_SPARE = 16;

/** The slabs at one moment. The bytes that they held then never change. */
export type FrozenSlabs = readonly (MessageSlab | undefined)[];

/**
 * Manages the slabs, the blocks of memory that hold messages. They are numbered from 1, and 0 means none.
 * Only the newest is written to. A full slab is "sealed". It stays in memory ("warm") for a while, and then
 * moves to the cold store on disk, if there is one.
 */
export class MessageHeap {
  readonly #slabs: (MessageSlab | undefined)[] = [undefined];
  readonly #freeNumbers: number[] = [];
  #newest = 0;
  #current = MessageSlab.empty(0);
  /** The bytes of the records in all slabs but the newest, and how many of them are still in use. */
  #sealedBytes = 0;
  #sealedLiveBytes = 0;
  readonly #index: MessageIndex;
  readonly #cold: ColdStore | null;
  /** `#warm` has the numbers of the warm slabs, the oldest first, and `#warmMeter` their total size. */
  readonly #warm = new Set<number>();
  readonly #warmMeter: { bytes: number };
  #coldSlabs = 0;
  /**
   * The buffers of slabs that have moved to disk, which new slabs reuse. Not allocating a buffer saves about
   * as much time as writing the slab took.
   */
  readonly #spare: Uint8Array[] = [];
  readonly #recycle = (memory: Uint8Array): void => {
    if (memory.length === this.#cold?.slabBytes && this.#spare.length < MAX_SPARE) this.#spare.push(memory);
  };

  constructor(index: MessageIndex, cold: ColdStore | null) {
    this.#index = index;
    this.#cold = cold;
    // Without a cold store, the slabs are the only copy of the messages, and no cache.
    this.#warmMeter = cold === null ? { bytes: 0 } : meterFor(this, 'newest messages', cold.warmBytes);
  }

  get hasColdSlabs(): boolean {
    return this.#coldSlabs > 0;
  }

  /** All slabs by their numbers. Use the array immediately. */
  get slabs(): FrozenSlabs {
    return this.#slabs;
  }

  /** Bytes of all records, waste included. */
  get bytes(): number {
    return this.#sealedBytes + this.#current.usedBytes;
  }

  /** The number of the slab that is written to. */
  get newest(): number {
    return this.#newest;
  }

  /** The slab for the next message, with room for `length` bytes. */
  slabFor(length: number): MessageSlab {
    const record = recordBytes(length);
    if (!this.#current.hasSpaceFor(record)) this.#open(Math.max(this.#cold?.slabBytes ?? SLAB_BYTES, record));
    return this.#current;
  }

  at(number: number): MessageSlab | undefined {
    return this.#slabs[number];
  }

  /** Frees the message at this offset of a slab. A slab is freed with its last message. */
  discard(number: number, at: number): void {
    const slab = this.#slabs[number];
    if (slab === undefined) return;
    const before = slab.liveBytes;
    slab.discard(at);

    if (number === this.#newest) return;
    this.#sealedLiveBytes -= before - slab.liveBytes;
    if (slab.liveBytes === 0) this.#free(number, slab);
  }

  /**
   * The number of the slab to compact, which has the smallest share of live data; 0 if there is not enough
   * waste.
   */
  get mostWasteful(): number {
    const waste = this.#sealedBytes - this.#sealedLiveBytes;
    if (waste <= MIN_WASTE_BYTES || waste <= this.#sealedLiveBytes) return 0;

    let bestNumber = 0;
    let lowestLiveShare = 1;
    for (const [number, slab] of this.#slabs.entries()) {
      if (slab === undefined || number === this.#newest) continue;
      const liveShare = slab.liveBytes / slab.usedBytes;
      if (liveShare >= lowestLiveShare) continue;
      bestNumber = number;
      lowestLiveShare = liveShare;
    }
    return bestNumber;
  }

  freeze(): FrozenSlabs {
    return this.#slabs.slice();
  }

  /**
   * Puts a slab into the cold store, without the contents of its removed messages. The others keep their
   * offsets, so the index does not change. Frozen versions keep the old slab.
   * @param loaded the slab with this number, in memory.
   */
  store(number: number, loaded: MessageSlab): void {
    if (this.#cold === null) return;
    // A record is still in use if the index points to it. `erased` overwrites all others with zeros.
    const slab = loaded.hasWaste ? loaded.erased((id, at) => this.#index.isStoredAt(id, number, at)) : loaded;
    slab.moveTo(this.#cold, this.#recycle);
    this.#slabs[number] = slab;
  }

  /** Seals the current slab, and starts a new one of this size. */
  #open(bytes: number): void {
    const sealed = this.#current;
    const number = this.#newest;
    this.#sealedBytes += sealed.usedBytes;
    this.#sealedLiveBytes += sealed.liveBytes;

    this.#newest = this.#freeNumbers.pop() ?? this.#slabs.length;
    this.#current = MessageSlab.empty(bytes, bytes === this.#cold?.slabBytes ? this.#spare.pop() : undefined);
    this.#slabs[this.#newest] = this.#current;

    // The slab that was sealed becomes a warm one. Before the first message, there was none.
    if (number === 0) return;
    this.#warm.add(number);
    this.#warmMeter.bytes += sealed.usedBytes;
    if (sealed.liveBytes === 0) this.#free(number, sealed);
    if (this.#cold !== null) this.#moveToColdStore(this.#cold.warmBytes);
  }

  /** Moves the oldest full slabs to the cold store, until those in memory take at most `warmBytes`. */
  #moveToColdStore(warmBytes: number): void {
    for (const number of this.#warm) {
      const slab = this.#slabs[number];
      if (this.#warmMeter.bytes <= warmBytes || slab === undefined) return;
      this.#warm.delete(number);
      this.#warmMeter.bytes -= slab.usedBytes;
      this.#coldSlabs += 1;
      this.store(number, slab);
    }
  }

  #free(number: number, slab: MessageSlab): void {
    this.#sealedBytes -= slab.usedBytes;
    if (this.#warm.delete(number)) this.#warmMeter.bytes -= slab.usedBytes;
    else this.#coldSlabs -= 1;
    this.#slabs[number] = undefined;
    this.#freeNumbers.push(number);
  }
}
