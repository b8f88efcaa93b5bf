import { existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { open, statfs, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { FileFolderError } from '../../src/uploads/upload.ts';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import { FileKeeper, type FileTask } from '../../src/uploads/file-keeper.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { until } from '../support/until.ts';
import { Stores } from './stores.ts';

const ID = 'a'.repeat(32);
const BYTES = Buffer.from('what was sent');

let stores: Stores;
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  return stores.close();
});

/** Somebody who uploads, piece by piece. */
class Sender implements AsyncIterable<Uint8Array> {
  readonly #pieces: (Uint8Array | Error | null)[] = [];
  #wake = (): void => undefined;

  say(piece: string): void {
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

const whole = (bytes: Uint8Array): AsyncIterable<Uint8Array> => {
  const sender = new Sender();
  sender.say(Buffer.from(bytes).toString('latin1'));
  sender.end();
  return sender;
};

const namesAt = (node: string): readonly string[] => {
  const path = stores.pathAt(node);
  return existsSync(path) ? readdirSync(path) : [];
};

const hasPart = (node: string): boolean => namesAt(node).some((name) => name.endsWith('.part'));

describe('an upload', () => {
  it('that a client begins anew on another node does not end with the first one', async () => {
    stores = await Stores.open(3);
    const [first, second] = [new Sender(), new Sender()];
    const lost = stores.upload('n1', ID, first);
    lost.catch(() => undefined);
    first.say('what ');
    await until('n2 gets a copy', () => hasPart('n2'));
    const kept = stores.upload('n2', ID, second);
    second.say('what ');
    await until('n2 has both', () => namesAt('n2').filter((name) => name.endsWith('.part')).length === 2);
    first.breakOff();
    await expect(lost).rejects.toMatchObject({ code: 'broken-off' });
    await until('n2 has one', () => namesAt('n2').filter((name) => name.endsWith('.part')).length === 1);
    second.say('was sent');
    second.end();
    expect(await kept).toMatchObject({ bytes: BYTES.length });
  });

  it('that is begun twice at the same moment ends once, and leaves nothing of the other', async () => {
    stores = await Stores.open(1);
    const [first, second] = [new Sender(), new Sender()];
    const lost = stores.upload('n1', ID, first);
    const kept = stores.upload('n1', ID, second);
    first.say('what ');
    await expect(lost).rejects.toMatchObject({ code: 'broken-off' });
    second.say('what was sent');
    second.end();
    expect(await kept).toMatchObject({ bytes: BYTES.length });
    expect(namesAt('n1').toSorted()).toEqual([ID, `${ID}.json`]);
  });

  it('that came to no majority is gone, and does not count as one that was never sent', async () => {
    stores = await Stores.open(3);
    stores.connect('n1', false);
    const failed = stores.upload('n1', ID, whole(BYTES));
    failed.catch(() => undefined);
    await until('n1 has it', () => stores.at('n1').holdsUnsent(ID, null));
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60_000 });
    await expect(failed).rejects.toMatchObject({ code: 'not-spread' });
    await until('n1 has nothing of it', () => namesAt('n1').length === 0);
  });

  it('is counted among those that were never sent after a restart, too', async () => {
    stores = await Stores.open(1);
    await stores.upload('n1', ID, whole(BYTES));
    // As if it were a large one.
    const notes = stores.pathAt('n1', `${ID}.json`);
    writeFileSync(notes, readFileSync(notes, 'utf8').replace(/"bytes":\d+/, `"bytes":${2 ** 40}`));
    await stores.restart('n1');
    expect(await stores.at('n1').uploadRefusal(1, 1)).toContain('never sent');
  });
});

