/** Runs tasks one at a time. File I/O thus uses only one thread of the pool that it shares with the log. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();
  #busyMs = 0;

  run<Done>(work: () => Promise<Done>): Promise<Done> {
    const done = this.#last.then(() => this.#time(work));
    this.#last = done.catch(() => undefined);
    return done;
  }

  /** The time spent in tasks since the last call. */
  takeBusyMs(): number {
    const busyMs = this.#busyMs;
    this.#busyMs = 0;
    return busyMs;
  }

  async #time<Done>(work: () => Promise<Done>): Promise<Done> {
    const beganMs = performance.now();
    try {
      return await work();
    } finally {
      this.#busyMs += performance.now() - beganMs;
    }
  }
}
