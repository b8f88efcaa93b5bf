import type { MemoryLog } from './memory-log.ts';
import type { MemorySnapshots } from './memory-snapshots.ts';

/** The contents of a node's data folder, in memory. */
export interface MemoryFolder {
  log: MemoryLog;
  snapshots: MemorySnapshots;
  folderId: string;
  /** The voters, as recorded in the folder. */
  voters: readonly string[];
  clusterId: string | null;
}

/** The state of the data folder when a node restarts. */
export type FolderState =
  | { readonly kind: 'as-left' }
  /** The node starts with a new, empty folder. */
  | { readonly kind: 'emptied' }
  /** The folder from before the last 'emptied' start is back, like a volume that is mounted again. */
  | { readonly kind: 'remounted' }
  /** The last `lost` entries of the log are gone, and the node detects the damage. */
  | { readonly kind: 'suspect'; readonly lost: number };

/** Extracts the folder's fields from a node. */
export const dataFolderOf = ({
  log,
  snapshots,
  folderId,
  voters,
  clusterId,
}: MemoryFolder): MemoryFolder => ({
  log,
  snapshots,
  folderId,
  voters,
  clusterId,
});
