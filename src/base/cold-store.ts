/**
 * Keeps rarely read ("cold") bytes on disk instead of in memory. They last only as long as the process runs.
 * `HistoryFile` implements it, for the chat's old messages. `put` returns a handle (`ColdBytes`) for reading
 * the bytes back, and `PendingReads` lets a query wait for such reads without blocking.
 */
export interface ColdStore {
  /** The size of the slabs (blocks of messages) that callers fill before they store them. */
  readonly slabBytes: number;
  /** Callers keep their newest slabs in memory ("warm"), up to this many bytes, and `put` only older ones. */
  readonly warmBytes: number;
  /**
   * Takes ownership of the bytes, which must not change afterwards. They stay in memory until the store has
   * written them.
   * @param onFree tells the caller that it may reuse the bytes' memory. It is called after the write, but not
   * if `readAll` or `readAllSync` has handed that memory to a reader.
   */
  put(bytes: Uint8Array, onFree?: () => void): ColdBytes;
}

/**
 * A handle to bytes in a `ColdStore`. Their space is reclaimed when the handle is garbage-collected, or when
 * `retain` has not been called for several of the store's periodic sweeps.
 * A failed read is fatal for the process. Blocking reads then throw, and asynchronous reads never call back.
 */
export interface ColdBytes {
  /** Returns a view of at least `bytes` bytes from offset `at`. Blocks on the disk unless they are cached. */
  window(at: number, bytes: number): ColdWindow;
  /** Returns whether the range is cached. If not, starts reading it, and adds the reads to `pending`. */
  prefetch(at: number, bytes: number, pending: PendingReads): boolean;
  /** Reads all bytes, bypassing the cache. Blocks on the disk. */
  readAllSync(): Uint8Array;
  /**
   * Reads all bytes, bypassing the cache. Calls back synchronously if they are still in memory.
   * @param spare memory that it may read into, which is faster than allocating.
   */
  readAll(done: (bytes: Uint8Array) => void, spare?: Uint8Array): void;
  /** Marks the bytes as in use. */
  retain(): void;
}

/**
 * The result of `ColdBytes.window`. The requested bytes begin at offset `start` of the view. Use them
 * immediately, because the view's memory may be reused later.
 */
export interface ColdWindow {
  readonly view: DataView;
  readonly start: number;
}

/** Counts the reads that one caller waits for. */
export class PendingReads {
  #count = 0;
  #onDone: (() => void) | null = null;

  get isDone(): boolean {
    return this.#count === 0;
  }

  /** Adds a read. Returns the function to call when it has finished. */
  add(): () => void {
    this.#count += 1;
    return () => {
      this.#count -= 1;
      if (this.#count === 0) this.#onDone?.();
    };
  }

  /** Calls back when all reads have finished, or immediately if none is pending. */
  whenDone(onDone: () => void): void {
    if (this.isDone) onDone();
    else this.#onDone = onDone;
  }
}

/**
 * What a long-running query (a generator) yields: undefined to let other work run, or disk reads to wait for.
 * A caller that resumes the query early gets the same result, but blocks on the disk.
 */
export type Pause = PendingReads | undefined;

/** Work that pauses with `yield`, so that other requests can run, and then returns its result. */
export type Pausing<Result> = Generator<Pause, Result>;
