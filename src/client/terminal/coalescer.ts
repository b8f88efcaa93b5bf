/**
 * Runs one job per key at a time, and merges all requests that arrive meanwhile into one more run. A burst of lines then causes two commands instead of one
 * per line, which would overflow the outbox.
 */
export class Coalescer {
  /** The keys of running jobs, and whether each must run again. */
  readonly #again = new Map<string, boolean>();

  async run(key: string, job: () => Promise<unknown>): Promise<void> {
    const isRunning = this.#again.has(key);
    this.#again.set(key, true);
    if (isRunning) return;
    try {
      while (this.#again.get(key) === true) {
        this.#again.set(key, false);
        await job();
      }
    } finally {
      this.#again.delete(key);
    }
  }
}
