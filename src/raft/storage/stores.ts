import type { Entry } from '../core/entry.ts';
import type { HardState } from '../core/effect.ts';
import type { LogIndex } from '../core/ids.ts';
import type { LogPosition, SnapshotMeta } from '../core/snapshot-meta.ts';
import type { Disk, DiskDone, DiskError, Lack } from '../../files/disk.ts';
import type { EntriesRead, EntryName } from './log-reader.ts';
import type { Mark } from './segments.ts';

/** One batch: made durable with one write and one sync, all of it or none. */
export interface LogBatch {
  readonly hardState: HardState | null;
  /** Drop every entry: the log goes on after this position, which a durable snapshot covers. Comes before the rest. */
  readonly reset: LogPosition | null;
  readonly truncateFrom: LogIndex | null;
  readonly entries: readonly Entry[];
}

/** What a node finds on its disk at the start. */
export interface RecoveredLog {
  readonly hardState: HardState;
  /** The place before the first of `entries`: index 0 in term 0 if the log is whole. */
  readonly base: LogPosition;
  readonly entries: readonly Entry[];
  /** Said in the log when a torn tail was cut: the file, the offset, and how many bytes. */
  readonly tornTail: { readonly file: string; readonly offset: number; readonly bytes: number } | null;
}

/**
 * - `no-space`, `no-files`, `no-folder`, `room-again`: the next segment of the log cannot be reserved, because the disk is full, too many files are
 *   open, or the folder is not there; it was. What is kept for votes remains.
 * - `no-space-for-note`, `no-files-for-note`, …, `noted-again`: the same of identity.json. What it is to say first is not acknowledged.
 * - `no-space-for-snapshot`, `no-files-for-snapshot`, …, `snapshot-written-again`: the same of a snapshot, which is tried again with the next one.
 */
export type LogStoreAlarm =
  | `no-${Exclude<Lack, 'nothing'>}${'' | '-for-note' | '-for-snapshot'}`
  | 'room-again'
  | 'noted-again'
  | 'snapshot-written-again';

/** The log on disk, running. */
export interface LogStore {
  /**
   * Appends a batch. While a sync runs, later batches gather and go with the next one, in order. `done` is called
   * once the batch, and so all before it, is durable. If space for a new segment cannot be reserved, batches wait
   * (`onAlarm('no-space')`) until it can. A failed write or sync calls `onFailure` once and never `done` again:
   * the node must stop.
   */
  append(batch: LogBatch, done: () => void): void;
}

/** A log store whose space is bounded. */
export interface DiskLogStore extends LogStore {
  /** A durable snapshot covers every entry up to and with this one: segments that hold nothing else may go. */
  dropUpTo(index: LogIndex): void;
  /**
   * Continues the log in a new segment, so that `dropUpTo` can remove all that was written so far. Calls back with the last index in the ended segments.
   * Does nothing, and does not call back, if no segment is reserved.
   */
  endSegment?(done: (lastIndex: number) => void): void;
  /**
   * Bytes of entries of kind `commands` that may be appended now without touching what is kept for votes, no-ops, membership and
   * resets, which always may: 0 while there is no room for the next segment. Above it, what was appended may wait for room, and all after it.
   */
  readonly roomBytes: number;
  /**
   * Bytes of commands of earlier terms that may be appended now, without touching what is kept as above: no less than `roomBytes`. A new
   * leader's log goes on after them, so without them nothing of it can be taken; while the disk is full this is the rest of the last segment.
   */
  readonly reserveBytes: number;
  /** What the log was refused when it last asked for something to write to, until it has got it. A disk that is slow to give it refuses nothing. */
  readonly lacks: Lack;
  /**
   * Notes up to where the log is durable, if it goes on no further: what is gone before that one day was lost by the disk. No sync of its own, so
   * that it costs little, and nothing waits for it: to be called now and then, when all else is done.
   */
  markEnd(): void;
  /**
   * Reads entries back that are durable and follow each other; null if they cannot be read, and whether that is only for now. A log that cannot do this has
   * all entries stay in memory.
   */
  readEntries?(wanted: readonly EntryName[], done: EntriesRead): void;
  /** Tries again to reserve a segment, if there was no room for it. To be called now and then; does nothing otherwise. */
  retryReserve(): void;
}

