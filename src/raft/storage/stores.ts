/*
 * The interfaces through which Raft stores its log and its snapshots on disk, followed by the errors that
 * opening them can throw. The log is a series of files, called *segments*. The next one is always
 * *preallocated* (filled with zeros) in advance, so that a full disk is noticed before the log needs the
 * space. A snapshot is one file, made of *pieces* of the state machine's state.
 */

import type { Entry } from '../core/entry.ts';
import type { HardState } from '../core/effect.ts';
import type { LogIndex } from '../core/ids.ts';
import type { LogPosition, SnapshotMeta } from '../core/snapshot-meta.ts';
import type { Disk, DiskDone, DiskError, Lack } from '../../disk/disk.ts';
import type { EntriesRead, EntryId } from './log-reader.ts';
import type { Mark } from './segments.ts';

/** A set of log changes that is made durable atomically, with one write and one sync. */
export interface LogBatch {
  readonly hardState: HardState | null;
  /**
   * Drops every entry, and continues the log after this position, which a durable snapshot covers. Applied
   * before `truncateFrom` and `entries`.
   */
  readonly reset: LogPosition | null;
  readonly truncateFrom: LogIndex | null;
  readonly entries: readonly Entry[];
}

/** The log as read from disk at startup. */
export interface RecoveredLog {
  readonly hardState: HardState;
  /** The position before the first of `entries`. Index 0 and term 0 if the log starts at its first entry. */
  readonly base: LogPosition;
  readonly entries: readonly Entry[];
  /** The file, offset and size of an incomplete last write that was discarded, for logging. */
  readonly tornTail: { readonly file: string; readonly offset: number; readonly bytes: number } | null;
}

/**
 * Alarms about writes that fail temporarily. `no-space` means a full disk, `no-files` too many open files,
 * and `no-folder` a missing folder. A suffix says which write failed, and each has its own all-clear:
 * - No suffix: the log's next segment cannot be preallocated. The space kept for votes remains. It ends with
 *   `room-again`.
 * - `-for-note`: the "note", which is the folder's identity.json, cannot be written. Nothing that depends on
 *   it is acknowledged. It ends with `noted-again`, once that file has been written.
 * - `-for-snapshot`: a snapshot cannot be written, and the next one tries again. It ends with
 *   `snapshot-written-again`.
 */
export type LogStoreAlarm =
  | `no-${Exclude<Lack, 'nothing'>}${'' | '-for-note' | '-for-snapshot'}`
  | 'room-again'
  | 'noted-again'
  | 'snapshot-written-again';

/** The open log on disk. */
export interface LogStore {
  /**
   * Appends a batch. Batches that arrive during a sync wait, and then share the next write and sync, in
   * order. `done` is called once this batch and all earlier ones are durable. If no new segment can be
   * preallocated, batches wait (`onAlarm('no-space')`) until one can. After a failed write or sync,
   * `onFailure` is called once, `done` is never called again, and the node must stop.
   */
  append(batch: LogBatch, done: () => void): void;
}

/** A log store whose space is bounded. */
export interface DiskLogStore extends LogStore {
  /**
   * Deletes the segments that hold only entries up to and including `index`. A durable snapshot must cover
   * those.
   */
  dropUpTo(index: LogIndex): void;
  /**
   * Continues the log in a new segment, so that `dropUpTo` can remove all that was written so far. Calls back
   * with the last index in the ended segments. Does nothing, and does not call back, if no segment is
   * preallocated.
   */
  endSegment?(done: (lastIndex: number) => void): void;
  /**
   * The bytes of new commands that may be appended now. It is 0 while the next segment cannot be
   * preallocated. It excludes the space kept for votes, no-ops, memberships and resets, which may always be
   * appended. A larger append may wait for space, and so may all later ones.
   */
  readonly roomBytes: number;
  /**
   * The bytes of commands from earlier terms that may be appended now. It equals `roomBytes`, except while
   * the next segment cannot be preallocated. Then it is what the log still has in reserve: the rest of the
   * last segment.
   *
   * For example, the disk is full, and the last segment has 6 MiB left, of which 1 MiB is kept for votes.
   * `roomBytes` is 0, so the node refuses new commands, and `reserveBytes` is 5 MiB. Now a new leader is
   * elected, and this follower lacks 2 MiB of older commands. They precede the leader's no-op, so the
   * follower cannot accept the no-op without them, and no read is served until that is committed (§8). So
   * these commands may use the reserve, which leaves 3 MiB.
   */
  readonly reserveBytes: number;
  /**
   * The resource whose shortage blocks the log's last preallocation or write, such as disk space. It is
   * `nothing` if the disk is merely slow.
   */
  readonly lacks: Lack;
  /**
   * Writes a *mark*, which records how far the log is durable, unless a batch is being written. If data
   * before the mark is missing later, the disk has lost it. It is cheap, because it has no sync of its own
   * and nothing waits for it. Call it periodically, after all other work.
   */
  markEnd(): void;
  /**
   * Reads back consecutive durable entries. On failure, `done` gets null and whether the failure is
   * temporary. If a store lacks this method, all entries stay in memory.
   */
  readEntries?(wanted: readonly EntryId[], done: EntriesRead): void;
  /**
   * Retries a preallocation or write that lacked a resource, and otherwise does nothing. Call it
   * periodically.
   */
  retryReserve(): void;
}