describe('uploads of many people', () => {
  it('leave a place to everybody, however many somebody has begun', async () => {
    stores = await Stores.open(1);
    const begun: Promise<unknown>[] = [];
    const refused: unknown[] = [];
    for (let place = 0; place < 64; place++) {
      const sender = new Sender();
      sender.say('x');
      const id = place.toString(16).padStart(32, '0');
      const upload = stores.upload('n1', id, sender, 1 + (place % 2));
      upload.catch((error: unknown) => refused.push(error));
      begun.push(upload);
    }
    await until('all have begun', () => namesAt('n1').length === 64);
    await expect(stores.upload('n1', ID, whole(BYTES), 1)).rejects.toMatchObject({ code: 'too-many' });
    expect(await stores.upload('n1', ID, whole(BYTES), 3)).toMatchObject({ bytes: BYTES.length });
    expect(refused).toMatchObject([{ code: 'too-many', message: expect.stringContaining('try again') }]);
    await stores.at('n1').close();
    await Promise.allSettled(begun);
    expect(refused).toHaveLength(64);
  });
});

describe('a copy', () => {
  it('is refused when other bytes arrive than were sent', async () => {
    stores = await Stores.open(2);
    const sent = await stores.upload('n1', ID, whole(BYTES));
    const id = 'b'.repeat(32);
    const damaged = Buffer.from(BYTES.toString().replace('sent', 'sXnt'));
    for (const bytes of [damaged, BYTES.subarray(1)])
      await expect(
        stores.at('n2').receiveCopy(id, whole(bytes), () => ({ ...sent, id })),
      ).rejects.toMatchObject({
        code: 'damaged',
      });
    expect(namesAt('n2').filter((name) => name.startsWith(id))).toEqual([]);
  });

  it('is on a majority of disks before a message may have the file', async () => {
    stores = await Stores.open(3);
    await stores.upload('n1', ID, whole(BYTES));
    // It knows of no copies then.
    await stores.restart('n1');
    stores.connect('n1', false);
    let told: unknown;
    void stores
      .at('n1')
      .ensureReplicated(ID, 1)
      .then((upload) => (told = upload ?? 'no'));
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() });
    await until('n1 gives up', () => {
      vi.setSystemTime(Date.now() + 10_000);
      return told;
    });
    expect(told).toBe('no');
    vi.useRealTimers();
    stores.connect('n1', true);
    expect(await stores.at('n1').ensureReplicated(ID, 1)).toMatchObject({ id: ID });
  });

  it('has its name only once its bytes are on the disk, and keeps it after a power cut', async () => {
    stores = await Stores.open(1);
    await stores.upload('n1', 'f'.repeat(32), whole(BYTES));
    const handle = await open(stores.pathAt('n1', 'f'.repeat(32)));
    const type = Object.getPrototypeOf(handle) as FileHandle;
    await handle.close();
    /** What was made durable, and whether the file had its name by then. */
    const synced: string[] = [];
    vi.spyOn(type, 'sync').mockImplementation(async function (this: FileHandle) {
      const found = await this.stat();
      const what = found.isDirectory() ? 'folder' : found.size === BYTES.length ? 'file' : 'notes';
      synced.push(`${what} ${existsSync(stores.pathAt('n1', ID)) ? 'after' : 'before'}`);
    });
    await stores.upload('n1', ID, whole(BYTES));
    expect(synced.filter((it) => it !== 'folder before')).toEqual([
      'file before',
      'notes before',
      'folder after',
    ]);
  });
});

