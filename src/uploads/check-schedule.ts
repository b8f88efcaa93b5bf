import { DAY_MS, HOUR_MS, MINUTE_MS } from '../base/units.ts';
import type { FileClock } from './file-clock.ts';

export const TICK_MS = 250;

const INTERVALS_MS = {
  tick: TICK_MS,
  /** Removes files that never got a message. */
  sweep: HOUR_MS,
  /** Lists the folder, to notice files that were removed by hand. */
  list: 5 * MINUTE_MS,
  /**
   * Checks whether the whole folder was removed or replaced. This is frequent because `conclave status`
   * counts copies.
   */
  poll: 2_000,
  /** Verifies all checksums. */
  scrub: DAY_MS,
} as const;

type Check = keyof typeof INTERVALS_MS;

/** Decides when the background checks of `FileStore` are due. At first, all are. */
export class CheckSchedule {
  readonly #clock: FileClock;
  readonly #doneAtMs = new Map<Check, number>();

  constructor(clock: FileClock) {
    this.#clock = clock;
  }

  isDue(check: Check): boolean {
    return this.#clock.monotonicMs() - (this.#doneAtMs.get(check) ?? -Infinity) >= INTERVALS_MS[check];
  }

  /** Whether the check is due. If so, it counts as done. */
  takeIfDue(check: Check): boolean {
    const isDue = this.isDue(check);
    if (isDue) this.markDone(check);
    return isDue;
  }

  markDone(check: Check): void {
    this.#doneAtMs.set(check, this.#clock.monotonicMs());
  }

  makeDue(check: Check): void {
    this.#doneAtMs.delete(check);
  }
}
