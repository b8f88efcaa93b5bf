/*
 * Checks the promises of `OrderedLog` about commands and reads. Each accepted command gets one outcome, in
 * the order of submission, and each read gets one answer in time. The queue of commands stays within its
 * limits.
 */

import type {
  CommittedCommand,
  LogListener,
  OrderedLog,
  ReadId,
  SubmissionId,
  SubmitAnswer,
} from '../../../../src/base/ordered-log.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import { serialOf } from '../../clients/direct-load.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

const ONE_OUTCOME = 'Each Command Has One Outcome, In Order';
const ONE_ANSWER = 'Each Read Has One Answer, In Time';
const BOUNDED = 'The Queue Of Commands Is Bounded';
/**
 * A read may wait this long for its index, which is generous, and then `silenceTicks` until that is applied.
 */
const READ_INDEX_TIMEOUTS = 6;

type OutcomeListener<Result> = Pick<
  LogListener<Result>,
  'applied' | 'voided' | 'lost' | 'readSafe' | 'readFailed'
>;

export class Submissions implements DriverCheck {
  /** How many commands have had their outcome. */
  settledCount = 0;
  readonly #watched: Watched;
  /** Copies of the commands without an outcome, oldest first. */
  readonly #pending = new Map<SubmissionId, Uint8Array>();
  #pendingBytes = 0;
  #largestBytes = 0;
  /** The unanswered reads, oldest first, with the tick at which the core got each. */
  readonly #reads = new Map<ReadId, number>();
  /** The command that the state machine applied last. Its bytes are valid until it applies the next. */
  #lastApplied: CommittedCommand | null = null;
  #hasInstalledInThisTurn = false;
  /**
   * Whether this turn has reported voided or lost commands. The driver takes those from its queue all at
   * once, so new ones fit before the last is reported.
   */
  #isReportingInBulk = false;

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  wrapLog(log: OrderedLog): OrderedLog {
    return {
      leader: () => log.leader(),
      submit: (command) => {
        const answer = log.submit(command);
        this.#onSubmitted(command, answer);
        return answer;
      },
      withdraw: (id) => {
        const answer = log.withdraw(id);
        if (answer === 'withdrawn') this.#onNotDone(this.#remove(id), 'withdrawn');
        return answer;
      },
      read: () => {
        const id = log.read();
        this.#reads.set(id, Infinity);
        return id;
      },
    };
  }