describe('a file that a message has', () => {
  it('is what the log says, also where another one had its ID', async () => {
    stores = await Stores.open(3);
    for (const node of ['n2', 'n3']) stores.connect(node, false);
    const sender = new Sender();
    const alone = stores.upload('n1', ID, sender);
    alone.catch(() => undefined);
    sender.say('something else');
    sender.end();
    await until('n1 has the first one', () => namesAt('n1').includes(ID));
    stores.connect('n1', false);
    for (const node of ['n2', 'n3']) stores.connect(node, true);
    const sent = await stores.upload('n2', ID, whole(BYTES));
    expect(await stores.at('n1').holdsUnsent(ID, sent.checksum)).toBe(false);
    stores.connect('n1', true);
    stores.name(sent);
    await until('n1 has the same as the others', () => readFileSync(stores.pathAt('n1', ID)).equals(BYTES));
  });

  it('is fetched again when the disk has lost a part of it', async () => {
    stores = await Stores.open(3);
    const sent = await stores.upload('n1', ID, whole(BYTES));
    stores.name(sent);
    for (const node of ['n1', 'n2', 'n3'])
      await until(`${node} has it`, async () => (await stores.at(node).find(ID, 1_000)) !== null);
    truncateSync(stores.pathAt('n2', ID), 4);
    await stores.restart('n2');
    await until('n2 has all of it', () => readFileSync(stores.pathAt('n2', ID)).equals(BYTES));
    writeFileSync(stores.pathAt('n3', ID), BYTES.toString().replace('sent', 'sXnt'));
    await stores.restart('n3');
    await until('n3 has the right one', () => readFileSync(stores.pathAt('n3', ID)).equals(BYTES));
    expect(stores.warnings.join()).toMatch(/a\.bin was corrupt .* replaced/);
  });

  it('is called lost only when every other node has said that it lacks it, too', async () => {
    stores = await Stores.open(3);
    const sent = await stores.upload('n1', ID, whole(BYTES));
    for (const node of ['n1', 'n2', 'n3']) {
      await until(`${node} has it`, () => namesAt(node).includes(ID));
      rmSync(stores.pathAt(node, ID));
    }
    stores.connect('n3', false);
    stores.name(sent);
    for (const node of ['n1', 'n2']) await stores.restart(node);
    await until('n3 was asked', () => stores.asked('n3') > 2);
    // It may have the only copy.
    expect(stores.at('n1').countMissing()).toMatchObject({ missing: 1, overdue: 1, lost: 0 });
    stores.connect('n3', true);
    await stores.restart('n3');
    await until('n1 knows', () => stores.at('n1').countMissing().lost === 1);
    expect(stores.at('n1').countMissing()).toMatchObject({ missing: 1, overdue: 0 });
    writeFileSync(stores.pathAt('n2', ID), BYTES);
    await stores.restart('n2');
    await until('n1 has it again', () => stores.at('n1').countMissing().missing === 0);
    expect(stores.at('n1').countMissing()).toMatchObject({ overdue: 0, lost: 0 });
  });

  it('is fetched again within seconds when the folder was removed while the node runs', async () => {
    stores = await Stores.open(2);
    const sent = await stores.upload('n1', ID, whole(BYTES));
    stores.name(sent);
    await until('n2 has it', () => namesAt('n2').includes(ID));
    await until('the store has looked', async () => (await stores.at('n2').find(ID, 1_000)) !== null);
    rmSync(stores.pathAt('n2'), { recursive: true });
    await until('n2 has it again', () => namesAt('n2').includes(ID));
  });

  it('does not count as overdue for a minute after it was sent, where nothing was lost', async () => {
    stores = await Stores.open(2);
    const sent = await stores.upload('n1', ID, whole(BYTES));
    await until('both have it', () => namesAt('n2').includes(ID));
    for (const age of [0, 3_600_000]) {
      const id = age === 0 ? 'b'.repeat(32) : 'c'.repeat(32);
      // The store has looked into the log before, so this is new.
      await until('the store listens', () => stores.at('n2').countMissing().missing >= 0);
      stores.connect('n1', false);
      stores.name({ ...sent, id }, Date.now() - age);
      expect(stores.at('n2').countMissing().overdue).toBe(age === 0 ? 0 : 1);
    }
  });

  it('is not called missing when it came while the folder was read', async () => {
    stores = await Stores.open(1);
    const sent = await stores.upload('n1', ID, whole(BYTES));
    stores.name(sent);
    await until('the store has heard of it', async () => !(await stores.at('n1').holdsUnsent(ID, null)));
    vi.spyOn(FileFolder.prototype, 'list').mockResolvedValueOnce([]);
    await stores.at('n1').begin();
    expect(stores.at('n1').countMissing()).toEqual({ missing: 0, overdue: 0, lost: 0, recent: 0 });
  });
});

