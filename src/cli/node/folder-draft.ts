/*
 * Replaces a node's data folder, which may be the last copy of a chat, for `restore` and `recover`.
 * 1. `buildDraft` builds the new folder as `PATH.restoring-N`. No node starts from there.
 * 2. `publishDraft` renames the old folder to `PATH.old-N`, with the same N, and then the draft to `PATH`.
 *
 * An interruption between those two renames leaves no folder at `PATH`. Only then does a draft exist next to
 * an old folder of its own number, by which `refuseHalfPublished` recognizes that state.
 */

import { existsSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncFolder } from '../../disk/durable-files.ts';
import { CliError, shellPath } from '../output.ts';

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

/**
 * Lets `fill` create the folder that is to replace the one at `path`, and resolves with its result. If it
 * fails, the draft is removed, because it may have filled the disk.
 */
export async function buildDraft<Result>(
  path: string,
  fill: (draft: string) => Promise<Result>,
): Promise<Result> {
  // A command that was killed may have left a draft.
  const draft = draftOf(path, freeNumberOf(path));
  removeDraft(draft);

  try {
    return await fill(draft);
  } catch (error) {
    removeDraft(draft);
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

    const [from, to] = [oldPathOf(path, number), path].map((it) => shellPath(it, process.cwd()));
    throw new CliError(
      `a restore or recovery was interrupted after it had renamed ${to}. Rename that folder back, and then repeat the interrupted command: mv ${from} ${to}`,
    );
  }
}
