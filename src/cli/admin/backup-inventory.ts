/*
 * What a folder of backups holds. The listing reads only each snapshot's head. A chat is loaded, and a file
 * is hashed, when a choice in `backup-choices.ts` first needs it.
 */

import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { unlessFailed } from '../../base/unless-failed.ts';
import {
  backupFilesFolder,
  backupOfFilesFolder,
  checkFile,
  filesOf,
  readLostIds,
  type FileCondition,
} from '../../node/backups/backup-files.ts';
import { BackupError, readBackup, readBackupHead, type BackupHead } from '../../node/backups/saved-chat.ts';
import type { ReferencedFile } from '../../uploads/upload.ts';
import { describeChat } from '../output.ts';
import { leftoverNames, parseNightlyName, type NightlyBackup } from './nightly-rotation.ts';

export interface Backup {
  /** The file name of its snapshot. */
  readonly name: string;
  /** Null unless it has the name of a nightly backup. */
  readonly nightly: NightlyBackup | null;
  /** Null if the start of its snapshot is damaged or unreadable. */
  readonly head: BackupHead | null;
}

export interface IntactSnapshot {
  readonly kind: 'intact';
  /** Such as "3 accounts and 20 messages, as of …". */
  readonly summary: string;
  /** The files that its chat refers to. */
  readonly files: readonly ReferencedFile[];
  /** The files that the backup lists as lost. */
  readonly lostIds: ReadonlySet<string>;
}

/** An `unreadable` snapshot may be intact. For example, a later release wrote it, or permission is denied. */
export interface FaultySnapshot {
  readonly kind: 'damaged' | 'unreadable';
  readonly why: string;
}

/** The uploaded files of all backups in a folder. */
export interface FileCopies {
  /** The names of the backups that have a folder of files, even if their snapshot is gone. */
  readonly holders: readonly string[];
  readonly conditionOf: (backup: string, file: ReferencedFile) => Promise<FileCondition>;
}

export interface Inventory extends FileCopies {
  /** When the folder was listed. */
  readonly nowMs: number;
  /** The backups that have a snapshot, sorted by name. */
  readonly backups: readonly Backup[];
  /** The names of nightly backups that have parts but no snapshot, because they are deleted or unfinished. */
  readonly leftovers: readonly string[];
  /** Whether a backup has only a symbolic link to this file, which ends with its target. */
  readonly isSymlinked: (backup: string, file: ReferencedFile) => boolean;
  readonly snapshotOf: (backup: string) => Promise<IntactSnapshot | FaultySnapshot>;
}

/** A backup that this process has just saved and verified, so that nothing of it has to be read again. */
export interface VerifiedBackup {
  readonly name: string;
  readonly snapshot: IntactSnapshot;
  readonly intactIds: ReadonlySet<string>;
}

/** Throws the system's error if the folder cannot be listed. */
export async function readInventory(folder: string, verified?: VerifiedBackup): Promise<Inventory> {
  const realFolder = realpathSync.native(folder);
  const entries = readdirSync(folder).toSorted();
  const { holders, conditionOf } = copiesAmong(folder, entries);

  // A backup that was made by hand can have any name.
  const backups: Backup[] = [];
  for (const name of entries) {
    const nightly = parseNightlyName(name);
    if (nightly === null && isOtherThanFile(join(folder, name))) continue;

    const head = await readBackupHead(join(folder, name));
    if (nightly !== null || head !== null || name.endsWith('.backup') || holders.includes(name))
      backups.push({ name, nightly, head });
  }

  const snapshots = new Map<string, IntactSnapshot | FaultySnapshot>();
  if (verified !== undefined) snapshots.set(verified.name, verified.snapshot);

  return {
    nowMs: Date.now(),
    backups,
    leftovers: leftoverNames(entries),
    holders,
    conditionOf: async (backup, file) =>
      backup === verified?.name && verified.intactIds.has(file.id) ? 'intact' : conditionOf(backup, file),
    isSymlinked: (backup, { id }) => {
      const path = join(realFolder, backupFilesFolder(backup), id);
      return existsSync(path) && realpathSync.native(path) !== path;
    },
    snapshotOf: async (backup) => {
      const snapshot = snapshots.get(backup) ?? (await loadSnapshot(join(folder, backup)));
      snapshots.set(backup, snapshot);
      return snapshot;
    },
  };
}

/** Reads only the part about uploaded files. A folder that cannot be listed has no known holders. */
export function readFileCopies(folder: string): FileCopies {
  return unlessFailed(() => copiesAmong(folder, readdirSync(folder).toSorted())) ?? copiesAmong(folder, []);
}

function copiesAmong(folder: string, entries: readonly string[]): FileCopies {
  const conditions = new Map<string, FileCondition>();

  const conditionOf: FileCopies['conditionOf'] = async (backup, file) => {
    const path = join(folder, backupFilesFolder(backup), file.id);

    // Backups share a file through hard links, so one reading settles all of them. Some network file systems
    // lack unique inode numbers, and those report a single link.
    const stored = await stat(path, { bigint: true }).catch(() => null);
    const copy = stored === null || stored.nlink === 1n ? path : `${stored.dev}:${stored.ino}`;

    const key = `${file.checksum} ${copy}`;
    const condition = conditions.get(key) ?? (await checkFile(path, file));
    conditions.set(key, condition);
    return condition;
  };

  return { holders: entries.flatMap((entry) => backupOfFilesFolder(entry) ?? []), conditionOf };
}

async function loadSnapshot(path: string): Promise<IntactSnapshot | FaultySnapshot> {
  if (isOtherThanFile(path)) return { kind: 'damaged', why: `${path} is not a file.` };

  try {
    const chat = await readBackup(path);
    return { kind: 'intact', summary: describeChat(chat), files: filesOf(chat), lostIds: readLostIds(path) };
  } catch (error) {
    return { kind: error instanceof BackupError ? 'damaged' : 'unreadable', why: (error as Error).message };
  }
}

function isOtherThanFile(path: string): boolean {
  // If this fails, reading the file reports the cause.
  return unlessFailed(() => !statSync(path).isFile()) ?? false;
}
