/*
 * `Conditions` implements a replica's `waitFor`, which resolves once a caller's condition on the replica's
 * status is true. The replica calls `check` after each batch of work, so nothing polls.
 */

import { describeValue, whenAborted } from '../../base/arguments.ts';
import { copyData } from './copies.ts';
import { catchRejection, isAsyncResult } from './machine-wrapper.ts';
import { HAS_STOPPED, optionsProblem, signalIn, withFailure, type WaitOptions } from './promises.ts';
import type { ReplicaStatus } from './replica-status.ts';

/**
 * - `ABORTED`: the signal was aborted before the condition held. `cause` is the signal's reason.
 * - `STOPPED`: the replica stopped or failed before the condition held.
 * - `BAD_ARGUMENT`: the condition or the options are invalid.
 */
export type WaitErrorCode = 'ABORTED' | 'STOPPED' | 'BAD_ARGUMENT';

/** `waitFor` ended before its condition held. */
export class WaitError extends Error {
  override readonly name = 'WaitError';
  /** Stable from release to release. */
  readonly code: WaitErrorCode;

  constructor(code: WaitErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

interface Waiter {
  readonly condition: (status: ReplicaStatus) => boolean;
  readonly resolve: (status: ReplicaStatus) => void;
  readonly reject: (error: unknown) => void;
}

/** The pending calls of `waitFor`. */
export class Conditions {
  readonly #status: () => ReplicaStatus;
  /** Each waiter, with the function that removes its listener from its signal. */
  readonly #waiters = new Map<Waiter, () => void>();
  #hasEnded = false;
  /** The error that has stopped the replica, if any. */
  #failure: Error | null = null;

  /**
   * `status` returns the replica's current status. Its costly fields are lazy: they are computed when read.
   */
  constructor(status: () => ReplicaStatus) {
    this.#status = status;
  }

  waitFor(condition: Waiter['condition'], options?: WaitOptions): Promise<ReplicaStatus> {
    const signal = signalIn(options);
    return new Promise((resolve, reject) => {
      const problem =
        typeof condition === 'function'
          ? optionsProblem(options)
          : `The condition must be a function, not ${describeValue(condition)}.`;
      if (problem !== null) throw new WaitError('BAD_ARGUMENT', problem);

      // Register the waiter first, so that every outcome below removes it in the same way.
      const waiter = { condition, resolve, reject };
      const abort = (): void => {
        const message = 'The signal was aborted before the condition held.';
        this.#take(waiter).reject(new WaitError('ABORTED', message, { cause: signal?.reason }));
      };
      this.#waiters.set(waiter, whenAborted(signal, abort));

      // The outcome may be known at once. After a stop, `end` rejects this waiter as it did the earlier ones.
      if (this.#hasEnded) this.end(this.#failure);
      else if (signal?.aborted === true) abort();
      else this.#checkOne(waiter, this.#status());
    });
  }

  /** Resolves the waiters whose condition holds. */
  check(): void {
    if (this.#waiters.size === 0) return;

    const status = this.#status();
    for (const waiter of this.#waiters.keys()) this.#checkOne(waiter, status);
  }

  /** Call this when the replica has stopped. Rejects all pending and future calls. */
  end(failure: Error | null): void {
    this.#failure = failure;
    this.#hasEnded = true;
    for (const waiter of this.#waiters.keys())
      this.#take(waiter).reject(new WaitError('STOPPED', ...withFailure(HAS_STOPPED, failure)));
  }

  /** Resolves the waiter if its condition holds. If the condition throws, only that waiter is rejected. */
  #checkOne(waiter: Waiter, status: ReplicaStatus): void {
    try {
      // A promise is truthy, so an async condition would always seem to hold.
      const holds: unknown = catchRejection(waiter.condition(status));
      if (isAsyncResult(holds)) throw new WaitError('BAD_ARGUMENT', 'The condition must not be async.');

      // The copy computes the lazy fields now, while they still belong to this moment.
      if (holds) this.#take(waiter).resolve(copyData(status));
    } catch (error) {
      this.#take(waiter).reject(error);
    }
  }

  /** Removes the waiter and its signal's listener, and returns it to be settled. */
  #take(waiter: Waiter): Waiter {
    const stopListening = this.#waiters.get(waiter);
    stopListening?.();
    this.#waiters.delete(waiter);
    return waiter;
  }
}