/** What a log on disk needs. */
export interface LogOptions {
  readonly disk: Disk;
  /** Identity of the data folder, 32 hex digits. */
  readonly folderId: string;
  /** Identities that the folder had before: segments of those days are read. */
  readonly pastFolderIds: readonly string[];
  /** Where the newest snapshot ends, if there is one. */
  readonly snapshot: LogPosition | null;
  /** Bytes of a segment file; a batch that is larger gets a segment of its own size. More than 4096. */
  readonly segmentBytes: number;
  /** So many random bytes, for the identities of segments. */
  readonly randomBytes: (count: number) => Uint8Array;
  readonly onAlarm: (alarm: LogStoreAlarm) => void;
  /** A write or sync failed. Called once; nothing is acknowledged after it, and the node must stop. */
  readonly onFailure: (error: DiskError) => void;
}

/** A snapshot that is whole, verified and durable in the folder. */
export interface StoredSnapshot {
  readonly meta: SnapshotMeta;
  /** The size of its file, which a leader sends as it is. */
  readonly bytes: number;
  /** CRC-32 of all of the file before the last 4 bytes, which hold it: with index and term it tells one snapshot from another. */
  readonly checksum: number;
}

/** Says which bytes a chunk belongs to: a leader's file, as it was announced. */
export interface SnapshotFileId {
  readonly index: number;
  readonly term: number;
  readonly bytes: number;
  readonly checksum: number;
}

/**
 * A snapshot on its way to the disk, written aside. Calls wait for the `done` of the one before. An error abandons it; one of code
 * `no-space` has raised an alarm, and the next snapshot may find room. Nothing is called any more after `abandon`.
 */
export interface SnapshotWriter {
  /**
   * Appends pieces of at most 64 KiB each, which are given back as they are when the snapshot is read. Copies each before it asks for the
   * next. Throws `RangeError` for a larger one. Calls wait for the `done` of the one before.
   */
  add(pieces: Iterable<Uint8Array>, done: DiskDone): void;
  /** Makes all of it durable under its name; from then on it is the newest. The one before goes only after that. */
  finish(done: (error: DiskFailure, stored: StoredSnapshot | null) => void): void;
  abandon(): void;
}

/** A leader's file on its way here, byte for byte, written aside. It survives a lost connection, not a restart. Errors are as a writer's. */
export interface SnapshotReceiver {
  readonly file: SnapshotFileId;
  /** How many bytes of it are here: where to go on. */
  readonly received: number;
  /** Appends the bytes that follow `received`. Calls wait for the `done` of the one before. */
  add(bytes: Uint8Array, done: DiskDone): void;
  /** Once all bytes are here: verifies the whole, and makes it durable under its name. `null` without an error: the bytes are not the file that was announced; all are dropped. */
  finish(done: (error: DiskFailure, stored: StoredSnapshot | null) => void): void;
  abandon(): void;
}

/** Exactly one of the two is null, or both after the last piece. */
export type PiecesDone = (error: DiskFailure, pieces: readonly Uint8Array[] | null) => void;

export type DiskFailure = Parameters<DiskDone>[0];

/** The snapshots of a folder: the newest, and one on its way in either manner. */
export interface SnapshotStore {
  readonly newest: StoredSnapshot | null;
  /** Begins to write a snapshot of this node's own. Abandons one that was begun before. */
  write(meta: SnapshotMeta): SnapshotWriter;
  /** Whether a leader's snapshot has room here, by the size that was announced. If not, an alarm says so. */
  hasRoomFor?(file: SnapshotFileId): boolean;
  /** Begins to receive a leader's. Abandons one that was begun before. */
  receive(file: SnapshotFileId): SnapshotReceiver;
  /** Reads the newest snapshot's file for a follower. An error says that the file cannot be relied on any more, and why: it is missing, cannot be read, or has rotted. */
  open(stored: StoredSnapshot): SnapshotFile;
  /** Gives the pieces of a stored snapshot, a few at a time, in order, each verified. */
  read(stored: StoredSnapshot): SnapshotReader;
}

