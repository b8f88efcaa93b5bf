/*
 * `PromisedLog` turns a node's callbacks for commands and reads into the promises that `startReplica`
 * returns. They fail with `ProposalError`.
 */

import { isUint8Array } from 'node:util/types';
import { isAbortSignal, describeValue, whenAborted, type AbortSignalLike } from '../../base/arguments.ts';
import type { LogListener, OrderedLog, ReadId, SubmissionId } from '../../base/ordered-log.ts';

/**
 * `NOT_DONE`: the command was not applied and never will be. `IN_DOUBT`: it may have been applied, or may
 * still be. `BAD_ARGUMENT`: the command or options are invalid, so a retry will fail too.
 */
export type ProposalErrorCode = 'NOT_DONE' | 'IN_DOUBT' | 'BAD_ARGUMENT';

/** A command or read ended without a result. `code` shows whether a command may have been applied. */
export class ProposalError extends Error {
  override readonly name = 'ProposalError';
  /** Stable from release to release. */
  readonly code: ProposalErrorCode;

  constructor(code: ProposalErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/** No leader could confirm that a read is safe. A retry may succeed. */
class UnconfirmedReadError extends ProposalError {}

const READ_RETRY_MS = 50;

/** Calls back after a time. Returns a function that cancels the call. */
export type After = (ms: number, callback: () => void) => () => void;

const afterRealTime: After = (ms, callback) => {
  const timer = setTimeout(callback, ms);
  return () => clearTimeout(timer);
};

/** How long to wait for an answer. */
export interface WaitOptions {
  /**
   * Aborts the wait: `AbortSignal.timeout(2_000)`, or the signal of an `AbortController`. The promise then
   * rejects with an error whose `cause` is the signal's reason. A request that was sent is not undone.
   */
  readonly signal?: AbortSignalLike | undefined;
}

/** The signal in a call's options. A caller who omits the braces passes the signal itself. */
export const signalIn = (options: WaitOptions | null | undefined): AbortSignalLike | undefined =>
  isAbortSignal(options) ? options : options?.signal;

/** The error message for invalid options, or null. */
export function optionsProblem(options: WaitOptions | null | undefined): string | null {
  if (options === null) return 'The options must be an object, as in { signal }, not null.';

  const signal: unknown = signalIn(options);
  if (signal === undefined || isAbortSignal(signal)) return null;
  return `signal must be an AbortSignal, not ${describeValue(signal)}.`;
}

export const HAS_STOPPED = 'The replica has stopped.';

/** Adds a replica's failure, if it has one, to the message and the options of an error. */
export function withFailure(message: string, failure: Error | null): [string, { readonly cause?: Error }] {
  return failure === null
    ? [message, {}]
    : [`${message} The replica failed: ${failure.message}`, { cause: failure }];
}

const WAS_REMOVED = 'This replica was removed from its cluster. Use another replica.';

/** A promise that waits for its result. */
interface Waiter<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: ProposalError) => void;
  readonly stopListening: () => void;
}

/** Pending promises by request ID. A result that nobody waits for is ignored. */
class Waiters<Id, T> {
  readonly #waiters = new Map<Id, Waiter<T>>();

  /** @param aborted creates the error to reject with when the signal is aborted. */
  wait(id: Id, signal: AbortSignalLike | undefined, aborted: () => ProposalError): Promise<T> {
    return new Promise((resolve, reject) => {
      const stopListening = whenAborted(signal, () => this.reject(id, aborted()));
      this.#waiters.set(id, { resolve, reject, stopListening });
    });
  }

  resolve(id: Id, value: T): void {
    this.#take(id)?.resolve(value);
  }

  reject(id: Id, error: ProposalError): void {
    this.#take(id)?.reject(error);
  }

  rejectAll(errorFor: (id: Id) => ProposalError): void {
    for (const id of this.#waiters.keys()) this.reject(id, errorFor(id));
  }

  #take(id: Id): Waiter<T> | undefined {
    const waiter = this.#waiters.get(id);
    this.#waiters.delete(id);
    waiter?.stopListening();
    return waiter;
  }
}

/**
 * A promise-based wrapper around `OrderedLog`. It allocates a promise per command, so avoid it where
 * microseconds matter.
 */
