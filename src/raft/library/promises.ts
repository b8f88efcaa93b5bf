import { isUint8Array } from 'node:util/types';
import { isAbortSignal, nameValue, whenAborted, type AbortSignalLike } from '../../base/arguments.ts';
import {
  nodeId,
  type LogListener,
  type NodeId,
  type OrderedLog,
  type ReadId,
  type SubmissionId,
} from '../../base/ordered-log.ts';
import type { AdminAnswer, AdminDone, AdminWish, NewMember } from '../driver/membership-policy.ts';

/**
 * `NOT_DONE`: the command was not applied and never will be. `IN_DOUBT`: it may have been, or may still be. `BAD_ARGUMENT`: what was
 * handed in is no command, or no signal; nothing was done, and nothing will be if it is tried again.
 */
export type ProposalErrorCode = 'NOT_DONE' | 'IN_DOUBT' | 'BAD_ARGUMENT';

/** What became of a command that was not answered with a result. */
export class ProposalError extends Error {
  override readonly name = 'ProposalError';
  /** Stable from release to release. */
  readonly code: ProposalErrorCode;

  constructor(code: ProposalErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/** No leader could confirm that a read is safe. Another try may succeed. */
class UnsafeRead extends ProposalError {}

const ASK_AGAIN_MS = 50;

/** Calls back after a time. Returns a function that cancels the call. */
export type After = (ms: number, callback: () => void) => () => void;

const afterRealTime: After = (ms, callback) => {
  const timer = setTimeout(callback, ms);
  return () => clearTimeout(timer);
};

/** How long to wait for an answer. */
export interface WaitOptions {
  /**
   * Ends the waiting: `AbortSignal.timeout(2_000)`, or the signal of an `AbortController`. What was waited for rejects with a
   * `ProposalError` that says whether the command was done, and has the signal's reason as its `cause`.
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

/** Callers that wait for an answer, by the id of their request. An answer without a caller is ignored. */
class Waiters<Id, T> {
  readonly #waiters = new Map<Id, Waiter<T>>();

  /** @param aborted what to say when the signal ends the waiting. */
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

/** The ordered log for people who like promises: one a command, so not for a path where microseconds count. */
export class PromisedLog<Result> implements LogListener<Result> {
  readonly #log: OrderedLog;
  readonly #maxCommandBytes: () => number;
  readonly #after: After;
  readonly #proposals = new Waiters<SubmissionId, Result>();
  readonly #reads = new Waiters<ReadId, void>();
  /** Reads that could not be made safe, until they are asked for again. */
  readonly #asleep = new Set<() => void>();
  /** Why nothing can be answered here any more, or for now. */
  #outOfWork: string | null = null;

  /** `maxCommandBytes`: larger commands are refused; none unless given. */
  constructor(log: OrderedLog, maxCommandBytes: () => number = () => Infinity, after = afterRealTime) {
    this.#log = log;
    this.#after = after;
    this.#maxCommandBytes = maxCommandBytes;
  }

  /** Resolves with the result of applying the command here. Rejects with `ProposalError`. */
  propose(command: Uint8Array, { signal }: WaitOptions = {}): Promise<Result> {
    const refused = refuseCommand(command, this.#maxCommandBytes()) ?? this.#refuse(signal);
    if (refused !== null) return Promise.reject(refused);
    const answer = this.#log.submit(command);
    if (answer.kind === 'refused')
      return Promise.reject(new ProposalError('NOT_DONE', `The command was refused: ${answer.reason}.`));
    return this.#proposals.wait(answer.id, signal, () =>
      this.#givenUp(answer.id, 'The signal was aborted', { cause: signal?.reason }),
    );
  }

  /** The same as `read`, but asks again until a leader can confirm it. */
  async readWhenSafe(options: WaitOptions = {}): Promise<void> {
    for (;;) {
      try {
        return await this.read(options);
      } catch (error) {
        if (!(error instanceof UnsafeRead)) throw error;
        await this.#aMoment(options.signal);
        if (options.signal?.aborted === true) throw endedRead(options.signal);
      }
    }
  }

  /** Resolves when the local state may be read so that the read is linearizable (ReadIndex). Rejects if no leader can confirm that now. */
  read({ signal }: WaitOptions = {}): Promise<void> {
    const refused = this.#refuse(signal);
    if (refused !== null) return Promise.reject(refused);
    return this.#reads.wait(this.#log.read(), signal, () => endedRead(signal));
  }

  /** The replica has stopped, and nothing will be applied here any more: what was not answered is told so, and so is what comes later. */
  end(): void {
    this.#refuseAll(HAS_STOPPED, 'The replica stopped');
  }

  /** Whether the cluster has removed this replica: then nothing is answered here any more, unless it is taken back. So it refuses all, and tells those who wait. */
  setLeftOut(isLeftOut: boolean): void {
    if (this.#outOfWork === HAS_STOPPED || isLeftOut === (this.#outOfWork !== null)) return;
    if (isLeftOut) this.#refuseAll(WAS_REMOVED, 'The replica was removed from its cluster');
    else this.#outOfWork = null;
  }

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
      new UnsafeRead('NOT_DONE', `The read could not be confirmed (${reason}). Try again.`),
    );
  }

  incarnationBegan(): void {}

  incarnationEnded(): void {}

  caughtUp(): void {}

  leaderChanged(): void {
    this.#wakeAll();
  }

  #refuseAll(why: string, what: string): void {
    this.#outOfWork = why;
    this.#proposals.rejectAll((id) => this.#givenUp(id, what));
    this.#reads.rejectAll(() => new ProposalError('NOT_DONE', why));
    this.#wakeAll();
  }

  /** Until another leader is known, the signal comes, or it is time to look again. */
  #aMoment(signal: AbortSignalLike | undefined): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        stopListening();
        this.#asleep.delete(wake);
        resolve();
      };
      const cancel = this.#after(ASK_AGAIN_MS, wake);
      const stopListening = whenAborted(signal, wake);
      this.#asleep.add(wake);
    });
  }

  #wakeAll(): void {
    for (const wake of this.#asleep) wake();
  }

  /** Why nothing is begun; null if it may be. */
  #refuse(signal: AbortSignalLike | undefined): ProposalError | null {
    if (signal !== undefined && !isAbortSignal(signal))
      return new ProposalError('BAD_ARGUMENT', `signal must be an AbortSignal, not ${nameValue(signal)}.`);
    if (this.#outOfWork !== null) return new ProposalError('NOT_DONE', this.#outOfWork);
    if (signal?.aborted !== true) return null;
    return new ProposalError('NOT_DONE', 'Nothing was done, because the signal was already aborted.', {
      cause: signal.reason,
    });
  }

  /** The caller has given up: the command is withdrawn if that can still be done. */
  #givenUp(id: SubmissionId, why: string, options?: { readonly cause?: unknown }): ProposalError {
    return this.#log.withdraw(id) === 'withdrawn'
      ? new ProposalError('NOT_DONE', `${why} before the command was sent. It will not be applied.`, options)
      : new ProposalError(
          'IN_DOUBT',
          `${why} before the command was applied here. It may still be applied.`,
          options,
        );
  }
}

