import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { lockFolder } from '../../../src/disk/folder-lock.ts';
import { GuardedDisk } from '../../../src/disk/guarded-disk.ts';
import { IDENTITY_FILE, type DiskError } from '../../../src/disk/disk.ts';
import { NodeDisk } from '../../../src/disk/node-disk.ts';
import { temporaryFolder } from './temporary-folder.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const asked = (ask: (done: (error: DiskError | null) => void) => void): Promise<DiskError | null> =>
  new Promise(ask);

let folder: string;
let disk: GuardedDisk;

const filesIn = (path: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    readdirSync(path)
      .filter((name) => name !== 'lock')
      .map((name) => [name, readFileSync(join(path, name), 'utf8')]),
  );

/** An identity, a file of an earlier run that was never opened since, and one that is written to. */
beforeEach(async () => {
  folder = join(temporaryFolder(), 'data', 'n1');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'earlier'), '0000');
  disk = new GuardedDisk(new NodeDisk(folder), lockFolder(folder));
  onTestFinished(() => disk.close());
  disk.replaceFile(IDENTITY_FILE, bytes('{"folderId":"ours"}'));
  disk.guard();
  expect(await asked((done) => disk.reserve('log', 8, done))).toBeNull();
  expect(
    await asked((done) => disk.writeInOrder('log', [{ offset: 0, chunks: [bytes('said')] }], done)),
  ).toBeNull();
});

describe('a data folder under a running process', () => {
  it('is written again when it is removed, with all that was in it, and goes on there', async () => {
    const before = filesIn(folder);
    expect(disk.checkFolder().kind).toBe('there');
    rmSync(join(folder, '..'), { recursive: true });
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(filesIn(folder)).toEqual(before);
    expect(readdirSync(folder)).toContain('lock');
    await asked((done) => disk.writeInOrder('log', [{ offset: 4, chunks: [bytes('more')] }], done));
    expect(filesIn(folder)).toEqual({ ...before, log: 'saidmore' });
    expect(disk.checkFolder().kind).toBe('there');
  });

  it('gets back the one file that was removed', () => {
    rmSync(join(folder, 'earlier'));
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(filesIn(folder)).toHaveProperty('earlier', '0000');
  });

  it('does not get back what the process itself has removed, renamed or replaced', async () => {
    disk.remove('earlier');
    disk.replaceFile(IDENTITY_FILE, bytes('{"folderId":"ours","more":1}'));
    await asked((done) => disk.create('part', done));
    await asked((done) => disk.publish('part', 'whole', done));
    expect(disk.checkFolder().kind).toBe('there');
    rmSync(folder, { recursive: true });
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(Object.keys(filesIn(folder)).toSorted()).toEqual([IDENTITY_FILE, 'log', 'whole']);
  });

  it('is there again for a write that finds it gone before anybody has looked', async () => {
    rmSync(folder, { recursive: true });
    const write = asked((done) => disk.writeInOrder('earlier', [{ offset: 0, chunks: [bytes('1')] }], done));
    expect(await write).toBeNull();
    expect(filesIn(folder)).toMatchObject({ earlier: '1000', log: 'said\0\0\0\0' });
  });

  it('is not made anew while it only lies elsewhere, and nothing is written in its place until it is back', async () => {
    const elsewhere = `${folder}-moved`;
    renameSync(folder, elsewhere);
    expect(disk.checkFolder()).toEqual({
      kind: 'gone',
      what: `the data folder ${folder} was moved to ${elsewhere}. Move it back. If this node stops before that, do not start it until the folder is back`,
    });
    mkdirSync(folder);
    const refused = await asked((done) => disk.reserve('log-2', 8, done));
    expect([refused?.code, readdirSync(folder)]).toEqual(['not-found', []]);
    rmSync(folder, { recursive: true });
    renameSync(elsewhere, folder);
    expect(disk.checkFolder().kind).toBe('there');
    expect(await asked((done) => disk.reserve('log-2', 8, done))).toBeNull();
  });

  it('is not written over another one that was put in its place', () => {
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

  it('is written over a copy of itself that somebody has put back', async () => {
    const copy = `${folder}-copy`;
    cpSync(folder, copy, { recursive: true });
    await asked((done) => disk.writeInOrder('log', [{ offset: 4, chunks: [bytes('more')] }], done));
    rmSync(folder, { recursive: true });
    renameSync(copy, folder);
    rmSync(join(folder, 'lock'));
    expect(disk.checkFolder().kind).toBe('written-again');
    expect(filesIn(folder)).toMatchObject({ log: 'saidmore' });
  });

  it('is told of when it cannot be written again, and is as soon as it can', () => {
    rmSync(join(folder, '..'), { recursive: true });
    writeFileSync(join(folder, '..'), 'a file in the way');
    expect(disk.checkFolder()).toMatchObject({
      kind: 'gone',
      what: expect.stringContaining('cannot be restored'),
    });
    rmSync(join(folder, '..'));
    expect(disk.checkFolder().kind).toBe('written-again');
  });

  it('is left to another process that has taken it since its lock was removed', () => {
    rmSync(join(folder, 'lock'));
    const other = lockFolder(folder);
    onTestFinished(() => other.release());
    expect(() => disk.checkFolder()).toThrow(expect.objectContaining({ code: 'locked' }));
  });
});
