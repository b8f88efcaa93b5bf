/*
 * `conclave backup --prune FOLDER` rotates a copy of the nightly backups, and checks that it is up to date.
 * It needs neither a configuration nor a node.
 */

import { closeSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { durationText } from '../../base/duration-text.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { backupFilesFolder } from '../../node/backups/backup-files.ts';
import { MAX_BACKUP_AGE_MS, isInFuture } from '../../status/nightly-backup.ts';
import { CliError, EXIT, printError, printLines, shellPath, shortPath } from '../output.ts';
import { choosePruning, newestNightly } from './backup-choices.ts';
import { lockBackupFolder } from './backup-folder-lock.ts';
import { readInventory, type Inventory } from './backup-inventory.ts';
import { deleteBackups, warnOfRetained } from './delete-backups.ts';
import { futureBackup, type NightlyBackup } from './nightly-rotation.ts';
import { absolutePath } from './backup-paths.ts';

/** @throws {CliError} if the folder has no good backup from the last two days. It then deletes nothing. */
export async function pruneCommand(folderArgument: string): Promise<number> {
  const folder = absolutePath(folderArgument);
  try {
    const lock = await lockBackupFolder(folder);
    await prune(folder).finally(() => closeSync(lock));
    return EXIT.ok;
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    throw new CliError(`cannot prune ${folder} (${message}). It must be a folder that you can write to.`, {
      cause: error,
    });
  }
}

async function prune(folder: string): Promise<void> {
  const inventory = await readInventory(folder);
  const { good, latest, rotation } = await choosePruning(inventory);
  for (const { name, summary } of good) printLines(`${name} is complete. It contains ${summary}.`);

  const backups = inventory.backups.flatMap(({ nightly }) => nightly ?? []);
  warnAboutLater(folder, backups, latest, inventory.nowMs);
  await outdateDamagedFiles(folder, inventory);
  if (rotation === null)
    throw new CliError(
      `nothing was deleted: ${folder} has no good backup from the last ${durationText(MAX_BACKUP_AGE_MS)}. Check the nightly backup, the job that copies it, and the clocks.`,
    );

  deleteBackups(folder, rotation.deleted);
  const kept = backups.filter(({ name }) => !rotation.deleted.includes(name));
  printLines(`Backups kept: ${kept.length} of ${backups.length}.`);
  warnOfRetained(folder, rotation);
}

/**
 * Makes the next copy fetch the newest backups' damaged files again. While a file has the size and the time
 * of its original, rsync takes it for intact, and links every later backup to it.
 */
async function outdateDamagedFiles(folder: string, inventory: Inventory): Promise<void> {
  for (const { name, files } of await newestNightly(inventory)) {
    for (const file of files) {
      if ((await inventory.conditionOf(name, file)) !== 'damaged') continue;
      utimesSync(join(folder, backupFilesFolder(name), file.id), 0, 0);
    }
  }
}

/** Warns about backups that are dated after the last good one. */
function warnAboutLater(
  folder: string,
  backups: readonly NightlyBackup[],
  lastGood: NightlyBackup | undefined,
  nowMs: number,
): void {
  const shown = (name: string): string => shellPath(join(folder, name), process.cwd());

  const future = futureBackup(backups, nowMs);
  if (future !== undefined)
    printError(
      `warning: ${shown(future.name)} is dated in the future, so it does not expire. Check both machines' clocks.`,
    );

  const latest = backups.findLast(({ atMs }) => !isInFuture(atMs, nowMs));
  if (latest !== undefined && latest.name !== lastGood?.name)
    printError(
      `warning: the latest backup is not the last good one. Check it: ${conclaveCommand('backup --verify', [shortPath(join(folder, latest.name), process.cwd())])}`,
    );
}