  wrapListener<Result>(listener: OutcomeListener<Result>): OutcomeListener<Result> {
    return {
      applied: (id, index, result) => {
        this.#assertJustApplied(this.#removeOldest(id), index);
        listener.applied(id, index, result);
      },
      voided: (id) => {
        this.#isReportingInBulk = true;
        this.#onNotDone(this.#removeOldest(id), 'voided');
        listener.voided(id);
      },
      lost: (id) => {
        this.#isReportingInBulk = true;
        this.#removeOldest(id);
        if (!this.#hasInstalledInThisTurn)
          this.#watched.fail(ONE_OUTCOME, `reports command ${id} as lost, but has installed no snapshot`);
        this.#watched.counts.lostCommands += 1;
        listener.lost(id);
      },
      readSafe: (id) => {
        this.#onReadAnswered(id);
        listener.readSafe(id);
      },
      readFailed: (id, reason) => {
        this.#onReadAnswered(id);
        listener.readFailed(id, reason);
      },
    };
  }

  /** The state machine has applied a command of any node. */
  onCommandApplied(command: CommittedCommand): void {
    this.#lastApplied = command;
    const serial = serialOf(command);
    if (serial !== null) this.#recordFate(serial, `applied in entry ${command.index}`);
  }

  onEvent({ kind }: RaftEvent): void {
    if (kind === 'snapshot-installed') this.#hasInstalledInThisTurn = true;
  }

  onInput(input: Input): void {
    if (input.kind === 'read') this.#reads.set(input.id, this.#watched.ticks);
  }

  afterTurn(): void {
    this.#hasInstalledInThisTurn = false;
    this.#isReportingInBulk = false;

    // Bytes that stay counted shrink the queue for good, long before it stalls.
    const { bytes } = this.#watched.process.node.commandsMeter;
    if (!this.hasPending && bytes !== 0)
      this.#watched.fail(BOUNDED, `counts ${bytes} bytes in its empty queue`);

    const { ticks, settings } = this.#watched;
    const [askedAtTick = ticks] = this.#reads.values();
    if (ticks - askedAtTick > READ_INDEX_TIMEOUTS * settings.electionTicks + settings.silenceTicks)
      this.#watched.fail(ONE_ANSWER, `has not answered a read for ${ticks - askedAtTick} ticks`);
  }

  unfinished(): string | null {
    if (this.hasPending) return `${this.#pending.size} commands without an outcome`;
    return this.#reads.size > 0 ? `${this.#reads.size} unanswered reads` : null;
  }

  #onSubmitted(command: Uint8Array, answer: SubmitAnswer): void {
    const watched = this.#watched;
    if (answer.kind === 'refused') {
      if (answer.reason !== 'full') return;
      watched.counts.fullQueues += 1;
      if (!this.hasPending) watched.fail(BOUNDED, 'calls its empty queue full');
      return;
    }

    this.#pending.set(answer.id, new Uint8Array(command));
    this.#pendingBytes += command.length;
    this.#largestBytes = Math.max(this.#largestBytes, command.length);

    // The limit of bytes applies to the waiting commands and to the window. One command may exceed each.
    const { waitingCommands, windowCommands, waitingBytes } = watched.settings.submitter;
    const hasTooMany = this.#pending.size > waitingCommands + windowCommands;
    const isTooLarge = this.#pendingBytes > 2 * (waitingBytes + this.#largestBytes);
    if ((hasTooMany || isTooLarge) && !this.#isReportingInBulk)
      watched.fail(BOUNDED, `holds ${this.#pending.size} commands of ${this.#pendingBytes} bytes`);
  }

  #removeOldest(id: SubmissionId): Uint8Array {
    const [oldest] = this.#pending.keys();
    if (oldest !== id)
      this.#watched.fail(
        ONE_OUTCOME,
        `reports command ${id}, but the oldest without an outcome is ${oldest}`,
      );
    return this.#remove(id);
  }

  #remove(id: SubmissionId): Uint8Array {
    const command = this.#pending.get(id);
    if (command === undefined) return this.#watched.fail(ONE_OUTCOME, `reports command ${id} twice`);

    this.#pending.delete(id);
    this.#pendingBytes -= command.length;
    this.settledCount += 1;
    return command;
  }

  #assertJustApplied(submitted: Uint8Array, index: number): void {
    const last = this.#lastApplied;
    const isSame =
      last?.index === index && Buffer.compare(submitted, last.bytes.subarray(last.start, last.end)) === 0;
    if (!isSame) this.#watched.fail(ONE_OUTCOME, `reports a command as applied that entry ${index} lacks`);
  }

  #onNotDone(command: Uint8Array, how: 'withdrawn' | 'voided'): void {
    this.#watched.counts[`${how}Commands`] += 1;
    const serial = serialOf({ bytes: command, start: 0 });
    if (serial !== null) this.#recordFate(serial, how);
  }

  /** All nodes must agree on what became of a direct command. The chat's commands may repeat their bytes. */
  #recordFate(serial: number, fate: string): void {
    const fates = this.#watched.world.checker.directCommandFates;
    const known = fates.get(serial) ?? fate;
    fates.set(serial, fate);
    if (known !== fate)
      this.#watched.fail(ONE_OUTCOME, `has the direct command ${serial} ${fate}, but it was ${known}`);
  }

  #onReadAnswered(id: ReadId): void {
    if (!this.#reads.delete(id)) this.#watched.fail(ONE_ANSWER, `answers read ${id} twice`);
  }
}
