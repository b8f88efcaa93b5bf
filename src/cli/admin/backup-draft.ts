import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { adoptPath, publishFile, replaceFile, syncFolder } from '../../disk/durable-files.ts';
import {
  backupFilesFolder,
  backupOfFilesFolder,
  checkFile,
  encodeLostFiles,
  lostFilesNote,
  readLostFiles,
} from '../../node/backups/backup-files.ts';
import { linkOrCopy } from '../../node/backups/restore-files.ts';
import { isFileId, type ReferencedFile } from '../../uploads/upload.ts';
import type { SpaceCheck } from './backup-downloads.ts';

/** Matches a draft's suffix, such as `.3fa94c01.part`. Releases before 0.7.1 appended only `.part`. */
const DRAFT_SUFFIX = /^(\.[0-9a-f]{8})?\.part$/;

/**
 * A backup that is being written. Its snapshot and its new files have temporary names, so an older backup of
 * the same name stays whole until `publish`. All methods but `discard` throw the system's errors.
 * A backup has up to three parts: the snapshot at `path`, a `.files` folder with the uploaded files, and a
 * "note", which is a file that lists the uploads that no node had.
 */
export class BackupDraft {
  /** The backup's final path. */
  readonly path: string;
  /** The files that the backup has. */
  readonly saved: ReferencedFile[] = [];
  /** The files that no node has. */
  readonly lost: ReferencedFile[] = [];
  readonly #folder: string;
  readonly #requireSpace: SpaceCheck;
  /** Unique, so that two overlapping commands never publish each other's unfinished files. */
  readonly #suffix = `.${randomBytes(4).toString('hex')}.part`;
  /** The IDs of the saved files that have a temporary name. */
  readonly #added = new Set<string>();
  /** The IDs of the older backup's copies that could not be read. Each may be a file's last intact one. */
  readonly #unreadable = new Set<string>();
  /** The `.files` folders of the other backups in the same folder. */
  #otherFolders: readonly string[] = [];

  constructor(path: string, requireSpace: SpaceCheck = () => undefined) {
    this.path = path;
    this.#requireSpace = requireSpace;
    this.#folder = backupFilesFolder(path);
  }

  /** Where the snapshot belongs until the backup is published. */
  get snapshotPath(): string {
    return `${this.path}${this.#suffix}`;
  }

  /** Frees the space of interrupted backups, and checks that the disk is writable. */
  begin(): void {
    const parent = dirname(this.path);
    const ownName = basename(this.path);
    const neighbors = readdirSync(parent);

    // An interrupted backup leaves a temporary snapshot beside ours, and temporary files in the folder.
    for (const name of neighbors)
      if (name.startsWith(ownName) && DRAFT_SUFFIX.test(name.slice(ownName.length)))
        unlinkSync(join(parent, name));
    this.#removeFiles((name) => isFileId(name.split('.', 1)[0]) && name.endsWith('.part'));

    this.#otherFolders = neighbors
      .filter((name) => backupOfFilesFolder(name) !== null && name !== basename(this.#folder))
      .map((name) => join(parent, name));

    // The size is not known yet, but the disk may be too full for any backup.
    this.#requireSpace(0);
    // Only the owner may read the file, because it holds everything that people wrote.
    writeFileSync(this.snapshotPath, '', { mode: 0o600 });
  }

  /**
   * Adds a file. An intact copy in this or another backup is reused, so that it is not stored twice.
   * @param download stores the intact file durably at a path, unless no node has it.
   */
  async addFile(file: ReferencedFile, download: (path: string) => Promise<'saved' | 'lost'>): Promise<void> {
    const older = await checkFile(join(this.#folder, file.id), file);
    if (older === 'intact') {
      this.saved.push(file);
      return;
    }
    if (older === 'unreadable') this.#unreadable.add(file.id);

    // `adoptPath` gives a path the owner of its parent folder. After a run as root, the user of the nightly
    // backup must still be able to read and delete the files.
    const isNewFolder = mkdirSync(this.#folder, { recursive: true, mode: 0o700 }) !== undefined;
    if (isNewFolder) adoptPath(this.#folder);

    const path = this.#draftPathOf(file.id);
    let isSaved = false;
    try {
      isSaved = (await this.#reuse(file, path)) || (await download(path)) === 'saved';
    } finally {
      // A node may have sent a damaged copy, or only a part.
      if (!isSaved) rmSync(path, { force: true });
    }
    if (!isSaved) {
      this.lost.push(file);
      return;
    }

    adoptPath(path);
    this.#added.add(file.id);
    this.saved.push(file);
  }

  /** Links or copies the file from another backup. Returns whether one had it intact. */
  async #reuse(file: ReferencedFile, path: string): Promise<boolean> {
    for (const other of this.#otherFolders) {
      const source = join(other, file.id);
      if (!existsSync(source)) continue;

      // On a file system without hard links, the copy takes space.
      this.#requireSpace(file.bytes);
      // If this disk is the problem, the download fails too and reports it.
      await linkOrCopy(source, path).catch(() => undefined);
      if ((await checkFile(path, file)) === 'intact') return true;
      // Writing to a link would change the other backup.
      rmSync(path, { force: true });
    }
    return false;
  }

  /**
   * Replaces the older backup. Until the last step, the rename of the snapshot, it only adds to the older
   * backup's note and files. So a crash at any point leaves one of the two backups complete.
   */
  publish(): void {
    if (this.lost.length > 0)
      replaceFile(lostFilesNote(this.path), encodeLostFiles([...readLostFiles(this.path), ...this.lost]));

    for (const id of this.#added) renameSync(this.#draftPathOf(id), join(this.#folder, id));
    if (this.#added.size > 0) syncFolder(this.#folder);

    // Throws if a file has been removed since it was checked, for example by an overlapping command.
    for (const { id } of this.saved) statSync(join(this.#folder, id));

    publishFile(this.snapshotPath, this.path);
  }

  /** After `publish`, removes what only the older backup needed from the files and the note. */
  removeOlderFiles(): void {
    const savedIds = new Set(this.saved.map(({ id }) => id));
    this.#removeFiles((name) => isFileId(name) && !savedIds.has(name) && !this.#unreadable.has(name));

    const note = lostFilesNote(this.path);
    if (this.lost.length > 0) replaceFile(note, encodeLostFiles(this.lost));
    else rmSync(note, { force: true });
  }

  /** Removes the temporary files, and the folder if they were all that it had. */
  discard(): void {
    try {
      rmSync(this.snapshotPath, { force: true });
      this.#removeFiles((name) => name.includes(this.#suffix));
      rmdirSync(this.#folder);
    } catch {
      // The folder is absent or has older files. If the disk has failed, the next backup cleans up.
    }
  }

  #draftPathOf(id: string): string {
    return join(this.#folder, `${id}${this.#suffix}`);
  }

  #removeFiles(isUnwanted: (name: string) => boolean): void {
    if (!existsSync(this.#folder)) return;
    for (const name of readdirSync(this.#folder))
      if (isUnwanted(name)) rmSync(join(this.#folder, name), { force: true });
  }
}
