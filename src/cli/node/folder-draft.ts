/*
 * Replaces a node's data folder, which may be the last copy of a chat, for `restore` and `recover`.
 * 1. `buildDraft` builds the new folder as `PATH.restoring-N`. No node starts from there.
 * 2. `publishDraft` renames the old folder to `PATH.old-N`, with the same N, and then the draft to `PATH`.
 *
 * An interruption between those two renames leaves `PATH.old-N` and `PATH.restoring-N`, but no `PATH`. The
 * two have the same N at no other time, so `refuseHalfPublished` can recognize that state.
 *
 * A draft, even an empty one, also shows that a chat belongs at `PATH`. `refuseUnfinished` then keeps the
 * node from starting an empty chat, in which anybody could take any name.
 */

import { existsSync, readdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shellCommand } from '../../base/shell-command.ts';
import { systemCode } from '../../disk/disk.ts';
import { makeFolder, syncFolder } from '../../disk/durable-files.ts';
import { isMountPoint } from '../../disk/mount-point.ts';
import { NodeDisk } from '../../disk/node-disk.ts';
import { holdsRecords, readIdentity } from '../../raft/storage/folder-identity.ts';
import { IdentityError } from '../../raft/storage/stores.ts';
import { CliError, shellPath, shortPath } from '../output.ts';

const oldPathOf = (path: string, number: number): string => `${path}.old-${number}`;
const draftOf = (path: string, number: number): string => `${path}.restoring-${number}`;

/** The lowest N for which there is no `PATH.old-N`. */
function freeNumberOf(path: string): number {
  let number = 1;
  while (existsSync(oldPathOf(path, number))) number += 1;
  return number;
}

/** The folders that earlier commands have renamed from `path`. */
export const oldFoldersOf = (path: string): readonly string[] =>
  Array.from({ length: freeNumberOf(path) - 1 }, (_, index) => oldPathOf(path, index + 1));

const removeDraft = (draft: string): void => rmSync(draft, { recursive: true, force: true });

function emptyDraft(draft: string): void {
  for (const name of readdirSync(draft)) rmSync(join(draft, name), { recursive: true, force: true });
}

/** The drafts for `path`, including the temporary folders in which they are begun. */
function draftsOf(path: string): readonly string[] {
  const parent = dirname(path);
  if (!existsSync(parent)) return [];

  try {
    return readdirSync(parent)
      .filter((name) => name.startsWith(`${basename(path)}.restoring-`))
      .map((name) => join(parent, name));
  } catch (error) {
    // A node needs no permission to list the folder above its own. It can still look for the latest draft.
    if (systemCode(error) !== 'EACCES') throw error;
    return [draftOf(path, freeNumberOf(path))].filter((draft) => existsSync(draft));
  }
}

/** Removes what interrupted commands have left next to `path`. */
export function removeDrafts(path: string): void {
  for (const draft of draftsOf(path)) removeDraft(draft);
}

export const mountPointAdvice = (folder: string, node: string): string =>
  `${folder} is a mount point, which restore and recover cannot rename. With the node stopped, move any files on that disk into a new folder ${node} on it, ` +
  "and mount the disk one level higher, at dataDir. The node's user must own both folders";

/** @throws {CliError} if `publishDraft` could not rename this data folder. */
export function refuseMountPoint(path: string): void {
  if (isMountPoint(path)) throw new CliError(`${mountPointAdvice(path, basename(path))}.`);
}

/**
 * Creates an empty draft, which keeps the node from starting without data. It stays even if the restore is
 * refused, because the operator still expects a chat there.
 */
export function reserveDraft(path: string): void {
  makeFolder(draftOf(path, freeNumberOf(path)));
}

/**
 * Lets `fill` create the folder that is to replace the one at `path`, and resolves with its result. If it
 * fails, its files are removed, because they may have filled the disk.
 */
export async function buildDraft<Result>(
  path: string,
  fill: (draft: string) => Promise<Result>,
): Promise<Result> {
  // A draft that was reserved, or left by a killed command, keeps the node from starting an empty chat. It
  // must not be missing even for a moment, so it is only ever emptied.
  const draft = draftOf(path, freeNumberOf(path));
  const existedBefore = existsSync(draft);
  const clearDraft = (): void => {
    if (existedBefore) emptyDraft(draft);
    else removeDraft(draft);
  };
  clearDraft();

  try {
    return await fill(draft);
  } catch (error) {
    clearDraft();
    throw error;
  }
}