it('all files that arrive stop when the disk is nearly full, however small each one is', async () => {
  stores = await Stores.open(1);
  const folder = new FileFolder(stores.pathAt('n1'), 0);
  const files = await Promise.all(['1', '2', '3'].map((id) => folder.begin(id.repeat(32))));
  vi.spyOn(folder, 'checkRoom').mockRejectedValue(new FileFolderError('full', 'no room'));
  const [first, ...others] = files;
  await first?.write(Buffer.alloc(15 * 2 ** 20));
  for (const file of others) await expect(file.write(Buffer.alloc(2 ** 20))).rejects.toThrow('no room');
  for (const file of files) await file.drop();
});

describe('a node without room for files', () => {
  it('asks nobody for those that it lacks until there is some', async () => {
    stores = await Stores.open(3);
    stores.connect('n3', false);
    const sent = await stores.upload('n1', ID, whole(BYTES));
    const room = vi.spyOn(FileFolder.prototype, 'checkRoom');
    room.mockRejectedValue(new FileFolderError('full', 'no room'));
    const asked = (): number => stores.asked('n1') + stores.asked('n2');
    stores.connect('n3', true);
    const before = asked();
    stores.name(sent);
    await until('n3 has said so', () => stores.warnings.length > 0);
    expect(stores.warnings[0]).toMatch(/^no room, so some files are missing here/);
    expect(asked()).toBe(before);
    room.mockRestore();
    await until('n3 has it', () => namesAt('n3').includes(ID));
  });

  it('rests before it looks for room again, however many it lacks', async () => {
    stores = await Stores.open(1);
    const tasks: FileTask[] = [];
    const keeper = new FileKeeper(nodeId('n1'), (task) => tasks.push(task));
    keeper.setMembers(['n1', 'n2', 'n3'].map((id) => ({ id: nodeId(id), role: 'voter' })));
    keeper.setNamed(Array.from({ length: 100 }, (_, n) => `${n}`));
    const seconds = 20;
    let looks = 0;
    for (let nowMs = 0; nowMs < seconds * 1_000; nowMs += 250) {
      keeper.tick(nowMs, true);
      for (const { id } of tasks.splice(0)) {
        looks += 1;
        keeper.onFetchFailed(id, 'no-room', nowMs);
      }
    }
    expect(looks).toBeGreaterThan(1);
    expect(looks).toBeLessThanOrEqual(seconds);
  });
});

it('a node leaves 512 MB of its disk to the log', async () => {
  stores = await Stores.open(1);
  const folder = new FileFolder(stores.pathAt('n1'));
  const { bavail, bsize } = await statfs(dirname(stores.pathAt('n1')));
  const megabyte = 2 ** 20;
  await expect(folder.checkRoom(bavail * bsize - 256 * megabyte)).rejects.toMatchObject({ code: 'full' });
  // Others write to this disk, too.
  await expect(folder.checkRoom(bavail * bsize * 0.5 - 512 * megabyte)).resolves.toBeUndefined();
});

it('what an earlier process left unfinished is removed, and nothing that this one has begun', async () => {
  stores = await Stores.open(1);
  await stores.upload('n1', ID, whole(BYTES));
  const [left, notes] = [`${'c'.repeat(32)}.0a1b2c3d.part`, `${'d'.repeat(32)}.json`];
  for (const name of [left, notes]) writeFileSync(stores.pathAt('n1', name), '');
  const sender = new Sender();
  await stores.restart('n1');
  expect(namesAt('n1').toSorted()).toEqual([ID, `${ID}.json`]);
  const arriving = stores.upload('n1', 'e'.repeat(32), sender);
  await until('it has begun', () => hasPart('n1'));
  await stores.at('n1').begin();
  expect(hasPart('n1')).toBe(true);
  sender.end();
  await arriving;
});
