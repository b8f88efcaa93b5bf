/*
 * Turns the callback interfaces of a node into the promises that `startReplica` returns. `PromisedLog` does
 * that for commands and reads, which fail with `ProposalError`. `PromisedAdmin` does it for membership
 * changes and other administrative requests, which fail with `AdminError`.
 */

import { isUint8Array } from 'node:util/types';
import { isAbortSignal, describeValue, whenAborted, type AbortSignalLike } from '../../base/arguments.ts';
import {
  nodeId,
  type LogListener,
  type NodeId,
  type OrderedLog,
  type ReadId,
  type SubmissionId,
} from '../../base/ordered-log.ts';
import type { AdminAnswer, AdminDone, AdminRequest, NewMember } from '../driver/membership-policy.ts';
import { MAX_NAME_CHARACTERS, classifyNodeName } from '../driver/node-name.ts';

/**
 * `NOT_DONE`: the command was not applied and never will be. `IN_DOUBT`: it may have been applied, or may
 * still be. `BAD_ARGUMENT`: the command or signal is invalid, so nothing was done and a retry will fail too.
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
   * rejects with a `ProposalError`. Its code shows whether the command may have been applied, and its `cause`
   * is the signal's reason.
   */
  readonly signal?: AbortSignalLike | undefined;
}

