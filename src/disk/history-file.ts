import { crc32 } from 'node:zlib';
import type { ColdBytes, ColdStore, ColdWindow, PendingReads } from '../base/cold-store.ts';
import { BoundedCache } from '../base/caches.ts';
import { SLAB_BYTES } from '../base/memory.ts';
import { MIB } from '../base/units.ts';
import type { RawFile } from './unnamed-file.ts';

export interface HistoryFileSizes {
  /** The size of a slab, which is a block of messages outside the JavaScript heap. */
  readonly slabBytes: number;
  /** How many bytes of the newest slabs callers keep in memory. */
  readonly warmBytes: number;
  /** The unit of allocation, checksums and caching. */
  readonly pageBytes: number;
  readonly cachedPages: number;
}

const SIZES: HistoryFileSizes = {
  slabBytes: SLAB_BYTES,
  warmBytes: 16 * MIB,
  pageBytes: 16 * 1_024,
  cachedPages: 512,
};

/** The limit of concurrent reads. The log needs the other threads of libuv's pool. */
const MAX_READS = 2;
/**
 * Above this many queued writes, `put` blocks until one is written. That bounds the memory while a snapshot
 * is loaded.
 */
const MAX_QUEUED_WRITES = 32;
/**
 * Bytes are released after this many sweeps without a `retain` call. The delay lets a reader that is already
 * running finish.
 */
const GRACE_SWEEPS = 6;

/** A read of the history file failed or returned wrong bytes. */
export class HistoryReadError extends Error {
  override readonly name = 'HistoryReadError';
  readonly code = 'HISTORY_UNREADABLE';

  constructor(cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    super(
      `cannot read old messages from the history file (${reason}). Nothing is lost: start the node again, and it rebuilds the file from its snapshot and log. If this happens again, replace the disk.`,
      { cause },
    );
  }
}

export interface HistoryFileStatus {
  /** The size of the file, including space that waits to be reused. */
  readonly fileBytes: number;
  /** Bytes that stay in memory because they are not written yet. */
  readonly unwrittenBytes: number;
  /** Why the last write failed; null if it succeeded. */
  readonly writeError: string | null;
  /** Without `readAll`, because this count is public, and a search's reads depend on hidden texts. */
  readonly reads: number;
  /** Reads during which the node did nothing else. */
  readonly blockingReads: number;
}

/**
 * Consecutive pages of the file, which hold the bytes of one `put`. An extent has three stages:
 * 1. Queued for writing. Reads are served from `bytes`.
 * 2. Written. `bytes` is null, and reads go to the cache or the file.
 * 3. Released. If it has pages, it is queued again, to overwrite them with zeros.
 */
class Extent {
  readonly length: number;
  /** The content, while it is still in memory. Null once it has been written or released. */
  bytes: Uint8Array | null;
  /** The number of the extent's first page in the file; null until a write begins. */
  firstPage: number | null = null;
  /** One checksum for each page. They stay in memory, so they also detect lost and misdirected writes. */
  checksums: readonly number[] = [];
  /** The number of sweeps since the last `retain` call. */
  idleSweeps = 0;
  isReleased = false;
  /**
   * Called once `bytes` are written and their buffer can be reused. Undefined once a reader has received
   * `bytes`, because it may keep them.
   */
  onFree: (() => void) | undefined;

  constructor(bytes: Uint8Array, onFree?: () => void) {
    this.onFree = onFree;
    this.bytes = bytes;
    this.length = bytes.length;
  }
}

/** A read of an extent's pages from `from` up to, but excluding, `to`. */
interface PageRead {
  readonly extent: Extent;
  from: number;
  to: number;
  /** True for a prefetch, whose pages go into the cache. False for `readAll`. */
  readonly isForCache: boolean;
  readonly spare?: Uint8Array | undefined;
  /** The callbacks that receive the pages once they are read. */
  readonly waiting: ((bytes: Uint8Array) => void)[];
}

