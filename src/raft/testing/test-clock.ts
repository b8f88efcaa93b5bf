/** A simulated clock that moves only when its `TestCluster` is advanced, in whole milliseconds. */
export class TestClock {
  /** Callbacks by their time. */
  readonly #timers = new Map<number, Set<() => void>>();
  #nowMs = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Calls back after `ms` simulated milliseconds. Returns a function that cancels the call. */
  readonly after = (ms: number, callback: () => void): (() => void) => {
    const atMs = this.#nowMs + Math.max(0, Math.ceil(ms));
    const timers = this.#timers.get(atMs) ?? new Set();

    // The wrapper lets the same callback be scheduled twice for one time.
    const timer = (): void => callback();
    this.#timers.set(atMs, timers.add(timer));
    return () => void timers.delete(timer);
  };

  /** `AbortSignal.timeout` in simulated time. */
  timeout(ms: number): AbortSignal {
    const controller = new AbortController();
    this.after(ms, () => controller.abort(new Error(`timed out after ${ms} simulated ms`)));
    return controller.signal;
  }

  /** Runs the timers that are due, and advances by one millisecond. Only `TestCluster` calls it. */
  step(): void {
    const timers = this.#timers.get(this.#nowMs) ?? new Set();
    // A set's iterator also visits what these callbacks add.
    for (const timer of timers) {
      timers.delete(timer);
      timer();
    }

    this.#timers.delete(this.#nowMs);
    this.#nowMs += 1;
  }
}
