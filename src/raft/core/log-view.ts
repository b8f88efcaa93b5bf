import type { Entry } from './entry.ts';
import type { LogIndex, Term } from './ids.ts';

/**
 * The read-only view of the Raft core's log. Entries that a snapshot covers may have been dropped from its
 * front.
 */
export interface LogView {
  /** The last index before the first entry: 0, or the last one that was dropped. */
  readonly baseIndex: LogIndex;
  readonly baseTerm: Term;
  /** baseIndex + 1: index of the first entry, if there is one. */
  readonly firstIndex: LogIndex;
  /** Index of the last entry; baseIndex if there is none. */
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** The leader's clock when it appended the last entry, in milliseconds. 0 before the first. */
  readonly lastClusterTimeMs: number;
  /** Returns the term of the entry or base at this index, or undefined if it is unknown. */
  termAt(index: LogIndex): Term | undefined;
  /**
   * Throws if the entry does not exist or was dropped. The bytes of old commands are only on disk, see
   * `isOnlyOnDisk`.
   */
  entryAt(index: LogIndex): Entry;
  /**
   * Returns the total size of the entries in (after, upTo], whether or not they are in memory. Dropped
   * entries count as 0.
   */
  bytesBetween(after: LogIndex, upTo: LogIndex): number;
  /** Returns the entries from `from` to `to` inclusive, as many as fit in `maxBytes`, but at least one. */
  slice(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[];
}
