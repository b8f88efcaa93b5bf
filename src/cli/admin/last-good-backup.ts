/*
 * Finds a cluster's last good backup among the nightly ones in a folder. Of those that `backup --verify`
 * accepts, it is the one with the highest log index.
 */

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { checkBackupFiles } from '../../node/backups/backup-files.ts';
import { readBackup, verifyBackup } from '../../node/backups/saved-chat.ts';
import { isInFuture } from '../../status/nightly-backup.ts';
import { CliError, describeChat, printLines, shellPath } from '../output.ts';
import { describeFaults } from './describe-files.ts';
import { backupsByCluster, listBackups, type NightlyBackup } from './nightly-rotation.ts';

export interface GoodBackup extends NightlyBackup {
  /** Such as "3 accounts and 20 messages, as of …". */
  readonly contents: string;
}

/** @param backups those of one cluster. */
export async function findLastGood(
  folder: string,
  backups: readonly NightlyBackup[],
): Promise<GoodBackup | undefined> {
  const intact: (NightlyBackup & { readonly index: number })[] = [];
  for (const backup of backups) {
    const snapshot = await verifyBackup(join(folder, backup.name)).catch(() => null);
    if (snapshot?.kind === 'intact') intact.push({ ...backup, index: snapshot.index });
  }

  // The index in the cluster's log decides, because the date in a name may come from a wrong clock. Backups
  // with the same index hold the same chat.
  const credibleMs = ({ atMs }: NightlyBackup): number => (isInFuture(atMs, Date.now()) ? 0 : atMs);
  const latestFirst = intact.toSorted((a, b) => b.index - a.index || credibleMs(b) - credibleMs(a));

  for (const backup of latestFirst) {
    const contents = await contentsIfGood(join(folder, backup.name));
    if (contents !== null) return { ...backup, contents };
  }
  return undefined;
}

async function contentsIfGood(path: string): Promise<string | null> {
  try {
    const chat = await readBackup(path);
    return describeFaults(await checkBackupFiles(chat, path)).length === 0 ? describeChat(chat) : null;
  } catch {
    return null;
  }
}

/**
 * Returns the file that `conclave restore PATH` means. For a folder, that is its last good backup.
 * @throws {CliError} if the folder has none, or has backups of several clusters.
 */
export async function backupToRestore(path: string): Promise<string> {
  if (!isFolder(path)) return path;

  const clusters = backupsByCluster(path);
  if (clusters.length === 0)
    throw new CliError(`${path} is a folder without nightly backups. Name a backup file.`);

  // The newest cluster may be the empty chat of a reinstalled machine, so only the operator can choose.
  const choices: string[] = [];
  for (const backups of clusters) {
    const good = await findLastGood(path, backups);
    const file = join(path, (good ?? backups.at(-1))?.name ?? '');
    const shown = shellPath(file, process.cwd());
    if (good !== undefined && clusters.length === 1) {
      printLines(`The last good backup is ${shown}.`);
      return file;
    }
    choices.push(`  ${shown} (${good?.contents ?? 'does not pass backup --verify'})`);
  }

  const problem = clusters.length === 1 ? 'no good backup' : `backups of ${clusters.length} clusters`;
  throw new CliError(
    [`${path} has ${problem}. Repeat the command with the file that you want:`, ...choices].join('\n'),
  );
}

/** @throws {CliError} if a command that needs one backup was given a folder. */
export function refuseFolder(path: string): void {
  if (!isFolder(path)) return;

  const latest = listBackups(path).at(-1);
  const example =
    latest === undefined ? '' : `, such as ${shellPath(join(path, latest.name), process.cwd())}`;
  throw new CliError(`${path} is a folder. Name a backup file${example}.`);
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    // Reading it as a backup reports the cause.
    return false;
  }
}
