/*
 * If root runs a command on a node's data folder, the node's own user must still be able to use the files.
 * `publishFile` renames a finished file to its final name, and `disk.reserve` creates a file of a given size.
 */

import { chmodSync, chownSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { adoptTree, publishFile, replaceFile } from '../../src/disk/durable-files.ts';
import { lockFolder } from '../../src/disk/folder-lock.ts';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const NODE_USER = { uid: 4711, gid: 4712 };
let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
  if (process.getuid?.() === 0) chownSync(folder, NODE_USER.uid, NODE_USER.gid);
});

const ownerOf = (...path: string[]): object => {
  const { uid, gid } = statSync(join(folder, ...path));
  return { uid, gid };
};

describe.runIf(process.getuid?.() === 0)('ownership of files that root writes (skipped unless root)', () => {
  it('keeps the owner and mode of a replaced file', () => {
    const file = join(folder, 'secret.json');
    writeFileSync(file, 'old');
    chownSync(file, 1, 2);
    chmodSync(file, 0o640);
    replaceFile(file, 'new');
    expect([ownerOf('secret.json'), statSync(file).mode & 0o777]).toEqual([{ uid: 1, gid: 2 }, 0o640]);

    writeFileSync(`${file}.part`, 'newer');
    publishFile(`${file}.part`, file);
    expect([ownerOf('secret.json'), statSync(file).mode & 0o777]).toEqual([{ uid: 1, gid: 2 }, 0o640]);
  });

  it('gives new files, folders, logs, snapshots and locks to the owner of the parent folder', async () => {
    replaceFile(join(folder, 'new.json'), '');
    const path = join(folder, 'data', 'n1');
    const lock = lockFolder(path);
    const disk = new NodeDisk(path);
    await new Promise((resolve) => disk.reserve('log', 4_096, resolve));
    await new Promise((resolve) => disk.create('snapshot', resolve));

    const created = [
      ['new.json'],
      ['data'],
      ['data', 'n1'],
      ['data', 'n1', 'log'],
      ['data', 'n1', 'snapshot'],
    ];
    for (const names of created) expect(ownerOf(...names), names.join('/')).toEqual(NODE_USER);
    expect(ownerOf('data', 'n1', 'lock')).toEqual(NODE_USER);
    await disk.close();
    lock.release();
  });

  it('does not change the owner of a file that a symlink points to', async () => {
    const other = join(folder, 'other');
    writeFileSync(other, 'of root');
    chownSync(other, 0, 0);
    symlinkSync(other, join(folder, 'snapshot'));
    const disk = new NodeDisk(folder);
    await new Promise((resolve) => disk.create('snapshot', resolve));
    await disk.close();
    expect(ownerOf('other')).toEqual({ uid: 0, gid: 0 });
  });

  it('adoptTree gives a folder and its contents to the owner of another folder', () => {
    mkdirSync(join(folder, 'new'));
    writeFileSync(join(folder, 'new', 'log'), '');
    adoptTree(join(folder, 'new'), folder);
    expect([ownerOf('new'), ownerOf('new', 'log')]).toEqual([NODE_USER, NODE_USER]);
  });
});
