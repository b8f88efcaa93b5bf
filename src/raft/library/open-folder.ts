import type { OptionNames } from '../../base/arguments.ts';
import { openRaftFolder as open, type RaftFolder, type RaftFolderOptions } from '../runtime/raft-folder.ts';
import { assertKnownOptions } from './replica-options.ts';

const FOLDER_OPTIONS: OptionNames<RaftFolderOptions> = {
  path: true,
  nodeId: true,
  segmentBytes: true,
  configured: true,
  onAlarm: true,
  onFailure: true,
  onFolder: true,
};

/**
 * Opens a data folder, and creates it if it is missing. Throws `DiskError` if another process uses it, and
 * other errors if its contents are invalid. Each error has a message for the operator.
 */
export async function openRaftFolder(options: RaftFolderOptions): Promise<RaftFolder> {
  assertKnownOptions('openRaftFolder', options, FOLDER_OPTIONS);

  // `all` keeps every command in memory, because a program may take them from `recovered`, or use a store
  // that cannot read them back.
  return open(options, 'all');
}
