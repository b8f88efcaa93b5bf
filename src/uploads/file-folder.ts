/*
 * Uploaded files on disk. `FileFolder` manages their folder. `IncomingFile` writes one file under a temporary
 * name, and renames it once it is complete and durable.
 */

import { constants, existsSync } from 'node:fs';
import {
  access,
  mkdir,
  open,
  readFile,
  readdir,
  rename,
  rm,
  stat,
  statfs,
  utimes,
  type FileHandle,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createHash, randomBytes } from 'node:crypto';
import { fixedSize } from '../base/fixed-size.ts';
import { MIB } from '../base/units.ts';
import { diskSpace } from '../disk/disk-space.ts';
import { isNotFound } from '../disk/disk.ts';
import { DiskStalledError, type DiskStall } from '../disk/stall-watch.ts';
import {
  FileFolderError,
  rethrowAsFolderError,
  isFileId,
  readUpload,
  type ReferencedFile,
  type Upload,
} from './upload.ts';
import { SerialQueue } from './serial-queue.ts';

/** Disk space reserved for the Raft log. Uploads are refused before the chat has to stop. */
export const LOG_RESERVE_BYTES = 512 * MIB;
const CHECK_SPACE_EVERY_BYTES = 16 * MIB;

/** Not an upload, but a note that release 1.2.0 must take for a leftover (`node/switch/switch-note.ts`). */
export const SWITCH_NOTE = 'rules-switch.part';

/**
 * What a read does after an error such as EACCES or EIO. Most callers can treat the file as absent, and fetch
 * it again. A caller that would report an absent file as lost must choose `throw`.
 */
export type OnReadError = 'treat-as-absent' | 'throw';

/** A complete file on this node's disk. */
export interface HeldFile {
  readonly id: string;
  readonly bytes: number;
  /** The file's modification time, which a node sets by the common clock. */
  readonly modifiedAtMs: number;
  /** When its inode last changed. Unlike the modification time, no tool can preserve this one. */
  readonly changedAtMs: number;
}

/**
 * The folder of uploaded files. Each is stored as `ID`, with its metadata in `ID.json`. A file under its
 * final name is complete and durable. Only the owner can read the folder.
 */
export class FileFolder {
  readonly path: string;
  /** All writes go through this queue. */
  readonly writeQueue = new SerialQueue();
  /** The temporary files of this process. */
  readonly unfinished = new Set<string>();
  readonly #reserveBytes: number;
  readonly #diskStall: DiskStall | undefined;
  /** Bytes written since the last check of free space. */
  #bytesSinceCheck = 0;
  /** Whether the folder's name is known to be durable. A failed or killed attempt may have created it. */
  #isNameDurable = false;

  constructor(path: string, reserveBytes = LOG_RESERVE_BYTES, diskStall?: DiskStall) {
    this.path = path;
    this.#reserveBytes = reserveBytes;
    this.#diskStall = diskStall;
  }

  /**
   * Runs work for a caller that could turn to another node.
   * @throws {FileFolderError} `stalled` as soon as the disk hangs.
   */
  async unlessHung<Value>(work: () => Promise<Value>): Promise<Value> {
    try {
      return await (this.#diskStall?.unlessStalled(work) ?? work());
    } catch (cause) {
      if (cause instanceof DiskStalledError) throw new FileFolderError('stalled', cause.message, { cause });
      throw cause;
    }
  }

  /**
   * Removes the temporary files of an earlier process, and syncs the files that it finished just before it
   * died.
   */
  clean(): Promise<void> {
    return this.writeQueue
      .run(async () => {
        const names = new Set(await this.#fileNames('treat-as-absent'));
        for (const name of names) {
          const path = join(this.path, name);
          const isLeftover = name.endsWith(PART_SUFFIX) && name !== SWITCH_NOTE && !this.unfinished.has(path);
          const isOrphanMetadata =
            name.endsWith(METADATA_SUFFIX) && !names.has(name.slice(0, -METADATA_SUFFIX.length));
          if (isLeftover || isOrphanMetadata) await rm(path, { force: true });
        }
        if (names.size > 0) await syncFolder(this.path);
      })
      .catch(rethrowAsFolderError);
  }

  /**
   * Lists complete files. It calls `stat` for one at a time, because thousands of parallel calls would delay
   * the log's disk I/O.
   */
  async list(onError: OnReadError = 'treat-as-absent'): Promise<readonly HeldFile[]> {
    const files: HeldFile[] = [];
    for (const name of await this.#fileNames(onError)) {
      const file = isFileId(name) ? await this.statFile(name, onError) : null;
      if (file !== null) files.push(file);
    }
    return files;
  }

  async statFile(id: string, onError: OnReadError = 'treat-as-absent'): Promise<HeldFile | null> {
    try {
      const { size, mtimeMs, ctimeMs } = await stat(this.pathOf(id));
      return { id, bytes: size, modifiedAtMs: mtimeMs, changedAtMs: ctimeMs };
    } catch (error) {
      if (onError === 'throw' && !isNotFound(error)) throw error;
      return null;
    }
  }

  /** Like `statFile`, but throws if this process may not read the file, as after a copy by root. */
  async statReadable(id: string): Promise<HeldFile | null> {
    await access(this.pathOf(id), constants.R_OK).catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
    });
    return this.statFile(id, 'throw');
  }

