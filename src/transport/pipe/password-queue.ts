import { placeNotice } from '../../chat/pipe/replies.ts';
import type { CredentialView } from '../../chat/views/chat-views.ts';
import type { Connection, PendingRequest } from './connection.ts';
import { passwordJobId, type PasswordAnswer, type PasswordJobId } from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';

/** How often clients that wait are told their place: often enough that they do not take the node for dead. */
const TELL_EVERY_MS = 2_000;
/** What a password takes, until some were measured; and how much each one changes the average. */
const FIRST_GUESS_MS = 250;
const SHARE_OF_LAST = 1 / 8;

/** The purpose for which a password is hashed or checked. */
export interface PasswordQuestion {
  readonly item: PendingRequest;
  readonly password: string;
  /** What it is checked against; null for a new password. */
  readonly credential: CredentialView | null;
  /** Called with the result, if a client still waits for it and the password could be hashed or checked. */
  readonly onAnswer: (answer: PasswordAnswer) => void;
}

/** The passwords that are being hashed or checked, a few at once, and those that wait for their turn. */
export class PasswordJobs {
  readonly #service: PipeService;
  readonly #open = new Map<PasswordJobId, PasswordQuestion>();
  readonly #turns = new PasswordTurns();
  /** Those that are being hashed or checked, with the time at which that began. */
  readonly #running = new Map<PasswordJobId, number>();
  #last = 0;
  #takesMs = FIRST_GUESS_MS;
  #toldAtMs = Number.NEGATIVE_INFINITY;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** Has the password hashed or checked when it is its turn. A connection asks for one at a time. */
  ask(question: PasswordQuestion): void {
    this.#last += 1;
    const job = passwordJobId(this.#last);
    question.item.progress = { kind: 'hashing', job };
    this.#open.set(job, question);
    const passwordHash = question.credential?.passwordHash ?? null;
    if (
      passwordHash !== null &&
      this.#service.context.output.knowsPassword(question.password, passwordHash)
    ) {
      // This takes no time, so it need not wait for others.
      this.#start(job, question);
      return;
    }
    this.#turns.add(question.item.connection, job);
    this.#startNext();
    question.item.connection.toldPlace = Infinity;
    if (!this.#running.has(job))
      this.#tellPlace(question.item.connection, this.#open.size - this.#running.size);
  }

  /** From time to time, those who asked for it are told how many are before them. */
  tick(nowMs: number): void {
    if (nowMs - this.#toldAtMs < TELL_EVERY_MS || this.#open.size === this.#running.size) return;
    this.#toldAtMs = nowMs;
    let place = 0;
    for (const job of this.#turns.inOrder()) {
      place += 1;
      const question = this.#open.get(job);
      if (question !== undefined) this.#tellPlace(question.item.connection, place);
    }
  }

  /** Somebody of another address may have a turn before, but nobody is told that they have fallen back. */
  #tellPlace(connection: Connection, place: number): void {
    if (!connection.wantsPlace || connection.phase.kind !== 'open' || connection.isMidReply) return;
    connection.toldPlace = Math.min(connection.toldPlace, place);
    const seconds = Math.ceil((place * this.#takesMs) / this.#threads / 1_000);
    this.#service.writes.write(connection, placeNotice(connection.toldPlace, seconds));
  }

  /** The password was hashed or checked: gives what that was for, and forgets it. */
  take(job: PasswordJobId): PasswordQuestion | undefined {
    const question = this.#open.get(job);
    if (question === undefined) return undefined;
    const tookMs = this.#service.context.clock.nowMs() - (this.#running.get(job) ?? 0);
    // One that was known takes no time.
    if (tookMs > 1) this.#takesMs += (tookMs - this.#takesMs) * SHARE_OF_LAST;
    this.#open.delete(job);
    this.#running.delete(job);
    this.#startNext();
    return question;
  }

  /** Whether it is being hashed or checked; else it waits for its turn. */
  isRunning(job: PasswordJobId): boolean {
    return this.#running.has(job);
  }

  /** The result is no longer needed. A job that has begun is finished anyway. */
  drop(job: PasswordJobId): void {
    const question = this.#open.get(job);
    if (question !== undefined && this.#turns.remove(question.item.connection, job) === 'removed')
      this.#open.delete(job);
  }

  /** The connection's record has changed, which may change its turn. */
  placeAnew(job: PasswordJobId): void {
    const question = this.#open.get(job);
    if (question !== undefined && this.#turns.remove(question.item.connection, job) === 'removed')
      this.#turns.add(question.item.connection, job);
  }

  /** How many jobs can run at the same time. Other nodes are asked only while this node's threads are not enough. */
  get #threads(): number {
    const { options, output } = this.#service.context;
    const isBusy = this.#open.size > options.passwordsAtOnce;
    return options.passwordsAtOnce + (isBusy ? (output.remotePasswordThreads?.() ?? 0) : 0);
  }

  #startNext(): void {
    while (this.#running.size < this.#threads) {
      const job = this.#turns.next();
      const question = job === undefined ? undefined : this.#open.get(job);
      if (job === undefined || question === undefined) return;
      this.#start(job, question);
    }
  }

  #start(job: PasswordJobId, { password, credential }: PasswordQuestion): void {
    const { clock, output } = this.#service.context;
    this.#running.set(job, clock.nowMs());
    const passwordHash = credential?.passwordHash ?? null;
    if (passwordHash === null) output.hashPassword(job, password);
    else output.checkPassword(job, password, passwordHash);
  }
}

/** Passwords that wait, by the address that they come from. Each connection has one at most. */
class RoundRobin {
  /** The next address is first. Only addresses that wait are in it. */
  readonly #byAddress = new Map<string, PasswordJobId[]>();
  readonly #firstOfAddress: 'oldest' | 'newest';

  constructor(firstOfAddress: 'oldest' | 'newest') {
    this.#firstOfAddress = firstOfAddress;
  }

  add(address: string, job: PasswordJobId): void {
    const jobs = this.#byAddress.get(address);
    if (jobs === undefined) this.#byAddress.set(address, [job]);
    else jobs.push(job);
  }

  remove(address: string, job: PasswordJobId): 'removed' | 'not-here' {
    const jobs = this.#byAddress.get(address);
    const place = jobs?.indexOf(job) ?? -1;
    if (jobs === undefined || place < 0) return 'not-here';
    jobs.splice(place, 1);
    if (jobs.length === 0) this.#byAddress.delete(address);
    return 'removed';
  }

  /** All that wait, as they would have their turns now. */
  *inOrder(): Generator<PasswordJobId> {
    let waiting = [...this.#byAddress.values()];
    for (let turn = 0; waiting.length > 0; turn += 1) {
      for (const jobs of waiting) {
        const job = this.#firstOfAddress === 'oldest' ? jobs[turn] : jobs.at(-1 - turn);
        if (job !== undefined) yield job;
      }
      waiting = waiting.filter(({ length }) => length > turn + 1);
    }
  }

  next(): PasswordJobId | undefined {
    const [first] = this.#byAddress;
    if (first === undefined) return undefined;
    const [address, jobs] = first;
    const job = this.#firstOfAddress === 'oldest' ? jobs.shift() : jobs.pop();
    this.#byAddress.delete(address);
    if (jobs.length > 0) this.#byAddress.set(address, jobs);
    return job;
  }
}

/**
 * Decides whose password is next. Turns go round four kinds of connections: those that had none yet, the same if they wait in the queue, those whose last
 * password was right, and those whose last one was wrong or that are gone. Within a kind they go round the addresses, and then the connections of each. So attackers do not delay other people,
 * even if they share an address.
 */
class PasswordTurns {
  /** The newest first. Under overload the oldest would time out anyway, and newcomers are served. */
  readonly #newcomers = new RoundRobin('newest');
  /** These do not time out, so who came first is first. */
  readonly #patient = new RoundRobin('oldest');
  readonly #right = new RoundRobin('oldest');
  readonly #wrong = new RoundRobin('oldest');
  /** The kind whose turn is next is first. */
  #kinds = [this.#newcomers, this.#patient, this.#right, this.#wrong];

  add(connection: Connection, job: PasswordJobId): void {
    this.#kindOf(connection).add(connection.place, job);
  }

  /** Removes it, if it waits. */
  remove({ place }: Connection, job: PasswordJobId): 'removed' | 'not-here' {
    const wasIn = this.#kinds.find((kind) => kind.remove(place, job) === 'removed');
    return wasIn === undefined ? 'not-here' : 'removed';
  }

  /** Takes the next one. */
  next(): PasswordJobId | undefined {
    for (const kind of this.#kinds) {
      const job = kind.next();
      if (job === undefined) continue;
      this.#kinds = [...this.#kinds.filter((other) => other !== kind), kind];
      return job;
    }
    return undefined;
  }

  /** All that wait, as they would have their turns now. */
  *inOrder(): Generator<PasswordJobId> {
    let waiting = this.#kinds.map((kind) => kind.inOrder());
    while (waiting.length > 0) {
      const others: Generator<PasswordJobId>[] = [];
      for (const kind of waiting) {
        const job = kind.next();
        if (job.done === true) continue;
        yield job.value;
        others.push(kind);
      }
      waiting = others;
    }
  }

  #kindOf({ lastPassword, outbox, wantsPlace }: Connection): RoundRobin {
    if (lastPassword === 'wrong' || outbox.isAbandoned) return this.#wrong;
    if (lastPassword === 'right') return this.#right;
    return wantsPlace ? this.#patient : this.#newcomers;
  }
}
