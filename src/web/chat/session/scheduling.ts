/* Decides when the loaders' tasks run: many at a time, or once for many calls. */

/** The most queries in flight. A node answers them one by one, and a new message waits behind them. */
export const MAX_QUERIES = 64;

/** Loads items in batches that take one round trip each. What the user opens meanwhile waits for one. */
export async function inBatches<Item>(
  items: Iterable<Item>,
  load: (item: Item) => Promise<void>,
): Promise<void> {
  const rest = [...items];
  while (rest.length > 0) await Promise.all(rest.splice(0, MAX_QUERIES).map(load));
}

/** Runs a task one at a time. All calls during a run share one further run, so that no result is stale. */
export class QueuedTask {
  readonly #task: () => Promise<void>;
  /** The latest run that has started. It may have finished. */
  #running: Promise<void> = Promise.resolve();
  /** The run that starts after `#running`; null if none is waiting. */
  #queued: Promise<void> | null = null;

  constructor(task: () => Promise<void>) {
    this.#task = task;
  }

  /** Resolves when the pending runs have finished. */
  get done(): Promise<void> {
    return this.#queued ?? this.#running;
  }

  /** Resolves when a run that began after this call has finished. */
  run(): Promise<void> {
    this.#queued ??= this.#running.then(() => {
      this.#queued = null;
      this.#running = this.#task();
      return this.#running;
    });
    return this.#queued;
  }
}

/** Returns a function that has the task run soon, but at most once in `pauseMs`, and one run at a time. */
export function paced(pauseMs: number, task: () => Promise<void> | void): () => void {
  const queue = new QueuedTask(async () => task());
  let startedMs = -Infinity;
  let isWaiting = false;

  const start = (): void => {
    isWaiting = false;
    startedMs = performance.now();
    void queue.run();
  };
  return () => {
    if (isWaiting) return;
    const waitMs = startedMs + pauseMs - performance.now();
    isWaiting = waitMs > 0;
    if (isWaiting) setTimeout(start, waitMs);
    else start();
  };
}
