/*
 * Copies an older cluster's data before this release first writes to it. The leader automatically raises such
 * a cluster to `FLOOR`, the oldest version of the rules that this release serves. The older release may not
 * open the data after that, and a new container or a reboot can start the upgrade before any backup.
 *
 * So a node first copies its log and snapshots to `before-upgrade-INDEX`, inside its data folder. The index
 * is that of the copy's last entry. Only an operator deletes the copy, or moves it back.
 */

import { constants, readdirSync } from 'node:fs';
import { copyFile, mkdir, open, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { FLOOR } from '../chat/version-table.ts';
import { DiskError, IDENTITY_FILE, diskErrorCode, systemCode, type Disk } from '../disk/disk.ts';
import { TEMP_SUFFIX, adoptPath, syncFolder } from '../disk/durable-files.ts';
import { readDataBelow } from '../raft/runtime/stored-version.ts';
import { isLogOrSnapshot } from '../raft/storage/folder-identity.ts';
import { dropCoveredLog } from '../raft/storage/open-folder.ts';
import { UPGRADE_GUIDE } from '../status/node-status.ts';

const PREFIX = 'before-upgrade-';

/**
 * Copies an older cluster's data, unless a copy has it already. Call it while the folder is locked.
 * @returns the path of a new copy, or null.
 * @throws {DiskError} if the copy cannot be made. The node must not start then.
 */
export async function copyBeforeUpgrade(disk: Disk, folder: string, nodeId: string): Promise<string | null> {
  const data = await readDataBelow(disk, FLOOR);
  if (data === null) return null;

  // This release adds no command before the raise, so after a restart the existing copy is still complete.
  // If the older release has run again and added commands, the data gets another copy.
  if (copiedIndexes(folder).some((index) => index >= data.lastChangeIndex)) return null;

  const copy = join(folder, `${PREFIX}${data.lastIndex}`);
  try {
    await copyData(disk, folder, copy).catch((error: unknown) => {
      if (diskErrorCode(error) !== 'no-space') throw error;

      // Segments that the snapshot covers may be what has filled the disk, and no release needs them.
      dropCoveredLog(disk, nodeId);
      return copyData(disk, folder, copy);
    });
  } catch (cause) {
    const isFull = diskErrorCode(cause) === 'no-space';
    const advice = isFull ? 'Free as much disk space as its log and snapshots use' : 'Check the disk';
    const message = `${folder} has data of an older release, and cannot be copied before its upgrade (${systemCode(cause)}). ${advice}, and start the node again.`;
    throw new DiskError(diskErrorCode(cause), folder, message, { cause });
  }
  return copy;
}

/** Builds the copy under another name, so that it appears only when it is complete and durable. */
async function copyData(disk: Disk, folder: string, copy: string): Promise<void> {
  const unfinished = join(folder, `before-upgrade${TEMP_SUFFIX}`);
  await rm(unfinished, { recursive: true, force: true });

  try {
    await mkdir(unfinished, { mode: 0o700 });
    adoptPath(unfinished);
    for (const name of [IDENTITY_FILE, ...disk.list().filter(isLogOrSnapshot)])
      await copyDurably(join(folder, name), join(unfinished, name));
    syncFolder(unfinished);
    await rename(unfinished, copy);
  } catch (error) {
    await rm(unfinished, { recursive: true, force: true });
    throw error;
  }

  syncFolder(folder);
}

async function copyDurably(from: string, to: string): Promise<void> {
  await copyFile(from, to, constants.COPYFILE_FICLONE);
  adoptPath(to);

  await using file = await open(to, 'r+');
  await file.sync();
}

/** Reminds the operator of the copies, because they keep the messages that users delete later. */
export function upgradeCopyWarnings(folder: string): readonly string[] {
  return copiedIndexes(folder).map(
    (index) =>
      `${PREFIX}${index} in the data folder has the chat from before the upgrade. Delete it once you have a new backup, and will not go back. See ${UPGRADE_GUIDE}`,
  );
}

function copiedIndexes(folder: string): readonly number[] {
  try {
    const names = readdirSync(folder).filter((name) => name.startsWith(PREFIX));
    return names.map((name) => Number(name.slice(PREFIX.length))).filter(Number.isSafeInteger);
  } catch {
    // A data folder that has vanished has its own warning.
    return [];
  }
}
