import * as fs from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import { ASIDE, adoptFile, makeFolder, replaceFile, syncFolder, writeWhole } from './durable-files.ts';
import { uncountedBytes } from '../base/memory.ts';
import {
  DiskError,
  SYNC_EVERY_BYTES,
  diskErrorCode,
  type Disk,
  type DiskDone,
  type DiskReadDone,
  type FilePart,
} from './disk.ts';

/** A folder of the real file system. */
export class NodeDisk implements Disk {
  readonly #folder: string;
  readonly #handles = new FileHandles();
  #closing: Promise<void> | null = null;

  constructor(folder: string) {
    this.#folder = resolve(folder);
  }

  list(): readonly string[] {
    return this.#told('list', this.#folder, () => {
      makeFolder(this.#folder);
      syncFolder(this.#folder);
      const names = fs.readdirSync(this.#folder, { withFileTypes: true });
      return names
        .filter((entry) => entry.isFile() && !entry.name.endsWith(ASIDE))
        .map(({ name }) => name)
        .sort();
    });
  }

  get freeBytes(): number {
    try {
      const { bavail, blocks, bsize } = fs.statfsSync(this.#folder);
      // Some file systems do not tell, and say that they have no blocks at all.
      return blocks === 0 ? Infinity : bavail * bsize;
    } catch {
      return Infinity;
    }
  }

  pathOf(name: string): string {
    return this.#folder + sep + name;
  }

  readFile(name: string): Uint8Array {
    const path = this.pathOf(name);
    return this.#told('read', path, () => {
      const file = fs.openSync(path, 'r');
      try {
        return readAll(file, 0, uncountedBytes(fs.fstatSync(file).size));
      } finally {
        fs.closeSync(file);
      }
    });
  }

  readRange(name: string, offset: number, into: Uint8Array): Uint8Array {
    const path = this.pathOf(name);
    return this.#told('read', path, () => readAll(this.#handles.descriptor(path), offset, into));
  }

  /** Another file has this name now, and is opened when it is next needed. */
  reopen(name: string): void {
    this.#handles.forget(this.pathOf(name));
  }

