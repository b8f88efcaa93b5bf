import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  DiskWatch,
  diskStatusOf,
  withSample,
  type DiskSample,
} from '../../../src/node/monitoring/process-and-disk.ts';
import { until } from '../../support/until.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 1_440 * MINUTE_MS;

describe('DiskWatch', () => {
  it('reports the loss of free space over at most the last day, from a bounded list of samples', () => {
    let samples: readonly DiskSample[] = [];
    let newest: DiskSample = { atMs: 0, freeBytes: 10_000, sizeBytes: 20_000 };
    // Takes one sample a minute. The disk loses one byte a minute, so the bytes lost equal the minutes
    // passed.
    const sampleUntil = (endMs: number): void => {
      for (
        ;
        newest.atMs < endMs;
        newest = { ...newest, atMs: newest.atMs + MINUTE_MS, freeBytes: newest.freeBytes - 1 }
      )
        samples = withSample(samples, newest);
    };
    sampleUntil(60 * MINUTE_MS);
    expect(diskStatusOf(samples, newest)).toEqual({
      freeBytes: 9_940,
      sizeBytes: 20_000,
      shrunk: { bytes: 60, inMs: 60 * MINUTE_MS },
    });
    sampleUntil(3 * DAY_MS);
    const { shrunk } = diskStatusOf(samples, newest);
    expect(shrunk.inMs / MINUTE_MS).toBe(shrunk.bytes);
    expect(Math.abs(shrunk.inMs - DAY_MS)).toBeLessThanOrEqual(10 * MINUTE_MS);
    // One sample is kept for every ten minutes of a day, plus one.
    expect(samples.length).toBeLessThanOrEqual(145);
  });

  it('reads the free space and the folder size from the file system', async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'log'), 'twelve bytes');
    const watch = new DiskWatch(folder);
    try {
      const status = await until('the disk has been measured', () => watch.status ?? undefined);
      expect(status.sizeBytes).toBeGreaterThan(status.freeBytes);
      expect(await watch.folderBytes()).toBe(12);
    } finally {
      await watch.close();
    }

    rmSync(folder, { recursive: true });
    expect(await watch.folderBytes()).toBeNull();
  });
});
