import type { Effect, HardState } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import type { LogIndex, WriteSeq } from '../core/ids.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import type { LogBatch } from '../storage/stores.ts';

export type Persist = Extract<Effect, { kind: 'persist' }>;

/**
 * Merges the Raft core's `persist` effects of one turn (one pass over the queued inputs) into one batch,
 * which takes one write and one sync.
 *
 * An effect may have four parts: a new term and vote (`hardState`), an order to discard the whole log
 * (`reset`), an order to remove the entries from an index on (`truncateFrom`), and `entries` to append. Each
 * effect has a write sequence number (`ticket`). The batch has the last one, which confirms all earlier ones
 * too.
 */
export class PersistBatcher {
  #writeSeq: WriteSeq | null = null;
  #hardState: HardState | null = null;
  #reset: LogPosition | null = null;
  #truncateFrom: LogIndex | null = null;
  #entries: Entry[] = [];

  add(effect: Persist): void {
    this.#writeSeq = effect.ticket;
    if (effect.hardState !== null) this.#hardState = effect.hardState;
    if (effect.reset !== null) this.#resetTo(effect.reset);
    if (effect.truncateFrom !== null) this.#truncate(effect.truncateFrom);
    for (const entry of effect.entries) this.#entries.push(entry);
  }

  /** Returns the batch and starts a new one. Returns null if there is nothing to persist. */
  take(): { readonly batch: LogBatch; readonly ticket: WriteSeq } | null {
    if (this.#writeSeq === null) return null;

    const batch = {
      hardState: this.#hardState,
      reset: this.#reset,
      truncateFrom: this.#truncateFrom,
      entries: this.#entries,
    };
    const seq = this.#writeSeq;

    this.#writeSeq = null;
    this.#hardState = null;
    this.#reset = null;
    this.#truncateFrom = null;
    this.#entries = [];
    return { batch, ticket: seq };
  }

  /** Resets the log to continue after this position. That discards all collected and stored entries. */
  #resetTo(reset: LogPosition): void {
    this.#reset = reset;
    this.#truncateFrom = null;
    this.#entries = [];
  }

  /** Removes the entries from this index on, whether they were collected here or are already stored. */
  #truncate(from: LogIndex): void {
    const first = this.#entries[0];
    const isWithinCollected = first !== undefined && first.index < from;

    // After a reset, or if the cut lies within the collected entries, the store has nothing to truncate.
    if (this.#reset !== null || isWithinCollected) {
      this.#entries = this.#entries.filter((entry) => entry.index < from);
      return;
    }

    // All collected entries are truncated. Any earlier ones are already in the store, which must truncate
    // them. Of several cuts in one turn, the lowest counts.
    this.#entries = [];
    if (this.#truncateFrom === null || from < this.#truncateFrom) this.#truncateFrom = from;
  }
}