export class PromisedLog<Result> implements LogListener<Result> {
  readonly #log: OrderedLog;
  readonly #maxCommandBytes: () => number;
  readonly #after: After;
  readonly #proposals = new Waiters<SubmissionId, Result>();
  readonly #reads = new Waiters<ReadId, void>();
  /** The wake-up functions of failed reads that wait to retry. */
  readonly #retryWaiters = new Set<() => void>();
  /** Why all requests are refused: `HAS_STOPPED`, `WAS_REMOVED`, or null while they are accepted. */
  #refusalReason: string | null = null;
  /**
   * A replica learns of its removal in two stages:
   * - It sees a membership that lacks it. `#isRemoved` then refuses new requests, but only if
   *   `#hasBeenReady`. A joining replica that is not ready yet also sees such memberships, because it copies
   *   the older ones first.
   * - It is *left out*: it has also lost its leader and applied all it has, so no answer can come any more.
   *   `#refusalReason` then becomes `WAS_REMOVED`, and the pending requests are rejected too.
   */
  #isRemoved = false;
  #hasBeenReady = false;
  /** The error that has stopped the replica, if any. */
  #failure: Error | null = null;

  /** `maxCommandBytes`: larger commands are refused. There is no limit by default. */
  constructor(log: OrderedLog, maxCommandBytes: () => number = () => Infinity, after = afterRealTime) {
    this.#log = log;
    this.#after = after;
    this.#maxCommandBytes = maxCommandBytes;
  }

  /** Resolves with the result of applying the command here. Rejects with `ProposalError`. */
  propose(command: Uint8Array, options?: WaitOptions): Promise<Result> {
    const signal = signalIn(options);
    const refused = invalidCommandError(command, this.#maxCommandBytes()) ?? this.#refusalFor(options);
    if (refused !== null) return Promise.reject(refused);

    const answer = this.#log.submit(command);
    if (answer.kind === 'refused') {
      // `reason` is a code, such as `full`. Some refusals also have `why`, which is more precise.
      const why = 'why' in answer ? String(answer.why) : answer.reason;
      return Promise.reject(new ProposalError('NOT_DONE', `The command was refused: ${why}.`));
    }

    return this.#proposals.wait(answer.id, signal, () =>
      this.#abandon(answer.id, 'The signal was aborted', { cause: signal?.reason }),
    );
  }

  /**
   * Resolves when a linearizable read of the local state is safe. Unlike `read`, it retries until a leader
   * can confirm that.
   */
  async readWhenSafe(options?: WaitOptions): Promise<void> {
    const signal = signalIn(options);
    for (;;) {
      try {
        return await this.read(options);
      } catch (error) {
        if (!(error instanceof UnconfirmedReadError)) throw error;
        await this.#waitToRetry(signal);
        if (signal?.aborted === true) throw abortedReadError(signal);
      }
    }
  }

  /**
   * Resolves when a linearizable read of the local state is safe (ReadIndex). Rejects if no leader can
   * confirm that now.
   */
  read(options?: WaitOptions): Promise<void> {
    const signal = signalIn(options);
    const refused = this.#refusalFor(options);
    if (refused !== null) return Promise.reject(refused);
    return this.#reads.wait(this.#log.read(), signal, () => abortedReadError(signal));
  }

  /** Call this when the replica has stopped. Rejects all pending and future requests. */
  end(failure: Error | null = null): void {
    this.#failure = failure;
    this.#refuseAll(HAS_STOPPED, 'The replica stopped');
  }

  /**
   * Sets whether this replica is left out, which is the second stage of a removal. If so, pending and new
   * requests are rejected until it is added again.
   */
  setLeftOut(isLeftOut: boolean): void {
    // A stop is final.
    if (this.#refusalReason === HAS_STOPPED) return;

    const wasLeftOut = this.#refusalReason === WAS_REMOVED;
    if (isLeftOut === wasLeftOut) return;

    if (isLeftOut) this.#refuseAll(WAS_REMOVED, 'The replica was removed from its cluster');
    else this.#refusalReason = null;
  }

  /**
   * Sets whether the newest membership that this replica knows lacks it, which is the first stage of a
   * removal. Pending requests keep waiting, because the leader may still answer them.
   */
  setRemoved(isRemoved: boolean): void {
    this.#isRemoved = isRemoved;
  }

  // The methods of `LogListener`, through which the node reports outcomes.

  applied(id: SubmissionId, _index: number, result: Result): void {
    this.#proposals.resolve(id, result);
  }

  /** The command will never be applied. */
  voided(id: SubmissionId): void {
    this.#proposals.reject(
      id,
      new ProposalError(
        'NOT_DONE',
        "The cluster ended this replica's session. The command was not applied and never will be.",
      ),
    );
  }

