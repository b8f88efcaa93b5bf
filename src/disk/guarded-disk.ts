import * as fs from 'node:fs';
import { basename, dirname } from 'node:path';
import { MIB } from '../base/units.ts';
import { unlessFailed } from '../base/unless-failed.ts';
import { makeFolder, syncFolder, writeWhole } from './durable-files.ts';
import type { FolderLock } from './folder-lock.ts';
import {
  DiskError,
  IDENTITY_FILE,
  JOINED_FILE,
  isNotFound,
  type Disk,
  type DiskDone,
  type DiskReadDone,
  type FilePart,
} from './disk.ts';
import type { NodeDisk } from './node-disk.ts';
import { PendingWrites } from './pending-writes.ts';

/**
 * The result of a folder check. `there`: the folder is intact. `written-again`: files were deleted and have
 * been restored. `gone`: the folder is missing, and this node cannot restore it. `what` is a message for the
 * operator, with the problem and any fix.
 */
export type FolderState =
  | { readonly kind: 'there' }
  | { readonly kind: 'written-again'; readonly what: string }
  | { readonly kind: 'gone'; readonly what: string };

const INTACT: FolderState = { kind: 'there' };

/**
 * A disk that detects when its folder is deleted, moved or replaced while in use. Otherwise that would go
 * unnoticed until the next start, and all data would be lost.
 *
 * `guard` keeps each data file open ("holds" it), so that its content survives deletion. Each `checkFolder`
 * then checks the folder and restores deleted files. All other methods delegate to `NodeDisk`. Those that
 * create, rename or remove a file also update the set of held files.
 */
export class GuardedDisk implements Disk {
  /** The calls of `sync` and `writeInOrder` that wait for the disk. */
  readonly pendingWrites = new PendingWrites();
  readonly #disk: NodeDisk;
  readonly #lock: FolderLock;
  readonly #held = new HeldFiles();
  #state: FolderState | 'unguarded' = 'unguarded';
  /** Whether files have been restored whose names are not durable yet. */
  #isRestoring = false;

  constructor(disk: NodeDisk, lock: FolderLock) {
    this.#disk = disk;
    this.#lock = lock;
  }

  /**
   * Starts guarding the node's own files. `isData` recognizes its log and snapshots. Operators may delete any
   * other file, and get the space back.
   */
  guard(isData: (name: string) => boolean = (name) => name !== this.#lock.name): void {
    this.#state = INTACT;
    for (const name of this.#disk.list())
      if (isData(name) || name === IDENTITY_FILE || name === JOINED_FILE) this.#hold(name);
  }

  /**
   * Checks the folder; call it periodically. Blocks while it restores files. Throws `DiskError` `locked` if
   * another process has taken the folder.
   */
  checkFolder(): FolderState {
    if (this.#state === 'unguarded') return INTACT;

    // Operators may edit this file, and editors save by replacing it. Hold the new file, so that the edit is
    // not mistaken for a deletion and undone.
    if (fs.existsSync(this.pathOf(JOINED_FILE))) this.#hold(JOINED_FILE);

    const missing = this.#held.missing();
    if (missing.length === 0 && !this.#isRestoring) {
      this.#renewLock();
      this.#state = INTACT;
      return INTACT;
    }

    const problem = this.#reasonNotToRestore(missing) ?? this.#restore(missing);
    if (problem !== null) {
      this.#state = { kind: 'gone', what: problem };
      return this.#state;
    }

    // The restoration is reported once. From the next check on, the folder is simply there.
    this.#state = INTACT;
    const what = `files in the data folder ${this.#folder} were deleted while this node was running`;
    return { kind: 'written-again', what };
  }

  async close(): Promise<void> {
    await this.#disk.close();
    this.#held.close();
    this.#lock.release();
  }

  list(): readonly string[] {
    return this.#disk.list();
  }

  get freeBytes(): number {
    return this.#disk.freeBytes;
  }

  pathOf(name: string): string {
    return this.#disk.pathOf(name);
  }

  readFile(name: string): Uint8Array {
    return this.#disk.readFile(name);
  }

  readRange(name: string, offset: number, into: Uint8Array): Uint8Array {
    return this.#disk.readRange(name, offset, into);
  }

  writeDurably(name: string, offset: number, bytes: Uint8Array): void {
    this.#disk.writeDurably(name, offset, bytes);
  }

  read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void {
    this.#disk.read(name, offset, into, done);
  }

  write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void {
    this.#disk.write(name, offset, chunks, done);
  }

  sync(name: string, done: DiskDone): void {
    const finish = this.pendingWrites.begin();
    this.#disk.sync(name, (error) => {
      finish();
      done(error);
    });
  }

