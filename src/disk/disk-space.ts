import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { resolve } from 'node:path';

/**
 * The result of `statfs`: `bavail` of the `blocks` are available. Node.js 20, 22 and 25 lack `frsize`, as do
 * early releases of 24 and 26.
 */
interface BlockCounts {
  readonly bavail: number;
  readonly blocks: number;
  readonly bsize: number;
  readonly frsize?: number;
}

interface DiskSpace {
  /** The space available to this process. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

const USUAL_BLOCK_BYTES = 4_096;
const STAT_TIMEOUT_MS = 1_000;
const blockBytesByFolder = new Map<string, number>();

/**
 * Returns the space on a folder's disk, or `Infinity` if the file system reports no size. Blocks are counted
 * in units of `frsize`. `bsize` is the preferred size of a transfer, which is 256 times as large on virtiofs.
 */
export function diskSpace(folder: string, counts: BlockCounts = statfsSync(folder)): DiskSpace {
  const { bavail, blocks } = counts;
  if (blocks === 0) return { freeBytes: Infinity, sizeBytes: Infinity };

  const blockBytes = blockBytesOf(folder, counts);
  return { freeBytes: bavail * blockBytes, sizeBytes: blocks * blockBytes };
}

function blockBytesOf(folder: string, { bsize, frsize }: BlockCounts): number {
  if (frsize) return frsize;
  if (bsize <= USUAL_BLOCK_BYTES) return bsize;

  // A larger `bsize` may be a transfer size. So ask the `stat` program, and use `bsize` only if that fails.
  return blockBytesFromStat(folder) || bsize;
}

/** Gets `frsize` from the `stat` program of Linux, once for each folder. Returns 0 if that fails. */
function blockBytesFromStat(folder: string): number {
  let bytes = blockBytesByFolder.get(folder);
  try {
    bytes ??= Number(
      execFileSync('stat', ['-f', '-c', '%S', resolve(folder)], { stdio: 'pipe', timeout: STAT_TIMEOUT_MS }),
    );
  } catch {
    bytes = 0;
  }
  blockBytesByFolder.set(folder, bytes);
  return bytes;
}
