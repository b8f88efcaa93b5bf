import type { FileClock } from '../../src/uploads/file-clock.ts';

/** A node's clocks. They run like the real ones, unless a test skips time or makes the date wrong. */
export class TestFileClock implements FileClock {
  /** How far the date is ahead of the true one. */
  errorMs = 0;
  isSettled = true;
  #skippedMs = 0;

  skip(ms: number): void {
    this.#skippedMs += ms;
  }

  monotonicMs(): number {
    return performance.now() + this.#skippedMs;
  }

  dateMs(): number {
    return Date.now() + this.#skippedMs + this.errorMs;
  }

  settledMs(): number | null {
    return this.isSettled ? this.dateMs() : null;
  }

  /** A node knows the last settled date, and stores no earlier one. */
  dateToStoreMs(): number {
    return this.dateMs() - Math.min(0, this.errorMs);
  }
}
