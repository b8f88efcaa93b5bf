/* Copies a chat's uploaded files between backups and data folders. */

import { copyFile, link, mkdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { adoptTree, publishFile, syncFolder } from '../../disk/durable-files.ts';
import { filesFolder } from '../node-files.ts';
import type { SavedChat } from './saved-chat.ts';

/** The result of copying a chat's files. */
export interface RestoredFiles {
  /** The number of files that were copied or linked. */
  readonly copied: number;
  /** The names of the files that were not copied. */
  readonly missing: readonly string[];
  /** The system error for the first file that existed but could not be copied; null if there was none. */
  readonly problem: string | null;
}

/**
 * Copies the attached files of a saved chat into a node's data folder. The originals stay in place.
 * @param sourceFolder a folder that has each file under its ID.
 * @param method `linked` uses hard links, which share the disk space and the owner.
 */
export async function restoreFiles(
  { machine }: SavedChat,
  sourceFolder: string,
  nodeFolder: string,
  method: 'linked' | 'copied',
): Promise<RestoredFiles> {
  const files = [...(machine.files()?.all() ?? [])];
  const targetFolder = filesFolder(nodeFolder);
  if (files.length > 0) await mkdir(targetFolder, { recursive: true, mode: 0o700 });
  const missing: string[] = [];
  let problem: string | null = null;
  const copy = method === 'linked' ? linkOrCopy : copyDurably;
  for (const { id, name, bytes } of files) {
    const source = join(sourceFolder, id);
    try {
      if ((await sizeOf(source)) === bytes) await copy(source, join(targetFolder, id));
      else missing.push(name);
    } catch (error) {
      missing.push(name);
      problem ??= (error as Error).message;
    }
  }
  if (files.length > 0) syncFolder(targetFolder);
  // Give the copies the owner of the node's folder.
  if (files.length > 0 && method === 'copied') adoptTree(targetFolder, nodeFolder);
  return { copied: files.length - missing.length, missing, problem };
}

/** The size of a file in bytes; null if it does not exist. */
export async function sizeOf(file: string): Promise<number | null> {
  try {
    return (await stat(file)).size;
  } catch {
    return null;
  }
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
