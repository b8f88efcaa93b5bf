import type { Effect, HardState } from './effect.ts';
import type { Entry } from './entry.ts';
import { logIndex, NO_INDEX, writeSeq, type LogIndex, type WriteSeq } from './ids.ts';
import { invariantViolated } from './errors.ts';
import type { LogPosition } from './snapshot-meta.ts';

type Persist = Extract<Effect, { kind: 'persist' }>;

/** A write that was requested and is not yet confirmed. `ticket` is its sequence number. */
interface PendingWrite {
  readonly ticket: WriteSeq;
  readonly issuedAtTick: number;
  /** The index up to which this write makes the log durable. A later truncation lowers it. */
  upTo: LogIndex;
}

/** The changes that the current step has collected ("staged"). They go to the disk as one write. */
interface Staged {
  readonly write: PendingWrite;
  hardState: HardState | null;
  reset: LogPosition | null;
  truncateFrom: LogIndex | null;
  readonly entries: Entry[];
}

/** Precedes the first write, so it always counts as confirmed. */
const NO_WRITE = writeSeq(0);

/**
 * Tracks which writes the Raft core has requested, and which the disk has confirmed. During a step, the
 * `stage…` methods collect changes of the term and vote (`HardState`) and of the log. `takeStaged` turns them
 * into one write, and `confirm` later records that it is durable.
 *
 * Each write has an increasing sequence number, which effects and `toJSON` call `ticket`. Confirmations are
 * matched by that number, never by index or term, so that an old confirmation cannot count for entries that
 * were overwritten later.
 *
 * For example, write 7 appends entries 10 to 12. Before the disk confirms it, a new leader replaces entries
 * 11 and 12 in write 8. Confirming write 7 then makes the log durable only up to entry 10.
 */
export class Durability {
  #lastIssued = NO_WRITE;
  #lastConfirmed = NO_WRITE;
  #pending: PendingWrite[] = [];
  #staged: Staged | null = null;
  #durableIndex: LogIndex;
  #hardState: HardState;
  /**
   * The write that first stored the current term, and the write that stored the latest term or vote. They
   * differ if the node entered the term in one step, and voted in a later one.
   */
  #termWriteSeq = NO_WRITE;
  #voteWriteSeq = NO_WRITE;
  #ticks = 0;

  constructor(hardState: HardState, lastIndex: LogIndex) {
    this.#hardState = hardState;
    this.#durableIndex = lastIndex;
  }

  /**
   * Returns the state as it is saved for replaying a run, so the keys must not change. Omits `#staged`, which
   * is always null between steps.
   */
  toJSON() {
    return {
      issued: this.#lastIssued,
      confirmed: this.#lastConfirmed,
      open: this.#pending,
      durableIndex: this.#durableIndex,
      hardState: this.#hardState,
      termTicket: this.#termWriteSeq,
      voteTicket: this.#voteWriteSeq,
      ticks: this.#ticks,
    };
  }

  /** Restores the state that `toJSON` returned. */
  recall(copy: ReturnType<Durability['toJSON']>): void {
    this.#lastIssued = copy.issued;
    this.#lastConfirmed = copy.confirmed;
    this.#pending = copy.open;
    this.#durableIndex = copy.durableIndex;
    this.#hardState = copy.hardState;
    this.#termWriteSeq = copy.termTicket;
    this.#voteWriteSeq = copy.voteTicket;
    this.#ticks = copy.ticks;
  }

  /** Every entry up to here is on this disk. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** The sequence number of the write that makes the current term durable. */
  get termTicket(): WriteSeq {
    return this.#termWriteSeq;
  }

  /**
   * The sequence number of the write that makes the current term and vote durable, along with all earlier
   * writes.
   */
  get voteTicket(): WriteSeq {
    return this.#voteWriteSeq;
  }

  /** The age in ticks of the oldest unconfirmed write, or 0 if there is none. */
  get oldestWaitTicks(): number {
    const [oldest] = this.#pending;
    return oldest === undefined ? 0 : this.#ticks - oldest.issuedAtTick;
  }

  tick(): void {
    this.#ticks += 1;
  }

