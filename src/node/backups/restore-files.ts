/* Copies a chat's uploaded files between backups and data folders. */

import { copyFile, link, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { adoptTree, publishFile, syncFolder } from '../../disk/durable-files.ts';
import { filesFolder } from '../node-files.ts';
import type { FoundFiles } from './backup-files.ts';

/**
 * Copies the intact files of a saved chat into a node's data folder. The originals stay in place.
 * @param method `linked` uses hard links, which share the disk space and the owner.
 * @throws the system error of the first copy that fails, so that no intact file is left out.
 */
export async function restoreFiles(
  { checked, placeOf: folderOf }: FoundFiles,
  nodeFolder: string,
  method: 'linked' | 'copied',
): Promise<void> {
  if (checked.intact.length === 0) return;
  const targetFolder = filesFolder(nodeFolder);
  await mkdir(targetFolder, { recursive: true, mode: 0o700 });

  const copy = method === 'linked' ? linkOrCopy : copyDurably;
  for (const file of checked.intact) await copy(join(folderOf(file), file.id), join(targetFolder, file.id));

  syncFolder(targetFolder);
  syncFolder(nodeFolder);
  // Give the copies the owner of the node's folder.
  if (method === 'copied') adoptTree(targetFolder, nodeFolder);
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
