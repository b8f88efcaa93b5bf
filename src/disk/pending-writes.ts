/**
 * Measures how long writes wait for a disk, for `StallWatch`, which calls `tick` twice a second. It counts
 * ticks instead of reading a clock. After a pause of the process, a clock would show a long wait for writes
 * that have in fact finished.
 */
export class PendingWrites {
  /** The tick in which each pending write began, oldest first. */
  readonly #pending = new Set<{ readonly tick: number }>();
  #tick = 0;
  #finishedAtTick = -Infinity;
  #lastWriteTicks = 0;

  /** Records that a write begins. Returns the function to call when it has finished or failed. */
  begin(): () => void {
    const write = { tick: this.#tick };
    this.#pending.add(write);
    return () => {
      this.#pending.delete(write);
      this.#finishedAtTick = this.#tick;
      this.#lastWriteTicks = this.#tick - write.tick;
    };
  }

  tick(): void {
    this.#tick += 1;
  }

  /** The age of the oldest pending write; 0 if there is none. */
  get waitTicks(): number {
    const [oldest] = this.#pending;
    return oldest === undefined ? 0 : this.#tick - oldest.tick;
  }

  /** How long the last finished write took. */
  get lastWriteTicks(): number {
    return this.#lastWriteTicks;
  }

  /** The ticks since the last write finished; 0 while one is pending. */
  get idleTicks(): number {
    return this.#pending.size > 0 ? 0 : this.#tick - this.#finishedAtTick;
  }
}
