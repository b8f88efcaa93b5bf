/**
 * Counts ticks for a node that sleeps while nothing is due: when something wakes it, this says how many have passed.
 *
 * A message may wake it late. Then all ticks that have passed are counted before the message, except the one for which something was planned: that one waits until all
 * messages are read, so that a heartbeat which has come in time is heard in time. And a sleep never counts for more ticks than were planned: a process that stood still must
 * not take that time for the silence of the others.
 */
export class PassedTicks {
  /** Null if the driver is told of each tick. */
  readonly #tickMs: number | null;
  #countedUpToMs: number;
  #planned = 1;

  constructor(tickMs: number | undefined, nowMs: number) {
    this.#tickMs = tickMs ?? null;
    this.#countedUpToMs = nowMs;
  }

  /** The tick that matters next, counted from the last one that was counted. */
  plan(ticks: number): void {
    if (this.#tickMs !== null) this.#planned = ticks;
  }

  /** When that is; null if the driver is told of each tick. */
  get nextMs(): number | null {
    return this.#tickMs === null ? null : this.#countedUpToMs + this.#planned * this.#tickMs;
  }

  /** For how long ticks have passed that are not counted yet, in milliseconds. */
  uncountedMs(nowMs: number): number {
    return this.#tickMs === null ? 0 : Math.max(0, nowMs - this.#countedUpToMs);
  }

  /** A message has come. Returns how many ticks count before it. */
  before(nowMs: number): number {
    if (this.#tickMs === null || this.#planned === 1) return 0;
    const passed = Math.floor((nowMs - this.#countedUpToMs) / this.#tickMs);
    const count = Math.max(0, Math.min(passed, this.#planned - 1));
    this.#planned -= count;
    // If more has passed, the next one is due at once.
    this.#countedUpToMs = passed > count ? nowMs - this.#tickMs : this.#countedUpToMs + count * this.#tickMs;
    return count;
  }

  /** The tick that matters is due. Returns how many count with it, itself included. */
  due(nowMs: number): number {
    if (this.#tickMs === null) return 1;
    // Timers may run a little early.
    const passed = Math.round((nowMs - this.#countedUpToMs) / this.#tickMs);
    const count = Math.max(1, Math.min(passed, this.#planned));
    this.#planned = 1;
    this.#countedUpToMs = passed > count ? nowMs : this.#countedUpToMs + count * this.#tickMs;
    return count;
  }
}
