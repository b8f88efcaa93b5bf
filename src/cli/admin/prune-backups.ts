/*
 * `conclave backup --prune FOLDER` rotates a copy of the nightly backups, and checks that it is up to date.
 * It needs neither a configuration nor a node.
 */

import { closeSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { durationText } from '../../base/duration-text.ts';
import { MAX_BACKUP_AGE_MS, isInFuture } from '../../status/nightly-backup.ts';
import { CliError, EXIT, printError, printLines, shellPath } from '../output.ts';
import { lockBackupFolder } from './backup-folder-lock.ts';
import { findLastGood, type GoodBackup } from './last-good-backup.ts';
import {
  backupsByCluster,
  expiredBackups,
  futureBackup,
  listBackups,
  rotate,
  type Present,
} from './nightly-rotation.ts';

/** @throws {CliError} if the folder has no good backup from the last two days. It then deletes nothing. */
export async function pruneCommand(folderArgument: string): Promise<number> {
  const folder = resolve(folderArgument);
  try {
    const lock = await lockBackupFolder(folder);
    await prune(folder, Date.now()).finally(() => closeSync(lock));
    return EXIT.ok;
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    throw new CliError(`cannot prune ${folder} (${message}). It must be a folder that you can write to.`, {
      cause: error,
    });
  }
}

async function prune(folder: string, nowMs: number): Promise<void> {
  const lastGood = new Map<string, GoodBackup>();
  for (const backups of backupsByCluster(folder)) {
    const good = await findLastGood(folder, backups);
    if (good === undefined) continue;
    lastGood.set(good.cluster, good);
    printLines(`${good.name} is complete. It contains ${good.contents}.`);
  }

  // The cluster that still makes backups is the running one.
  const [newest] = [...lastGood.values()]
    .filter(({ atMs }) => !isInFuture(atMs, nowMs))
    .toSorted((a, b) => b.atMs - a.atMs);
  warnAboutLater(folder, newest, nowMs);
  if (newest === undefined || nowMs - newest.atMs >= MAX_BACKUP_AGE_MS)
    throw new CliError(
      `nothing was deleted: ${folder} has no good backup from the last ${durationText(MAX_BACKUP_AGE_MS)}. Check the nightly backup, the job that copies it, and the clocks.`,
    );

  const present: Present = { nowMs, clusterId: newest.cluster };
  const countBefore = listBackups(folder).length;
  await rotate(folder, present, async ([first]) => first && lastGood.get(first.cluster));
  printLines(`Backups kept: ${listBackups(folder).length} of ${countBefore}.`);

  for (const { name } of expiredBackups(folder, present))
    printError(
      `warning: ${join(folder, name)} is kept, because its cluster has no newer good backup. Delete it once you no longer need that chat.`,
    );
}

/** Warns about backups that are dated after the last good one. */
function warnAboutLater(folder: string, lastGood: GoodBackup | undefined, nowMs: number): void {
  const shown = (name: string): string => shellPath(join(folder, name), process.cwd());

  const future = futureBackup(folder, nowMs);
  if (future !== undefined)
    printError(
      `warning: ${shown(future.name)} is dated in the future, so it does not expire. Check both machines' clocks.`,
    );

  const latest = listBackups(folder).findLast(({ atMs }) => !isInFuture(atMs, nowMs));
  if (latest !== undefined && latest.name !== lastGood?.name)
    printError(
      `warning: the latest backup is not the last good one. Check it: npx --no conclave backup --verify ${shown(latest.name)}`,
    );
}
