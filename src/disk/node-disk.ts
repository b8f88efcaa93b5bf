import * as fs from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import { unlessFailed } from '../base/unless-failed.ts';
import { TEMP_SUFFIX, adoptFile, makeFolder, replaceFile, syncFolder, writeWhole } from './durable-files.ts';
import { diskSpace } from './disk-space.ts';
import { allocateUncounted } from '../base/memory.ts';
import {
  DiskError,
  diskErrorCode,
  syncEveryBytes,
  type Disk,
  type DiskDone,
  type DiskReadDone,
  type FilePart,
} from './disk.ts';

/**
 * Implements `Disk` on a folder of the real file system, with Node's `fs`. `disk.ts` documents each method.
 *
 * Operations run through the `#run…` methods, which convert errors to `DiskError`. Their `verb` is for the
 * message "cannot VERB PATH". `FileHandles`, at the end of this file, caches the open file descriptors.
 */
export class NodeDisk implements Disk {
  readonly #folder: string;
  readonly #handles = new FileHandles();
  #closing: Promise<void> | null = null;

  constructor(folder: string) {
    this.#folder = resolve(folder);
  }

  list(): readonly string[] {
    return this.#runSync('list', this.#folder, () => {
      makeFolder(this.#folder);
      syncFolder(this.#folder);
      const names = fs.readdirSync(this.#folder, { withFileTypes: true });
      return names
        .filter((entry) => entry.isFile() && !entry.name.endsWith(TEMP_SUFFIX))
        .map(({ name }) => name)
        .sort();
    });
  }

  get freeBytes(): number {
    return unlessFailed(() => diskSpace(this.#folder).freeBytes) ?? Infinity;
  }

  pathOf(name: string): string {
    return this.#folder + sep + name;
  }

  readFile(name: string): Uint8Array {
    const path = this.pathOf(name);
    return this.#runSync('read', path, () => {
      const file = fs.openSync(path, 'r');
      try {
        // V8 counts ordinary buffers towards its next full collection, which large files would trigger.
        return readFullySync(file, 0, allocateUncounted(fs.fstatSync(file).size));
      } finally {
        fs.closeSync(file);
      }
    });
  }

  readRange(name: string, offset: number, into: Uint8Array): Uint8Array {
    const path = this.pathOf(name);
    return this.#runSync('read', path, () => readFullySync(this.#handles.descriptor(path), offset, into));
  }

  /** Drops the cached descriptor after the file was replaced. The new file is opened on next use. */
  reopen(name: string): void {
    this.#handles.forget(this.pathOf(name));
  }

  rename(from: string, to: string): void {
    const path = this.pathOf(from);
    this.#runSync('rename', path, () => {
      this.#handles.forget(path);
      this.#handles.forget(this.pathOf(to));
      fs.renameSync(path, this.pathOf(to));
      syncFolder(this.#folder);
    });
  }

  removeNow(names: readonly string[]): void {
    for (const path of names.map((name) => this.pathOf(name))) {
      this.#handles.forget(path);
      try {
        fs.rmSync(path, { force: true });
      } catch {
        // A leftover file only wastes space.
      }
    }
  }

  replaceFile(name: string, bytes: Uint8Array): void {
    const path = this.pathOf(name);
    this.#handles.forget(path);
    this.#runSync('write', path, () => replaceFile(path, bytes));
  }

