/*
 * The uploaded files of a backup `FILE`. The folder `FILE.files` has each under its ID. If no node had some
 * of them when the backup was made, the note `FILE.missing.json` lists those.
 */

import { createHash } from 'node:crypto';
import { createReadStream, readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { isNotFound } from '../../disk/disk.ts';
import type { ReferencedFile } from '../../uploads/upload.ts';
import type { SavedChat } from './saved-chat.ts';

export const backupFilesFolder = (backup: string): string => `${backup}.files`;

export const lostFilesNote = (backup: string): string => `${backup}.missing.json`;

/** The files that a saved chat refers to, each once. */
export function filesOf({ machine }: SavedChat): readonly ReferencedFile[] {
  const byId = new Map(Array.from(machine.files()?.all() ?? [], (file) => [file.id, file]));
  return [...byId.values()];
}

export type FileCondition = 'intact' | 'missing' | 'damaged' | 'unreadable';

/** Compares what is stored at `path` with the file's size and checksum. */
export async function checkFile(path: string, { bytes, checksum }: ReferencedFile): Promise<FileCondition> {
  try {
    const stored = await stat(path);
    if (!stored.isFile() || stored.size !== bytes) return 'damaged';

    const hash = createHash('sha256');
    for await (const chunk of createReadStream(path)) hash.update(chunk as Uint8Array);
    return hash.digest('hex') === checksum ? 'intact' : 'damaged';
  } catch (error) {
    return isNotFound(error) ? 'missing' : 'unreadable';
  }
}

/** Files by their condition. `lost` ones are not intact either, but no node had them at the backup. */
export type CheckedFiles = Readonly<Record<FileCondition | 'lost', readonly ReferencedFile[]>>;

/**
 * Checks every file of a chat.
 * @param folder has each file under its ID.
 * @param lost the files that the folder is known to lack.
 */
export async function checkFiles(
  chat: SavedChat,
  folder: string,
  lost: readonly LostFile[] = [],
): Promise<CheckedFiles> {
  const lostIds = new Set(lost.map(({ id }) => id));
  const checked: Record<keyof CheckedFiles, ReferencedFile[]> = {
    intact: [],
    missing: [],
    damaged: [],
    unreadable: [],
    lost: [],
  };

  for (const file of filesOf(chat)) {
    const condition = await checkFile(join(folder, file.id), file);
    const isKnownLoss = condition !== 'intact' && lostIds.has(file.id);
    checked[isKnownLoss ? 'lost' : condition].push(file);
  }
  return checked;
}

/** Checks every file that a backup's snapshot refers to. */
export const checkBackupFiles = (chat: SavedChat, backup: string): Promise<CheckedFiles> =>
  checkFiles(chat, backupFilesFolder(backup), readLostFiles(backup));

/** The format of the note. `onNoNode` lists the files that no node had when the backup was made. */
const LostFiles = z.object({ onNoNode: z.array(z.object({ id: z.string(), name: z.string() })) });

type LostFile = Pick<ReferencedFile, 'id' | 'name'>;

/**
 * Returns the files that a backup's note lists as lost. An absent or damaged note counts as an empty list.
 */
export function readLostFiles(backup: string): readonly LostFile[] {
  try {
    return LostFiles.parse(JSON.parse(readFileSync(lostFilesNote(backup), 'utf8'))).onNoNode;
  } catch {
    return [];
  }
}

/** Returns the content of a note that lists these files. */
export const encodeLostFiles = (files: readonly LostFile[]): string =>
  `${JSON.stringify({ onNoNode: files.map(({ id, name }) => ({ id, name })) }, null, 2)}\n`;
