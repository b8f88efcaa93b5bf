/* The file store under wrong dates: the present one, or those that an earlier process has stored. */

import { existsSync, mkdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS, GIB, HOUR_MS, MINUTE_MS } from '../../src/base/units.ts';
import { MAX_DELETED } from '../../src/uploads/deleted-files.ts';
import type { Upload } from '../../src/uploads/upload.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);
const YEAR_MS = 365 * DAY_MS;
/** The errors of clocks at boot. */
const WRONG_DATES = [
  ['in 1970', MINUTE_MS - Date.now()],
  ['three days behind', -3 * DAY_MS],
  ['three days ahead', 3 * DAY_MS],
  ['a year ahead', YEAR_MS],
] as const;

let stores: FileStoreCluster;
beforeEach(async () => void (stores = await FileStoreCluster.open(1)));
afterEach(() => stores.close());

const upload = (id = ID): Promise<Upload> => stores.upload('n1', id, Readable.from([Buffer.from('invoice')]));
const isOnDisk = (): boolean => existsSync(stores.pathAt('n1', ID));
const isSendable = async (): Promise<boolean> => (await stores.at('n1').ensureReplicated(ID, 1)) !== null;

/** Lets time pass, and runs the checks that are due. Resolves when their removals have ended. */
async function pass(ms: number): Promise<void> {
  stores.clock.skip(ms);
  stores.at('n1').tickIfDue();
  // Writes are queued, so this one ends after all earlier ones.
  await stores.folderAt('n1').writeQueue.run(async () => undefined);
}

async function boot(errorMs: number): Promise<void> {
  Object.assign(stores.clock, { errorMs, isSettled: errorMs === 0 });
  await stores.restart('n1');
  await pass(MINUTE_MS);
}

async function correctClock(): Promise<void> {
  Object.assign(stores.clock, { errorMs: 0, isSettled: true });
  await pass(HOUR_MS);
}

async function sendAndDelete(): Promise<void> {
  stores.addReference(await upload());
  await pass(MINUTE_MS);
  stores.removeReference(ID);
  await pass(MINUTE_MS);
}

describe.each(WRONG_DATES)('FileStore after a boot with a clock %s', (_name, errorMs) => {
  it('keeps an unsent upload, and lets it be sent', async () => {
    await upload();
    await boot(errorMs);
    expect(await isSendable()).toBe(true);

    await correctClock();
    expect(await isSendable()).toBe(true);
  });

  it('accepts an upload, and keeps it across the correction and a restart', async () => {
    await boot(errorMs);
    await upload();

    await correctClock();
    expect(await isSendable()).toBe(true);
    await boot(0);
    expect(await isSendable()).toBe(true);
  });

  it.each(['before', 'after'])('remembers a deletion from %s the boot', async (when) => {
    if (when === 'before') await sendAndDelete();
    await boot(errorMs);
    if (when === 'after') await sendAndDelete();
    // Recording another deletion drops the expired ones.
    stores.removeReference('b'.repeat(32));
    await pass(MINUTE_MS);
    expect(stores.at('n1').wasDeleted(ID)).toBe(true);

    await correctClock();
    expect(stores.at('n1').wasDeleted(ID)).toBe(true);
    await boot(0);
    expect(stores.at('n1').wasDeleted(ID)).toBe(true);
  });

  it('notices that a copy was overwritten by hand', async () => {
    await boot(errorMs);
    stores.addReference(await upload());
    await pass(MINUTE_MS);

    writeFileSync(stores.pathAt('n1', ID), 'invoicX');
    expect(await stores.at('n1').open(ID)).toBeNull();
  });

  it('notices a removed file after the correction', async () => {
    await boot(errorMs);
    stores.addReference(await upload());
    rmSync(stores.pathAt('n1', ID));

    await correctClock();
    await expect.poll(() => stores.at('n1').countMissing().missing).toBe(1);
  });
});

describe('the age of an unsent upload', () => {
  it("is stored by the common clock, and not by the machine's", async () => {
    stores.clock.skip(YEAR_MS);
    await upload();
    const { mtimeMs } = statSync(stores.pathAt('n1', ID));
    expect(Math.abs(mtimeMs - stores.clock.dateMs())).toBeLessThan(HOUR_MS);
  });

  it('continues across a restart', async () => {
    await upload();
    await pass(13 * HOUR_MS);
    await boot(0);
    expect([await isSendable(), isOnDisk()]).toEqual([false, true]);

    await pass(11 * HOUR_MS);
    expect(isOnDisk()).toBe(false);
  });

  it('includes a long outage as soon as the date has settled', async () => {
    await upload();
    await boot(3 * DAY_MS);
    expect(isOnDisk()).toBe(true);

    stores.clock.isSettled = true;
    await pass(MINUTE_MS);
    expect(isOnDisk()).toBe(false);
  });

  it('counts from the start of the node if the date never settles', async () => {
    await upload();
    await boot(MINUTE_MS - Date.now());
    await pass(DAY_MS);
    expect(isOnDisk()).toBe(false);
  });
});

describe.each([
  ['in 1970', 1_000],
  ['a year ahead', Date.now() + YEAR_MS],
])('FileStore with dates %s on its disk', (_name, storedMs) => {
  it('does not count such an upload against its owner, and removes it within a day', async () => {
    const metadata = { ...(await upload()), bytes: GIB };
    writeFileSync(stores.pathAt('n1', `${ID}.json`), JSON.stringify(metadata));
    utimesSync(stores.pathAt('n1', ID), new Date(storedMs), new Date(storedMs));

    await boot(0);
    expect(await stores.at('n1').uploadRefusal(1, 1)).toBeNull();

    // A restart does not begin the day again.
    await pass(23 * HOUR_MS);
    await boot(0);
    await pass(HOUR_MS);
    expect(isOnDisk()).toBe(false);
  });

  it('forgets such a deletion within a day', async () => {
    mkdirSync(stores.pathAt('n1'), { recursive: true });
    writeFileSync(stores.pathAt('n1', 'deleted'), `\n${ID} ${storedMs}`);

    await boot(0);
    await pass(23 * HOUR_MS);
    await boot(0);
    await pass(HOUR_MS);
    expect(stores.at('n1').wasDeleted(ID)).toBe(false);
  });
});

it.each([true, false])(
  'FileStore accepts uploads with a full list of deletions that begins in the future (settled: %s)',
  async (isSettled) => {
    const dateOf = (at: number): number => Date.now() + (at === 0 ? YEAR_MS : -HOUR_MS);
    const lines = Array.from(
      { length: MAX_DELETED },
      (_, at) => `\n${`${at}`.padStart(32, '0')} ${dateOf(at)}`,
    );
    mkdirSync(stores.pathAt('n1'), { recursive: true });
    writeFileSync(stores.pathAt('n1', 'deleted'), lines.join(''));

    stores.clock.isSettled = isSettled;
    await stores.restart('n1');
    await pass(MINUTE_MS);
    await upload();
    expect(readFileSync(stores.pathAt('n1', ID), 'utf8')).toBe('invoice');
  },
);
