/* A node writes a lock file into its data folder at startup, which needs disk space. */

import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import type * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { encodeMembers } from '../../../src/raft/driver/members-payload.ts';
import { openRaftFolder } from '../../../src/raft/runtime/raft-folder.ts';
import { lockFolder } from '../../../src/disk/folder-lock.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { CLUSTER_ID, memberFolder, metaOf } from './folder-fixture.ts';

const FIRST_SEGMENT = 'log-0000000001.seg';

/** The disk is full as long as the path `unlessGone` exists. An empty string means that it has space. */
const fullDisk = vi.hoisted(() => ({ unlessGone: '' }));

// Simulates a full disk, on which a file can be created but stays empty.
vi.mock('node:fs', async (importOriginal) => {
  const real = await importOriginal<typeof fs>();
  const writeFileSync = (...args: Parameters<typeof real.writeFileSync>): void => {
    const [file] = args;
    if (fullDisk.unlessGone === '' || !real.existsSync(fullDisk.unlessGone))
      return real.writeFileSync(...args);
    real.writeFileSync(file, '');
    throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
  };
  return { ...real, writeFileSync };
});

describe('locking a data folder on a full disk', () => {
  it('fails with advice to free space, and leaves no lock file', () => {
    const folder = temporaryFolder();
    fullDisk.unlessGone = dirname(folder);
    expect(() => lockFolder(folder)).toThrow(
      expect.objectContaining({
        code: 'no-space',
        message: `cannot lock the data folder ${folder}: the disk is full. Free up space, then start this node again.`,
      }),
    );
    expect(readdirSync(folder)).toEqual([]);
  });

  it('succeeds in openRaftFolder by first deleting segments that a snapshot covers', async () => {
    const fixture = memberFolder();
    const members = encodeMembers({ clusterId: CLUSTER_ID, members: [], genesis: new Uint8Array() });
    fixture.takeSnapshot(8, 1, ['a'], { ...metaOf(8, 1), members });

    // Copy the folder to the real disk, which is then full until the first segment is deleted.
    const path = temporaryFolder();
    fullDisk.unlessGone = '';
    for (const name of fixture.disk.list()) writeFileSync(join(path, name), fixture.disk.readFile(name));
    fullDisk.unlessGone = join(path, FIRST_SEGMENT);

    const folder = await openRaftFolder({
      path,
      nodeId: 'n1',
      segmentBytes: 8192,
      configured: ['n1', 'n2', 'n3'],
      onAlarm: () => undefined,
      onFailure: () => undefined,
    });

    expect(existsSync(join(path, 'lock'))).toBe(true);
    expect(folder.doubt).toBeNull();
    expect(folder.snapshots.newest?.meta.index).toBe(8);
    await folder.close();
  });
});
