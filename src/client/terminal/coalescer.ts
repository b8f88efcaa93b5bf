/**
 * Runs one job per key at a time, and merges all requests that arrive meanwhile into one more run. A burst of
 * incoming messages then causes two commands instead of one each, which would overflow the client's command
 * queue.
 */
export class Coalescer {
  /** The keys of running jobs, and whether each must run again. */
  readonly #mustRerun = new Map<string, boolean>();

  async run(key: string, job: () => Promise<unknown>): Promise<void> {
    const isRunning = this.#mustRerun.has(key);
    this.#mustRerun.set(key, true);
    if (isRunning) return;

    try {
      while (this.#mustRerun.get(key) === true) {
        this.#mustRerun.set(key, false);
        await job();
      }
    } finally {
      this.#mustRerun.delete(key);
    }
  }
}
