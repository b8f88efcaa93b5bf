import type { LogIndex, Term } from './ids.ts';

/** A position in the log. */
export interface LogPosition {
  readonly index: LogIndex;
  readonly term: Term;
}

/** The metadata of a snapshot (§7, Figure 12). The snapshot replaces all entries up to `index`. */
export interface SnapshotMeta {
  /** lastIncludedIndex */
  readonly index: LogIndex;
  /** lastIncludedTerm */
  readonly term: Term;
  /** The leader's timestamp of the entry at `index`, in milliseconds. */
  readonly clusterTimeMs: number;
  /**
   * Payload of the last `members` entry up to `index`: the membership as of the snapshot (dissertation §5.1).
   */
  readonly members: Uint8Array;
}
