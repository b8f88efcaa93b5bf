import { statfsSync, type StatsFs } from 'node:fs';

interface DiskSpace {
  /** The space available to this process. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

/**
 * Returns the space on a folder's disk, or `Infinity` if the file system reports no size. Blocks are counted
 * in units of `frsize`. `bsize` is the preferred size of a transfer, which is 256 times as large on virtiofs.
 */
export function diskSpace(
  folder: string,
  { bavail, blocks, frsize }: Pick<StatsFs, 'bavail' | 'blocks' | 'frsize'> = statfsSync(folder),
): DiskSpace {
  if (blocks === 0) return { freeBytes: Infinity, sizeBytes: Infinity };
  return { freeBytes: bavail * frsize, sizeBytes: blocks * frsize };
}