  isConfirmed(seq: WriteSeq): boolean {
    return seq <= this.#lastConfirmed;
  }

  /** Returns the sequence number of the write that makes this entry durable. */
  ticketFor(index: LogIndex): WriteSeq {
    if (index <= this.#durableIndex) return NO_WRITE;
    const write = this.#pending.find((write) => write.upTo >= index);
    return write?.ticket ?? invariantViolated(`the disk was never asked for entry ${index}`);
  }

  /** Stages a new term or vote. `termTicket` moves to this write only if the term is new. */
  stageHardState(hardState: HardState): void {
    const staged = this.#stage();
    if (hardState.term > this.#hardState.term) this.#termWriteSeq = staged.write.ticket;
    this.#voteWriteSeq = staged.write.ticket;

    this.#hardState = hardState;
    staged.hardState = hardState;
  }

  /**
   * Stages a truncation. Entries from `from` on stop counting as durable immediately, though the disk still
   * holds them.
   */
  stageTruncation(from: LogIndex): void {
    const staged = this.#stage();
    if (staged.entries.length > 0) invariantViolated('one step appended entries and then cut the log');

    staged.truncateFrom = from;
    this.#capDurableAt(logIndex(from - 1));
  }

  /**
   * Stages a reset of the log (Figure 13, step 7). No entry counts as durable until this write is confirmed.
   * Then the log is durable up to `base`.
   */
  stageReset(base: LogPosition): void {
    const staged = this.#stage();
    if (staged.entries.length > 0 || staged.truncateFrom !== null)
      invariantViolated('one step changed the log and then reset it');

    staged.reset = base;
    this.#capDurableAt(NO_INDEX);
    staged.write.upTo = base.index;
  }

  stageEntries(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;

    const staged = this.#stage();
    for (const entry of entries) staged.entries.push(entry);
    staged.write.upTo = last.index;
  }

  /** Returns this step's writes as one `persist` effect, or null if there are none. */
  takeStaged(): Persist | null {
    const staged = this.#staged;
    if (staged === null) return null;

    this.#staged = null;
    const { write, hardState, reset, truncateFrom, entries } = staged;
    return { kind: 'persist', ticket: write.ticket, hardState, reset, truncateFrom, entries };
  }

  /**
   * Records that the disk has confirmed all writes up to this sequence number. A late or repeated
   * confirmation changes nothing.
   */
  confirm(seq: WriteSeq): void {
    if (seq > this.#lastIssued)
      invariantViolated(`the disk confirmed ticket ${seq}, but only ${this.#lastIssued} were issued`);
    if (seq <= this.#lastConfirmed) return;
    this.#lastConfirmed = seq;

    // Writes are confirmed in order, so the newest confirmed one says how far the log is durable.
    const firstUnconfirmed = this.#pending.findIndex((write) => write.ticket > seq);
    const confirmedCount = firstUnconfirmed === -1 ? this.#pending.length : firstUnconfirmed;
    const last = this.#pending.splice(0, confirmedCount).at(-1);
    if (last !== undefined && last.upTo > this.#durableIndex) this.#durableIndex = last.upTo;
  }

  /** Returns this step's staged write, and starts one with the next sequence number if there is none. */
  #stage(): Staged {
    if (this.#staged !== null) return this.#staged;

    // The write starts out empty, so it makes the log durable only as far as the write before it does.
    this.#lastIssued = writeSeq(this.#lastIssued + 1);
    const upTo = this.#pending.at(-1)?.upTo ?? this.#durableIndex;
    const write = { ticket: this.#lastIssued, issuedAtTick: this.#ticks, upTo };
    this.#pending.push(write);

    this.#staged = { write, hardState: null, reset: null, truncateFrom: null, entries: [] };
    return this.#staged;
  }

  /** Caps the durable index, and the `upTo` of every unconfirmed write, at `maxIndex`. */
  #capDurableAt(maxIndex: LogIndex): void {
    if (this.#durableIndex > maxIndex) this.#durableIndex = maxIndex;
    for (const write of this.#pending) if (write.upTo > maxIndex) write.upTo = maxIndex;
  }
}