  rename(from: string, to: string): void {
    const path = this.pathOf(from);
    this.#told('rename', path, () => {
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
        // It takes room, and nothing else.
      }
    }
  }

  replaceFile(name: string, bytes: Uint8Array): void {
    const path = this.pathOf(name);
    this.#told('write', path, () => replaceFile(path, bytes));
  }

  writeDurably(name: string, offset: number, bytes: Uint8Array): void {
    const path = this.pathOf(name);
    this.#told('write', path, () => {
      const file = this.#handles.descriptor(path);
      fs.fdatasyncSync(file);
      writeWhole(file, bytes, offset);
      fs.fdatasyncSync(file);
    });
  }

  write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void {
    // Into the system's cache, which takes microseconds: less than a trip through the thread pool. The sync makes that trip.
    this.#run('write', name, done, (file, finish) => {
      const error = writeChunks(file, offset, chunks);
      process.nextTick(finish, error);
    });
  }

  sync(name: string, done: DiskDone): void {
    this.#run('sync', name, done, (file, finish) => fs.fdatasync(file, finish));
  }

  writeInOrder(name: string, parts: readonly FilePart[], done: DiskDone): void {
    this.#run('write', name, done, (file, finish) => {
      for (const { offset, chunks } of parts) {
        const error = writeChunks(file, offset, chunks);
        if (error !== null) return process.nextTick(finish, error);
      }
      fs.fdatasync(file, (error) => finish(error === null ? null : syncError(this.pathOf(name), error)));
    });
  }

  read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void {
    let length = 0;
    this.#run(
      'read',
      name,
      (error) => (error === null ? done(null, into.subarray(0, length)) : done(error, null)),
      (file, finish) =>
        readInto(into, 0, file, offset, (error, read) => {
          length = read;
          finish(error);
        }),
    );
  }

  create(name: string, done: DiskDone): void {
    const path = this.pathOf(name);
    this.#enter('create', path, done, (finish) =>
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
    this.#enter('rename', path, done, (finish) => {
      this.#handles.forget(path);
      this.#handles.forget(this.pathOf(to));
      fs.rename(path, this.pathOf(to), (error) => {
        if (error === null) syncFolderLater(this.#folder, finish);
        else finish(error);
      });
    });
  }

  remove(name: string): void {
    if (this.#closing !== null) return;
    const path = this.pathOf(name);
    this.#handles.forget(path);
    fs.unlink(path, this.#handles.enter());
  }

  reserve(name: string, bytes: number, done: DiskDone): void {
    const path = this.pathOf(name);
    const aside = `${path}${ASIDE}`;
    this.#enter('reserve', path, done, (finish) =>
      fillWithZeros(aside, path, bytes, (error, descriptor) => {
        if (descriptor !== null) this.#handles.adopt(path, descriptor);
        finish(error);
      }),
    );
  }

  /**
   * Closes all files once what is on its way to them has ended. Whatever is asked of the disk from now on that does not block is refused:
   * another may have the folder.
   */
  close(): Promise<void> {
    return (this.#closing ??= new Promise((resolve) => this.#handles.closeAll(resolve)));
  }

  /** Whether it is being closed; then `done` is told so. */
  #refuses(verb: string, path: string, done: DiskDone): boolean {
    if (this.#closing === null) return false;
    const why = `cannot ${verb} ${path}: the disk has been closed`;
    setImmediate(done, new DiskError('closed', path, why));
    return true;
  }

  /** For what opens its own file. */
  #enter(
    verb: string,
    path: string,
    done: DiskDone,
    operate: (finish: (error: Error | null) => void) => void,
  ): void {
    if (this.#refuses(verb, path, done)) return;
    const leave = this.#handles.enter();
    operate((error) => {
      leave();
      done(error === null ? null : diskError(verb, path, error));
    });
  }

  #run(
    verb: string,
    name: string,
    done: DiskDone,
    operate: (file: number, finish: (error: Error | null) => void) => void,
  ): void {
    const path = this.pathOf(name);
    if (this.#refuses(verb, path, done)) return;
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

  #told<T>(verb: string, path: string, operate: () => T): T {
    try {
      return operate();
    } catch (error) {
      throw diskError(verb, path, error);
    }
  }
}

/** Reads until the memory is full, or the file ends. */
function readAll(file: number, offset: number, into: Uint8Array): Uint8Array {
  let read = 0;
  for (let more = 1; more > 0 && read < into.byteLength; read += more) {
    more = fs.readSync(file, into, read, into.byteLength - read, offset + read);
  }
  return into.subarray(0, read);
}

/** The kernel may give less than was asked for: then the rest is read after it, unless the file ends there. */
function readInto(
  target: Uint8Array,
  from: number,
  file: number,
  offset: number,
  finish: (error: Error | null, read: number) => void,
): void {
  fs.read(file, target, from, target.byteLength - from, offset + from, (error, read) => {
    const length = from + read;
    if (error !== null || read === 0 || length === target.byteLength) finish(error, length);
    else readInto(target, length, file, offset, finish);
  });
}

/** The kernel may take less than it was given: then the rest is written after it. Of nothing it takes nothing, which is no failure. */
function writeChunks(file: number, offset: number, chunks: readonly Uint8Array[]): Error | null {
  let rest: readonly Uint8Array[] = chunks.filter(({ byteLength }) => byteLength > 0);
  let at = offset;
  try {
    while (rest.length > 0) {
      const written = fs.writevSync(file, rest, at);
      if (written === 0) return new Error('the system wrote nothing');
      rest = after(rest, written);
      at += written;
    }
    return null;
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}

function after(chunks: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let left = written;
  let at = 0;
  for (const chunk of chunks) {
    if (left < chunk.byteLength) return [chunk.subarray(left), ...chunks.slice(at + 1)];
    left -= chunk.byteLength;
    at += 1;
  }
  return [];
}

/** Always `io`, even if the system says that there is no room: after a failed sync nobody knows what is on the disk, and writing again does not help. */
function syncError(path: string, cause: Error): DiskError {
  return new DiskError('io', path, `cannot sync ${path}: ${cause.message}`, { cause });
}

function diskError(verb: string, path: string, cause: unknown): DiskError {
  if (cause instanceof DiskError) return cause;
  const { message } = cause as Error;
  return new DiskError(diskErrorCode(cause), path, `cannot ${verb} ${path}: ${message}`, { cause });
}

/**
 * So many go in one write. Linux may keep in one piece of its cache what was written so, and ext4 then looks through all blocks of the piece
 * whenever something small is written into it: with a mebibyte a batch took a quarter longer to write. Less than this is hardly better, and
 * each write is a trip through the thread pool.
 */
const ZEROS = new Uint8Array(256 * 1024);

type Reserved = (error: Error | null, descriptor: number | null) => void;

/**
 * Makes a file of zeros: written, not merely promised by the file system, so that later writes neither need room nor
 * change the file's size. It is filled and synced aside and then renamed, so that it is complete or not there.
 * Gives back its open descriptor, or an error after which nothing is left behind.
 */
function fillWithZeros(aside: string, path: string, bytes: number, reserved: Reserved): void {
  fs.open(aside, 'w+', 0o600, (error, file) => {
    if (error !== null) return reserved(error, null);
    const giveUp = (error: Error): void => {
      fs.close(file, () => fs.unlink(aside, () => reserved(error, null)));
    };
    const publish = (): void => {
      fs.rename(aside, path, (error) => {
        if (error !== null) return giveUp(error);
        syncFolderLater(dirname(path), (error) => (error === null ? reserved(null, file) : giveUp(error)));
      });
    };
    const fill = (from: number): void => {
      if (from >= bytes) {
        fs.fsync(file, (error) => (error === null ? publish() : giveUp(error)));
        return;
      }
      fs.write(file, ZEROS, 0, Math.min(ZEROS.byteLength, bytes - from), from, (error, written) => {
        if (error !== null) return giveUp(error);
        const to = from + written;
        if (Math.floor(to / SYNC_EVERY_BYTES) === Math.floor(from / SYNC_EVERY_BYTES)) fill(to);
        else fs.fdatasync(file, (error) => (error === null ? fill(to) : giveUp(error)));
      });
    };
    try {
      adoptFile(file, aside);
    } catch (error) {
      return giveUp(error as Error);
    }
    fill(0);
  });
}

/** Makes the names in a folder durable, in the background. */
function syncFolderLater(folder: string, done: (error: Error | null) => void): void {
  fs.open(folder, 'r', (error, file) => {
    if (error !== null) return done(error);
    fs.fsync(file, (error) => fs.close(file, () => done(error)));
  });
}

interface Handle {
  readonly descriptor: number;
  /** Operations on their way in the thread pool: closing now would let them reach another file that gets the same number. */
  inFlight: number;
  /** Another file has taken the name, or all is being closed: close as soon as nothing is on its way. */
  retired: boolean;
}

const KEPT_OPEN = 8;

/** Keeps the few files open that are being written to, and closes each only when nothing is on its way to it. */
class FileHandles {
  readonly #handles = new Map<string, Handle>();
  #inFlight = 0;
  #whenIdle: (() => void) | null = null;
  #closing = false;

  /** Takes over an open descriptor under this path, in place of any that was open there. */
  adopt(path: string, descriptor: number): void {
    if (this.#closing) {
      fs.closeSync(descriptor);
      return;
    }
    const replaced = this.#handles.get(path);
    this.#handles.delete(path);
    if (replaced !== undefined) this.#retire(replaced);
    this.#keep(path, descriptor);
  }

  /** A descriptor for one synchronous operation. Throws what `openSync` throws. */
  descriptor(path: string): number {
    return this.#handle(path).descriptor;
  }

  /** A descriptor that stays open until `release` is called. */
  borrow(path: string): { readonly descriptor: number; readonly release: () => void } {
    const handle = this.#handle(path);
    handle.inFlight += 1;
    return { descriptor: handle.descriptor, release: this.#releaser(handle) };
  }

  /** Closes the file under this path once nothing is on its way to it: its name is about to mean another file, or none. */
  forget(path: string): void {
    const handle = this.#handles.get(path);
    this.#handles.delete(path);
    if (handle !== undefined) this.#retire(handle);
  }

  /** Counts an operation that opens its own file. */
  enter(): () => void {
    this.#inFlight += 1;
    return () => {
      this.#inFlight -= 1;
      this.#tellIfIdle();
    };
  }

  /** Closes every file, each once nothing is on its way to it; then calls back. */
  closeAll(closed: () => void): void {
    this.#closing = true;
    this.#whenIdle = closed;
    const handles = [...this.#handles.values()];
    this.#handles.clear();
    for (const handle of handles) this.#retire(handle);
    this.#tellIfIdle();
  }

  #handle(path: string): Handle {
    const open = this.#handles.get(path);
    if (open !== undefined) {
      this.#handles.delete(path);
      this.#handles.set(path, open);
      return open;
    }
    return this.#keep(path, fs.openSync(path, 'r+'));
  }

  /** Others go first: this one is about to be used. */
  #keep(path: string, descriptor: number): Handle {
    this.#closeOldest();
    const handle: Handle = { descriptor, inFlight: 0, retired: false };
    this.#handles.set(path, handle);
    return handle;
  }

  #releaser(handle: Handle): () => void {
    const leave = this.enter();
    return () => {
      handle.inFlight -= 1;
      if (handle.retired) this.#retire(handle);
      leave();
    };
  }

  #closeOldest(): void {
    for (const [path, handle] of this.#handles) {
      if (this.#handles.size < KEPT_OPEN) return;
      if (handle.inFlight > 0) continue;
      this.#handles.delete(path);
      this.#retire(handle);
    }
  }

  #retire(handle: Handle): void {
    handle.retired = true;
    if (handle.inFlight === 0) fs.closeSync(handle.descriptor);
  }

  #tellIfIdle(): void {
    if (this.#inFlight > 0 || this.#whenIdle === null) return;
    const tell = this.#whenIdle;
    this.#whenIdle = null;
    tell();
  }
}
