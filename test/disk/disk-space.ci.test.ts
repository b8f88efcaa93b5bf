/*
 * `diskSpace(folder, stats)` turns the result of `statfs` into bytes. Blocks are counted in units of
 * `frsize`, which can differ from `bsize`. `bavail` is the number of free blocks.
 */

import { describe, expect, it } from 'vitest';
import { diskSpace } from '../../src/disk/disk-space.ts';

describe('diskSpace', () => {
  it('counts blocks in units of frsize', () => {
    const virtiofs = { bavail: 10, blocks: 100, bsize: 2 ** 20, frsize: 512 };
    expect(diskSpace('.', virtiofs)).toEqual({ freeBytes: 5_120, sizeBytes: 51_200 });
  });

  it('reports unlimited space for a file system that reports no size', () => {
    expect(diskSpace('.', { bavail: 0, blocks: 0, frsize: 4_096 }).freeBytes).toBe(Infinity);
  });
});