/** A stored file, open for sending: it is not removed before `close`, even if a newer one takes its place. */
export interface SnapshotFile {
  readonly stored: StoredSnapshot;
  read(offset: number, bytes: number, done: (error: DiskFailure, bytes: Uint8Array | null) => void): void;
  close(): void;
}

export interface SnapshotReader {
  /**
   * The next pieces, at least one, or null after the last. Calls wait for the `done` of the one before. Pieces stay as they are during
   * the next call, and are overwritten by the one after it: so the disk may read the next ones while these are looked at.
   */
  next(done: PiecesDone): void;
  close(): void;
}

/** Where in a log something is wrong. */
export interface LogPlace {
  /** Full path of the segment file. */
  readonly file: string;
  /** Bytes from its beginning. */
  readonly offset: number;
}

/** What else can be done about a folder that the others cannot bring back, by what it knows. */
export const OR_RECOVER =
  'If the other nodes are running without this one, move this folder away and start with an empty one. The node then copies their data. ' +
  'If they are not, conclave recover starts a new cluster from the data in one folder.';

const KEPT = `Nothing was changed. Keep the folder as it is and check the disk. ${OR_RECOVER}`;

/**
 * The log holds something that no crash can explain: a record, header or file is damaged or missing, and what was
 * written after it is still there. To cut it here would lose what this node has promised to keep.
 */
export class LogDamagedError extends Error {
  override readonly name = 'LogDamagedError';
  readonly code = 'LOG_DAMAGED';
  readonly file: string;
  readonly offset: number;
  /** What is wrong, without what to do about it. */
  readonly summary: string;
  constructor(place: LogPlace, what: string, options?: ErrorOptions) {
    const summary = `The log is damaged in ${place.file} at byte ${place.offset}: ${what}.`;
    super(`${summary} ${KEPT}`, options);
    this.summary = summary;
    this.file = place.file;
    this.offset = place.offset;
  }
}

/**
 * The log ends before its mark: the disk has lost records that it had confirmed. No power cut does that to what was synced, so this node
 * may have acknowledged them. It must not vote on the strength of what is left.
 */
export class LogSuspectError extends Error {
  override readonly name = 'LogSuspectError';
  readonly code = 'LOG_SUSPECT';
  readonly file: string;
  /** Where the log ends, in bytes from the beginning of the file. */
  readonly offset: number;
  /** Up to where records were durable. */
  readonly mark: Mark;
  /** What is wrong, without what to do about it. */
  readonly summary: string;
  constructor(place: LogPlace, mark: Mark, what: string, options?: ErrorOptions) {
    const summary =
      `The log ends in ${place.file} at byte ${place.offset} (${what}), but records were durable up to byte ${mark.position} ` +
      `(entry ${mark.index} of term ${mark.term}): the disk has lost them.`;
    super(`${summary} ${KEPT}`, options);
    this.summary = summary;
    this.file = place.file;
    this.offset = place.offset;
    this.mark = mark;
  }
}

/** A file of the log, a snapshot, or the folder's identity, is of another version than this program reads. */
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

/** A file of the log belongs to another data folder: it was copied here. */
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

/** What an operator can do, besides a repair by hand, if it is unknown which node a folder belongs to. */
export const OR_NAME_OTHERS =
  'or, only if the other nodes are running without this one, list them in the configuration so that this node copies their data.';

/** The folder's identity does not fit: it is another node's, or it cannot be read, or it does not match its log. */
export class IdentityError extends Error {
  override readonly name = 'IdentityError';
  readonly code = 'IDENTITY';
  readonly file: string;
  constructor(file: string, what: string, options?: ErrorOptions) {
    super(`${file}: ${what}`, options);
    this.file = file;
  }
}
