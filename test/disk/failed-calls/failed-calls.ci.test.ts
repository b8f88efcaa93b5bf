/*
 * Fails each system call of an operation on real files in turn. What the operation then reports as stored,
 * at once or when it is repeated, must survive a power cut. The simulated disk takes this for granted.
 */

import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { shortageOf, type DiskDone, type DiskError } from '../../../src/disk/disk.ts';
import { makeFolder, publishFile, replaceFile, writeWhole } from '../../../src/disk/durable-files.ts';
import { GuardedDisk } from '../../../src/disk/guarded-disk.ts';
import { NodeDisk } from '../../../src/disk/node-disk.ts';
import { UnnamedFile } from '../../../src/disk/unnamed-file.ts';
import { DeletedFiles } from '../../../src/uploads/deleted-files.ts';
import { FileFolder, writeAtomically } from '../../../src/uploads/file-folder.ts';
import { FileStore } from '../../../src/uploads/file-store.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { TestFileClock } from '../../uploads/test-file-clock.ts';
import { failEachSystemCall, textOf, type Operation } from './each-system-call.ts';
import { MAX_TRANSFER_BYTES, SystemCalls, type Files } from './system-calls.ts';

// `withSizes` does not last beyond an `await`.
vi.mock('../../../src/base/fixed-size.ts', () => ({
  fixedSize:
    ({ small }: { small: number }) =>
    () =>
      small,
}));

const OLD = textOf('old');
const NEW = textOf('new');
/** With the small sizes, a file of this size is synced twice before its end. */
const LARGE = 5_000;

const bytesOf = (text: string): Uint8Array => Buffer.from(text);
const zeros = (bytes: number): string => '\0'.repeat(bytes);
const oldOrNew = (files: Files): void => expect([OLD, NEW]).toContain(files['file']);

const finished = (start: (done: (error: Error | null) => void) => void): Promise<void> =>
  new Promise((resolve, reject) => start((error) => (error === null ? resolve() : reject(error))));

/** Writes a file without any sync, as a process that was killed may leave it. */
function writeUnsynced(path: string, text: string): void {
  const file = openSync(path, 'w');
  try {
    writeWhole(file, bytesOf(text), 0);
  } finally {
    closeSync(file);
  }
}

/** The disk's open descriptors must be those of its present files, so that it can read and restore them. */
function expectGuarded(disk: GuardedDisk): void {
  const texts = (read: (name: string) => Uint8Array) =>
    disk.list().map((name) => [name, Buffer.from(read(name)).toString()]);
  const expected = texts((name) => disk.readFile(name));
  const readByDescriptor = (name: string) => disk.readRange(name, 0, new Uint8Array(LARGE));
  expect(texts(readByDescriptor)).toEqual(expected);
  expect(disk.checkFolder().kind).toBe('there');

  for (const name of disk.list()) rmSync(disk.pathOf(name));
  expect(disk.checkFolder().kind).toBe('written-again');
  expect(texts(readByDescriptor)).toEqual(expected);
}

/** Checks an operation on a node's disk, which has a `file` with the text `OLD`. */
const onDisk = (build: (disk: GuardedDisk) => Operation | Promise<Operation>, repeats?: readonly RegExp[]) =>
  failEachSystemCall(async (folder) => {
    const lock = { name: 'lock', renew: () => undefined, release: () => undefined };
    const disk = new GuardedDisk(new NodeDisk(folder), lock);
    disk.replaceFile('file', bytesOf(OLD));
    disk.guard();
    // The disk now caches a descriptor, which must not outlive the file.
    disk.readRange('file', 0, new Uint8Array(1));

    const close = async (failedCall: string): Promise<void> => {
      // A file that cannot be opened stays unguarded, and a failed sync of the folder stops the node.
      if (!/^open|^sync $/.test(failedCall)) expectGuarded(disk);
      await disk.close();
    };
    return { close, ...(await build(disk)) };
  }, repeats);

/** Writes to the file of this name, which must be the one that a restart finds. */
const overwrite = (disk: GuardedDisk, name: string): Promise<void> =>
  finished((done) => disk.writeInOrder(name, [{ offset: 0, chunks: [bytesOf(NEW)] }], done));