  /** The command may have been applied, but this replica skipped its entry and has no result. */
  lost(id: SubmissionId): void {
    this.#proposals.reject(
      id,
      new ProposalError(
        'IN_DOUBT',
        'This replica installed a snapshot, so the result of the command is unknown.',
      ),
    );
  }

  readSafe(id: ReadId): void {
    this.#reads.resolve(id);
  }

  readFailed(id: ReadId, reason: string): void {
    this.#reads.reject(
      id,
      new UnconfirmedReadError('NOT_DONE', `The read could not be confirmed (${reason}). Try again.`),
    );
  }

  /** The replica has caught up, and the log has recorded this run of its process (its *incarnation*). */
  incarnationBegan(): void {
    this.#hasBeenReady = true;
  }

  incarnationEnded(): void {}

  caughtUp(): void {}

  leaderChanged(): void {
    this.#wakeAll();
  }

  /** Rejects all requests. `event` begins the error message for the commands that were already submitted. */
  #refuseAll(refusalReason: string, event: string): void {
    this.#refusalReason = refusalReason;
    this.#proposals.rejectAll((id) => {
      const { code, message } = this.#abandon(id, event);
      return new ProposalError(code, ...withFailure(message, this.#failure));
    });
    this.#reads.rejectAll(() => new ProposalError('NOT_DONE', ...withFailure(refusalReason, this.#failure)));
    this.#wakeAll();
  }

  /** Waits until the leader changes, the signal is aborted, or the retry interval has passed. */
  #waitToRetry(signal: AbortSignalLike | undefined): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        stopListening();
        this.#retryWaiters.delete(wake);
        resolve();
      };

      const cancel = this.#after(READ_RETRY_MS, wake);
      const stopListening = whenAborted(signal, wake);
      this.#retryWaiters.add(wake);
    });
  }

  #wakeAll(): void {
    for (const wake of this.#retryWaiters) wake();
  }

  /** Returns the error with which to refuse a new request, or null if it may proceed. */
  #refusalFor(options: WaitOptions | undefined): ProposalError | null {
    const problem = optionsProblem(options);
    if (problem !== null) return new ProposalError('BAD_ARGUMENT', problem);
    if (this.#refusalReason !== null)
      return new ProposalError('NOT_DONE', ...withFailure(this.#refusalReason, this.#failure));
    if (this.#isRemoved && this.#hasBeenReady) return new ProposalError('NOT_DONE', WAS_REMOVED);

    const signal = signalIn(options);
    if (signal?.aborted !== true) return null;
    return new ProposalError('NOT_DONE', 'Nothing was done, because the signal was already aborted.', {
      cause: signal.reason,
    });
  }

  /**
   * Tries to withdraw an abandoned command. Returns a `NOT_DONE` error if that worked, otherwise an
   * `IN_DOUBT` error.
   */
  #abandon(id: SubmissionId, why: string, options?: { readonly cause?: unknown }): ProposalError {
    return this.#log.withdraw(id) === 'withdrawn'
      ? new ProposalError('NOT_DONE', `${why} before the command was sent. It will not be applied.`, options)
      : new ProposalError(
          'IN_DOUBT',
          `${why} before the command was applied here. It may still be applied.`,
          options,
        );
  }
}

const abortedReadError = (signal: AbortSignalLike | undefined): ProposalError =>
  new ProposalError('NOT_DONE', 'The signal was aborted before the read was confirmed.', {
    cause: signal?.reason,
  });

function invalidCommandError(command: unknown, maxBytes: number): ProposalError | null {
  if (isUint8Array(command)) {
    if (command.byteLength <= maxBytes) return null;
    return new ProposalError(
      'BAD_ARGUMENT',
      `This network limits a command to ${maxBytes} bytes, not ${command.byteLength}.`,
    );
  }

  const advice = typeof command === 'string' ? '; encode it with new TextEncoder().encode(…)' : '';
  return new ProposalError(
    'BAD_ARGUMENT',
    `A command must be a Uint8Array, not ${describeValue(command)}${advice}.`,
  );
}
