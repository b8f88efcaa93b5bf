import type { ReadId } from '../../base/ordered-log.ts';
import { wait, type Connection, type PendingRequest, type Steps } from './connection.ts';
import type { PipeService } from './pipe-service.ts';

/**
 * A caller that waits for a linearizable read. `begun` is called with the ID of each attempt, and `onSafe`
 * once the replica may be read.
 */
interface Waiter {
  readonly begun: (read: ReadId) => void;
  /** Whether the caller has stopped waiting. */
  readonly isDropped: () => boolean;
  readonly onSafe: () => void;
}

/** Fewer waiters than this are not worth a sweep. */
const MIN_SWEEP_SIZE = 256;

/**
 * Makes callers wait until this node's replica has every command that was committed before they asked (Raft's
 * ReadIndex). A read that fails, as during an election, is retried at the next tick.
 */
export class LinearizableReads {
  readonly #service: PipeService;
  readonly #waiters = new Map<ReadId, Waiter>();
  #toRetry: Waiter[] = [];
  #nextSweepSize = MIN_SWEEP_SIZE;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** The number of waiters, including those that have stopped waiting and are not forgotten yet. */
  get size(): number {
    return this.#waiters.size + this.#toRetry.length;
  }

  /** Calls back once the replica may be read, unless the request is settled by then. */
  start(connection: Connection, pending: PendingRequest, onSafe: () => void): void {
    this.#read({
      begun: (read) => (pending.progress = { kind: 'reading', read }),
      isDropped: () => isDropped(connection, pending),
      onSafe: () => {
        this.#service.runner.attempt(pending, onSafe);
        this.#service.flow.advance(connection);
      },
    });
  }

  /** Like `start`, for a request handler that is a coroutine. */
  *untilReadable(pending: PendingRequest): Steps<void> {
    yield* wait<void>((done) => this.start(pending.connection, pending, done));
  }

  /**
   * Calls back once the replica may be read, unless `isDropped` is true by then. For callers without a
   * connection.
   */
  wait(isDropped: () => boolean, onSafe: () => void): void {
    this.#read({ begun: () => undefined, isDropped, onSafe });
  }

  /** Called by the log once the replica is recent enough for this read. */
  readSafe(read: ReadId): void {
    this.#take(read)?.onSafe();
  }

  readFailed(read: ReadId): void {
    const waiter = this.#take(read);
    if (waiter !== undefined) this.#toRetry.push(waiter);
  }

  tick(): void {
    const waiters = this.#toRetry;
    this.#toRetry = [];
    for (const waiter of waiters) if (!waiter.isDropped()) this.#read(waiter);
  }

  #read(waiter: Waiter): void {
    if (this.size >= this.#nextSweepSize) this.#sweep();

    const read = this.#service.context.log.read();
    waiter.begun(read);
    this.#waiters.set(read, waiter);
  }

  /**
   * Forgets the callers that have stopped waiting. Nothing else does so while this node is catching up, or
   * while it has no connections and so no ticks. Callers that still wait need no bound here, because the
   * number of their requests is limited.
   */
  #sweep(): void {
    for (const [read, waiter] of this.#waiters) if (waiter.isDropped()) this.#waiters.delete(read);
    this.#toRetry = this.#toRetry.filter((waiter) => !waiter.isDropped());

    // Waiting until the size has doubled keeps the work for each read constant.
    this.#nextSweepSize = Math.max(MIN_SWEEP_SIZE, 2 * this.size);
  }

  #take(read: ReadId): Waiter | undefined {
    const waiter = this.#waiters.get(read);
    this.#waiters.delete(read);
    return waiter === undefined || waiter.isDropped() ? undefined : waiter;
  }
}

/** Whether no client is left to read the answer. */
export const isDropped = ({ phase, outbox }: Connection, pending: PendingRequest): boolean =>
  pending.isSettled || phase.kind === 'gone' || outbox.isAbandoned;
