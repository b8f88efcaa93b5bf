/*
 * `NodeDisk` implements the `Disk` interface on the real file system of Node.js, for one folder. `reserve`
 * creates a zero-filled file of a given size, and `publish` renames a finished file over another one.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DiskError, type Disk, type DiskDone } from '../../src/disk/disk.ts';
import type { LogBatch } from '../../src/raft/storage/stores.ts';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { openLog } from '../../src/raft/storage/log-writer.ts';
import {
  batchOf,
  LOG_START,
  contentsOf,
  entryOf,
  FOLDER_ID,
  hardStateOf,
} from '../raft/storage/log-fixture.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/**
 * Runs one disk operation and resolves with its error, or null. Rejects if the callback is called
 * synchronously.
 */
const errorOf = (operate: (done: DiskDone) => void): Promise<DiskError | null> =>
  new Promise((resolve, reject) => {
    let hasReturned = false;
    operate((error) => {
      if (hasReturned) resolve(error);
      else reject(new Error('the callback was called synchronously'));
    });
    hasReturned = true;
  });

const encode = (value: string): Uint8Array => new TextEncoder().encode(value);

describe('NodeDisk', () => {
  it('creates its folder with any parents, and lists files except temporary ones', () => {
    const folder = join(temporaryFolder(), 'a', 'b');
    const disk = new NodeDisk(folder);
    expect(disk.list()).toEqual([]);
    disk.replaceFile('two', encode('2'));
    disk.replaceFile('one', encode('1'));
    writeFileSync(join(folder, 'three.tmp'), '');
    expect(disk.list()).toEqual(['one', 'two']);
    expect(disk.pathOf('one')).toBe(join(folder, 'one'));
  });

  it('replaces the whole contents of a file', () => {
    const disk = new NodeDisk(temporaryFolder());
    disk.replaceFile('file', encode('a longer text'));
    disk.replaceFile('file', encode('short'));
    expect(disk.readFile('file')).toEqual(encode('short'));
  });

  it('reserves a zero-filled file, and writes chunks at the given offset', async () => {
    const disk = new NodeDisk(temporaryFolder());
    expect(await errorOf((done) => disk.reserve('file', 3_000_000, done))).toBeNull();
    expect(
      await errorOf((done) => disk.write('file', 10, [encode('ab'), encode(''), encode('cd')], done)),
    ).toBeNull();
    expect(await errorOf((done) => disk.sync('file', done))).toBeNull();
    const bytes = disk.readFile('file');
    expect(bytes.byteLength).toBe(3_000_000);
    // The written bytes are "abcd", with a zero on each side.
    expect(bytes.subarray(9, 15)).toEqual(Uint8Array.of(0, 97, 98, 99, 100, 0));

    // `writeDurably` is the blocking form of a write.
    disk.writeDurably('file', 11, encode('X'));
    expect(disk.readFile('file').subarray(10, 14)).toEqual(encode('aXcd'));
    await disk.close();
  });

  it('accepts an empty write', async () => {
    const disk = new NodeDisk(temporaryFolder());
    expect(await errorOf((done) => disk.create('file', done))).toBeNull();
    expect(await errorOf((done) => disk.write('file', 0, [encode('')], done))).toBeNull();
    expect(disk.readFile('file')).toEqual(encode(''));
    await disk.close();
  });

  it('writes the parts of writeInOrder synchronously and in order, and syncs afterwards', async () => {
    const disk = new NodeDisk(temporaryFolder());
    await errorOf((done) => disk.reserve('file', 6, done));
    const parts = [
      { offset: 4, chunks: [encode('a'), encode('b')] },
      { offset: 0, chunks: [encode('cd')] },
      { offset: 1, chunks: [encode('e')] },
    ];
    const writing = errorOf((done) => disk.writeInOrder('file', parts, done));
    // The third part has overwritten the "d" of the second.
    expect(Buffer.from(disk.readFile('file')).toString()).toBe('ce\0\0ab');
    expect(await writing).toBeNull();
    expect(await errorOf((done) => disk.writeInOrder('none', parts, done))).toMatchObject({
      code: 'not-found',
    });
    await disk.close();
  });

  it('reads a byte range up to the end of the file, synchronously or asynchronously', async () => {
    const disk = new NodeDisk(temporaryFolder());
    disk.replaceFile('file', encode('0123456789'));
    const read = (offset: number, bytes: number): Promise<string | null> =>
      new Promise((resolve) =>
        disk.read('file', offset, new Uint8Array(bytes), (_error, found) =>
          resolve(found === null ? null : Buffer.from(found).toString()),
        ),
      );
    expect([await read(2, 3), await read(8, 10), await read(20, 5)]).toEqual(['234', '89', '']);
    expect(Buffer.from(disk.readRange('file', 8, new Uint8Array(10))).toString()).toBe('89');
    expect(() => disk.readRange('none', 0, new Uint8Array(1))).toThrow(DiskError);
    await disk.close();
  });

  it('replaces a file with another one on publish, and writes to the new one afterwards', async () => {
    const disk = new NodeDisk(temporaryFolder());
    disk.replaceFile('lasting', encode('before'));
    expect(await errorOf((done) => disk.create('growing', done))).toBeNull();
    expect(await errorOf((done) => disk.write('growing', 0, [encode('one ')], done))).toBeNull();
    expect(await errorOf((done) => disk.write('growing', 4, [encode('two')], done))).toBeNull();
    expect(await errorOf((done) => disk.sync('growing', done))).toBeNull();
    expect(Buffer.from(disk.readFile('lasting')).toString()).toBe('before');

    expect(await errorOf((done) => disk.publish('growing', 'lasting', done))).toBeNull();
    expect(disk.list()).toEqual(['lasting']);
    expect(Buffer.from(disk.readFile('lasting')).toString()).toBe('one two');

    expect(await errorOf((done) => disk.write('lasting', 0, [encode('ONE')], done))).toBeNull();
    expect(Buffer.from(disk.readFile('lasting')).toString(), 'the write went to the published file').toBe(
      'ONE two',
    );

    // The old name is gone.
    expect(await errorOf((done) => disk.publish('growing', 'lasting', done))).toMatchObject({
      code: 'not-found',
    });
    await disk.close();
  });

  it('renames a file, after which writes to the old name fail', async () => {
    const disk = new NodeDisk(temporaryFolder());
    await errorOf((done) => disk.reserve('file', 10, done));
    disk.rename('file', 'other');
    expect(disk.list()).toEqual(['other']);
    expect(await errorOf((done) => disk.write('file', 0, [encode('x')], done))).toMatchObject({
      code: 'not-found',
    });
    expect(() => disk.rename('none', 'other')).toThrow(DiskError);
    await disk.close();
  });

  it('removes a file in the background, and ignores a missing one', async () => {
    const disk = new NodeDisk(temporaryFolder());
    await errorOf((done) => disk.reserve('file', 10, done));
    disk.remove('file');
    disk.remove('none');
    await disk.close();
    expect(disk.list()).toEqual([]);
  });

  it('writes more chunks in one call than a single system call accepts', async () => {
    const disk = new NodeDisk(temporaryFolder());
    const chunks = Array.from({ length: 5000 }, (_, i) => encode(`${i},`));
    await errorOf((done) => disk.reserve('file', 100_000, done));
    expect(await errorOf((done) => disk.write('file', 0, chunks, done))).toBeNull();
    expect(
      Buffer.from(disk.readFile('file'))
        .toString()
        .startsWith(chunks.map((chunk) => Buffer.from(chunk)).join('')),
    ).toBe(true);
    await disk.close();
  });

  it('writes to the new file after a name is reserved a second time', async () => {
    const disk = new NodeDisk(temporaryFolder());
    await errorOf((done) => disk.reserve('file', 10, done));
    await errorOf((done) => disk.write('file', 0, [encode('old')], done));
    await errorOf((done) => disk.reserve('file', 20, done));
    await errorOf((done) => disk.write('file', 5, [encode('new')], done));
    expect(Buffer.from(disk.readFile('file')).toString()).toBe(`${'\0'.repeat(5)}new${'\0'.repeat(12)}`);
    await disk.close();
  });

  it('waits for pending operations on close, and rejects later ones', async () => {
    const disk = new NodeDisk(temporaryFolder());
    await errorOf((done) => disk.reserve('file', 10, done));
    const completed: string[] = [];
    disk.write('file', 0, [encode('x')], () => completed.push('written'));
    disk.reserve('other', 10, () => completed.push('reserved'));
    await disk.close();
    expect(completed.sort()).toEqual(['reserved', 'written']);
    expect(await errorOf((done) => disk.write('file', 0, [encode('x')], done))).toBeInstanceOf(DiskError);
  });

  it('rejects operations that a callback starts while it is closing', async () => {
    const folder = temporaryFolder();
    const disk = new NodeDisk(folder);
    await errorOf((done) => disk.create('kept', done));
    const refused: (DiskError | null)[] = [];
    // Once the disk is closing, the callback starts four operations that report an error, and a removal.
    const ended = new Promise<void>((resolve) => {
      const recordError: DiskDone = (error) => {
        if (refused.push(error) === 4) resolve();
      };
      disk.create('last', () => {
        disk.create('created', recordError);
        disk.reserve('reserved', 10, recordError);
        disk.publish('last', 'published', recordError);
        disk.sync('kept', recordError);
        disk.remove('kept');
      });
    });

    await disk.close();
    const names = readdirSync(folder);
    await ended;
    expect(refused.map((error) => error?.message)).toEqual(
      refused.map(() => expect.stringContaining('the disk has been closed')),
    );
    // Give any stray operation in the thread pool time to finish.
    await errorOf((done) => new NodeDisk(folder).create('last', done));
    expect([names, readdirSync(folder)]).toEqual([
      ['kept', 'last'],
      ['kept', 'last'],
    ]);
  });

  it('reports not-found, with the path, for a missing file', async () => {
    const disk = new NodeDisk(temporaryFolder());
    expect(() => disk.readFile('none')).toThrow(
      expect.objectContaining({ code: 'not-found', file: disk.pathOf('none') }),
    );
    expect(await errorOf((done) => disk.write('none', 0, [encode('x')], done))).toMatchObject({
      code: 'not-found',
    });
    expect(await errorOf((done) => disk.sync('none', done))).toMatchObject({ code: 'not-found' });
  });

  it.runIf(existsSync('/dev/full'))(
    'reports no-space for a failed reservation, and leaves no file behind',
    async () => {
      const folder = temporaryFolder();
      symlinkSync('/dev/full', join(folder, 'file.tmp'));
      const disk = new NodeDisk(folder);
      expect(await errorOf((done) => disk.reserve('file', 10_000, done))).toMatchObject({
        code: 'no-space',
        file: join(folder, 'file'),
      });
      expect(readdirSync(folder)).toEqual([]);
    },
  );
});

