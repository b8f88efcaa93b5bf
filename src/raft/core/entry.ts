import type { LogIndex, Term } from './ids.ts';

/**
 * What an entry is for.
 * - `noop`: the first entry of a leader's term (§8).
 * - `commands`: a batch of numbered commands from one node.
 * - `incarnation`: records that a node's process has started or ended.
 * - `members`: the cluster's membership (dissertation §4). Every log starts with such an entry. It is the
 *   only kind whose payload the core reads.
 * - `version`: from here on, the cluster uses a later version of the data format or of the state machine.
 */
export type EntryKind = 'noop' | 'commands' | 'incarnation' | 'members' | 'version';

/**
 * An immutable log entry. In a running node, old command entries have an empty `payload` and `bytes`, because
 * their content is only on disk (`isOnlyOnDisk`).
 */
export interface Entry {
  /** The term of the leader that appended it. */
  readonly term: Term;
  /** Its position in the log. */
  readonly index: LogIndex;
  /** What it is for. */
  readonly kind: EntryKind;
  /**
   * The leader's clock when it appended the entry, in milliseconds, adjusted so that it never decreases along
   * the log.
   */
  readonly clusterTimeMs: number;
  /** A view into `bytes`. */
  readonly payload: Uint8Array;
  /**
   * The encoded entry, including its checksum. The same bytes are written to every disk and sent to every
   * peer.
   */
  readonly bytes: Uint8Array;
  /** The length of `bytes` before they were released from memory. */
  readonly storedBytes?: number;
}

const NO_BYTES = new Uint8Array(0);

/** Returns a copy of the entry without its content. */
export const withoutContent = (entry: Entry): Entry => ({
  term: entry.term,
  index: entry.index,
  kind: entry.kind,
  clusterTimeMs: entry.clusterTimeMs,
  payload: NO_BYTES,
  bytes: NO_BYTES,
  storedBytes: sizeOf(entry),
});

/** Returns the entry's encoded size, whether or not it is in memory. */
export const sizeOf = ({ bytes, storedBytes = 0 }: Entry): number =>
  bytes.byteLength === 0 ? storedBytes : bytes.byteLength;

/** Whether the entry's bytes were released from memory, and are only on disk. */
export const isOnlyOnDisk = ({ bytes }: Entry): boolean => bytes.byteLength === 0;

/** What becomes an entry when a leader appends it. */
export interface Proposal {
  /** What the entry is for. */
  readonly kind: EntryKind;
  /** Must not decrease from one proposal to the next. */
  readonly clusterTimeMs: number;
  /** Opaque to the core, unless the kind is `members`. */
  readonly payload: Uint8Array;
}

/** Encodes a proposal as an entry. Must be pure. It is injected so that the core needs no codec. */
export type SealEntry = (term: Term, index: LogIndex, proposal: Proposal) => Entry;
