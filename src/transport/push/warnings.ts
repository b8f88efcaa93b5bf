/* Logs why notifications were not delivered, at a bounded rate. */

const INTERVAL_MS = 600_000;

/**
 * `failed`: a request failed. `given-up`: the time for a notification ran out. `dropped`: there was no space.
 * Each kind has its own interval, so that a frequent one does not hide the others.
 */
type Kind = 'failed' | 'given-up' | 'dropped';

/** The time after a warning, in which further ones of its kind are only counted. */
interface Interval {
  readonly untilMs: number;
  count: number;
  lastWhy: string;
}

export class PushWarnings {
  readonly #log: (why: string) => void;
  readonly #nowMs: () => number;
  readonly #intervals = new Map<Kind, Interval>();

  constructor(log: (why: string) => void, nowMs: () => number) {
    this.#log = log;
    this.#nowMs = nowMs;
  }

  warn(kind: Kind, why: string): void {
    const interval = this.#intervals.get(kind);
    if (interval === undefined) return this.#logNow(kind, why);

    interval.count += 1;
    interval.lastWhy = why;
  }

  /** Ends the intervals that have passed, and logs what they have counted. Call it periodically. */
  poll(): void {
    for (const [kind, { untilMs, count, lastWhy }] of this.#intervals) {
      if (this.#nowMs() < untilMs) continue;
      this.#intervals.delete(kind);
      if (count === 1) this.#logNow(kind, lastWhy);
      if (count > 1) this.#logNow(kind, `${lastWhy} (the last of ${count} such warnings in ten minutes)`);
    }
  }

  #logNow(kind: Kind, why: string): void {
    this.#intervals.set(kind, { untilMs: this.#nowMs() + INTERVAL_MS, count: 0, lastWhy: why });
    this.#log(why);
  }
}