describe('a node’s disk with one failed system call and a power cut', () => {
  it('keeps the old or the new file during replaceFile', () =>
    onDisk(
      (disk) => ({
        run: () => disk.replaceFile('file', bytesOf(NEW)),
        stored: { file: NEW },
        always: oldOrNew,
      }),
      [/^write/],
    ));

  it('keeps the bytes of writeDurably, and the earlier ones before them', () =>
    onDisk(
      (disk) => ({
        run: async () => {
          await finished((done) => disk.write('file', 0, [bytesOf(NEW)], done));
          disk.writeDurably('file', NEW.length, bytesOf(OLD));
        },
        stored: { file: NEW + OLD },
        always: ({ file = '' }) => expect(file.length === OLD.length || file.startsWith(NEW)).toBe(true),
      }),
      [/^write/],
    ));

  it('keeps the parts of writeInOrder, and never reports its failed sync as a shortage', () =>
    onDisk(
      (disk) => {
        const chunks = [NEW.slice(0, 10), '', NEW.slice(10, 800), NEW.slice(800)].map(bytesOf);
        const parts = [NEW.length, 0].map((offset) => ({ offset, chunks }));
        return {
          run: () => finished((done) => disk.writeInOrder('file', parts, done)),
          stored: { file: NEW + NEW },
          failed: (error, call) => call.startsWith('sync') && expect(error).toMatchObject({ code: 'io' }),
        };
      },
      [/^write/],
    ));

  it('keeps the old or the new file while one is created and published', () =>
    onDisk((disk) => ({
      run: async () => {
        await finished((done) => disk.create('new.part', done));
        await finished((done) => disk.write('new.part', 0, [bytesOf(NEW)], done));
        await finished((done) => disk.sync('new.part', done));
        await finished((done) => disk.publish('new.part', 'file', done));
        await finished((done) => disk.write('file', NEW.length, [bytesOf('!')], done));
        await finished((done) => disk.sync('file', done));
      },
      stored: { file: `${NEW}!` },
      always: ({ file }) => expect([OLD, NEW, `${NEW}!`]).toContain(file),
    })));

  it('keeps a reserved file complete or absent', () =>
    onDisk(
      (disk) => ({
        run: () => finished((done) => disk.reserve('segment', LARGE, done)),
        stored: { segment: zeros(LARGE) },
        always: ({ segment }) => expect([undefined, zeros(LARGE)]).toContain(segment),
        failed: () => expect(readdirSync(disk.pathOf(''))).not.toContain('segment.tmp'),
      }),
      [/^write/, /^sync segment/],
    ));

  it('keeps what is written to a file whose enlargement has met a shortage', () =>
    onDisk((disk) => ({
      run: async () => {
        await finished((done) => disk.reserve('file', 2_000, done)).catch((error: DiskError) => {
          if (shortageOf(error) === null) throw error;
        });
        await overwrite(disk, 'file');
      },
      stored: {},
      retries: true,
      atSuccess: ({ file }) => expect(file?.slice(0, NEW.length)).toBe(NEW),
    })));

  it('keeps a renamed file under its new name, and the names that list has returned', () =>
    onDisk((disk) => {
      disk.replaceFile('other', bytesOf(NEW));
      let hasFailed = false;
      return {
        run: () => {
          if (!hasFailed || disk.list().includes('other')) disk.rename('other', 'file');
        },
        failed: () => (hasFailed = true),
        stored: { file: NEW, other: undefined },
        always: oldOrNew,
      };
    }));

  it('returns all bytes of a read, or its error', () =>
    onDisk(
      (disk) => {
        const found: unknown[] = [];
        const read = (done: DiskDone): void =>
          disk.read('file', 5, new Uint8Array(2_000), (error, bytes) => {
            if (bytes !== null) found.push(Buffer.from(bytes).toString());
            done(error);
          });
        return {
          run: async () => {
            found.push(Buffer.from(disk.readFile('file').subarray(5)).toString());
            found.push(Buffer.from(disk.readRange('file', 5, new Uint8Array(2_000))).toString());
            await finished(read);
          },
          stored: {},
          atSuccess: () => expect(new Set(found)).toEqual(new Set([OLD.slice(5)])),
        };
      },
      [/^read/],
    ));

  it('restores deleted files, the identity last, and writes to the restored ones', () =>
    onDisk(
      (disk) => {
        for (const name of ['identity.json', 'other']) disk.replaceFile(name, bytesOf(name));
        for (const name of disk.list()) rmSync(disk.pathOf(name));
        return {
          run: async () => {
            if (disk.checkFolder().kind === 'gone') throw new Error('the files were not restored');
            await overwrite(disk, 'file');
          },
          stored: { file: NEW, other: 'other', 'identity.json': 'identity.json' },
          always: (files) => expect(!('identity.json' in files) || files['other'] === 'other').toBe(true),
        };
      },
      [/^read/, /^rename/],
    ));
});

describe('small files with one failed system call and a power cut', () => {
  it('keep the old or the new text during publishFile', () =>
    failEachSystemCall((folder) => {
      replaceFile(join(folder, 'file'), OLD);
      return {
        run: () => {
          writeUnsynced(join(folder, 'new.part'), NEW);
          publishFile(join(folder, 'new.part'), join(folder, 'file'));
        },
        stored: { file: NEW },
        always: oldOrNew,
      };
    }));

  it('are kept in folders that makeFolder has created', () =>
    failEachSystemCall(
      (folder) => ({
        run: () => {
          makeFolder(join(folder, 'a/b'));
          replaceFile(join(folder, 'a/b/file'), NEW);
        },
        stored: { 'a/b/file': NEW },
      }),
      [/^mkdir/],
    ));
});

