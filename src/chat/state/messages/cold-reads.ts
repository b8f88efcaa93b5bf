/*
 * Old ("cold") messages are on disk, behind a cache. This runs a read-only function (a view) without blocking
 * on that disk. Its first uncached read aborts it, and the caller runs it again when that read has finished.
 */

import { PendingReads, type ColdBytes, type ColdWindow } from '../../../base/cold-store.ts';

/** Aborts a view that needs bytes which are still being read from disk. */
export class CacheMiss {
  readonly reads = new PendingReads();
  /** The number of cached reads before the miss, which shows how far the view got. */
  hits = 0;
}

/** While `withoutBlocking` runs a view, the object that a cache miss throws. Otherwise null. */
let currentAttempt: CacheMiss | null = null;

/**
 * Returns the result of `view`, or a `CacheMiss`. Any read of a message can abort the view, so it must change
 * nothing before its last read.
 */
export function withoutBlocking<Result>(view: () => Result): Result | CacheMiss {
  const miss = new CacheMiss();
  currentAttempt = miss;
  try {
    return view();
  } catch (error) {
    if (error !== miss) throw error;
    return miss;
  } finally {
    currentAttempt = null;
  }
}

/**
 * Reads a range of cold bytes. If they are not cached, it aborts the view inside `withoutBlocking`, and
 * blocks elsewhere.
 */
export function windowOf(cold: ColdBytes, at: number, bytes: number): ColdWindow {
  if (currentAttempt !== null) {
    if (!cold.prefetch(at, bytes, currentAttempt.reads)) throw currentAttempt;
    currentAttempt.hits += 1;
  }
  return cold.window(at, bytes);
}
