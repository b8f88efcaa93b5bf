/*
 * The queue for hashing and checking passwords, which is slow by design. `PasswordJobs` runs a few jobs at a
 * time. `PasswordScheduler` picks the next one fairly, from one `RoundRobin` per class of connection. A
 * client that has sent the request `queue` is willing to wait, and is sent its position meanwhile.
 */

import { queuePositionNotice } from '../../../chat/protocol/replies.ts';
import type { CredentialView } from '../../../chat/views/chat-views.ts';
import type { Connection, PendingRequest } from '../connection.ts';
import { passwordJobId, type PasswordAnswer, type PasswordJobId } from '../pipe-context.ts';
import type { PipeService } from '../pipe-service.ts';

/**
 * How often waiting clients are sent their queue position. The notices also show them that the node is alive.
 */
const POSITION_EVERY_MS = 2_000;
/** The initial estimate of one hash's duration, and the weight of each measurement in the moving average. */
const INITIAL_ESTIMATE_MS = 250;
const MEASUREMENT_WEIGHT = 1 / 8;

/** A password to hash or check, with the request that needs the result. */
export interface PasswordTask {
  readonly pending: PendingRequest;
  readonly password: string;
  /** The credential to check against; null for a new password. */
  readonly credential: CredentialView | null;
  /** Called with the result, if a client still waits for it and the password could be hashed or checked. */
  readonly onAnswer: (answer: PasswordAnswer) => void;
}

