import type { ReadId } from '../../base/ordered-log.ts';
import { invariantViolated } from './errors.ts';
import type { LogIndex, NodeId } from './ids.ts';

/**
 * Who requested a ReadIndex from the leader: its own driver, or a follower with that follower's request ID.
 */
export type Reader =
  | { readonly kind: 'local'; readonly id: ReadId }
  | { readonly kind: 'remote'; readonly peer: NodeId; readonly id: number };

export interface PendingRead {
  readonly reader: Reader;
  /** The index that the reader must have applied before it reads. */
  readonly readIndex: LogIndex;
  /** Served once a majority has confirmed this round, or a later one. */
  readonly seq: number;
}

/** Further reads are refused, so that memory stays bounded while no round is confirmed. */
const MAX_PENDING_READS = 10_000;

/**
 * The read rounds of one leader's term (dissertation §6.4). A round is a heartbeat broadcast that confirms
 * leadership, and `seq` is its number. Numbers are never reused, so a response to an earlier round cannot
 * confirm a later read. At most one round is in progress, and reads that arrive meanwhile share the next.
 */
export class ReadRounds {
  #newestSeq = 0;
  #confirmedSeq = 0;
  #pending: PendingRead[] = [];

  /** Restores the state that `toJSON` returned. */
  static from(copy: object): ReadRounds {
    const rounds = new ReadRounds();
    const { newestSeq, confirmedSeq, pending } = copy as ReturnType<ReadRounds['toJSON']>;
    rounds.#newestSeq = newestSeq;
    rounds.#confirmedSeq = confirmedSeq;
    rounds.#pending = pending;
    return rounds;
  }

  toJSON() {
    return { newestSeq: this.#newestSeq, confirmedSeq: this.#confirmedSeq, pending: this.#pending };
  }

  /** The number of the newest round, which every heartbeat carries. 0 before the first. */
  get newestSeq(): number {
    return this.#newestSeq;
  }

  get isFull(): boolean {
    return this.#pending.length >= MAX_PENDING_READS;
  }

  /** Whether a round has begun and is not confirmed yet. */
  get isUnderWay(): boolean {
    return this.#newestSeq > this.#confirmedSeq;
  }

  /** Whether reads are waiting for a new round, because they arrived after the newest one began. */
  get wantsNext(): boolean {
    return (this.#pending.at(-1)?.seq ?? 0) > this.#newestSeq;
  }

  /**
   * Queues a read for the next round. A round that began before the read arrived cannot prove that this node
   * still led at that moment.
   */
  add(reader: Reader, readIndex: LogIndex): void {
    this.#pending.push({ reader, readIndex, seq: this.#newestSeq + 1 });
  }

  begin(): void {
    this.#newestSeq += 1;
  }

  /** Records that a majority confirmed this round. Removes and returns the reads that may now be served. */
  confirm(seq: number): readonly PendingRead[] {
    if (seq > this.#newestSeq)
      invariantViolated(`read round ${seq} was confirmed, but the newest is ${this.#newestSeq}`);
    if (seq <= this.#confirmedSeq) return [];

    this.#confirmedSeq = seq;
    const firstUnconfirmed = this.#pending.findIndex((read) => read.seq > seq);
    return this.#pending.splice(0, firstUnconfirmed === -1 ? this.#pending.length : firstUnconfirmed);
  }

  /** Removes and returns all pending reads. Called when the leader steps down. */
  abandon(): readonly PendingRead[] {
    return this.#pending.splice(0);
  }
}