  writeDurably(name: string, offset: number, bytes: Uint8Array): void {
    const path = this.pathOf(name);
    this.#runSync('write', path, () => {
      const file = this.#handles.descriptor(path);
      fs.fdatasyncSync(file);
      writeWhole(file, bytes, offset);
      fs.fdatasyncSync(file);
    });
  }

  write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void {
    // A write to the page cache takes microseconds, less than a trip through the thread pool. Only the sync
    // uses the pool.
    this.#runOnFile('write', name, done, (file, finish) => {
      const error = writeChunks(file, offset, chunks);
      process.nextTick(finish, error);
    });
  }

  sync(name: string, done: DiskDone): void {
    this.#runOnFile('sync', name, done, (file, finish) => fs.fdatasync(file, finish));
  }

  writeInOrder(name: string, parts: readonly FilePart[], done: DiskDone): void {
    this.#runOnFile('write', name, done, (file, finish) => {
      for (const { offset, chunks } of parts) {
        const error = writeChunks(file, offset, chunks);
        if (error !== null) return process.nextTick(finish, error);
      }
      fs.fdatasync(file, (error) => finish(error === null ? null : syncError(this.pathOf(name), error)));
    });
  }

  read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void {
    let length = 0;
    this.#runOnFile(
      'read',
      name,
      (error) => (error === null ? done(null, into.subarray(0, length)) : done(error, null)),
      (file, finish) =>
        readFully(into, 0, file, offset, (error, read) => {
          length = read;
          finish(error);
        }),
    );
  }

  create(name: string, done: DiskDone): void {
    const path = this.pathOf(name);
    this.#runAsync('create', path, done, (finish) =>
      fs.open(path, 'w+', 0o600, (error, descriptor) => {
        if (error !== null) return finish(error);
        this.#handles.adopt(path, descriptor);
        try {
          adoptFile(descriptor, path);
          finish(null);
        } catch (error) {
          finish(error as Error);
        }
      }),
    );
  }

  publish(from: string, to: string, done: DiskDone): void {
    const path = this.pathOf(from);
    this.#runAsync('rename', path, done, (finish) => {
      this.#handles.forget(path);
      this.#handles.forget(this.pathOf(to));
      renameDurably(path, this.pathOf(to), finish);
    });
  }

  remove(name: string): void {
    if (this.#closing !== null) return;
    const path = this.pathOf(name);
    this.#handles.forget(path);
    fs.unlink(path, this.#handles.beginOperation());
  }

  reserve(name: string, bytes: number, done: DiskDone): void {
    const path = this.pathOf(name);
    const tempPath = `${path}${TEMP_SUFFIX}`;
    this.#runAsync('reserve', path, done, (finish) =>
      fillWithZeros(tempPath, path, bytes, (error, descriptor) => {
        if (descriptor !== null) this.#handles.adopt(path, descriptor);
        finish(error);
      }),
    );
  }

  /**
   * Closes all files once their pending operations finish. Later asynchronous calls are refused, because
   * another process may then own the folder.
   */
  close(): Promise<void> {
    return (this.#closing ??= new Promise((resolve) => this.#handles.closeAll(resolve)));
  }

  /** If the disk is closing, fails `done` with `closed` and returns true. */
  #failIfClosing(verb: string, path: string, done: DiskDone): boolean {
    if (this.#closing === null) return false;
    const reason = `cannot ${verb} ${path}: the disk has been closed`;
    setImmediate(done, new DiskError('closed', path, reason));
    return true;
  }

  /** Runs an asynchronous operation that needs no cached descriptor. */
  #runAsync(
    verb: string,
    path: string,
    done: DiskDone,
    operate: (finish: (error: Error | null) => void) => void,
  ): void {
    if (this.#failIfClosing(verb, path, done)) return;
    const endOperation = this.#handles.beginOperation();
    operate((error) => {
      endOperation();
      done(error === null ? null : diskError(verb, path, error));
    });
  }

  /**
   * Runs an asynchronous operation on the file's cached descriptor, which stays open until the operation
   * ends.
   */
  #runOnFile(
    verb: string,
    name: string,
    done: DiskDone,
    operate: (file: number, finish: (error: Error | null) => void) => void,
  ): void {
    const path = this.pathOf(name);
    if (this.#failIfClosing(verb, path, done)) return;
    try {
      const { descriptor, release } = this.#handles.borrow(path);
      operate(descriptor, (error) => {
        release();
        done(error === null ? null : diskError(verb, path, error));
      });
    } catch (error) {
      setImmediate(done, diskError(verb, path, error));
    }
  }

  /** Runs a blocking operation, and converts its errors to `DiskError`. */
  #runSync<T>(verb: string, path: string, operate: () => T): T {
    try {
      return operate();
    } catch (error) {
      throw diskError(verb, path, error);
    }
  }
}

/** Reads until `into` is full or the file ends. */
function readFullySync(file: number, offset: number, into: Uint8Array): Uint8Array {
  let read = 0;
  while (read < into.byteLength) {
    const count = fs.readSync(file, into, read, into.byteLength - read, offset + read);
    if (count === 0) break;
    read += count;
  }
  return into.subarray(0, read);
}

/**
 * Reads asynchronously from `offset` of the file, until `target` is full or the file ends. The first `from`
 * bytes of `target` are already filled: after a short read, the function calls itself for the rest.
 */