/**
 * The file in which a node keeps old messages. It is a local cache of the snapshot and the log, and is
 * discarded when the process ends. It has no timers, and does all I/O through `RawFile`, so the simulator
 * runs it unchanged.
 *
 * Each `put` stores one slab of messages in an extent (a run of pages), and returns a handle for reading it.
 * Writes are queued, and reads go through a page cache. An extent is released when its handle is
 * garbage-collected, or when its owner has not called `retain` for several calls of `sweep`. It is then
 * overwritten with zeros, and its pages are reused.
 */
export class HistoryFile implements ColdStore {
  readonly slabBytes: number;
  readonly warmBytes: number;
  readonly #pageBytes: number;
  readonly #file: RawFile;
  readonly #onFailure: (error: HistoryReadError) => void;
  readonly #extents = new Set<Extent>();
  readonly #finalizer = new FinalizationRegistry<Extent>((extent) => this.#release(extent));
  /**
   * Space for reuse. Maps a length in pages to the first pages of released and zeroed extents of that length.
   */
  readonly #freeExtents = new Map<number, number[]>();
  /** Cached pages, keyed by their number in the file. */
  readonly #cache: BoundedCache<number, DataView>;
  /** The page that the cache evicted last, until its memory is reused. */
  #sparePage: DataView | null = null;
  /** The write queue. An extent without `bytes` has been released, and is overwritten with zeros. */
  readonly #writes = new Set<Extent>();
  readonly #reads: PageRead[] = [];
  /** The page that `prefetch` last marked as recently used, so that it is not marked again and again. */
  #lastTouchedPage: DataView | null = null;
  #writing: Extent | null = null;
  #activeReads = 0;
  /**
   * The file's length in pages, including those not written yet. An extent that grows the file starts here.
   */
  #allocatedPages = 0;
  readonly #status: { -readonly [Key in keyof HistoryFileStatus]: HistoryFileStatus[Key] } = {
    fileBytes: 0,
    unwrittenBytes: 0,
    writeError: null,
    reads: 0,
    blockingReads: 0,
  };

  /** @param onFailure is called when a read fails, before anything is thrown. It must stop the node. */
  constructor(file: RawFile, onFailure: (error: HistoryReadError) => void, sizes = SIZES) {
    this.#file = file;
    this.#onFailure = onFailure;
    this.slabBytes = sizes.slabBytes;
    this.warmBytes = sizes.warmBytes;
    this.#pageBytes = sizes.pageBytes;
    // A cached page also takes a few objects on the heap, for which 400 bytes are added.
    const entryBytes = sizes.pageBytes + 400;
    this.#cache = new BoundedCache(
      'history pages',
      sizes.cachedPages * entryBytes,
      () => entryBytes,
      (page) => {
        this.#sparePage = page;
      },
    );
  }

  get status(): HistoryFileStatus {
    return { ...this.#status };
  }

  put(bytes: Uint8Array, onFree?: () => void): ColdBytes {
    const extent = new Extent(bytes, onFree);
    this.#extents.add(extent);
    this.#status.unwrittenBytes += extent.length;

    // While writes fail, blocking would not help, so the queue grows instead.
    const isQueueFull = this.#writes.size >= MAX_QUEUED_WRITES;
    if (isQueueFull && this.#status.writeError === null) this.#writeSync(extent);
    else this.#writes.add(extent);
    this.#writeNext();
    return this.#handleOf(extent);
  }

  /** Tries again after a failed write. To be called every few seconds. */
  retry(): void {
    if (this.#writes.size === 0) this.#status.writeError = null;
    this.#writeNext('also-after-error');
  }

  /**
   * Releases the bytes that have not been retained for a while. To be called right after all bytes in use
   * were retained.
   */
  sweep(): void {
    for (const extent of this.#extents) {
      extent.idleSweeps += 1;
      if (extent.idleSweeps > GRACE_SWEEPS) this.#release(extent);
    }
  }

  close(): Promise<void> {
    this.#extents.clear();
    this.#writes.clear();
    this.#file.close();
    return Promise.resolve();
  }

  /**
   * Builds the handle that `put` returns. This is a separate method so that the closures do not keep the
   * `bytes` argument of `put` in memory.
   */
  #handleOf(extent: Extent): ColdBytes {
    const handle: ColdBytes = {
      window: (at, bytes) => this.#window(extent, at, bytes),
      prefetch: (at, bytes, pending) => this.#prefetch(extent, at, bytes, pending),
      readAllSync: () => {
        extent.onFree = undefined;
        return extent.bytes ?? this.#readSync(extent, 0, this.#pagesIn(extent.length));
      },
      readAll: (done, spare) => {
        extent.onFree = undefined;
        if (extent.bytes !== null) return done(extent.bytes);
        // A garbage-collected handle would release the extent during the read. The second callback prevents
        // that, because it references the handle.
        const waiting = [done, () => handle.retain()];
        const to = this.#pagesIn(extent.length);
        this.#reads.push({ extent, from: 0, to, isForCache: false, spare, waiting });
        this.#readNext();
      },
      retain: () => {
        extent.idleSweeps = 0;
      },
    };

    this.#finalizer.register(handle, extent);
    return handle;
  }

  #pagesIn(bytes: number): number {
    return Math.ceil(bytes / this.#pageBytes);
  }

  // ---- writing ----

  #release(extent: Extent): void {
    if (!this.#extents.delete(extent)) return;
    extent.isReleased = true;
    this.#dropBytes(extent);

    // An extent that never reached the file has nothing to erase.
    if (extent.firstPage === null) {
      this.#writes.delete(extent);
      return;
    }

    // Queued without its bytes, the extent is overwritten with zeros.
    for (let page = 0; page < extent.checksums.length; page++) this.#cache.delete(extent.firstPage + page);
    this.#writes.add(extent);
    this.#writeNext();
  }

  #dropBytes(extent: Extent): void {
    if (extent.bytes !== null) this.#status.unwrittenBytes -= extent.length;
    extent.bytes = null;
    extent.onFree = undefined;
  }

  /** Starts the next queued write, one at a time. After a failed write, only `retry` starts another. */
  #writeNext(when: 'unless-failing' | 'also-after-error' = 'unless-failing'): void {
    const waitsForRetry = this.#status.writeError !== null && when === 'unless-failing';
    if (this.#writing !== null || waitsForRetry) return;
    const [extent] = this.#writes;
    if (extent === undefined) return;

    this.#writes.delete(extent);
    this.#writing = extent;
    const { bytes } = extent;
    this.#file.write(bytes ?? new Uint8Array(extent.length), this.#allocate(extent), (error) => {
      this.#writing = null;
      this.#finishWrite(extent, bytes === null ? 'zeros' : 'bytes', error);
      this.#writeNext();
    });
  }

  #writeSync(extent: Extent): void {
    let error: Error | null = null;
    try {
      if (extent.bytes !== null) this.#file.writeSync(extent.bytes, this.#allocate(extent));
    } catch (thrown) {
      error = thrown as Error;
    }
    this.#finishWrite(extent, 'bytes', error);
  }

  /** Allocates pages and computes the checksums, before the first write. Returns the position in the file. */
  #allocate(extent: Extent): number {
    const pageBytes = this.#pageBytes;
    if (extent.firstPage === null) {
      const pages = this.#pagesIn(extent.length);
      // Reuse a free extent of the same length, or else grow the file.
      extent.firstPage = this.#freeExtents.get(pages)?.pop() ?? this.#allocatedPages;
      this.#allocatedPages = Math.max(this.#allocatedPages, extent.firstPage + pages);
      extent.checksums = Array.from({ length: pages }, (_, page) =>
        crc32(extent.bytes?.subarray(page * pageBytes, (page + 1) * pageBytes) ?? ''),
      );
    }
    return extent.firstPage * pageBytes;
  }

  /**
   * Handles the end of a write, which either stored the extent's `bytes` or erased it with `zeros`. A failed
   * write is queued again.
   */
  #finishWrite(extent: Extent, written: 'bytes' | 'zeros', error: Error | null): void {
    this.#status.writeError = error?.message ?? null;
    if (error !== null) {
      this.#writes.add(extent);
      return;
    }

    const first = extent.firstPage ?? 0;
    this.#status.fileBytes = Math.max(this.#status.fileBytes, first * this.#pageBytes + extent.length);
    extent.onFree?.();
    this.#dropBytes(extent);

    // Pages are reused only once they have been overwritten with zeros.
    if (written === 'bytes') return;
    const pages = extent.checksums.length;
    this.#freeExtents.getOrInsert(pages, []).push(first);
  }

  // ---- reading ----

  /**
   * Returns a view that contains the `bytes` bytes from offset `at` of the extent. Blocks on uncached pages,
   * and copies a range that spans several pages.
   */
  #window(extent: Extent, at: number, bytes: number): ColdWindow {
    if (extent.bytes !== null) return { view: viewOf(extent.bytes), start: at };

    const pageBytes = this.#pageBytes;
    const page = Math.floor(at / pageBytes);
    const start = at - page * pageBytes;
    if (start + bytes <= pageBytes) return { view: this.#loadPage(extent, page), start };

    // Copy the first page from `start` on, and the following ones from their beginning.
    const joined = new Uint8Array(bytes);
    for (let copiedBytes = 0, next = page; copiedBytes < bytes; next += 1) {
      const view = this.#loadPage(extent, next);
      const from = next === page ? start : 0;
      const count = Math.min(pageBytes - from, bytes - copiedBytes);
      joined.set(new Uint8Array(view.buffer, from, count), copiedBytes);
      copiedBytes += count;
    }
    return { view: viewOf(joined), start: 0 };
  }

  /**
   * Here and below, `page`, `from` and `to` count pages within the extent. Adding its `firstPage` gives the
   * number in the file.
   */
  #cachedPage({ firstPage: first, isReleased }: Extent, page: number): DataView | undefined {
    return first === null || isReleased ? undefined : this.#cache.get(first + page);
  }

  #loadPage(extent: Extent, page: number): DataView {
    const cached = this.#cachedPage(extent, page);
    if (cached !== undefined) return cached;
    const view = viewOf(this.#readSync(extent, page, page + 1));
    this.#cache.set((extent.firstPage ?? 0) + page, view);
    return view;
  }

  #readSync(extent: Extent, from: number, to: number): Uint8Array {
    const { into, position } = this.#prepareRead(extent, from, to);
    this.#status.reads += 1;
    this.#status.blockingReads += 1;

    let problem: unknown;
    try {
      this.#file.readSync(into, position);
      problem = this.#verifyPages(extent, from, into);
    } catch (error) {
      problem = error;
    }
    if (problem === null) return into;

    const error = new HistoryReadError(problem);
    this.#onFailure(error);
    throw error;
  }

  /**
   * Queues reads for the uncached pages of the range. Returns true if the whole range is already in memory.
   */
  #prefetch(extent: Extent, at: number, bytes: number, pending: PendingReads): boolean {
    if (extent.bytes !== null) return true;

    let isCached = true;
    for (let page = Math.floor(at / this.#pageBytes); page < this.#pagesIn(at + bytes); page++) {
      const cached = this.#cachedPage(extent, page);
      if (cached === undefined) {
        isCached = false;
        this.#queuePageRead(extent, page, pending.add());
        continue;
      }

      // Mark the page as recently used, so that this caller's other reads do not evict it.
      if (cached !== this.#lastTouchedPage) this.#cache.set((extent.firstPage ?? 0) + page, cached);
      this.#lastTouchedPage = cached;
    }

    this.#readNext();
    return isCached;
  }

  /**
   * Queues a read of one page into the cache. Callers request pages in ascending or descending order, so a
   * page within or next to the last queued read joins that read.
   */
  #queuePageRead(extent: Extent, page: number, done: () => void): void {
    const last = this.#reads.at(-1);
    const joinsLast = last?.extent === extent && last.isForCache && page >= last.from - 1 && page <= last.to;
    if (!joinsLast) {
      this.#reads.push({ extent, from: page, to: page + 1, isForCache: true, waiting: [done] });
      return;
    }

    last.from = Math.min(last.from, page);
    last.to = Math.max(last.to, page + 1);
    last.waiting.push(done);
  }

  #readNext(): void {
    while (this.#activeReads < MAX_READS) {
      const read = this.#reads.shift();
      if (read === undefined) return;
      const { into, position } = this.#prepareRead(read.extent, read.from, read.to, read.spare);
      if (read.isForCache) this.#status.reads += 1;
      this.#activeReads += 1;
      this.#file.read(into, position, (error) => {
        this.#activeReads -= 1;
        this.#finishRead(read, into, error);
      });
    }
  }

  #finishRead({ extent, from, isForCache, waiting }: PageRead, bytes: Uint8Array, error: Error | null): void {
    // Skip a prefetch whose extent was released during the read, because its pages may hold other data by
    // now.
    const isObsolete = isForCache && extent.isReleased;
    if (!isObsolete) {
      const problem = error ?? this.#verifyPages(extent, from, bytes);
      if (problem !== null) return this.#onFailure(new HistoryReadError(problem));
      if (isForCache) this.#cachePages((extent.firstPage ?? 0) + from, bytes);
    }

    this.#readNext();
    for (const done of waiting) done(bytes);
  }

  /** Copies each page, so that a cached page does not keep the whole read buffer in memory. */
  #cachePages(first: number, bytes: Uint8Array): void {
    const size = this.#pageBytes;
    for (let at = 0; at < bytes.length; at += size)
      this.#cache.set(first + at / size, this.#copyOfPage(bytes.subarray(at, at + size)));
  }

  /**
   * Copies into the spare page if that fits. A cached page lives long enough to reach V8's old generation, so
   * evicted ones would pile up until a full collection while the whole history is read. No caller of
   * `window` still uses the spare page, because a read finishes in a task of its own.
   */
  #copyOfPage(bytes: Uint8Array): DataView {
    const spare = this.#sparePage;
    if (spare?.byteLength !== bytes.length) return viewOf(bytes.slice());

    this.#sparePage = null;
    new Uint8Array(spare.buffer).set(bytes);
    return new DataView(spare.buffer);
  }

  /** Returns a buffer for these pages, and their position in the file. An extent's last page may be short. */
  #prepareRead(
    { firstPage: first, length }: Extent,
    from: number,
    to: number,
    spare?: Uint8Array,
  ): { readonly into: Uint8Array; readonly position: number } {
    const pageBytes = this.#pageBytes;
    const bytes = Math.min(to * pageBytes, length) - from * pageBytes;
    const into =
      spare !== undefined && spare.length >= bytes ? spare.subarray(0, bytes) : new Uint8Array(bytes);
    return { into, position: ((first ?? 0) + from) * pageBytes };
  }

  /** Verifies the pages. Returns the problem, or null if they match what was written. */
  #verifyPages(
    { firstPage: first, checksums, isReleased }: Extent,
    from: number,
    bytes: Uint8Array,
  ): string | null {
    if (isReleased) return 'they were released before the read';
    const pageBytes = this.#pageBytes;
    for (let at = 0, page = from; at < bytes.length; at += pageBytes, page += 1)
      if (crc32(bytes.subarray(at, at + pageBytes)) !== checksums[page])
        return `wrong checksum at byte ${((first ?? 0) + page) * pageBytes}`;
    return null;
  }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
