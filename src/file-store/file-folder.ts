import { existsSync } from 'node:fs';
import { mkdir, open, readFile, readdir, rename, rm, stat, statfs, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createHash, randomBytes } from 'node:crypto';
import { FileFolderError, explain, isFileId, readUpload, type NamedFile, type Upload } from './upload.ts';

/** Room that is left to the log: uploads are refused before the chat has to stop. */
export const ROOM_FOR_THE_LOG = 512 * 2 ** 20;
const LOOK_FOR_ROOM_EVERY_BYTES = 16 * 2 ** 20;

export interface HeldFile {
  readonly id: string;
  readonly bytes: number;
  readonly sinceMs: number;
}

/**
 * The bytes of files, each as `ID` in one folder, with what is known of it beside it. A file under its own name is whole and durable. Only its owner may read the
 * folder.
 */
export class FileFolder {
  readonly path: string;
  /** All that is written here. */
  readonly writing = new SerialQueue();
  /** Paths of what this process has begun. */
  readonly unfinished = new Set<string>();
  readonly #leaveFree: number;
  /** Written since somebody looked how much room there is, by all files together. */
  #grown = 0;

  constructor(path: string, leaveFree = ROOM_FOR_THE_LOG) {
    this.path = path;
    this.#leaveFree = leaveFree;
  }

  /** Removes what an earlier process left unfinished, and makes durable what it had finished just before it died. */
  clean(): Promise<void> {
    return this.writing
      .run(async () => {
        const names = new Set(await this.#names());
        for (const name of names) {
          const path = join(this.path, name);
          const isLeft = name.endsWith(PART) && !this.unfinished.has(path);
          const isOfNone = name.endsWith(NOTES) && !names.has(name.slice(0, -NOTES.length));
          if (isLeft || isOfNone) await rm(path, { force: true });
        }
        if (names.size > 0) await syncFolder(this.path);
      })
      .catch(explain);
  }

  /** All files that are whole. One look after the other: thousands at once would keep the log waiting. */
  async list(): Promise<readonly HeldFile[]> {
    const files: HeldFile[] = [];
    for (const name of await this.#names()) {
      const file = isFileId(name) ? await this.look(name) : null;
      if (file !== null) files.push(file);
    }
    return files;
  }

  async look(id: string): Promise<HeldFile | null> {
    try {
      const { size, mtimeMs } = await stat(this.fileOf(id));
      return { id, bytes: size, sinceMs: mtimeMs };
    } catch {
      return null;
    }
  }

  /** Another text as soon as somebody has removed or replaced the folder. */
  async identity(): Promise<string> {
    try {
      const { dev, ino } = await stat(this.path);
      return `${dev} ${ino}`;
    } catch {
      return '';
    }
  }

  fileOf(id: string): string {
    return join(this.path, id);
  }

  /** What is known of a file besides its bytes; null if nothing is. */
  async notes(id: string): Promise<Upload | null> {
    try {
      return readUpload(await readFile(`${this.fileOf(id)}${NOTES}`, 'utf8'));
    } catch {
      return null;
    }
  }

  /** What the bytes of a file had as their checksum when they came; null if there is no file, or nobody knows. */
  async checksumThere(id: string): Promise<string | null> {
    const notes = await this.notes(id);
    return notes === null || (await this.look(id)) === null ? null : notes.checksum;
  }

  /** Begins a file. @throws {FileFolderError} `full` if the disk has no room for so many bytes. */
  async begin(id: string, bytes = 0): Promise<IncomingFile> {
    await this.#make();
    await this.checkRoom(bytes);
    return IncomingFile.begin(this, id);
  }

  /** @throws {FileFolderError} `full` */
  async checkRoom(bytes: number): Promise<void> {
    const { bavail, bsize } = await statfs(existsSync(this.path) ? this.path : dirname(this.path));
    if (bavail * bsize - bytes < this.#leaveFree)
      throw new FileFolderError('full', 'this node has no disk space for more files');
  }

  /** So many bytes are about to be written. @throws {FileFolderError} `full` */
  async grows(bytes: number): Promise<void> {
    this.#grown += bytes;
    if (this.#grown < LOOK_FOR_ROOM_EVERY_BYTES) return;
    // If there is none, everybody who goes on writing is told.
    await this.checkRoom(bytes);
    this.#grown = 0;
  }

  remove(id: string): Promise<void> {
    return this.writing.run(async () => {
      await rm(this.fileOf(id), { force: true });
      await rm(`${this.fileOf(id)}${NOTES}`, { force: true });
    });
  }

  /** Not with the folders above it: if the data folder is gone, it is not for this to make another. */
  async #make(): Promise<void> {
    try {
      await mkdir(this.path, { mode: 0o700 });
      await syncFolder(dirname(this.path));
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code === 'ENOENT')
        throw new FileFolderError('gone', 'the data folder of this node is gone', { cause });
      if (code !== 'EEXIST') explain(cause);
    }
  }

  async #names(): Promise<readonly string[]> {
    try {
      return await readdir(this.path);
    } catch {
      return [];
    }
  }
}