/** Queues password jobs, and runs a few of them at a time. */
export class PasswordJobs {
  readonly #service: PipeService;
  /** All jobs, queued and running. */
  readonly #tasks = new Map<PasswordJobId, PasswordTask>();
  readonly #scheduler = new PasswordScheduler();
  /** Running jobs and their start times. */
  readonly #running = new Map<PasswordJobId, number>();
  #lastJobId = 0;
  #averageMs = INITIAL_ESTIMATE_MS;
  #positionsSentAtMs = Number.NEGATIVE_INFINITY;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** Queues a password to be hashed or checked. A connection has one job at a time. */
  enqueue(task: PasswordTask): void {
    this.#lastJobId += 1;
    const job = passwordJobId(this.#lastJobId);
    task.pending.progress = { kind: 'hashing', job };
    this.#tasks.set(job, task);

    const passwordHash = task.credential?.passwordHash ?? null;
    if (passwordHash !== null && this.#service.context.output.isPasswordCached(task.password, passwordHash)) {
      // A cached password takes no time, so it skips the queue.
      this.#start(job, task);
      return;
    }

    this.#scheduler.add(task.pending.connection, job);
    this.#startNext();

    // The position of the connection's previous job no longer counts. A new job is reported as the last.
    task.pending.connection.sentQueuePosition = Infinity;
    if (!this.#running.has(job))
      this.#sendPosition(task.pending.connection, this.#tasks.size - this.#running.size);
  }

  /** Periodically sends queue positions to the clients that asked for them. */
  tick(nowMs: number): void {
    if (nowMs - this.#positionsSentAtMs < POSITION_EVERY_MS || this.#tasks.size === this.#running.size)
      return;
    this.#positionsSentAtMs = nowMs;

    let position = 0;
    for (const job of this.#scheduler.inOrder()) {
      position += 1;
      const task = this.#tasks.get(job);
      if (task !== undefined) this.#sendPosition(task.pending.connection, position);
    }
  }

  /**
   * Sends the queue position. The reported position never gets worse, even if a job from another address
   * moves ahead.
   */
  #sendPosition(connection: Connection, position: number): void {
    if (!connection.wantsQueuePosition || connection.phase.kind !== 'open' || connection.isMidReply) return;
    connection.sentQueuePosition = Math.min(connection.sentQueuePosition, position);
    const seconds = Math.ceil((position * this.#averageMs) / this.#threads / 1_000);
    this.#service.writes.write(connection, queuePositionNotice(connection.sentQueuePosition, seconds));
  }

  /** Removes a finished job, returns its data, and starts the next one. */
  take(job: PasswordJobId): PasswordTask | undefined {
    const task = this.#tasks.get(job);
    if (task === undefined) return undefined;

    const tookMs = this.#service.context.clock.nowMs() - (this.#running.get(job) ?? 0);
    // Cache hits are left out of the average.
    if (tookMs > 1) this.#averageMs += (tookMs - this.#averageMs) * MEASUREMENT_WEIGHT;

    this.#tasks.delete(job);
    this.#running.delete(job);
    this.#startNext();
    return task;
  }

  /** Whether the job has started, as opposed to being queued. */
  isRunning(job: PasswordJobId): boolean {
    return this.#running.has(job);
  }

  /** Cancels a queued job. A running job is finished anyway. */
  drop(job: PasswordJobId): void {
    const task = this.#tasks.get(job);
    if (task !== undefined && this.#scheduler.remove(task.pending.connection, job) === 'removed')
      this.#tasks.delete(job);
  }

  /**
   * Queues a waiting job again, because its connection may now belong to another class in
   * `PasswordScheduler`.
   */
  requeue(job: PasswordJobId): void {
    const task = this.#tasks.get(job);
    if (task !== undefined && this.#scheduler.remove(task.pending.connection, job) === 'removed')
      this.#scheduler.add(task.pending.connection, job);
  }

  /**
   * How many jobs can run at the same time. Other nodes are asked only while this node's threads are not
   * enough.
   */
  get #threads(): number {
    const { options, output } = this.#service.context;
    const isBusy = this.#tasks.size > options.passwordsAtOnce;
    return options.passwordsAtOnce + (isBusy ? (output.remotePasswordThreads?.() ?? 0) : 0);
  }

  #startNext(): void {
    while (this.#running.size < this.#threads) {
      const job = this.#scheduler.next();
      const task = job === undefined ? undefined : this.#tasks.get(job);
      if (job === undefined || task === undefined) return;
      this.#start(job, task);
    }
  }

  #start(job: PasswordJobId, { password, credential }: PasswordTask): void {
    const { clock, output } = this.#service.context;
    this.#running.set(job, clock.nowMs());
    const passwordHash = credential?.passwordHash ?? null;
    if (passwordHash === null) output.hashPassword(job, password);
    else output.checkPassword(job, password, passwordHash);
  }
}

/** A queue of password jobs that rotates among client addresses. Each connection has at most one job. */
class RoundRobin {
  /** The next address is first. Addresses without jobs are removed. */
  readonly #byAddress = new Map<string, PasswordJobId[]>();
  /** Which of an address's jobs runs first. */
  readonly #order: 'oldest' | 'newest';

  constructor(order: 'oldest' | 'newest') {
    this.#order = order;
  }

  add(address: string, job: PasswordJobId): void {
    const jobs = this.#byAddress.get(address);
    if (jobs === undefined) this.#byAddress.set(address, [job]);
    else jobs.push(job);
  }

  remove(address: string, job: PasswordJobId): 'removed' | 'not-here' {
    const jobs = this.#byAddress.get(address);
    const index = jobs?.indexOf(job) ?? -1;
    if (jobs === undefined || index < 0) return 'not-here';
    jobs.splice(index, 1);
    if (jobs.length === 0) this.#byAddress.delete(address);
    return 'removed';
  }

  /** Yields the queued jobs in the order in which they would run. */
  *inOrder(): Generator<PasswordJobId> {
    let waiting = [...this.#byAddress.values()];
    for (let round = 0; waiting.length > 0; round += 1) {
      for (const jobs of waiting) {
        const job = this.#order === 'oldest' ? jobs[round] : jobs.at(-1 - round);
        if (job !== undefined) yield job;
      }
      waiting = waiting.filter(({ length }) => length > round + 1);
    }
  }

  next(): PasswordJobId | undefined {
    const [first] = this.#byAddress;
    if (first === undefined) return undefined;
    const [address, jobs] = first;
    const job = this.#order === 'oldest' ? jobs.shift() : jobs.pop();

    // A map keeps the order of insertion, so this moves the address to the end.
    this.#byAddress.delete(address);
    if (jobs.length > 0) this.#byAddress.set(address, jobs);
    return job;
  }
}

/**
 * Decides which password job runs next. It rotates among four classes of connections:
 * - new ones
 * - new ones that sent `queue`, and so are willing to wait
 * - those whose last password was right
 * - those whose last password was wrong, or that have closed
 *
 * Within a class it rotates among addresses, and then among their connections. So attackers do not delay
 * other users, even at the same address.
 */
class PasswordScheduler {
  /** The newest job runs first, because under overload the oldest would time out anyway. */
  readonly #newcomers = new RoundRobin('newest');
  /** These clients do not time out, so the oldest goes first. */
  readonly #patient = new RoundRobin('oldest');
  readonly #lastWasRight = new RoundRobin('oldest');
  readonly #lastWasWrong = new RoundRobin('oldest');
  /** The classes in rotation order. */
  #classQueues = [this.#newcomers, this.#patient, this.#lastWasRight, this.#lastWasWrong];

  add(connection: Connection, job: PasswordJobId): void {
    this.#queueOf(connection).add(connection.addressKey, job);
  }

  /** Removes the job if it is still queued. */
  remove({ addressKey }: Connection, job: PasswordJobId): 'removed' | 'not-here' {
    const foundIn = this.#classQueues.find((queue) => queue.remove(addressKey, job) === 'removed');
    return foundIn === undefined ? 'not-here' : 'removed';
  }

  /** Dequeues the next job. */
  next(): PasswordJobId | undefined {
    for (const queue of this.#classQueues) {
      const job = queue.next();
      if (job === undefined) continue;

      // This class has had its turn, and goes to the end.
      this.#classQueues = [...this.#classQueues.filter((other) => other !== queue), queue];
      return job;
    }
    return undefined;
  }

  /** Yields the queued jobs in the order in which they would run. */
  *inOrder(): Generator<PasswordJobId> {
    let waiting = this.#classQueues.map((queue) => queue.inOrder());
    while (waiting.length > 0) {
      const unfinished: Generator<PasswordJobId>[] = [];
      for (const queue of waiting) {
        const job = queue.next();
        if (job.done === true) continue;
        yield job.value;
        unfinished.push(queue);
      }
      waiting = unfinished;
    }
  }

  #queueOf({ lastPassword, outbox, wantsQueuePosition }: Connection): RoundRobin {
    if (lastPassword === 'wrong' || outbox.isAbandoned) return this.#lastWasWrong;
    if (lastPassword === 'right') return this.#lastWasRight;
    return wantsQueuePosition ? this.#patient : this.#newcomers;
  }
}
