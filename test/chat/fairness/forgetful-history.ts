import type { ColdBytes, ColdStore } from '../../../src/base/cold-store.ts';

const PAGE_BYTES = 128;

/**
 * A small history file whose cache can be emptied. A request that reads a page without loading it first then
 * always blocks, whatever earlier requests have read.
 */
export class ForgetfulHistory implements ColdStore {
  readonly slabBytes = 2_000;
  readonly warmBytes = 0;
  /** The pages that were read without being cached. */
  blockingReads = 0;
  /** The callbacks of the reads in progress. The test calls them. */
  readonly reads: (() => void)[] = [];
  /** A page is cached if it was read in this epoch. */
  #epoch = 1;

  emptyCache(): void {
    this.#epoch += 1;
  }

  put(bytes: Uint8Array): ColdBytes {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    // For each page, the epoch in which it was last read.
    const readIn = new Uint32Array(Math.ceil(bytes.length / PAGE_BYTES));
    /** Calls `read` for each uncached page of this range. Returns whether all pages were cached. */
    const forEachUncached = (at: number, length: number, read: (page: number) => void): boolean => {
      let isCached = true;
      const end = Math.min(at + length, bytes.length);
      for (let page = Math.floor(at / PAGE_BYTES); page * PAGE_BYTES < end; page++) {
        if (readIn[page] === this.#epoch) continue;
        isCached = false;
        read(page);
      }
      return isCached;
    };
    const readBlocking = (page: number): void => {
      this.blockingReads += 1;
      readIn[page] = this.#epoch;
    };

    return {
      window(at, length) {
        forEachUncached(at, length, readBlocking);
        return { view, start: at };
      },
      prefetch: (at, length, pending) =>
        forEachUncached(at, length, (page) => {
          const finish = pending.add();
          this.reads.push(() => {
            readIn[page] = this.#epoch;
            finish();
          });
        }),
      readAllSync: () => {
        this.blockingReads += 1;
        return bytes;
      },
      readAll: (done) => void this.reads.push(() => done(bytes)),
      retain: () => undefined,
    };
  }
}
