/*
 * Helpers for small files such as keys and settings, in three parts:
 * - crash-safe writes (`replaceFile`, `publishFile`, `makeFolder`),
 * - changing the owner of files that root creates for a node (`adoptFile`, `adoptPath`, `adoptTree`),
 * - polling files for changes (`WatchedFiles`).
 * A parameter named `file` is an open file descriptor.
 */

import {
  closeSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeSync,
  type Stats,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { readFile } from 'node:fs/promises';
import { DiskError, diskErrorCode, isNotFound, systemCode } from './disk.ts';

/** The suffix of temporary files. Such a file is ignored, because it may be left over from a crash. */
export const TEMP_SUFFIX = '.tmp';
/** The files hold data, secrets and addresses, which other users of the machine must not read. */
const OWNER_ONLY = 0o600;

/**
 * Creates or replaces a small file atomically. After a crash or power failure, it has either the old or the
 * new content. Blocks until the file is durable. On failure, throws the system's error and leaves the file
 * unchanged.
 *
 * An existing file keeps its owner and permissions. A new file belongs to the folder's owner, and by default
 * is accessible to nobody else.
 * @param mode the permissions of a new file.
 */
export function replaceFile(path: string, content: Uint8Array | string, mode: number = OWNER_ONLY): void {
  const tempPath = `${path}${TEMP_SUFFIX}`;
  rmSync(tempPath, { force: true });

  try {
    withFile(tempPath, 'wx', (file) => {
      if (mode !== OWNER_ONLY) fchmodSync(file, mode);
      copyPermissions(file, tempPath, path);
      writeWhole(file, typeof content === 'string' ? Buffer.from(content) : content, 0);
      fsyncSync(file);
    });
    renameSync(tempPath, path);
  } catch (error) {
    rmSync(tempPath, { force: true });
    throw error;
  }

  syncFolder(dirname(path));
}

/**
 * Durably renames a finished file to its final name. If it replaces a file, it inherits that file's owner and
 * permissions.
 */
export function publishFile(from: string, to: string): void {
  withFile(from, 'r+', (file) => {
    copyPermissions(file, from, to);
    fsyncSync(file);
  });
  renameSync(from, to);
  syncFolder(dirname(to));
}

/**
 * Gives the open file at `currentPath` the owner and permissions of the file at `replacedPath`, which it is
 * about to replace. If there is no such file, it gets the folder's owner.
 */
function copyPermissions(file: number, currentPath: string, replacedPath: string): void {
  const replaced = lstatSync(replacedPath, { throwIfNoEntry: false });
  adoptFile(file, currentPath, replaced);
  if (replaced?.isFile() === true) fchmodSync(file, replaced.mode & 0o777);
}

/** Makes the names in a folder durable. */
export function syncFolder(folder: string): void {
  withFile(folder, 'r', fsyncSync);
}

/** Writes all bytes, continuing after short writes. */
export function writeWhole(file: number, bytes: Uint8Array, offset: number): void {
  for (let written = 0; written < bytes.byteLength;) {
    written += writeSync(file, bytes, written, bytes.byteLength - written, offset + written);
  }
}

function withFile(path: string, flags: string, work: (file: number) => void): void {
  const file = openSync(path, flags, OWNER_ONLY);
  try {
    work(file);
  } finally {
    closeSync(file);
  }
}

/**
 * Creates a folder and its missing parents, each durably before the next. Throws a `DiskError` that names the
 * folder that failed. Node's `recursive` option is avoided because it hangs where nothing can be created,
 * such as in `/proc`.
 * @param mode the permissions of the new folders, before the umask.
 */
export function makeFolder(path: string, mode = 0o777): void {
  const missing: string[] = [];
  for (let folder = resolve(path); !isFolder(folder); folder = dirname(folder)) missing.push(folder);
  for (const folder of missing.toReversed()) makeOneFolder(folder, mode);
}

function makeOneFolder(folder: string, mode: number): void {
  try {
    mkdirSync(folder, { mode });
    finishFolder(folder);
  } catch (cause) {
    // Another process created it first.
    if (systemCode(cause) === 'EEXIST' && isFolder(folder)) return;

    const isFull = diskErrorCode(cause) === 'no-space';
    const advice = isFull ? 'The disk is full. Free up space' : 'Choose another location for the data';
    const reason = `cannot create the folder ${folder} (${systemCode(cause)}). ${advice}`;
    throw new DiskError(diskErrorCode(cause), folder, reason, { cause });
  }
}

/** Gives a new folder its owner and a durable name. A failure removes it, or a retry would skip both. */
function finishFolder(folder: string): void {
  try {
    adoptPath(folder);
    syncFolder(dirname(folder));
  } catch (error) {
    rmdirSync(folder);
    throw error;
  }
}

/** Returns false if the path does not exist. Throws if it exists but is not a folder. */
function isFolder(path: string): boolean {
  try {
    if (statSync(path).isDirectory()) return true;
  } catch (cause) {
    // If a parent is a file, the caller detects that as it walks up the path.
    if (isNotFound(cause)) return false;
    throw new DiskError(diskErrorCode(cause), path, `cannot access ${path}: ${(cause as Error).message}`, {
      cause,
    });
  }
  throw new DiskError('io', path, `${path} is a file, not a folder`);
}

/*
 * Operators run commands as root, but a node runs as its own user, which must be able to read what root
 * wrote. The functions below change the owner. Only root can do that, so they do nothing for other users.
 */

type Owner = Pick<Stats, 'uid' | 'gid'>;

const isRoot = (): boolean => process.getuid?.() === 0;

/**
 * Changes the owner of an open file just created at `path` to `owner`, by default the folder's owner. Never
 * changes the target of a symlink.
 */
export function adoptFile(file: number, path: string, owner?: Owner): void {
  if (!isRoot()) return;

  // Go on only if `path` itself is the open file, and not a symlink to it.
  const opened = fstatSync(file);
  const atPath = lstatSync(path);
  if (opened.ino !== atPath.ino || opened.dev !== atPath.dev) return;

  ignoreIfUnsupported(() => fchownSync(file, ...uidAndGid(owner ?? lstatSync(dirname(path)))));
}

/**
 * Changes the owner of a folder or closed file to `owner`, by default the parent folder's owner. Does not
 * follow a symlink.
 */
export function adoptPath(path: string, owner?: Owner): void {
  if (isRoot()) ignoreIfUnsupported(() => lchownSync(path, ...uidAndGid(owner ?? lstatSync(dirname(path)))));
}

/** Recursively gives a folder the same owner as the path `reference`. */
export function adoptTree(path: string, reference: string): void {
  if (!isRoot()) return;
  const owner = lstatSync(reference);
  for (const entry of readdirSync(path, { withFileTypes: true, recursive: true }))
    adoptPath(join(entry.parentPath, entry.name), owner);
  adoptPath(path, owner);
}

const uidAndGid = ({ uid, gid }: Owner): [number, number] => [uid, gid];

/**
 * Ignores a refused change of owner. Some file systems have no owners, and on others root has no special
 * rights.
 */
function ignoreIfUnsupported(changeOwner: () => void): void {
  try {
    changeOwner();
  } catch (error) {
    if (!['EPERM', 'ENOTSUP', 'ENOSYS', 'EINVAL'].includes(systemCode(error))) throw error;
  }
}

const POLL_EVERY_MS = 2_000;

/**
 * Polls files and reports changes of their contents. Modification times and file system events are unreliable
 * here, because files are replaced through symlinks, copied with their old times, and mounted from elsewhere.
 */
export class WatchedFiles {
  readonly #files: readonly string[];
  readonly #onChange: (contents: readonly Buffer[]) => void;
  readonly #onError: (error: Error) => void;
  readonly #timer: NodeJS.Timeout;
  #lastContents: readonly Buffer[];
  #polling: Promise<void> | null = null;

  /**
   * @param known the files' current contents.
   * @param listener `changed` receives the contents of all files. `failed` is called on every poll in which a
   *   file cannot be read.
   */
  constructor(
    files: readonly string[],
    known: readonly Buffer[],
    listener: { changed(contents: readonly Buffer[]): void; failed(error: Error): void },
  ) {
    this.#files = files;
    this.#lastContents = known;
    this.#onChange = (contents) => listener.changed(contents);
    this.#onError = (error) => listener.failed(error);
    this.#timer = setInterval(() => {
      this.#polling ??= this.#poll().finally(() => (this.#polling = null));
    }, POLL_EVERY_MS).unref();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#polling;
  }

  async #poll(): Promise<void> {
    let contents: readonly Buffer[];
    try {
      contents = await Promise.all(this.#files.map((file) => readFile(file)));
    } catch (error) {
      // Forget the contents, so that the next successful read is reported as a change.
      this.#lastContents = [];
      return this.#onError(error as Error);
    }

    if (contents.every((bytes, index) => this.#lastContents[index]?.equals(bytes) === true)) return;
    this.#lastContents = contents;
    this.#onChange(contents);
  }
}