const HAS_STOPPED = 'The replica has stopped.';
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
  /** Why all requests are refused (the replica was stopped or removed), or null. */
  #refusalReason: string | null = null;

  /** `maxCommandBytes`: larger commands are refused. There is no limit by default. */
  constructor(log: OrderedLog, maxCommandBytes: () => number = () => Infinity, after = afterRealTime) {
    this.#log = log;
    this.#after = after;
    this.#maxCommandBytes = maxCommandBytes;
  }

  /** Resolves with the result of applying the command here. Rejects with `ProposalError`. */
  propose(command: Uint8Array, { signal }: WaitOptions = {}): Promise<Result> {
    const refused = invalidCommandError(command, this.#maxCommandBytes()) ?? this.#refusalFor(signal);
    if (refused !== null) return Promise.reject(refused);
    const answer = this.#log.submit(command);
    if (answer.kind === 'refused') {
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
  async readWhenSafe(options: WaitOptions = {}): Promise<void> {
    for (;;) {
      try {
        return await this.read(options);
      } catch (error) {
        if (!(error instanceof UnconfirmedReadError)) throw error;
        await this.#waitToRetry(options.signal);
        if (options.signal?.aborted === true) throw abortedReadError(options.signal);
      }
    }
  }

  /**
   * Resolves when a linearizable read of the local state is safe (ReadIndex). Rejects if no leader can
   * confirm that now.
   */
  read({ signal }: WaitOptions = {}): Promise<void> {
    const refused = this.#refusalFor(signal);
    if (refused !== null) return Promise.reject(refused);
    return this.#reads.wait(this.#log.read(), signal, () => abortedReadError(signal));
  }

  /** Call this when the replica has stopped. Rejects all pending and future requests. */
  end(): void {
    this.#refuseAll(HAS_STOPPED, 'The replica stopped');
  }

  /**
   * Sets whether the cluster has removed this replica. If so, pending and new requests are rejected until it
   * is added again.
   */
  setLeftOut(isLeftOut: boolean): void {
    // A stop is final. Otherwise any reason means "removed", so skip a call that changes nothing.
    if (this.#refusalReason === HAS_STOPPED || isLeftOut === (this.#refusalReason !== null)) return;
    if (isLeftOut) this.#refuseAll(WAS_REMOVED, 'The replica was removed from its cluster');
    else this.#refusalReason = null;
  }

  // The methods of `LogListener`, through which the node reports outcomes.

  applied(id: SubmissionId, _index: number, result: Result): void {
    this.#proposals.resolve(id, result);
  }

  voided(id: SubmissionId): void {
    this.#proposals.reject(
      id,
      new ProposalError(
        'NOT_DONE',
        "The cluster ended this replica's session. The command was not applied and never will be.",
      ),
    );
  }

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

  incarnationBegan(): void {}

  incarnationEnded(): void {}

  caughtUp(): void {}

  leaderChanged(): void {
    this.#wakeAll();
  }

  /** Rejects all requests. `event` begins the error message for the commands that were already submitted. */
  #refuseAll(refusalReason: string, event: string): void {
    this.#refusalReason = refusalReason;
    this.#proposals.rejectAll((id) => this.#abandon(id, event));
    this.#reads.rejectAll(() => new ProposalError('NOT_DONE', refusalReason));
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
  #refusalFor(signal: AbortSignalLike | undefined): ProposalError | null {
    if (signal !== undefined && !isAbortSignal(signal))
      return new ProposalError(
        'BAD_ARGUMENT',
        `signal must be an AbortSignal, not ${describeValue(signal)}.`,
      );
    if (this.#refusalReason !== null) return new ProposalError('NOT_DONE', this.#refusalReason);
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

/**
 * - `NOT_LEADER`: only the leader can do this. Retry on the replica that `leader` names.
 * - `REFUSED`: it is not possible now, and the message gives the reason. If leadership has just changed, it
 *   may have been done.
 * - `STOPPED`: the replica has stopped, and the outcome is unknown.
 */
export type AdminErrorCode = 'NOT_LEADER' | 'REFUSED' | 'STOPPED';

/** An administrative request failed. */
export class AdminError extends Error {
  override readonly name = 'AdminError';
  /** Stable from release to release. */
  readonly code: AdminErrorCode;
  /** The current leader, if the code is `NOT_LEADER` and a leader is known. */
  readonly leader: string | null;

  constructor(code: AdminErrorCode, message: string, leader: string | null = null) {
    super(message);
    this.code = code;
    this.leader = leader;
  }
}

export interface MemberOptions {
  /**
   * With `false`, the node copies everything and serves commands and reads, but never votes or leads. Add it
   * again to make it a voter.
   */
  readonly voter?: boolean;
}

/**
 * The administrative operations of a replica. All except `takeSnapshot` must be called on the leader. All
 * reject with `AdminError`.
 */
export interface ReplicaAdmin {
  /**
   * Adds a node to the cluster. It starts as a learner, and becomes a voter once it has caught up. Start it
   * afterwards, with the option `joining`.
   * @param id its name, 1 to 255 Latin-1 characters.
   * @param address its peer address, `host:port`. Required over TCP.
   */
  addMember(id: string, address?: string, options?: MemberOptions): Promise<void>;
  /** Adds the node `id` like `addMember`, and removes `old` once the new node is a voter. */
  replaceMember(old: string, id: string, address?: string): Promise<void>;
  /** Removes a node permanently. Stop it afterwards. */
  removeMember(id: string): Promise<void>;
  /** Starts a leadership transfer to `to`, by default to the most up-to-date voter. */
  transferLeadership(to?: string): Promise<void>;
  /** Stores a snapshot of this replica's state now; resolves when it is on the disk. */
  takeSnapshot(): Promise<void>;
}

/** A promise-based wrapper around a node's administrative requests. */
export class PromisedAdmin implements ReplicaAdmin {
  readonly #administer: (request: AdminRequest, done: AdminDone) => void;
  readonly #isValidAddress: (id: string, address: string) => boolean;
  readonly #pendingRejects = new Set<(error: AdminError) => void>();
  #ended = false;

  /** `isValidAddress`: whether an address is valid for a new node. By default, all are. */
  constructor(
    administer: (request: AdminRequest, done: AdminDone) => void,
    isValidAddress: (id: string, address: string) => boolean = () => true,
  ) {
    this.#administer = administer;
    this.#isValidAddress = isValidAddress;
  }

  addMember(id: string, address = '', { voter = true }: MemberOptions = {}): Promise<void> {
    return this.#request(() => {
      if (typeof voter !== 'boolean')
        throw new AdminError('REFUSED', `voter must be true or false, not ${describeValue(voter)}.`);
      return { kind: 'add-member', member: this.#newMember(id, address), ...(voter ? {} : { voter }) };
    });
  }

  replaceMember(old: string, id: string, address = ''): Promise<void> {
    return this.#request(() => ({
      kind: 'replace-member',
      old: checkedNodeId(old),
      member: this.#newMember(id, address),
    }));
  }

  removeMember(id: string): Promise<void> {
    return this.#request(() => ({ kind: 'remove-member', id: checkedNodeId(id) }));
  }

  transferLeadership(to?: string): Promise<void> {
    return this.#request(() => ({ kind: 'transfer', to: to === undefined ? null : checkedNodeId(to) }));
  }

  takeSnapshot(): Promise<void> {
    return this.#request(() => ({ kind: 'take-snapshot' }));
  }

  /** Call this when the replica has stopped. Rejects all pending and future requests. */
  end(): void {
    this.#ended = true;
    for (const reject of this.#pendingRejects) reject(stoppedError());
    this.#pendingRejects.clear();
  }

  #newMember(id: string, peer: string): NewMember {
    const name = checkedNodeId(id);
    if (typeof peer !== 'string' || (peer !== '' && !this.#isValidAddress(name, peer)))
      throw new AdminError('REFUSED', `An address must be host:port, not ${describeValue(peer)}.`);
    return { id: name, peer, client: '', http: '', folderId: null };
  }

  #request(buildRequest: () => AdminRequest): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#ended) throw stoppedError();
      const request = buildRequest();
      this.#pendingRejects.add(reject);
      this.#administer(request, (answer) => {
        this.#pendingRejects.delete(reject);
        const error = toAdminError(answer);
        if (error === null) resolve();
        else reject(error);
      });
    });
  }
}

const stoppedError = (): AdminError =>
  new AdminError('STOPPED', 'The replica has stopped. The outcome of pending requests is unknown.');

function toAdminError(answer: AdminAnswer): AdminError | null {
  switch (answer.kind) {
    case 'done':
      return null;
    case 'refused':
      return new AdminError('REFUSED', `Refused: ${answer.why}.`);
    case 'not-leader': {
      const { leader } = answer;
      const advice = leader === null ? 'no leader is known; try again' : `the leader is ${leader}`;
      return new AdminError('NOT_LEADER', `Only the leader can do this: ${advice}.`, leader);
    }
    default:
      return answer satisfies never;
  }
}

function checkedNodeId(id: unknown): NodeId {
  if (typeof id !== 'string' || classifyNodeName(id) === 'invalid')
    throw new AdminError(
      'REFUSED',
      `The name of a node must have 1 to ${MAX_NAME_CHARACTERS} characters, not ${describeValue(id)}.`,
    );
  return nodeId(id);
}
