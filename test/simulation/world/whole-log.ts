import type { DiskReader } from '../../../src/disk/disk.ts';
import { isOnlyOnDisk } from '../../../src/raft/core/entry.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import type { OpenedFolder } from '../../../src/raft/storage/open-folder.ts';
import { recoverLog } from '../../../src/raft/storage/recover-log.ts';
import type { RecoveredLog } from '../../../src/raft/storage/stores.ts';

/**
 * The log that a node recovered, with the commands that it left on disk filled in from a second read. The
 * invariants compare the bytes of every entry, and the node never sees this copy.
 */
export function withAllCommands(
  { recovered, folderId, snapshots }: OpenedFolder,
  disk: DiskReader,
): RecoveredLog {
  if (!recovered.entries.some(isOnlyOnDisk)) return recovered;
  const folderIds = [folderId, ...(readIdentity(disk)?.pastFolderIds ?? [])];
  const { log } = recoverLog({ disk, folderIds, snapshot: snapshots.newest?.meta ?? null });
  const entries = recovered.entries.map((entry) => {
    if (!isOnlyOnDisk(entry)) return entry;
    const whole = log.entries[entry.index - log.base.index - 1];
    if (whole?.term !== entry.term) throw new Error(`a second read of the log lacks entry ${entry.index}`);
    return whole;
  });
  return { ...recovered, entries };
}