function readFully(
  target: Uint8Array,
  from: number,
  file: number,
  offset: number,
  finish: (error: Error | null, read: number) => void,
): void {
  fs.read(file, target, from, target.byteLength - from, offset + from, (error, read) => {
    const length = from + read;
    if (error !== null || read === 0 || length === target.byteLength) finish(error, length);
    else readFully(target, length, file, offset, finish);
  });
}

/**
 * Writes all chunks, continuing after short writes. Skips empty chunks, so that a write of zero bytes always
 * means failure.
 */
function writeChunks(file: number, offset: number, chunks: readonly Uint8Array[]): Error | null {
  let rest: readonly Uint8Array[] = chunks.filter(({ byteLength }) => byteLength > 0);
  let at = offset;
  try {
    while (rest.length > 0) {
      const written = fs.writevSync(file, rest, at);
      if (written === 0) return new Error('the system wrote nothing');
      rest = remainingChunks(rest, written);
      at += written;
    }
    return null;
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}

/** Returns what remains of the chunks after their first `written` bytes. */
function remainingChunks(chunks: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let bytesToSkip = written;
  let at = 0;
  for (const chunk of chunks) {
    if (bytesToSkip < chunk.byteLength) return [chunk.subarray(bytesToSkip), ...chunks.slice(at + 1)];
    bytesToSkip -= chunk.byteLength;
    at += 1;
  }
  return [];
}

/**
 * Returns the error for a failed sync. Its code is always `io`, even if the system reports a full disk,
 * because the file's content is then unknown, and retrying does not help.
 */
function syncError(path: string, cause: Error): DiskError {
  return new DiskError('io', path, `cannot sync ${path}: ${cause.message}`, { cause });
}

function diskError(verb: string, path: string, cause: unknown): DiskError {
  if (cause instanceof DiskError) return cause;
  const { message } = cause as Error;
  return new DiskError(diskErrorCode(cause), path, `cannot ${verb} ${path}: ${message}`, { cause });
}

/**
 * The zeros for one write of `fillWithZeros`. The size is a compromise. Linux may cache the data of a large
 * write as one unit, and ext4 then scans all blocks of that unit on every small write into it. With writes of
 * 1 MiB, later appends to the log took 25% longer. Writes below 256 KiB gain little, and each costs a trip
 * through the thread pool.
 */
const ZEROS = new Uint8Array(256 * 1024);

type ReserveDone = (error: Error | null, descriptor: number | null) => void;

/**
 * Creates a file of zeros. They are really written, so that later writes neither need space nor change the
 * file's size. The file is filled and synced under a temporary name and then renamed, so it is either
 * complete or absent. Calls back with its open descriptor, or with an error after cleaning up.
 */
function fillWithZeros(tempPath: string, path: string, bytes: number, done: ReserveDone): void {
  fs.open(tempPath, 'w+', 0o600, (error, file) => {
    if (error !== null) return done(error, null);

    // The steps are `fill`, which calls itself until the file is full, and `publish`. Any error ends in
    // `abort`.
    const abort = (error: Error): void => {
      fs.close(file, () => fs.unlink(tempPath, () => done(error, null)));
    };

    const publish = (): void => {
      renameDurably(tempPath, path, (error) => (error === null ? done(null, file) : abort(error)));
    };

    const fill = (from: number): void => {
      if (from >= bytes) {
        fs.fsync(file, (error) => (error === null ? publish() : abort(error)));
        return;
      }
      fs.write(file, ZEROS, 0, Math.min(ZEROS.byteLength, bytes - from), from, (error, written) => {
        if (error !== null) return abort(error);
        const to = from + written;
        // Sync whenever the write has crossed a multiple of `syncEveryBytes`.
        const isSyncDue = Math.floor(to / syncEveryBytes()) > Math.floor(from / syncEveryBytes());
        if (isSyncDue) fs.fdatasync(file, (error) => (error === null ? fill(to) : abort(error)));
        else fill(to);
      });
    };

    try {
      adoptFile(file, tempPath);
    } catch (error) {
      return abort(error as Error);
    }
    fill(0);
  });
}

/**
 * Renames a file and syncs its folder, in the background. After a shortage, callers go on using the file that
 * had the name. So the folder is opened first, and a failed sync is never reported as a shortage.
 */
function renameDurably(from: string, to: string, done: (error: Error | null) => void): void {
  fs.open(dirname(to), 'r', (error, folder) => {
    if (error !== null) return done(error);

    const finish = (error: Error | null): void => fs.close(folder, () => done(error));
    fs.rename(from, to, (error) => {
      if (error !== null) return finish(error);
      fs.fsync(folder, (error) => finish(error === null ? null : syncError(dirname(to), error)));
    });
  });
}

interface Handle {
  readonly descriptor: number;
  /**
   * Operations pending in the thread pool. Closing now could send them to another file that reuses the
   * descriptor number.
   */
  inFlight: number;
  /** The descriptor has left the cache, and is closed as soon as no operation is pending. */
  retired: boolean;
}

const MAX_CACHED_DESCRIPTORS = 8;

/** A small LRU cache of open descriptors. A descriptor is closed only when it has no pending operation. */
class FileHandles {
  readonly #handles = new Map<string, Handle>();
  #inFlight = 0;
  /** The callback of `closeAll`, until the last pending operation (`#inFlight`) has finished. */
  #whenIdle: (() => void) | null = null;
  #closing = false;

  /** Adds an open descriptor under this path, replacing any cached one. */
  adopt(path: string, descriptor: number): void {
    if (this.#closing) {
      fs.closeSync(descriptor);
      return;
    }

    const replaced = this.#handles.get(path);
    this.#handles.delete(path);
    if (replaced !== undefined) this.#retire(replaced);
    this.#addToCache(path, descriptor);
  }

  /** A descriptor for one synchronous operation. Throws what `openSync` throws. */
  descriptor(path: string): number {
    return this.#getOrOpen(path).descriptor;
  }

  /** A descriptor that stays open until `release` is called. */
  borrow(path: string): { readonly descriptor: number; readonly release: () => void } {
    const handle = this.#getOrOpen(path);
    handle.inFlight += 1;
    return { descriptor: handle.descriptor, release: this.#releaser(handle) };
  }

  /**
   * Closes this path's descriptor once it is idle. Called when the file is about to be replaced, renamed or
   * removed.
   */
  forget(path: string): void {
    const handle = this.#handles.get(path);
    this.#handles.delete(path);
    if (handle !== undefined) this.#retire(handle);
  }

  /** Counts a pending operation. Returns the function to call when it has finished. */
  beginOperation(): () => void {
    this.#inFlight += 1;
    return () => {
      this.#inFlight -= 1;
      this.#notifyIfIdle();
    };
  }

  /** Closes every descriptor once it is idle, then calls back. */
  closeAll(closed: () => void): void {
    this.#closing = true;
    this.#whenIdle = closed;
    const handles = [...this.#handles.values()];
    this.#handles.clear();
    for (const handle of handles) this.#retire(handle);
    this.#notifyIfIdle();
  }

  #getOrOpen(path: string): Handle {
    const open = this.#handles.get(path);
    if (open !== undefined) {
      // A map keeps the order of insertion, so this makes the handle the most recently used.
      this.#handles.delete(path);
      this.#handles.set(path, open);
      return open;
    }
    return this.#addToCache(path, fs.openSync(path, 'r+'));
  }

  /** Evicts before inserting, so that the new descriptor is not closed before its use. */
  #addToCache(path: string, descriptor: number): Handle {
    this.#evictIfFull();
    const handle: Handle = { descriptor, inFlight: 0, retired: false };
    this.#handles.set(path, handle);
    return handle;
  }

  #releaser(handle: Handle): () => void {
    const endOperation = this.beginOperation();
    return () => {
      handle.inFlight -= 1;
      if (handle.retired) this.#retire(handle);
      endOperation();
    };
  }

  #evictIfFull(): void {
    for (const [path, handle] of this.#handles) {
      if (this.#handles.size < MAX_CACHED_DESCRIPTORS) return;
      if (handle.inFlight > 0) continue;
      this.#handles.delete(path);
      this.#retire(handle);
    }
  }

  /** Closes the descriptor if it is idle. Otherwise each pending operation calls this again when it ends. */
  #retire(handle: Handle): void {
    handle.retired = true;
    if (handle.inFlight === 0) fs.closeSync(handle.descriptor);
  }

  #notifyIfIdle(): void {
    if (this.#inFlight > 0 || this.#whenIdle === null) return;
    const notify = this.#whenIdle;
    this.#whenIdle = null;
    notify();
  }
}
