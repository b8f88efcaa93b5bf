/**
 * Converts elapsed time into ticks (the Raft algorithm's units of time). An idle node does not wake for every
 * tick. It plans a wake-up several ticks ahead, and this class says how many ticks to count when it wakes.
 *
 * If a message wakes the node, the elapsed ticks are counted before the message, except for the last planned
 * one, at which a timeout may fire. That tick waits until all messages are read, so a heartbeat that arrived
 * in time prevents the timeout.
 *
 * A sleep never counts for more ticks than were planned. A paused process must not mistake its pause for
 * silence of its peers.
 */
export class PassedTicks {
  /** Null if the node never sleeps, and its owner calls it for every tick. */
  readonly #tickMs: number | null;
  #countedUpToMs: number;
  /** The number of ticks from the last counted tick to the planned wake-up. */
  #plannedTicks = 1;

  constructor(tickMs: number | undefined, nowMs: number) {
    this.#tickMs = tickMs ?? null;
    this.#countedUpToMs = nowMs;
  }

  /** Plans the next wake-up, `ticks` after the last counted tick. */
  plan(ticks: number): void {
    if (this.#tickMs !== null) this.#plannedTicks = ticks;
  }

  /** When the planned tick is due, or null if the node never sleeps. */
  get nextMs(): number | null {
    return this.#tickMs === null ? null : this.#countedUpToMs + this.#plannedTicks * this.#tickMs;
  }

  /** Milliseconds since the last counted tick. */
  uncountedMs(nowMs: number): number {
    return this.#tickMs === null ? 0 : Math.max(0, nowMs - this.#countedUpToMs);
  }

  /** Called when a message arrives. Returns how many ticks to count before it. */
  takeBeforeMessage(nowMs: number): number {
    if (this.#tickMs === null || this.#plannedTicks === 1) return 0;

    // For example, 5 ticks were planned and 7 have passed. Then 4 are counted now, and the fifth is left for
    // `takeDue`.
    const elapsedTicks = Math.floor((nowMs - this.#countedUpToMs) / this.#tickMs);
    const count = Math.max(0, Math.min(elapsedTicks, this.#plannedTicks - 1));
    this.#plannedTicks -= count;

    // Time beyond the plan is dropped. Exactly one tick of it remains, so the last planned one is due at
    // once.
    this.#countedUpToMs =
      elapsedTicks > count ? nowMs - this.#tickMs : this.#countedUpToMs + count * this.#tickMs;
    return count;
  }

  /** Called when the planned tick is due. Returns how many ticks to count, including that one. */
  takeDue(nowMs: number): number {
    if (this.#tickMs === null) return 1;

    // Round to the nearest tick, because timers may run a little early.
    const elapsedTicks = Math.round((nowMs - this.#countedUpToMs) / this.#tickMs);
    const count = Math.max(1, Math.min(elapsedTicks, this.#plannedTicks));
    this.#plannedTicks = 1;

    // Time beyond the plan was a pause of this process, and is dropped.
    this.#countedUpToMs = elapsedTicks > count ? nowMs : this.#countedUpToMs + count * this.#tickMs;
    return count;
  }
}
