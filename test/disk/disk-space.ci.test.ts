/*
 * `diskSpace(folder, stats)` turns the result of `statfs` into bytes. Blocks are counted in units of
 * `frsize`, which some versions of Node.js do not report, and which can differ from `bsize`. `bavail` is the
 * number of free blocks.
 */

import { rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { diskSpace } from '../../src/disk/disk-space.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** What virtiofs reports, without `frsize`. */
const VIRTIOFS = { bavail: 10, blocks: 100, bsize: 2 ** 20 };

describe('diskSpace', () => {
  it('counts blocks in units of frsize', () => {
    expect(diskSpace('.', { ...VIRTIOFS, frsize: 512 })).toEqual({ freeBytes: 5_120, sizeBytes: 51_200 });
  });

  it.runIf(process.platform === 'linux')('runs stat once to get the unit if Node.js lacks frsize', () => {
    const folder = temporaryFolder();
    const { bsize, frsize = bsize } = statfsSync(folder) as { bsize: number; frsize?: number };
    expect(diskSpace(folder, VIRTIOFS).freeBytes).toBe(10 * frsize);
    // With the folder gone, only a cached unit gives the same answer.
    rmSync(folder, { recursive: true });
    expect(diskSpace(folder, VIRTIOFS).freeBytes).toBe(10 * frsize);
  });

  it('falls back to bsize if stat fails', () => {
    expect(diskSpace(join(import.meta.dirname, 'missing'), VIRTIOFS).freeBytes).toBe(10 * 2 ** 20);
  });

  it('reports unlimited space for a file system that reports no size', () => {
    expect(diskSpace('.', { bavail: 0, blocks: 0, bsize: 4_096 }).freeBytes).toBe(Infinity);
  });
});
