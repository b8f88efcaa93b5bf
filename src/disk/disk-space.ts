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
  const { bavail, blocks, bsize, frsize = 0 } = counts;
  if (blocks === 0) return { freeBytes: Infinity, sizeBytes: Infinity };
  // Use `frsize` if Node reports it. Otherwise use `bsize` if it is at most the usual size. If it is larger,
  // it may be a transfer size, so ask the `stat` program, and fall back to `bsize` only if that fails.
  const blockBytes = frsize || (bsize > USUAL_BLOCK_BYTES && blockBytesFromStat(folder)) || bsize;
  return { freeBytes: bavail * blockBytes, sizeBytes: blocks * blockBytes };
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