describe('the Raft log on NodeDisk', () => {
  const open = (disk: Disk) =>
    openLog({
      disk,
      folderId: FOLDER_ID,
      pastFolderIds: [],
      snapshot: null,
      segmentBytes: 64 * 1024,
      randomBytes,
      onAlarm: () => undefined,
      onFailure: (error) => {
        throw error;
      },
    });
  const append = (store: ReturnType<typeof open>['store'], batch: LogBatch): Promise<void> =>
    new Promise((resolve) => store.append(batch, resolve));

  it('restores its entries after each reopening', async () => {
    const folder = temporaryFolder();
    const first = new NodeDisk(folder);
    const { store } = open(first);
    const batches = Array.from({ length: 300 }, (_, i) =>
      batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(i + 1, 1, 'x'.repeat(i * 3))] }),
    );
    await Promise.all(batches.map((batch) => append(store, batch)));
    await first.close();

    const second = new NodeDisk(folder);
    const found = open(second);
    expect(contentsOf(found.recovered).entries).toEqual(
      contentsOf({
        hardState: hardStateOf(1, 'n1'),
        base: LOG_START,
        entries: batches.flatMap(({ entries }) => entries),
      }).entries,
    );
    await append(found.store, batchOf({ entries: [entryOf(301, 1)] }));
    await second.close();

    const again = new NodeDisk(folder);
    expect(open(again).recovered.entries).toHaveLength(301);
    await again.close();
  });

  it('names the real path in the error for a truncated segment', async () => {
    const folder = temporaryFolder();
    const disk = new NodeDisk(folder);
    const { store } = open(disk);
    await append(store, batchOf({ entries: [entryOf(1, 1)] }));
    store.markEnd();
    await disk.close();
    const file = join(folder, 'log-0000000001.seg');
    // Cuts the file four bytes into its records, which start at byte 4096.
    truncateSync(file, 4100);
    expect(() => open(new NodeDisk(folder))).toThrow(file);
    expect(readFileSync(file)).toHaveLength(4100);
  });
});
