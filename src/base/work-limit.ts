/*
 * Bounds asynchronous work that begins at once and cannot be ended, such as a call to another server. It may
 * outlive the connection that asked for it, so the limits on connections do not bound it.
 */

import { FairQueue, SOURCE_BYTES } from './fair-queue.ts';
import type { QueueMeter } from './meters.ts';

interface WorkLimitOptions {
  /** The memory of one piece of work in progress. */
  readonly bytesEach: number;
  /** How many may be in progress. A few less fit with many owners, because each owner takes memory too. */
  readonly max: number;
  readonly maxPerOwner: number;
}

export class WorkLimit {
  readonly #bytesEach: number;
  /** Nothing waits in this queue. It only counts the memory of running work, in all and by owner. */
  readonly #running: FairQueue<object>;

  constructor({ bytesEach, max, maxPerOwner }: WorkLimitOptions) {
    this.#bytesEach = bytesEach;
    this.#running = new FairQueue({
      limitBytes: max * bytesEach + SOURCE_BYTES,
      ownerLimitBytes: maxPerOwner * bytesEach + SOURCE_BYTES,
      // All running work is pinned, so only new work is ever dropped, and `run` handles that.
      drops: 'newest',
      onDropped: () => undefined,
    });
  }

  get meter(): QueueMeter {
    return this.#running.meter;
  }

  /** Begins the work and returns its result, or returns null if too much is in progress. */
  run<Result>(owner: string, work: () => Promise<Result>): Promise<Result> | null {
    const slot = {};
    if (!this.#running.add(slot, { owner }, this.#bytesEach)) return null;

    this.#running.setPinned(slot, true);

    // `Promise.try` turns an exception from `work` into a rejection, so the slot is freed then too.
    return Promise.try(work).finally(() => this.#running.delete(slot));
  }
}
