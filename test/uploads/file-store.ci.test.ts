/*
 * An uploaded file is copied to a majority of nodes; otherwise the upload fails with `not-spread`. It is
 * "unsent" until a message references it. On disk it is `ID`, with metadata in `ID.json`, and a `.part` file
 * while it arrives. A referenced file that a node lacks is `missing`, `overdue` if it should have arrived by
 * now, and `lost` if no node has it.
 *
 * `FileStoreCluster.open(n)` runs the stores of nodes n1, n2, … on real folders.
 * `upload(node, id, body, account?)` uploads a file, and `addReference` simulates a committed message with
 * it. A store's `begin()` scans its folder, and `find(id, waitMs)` returns the file's path.
 *
 * The account is a number, 1 by default. `holdsUnsent(id, checksum)` tells whether a node has the unsent
 * file, with any checksum if that is null. `ensureReplicated(id, account)` returns the upload once a majority
 * has it, or else null.
 */

import { existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { open, statfs, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { FileFolderError } from '../../src/uploads/upload.ts';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import { FileKeeper, type FileTask } from '../../src/uploads/file-keeper.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { until } from '../support/until.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);
const BYTES = Buffer.from('what was sent');

let stores: FileStoreCluster;
afterEach(() => {
  vi.restoreAllMocks();
  return stores.close();
});

/** An upload body that the test feeds piece by piece. */
class UploadBody implements AsyncIterable<Uint8Array> {
  readonly #pieces: (Uint8Array | Error | null)[] = [];
  #wake = (): void => undefined;

  write(piece: string): void {
    this.#push(Buffer.from(piece));
  }

  end(): void {
    this.#push(null);
  }

  breakOff(): void {
    this.#push(new Error('the connection broke'));
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void> {
    for (;;) {
      const piece = this.#pieces.shift();
      if (piece === null) return;
      if (piece instanceof Error) throw piece;
      if (piece === undefined) await new Promise<void>((resolve) => (this.#wake = resolve));
      else yield piece;
    }
  }

  #push(piece: Uint8Array | Error | null): void {
    this.#pieces.push(piece);
    this.#wake();
  }
}

const bodyOf = (bytes: Uint8Array): AsyncIterable<Uint8Array> => {
  const body = new UploadBody();
  body.write(Buffer.from(bytes).toString('latin1'));
  body.end();
  return body;
};

const filesAt = (node: string): readonly string[] => {
  const path = stores.pathAt(node);
  return existsSync(path) ? readdirSync(path) : [];
};

const hasPart = (node: string): boolean => filesAt(node).some((name) => name.endsWith('.part'));

describe('FileStore uploads', () => {
  it('completes a retry on another node although the first attempt breaks off', async () => {
    stores = await FileStoreCluster.open(3);
    const [first, second] = [new UploadBody(), new UploadBody()];
    const failing = stores.upload('n1', ID, first);
    failing.catch(() => undefined);
    first.write('what ');
    await until('n2 gets a copy', () => hasPart('n2'));

    // The client retries at n2, while the copy of its first attempt is still arriving there.
    const succeeding = stores.upload('n2', ID, second);
    second.write('what ');
    await until(
      'n2 has two partial files',
      () => filesAt('n2').filter((name) => name.endsWith('.part')).length === 2,
    );

    first.breakOff();
    await expect(failing).rejects.toMatchObject({ code: 'broken-off' });
    await until(
      'n2 has one partial file',
      () => filesAt('n2').filter((name) => name.endsWith('.part')).length === 1,
    );

    second.write('was sent');
    second.end();
    expect(await succeeding).toMatchObject({ bytes: BYTES.length });
  });

  it('keeps only the second of two simultaneous uploads with the same ID', async () => {
    stores = await FileStoreCluster.open(1);
    const [first, second] = [new UploadBody(), new UploadBody()];
    const failing = stores.upload('n1', ID, first);
    const succeeding = stores.upload('n1', ID, second);
    first.write('what ');
    await expect(failing).rejects.toMatchObject({ code: 'broken-off' });
    second.write('what was sent');
    second.end();
    expect(await succeeding).toMatchObject({ bytes: BYTES.length });
    expect(filesAt('n1').toSorted()).toEqual([ID, `${ID}.json`]);
  });

  it('deletes an upload that reaches no majority', async () => {
    stores = await FileStoreCluster.open(3);
    stores.setReachable('n1', false);
    const failed = stores.upload('n1', ID, bodyOf(BYTES));
    failed.catch(() => undefined);
    await until('n1 has the upload', () => stores.at('n1').holdsUnsent(ID, null));
    // The other nodes have 30 seconds to store their copies.
    stores.clock.skip(60_000);
    await expect(failed).rejects.toMatchObject({ code: 'not-spread' });
    await until('n1 has deleted the upload', () => filesAt('n1').length === 0);
  });

  it('counts an unsent upload against the quota after a restart', async () => {
    stores = await FileStoreCluster.open(1);
    await stores.upload('n1', ID, bodyOf(BYTES));
    // Edit the metadata so that the file seems huge.
    const metadataFile = stores.pathAt('n1', `${ID}.json`);
    writeFileSync(
      metadataFile,
      readFileSync(metadataFile, 'utf8').replace(/"bytes":\d+/, `"bytes":${2 ** 40}`),
    );
    await stores.restart('n1');
    // Account 1 may not upload even one more byte.
    expect(await stores.at('n1').uploadRefusal(1, 1)).toContain('never sent');
  });
});

describe('FileStore with 64 concurrent uploads', () => {
  it('refuses more from a busy account, and evicts one upload for a new account', async () => {
    stores = await FileStoreCluster.open(1);
    const uploads: Promise<unknown>[] = [];
    const refused: unknown[] = [];
    // Accounts 1 and 2 take all 64 slots with uploads that never end.
    for (let index = 0; index < 64; index++) {
      const body = new UploadBody();
      body.write('x');
      const id = index.toString(16).padStart(32, '0');
      const upload = stores.upload('n1', id, body, 1 + (index % 2));
      upload.catch((error: unknown) => refused.push(error));
      uploads.push(upload);
    }
    await until('all uploads have begun', () => filesAt('n1').length === 64);

    // Account 1 gets no further slot. Account 3 does, at the cost of one of the 64.
    await expect(stores.upload('n1', ID, bodyOf(BYTES), 1)).rejects.toMatchObject({ code: 'too-many' });
    expect(await stores.upload('n1', ID, bodyOf(BYTES), 3)).toMatchObject({ bytes: BYTES.length });
    expect(refused).toMatchObject([{ code: 'too-many', message: expect.stringContaining('try again') }]);

    // Closing the store ends the other 63.
    await stores.at('n1').close();
    await Promise.allSettled(uploads);
    expect(refused).toHaveLength(64);
  });
});

describe('FileStore replication', () => {
  it('rejects a copy that is corrupt or truncated', async () => {
    stores = await FileStoreCluster.open(2);
    const sent = await stores.upload('n1', ID, bodyOf(BYTES));
    const id = 'b'.repeat(32);
    const damaged = Buffer.from(BYTES.toString().replace('sent', 'sXnt'));
    for (const bytes of [damaged, BYTES.subarray(1)])
      await expect(
        stores.at('n2').receiveCopy(id, bodyOf(bytes), () => ({ ...sent, id })),
      ).rejects.toMatchObject({
        code: 'damaged',
      });
    expect(filesAt('n2').filter((name) => name.startsWith(id))).toEqual([]);
  });

  it('confirms a file for a message only once a majority of nodes has it', async () => {
    stores = await FileStoreCluster.open(3);
    await stores.upload('n1', ID, bodyOf(BYTES));
    // After a restart, n1 does not know which nodes have copies.
    await stores.restart('n1');
    stores.setReachable('n1', false);

    let result: unknown;
    void stores
      .at('n1')
      .ensureReplicated(ID, 1)
      .then((upload) => (result = upload ?? 'no'));
    await until('n1 gives up', () => {
      stores.clock.skip(10_000);
      return result;
    });
    expect(result).toBe('no');

    stores.setReachable('n1', true);
    expect(await stores.at('n1').ensureReplicated(ID, 1)).toMatchObject({ id: ID });
  });

  it('syncs the file and its metadata before the rename, and the folder after it', async () => {
    stores = await FileStoreCluster.open(1);
    // Node does not export the class of file handles, so open some file to get its prototype.
    await stores.upload('n1', 'f'.repeat(32), bodyOf(BYTES));
    const handle = await open(stores.pathAt('n1', 'f'.repeat(32)));
    const handlePrototype = Object.getPrototypeOf(handle) as FileHandle;
    await handle.close();

    /** What was synced ('notes' is the metadata), and whether before or after the file's rename. */
    const synced: string[] = [];
    vi.spyOn(handlePrototype, 'sync').mockImplementation(async function (this: FileHandle) {
      const found = await this.stat();
      const target = found.isDirectory() ? 'folder' : found.size === BYTES.length ? 'file' : 'notes';
      synced.push(`${target} ${existsSync(stores.pathAt('n1', ID)) ? 'after' : 'before'}`);
    });
    await stores.upload('n1', ID, bodyOf(BYTES));
    expect(synced.filter((event) => event !== 'folder before')).toEqual([
      'file before',
      'notes before',
      'folder after',
    ]);
  });
});

describe('FileStore with a file that a message references', () => {
  it('replaces a local file with the same ID but another checksum', async () => {
    stores = await FileStoreCluster.open(3);
    // n1 stores other bytes under the ID, which reach no other node.
    for (const node of ['n2', 'n3']) stores.setReachable(node, false);
    const body = new UploadBody();
    const unreplicated = stores.upload('n1', ID, body);
    unreplicated.catch(() => undefined);
    body.write('something else');
    body.end();
    await until('n1 has the first upload', () => filesAt('n1').includes(ID));

    // n2 and n3 store the real file without n1.
    stores.setReachable('n1', false);
    for (const node of ['n2', 'n3']) stores.setReachable(node, true);
    const sent = await stores.upload('n2', ID, bodyOf(BYTES));
    expect(await stores.at('n1').holdsUnsent(ID, sent.checksum)).toBe(false);

    stores.setReachable('n1', true);
    stores.addReference(sent);
    await until('n1 has the same as the others', () => readFileSync(stores.pathAt('n1', ID)).equals(BYTES));
  });

  it('fetches a truncated or corrupt copy again', async () => {
    stores = await FileStoreCluster.open(3);
    const sent = await stores.upload('n1', ID, bodyOf(BYTES));
    stores.addReference(sent);
    for (const node of ['n1', 'n2', 'n3'])
      await until(`${node} has it`, async () => (await stores.at(node).find(ID, 1_000)) !== null);

    truncateSync(stores.pathAt('n2', ID), 4);
    await stores.restart('n2');
    await until('n2 has the whole file', () => readFileSync(stores.pathAt('n2', ID)).equals(BYTES));

    writeFileSync(stores.pathAt('n3', ID), BYTES.toString().replace('sent', 'sXnt'));
    await stores.restart('n3');
    await until('n3 has the correct bytes', () => readFileSync(stores.pathAt('n3', ID)).equals(BYTES));
    expect(stores.warnings.join()).toMatch(/a\.bin was corrupt .* replaced/);
  });

  it.each([1, 2])('counts a file as lost until one of its %i damaged copies is restored', async (size) => {
    stores = await FileStoreCluster.open(size);
    const nodes = ['n1', 'n2'].slice(0, size);
    stores.addReference(await stores.upload('n1', ID, bodyOf(BYTES)));
    const counts = () => nodes.map((node) => stores.at(node).countMissing());

    for (const node of nodes)
      writeFileSync(stores.pathAt(node, ID), BYTES.toString().replace('sent', 'sXnt'));
    for (const node of nodes) await stores.restart(node);
    await until('it is lost', () => counts().every(({ missing, lost }) => missing === 1 && lost === 1));

    writeFileSync(stores.pathAt('n1', ID), BYTES);
    stores.clock.skip(600_000);
    await until('no node lacks it', () => counts().every(({ missing }) => missing === 0));
    for (const node of nodes) expect(readFileSync(stores.pathAt(node, ID))).toEqual(BYTES);
  });

  it('counts the file as lost only once every other node has reported that it lacks it', async () => {
    stores = await FileStoreCluster.open(3);
    const sent = await stores.upload('n1', ID, bodyOf(BYTES));
    for (const node of ['n1', 'n2', 'n3']) {
      await until(`${node} has it`, () => filesAt(node).includes(ID));
      rmSync(stores.pathAt(node, ID));
    }

    // No node has a copy any more, but a message references the file.
    stores.setReachable('n3', false);
    stores.addReference(sent);
    for (const node of ['n1', 'n2']) await stores.restart(node);
    await until('n3 has been sent three requests', () => stores.requestsTo('n3') > 2);
    // The unreachable n3 may have the only copy.
    expect(stores.at('n1').countMissing()).toMatchObject({ missing: 1, overdue: 1, lost: 0 });

    // Once n3 reports that it lacks the file too, the file is lost, and no longer overdue.
    stores.setReachable('n3', true);
    await stores.restart('n3');
    await until('n1 counts the file as lost', () => stores.at('n1').countMissing().lost === 1);
    expect(stores.at('n1').countMissing()).toMatchObject({ missing: 1, overdue: 0 });

    // A copy that is restored by hand is found again.
    writeFileSync(stores.pathAt('n2', ID), BYTES);
    await stores.restart('n2');
    await until('n1 has it again', () => stores.at('n1').countMissing().missing === 0);
    expect(stores.at('n1').countMissing()).toMatchObject({ overdue: 0, lost: 0 });
  });

  it('fetches the file again if the folder is deleted while the node runs', async () => {
    stores = await FileStoreCluster.open(2);
    const sent = await stores.upload('n1', ID, bodyOf(BYTES));
    stores.addReference(sent);
    await until('n2 has it', () => filesAt('n2').includes(ID));
    await until(
      'the store of n2 finds the file',
      async () => (await stores.at('n2').find(ID, 1_000)) !== null,
    );
    rmSync(stores.pathAt('n2'), { recursive: true });
    await until('n2 has it again', () => filesAt('n2').includes(ID));
  });

  it('counts a missing file as overdue if it was sent an hour ago, but not if just now', async () => {
    stores = await FileStoreCluster.open(2);
    const sent = await stores.upload('n1', ID, bodyOf(BYTES));
    await until('n2 has the file', () => filesAt('n2').includes(ID));
    // Until its first tick, a store has not read the log and knows no other member to fetch a file from.
    stores.at('n2').tickIfDue();
    for (const age of [0, 3_600_000]) {
      // The message references a file that n2 neither has nor can fetch.
      const id = age === 0 ? 'b'.repeat(32) : 'c'.repeat(32);
      stores.setReachable('n1', false);
      stores.addReference({ ...sent, id }, Date.now() - age);
      expect(stores.at('n2').countMissing().overdue).toBe(age === 0 ? 0 : 1);
    }
  });

  it('does not count a file as missing if it arrived while the folder was being listed', async () => {
    stores = await FileStoreCluster.open(1);
    const sent = await stores.upload('n1', ID, bodyOf(BYTES));
    stores.addReference(sent);
    await until('the store sees the reference', async () => !(await stores.at('n1').holdsUnsent(ID, null)));
    // An empty listing stands for one that was made just before the file arrived.
    vi.spyOn(FileFolder.prototype, 'list').mockResolvedValueOnce([]);
    await stores.at('n1').begin();
    expect(stores.at('n1').countMissing()).toEqual({ missing: 0, overdue: 0, lost: 0, recent: 0 });
  });
});

it('FileFolder stops all incoming files, even small ones, when the disk is nearly full', async () => {
  stores = await FileStoreCluster.open(1);
  const folder = new FileFolder(stores.pathAt('n1'), 0);
  const files = await Promise.all(['1', '2', '3'].map((id) => folder.begin(id.repeat(32))));
  vi.spyOn(folder, 'checkFreeSpace').mockRejectedValue(new FileFolderError('full', 'no room'));
  const [first, ...others] = files;
  // The space is checked once the files together have written 16 MiB.
  await first?.write(Buffer.alloc(15 * 2 ** 20));
  for (const file of others) await expect(file.write(Buffer.alloc(2 ** 20))).rejects.toThrow('no room');
  for (const file of files) await file.drop();
});

describe('a node without disk space for files', () => {
  it('requests no missing files until it has space', async () => {
    stores = await FileStoreCluster.open(3);
    stores.setReachable('n3', false);
    const sent = await stores.upload('n1', ID, bodyOf(BYTES));
    const spaceCheck = vi.spyOn(FileFolder.prototype, 'checkFreeSpace');
    spaceCheck.mockRejectedValue(new FileFolderError('full', 'no room'));
    const requestCount = (): number => stores.requestsTo('n1') + stores.requestsTo('n2');
    stores.setReachable('n3', true);
    const before = requestCount();
    stores.addReference(sent);
    await until('n3 warns about its disk space', () => stores.warnings.length > 0);
    expect(stores.warnings[0]).toMatch(/^no room, so some files are missing here/);
    expect(requestCount()).toBe(before);
    spaceCheck.mockRestore();
    await until('n3 has it', () => filesAt('n3').includes(ID));
  });

  it('checks for space at most once a second, however many files are missing', async () => {
    stores = await FileStoreCluster.open(1);
    const tasks: FileTask[] = [];
    // `FileKeeper` schedules a store's fetches, as tasks. Here each fails for lack of disk space.
    const keeper = new FileKeeper(nodeId('n1'), (task) => tasks.push(task));
    keeper.setMembers(['n1', 'n2', 'n3'].map((id) => ({ id: nodeId(id), role: 'voter' })));
    keeper.setReferenced(Array.from({ length: 100 }, (_, n) => `${n}`));
    const seconds = 20;
    let attempts = 0;
    for (let nowMs = 0; nowMs < seconds * 1_000; nowMs += 250) {
      keeper.tick(nowMs, true);
      for (const { id } of tasks.splice(0)) {
        attempts += 1;
        keeper.onFetchFailed(id, 'no-room', nowMs);
      }
    }
    expect(attempts).toBeGreaterThan(1);
    expect(attempts).toBeLessThanOrEqual(seconds);
  });
});

it('FileKeeper is busy while a file is missing, and not before or after', () => {
  const keeper = new FileKeeper(nodeId('n1'), () => undefined);
  expect(keeper.isBusy).toBe(false);

  keeper.setReferenced([ID]);
  expect(keeper.isBusy).toBe(true);

  keeper.setReferenced([]);
  expect(keeper.isBusy).toBe(false);
});

it('FileFolder leaves 512 MB of the disk free for the log', async () => {
  stores = await FileStoreCluster.open(1);
  const folder = new FileFolder(stores.pathAt('n1'));
  const { bavail, bsize } = await statfs(dirname(stores.pathAt('n1')));
  const megabyte = 2 ** 20;
  // `bavail * bsize` is the free space, so this file would leave only 256 MB.
  await expect(folder.checkFreeSpace(bavail * bsize - 256 * megabyte)).rejects.toMatchObject({
    code: 'full',
  });
  // Leave a wide margin, because other processes write to this disk too.
  await expect(folder.checkFreeSpace(bavail * bsize * 0.5 - 512 * megabyte)).resolves.toBeUndefined();
});

it('FileStore deletes partial files of an earlier process, but not uploads in progress', async () => {
  stores = await FileStoreCluster.open(1);
  await stores.upload('n1', ID, bodyOf(BYTES));
  // An earlier process has left a partial file, and metadata without its file.
  const [partFile, metadataFile] = [`${'c'.repeat(32)}.0a1b2c3d.part`, `${'d'.repeat(32)}.json`];
  for (const name of [partFile, metadataFile]) writeFileSync(stores.pathAt('n1', name), '');
  const body = new UploadBody();
  await stores.restart('n1');
  expect(filesAt('n1').toSorted()).toEqual([ID, `${ID}.json`]);

  // A scan during an upload keeps that upload's partial file.
  const arriving = stores.upload('n1', 'e'.repeat(32), body);
  await until('the upload has begun', () => hasPart('n1'));
  await stores.at('n1').begin();
  expect(hasPart('n1')).toBe(true);
  body.end();
  await arriving;
});