/** What is still arriving. A file with this ending was left behind by a process that died. */
const PART = '.part';
/** What is known of a file lies beside it, under its name with this ending. */
const NOTES = '.json';
/** Files are synced after so many bytes: with more to write at once, the disk would make the log wait. */
const SYNC_EVERY_BYTES = 2 ** 20;

/** A file as it arrives. Its bytes are at `path` from the first one on, so that they can be passed on meanwhile. */
export class IncomingFile {
  readonly id: string;
  readonly path: string;
  readonly #folder: FileFolder;
  readonly #handle: FileHandle;
  readonly #hash = createHash('sha256');
  #checksum: string | null = null;
  #bytes = 0;
  #synced = 0;

  private constructor(folder: FileFolder, id: string, path: string, handle: FileHandle) {
    this.#folder = folder;
    this.id = id;
    this.path = path;
    this.#handle = handle;
  }

  static async begin(folder: FileFolder, id: string): Promise<IncomingFile> {
    const path = asideOf(folder.fileOf(id));
    folder.unfinished.add(path);
    try {
      return new IncomingFile(folder, id, path, await open(path, 'wx', 0o600));
    } catch (error) {
      folder.unfinished.delete(path);
      return explain(error);
    }
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** One call after the other. @throws {FileFolderError} `full` */
  async write(chunk: Uint8Array): Promise<void> {
    const { writing } = this.#folder;
    await this.#folder.grows(chunk.byteLength);
    this.#hash.update(chunk);
    await writing
      .run(async () => {
        for (let at = 0; at < chunk.byteLength;) {
          const { bytesWritten } = await this.#handle.write(chunk, at, chunk.byteLength - at, this.#bytes);
          at += bytesWritten;
          this.#bytes += bytesWritten;
        }
      })
      .catch(explain);
    if (this.#bytes - this.#synced < SYNC_EVERY_BYTES) return;
    this.#synced = this.#bytes;
    await writing.run(() => this.#handle.datasync()).catch(explain);
  }

  /** Of all bytes: no more may come. */
  checksum(): string {
    return (this.#checksum ??= this.#hash.digest('hex'));
  }

  /**
   * Gives the file its name, durably.
   * @param meant the checksum that a message names, which decides if two files came under one ID; null: none does yet, and the first one stays.
   * @throws {FileFolderError} `damaged` if the bytes are others than those that are meant, `taken` if there is another file of that name.
   */
  async keep(upload: Upload, meant: string | null = null): Promise<void> {
    const checksum = this.checksum();
    if (checksum !== upload.checksum || this.#bytes !== upload.bytes)
      throw new FileFolderError('damaged', 'the file was corrupted in transit');
    const there = meant ?? (await this.#folder.checksumThere(this.id)) ?? checksum;
    if (there !== checksum) throw new FileFolderError('taken', 'a different file already has this name');
    const { writing, path: folder } = this.#folder;
    const file = this.#folder.fileOf(this.id);
    await writing
      .run(async () => {
        await this.#handle.sync();
        await this.#handle.close();
        await this.#writeNotes(`${file}${NOTES}`, JSON.stringify(upload));
        await rename(this.path, file);
        await syncFolder(folder);
      })
      .catch(explain);
    this.#folder.unfinished.delete(this.path);
  }

  /** Leaves nothing of what has arrived. */
  async drop(): Promise<void> {
    await this.#handle.close().catch(() => undefined);
    await rm(this.path, { force: true }).catch(() => undefined);
    this.#folder.unfinished.delete(this.path);
  }

  async #writeNotes(path: string, text: string): Promise<void> {
    const aside = asideOf(path);
    try {
      const handle = await open(aside, 'wx', 0o600);
      try {
        await handle.writeFile(text);
        await handle.sync();
      } finally {
        await handle.close();
      }
      await rename(aside, path);
    } catch (error) {
      await rm(aside, { force: true });
      throw error;
    }
  }
}

const asideOf = (path: string): string => `${path}.${randomBytes(4).toString('hex')}${PART}`;

/** Makes the names in a folder durable. */
async function syncFolder(path: string): Promise<void> {
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Does one thing after the other. So files never take more than one of the few threads that the log is written with, too. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();
  #busyMs = 0;

  run<Done>(work: () => Promise<Done>): Promise<Done> {
    const done = this.#last.then(() => this.#time(work));
    this.#last = done.catch(() => undefined);
    return done;
  }

  /** For how long there was something to do since the last call. */
  takeBusyMs(): number {
    const busyMs = this.#busyMs;
    this.#busyMs = 0;
    return busyMs;
  }

  async #time<Done>(work: () => Promise<Done>): Promise<Done> {
    const beganMs = performance.now();
    try {
      return await work();
    } finally {
      this.#busyMs += performance.now() - beganMs;
    }
  }
}

/** Read with each step. Four steps a second read 10 GB in a day. */
const STEP_BYTES = 32 * 1_024;

/** Reads the files on this disk one after the other, a little at a time: disks forget, and nobody would notice until the last good copy is gone. */
export class Scrubber {
  readonly #folder: FileFolder;
  readonly #named: () => Iterable<NamedFile>;
  readonly #onDamaged: (file: NamedFile) => void;
  readonly #buffer = Buffer.alloc(STEP_BYTES);
  #round: AsyncGenerator<void, void> | null = null;
  #isAtWork = false;

  /**
   * @param named the files on this disk that messages have. It is read on as their turn comes.
   * @param onDamaged the bytes of this file are not those that were sent.
   */
  constructor(folder: FileFolder, named: () => Iterable<NamedFile>, onDamaged: (file: NamedFile) => void) {
    this.#folder = folder;
    this.#named = named;
    this.#onDamaged = onDamaged;
  }

  /** Reads on. @returns whether a round has ended: all files were read. */
  async step(): Promise<boolean> {
    if (this.#isAtWork) return false;
    this.#isAtWork = true;
    try {
      this.#round ??= this.#scrub();
      const { done = false } = await this.#round.next();
      if (done) this.#round = null;
      return done;
    } finally {
      this.#isAtWork = false;
    }
  }

  async close(): Promise<void> {
    await this.#round?.return();
  }

  async *#scrub(): AsyncGenerator<void, void> {
    for (const file of this.#named()) {
      const checksum = yield* this.#read(file.id);
      // A file that is gone is looked after elsewhere.
      if (checksum !== null && checksum !== file.checksum) this.#onDamaged(file);
    }
  }

  /** @returns its checksum; null if it is gone. */
  async *#read(id: string): AsyncGenerator<void, string | null> {
    const handle = await open(this.#folder.fileOf(id), 'r').catch(() => null);
    if (handle === null) return null;
    try {
      const hash = createHash('sha256');
      for (;;) {
        const { bytesRead } = await handle.read(this.#buffer, 0, STEP_BYTES, null);
        if (bytesRead === 0) return hash.digest('hex');
        hash.update(this.#buffer.subarray(0, bytesRead));
        yield;
      }
    } catch {
      // The disk cannot read it any more.
      return '';
    } finally {
      await handle.close();
    }
  }
}
