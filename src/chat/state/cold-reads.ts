/* Runs a view without blocking on the disk: the first read that is not cached aborts it, and the caller runs it again when that read has finished. */

import { PendingReads, type ColdBytes, type ColdWindow } from '../../base/cold-store.ts';

/** The view needs bytes that are being read. */
export class CacheMiss {
  readonly reads = new PendingReads();
  /** The number of cached reads before the miss, which shows how far the view got. */
  hits = 0;
}

/** Set while `withoutBlocking` runs a view. */
let attempt: CacheMiss | null = null;

/** The view can be aborted at any read of a message, so it must not change anything before its last one. */
export function withoutBlocking<Result>(view: () => Result): Result | CacheMiss {
  const miss = new CacheMiss();
  attempt = miss;
  try {
    return view();
  } catch (error) {
    if (error !== miss) throw error;
    return miss;
  } finally {
    attempt = null;
  }
}

/** `cold.window`, which blocks only outside of `withoutBlocking`. */
export function windowOf(cold: ColdBytes, at: number, bytes: number): ColdWindow {
  if (attempt !== null) {
    if (!cold.prefetch(at, bytes, attempt.reads)) throw attempt;
    attempt.hits += 1;
  }
  return cold.window(at, bytes);
}