describe('UnnamedFile with short reads and writes', () => {
  it('reports success exactly if all bytes were transferred', async () => {
    const folder = temporaryFolder();
    using _system = new SystemCalls(folder);
    const file = new UnnamedFile(join(folder, 'history'));
    file.writeSync(new Uint8Array(1), LARGE);

    for (const length of [1, MAX_TRANSFER_BYTES, MAX_TRANSFER_BYTES + 1]) {
      const bytes = new Uint8Array(length);
      const results = await Promise.allSettled([
        Promise.try(() => file.writeSync(bytes, 0)),
        Promise.try(() => file.readSync(bytes, 0)),
        finished((done) => file.write(bytes, 0, done)),
        finished((done) => file.read(bytes, 0, done)),
      ]);
      const expected = length > MAX_TRANSFER_BYTES ? 'rejected' : 'fulfilled';
      expect(results.map(({ status }) => status)).toEqual(results.map(() => expected));
    }
  });
});

describe('the file store with one failed system call and a power cut', () => {
  const [ID, OTHER_ID, THIRD_ID] = ['1'.repeat(32), '2'.repeat(32), '3'.repeat(32)];
  const text = textOf('upload', LARGE);
  const checksum = createHash('sha256').update(text).digest('hex');
  const info = { type: 'text/plain', width: null, height: null };
  const upload = { ...info, id: ID, name: 'a', bytes: LARGE, checksum, account: 1 };

  async function* body(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < LARGE; at += 1_100) yield bytesOf(text.slice(at, at + 1_100));
  }

  function storeIn(folder: string): FileStore {
    const self = nodeId('n1');
    const unreachable = () => Promise.reject(new Error('there is no other node'));
    return new FileStore({
      self,
      clock: new TestFileClock(),
      folder: new FileFolder(join(folder, 'files'), 0),
      peers: { send: unreachable, holdsUnsent: unreachable, fetch: unreachable },
      referencedFiles: () => null,
      members: () => [{ id: self, role: 'voter' }],
      isCurrent: () => true,
      inspect: async () => info,
      warn: () => undefined,
    });
  }

  const receive = {
    upload: (store: FileStore) => {
      const issuedAtMs = store.clock.dateMs();
      return store.receive({ ...upload, issuedAtMs, body: body(), expectedBytes: 0, maxBytes: LARGE });
    },
    copy: (store: FileStore) => store.receiveCopy(ID, body(), () => upload),
  };

  it.each(['upload', 'copy'] as const)('keeps a received %s, and never names an incomplete one', (kind) =>
    failEachSystemCall(
      async (folder) => {
        const store = storeIn(folder);
        await store.begin();
        store.tickIfDue();
        return {
          run: () => receive[kind](store),
          stored: { [`files/${ID}`]: text, [`files/${ID}.json`]: expect.stringContaining(checksum) },
          always: (files) => {
            if (!(`files/${ID}` in files)) return;
            expect(files[`files/${ID}`]).toBe(text);
            expect(files[`files/${ID}.json`]).toContain(checksum);
          },
          close: () => store.close(),
        };
      },
      [/^write files\/1+\.\w+\.part/, /^sync files\/1+\.\w+\.part/],
    ),
  );

  it('keeps the files that a killed process had named, once it has cleaned their folder', () =>
    failEachSystemCall(
      async (folder) => {
        makeFolder(join(folder, 'files'));
        const files = new FileFolder(join(folder, 'files'), 0);
        const arriving = await files.begin(THIRD_ID);
        await writeAtomically(join(folder, 'files', ID), text);
        for (const name of ['a.part', 'b.part', `${OTHER_ID}.json`])
          writeUnsynced(join(folder, 'files', name), '');
        return {
          run: () => files.clean(),
          close: () => {
            expect(existsSync(arriving.path), 'the upload in progress is spared').toBe(true);
            return arriving.drop();
          },
          stored: { [`files/${ID}`]: text, [`files/${OTHER_ID}.json`]: undefined },
        };
      },
      [/^rm/],
    ));

  it('keeps the deletions that it has recorded', () =>
    failEachSystemCall(
      (folder) => {
        const deleted = new DeletedFiles(new FileFolder(join(folder, 'files')), new TestFileClock());
        const waiting = [ID, OTHER_ID, THIRD_ID];
        return {
          run: async () => {
            for (; waiting.length > 0; waiting.shift()) await deleted.add(waiting.slice(0, 1));
          },
          stored: { 'files/deleted': expect.stringMatching(`${ID} [^]*${OTHER_ID} [^]*${THIRD_ID} `) },
        };
      },
      [/^sync files\/deleted$/],
    ));
});
