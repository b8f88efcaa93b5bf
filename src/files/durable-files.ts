/* Small files that are whole after a power cut. `node-disk.ts` beside it is the disk of the log, and `folder-lock.ts` keeps a second process out. */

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
  rmSync,
  statSync,
  writeSync,
  type Stats,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { readFile } from 'node:fs/promises';
import { DiskError, diskErrorCode, isNothingThere, systemCode } from './disk.ts';

/** What is written aside has this ending. A file that has it was left behind by a process that died, and is none. */
export const ASIDE = '.tmp';
/** Data, secrets, and addresses: none of it is for other users of the machine. */
const OWNER_ONLY = 0o600;

/**
 * Makes or replaces a small file that is to be kept: after a crash or a power cut it is there as it was, or as it is to be, and whole. Blocks until it
 * is on the disk. Throws what the system says; the file is as it was then. It keeps its owner and its rights; a new one is for the owner of the folder only.
 */
export function replaceFile(path: string, content: Uint8Array | string): void {
  const aside = `${path}${ASIDE}`;
  rmSync(aside, { force: true });
  try {
    withFile(aside, 'wx', (file) => {
      keepRights(file, aside, path);
      writeWhole(file, typeof content === 'string' ? Buffer.from(content) : content, 0);
      fsyncSync(file);
    });
    renameSync(aside, path);
  } catch (error) {
    rmSync(aside, { force: true });
    throw error;
  }
  syncFolder(dirname(path));
}

/** Gives a file that is complete its lasting name, durably, in place of any that has it, whose owner and rights it takes over. */
export function publishFile(from: string, to: string): void {
  withFile(from, 'r+', (file) => {
    keepRights(file, from, to);
    fsyncSync(file);
  });
  renameSync(from, to);
  syncFolder(dirname(to));
}

/** An open file that is to be renamed gets the owner and the rights of the one whose name it takes. */
function keepRights(file: number, from: string, to: string): void {
  const before = lstatSync(to, { throwIfNoEntry: false });
  adoptFile(file, from, before);
  if (before?.isFile() === true) fchmodSync(file, before.mode & 0o777);
}

/** Makes the names in a folder durable. */
export function syncFolder(folder: string): void {
  withFile(folder, 'r', fsyncSync);
}

/** The kernel may take less than it was given: then the rest is written after it. */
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
 * Makes a folder and those above it that are missing, each durable before the next one. Throws a `DiskError` that names the one
 * that cannot be made. One at a time: Node's `recursive` never returns from where nothing can be made, `/proc` for instance.
 */
export function makeFolder(path: string): void {
  const missing: string[] = [];
  for (let folder = resolve(path); !isFolder(folder); folder = dirname(folder)) missing.push(folder);
  for (const folder of missing.toReversed()) make(folder);
}

function make(folder: string): void {
  try {
    mkdirSync(folder);
    adoptPath(folder);
    syncFolder(dirname(folder));
  } catch (cause) {
    // Another process was quicker.
    if (systemCode(cause) === 'EEXIST' && isFolder(folder)) return;
    const why = `cannot create the folder ${folder} (${systemCode(cause)}). Choose another location for the data`;
    throw new DiskError(diskErrorCode(cause), folder, why, { cause });
  }
}

/** False if nothing is there. Throws if something else is. */
function isFolder(path: string): boolean {
  try {
    if (statSync(path).isDirectory()) return true;
  } catch (cause) {
    // Below a file there is nothing either; it is found on the way up.
    if (isNothingThere(cause)) return false;
    throw new DiskError(diskErrorCode(cause), path, `cannot access ${path}: ${(cause as Error).message}`, {
      cause,
    });
  }
  throw new DiskError('io', path, `${path} is a file, not a folder`);
}

/*
 * Operators type commands as root, and a node runs as a user of its own, which must be able to read what root has written. Only root can give files away, so
 * for any other user this does nothing.
 */

type Owner = Pick<Stats, 'uid' | 'gid'>;

const isRoot = (): boolean => process.getuid?.() === 0;

/** Gives an open file that was just made at `path` to the owner of the folder it is in, or to the given one. Whatever a link there leads to is not given away. */
export function adoptFile(file: number, path: string, owner?: Owner): void {
  if (!isRoot()) return;
  const [open, there] = [fstatSync(file), lstatSync(path)];
  if (open.ino !== there.ino || open.dev !== there.dev) return;
  ignoringRefusal(() => fchownSync(file, ...idsOf(owner ?? lstatSync(dirname(path)))));
}

/** The same for a folder, or a file that is closed. */
export function adoptPath(path: string, owner?: Owner): void {
  if (isRoot()) ignoringRefusal(() => lchownSync(path, ...idsOf(owner ?? lstatSync(dirname(path)))));
}

/** Gives a folder and all that is in it to the owner of another one. */
export function adoptTree(path: string, like: string): void {
  if (!isRoot()) return;
  const owner = lstatSync(like);
  for (const entry of readdirSync(path, { withFileTypes: true, recursive: true }))
    adoptPath(join(entry.parentPath, entry.name), owner);
  adoptPath(path, owner);
}

const idsOf = ({ uid, gid }: Owner): [number, number] => [uid, gid];

/** Some file systems know no owners, and on others root has no special rights. */
function ignoringRefusal(give: () => void): void {
  try {
    give();
  } catch (error) {
    if (!['EPERM', 'ENOTSUP', 'ENOSYS', 'EINVAL'].includes((error as NodeJS.ErrnoException).code ?? ''))
      throw error;
  }
}

const POLL_EVERY_MS = 2_000;

/**
 * Reads files again and again, and tells when they hold something else. Neither their times nor the system's events are relied on: files are replaced through
 * links, copied with their old times, and mounted from elsewhere.
 */
export class WatchedFiles {
  readonly #files: readonly string[];
  readonly #changed: (contents: readonly Buffer[]) => void;
  readonly #failed: (error: Error) => void;
  readonly #timer: NodeJS.Timeout;
  #known: readonly Buffer[];
  #look: Promise<void> | null = null;

  /**
   * @param known what they hold now.
   * @param tell `changed` with all of their contents; `failed` each time when one cannot be read.
   */
  constructor(
    files: readonly string[],
    known: readonly Buffer[],
    tell: { changed(contents: readonly Buffer[]): void; failed(error: Error): void },
  ) {
    this.#files = files;
    this.#known = known;
    this.#changed = (contents) => tell.changed(contents);
    this.#failed = (error) => tell.failed(error);
    this.#timer = setInterval(() => {
      this.#look ??= this.#lookAgain().finally(() => (this.#look = null));
    }, POLL_EVERY_MS).unref();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#look;
  }

  async #lookAgain(): Promise<void> {
    let contents: readonly Buffer[];
    try {
      contents = await Promise.all(this.#files.map((file) => readFile(file)));
    } catch (error) {
      // Whatever can be read again is news.
      this.#known = [];
      return this.#failed(error as Error);
    }
    if (contents.every((bytes, place) => this.#known[place]?.equals(bytes) === true)) return;
    this.#known = contents;
    this.#changed(contents);
  }
}
