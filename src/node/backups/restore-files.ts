/* Copies a chat's uploaded files between backups and data folders. */

import { copyFile, link, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { adoptTree, publishFile, syncFolder } from '../../disk/durable-files.ts';
import { filesFolder } from '../node-files.ts';
import type { ReferencedFile } from '../../uploads/upload.ts';
import type { CheckedFiles, FoundFiles } from './backup-files.ts';

/** The result of copying a chat's files. `intact` has only those that were copied. */
export interface RestoredFiles extends CheckedFiles {
  /** The intact files that could not be copied. */
  readonly notCopied: readonly ReferencedFile[];
  /** The system error for the first of them; null if there is none. */
  readonly problem: string | null;
}

/**
 * Copies the intact files of a saved chat into a node's data folder. The originals stay in place.
 * @param method `linked` uses hard links, which share the disk space and the owner.
 */
export async function restoreFiles(
  { checked, placeOf: folderOf }: FoundFiles,
  nodeFolder: string,
  method: 'linked' | 'copied',
): Promise<RestoredFiles> {
  if (checked.intact.length === 0) return { ...checked, notCopied: [], problem: null };
  const targetFolder = filesFolder(nodeFolder);
  await mkdir(targetFolder, { recursive: true, mode: 0o700 });

  const intact: ReferencedFile[] = [];
  const notCopied: ReferencedFile[] = [];
  let problem: string | null = null;
  const copy = method === 'linked' ? linkOrCopy : copyDurably;
  for (const file of checked.intact) {
    try {
      await copy(join(folderOf(file), file.id), join(targetFolder, file.id));
      intact.push(file);
    } catch (error) {
      notCopied.push(file);
      problem ??= (error as Error).message;
    }
  }

  syncFolder(targetFolder);
  syncFolder(nodeFolder);
  // Give the copies the owner of the node's folder.
  if (method === 'copied') adoptTree(targetFolder, nodeFolder);
  return { ...checked, intact, notCopied, problem };
}

/**
 * Creates a hard link, which takes no space, and falls back to a copy. Links are safe because files are never
 * modified.
 */
export async function linkOrCopy(source: string, target: string): Promise<void> {
  try {
    await link(source, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') await copyDurably(source, target);
  }
}

/** Copies to a temporary name, and renames the copy once it is complete and on disk. */
async function copyDurably(source: string, target: string): Promise<void> {
  const partFile = `${target}.part`;
  try {
    await copyFile(source, partFile);
    publishFile(partFile, target);
  } finally {
    await rm(partFile, { force: true });
  }
}