/**
 * Durably renames each old folder to `PATH.old-N`, and the draft to `path`. No old folder is deleted.
 * @param oldFolders the data folders of this machine, including the one at `path` if it exists.
 * @returns their new paths.
 */
export function publishDraft(path: string, oldFolders: readonly string[]): readonly string[] {
  const draft = draftOf(path, freeNumberOf(path));
  const renames = oldFolders.map((old) => ({ old, number: freeNumberOf(old) }));

  // The folder at `path` goes last. After an interruption, `recover` would otherwise choose an older one.
  for (const { old, number } of renames.filter((rename) => rename.old !== path)) {
    // A draft that was left next to this folder would make it look half published.
    removeDraft(draftOf(old, number));
    renameSync(old, oldPathOf(old, number));
  }

  if (oldFolders.includes(path)) renameSync(path, oldPathOf(path, freeNumberOf(path)));
  renameSync(draft, path);
  syncFolder(dirname(path));
  return renames.map(({ old, number }) => oldPathOf(old, number));
}

/**
 * Call this before a missing data folder is taken for an empty one. A node that is alone in its configuration
 * would found an empty chat there.
 * @throws {CliError} if a command has ended between the last two renames of `publishDraft`.
 */
export function refuseHalfPublished(path: string): void {
  if (existsSync(path)) return;

  for (let number = 1; existsSync(oldPathOf(path, number)); number += 1) {
    if (!existsSync(draftOf(path, number))) continue;

    const paths = [oldPathOf(path, number), path].map((it) => shortPath(it, process.cwd()));
    throw new CliError(
      `a restore or recovery was interrupted after it had renamed ${shellPath(path, process.cwd())}. Rename that folder back, and then repeat the interrupted command: ${shellCommand('mv', paths)}`,
    );
  }
}

/**
 * Call this before a node starts in `path`.
 * @throws {CliError} if it would start without data next to an unfinished restore or recovery.
 */
export function refuseUnfinished(path: string): void {
  refuseHalfPublished(path);

  const drafts = draftsOf(path);
  if (drafts.length === 0 || hasClusterData(path)) return;

  const folder = shellPath(path, process.cwd());
  const leftovers = drafts.map((it) => shortPath(it, process.cwd()));
  throw new CliError(
    `${folder} has no chat, because a restore or recovery was interrupted, was refused, or is still running. If another machine has the chat, remove the draft, and this node copies the chat from there. Otherwise let the command finish, or repeat it with the same options: npx --no conclave restore FILE. To remove the draft, and start with an empty data folder, run: ${shellCommand('rm -r', leftovers)}`,
  );
}

/**
 * Like `belongsToCluster`, but also true for a log or snapshot whose identity.json is damaged or missing. The
 * node never founds a chat there. It copies its data from the others, or stops if they are no majority.
 */
function hasClusterData(path: string): boolean {
  if (!existsSync(path)) return false;

  const disk = new NodeDisk(path);
  try {
    if (readIdentity(disk) !== null) return belongsToCluster(path);
  } catch (error) {
    if (!(error instanceof IdentityError)) throw error;
  }
  return holdsRecords(disk);
}

/**
 * Call this when a node starts. Next to a cluster's data, the empty draft of a refused restore guards
 * nothing, and would keep the node from starting after its folder is emptied on purpose.
 */
export function releaseDrafts(path: string): void {
  for (const draft of draftsOf(path)) {
    try {
      if (belongsToCluster(path)) rmdirSync(draft);
    } catch {
      // A draft with files, or one that the node may not remove, is no reason to stay down.
    }
  }
}

/**
 * Whether a folder has ever been part of a cluster. A node that only waited for its peers has a folder, but
 * no cluster. `forgotCluster` marks a folder whose earlier data was set aside.
 */
export function belongsToCluster(path: string): boolean {
  const identity = existsSync(path) ? readIdentity(new NodeDisk(path)) : null;
  return identity !== null && (identity.clusterId !== null || identity.forgotCluster);
}
