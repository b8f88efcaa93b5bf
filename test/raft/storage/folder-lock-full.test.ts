import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import type * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { encodeMembers } from '../../../src/raft/driver/payloads.ts';
import { openRaftFolder } from '../../../src/raft/runtime/raft-folder.ts';
import { lockFolder } from '../../../src/disk/folder-lock.ts';
import { CLUSTER_ID, memberFolder, metaOf } from './folder-lab.ts';
import { temporaryFolder } from './temporary-folder.ts';

const FIRST = 'log-0000000001.seg';

const isFull = vi.hoisted(() => ({ unlessGone: '' }));

// A file can be made on a full disk; it stays empty.
vi.mock('node:fs', async (importOriginal) => {
  const real = await importOriginal<typeof fs>();
  const writeFileSync = (...args: Parameters<typeof real.writeFileSync>): void => {
    const [file] = args;
    if (isFull.unlessGone === '' || !real.existsSync(isFull.unlessGone)) return real.writeFileSync(...args);
    real.writeFileSync(file, '');
    throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
  };
  return { ...real, writeFileSync };
});

describe('the lock of a data folder on a full disk', () => {
  it('is refused with what to do, and leaves nothing behind', () => {
    const folder = temporaryFolder();
    isFull.unlessGone = dirname(folder);
    expect(() => lockFolder(folder)).toThrow(
      expect.objectContaining({
        code: 'no-space',
        message: `cannot lock the data folder ${folder}: the disk is full. Free up space, then start this node again.`,
      }),
    );
    expect(readdirSync(folder)).toEqual([]);
  });

  it('finds the room of the log that a snapshot covers', async () => {
    const lab = memberFolder();
    const members = encodeMembers({ clusterId: CLUSTER_ID, members: [], genesis: new Uint8Array() });
    lab.takeSnapshot(8, 1, ['a'], { ...metaOf(8, 1), members });
    const path = temporaryFolder();
    isFull.unlessGone = '';
    for (const name of lab.disk.list()) writeFileSync(join(path, name), lab.disk.readFile(name));
    isFull.unlessGone = join(path, FIRST);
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