  /** A value that changes when the folder is removed or replaced. It is empty while the folder is missing. */
  async identity(): Promise<string> {
    try {
      const { dev, ino } = await stat(this.path);
      return `${dev} ${ino}`;
    } catch {
      return '';
    }
  }

  pathOf(id: string): string {
    return join(this.path, id);
  }

  /** A file's metadata; null if it is missing or unreadable. */
  async readMetadata(id: string): Promise<Upload | null> {
    try {
      return readUpload(await readFile(`${this.pathOf(id)}${METADATA_SUFFIX}`, 'utf8'));
    } catch {
      return null;
    }
  }

  /**
   * The metadata of a message's file. The message decides, because the metadata on disk may be lost or wrong.
   * Only the dimensions and the uploader come from there.
   */
  async metadataOf({ id, name, type, bytes, checksum }: ReferencedFile): Promise<Upload> {
    const stored = await this.readMetadata(id);
    return { width: null, height: null, account: 0, ...stored, id, name, type, bytes, checksum };
  }

  /** Updates a file's metadata with the checksum that its bytes were found to have. */
  recordChecksum(file: ReferencedFile, checksum: string): Promise<void> {
    return this.writeQueue.run(async () => {
      const recorded = (await this.readMetadata(file.id)) ?? file;
      if (recorded.checksum === checksum || (await this.statFile(file.id)) === null) return;

      const metadata = { ...(await this.metadataOf(file)), checksum };
      await writeAtomically(`${this.pathOf(file.id)}${METADATA_SUFFIX}`, JSON.stringify(metadata));
    });
  }

  /** The checksum that was last recorded; null if the file or its metadata is missing. */
  async storedChecksum(id: string): Promise<string | null> {
    const metadata = await this.readMetadata(id);
    return metadata === null || (await this.statFile(id)) === null ? null : metadata.checksum;
  }

  /** Creates a temporary file. @throws {FileFolderError} `full` if the disk lacks space for `bytes`. */
  async begin(id: string, bytes = 0): Promise<IncomingFile> {
    await this.make();
    await this.checkFreeSpace(bytes);
    return IncomingFile.begin(this, id);
  }

  /** @throws {FileFolderError} `full` */
  async checkFreeSpace(bytes: number): Promise<void> {
    const folder = existsSync(this.path) ? this.path : dirname(this.path);
    if (diskSpace(folder, await statfs(folder)).freeBytes - bytes < this.#reserveBytes)
      throw new FileFolderError('full', 'this node has no disk space for more files');
  }

  /**
   * Counts bytes before they are written, and checks free space periodically. @throws {FileFolderError}
   * `full`
   */
  async countWrite(bytes: number): Promise<void> {
    this.#bytesSinceCheck += bytes;
    if (this.#bytesSinceCheck < CHECK_SPACE_EVERY_BYTES) return;
    // On a full disk the counter is not reset, so every later write fails too.
    await this.checkFreeSpace(bytes);
    this.#bytesSinceCheck = 0;
  }

  /** Sets the modification time of a file in this folder. If the system refuses, its own time stays. */
  async setDate(path: string, dateMs: number): Promise<void> {
    await utimes(path, new Date(dateMs), new Date(dateMs)).catch(() => undefined);
  }

  remove(id: string): Promise<void> {
    return this.writeQueue.run(async () => {
      await rm(this.pathOf(id), { force: true });
      await rm(`${this.pathOf(id)}${METADATA_SUFFIX}`, { force: true });
    });
  }

  /** Creates the folder, but not its parents. A data folder that was removed must not be recreated here. */
  async make(): Promise<void> {
    try {
      await mkdir(this.path, { mode: 0o700 });
      this.#isNameDurable = false;
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code === 'ENOENT')
        throw new FileFolderError('gone', 'the data folder of this node is gone', { cause });
      if (code !== 'EEXIST') rethrowAsFolderError(cause);
    }

    if (this.#isNameDurable) return;
    await syncFolder(dirname(this.path)).catch(rethrowAsFolderError);
    this.#isNameDurable = true;
  }

  async #fileNames(onError: OnReadError): Promise<readonly string[]> {
    try {
      return await readdir(this.path);
    } catch (error) {
      if (onError === 'throw' && !isNotFound(error)) throw error;
      return [];
    }
  }
}

/** The suffix of a file that is still arriving, or that a crashed process left behind. */
const PART_SUFFIX = '.part';
/** The suffix of a file's metadata. */
const METADATA_SUFFIX = '.json';
/** Syncing larger amounts at once would delay the log's own syncs. */
const syncEveryBytes = fixedSize({ usual: MIB, small: 2_048 });

/** A file that is being written. Its bytes can be read at `path` meanwhile. */
export class IncomingFile {
  readonly id: string;
  readonly path: string;
  readonly #folder: FileFolder;
  readonly #handle: FileHandle;
  readonly #hash = createHash('sha256');
  #checksum: string | null = null;
  #bytes = 0;
  #syncedBytes = 0;

