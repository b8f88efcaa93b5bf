/*
 * A pool for scrypt, the slow password hash. Nodes lend each other idle threads, so that a burst of logins at
 * one node uses the whole cluster.
 */

import { scrypt } from 'node:crypto';
import { MIB } from '../../../base/units.ts';

/** The memory limit for one hash. It is needed because the cost parameters come from the stored hash. */
const MAX_MEMORY_BYTES = 256 * MIB;

export interface ScryptJob {
  readonly password: string;
  readonly salt: Buffer;
  readonly keyBytes: number;
  readonly cost: { readonly N: number; readonly r: number; readonly p: number };
}

/** Called with the derived key, or with null if it could not be computed. */
export type OnKey = (key: Buffer | null) => void;

/** Threads of other nodes. */
export interface RemoteThreads {
  /**
   * Returns the number of remote threads, busy or not. It is called only while passwords are waiting, so it
   * may start a search for more.
   */
  count(): number;
  /** Starts the job on one of them. Returns false, and does not call back, if none is free. */
  run(job: ScryptJob, done: OnKey): boolean;
}

interface QueuedJob {
  readonly job: ScryptJob;
  readonly mayDelegate: boolean;
  readonly done: OnKey;
}

/**
 * Runs scrypt on a limited number of this node's threads, and delegates to other nodes while those are busy.
 * Never calls back synchronously.
 */
export class ScryptPool {
  /**
   * The number of hashes computed on this node, for its own clients (`local`) and for other nodes (`peer`).
   */
  readonly counts = new Map([
    ['local', 0],
    ['peer', 0],
  ]);
  remote: RemoteThreads | null = null;
  readonly #threads: number;
  readonly #running = { local: 0, peer: 0 };
  #waiting: readonly QueuedJob[] = [];

  constructor(threads = Infinity) {
    this.#threads = threads;
  }

  /** The threads that this node's own clients do not need. */
  get spareThreads(): number {
    return Math.max(0, this.#threads - this.#running.local - this.#waiting.length);
  }

  /**
   * Queues a job. The caller limits the number of jobs. If another node fails to finish a delegated job, it
   * runs here.
   */
  run(job: ScryptJob, mayDelegate: boolean, done: OnKey): void {
    this.#waiting = [...this.#waiting, { job, mayDelegate, done }];
    this.#startWaiting();
  }

  /** Runs another node's job if a thread is idle. Otherwise returns false, and does not call back. */
  runForPeer(job: ScryptJob, done: OnKey): boolean {
    if (!this.#hasIdleThread) return false;
    this.#compute(job, 'peer', done);
    return true;
  }

  get #hasIdleThread(): boolean {
    return this.#running.local + this.#running.peer < this.#threads;
  }

  #startWaiting(): void {
    this.#waiting = this.#waiting.filter((queued) => !this.#start(queued));
  }

  /** Starts a job here or on another node. Returns false if it has to go on waiting. */
  #start({ job, mayDelegate, done }: QueuedJob): boolean {
    if (this.#hasIdleThread) {
      this.#compute(job, 'local', done);
      return true;
    }
    if (!mayDelegate || this.remote === null) return false;
    return this.remote.run(job, (key) => {
      // The other node failed. Retry here, before all other jobs.
      if (key === null) this.#waiting = [{ job, mayDelegate: false, done }, ...this.#waiting];
      this.#startWaiting();
      if (key !== null) done(key);
    });
  }

  #compute({ password, salt, keyBytes, cost }: ScryptJob, origin: 'local' | 'peer', done: OnKey): void {
    const finish: OnKey = (key) => {
      this.#running[origin] -= 1;
      this.counts.set(origin, (this.counts.get(origin) ?? 0) + 1);
      this.#startWaiting();
      done(key);
    };
    this.#running[origin] += 1;
    try {
      const options = { ...cost, maxmem: MAX_MEMORY_BYTES };
      scrypt(password, salt, keyBytes, options, (error, key) => finish(error === null ? key : null));
    } catch {
      // scrypt throws at once for invalid parameters.
      setImmediate(finish, null);
    }
  }
}
