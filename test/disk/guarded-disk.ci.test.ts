/*
 * `GuardedDisk` keeps the files of a data folder open, so that it can restore them if they are deleted while
 * the node runs. `checkFolder()` returns `there` if all is well, `written-again` if it restored files, and
 * `gone`, with a message in `what`, if it cannot. The `folderId` in the identity file shows which node a
 * folder belongs to. These tests use the real file system.
 */

import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { lockFolder } from '../../src/disk/folder-lock.ts';
import { GuardedDisk } from '../../src/disk/guarded-disk.ts';
import { IDENTITY_FILE, type DiskError } from '../../src/disk/disk.ts';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const errorOf = (operation: (done: (error: DiskError | null) => void) => void): Promise<DiskError | null> =>
  new Promise(operation);

let folder: string;
let disk: GuardedDisk;

const filesIn = (path: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    readdirSync(path)
      .filter((name) => name !== 'lock')
      .map((name) => [name, readFileSync(join(path, name), 'utf8')]),
  );

/**
 * Each test starts with three files: the identity, `earlier` (from a previous run and not used since) and
 * `log` (being written).
 */
beforeEach(async () => {
  folder = join(temporaryFolder(), 'data', 'n1');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'earlier'), '0000');
  disk = new GuardedDisk(new NodeDisk(folder), lockFolder(folder));
  onTestFinished(() => disk.close());
  disk.replaceFile(IDENTITY_FILE, bytes('{"folderId":"ours"}'));
  disk.guard();
  expect(await errorOf((done) => disk.reserve('log', 8, done))).toBeNull();
  expect(
    await errorOf((done) => disk.writeInOrder('log', [{ offset: 0, chunks: [bytes('said')] }], done)),
  ).toBeNull();
});

describe('GuardedDisk', () => {
  it('restores a deleted data folder with all its files, and continues writing there', async () => {
    const before = filesIn(folder);
    expect(disk.checkFolder().kind).toBe('there');

    rmSync(join(folder, '..'), { recursive: true });
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(filesIn(folder)).toEqual(before);
    expect(readdirSync(folder)).toContain('lock');

    await errorOf((done) => disk.writeInOrder('log', [{ offset: 4, chunks: [bytes('more')] }], done));
    expect(filesIn(folder)).toEqual({ ...before, log: 'saidmore' });
    expect(disk.checkFolder().kind).toBe('there');
  });

  it('restores a single deleted file', () => {
    rmSync(join(folder, 'earlier'));
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(filesIn(folder)).toHaveProperty('earlier', '0000');
  });

  it('does not restore files that it removed, renamed or replaced itself', async () => {
    disk.remove('earlier');
    disk.replaceFile(IDENTITY_FILE, bytes('{"folderId":"ours","more":1}'));
    await errorOf((done) => disk.create('part', done));
    await errorOf((done) => disk.publish('part', 'whole', done));
    expect(disk.checkFolder().kind).toBe('there');
    rmSync(folder, { recursive: true });
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(Object.keys(filesIn(folder)).toSorted()).toEqual([IDENTITY_FILE, 'log', 'whole']);
  });

  it('restores the folder when a write finds it missing before the next check', async () => {
    rmSync(folder, { recursive: true });
    const write = errorOf((done) =>
      disk.writeInOrder('earlier', [{ offset: 0, chunks: [bytes('1')] }], done),
    );
    expect(await write).toBeNull();
    expect(filesIn(folder)).toMatchObject({ earlier: '1000', log: 'said\0\0\0\0' });
  });

  it('reports a moved folder, and creates no files at the old path until it is moved back', async () => {
    const elsewhere = `${folder}-moved`;
    renameSync(folder, elsewhere);
    expect(disk.checkFolder()).toEqual({
      kind: 'gone',
      what: `the data folder ${folder} was moved to ${elsewhere}. Move it back. If this node stops before that, do not start it until the folder is back`,
    });

    // A new folder at the old path stays empty.
    mkdirSync(folder);
    const refused = await errorOf((done) => disk.reserve('log-2', 8, done));
    expect([refused?.code, readdirSync(folder)]).toEqual(['not-found', []]);

    rmSync(folder, { recursive: true });
    renameSync(elsewhere, folder);
    expect(disk.checkFolder().kind).toBe('there');
    expect(await errorOf((done) => disk.reserve('log-2', 8, done))).toBeNull();
  });

  it('does not overwrite another node’s folder at the same path', () => {
    rmSync(folder, { recursive: true });
    mkdirSync(folder);
    writeFileSync(join(folder, IDENTITY_FILE), '{"folderId":"theirs"}');
    expect(disk.checkFolder()).toMatchObject({
      kind: 'gone',
      what: expect.stringContaining('Do not stop this node'),
    });
    expect(filesIn(folder)).toEqual({ [IDENTITY_FILE]: '{"folderId":"theirs"}' });

    rmSync(folder, { recursive: true });
    expect(disk.checkFolder().kind).toBe('written-again');
  });

  it('overwrites an older copy of the folder that was put at its path', async () => {
    const copy = `${folder}-copy`;
    cpSync(folder, copy, { recursive: true });
    await errorOf((done) => disk.writeInOrder('log', [{ offset: 4, chunks: [bytes('more')] }], done));

    // The copy, which lacks that write, replaces the folder.
    rmSync(folder, { recursive: true });
    renameSync(copy, folder);
    rmSync(join(folder, 'lock'));
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(filesIn(folder)).toMatchObject({ log: 'saidmore' });
  });

  it('reports a folder that cannot be restored, and restores it once that is possible', () => {
    rmSync(join(folder, '..'), { recursive: true });
    writeFileSync(join(folder, '..'), 'a file in the way');
    expect(disk.checkFolder()).toMatchObject({
      kind: 'gone',
      what: expect.stringContaining('cannot be restored'),
    });

    rmSync(join(folder, '..'));
    expect(disk.checkFolder().kind).toBe('written-again');
  });

  it('throws if the lock file was deleted and the folder has been locked again', () => {
    rmSync(join(folder, 'lock'));
    const other = lockFolder(folder);
    onTestFinished(() => other.release());
    expect(() => disk.checkFolder()).toThrow(expect.objectContaining({ code: 'locked' }));
  });
});