const endedRead = (signal: AbortSignalLike | undefined): ProposalError =>
  new ProposalError('NOT_DONE', 'The signal was aborted before the read was confirmed.', {
    cause: signal?.reason,
  });

function refuseCommand(command: unknown, maxBytes: number): ProposalError | null {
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
    `A command must be a Uint8Array, not ${nameValue(command)}${advice}.`,
  );
}

/**
 * `NOT_LEADER`: only the leader can do this; ask the replica that `leader` names. `REFUSED`: it cannot be done now, and the message says why; if leadership has just changed, it may have been done. `STOPPED`: the replica
 * has stopped, and what was asked for may have been done or not.
 */
export type AdminErrorCode = 'NOT_LEADER' | 'REFUSED' | 'STOPPED';

/** What an operator asked of a replica was not done. */
export class AdminError extends Error {
  override readonly name = 'AdminError';
  /** Stable from release to release. */
  readonly code: AdminErrorCode;
  /** Who leads, if the code is `NOT_LEADER` and that is known. */
  readonly leader: string | null;

  constructor(code: AdminErrorCode, message: string, leader: string | null = null) {
    super(message);
    this.code = code;
    this.leader = leader;
  }
}

export interface MemberOptions {
  /** With `false`, the node copies everything and serves commands and reads, but never votes or leads. Add it again to make it a voter. */
  readonly voter?: boolean;
}

