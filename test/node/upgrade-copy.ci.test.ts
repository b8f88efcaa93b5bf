/* The copy that a node makes of an older cluster's data. n1 was stored with a snapshot, and n3 without. */

import fs, { existsSync, mkdirSync, readdirSync, renameSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { copyBeforeUpgrade } from '../../src/node/upgrade-copy.ts';
import { PREVIOUS_RELEASE, contentsOf, unpackData } from '../releases/stored-release.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function folderOf(release: string, id: string): string {
  const folder = temporaryFolder();
  unpackData(release, folder);
  return join(folder, 'data', id);
}

async function copy(folder: string): Promise<string | null> {
  const disk = new NodeDisk(folder);
  try {
    return await copyBeforeUpgrade(disk, folder, basename(folder));
  } finally {
    await disk.close();
  }
}

const copiesIn = (folder: string) => readdirSync(folder).filter((name) => name.startsWith('before-upgrade'));
const snapshotIn = (folder: string): string =>
  readdirSync(folder).find((name) => name.startsWith('snapshot'))!;

/** Fills the disk at the second file of each of the next copies. */
function fillDisk(copies: number): void {
  const { copyFile } = fs.promises;
  let failuresLeft = copies;
  const spy = vi.spyOn(fs.promises, 'copyFile').mockImplementation(async (from, to, mode) => {
    if (String(from).endsWith('identity.json') || failuresLeft-- <= 0) return copyFile(from, to, mode);
    throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

describe('copyBeforeUpgrade', () => {
  it.each(['n1', 'n3'])('copies nothing of %s at the floor', async (id) => {
    expect(await copy(folderOf(PREVIOUS_RELEASE, id))).toBeNull();
  });

  it('copies nothing of an empty folder', async () => {
    expect(await copy(temporaryFolder())).toBeNull();
  });

  it.each(['n1', 'n3'])('copies %s once, and again if the older release has run on it since', async (id) => {
    const folder = folderOf('1.1.0', id);
    const name = `before-upgrade-${contentsOf('1.1.0').hashes.at(-1)?.[0]}`;
    expect([await copy(folder), await copy(folder)]).toEqual([join(folder, name), null]);

    renameSync(join(folder, name), join(folder, 'before-upgrade-5'));
    expect(await copy(folder)).toBe(join(folder, name));
    expect(copiesIn(folder).toSorted()).toEqual([name, 'before-upgrade-5'].toSorted());
  });

  it('replaces the remains of an interrupted copy', async () => {
    const folder = folderOf('1.1.0', 'n3');
    mkdirSync(join(folder, 'before-upgrade.tmp'));
    writeFileSync(join(folder, 'before-upgrade.tmp', 'half'), '');

    const made = (await copy(folder))!;
    expect(copiesIn(folder)).toEqual([basename(made)]);
    expect(existsSync(join(made, 'half'))).toBe(false);
  });

  it('leaves a damaged snapshot or identity to the repair of the folder', async () => {
    const [one, other] = [folderOf(PREVIOUS_RELEASE, 'n1'), folderOf(PREVIOUS_RELEASE, 'n1')];
    truncateSync(join(one, snapshotIn(one)), 30);
    truncateSync(join(other, 'identity.json'), 30);
    expect([await copy(one), await copy(other)]).toEqual([null, null]);
  });

  it('tries again on a full disk, after dropping the log that the snapshot covers', async () => {
    const folder = folderOf('1.1.0', 'n1');
    fillDisk(1);
    expect(readdirSync((await copy(folder))!)).toContain(snapshotIn(folder));
  });

  it('fails on a disk that stays full, and leaves no part of a copy', async () => {
    const folder = folderOf('1.1.0', 'n3');
    const names = readdirSync(folder);
    fillDisk(Infinity);

    await expect(copy(folder)).rejects.toMatchObject({
      code: 'no-space',
      message: expect.stringContaining('Free as much disk space as its log and snapshots use'),
    });
    expect(readdirSync(folder)).toEqual(names);
  });
});