/** Options for opening a log on disk. */
export interface LogOptions {
  readonly disk: Disk;
  /** Identity of the data folder, 32 hex digits. */
  readonly folderId: string;
  /** The folder's earlier IDs. Segments written under them are still accepted. */
  readonly pastFolderIds: readonly string[];
  /** Where the newest snapshot ends, if there is one. */
  readonly snapshot: LogPosition | null;
  /** Bytes of a segment file; a batch that is larger gets a segment of its own size. More than 4096. */
  readonly segmentBytes: number;
  /** Generates random bytes for segment IDs. */
  readonly randomBytes: (count: number) => Uint8Array;
  readonly onAlarm: (alarm: LogStoreAlarm) => void;
  /** A write or sync failed. Called once; nothing is acknowledged after it, and the node must stop. */
  readonly onFailure: (error: DiskError) => void;
}

/** A complete, verified and durable snapshot in the folder. */
export interface StoredSnapshot {
  readonly meta: SnapshotMeta;
  /** The size of its file, which a leader sends unchanged. */
  readonly bytes: number;
  /**
   * CRC-32 of the file except its last 4 bytes, which store this value. With index and term, it identifies
   * the snapshot.
   */
  readonly checksum: number;
}

/** Identifies the leader's snapshot file that a chunk belongs to. */
export interface SnapshotFileId {
  readonly index: number;
  readonly term: number;
  readonly bytes: number;
  readonly checksum: number;
}

/**
 * Writes a snapshot to a temporary file. Each call must wait for the previous call's `done`. An error
 * abandons the snapshot. A `no-space` error also raises an alarm, and a later snapshot may succeed. No
 * callback runs after `abandon`.
 */
export interface SnapshotWriter {
  /**
   * Appends pieces of at most 64 KiB each, which a reader gets back unchanged. Copies each piece before it
   * requests the next. Throws `RangeError` for a larger piece. Each call must wait for the previous call's
   * `done`.
   */
  add(pieces: Iterable<Uint8Array>, done: DiskDone): void;
  /**
   * Makes the snapshot durable under its final name, as the newest. The previous one is deleted only after
   * that.
   */
  finish(done: (error: DiskFailure, stored: StoredSnapshot | null) => void): void;
  abandon(): void;
}

/**
 * Writes a leader's snapshot file byte for byte to a temporary file. It survives a lost connection but not a
 * restart. Errors are as in `SnapshotWriter`.
 */
export interface SnapshotReceiver {
  readonly file: SnapshotFileId;
  /** The number of bytes written so far, which is the offset to continue from. */
  readonly received: number;
  /** Appends the bytes that follow `received`. Each call must wait for the previous call's `done`. */
  add(bytes: Uint8Array, done: DiskDone): void;
  /**
   * Verifies the complete file, and makes it durable under its final name. `null` without an error means that
   * it is not the announced file, and was dropped.
   */
  finish(done: (error: DiskFailure, stored: StoredSnapshot | null) => void): void;
  abandon(): void;
}

/** Receives an error or pieces. Both are null after the last piece. */
export type PiecesDone = (error: DiskFailure, pieces: readonly Uint8Array[] | null) => void;

/** A disk error, or null on success. */
export type DiskFailure = Parameters<DiskDone>[0];

/** A folder's snapshots. It holds the newest, and at most one being written and one being received. */
export interface SnapshotStore {
  readonly newest: StoredSnapshot | null;
  /** Starts writing this node's own snapshot. Abandons any earlier unfinished one. */
  write(meta: SnapshotMeta): SnapshotWriter;
  /** Whether there is disk space for a leader's snapshot of the announced size. Raises an alarm if not. */
  hasRoomFor?(file: SnapshotFileId): boolean;
  /** Starts receiving a leader's snapshot. Abandons any earlier unfinished one. */
  receive(file: SnapshotFileId): SnapshotReceiver;
  /**
   * Opens a snapshot's file for sending to a follower. A read error means that the file is missing,
   * unreadable or corrupt.
   */
  open(stored: StoredSnapshot): SnapshotFile;
  /** Reads the verified pieces of a stored snapshot in order, a few at a time. */
  read(stored: StoredSnapshot): SnapshotReader;
}

