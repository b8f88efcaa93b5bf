/*
 * Release 0.4.0 never deleted log segments, so its log could fill the disk. The current code must still open
 * such a folder. `doubt` is null if it finds no sign of damage, and `roomBytes` is the space left for the
 * log.
 */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { openFolder, type OpenedFolder } from '../../src/raft/storage/open-folder.ts';
import { SimDisk } from '../../src/raft/testing/sim-disk.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { unpackData } from './stored-release.ts';

const SEGMENT_BYTES = 65_536;

/**
 * Returns a simulated disk with the data of a 0.4.0 node that never took a snapshot, and so has its whole
 * log.
 */
function storedLog(): SimDisk {
  const folder = temporaryFolder();
  unpackData('0.4.0', folder);
  const path = join(folder, 'data', 'n3');
  const disk = new SimDisk();
  for (const name of readdirSync(path))
    if (statSync(join(path, name)).isFile()) disk.plant(name, readFileSync(join(path, name)));
  return disk;
}

function open(disk: SimDisk, alarms: string[]): OpenedFolder {
  return openFolder({
    disk,
    nodeId: 'n3',
    segmentBytes: SEGMENT_BYTES,
    randomBytes: (count) => new Uint8Array(count),
    configured: ['n1', 'n2', 'n3'],
    onAlarm: (alarm) => alarms.push(alarm),
    onFailure: (error) => {
      throw error;
    },
  });
}

/** Takes a snapshot without truncating the log, as 0.4.0 did. */
function takeSnapshot(disk: SimDisk): void {
  const { recovered, snapshots } = open(disk, []);
  const { index, term, clusterTimeMs } = recovered.entries.at(-1)!;
  const members = recovered.entries.findLast(({ kind }) => kind === 'members')!.payload;
  const writer = snapshots.write({ index, term, clusterTimeMs, members });
  // The snapshot's content does not matter, because no state machine loads it.
  writer.add([new Uint8Array(1_000)], () => writer.finish(() => undefined));
  disk.completeAll();
}

const segmentsOf = (disk: SimDisk): readonly string[] =>
  disk.list().filter((name) => name.startsWith('log-'));

describe('a 0.4.0 data folder whose log has filled the disk', () => {
  it.each([
    ['a disk that writes in place', false],
    ['a disk that copies on write', true],
  ])('opens on %s, and frees space by deleting old segments', (_, copiesOnWrite) => {
    const disk = storedLog();
    takeSnapshot(disk);
    const before = segmentsOf(disk);

    disk.freeBytes = 0;
    disk.copiesOnWrite = copiesOnWrite;

    const alarms: string[] = [];
    const { recovered, doubt, store } = open(disk, alarms);
    disk.completeAll();

    expect(before.length - segmentsOf(disk).length).toBeGreaterThan(1);
    expect(alarms).toEqual([]);
    expect(doubt).toBeNull();
    expect(recovered.entries.length).toBeGreaterThan(0);
    expect(store.roomBytes).toBeGreaterThan(SEGMENT_BYTES);
  });
});