  writeInOrder(name: string, parts: readonly FilePart[], done: DiskDone): void {
    const finish = this.pendingWrites.begin();
    this.#disk.writeInOrder(name, parts, (error) => {
      finish();

      // `not-found` can only come from opening the file, which for a log file of an earlier run happens at
      // its first use. So nothing was written yet, and the write can be repeated if `checkFolder` restores
      // the file.
      if (error?.code === 'not-found' && this.checkFolder().kind === 'written-again')
        this.#disk.writeInOrder(name, parts, done);
      else done(error);
    });
  }

  /** Only called before `guard`, when no file is held yet. */
  removeNow(names: readonly string[]): void {
    this.#disk.removeNow(names);
  }

  replaceFile(name: string, bytes: Uint8Array): void {
    if (this.#isGone) throw this.#folderGoneError(name);
    this.#disk.replaceFile(name, bytes);
    this.#hold(name);
  }

  rename(from: string, to: string): void {
    if (this.#isGone) throw this.#folderGoneError(to);
    this.#disk.rename(from, to);
    this.#held.drop(this.pathOf(from));
    this.#hold(to);
  }

  create(name: string, done: DiskDone): void {
    this.#createGuarded(name, done, (onCreated) => this.#disk.create(name, onCreated));
  }

  publish(from: string, to: string, done: DiskDone): void {
    this.#held.drop(this.pathOf(from));
    this.#createGuarded(to, done, (onCreated) => this.#disk.publish(from, to, onCreated));
  }

  reserve(name: string, bytes: number, done: DiskDone): void {
    this.#createGuarded(name, done, (onCreated) => this.#disk.reserve(name, bytes, onCreated));
  }

  remove(name: string): void {
    this.#held.drop(this.pathOf(name));
    if (!this.#isGone) this.#disk.remove(name);
  }

  get #folder(): string {
    return dirname(this.pathOf(IDENTITY_FILE));
  }

  get #isGone(): boolean {
    return this.#state !== 'unguarded' && this.#state.kind === 'gone';
  }

  #hold(name: string): void {
    // Repairing a damaged log renames its files to `aside-…`. The operator may delete those, so they are not
    // guarded.
    if (this.#state !== 'unguarded' && !name.startsWith('aside-')) this.#held.hold(this.pathOf(name));
  }

  /**
   * Creates a file. The name is unguarded meanwhile, because the old file is about to be replaced and the new
   * one does not exist yet.
   */
  #createGuarded(name: string, done: DiskDone, createFile: (onCreated: DiskDone) => void): void {
    // Write nothing while the folder is gone, because whatever is now at its path may belong to another
    // process.
    if (this.#isGone) return void setImmediate(done, this.#folderGoneError(name));

    this.#held.drop(this.pathOf(name));
    createFile((error) => {
      // After a failure, the old file is still there, if there was one.
      this.#hold(name);
      done(error);
    });
  }

  #folderGoneError(name: string): DiskError {
    const path = this.pathOf(name);
    return new DiskError('not-found', path, `cannot write ${path}: the data folder is not there`);
  }

  #renewLock(): void {
    try {
      this.#lock.renew();
    } catch (error) {
      // Other errors, such as a full disk, are retried by the next `checkFolder`.
      if (error instanceof DiskError && error.code === 'locked') throw error;
    }
  }

  /**
   * Returns why the folder must not be restored: it was moved, unmounted or replaced. Returns null if it was
   * just deleted.
   */
  #reasonNotToRestore(missing: readonly string[]): string | null {
    // A missing file that still has a name somewhere was not deleted.
    const currentPath = missing.map((path) => this.#held.currentPath(path)).find((found) => found !== null);
    if (currentPath !== undefined) {
      const advice = 'If this node stops before that, do not start it until the folder is back';
      // If that name cannot be reached from here, its volume is no longer mounted. Otherwise it was moved.
      const isUnmounted = fs.statSync(currentPath, { throwIfNoEntry: false }) === undefined;
      return isUnmounted
        ? `the volume of the data folder ${this.#folder} is no longer mounted. Mount it again. ${advice}`
        : `the data folder ${this.#folder} was moved to ${dirname(currentPath)}. Move it back. ${advice}`;
    }

    // The files were deleted. They are restored, unless the folder of another node or cluster has taken their
    // place.
    const identity = this.pathOf(IDENTITY_FILE);
    const isReplaced = missing.includes(identity) && isOtherFolder(identity, this.#held.read(identity));
    if (!isReplaced) return null;
    return `the data folder ${this.#folder} was replaced by a different one. Do not stop this node, or its data is lost. Move the new folder away, and the node will restore its own`;
  }

  /** Restores the missing files. @returns null on success, otherwise the reason for the failure. */
  #restore(missing: readonly string[]): string | null {
    // Restore the identity file last, because its presence means that the folder is complete.
    const identity = this.pathOf(IDENTITY_FILE);
    const inOrder = missing.filter((path) => path !== identity);
    if (missing.includes(identity)) inOrder.push(identity);

    try {
      makeFolder(this.#folder);
      this.#lock.renew();
      for (const path of inOrder) {
        this.#held.restore(path);
        this.#isRestoring = true;
        this.#disk.reopen(basename(path));
      }
      syncFolder(this.#folder);
      this.#isRestoring = false;
      return null;
    } catch (error) {
      const reason = (error as Error).message;
      return `the data folder ${this.#folder} was deleted and cannot be restored (${reason}). Do not stop this node, or its data is lost. It retries every second`;
    }
  }
}

/**
 * Whether the identity file at `path` names a different folder than `heldIdentity`, the text of the identity
 * file that this node holds open. An older copy of the same folder does not count.
 */
function isOtherFolder(path: string, heldIdentity: string): boolean {
  return unlessFailed(() => folderIdIn(fs.readFileSync(path, 'utf8')) !== folderIdIn(heldIdentity)) ?? false;
}

const folderIdIn = (text: string): unknown =>
  (JSON.parse(text) as { readonly folderId?: unknown } | null)?.folderId;

interface HeldFile {
  readonly descriptor: number;
  readonly device: number;
  readonly inode: number;
}

const COPY_BUFFER_BYTES = MIB;

/**
 * Keeps a folder's files open. An open file survives the deletion of its name, so its content can still be
 * restored.
 */
class HeldFiles {
  readonly #files = new Map<string, HeldFile>();

  /** Opens the file now at this path, and closes any file held under that path before. */
  hold(path: string): void {
    this.drop(path);
    try {
      const descriptor = fs.openSync(path, 'r');
      const { dev: device, ino: inode } = fs.fstatSync(descriptor);
      this.#files.set(path, { descriptor, device, inode });
    } catch {
      // The file is already gone, or too many files are open. It then just stays unguarded.
    }
  }

  /** Stops holding a file that is about to be removed or renamed. */
  drop(path: string): void {
    const held = this.#files.get(path);
    if (held === undefined) return;
    this.#files.delete(path);
    fs.closeSync(held.descriptor);
  }

  /** Returns the paths that no longer lead to their held file, in the order in which they were first held. */
  missing(): readonly string[] {
    return [...this.#files].filter(([path, held]) => !isSameFile(path, held)).map(([path]) => path);
  }

  /**
   * Returns the held file's current path, or null if it was deleted. Without /proc, returns `path` for a file
   * that still has a link.
   */
  currentPath(path: string): string | null {
    const held = this.#files.get(path);
    // `nlink` counts the file's names. /proc shows its current one, with a suffix if that name was deleted.
    if (held === undefined || fs.fstatSync(held.descriptor).nlink === 0) return null;
    try {
      const currentPath = fs.readlinkSync(`/proc/self/fd/${held.descriptor}`);
      return currentPath.endsWith(' (deleted)') ? null : currentPath;
    } catch {
      return path;
    }
  }

  read(path: string): string {
    const held = this.#files.get(path);
    if (held === undefined) return '';
    const bytes = Buffer.alloc(fs.fstatSync(held.descriptor).size);
    return bytes.toString('utf8', 0, fs.readSync(held.descriptor, bytes, 0, bytes.byteLength, 0));
  }

  /** Durably copies the held file back to its path, and holds the copy. Blocks. Throws the system's error. */
  restore(path: string): void {
    const held = this.#files.get(path);
    if (held === undefined) return;

    const tempPath = `${path}.again.tmp`;
    const copy = fs.openSync(tempPath, 'w', 0o600);
    try {
      copyTo(copy, held.descriptor);
      fs.fsyncSync(copy);
      fs.renameSync(tempPath, path);
    } catch (error) {
      fs.rmSync(tempPath, { force: true });
      throw error;
    } finally {
      fs.closeSync(copy);
    }

    this.hold(path);
  }

  close(): void {
    for (const path of this.#files.keys()) this.drop(path);
  }
}

function isSameFile(path: string, { device, inode }: HeldFile): boolean {
  try {
    const { dev, ino } = fs.statSync(path);
    return dev === device && ino === inode;
  } catch (error) {
    // After a permission or I/O error the answer is unknown, so assume that the file is there.
    return !isNotFound(error);
  }
}

function copyTo(copy: number, original: number): void {
  const piece = Buffer.allocUnsafe(COPY_BUFFER_BYTES);
  for (let at = 0; ;) {
    const bytesRead = fs.readSync(original, piece, 0, COPY_BUFFER_BYTES, at);
    if (bytesRead === 0) return;
    writeWhole(copy, piece.subarray(0, bytesRead), at);
    at += bytesRead;
  }
}
