import type { LogIndex, Term } from './ids.ts';

/**
 * What an entry is for.
 * - `noop`: the first entry of a leader's term (§8).
 * - `commands`: a batch of numbered commands of one node.
 * - `incarnation`: a node's process begins, or is ended.
 * - `members`: who the members are (dissertation §4). The first entry of every log is one. The core reads these, and no others.
 * - `version`: from here on the cluster writes, or behaves, by a later version of the program.
 */
export type EntryKind = 'noop' | 'commands' | 'incarnation' | 'members' | 'version';

/**
 * One entry of the log. Immutable. In the log of a running node, `payload` and `bytes` of old commands are empty: they have left memory, and are on the disk
 * (`isStored`).
 */
export interface Entry {
  /** The term of the leader that took it. */
  readonly term: Term;
  /** Its position in the log. */
  readonly index: LogIndex;
  /** What it is for. */
  readonly kind: EntryKind;
  /** Cluster time at which the leader took it, in milliseconds. Never falls from one entry to the next. */
  readonly clusterTimeMs: number;
  /** A view into `bytes`. */
  readonly payload: Uint8Array;
  /** The one encoding: what is written to every disk and sent to every peer, checksum included. */
  readonly bytes: Uint8Array;
  /** How many bytes these were, if they have left memory. */
  readonly storedBytes?: number;
}

const NO_BYTES = new Uint8Array(0);

/** The entry without what takes up memory. */
export const stored = (entry: Entry): Entry => ({
  term: entry.term,
  index: entry.index,
  kind: entry.kind,
  clusterTimeMs: entry.clusterTimeMs,
  payload: NO_BYTES,
  bytes: NO_BYTES,
  storedBytes: sizeOf(entry),
});

/** The bytes of an entry, in memory or not. */
export const sizeOf = ({ bytes, storedBytes = 0 }: Entry): number =>
  bytes.byteLength === 0 ? storedBytes : bytes.byteLength;

/** Whether the entry's bytes have left memory. */
export const isStored = ({ bytes }: Entry): boolean => bytes.byteLength === 0;

/** What becomes an entry when a leader appends it. */
export interface Proposal {
  /** What the entry is for. */
  readonly kind: EntryKind;
  /** Must not fall from one proposal to the next. */
  readonly clusterTimeMs: number;
  /** Means nothing to the core, unless the kind is `members`. */
  readonly payload: Uint8Array;
}

/** Makes an entry of a proposal: encodes it, once. Pure; given to the core so that it needs no codec. */
export type SealEntry = (term: Term, index: LogIndex, proposal: Proposal) => Entry;
