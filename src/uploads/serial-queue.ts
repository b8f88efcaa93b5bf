/**
 * Runs tasks one at a time. The I/O for uploads thus uses only one thread of libuv's pool, which it shares
 * with the Raft log.
 */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();
  #busyMs = 0;

  run<Result>(work: () => Promise<Result>): Promise<Result> {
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

  async #time<Result>(work: () => Promise<Result>): Promise<Result> {
    const beganMs = performance.now();
    try {
      return await work();
    } finally {
      this.#busyMs += performance.now() - beganMs;
    }
  }
}