/**
 * A snapshot file that is open for sending. It is not deleted before `close`, even if a newer snapshot
 * replaces it.
 */
export interface SnapshotFile {
  readonly stored: StoredSnapshot;
  read(offset: number, bytes: number, done: (error: DiskFailure, bytes: Uint8Array | null) => void): void;
  close(): void;
}

export interface SnapshotReader {
  /**
   * Reads at least one more piece, or null after the last. Each call must wait for the previous call's
   * `done`. Pieces stay valid during the next call, and are overwritten by the one after it. So the next
   * pieces can be read while these are processed.
   */
  next(done: PiecesDone): void;
  close(): void;
}

/** The location of a problem in the log. The public API calls this type `LogPlace`. */
export interface LogLocation {
  /** Full path of the segment file. */
  readonly file: string;
  /** Bytes from its beginning. */
  readonly offset: number;
}

/** Further advice for the operator when, as far as the folder records, the other nodes cannot restore it. */
export const RECOVERY_ADVICE =
  'If the other nodes are running without this one, move this folder away and start with an empty one. The node then copies their data. ' +
  'If they are not, conclave recover starts a new cluster from the data in one folder.';

const UNCHANGED_ADVICE = `Nothing was changed. Keep the folder as it is and check the disk. ${RECOVERY_ADVICE}`;

/**
 * The log has damage that no crash can explain. A record, header or file is damaged or missing, but later
 * data is still there. Truncating the log here would lose data that this node promised to keep.
 */
export class LogDamagedError extends Error {
  override readonly name = 'LogDamagedError';
  readonly code = 'LOG_DAMAGED';
  readonly file: string;
  readonly offset: number;
  /** What is wrong, without what to do about it. */
  readonly summary: string;
  constructor(location: LogLocation, what: string, options?: ErrorOptions) {
    const summary = `The log is damaged in ${location.file} at byte ${location.offset}: ${what}.`;
    super(`${summary} ${UNCHANGED_ADVICE}`, options);
    this.summary = summary;
    this.file = location.file;
    this.offset = location.offset;
  }
}

/**
 * The log ends before its mark (the record of how far it was durable), so the disk has lost synced records. A
 * power cut cannot cause that. This node may have acknowledged those records, so it must not vote based on
 * the remaining log.
 */
export class LogSuspectError extends Error {
  override readonly name = 'LogSuspectError';
  readonly code = 'LOG_SUSPECT';
  readonly file: string;
  /** Where the log ends, in bytes from the beginning of the file. */
  readonly offset: number;
  /** The mark that shows how far the records were durable. */
  readonly mark: Mark;
  /** What is wrong, without what to do about it. */
  readonly summary: string;
  constructor(location: LogLocation, mark: Mark, what: string, options?: ErrorOptions) {
    const summary =
      `The log ends in ${location.file} at byte ${location.offset} (${what}), but records were durable up to byte ${mark.position} ` +
      `(entry ${mark.index} of term ${mark.term}): the disk has lost them.`;
    super(`${summary} ${UNCHANGED_ADVICE}`, options);
    this.summary = summary;
    this.file = location.file;
    this.offset = location.offset;
    this.mark = mark;
  }
}

/** A log segment, snapshot or identity file has a format version that this program cannot read. */
export class LogFormatError extends Error {
  override readonly name = 'LogFormatError';
  readonly code = 'LOG_FORMAT';
  readonly file: string;
  constructor(file: string, found: number, readable: number) {
    super(
      `${file} has format version ${found}; this program reads version ${readable}. ` +
        'Nothing was changed. Run the release that wrote it, or a later one.',
    );
    this.file = file;
  }
}

/** A log segment was copied here from another data folder. */
export class LogForeignError extends Error {
  override readonly name = 'LogForeignError';
  readonly code = 'LOG_FOREIGN';
  readonly file: string;
  readonly offset = 0;
  /** What is wrong, without what to do about it. */
  readonly summary: string;
  constructor(file: string, found: string, own: string) {
    const summary = `${file} belongs to the data folder with the identity ${found}; this one has ${own}.`;
    super(
      `${summary} Nothing was changed. Restore the matching files, or point dataDir at the right folder.`,
    );
    this.summary = summary;
    this.file = file;
  }
}

/**
 * The end of an error message about a folder whose owner is unknown. It names the alternative to a repair by
 * hand.
 */
export const UNKNOWN_OWNER_ADVICE =
  'or, only if the other nodes are running without this one, list them in the configuration so that this node copies their data.';

/** The folder's identity belongs to another node, cannot be read, or does not match the log. */
export class IdentityError extends Error {
  override readonly name = 'IdentityError';
  readonly code = 'IDENTITY';
  readonly file: string;
  constructor(file: string, what: string, options?: ErrorOptions) {
    super(`${file}: ${what}`, options);
    this.file = file;
  }
}