/** What an operator can ask of a replica. Everything but `takeSnapshot` is the leader's to do. All reject with `AdminError`. */
export interface ReplicaAdmin {
  /**
   * Takes another node into the cluster. It learns first, and votes once it has caught up. Start it afterwards, with the option `joining`.
   * @param address where it listens for the others, `host:port`; needed over TCP.
   */
  addMember(id: string, address?: string, options?: MemberOptions): Promise<void>;
  /** The same, and removes `old` once the new node votes. */
  replaceMember(old: string, id: string, address?: string): Promise<void>;
  /** Removes a node for good. Stop it afterwards. */
  removeMember(id: string): Promise<void>;
  /** Begins to hand leadership to this node, or to the one that has most. */
  transferLeadership(to?: string): Promise<void>;
  /** Stores a snapshot of this replica's state now; resolves when it is on the disk. */
  takeSnapshot(): Promise<void>;
}

/** The wishes of an operator as promises. */
export class PromisedAdmin implements ReplicaAdmin {
  readonly #administer: (wish: AdminWish, done: AdminDone) => void;
  readonly #takesAddress: (id: string, address: string) => boolean;
  readonly #waiting = new Set<(error: AdminError) => void>();
  #ended = false;

  /** `takesAddress`: whether a new node can be reached there; anywhere unless given. */
  constructor(
    administer: (wish: AdminWish, done: AdminDone) => void,
    takesAddress: (id: string, address: string) => boolean = () => true,
  ) {
    this.#administer = administer;
    this.#takesAddress = takesAddress;
  }

  addMember(id: string, address = '', { voter = true }: MemberOptions = {}): Promise<void> {
    return this.#ask(() => {
      if (typeof voter !== 'boolean')
        throw new AdminError('REFUSED', `voter must be true or false, not ${nameValue(voter)}.`);
      return { kind: 'add-member', member: this.#memberOf(id, address), ...(voter ? {} : { voter }) };
    });
  }

  replaceMember(old: string, id: string, address = ''): Promise<void> {
    return this.#ask(() => ({
      kind: 'replace-member',
      old: nameOf(old),
      member: this.#memberOf(id, address),
    }));
  }

  removeMember(id: string): Promise<void> {
    return this.#ask(() => ({ kind: 'remove-member', id: nameOf(id) }));
  }

  transferLeadership(to?: string): Promise<void> {
    return this.#ask(() => ({ kind: 'transfer', to: to === undefined ? null : nameOf(to) }));
  }

  takeSnapshot(): Promise<void> {
    return this.#ask(() => ({ kind: 'take-snapshot' }));
  }

  /** The replica has stopped and will not answer any more. */
  end(): void {
    this.#ended = true;
    for (const reject of this.#waiting) reject(hasStopped());
    this.#waiting.clear();
  }

  #memberOf(id: string, peer: string): NewMember {
    const name = nameOf(id);
    if (typeof peer !== 'string' || (peer !== '' && !this.#takesAddress(name, peer)))
      throw new AdminError('REFUSED', `An address must be host:port, not ${nameValue(peer)}.`);
    return { id: name, peer, client: '', http: '', folderId: null };
  }

  #ask(wishOf: () => AdminWish): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#ended) throw hasStopped();
      const wish = wishOf();
      this.#waiting.add(reject);
      this.#administer(wish, (answer) => {
        this.#waiting.delete(reject);
        const error = errorOf(answer);
        if (error === null) resolve();
        else reject(error);
      });
    });
  }
}

const hasStopped = (): AdminError =>
  new AdminError('STOPPED', 'The replica has stopped. The outcome of pending requests is unknown.');

function errorOf(answer: AdminAnswer): AdminError | null {
  switch (answer.kind) {
    case 'done':
      return null;
    case 'refused':
      return new AdminError('REFUSED', `Refused: ${answer.why}.`);
    case 'not-leader': {
      const { leader } = answer;
      const who = leader === null ? 'no leader is known; try again' : `the leader is ${leader}`;
      return new AdminError('NOT_LEADER', `Only the leader can do this: ${who}.`, leader);
    }
    default:
      return answer satisfies never;
  }
}

function nameOf(id: unknown): NodeId {
  if (typeof id !== 'string' || id === '' || id.length > 256)
    throw new AdminError(
      'REFUSED',
      `The name of a node must have 1 to 256 characters, not ${nameValue(id)}.`,
    );
  return nodeId(id);
}
