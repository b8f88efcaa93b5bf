/*
 * The interface between the Raft log and the file system (`Disk`), its errors, and the names and constants
 * that all users of a data folder share. `NodeDisk` implements it with real files.
 */

import { fixedSize } from '../base/fixed-size.ts';
import { MIB } from '../base/units.ts';

/**
 * The Raft log's interface to one folder. It is kept small so that the simulator can replace it, and can
 * leave unsynced writes half done as a crash would. Names are plain file names within the folder.
 *
 * The methods that are marked "startup only" block, and are used while nothing else runs. Asynchronous
 * methods call `done` exactly once, and never synchronously. Calls on one file may overlap. Until `sync`,
 * they may complete and reach the disk in any order.
 */
export interface Disk {
  /**
   * Returns the sorted names of the folder's files, after making those names durable. Creates the folder if
   * it is missing.
   */
  list(): readonly string[];
  /** Free space as reported by the system. If it is absent, a full disk shows only as failed writes. */
  readonly freeBytes?: number;
  /** The full path of a file, for messages to people. */
  pathOf(name: string): string;
  /** Startup only. Reads the whole file. Throws `DiskError`, for example `not-found`. */
  readFile(name: string): Uint8Array;
  /**
   * Startup only. Reads from `offset` until `into` is full or the file ends. Returns the filled part. Throws
   * `DiskError`.
   */
  readRange(name: string, offset: number, into: Uint8Array): Uint8Array;
  /**
   * Creates or replaces a small file atomically and durably (write a temporary file, sync, rename, sync the
   * folder). Blocks, so it is used only at startup and for the few small files about the cluster and its
   * voters.
   */
  replaceFile(name: string, bytes: Uint8Array): void;
  /**
   * Startup only. Syncs the file, because a killed process may have left it unsynced. Then writes the bytes,
   * and syncs again.
   */
  writeDurably(name: string, offset: number, bytes: Uint8Array): void;
  /**
   * Startup only. Removes files, to free space for the next writes. They may reappear after a crash. Missing
   * files and failures are ignored. Without this method, `removeAtStart` removes the files in the background.
   */
  removeNow?(names: readonly string[]): void;
  /** Startup only. Renames a file durably, replacing any file named `to`. Throws `DiskError`. */
  rename(from: string, to: string): void;
  /**
   * Reads from `offset` until `into` is full or the file ends, and passes the filled part to `done`. Do not
   * touch `into` until then.
   */
  read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void;
  /**
   * Creates an empty, growable file, replacing any file of that name. Until `publish` renames it, a crash may
   * lose it.
   */
  create(name: string, done: DiskDone): void;
  /** Durably renames a created and synced file to its final name, replacing any file of that name. */
  publish(from: string, to: string, done: DiskDone): void;
  /**
   * Removes a file in the background. It may reappear after a crash. A missing file and failures are ignored.
   */
  remove(name: string): void;
  /**
   * Writes the chunks consecutively at the offset. Durable only after `sync`. May fail with `no-space` on a
   * file from `create`.
   */
  write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void;
  /** fdatasync: all completed writes to this file are durable when it is done. */
  sync(name: string, done: DiskDone): void;
  /**
   * Writes the parts in order, then syncs. If the process is killed, a prefix of the parts remains. After a
   * power failure, any of them may be missing. Starts synchronously where possible, so that the I/O overlaps
   * with the caller's work.
   *
   * After `no-space` or `too-many-files`, the caller may retry the same parts. A failed sync never reports
   * these codes.
   */
  writeInOrder(name: string, parts: readonly FilePart[], done: DiskDone): void;
  /**
   * Durably creates a preallocated file of `bytes` zeros, replacing any file of that name. After a crash the
   * file is complete or absent. Fails with `no-space` or `too-many-files`, leaving nothing behind.
   */
  reserve(name: string, bytes: number, done: DiskDone): void;
}

/** Startup only. Removes files, synchronously if the disk supports that. */
export function removeAtStart(disk: Disk, names: readonly string[]): void {
  if (disk.removeNow !== undefined) disk.removeNow(names);
  else for (const name of names) disk.remove(name);
}

/** The read-only part of `Disk`. */
export type DiskReader = Pick<Disk, 'list' | 'pathOf' | 'readFile' | 'readRange' | 'read'>;

/** Chunks to write consecutively at one offset. */
export interface FilePart {
  readonly offset: number;
  readonly chunks: readonly Uint8Array[];
}

export type DiskDone = (error: DiskError | null) => void;
/** Exactly one of the two arguments is null. */
export type DiskReadDone = (error: DiskError | null, bytes: Uint8Array | null) => void;

/**
 * `too-many-files`: the process or system has reached its limit of open files. `closed`: the disk was closed
 * before the call.
 */
export type DiskErrorCode =
  'no-space' | 'too-many-files' | 'not-found' | 'not-allowed' | 'locked' | 'closed' | 'io';

/** A failed disk operation. `file` is the full path, if there is one. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: DiskErrorCode;
  readonly file: string;
  constructor(code: DiskErrorCode, file: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.file = file;
  }
}

/**
 * The resource that a data folder is short of, or `nothing`. `space`: the disk is full. `files`: the process
 * or system has reached its limit of open files. `folder`: the folder is missing, see `GuardedDisk`.
 */
export type Lack = 'nothing' | 'space' | 'files' | 'folder';

/** Returns the missing resource if the error is temporary and worth retrying, otherwise null. */
export function shortageOf({ code }: DiskError): Exclude<Lack, 'nothing'> | null {
  if (code === 'no-space') return 'space';
  if (code === 'not-found') return 'folder';
  return code === 'too-many-files' ? 'files' : null;
}

/**
 * The file that records which cluster and node own a data folder. It is written last, so its presence means
 * that the rest of the folder is complete.
 */
export const IDENTITY_FILE = 'identity.json';

/** The settings of a node that joined a running cluster. Operators may edit it. */
export const JOINED_FILE = 'joined.json';

/**
 * The subfolder of a data folder for small files that get replaced. `GuardedDisk` and all releases ignore
 * subfolders when they scan a data folder.
 */
export const NOTES_FOLDER = 'notes';

const CODES_BY_SYSTEM_CODE: ReadonlyMap<string, DiskErrorCode> = new Map([
  ['ENOSPC', 'no-space'],
  ['EDQUOT', 'no-space'],
  ['EMFILE', 'too-many-files'],
  ['ENFILE', 'too-many-files'],
  ['ENOENT', 'not-found'],
  ['EACCES', 'not-allowed'],
  ['EPERM', 'not-allowed'],
  ['EROFS', 'not-allowed'],
]);

/** Maps a system error to a `DiskErrorCode`. */
export function diskErrorCode(error: unknown): DiskErrorCode {
  return CODES_BY_SYSTEM_CODE.get(systemCode(error)) ?? 'io';
}

/** Whether the error means that the file or its parent folder does not exist. */
export function isNotFound(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR'].includes(systemCode(error));
}

/** Returns the system's error code, such as `ENOSPC`, or an empty string. */
export function systemCode(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? '';
}

/**
 * A large file is synced each time this many bytes have been written to it. A single sync at the end would be
 * slow, and would delay the log's syncs.
 */
export const syncEveryBytes = fixedSize({ usual: 4 * MIB, small: 2_048 });
