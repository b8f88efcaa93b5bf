/*
 * The hidden command that a leader runs in a child process, before it switches the cluster to a newer version
 * of the chat's rules (`node/switch/switch-backup.ts`). It works like `conclave backup`, but leaves the
 * running node enough disk space, processor time and memory.
 */

import { mkdirSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { dirname, join } from 'node:path';
import { formatSize } from '../../base/size-text.ts';
import { diskSpace } from '../../disk/disk-space.ts';
import { adoptPath, syncFolder } from '../../disk/durable-files.ts';
import { backupFilesFolder } from '../../node/backups/backup-files.ts';
import { filesFolder } from '../../node/node-files.ts';
import { EXIT_NO_SPACE, switchBackupPath } from '../../node/switch/switch-backup.ts';
import { LOG_RESERVE_BYTES } from '../../uploads/file-folder.ts';
import { localCredentials } from '../api/credentials.ts';
import { CliError, EXIT, printError } from '../output.ts';
import { findNodes, saveBackup } from './backup.ts';

class NoSpaceError extends CliError {}

/** @param address the HTTP address of the node. @throws {CliError} if nothing was saved. */
export async function backupBeforeSwitch(
  nodeFolder: string,
  address: string,
  secretFile: string | undefined,
): Promise<number> {
  yieldToNode();
  const path = switchBackupPath(nodeFolder);
  const requireSpace = (bytes: number): void => {
    if (diskSpace(nodeFolder).freeBytes - bytes >= LOG_RESERVE_BYTES) return;
    throw new NoSpaceError(
      `it would leave less than ${formatSize(LOG_RESERVE_BYTES)} free in ${nodeFolder}.`,
    );
  };

  try {
    requireSpace(0);
    mkdirSync(dirname(path), { mode: 0o700 });
    adoptPath(dirname(path));
    syncFolder(nodeFolder);

    // `saveBackup` hard-links the uploads that another backup in the same folder already has. This symlink
    // makes the node's own uploads look like those of such a backup, so they take no more space.
    const linkToUploads = backupFilesFolder(join(dirname(path), 'node'));
    symlinkSync(filesFolder(nodeFolder), linkToUploads, 'junction');

    const credentials = localCredentials(secretFile ?? null, () => dirname(nodeFolder));
    await saveBackup(path, await findNodes({ ask: address }, credentials), 'switch', requireSpace);
    unlinkSync(linkToUploads);
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error;
    printError(error.message);
    return EXIT_NO_SPACE;
  }
}

/** Lets the node have the processor first. If memory runs out, Linux kills this process instead of it. */
function yieldToNode(): void {
  try {
    setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
    writeFileSync('/proc/self/oom_score_adj', '1000');
  } catch {
    // Other systems lack that file, and the backup works without either.
  }
}
