/**
 * One folder on a disk, as the log sees it: small, so that a simulator can stand in for it and tear what was
 * not synced. Names are plain file names within the folder.
 *
 * What is said to be for the start blocks, and is used when nothing else runs. Everything else is asynchronous: `done` is
 * called exactly once, never from within the call that it was handed to. Calls on one file may be issued without
 * waiting; they may complete, and reach the disk, in any order until `sync`.
 */
export interface Disk {
  /** Names of the files in the folder, sorted; they are durable once shown. Creates the folder if it is missing. */
  list(): readonly string[];
  /** How many bytes more can be written, by the system's word. A disk that cannot tell refuses what is too much when it is written. */
  readonly freeBytes?: number;
  /** The full path of a file, for messages to people. */
  pathOf(name: string): string;
  /** For the start: the whole file. Throws `DiskError`, `not-found` among others. */
  readFile(name: string): Uint8Array;
  /** For the start: reads bytes of the file into this memory, as many as fit, fewer if it ends before. Gives back the part that they fill. Throws `DiskError`. */
  readRange(name: string, offset: number, into: Uint8Array): Uint8Array;
  /**
   * Makes or replaces a small file, atomically and durably (written aside, synced, renamed, folder synced). Blocks: for
   * the start, and for the few notes about a folder's cluster and its voters.
   */
  replaceFile(name: string, bytes: Uint8Array): void;
  /**
   * At the start only, and blocking: makes all that `readFile` shows of the file durable (a killed process may have left
   * it unsynced), then writes these bytes over it, then makes those durable too.
   */
  writeDurably(name: string, offset: number, bytes: Uint8Array): void;
  /**
   * For the start, and blocking: removes files, so that what is written next finds their room. After a crash they may be back. One that is missing, or
   * cannot be removed, is no failure. A disk that cannot do this removes them in the background.
   */
  removeNow?(names: readonly string[]): void;
  /** For the start, and blocking: gives a file another name, durably, in place of any that has it. Throws `DiskError`. */
  rename(from: string, to: string): void;
  /** The same at any time: until `done`, which is given the part that they fill, the memory is the disk's. */
  read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void;
  /** Makes an empty file that grows as it is written, in place of any that has the name. It may be gone after a crash until it is published. */
  create(name: string, done: DiskDone): void;
  /** Gives a file that was created, and synced since, its lasting name, durably, in place of any that has it. */
  publish(from: string, to: string, done: DiskDone): void;
  /**
   * Removes a file in the background, without a result. After a crash the file may be back. A file that was missing, or
   * could not be removed, is no failure.
   */
  remove(name: string): void;
  /** Writes the chunks one after another at the offset. Durable only after `sync`. A file that was created may fail with `no-space`. */
  write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void;
  /** fdatasync: all completed writes to this file are durable when it is done. */
  sync(name: string, done: DiskDone): void;
  /**
   * Writes the parts, each when the one before it is written, and then syncs: all are durable when it is done. A process that is killed leaves
   * no part without those before it; what the power leaves is open. Begins at once where it can, because the caller has more to do. After `no-space`
   * or `too-many-files` the same parts may be written again; a sync never fails with either of them.
   */
  writeInOrder(name: string, parts: readonly FilePart[], done: DiskDone): void;
  /**
   * Makes a file of this many zero bytes with room reserved on the disk, durable under its name, in place of any that
   * has the name. Complete or not there at all, whenever the process dies. Fails with `no-space` or `too-many-files`, leaving nothing behind.
   */
  reserve(name: string, bytes: number, done: DiskDone): void;
}

/** For the start: removes files, at once if the disk can do that. */
export function removeAtStart(disk: Disk, names: readonly string[]): void {
  if (disk.removeNow !== undefined) disk.removeNow(names);
  else for (const name of names) disk.remove(name);
}

/** As much of it as is needed to look at what lies there. */
export type DiskReader = Pick<Disk, 'list' | 'pathOf' | 'readFile' | 'readRange' | 'read'>;

/** What is written to a file at one place. */
export interface FilePart {
  readonly offset: number;
  readonly chunks: readonly Uint8Array[];
}

export type DiskDone = (error: DiskError | null) => void;
/** Exactly one of the two is null. */
export type DiskReadDone = (error: DiskError | null, bytes: Uint8Array | null) => void;

/** `too-many-files`: the process, or the system, may open no more. `closed`: the disk was closed before it was asked. */
export type DiskErrorCode =
  'no-space' | 'too-many-files' | 'not-found' | 'not-allowed' | 'locked' | 'closed' | 'io';

/** A disk said no. `file` is the full path where there is one. */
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

/** What a data folder has none of. `space`: the disk is full. `files`: this process, or the system, has as many files open as it may.
 * `folder`: it is not where it should be, see `GuardedDisk`. */
export type Lack = 'nothing' | 'space' | 'files' | 'folder';

/** What it is that was refused, if it will be there again and is worth another try; null for any other failure. */
export function lackOf({ code }: DiskError): Exclude<Lack, 'nothing'> | null {
  if (code === 'no-space') return 'space';
  if (code === 'not-found') return 'folder';
  return code === 'too-many-files' ? 'files' : null;
}

/** Says whose a data folder is, and vouches for the rest of it. */
export const IDENTITY_FILE = 'identity.json';

/** The settings of a node that joined a running cluster. Operators may edit it. */
export const JOINED_FILE = 'joined.json';

/** The subfolder of a data folder for small files that get replaced. Files in the data folder itself are guarded, and no release looks into subfolders. */
export const NOTES_FOLDER = 'notes';

const codes: ReadonlyMap<string, DiskErrorCode> = new Map([
  ['ENOSPC', 'no-space'],
  ['EDQUOT', 'no-space'],
  ['EMFILE', 'too-many-files'],
  ['ENFILE', 'too-many-files'],
  ['ENOENT', 'not-found'],
  ['EACCES', 'not-allowed'],
  ['EPERM', 'not-allowed'],
  ['EROFS', 'not-allowed'],
]);

/** What an error of the system means to a data folder. */
export function diskErrorCode(error: unknown): DiskErrorCode {
  return codes.get(systemCode(error)) ?? 'io';
}

/** There is no such file, nor the folder that would hold it. */
export function isNothingThere(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR'].includes(systemCode(error));
}

/** `ENOSPC` and the like; empty if the system gave none. */
export function systemCode(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? '';
}

/** A large file is synced after every so many bytes while it grows. One sync at its end would take long, and the log's own syncs would wait for it. */
export const SYNC_EVERY_BYTES = 4 * 1024 * 1024;