  private constructor(folder: FileFolder, id: string, path: string, handle: FileHandle) {
    this.#folder = folder;
    this.id = id;
    this.path = path;
    this.#handle = handle;
  }

  static async begin(folder: FileFolder, id: string): Promise<IncomingFile> {
    const path = temporaryPath(folder.pathOf(id));
    folder.unfinished.add(path);
    try {
      return new IncomingFile(folder, id, path, await open(path, 'wx', 0o600));
    } catch (error) {
      folder.unfinished.delete(path);
      return rethrowAsFolderError(error);
    }
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Calls must not overlap. @throws {FileFolderError} `full` */
  async write(chunk: Uint8Array): Promise<void> {
    const { writeQueue } = this.#folder;
    await this.#folder.countWrite(chunk.byteLength);
    this.#hash.update(chunk);
    await writeQueue
      .run(async () => {
        for (let at = 0; at < chunk.byteLength;) {
          const { bytesWritten } = await this.#handle.write(chunk, at, chunk.byteLength - at, this.#bytes);
          at += bytesWritten;
          this.#bytes += bytesWritten;
        }
      })
      .catch(rethrowAsFolderError);

    if (this.#bytes - this.#syncedBytes < syncEveryBytes()) return;
    this.#syncedBytes = this.#bytes;
    await writeQueue.run(() => this.#handle.datasync()).catch(rethrowAsFolderError);
  }

  /** The SHA-256 of the file. No write may follow. */
  checksum(): string {
    return (this.#checksum ??= this.#hash.digest('hex'));
  }

  /**
   * Syncs the file and gives it its final name. Returns its modification time, which is `dateMs` as the
   * file system has stored it.
   * @param expectedChecksum the checksum in the chat message that refers to the file. It decides between two
   *   uploads with one ID. If it is null, the first upload stays.
   * @throws {FileFolderError} `damaged` if the bytes do not match `upload`, `taken` if a different file has
   *   this ID.
   */
  async commit(upload: Upload, dateMs: number, expectedChecksum: string | null = null): Promise<number> {
    const checksum = this.checksum();
    if (checksum !== upload.checksum || this.#bytes !== upload.bytes)
      throw new FileFolderError('damaged', 'the file was corrupted in transit');

    const { writeQueue, path: folder } = this.#folder;
    const file = this.#folder.pathOf(this.id);
    const modifiedAtMs = await writeQueue
      .run(async () => {
        // Checked within the queue. A node then accepts one file per ID, so only one can reach a majority.
        // The message's checksum decides, or else that of a file already stored under this ID. With neither,
        // this file is the first, and is accepted.
        const acceptedChecksum = expectedChecksum ?? (await this.#folder.storedChecksum(this.id)) ?? checksum;
        if (acceptedChecksum !== checksum)
          throw new FileFolderError('taken', 'a different file already has this name');

        await this.#folder.setDate(this.path, dateMs);
        const { mtimeMs } = await this.#handle.stat();

        // The bytes and the metadata are durable before the rename, so a file under its final name has both.
        await this.#handle.sync();
        await this.#handle.close();
        await writeAtomically(`${file}${METADATA_SUFFIX}`, JSON.stringify(upload));
        await rename(this.path, file);
        await syncFolder(folder);
        return mtimeMs;
      })
      .catch(rethrowAsFolderError);

    this.#folder.unfinished.delete(this.path);
    return modifiedAtMs;
  }

  /** Deletes the temporary file. */
  async drop(): Promise<void> {
    await this.#handle.close().catch(() => undefined);
    await rm(this.path, { force: true }).catch(() => undefined);
    this.#folder.unfinished.delete(this.path);
  }
}

/** Writes and syncs a temporary file, and renames it to `path`. */
export async function writeAtomically(path: string, text: string): Promise<void> {
  const tempPath = temporaryPath(path);
  try {
    const handle = await open(tempPath, 'wx', 0o600);
    try {
      await handle.writeFile(text);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(tempPath, path);
  } catch (error) {
    await rm(tempPath, { force: true });
    throw error;
  }
}

const temporaryPath = (path: string): string => `${path}.${randomBytes(4).toString('hex')}${PART_SUFFIX}`;

/** Syncs a folder, so that its directory entries are durable. */
export async function syncFolder(path: string): Promise<void> {
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
