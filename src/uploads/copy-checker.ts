/*
 * Decides whether this node may serve and count its copy of a file. Every reader asks here, and a damaged
 * copy is recorded in one place, `FileKeeper`, where it counts as missing.
 *
 * A check reads a copy's bytes only if the copy is *suspect*:
 * - a reader has reported it as damaged,
 * - its metadata has another checksum than its message, or
 * - something else than the running node has written it, such as an operator who copies it from a backup.
 *
 * The checksum that was found goes into the metadata, so a damaged copy is still suspect after a restart. The
 * copy itself stays until an intact one replaces it, because it may be the last trace of the file.
 */

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { isNotFound, systemCode } from '../disk/disk.ts';
import type { FileFolder, HeldFile } from './file-folder.ts';
import type { FileKeeper } from './file-keeper.ts';
import type { ReferencedFile } from './upload.ts';

/** What the checker needs from `FileStore`. */
interface Store {
  findReferenced(id: string): ReferencedFile | null;
  /** Whether the files that were in the folder at the start are recorded. */
  hasBegun(): boolean;
  monotonicMs(): number;
  recordHeld(id: string, sinceMs: number): void;
  repair(id: string): void;
  warn(message: string): void;
}

export class CopyChecker {
  readonly #folder: FileFolder;
  readonly #keeper: FileKeeper;
  readonly #store: Store;
  /** The checksums of suspect copies, by file ID. Each is valid while its copy has that `changedAtMs`. */
  readonly #found = new Map<string, { readonly changedAtMs: number; readonly checksum: Promise<string> }>();
  /** The modification time of each copy, as this node wrote it or last trusted it. */
  readonly #modifiedAtMs = new Map<string, number>();
  #isClosed = false;

  constructor(folder: FileFolder, keeper: FileKeeper, store: Store) {
    this.#folder = folder;
    this.#keeper = keeper;
    this.#store = store;
  }

  /**
   * Whether the copy exists and is not known to be damaged.
   * @throws if it cannot be read. It may then be intact, although it does not count.
   */
  async isUsable(id: string): Promise<boolean> {
    try {
      return await this.#check(id);
    } catch (error) {
      this.#found.delete(id);
      this.#keeper.removeHeld(id);
      if (isNotFound(error)) return false;

      // The warning names no file, because thousands may have the same cause.
      this.#store.warn(
        `cannot read some files in ${this.#folder.path} (${systemCode(error)}), so they count as missing. Check their owner, their permissions and the disk`,
      );
      throw error;
    }
  }

  /** Records a copy as intact. By default, one that is held already keeps its age. */
  trust(id: string, modifiedAtMs: number, sinceMs = this.#keeper.arrivedAtMs(id)): void {
    this.#modifiedAtMs.set(id, modifiedAtMs);
    this.#store.recordHeld(id, sinceMs ?? this.#store.monotonicMs());
  }

  /** Checks these copies, one at a time, so that the log's disk I/O is not delayed. */
  async checkEach(ids: Iterable<string>): Promise<void> {
    for (const id of ids) if (!this.#isClosed) await this.isUsable(id).catch(() => false);
  }

  /** Records the files of a listing of the folder, and checks those that may have been put there by hand. */
  checkListing(files: readonly HeldFile[]): Promise<void> {
    const suspects: string[] = [];
    for (const file of files) {
      const { id, bytes, modifiedAtMs } = file;
      const referenced = this.#store.findReferenced(id);
      const isTrusted = referenced === null || !this.#store.hasBegun();
      if (isTrusted && !this.#keeper.has(id)) this.trust(id, modifiedAtMs);

      if (referenced !== null && referenced.bytes !== bytes) this.#markDamaged(id);
      if (this.#keeper.isDamaged(id) || this.#isWrittenByOthers(file)) suspects.push(id);
    }

    for (const records of [this.#found, this.#modifiedAtMs])
      for (const id of records.keys()) if (!this.#keeper.has(id)) records.delete(id);
    return this.checkEach(suspects);
  }

  /**
   * A reader has found wrong bytes. The copy counts as missing at once. It is then read again, because the
   * reader may have had an earlier copy open.
   */
  async reportDamage(id: string): Promise<void> {
    if (this.#store.findReferenced(id) === null) return;

    this.#found.delete(id);
    if (this.#keeper.has(id)) this.#markDamaged(id);
    await this.checkEach([id]);
  }

  close(): void {
    this.#isClosed = true;
  }

  async #check(id: string): Promise<boolean> {
    const metadata = await this.#folder.readMetadata(id);
    const held = await this.#folder.statReadable(id);
    if (held === null) return false;

    // Only a message has a checksum that can be trusted, so an unsent upload is judged by its size.
    const referenced = this.#store.findReferenced(id);
    if (referenced === null) return metadata === null || metadata.bytes === held.bytes;

    let isIntact = held.bytes === referenced.bytes;
    const hasOtherChecksum = metadata !== null && metadata.checksum !== referenced.checksum;
    const isSuspect = this.#keeper.isDamaged(id) || hasOtherChecksum || this.#isWrittenByOthers(held);
    if (isIntact && isSuspect) {
      isIntact = (await this.#checksumOf(held, referenced)) === referenced.checksum;

      // A repair or an operator may have replaced the copy meanwhile, or its message may have been deleted.
      const hasChanged = (await this.#folder.statFile(id))?.changedAtMs !== held.changedAtMs;
      if (hasChanged || this.#store.findReferenced(id) === null) return this.#check(id);
    }

    if (!isIntact) this.#markDamaged(id);
    else if (isSuspect || !this.#keeper.has(id)) this.trust(id, held.modifiedAtMs);
    return isIntact;
  }

  #isWrittenByOthers({ id, modifiedAtMs }: HeldFile): boolean {
    // Another writer's time comes from this machine's clock, so it may also be earlier than the node's.
    return this.#keeper.has(id) ? modifiedAtMs !== this.#modifiedAtMs.get(id) : this.#store.hasBegun();
  }

  /** Reads a copy once, and then only after it has changed. */
  #checksumOf({ id, changedAtMs }: HeldFile, referenced: ReferencedFile): Promise<string> {
    const found = this.#found.get(id);
    if (found?.changedAtMs === changedAtMs) return found.checksum;

    const checksum = this.#readAndRecord(referenced);
    this.#found.set(id, { changedAtMs, checksum });
    return checksum;
  }

  async #readAndRecord(referenced: ReferencedFile): Promise<string> {
    const hash = createHash('sha256');
    try {
      for await (const chunk of createReadStream(this.#folder.pathOf(referenced.id)))
        hash.update(chunk as Uint8Array);
    } catch (error) {
      // A bad sector is damage, and leaves a wrong checksum. The disk may recover, so the next check retries.
      if (systemCode(error) !== 'EIO') throw error;
      this.#found.delete(referenced.id);
    }
    const checksum = hash.digest('hex');

    // If the disk is full or read-only, the verdict still holds until the node stops.
    await this.#folder.recordChecksum(referenced, checksum).catch(() => undefined);
    return checksum;
  }

  #markDamaged(id: string): void {
    // Repair only at the first notice. Two nodes with damaged copies would otherwise fetch from each other in
    // a loop. The keeper schedules the later attempts.
    if (this.#keeper.isDamaged(id)) return;

    this.#keeper.markDamaged(id, this.#store.monotonicMs());
    this.#store.repair(id);
  }
}
