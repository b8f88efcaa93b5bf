/*
 * A copy that its node knows to be damaged counts as missing for every reader, until an intact one replaces
 * it. `readersOf` asks all of them.
 */

import { readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import { FileInventory } from '../../src/uploads/file-inventory.ts';
import type { Upload } from '../../src/uploads/upload.ts';
import { until } from '../support/until.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);
const INTACT = 'what was sent';
const FLIPPED = 'what was sXnt';
const TRUNCATED = 'what';

const MISSING = { download: false, peer: false, inventory: false, status: false };
const PRESENT = { download: true, peer: true, inventory: true, status: true };

let stores: FileStoreCluster;
let upload: Upload;

afterEach(() => {
  vi.restoreAllMocks();
  return stores.close();
});

/** Starts the nodes, and gives each a copy of one unsent upload. */
async function uploadTo(...nodes: readonly string[]): Promise<void> {
  stores = await FileStoreCluster.open(nodes.length);
  upload = await stores.upload('n1', ID, Readable.from([Buffer.from(INTACT)]));
  for (const node of nodes) await until(`${node} has it`, () => stores.at(node).holdsUnsent(ID, null));
}

async function sendTo(...nodes: readonly string[]): Promise<void> {
  await uploadTo(...nodes);
  stores.addReference(upload);
  for (const node of nodes) expect(await readersOf(node)).toEqual(PRESENT);
}

const inventoryOf = (node: string): FileInventory =>
  new FileInventory(stores.at(node), new FileFolder(dirname(stores.pathAt(node, ID))), () => upload);

/** Which readers get or count the node's copy. */
async function readersOf(node: string): Promise<typeof PRESENT> {
  const store = stores.at(node);
  const download = (await store.find(ID, 0)) !== null;
  const opened = await store.open(ID);
  await opened?.body.toArray();
  const inventory = (await inventoryOf(node).list()).held.has(ID);
  return { download, peer: opened !== null, inventory, status: store.countMissing().missing === 0 };
}

const untilMissing = (node: string): Promise<unknown> =>
  until(`${node} counts it as missing`, () => stores.at(node).countMissing().missing === 1);

/** Damages a copy, and lets the node notice that while a peer reads it. Decay leaves its time unchanged. */
async function damage(node: string, content = FLIPPED): Promise<void> {
  const { atime, mtime } = statSync(stores.pathAt(node, ID));
  writeFileSync(stores.pathAt(node, ID), content);
  utimesSync(stores.pathAt(node, ID), atime, mtime);
  await (await inventoryOf(node).open(ID))?.body.toArray();
}

describe('a damaged copy', () => {
  it.each([FLIPPED, TRUNCATED, `${INTACT}!`, ''])(
    'with the content "%s" is missing for every reader, also after a restart',
    async (content) => {
      await sendTo('n1');
      await damage('n1', content);
      expect(await readersOf('n1')).toEqual(MISSING);

      await stores.restart('n1');
      expect(await readersOf('n1')).toEqual(MISSING);
      expect(readFileSync(stores.pathAt('n1', ID), 'utf8')).toBe(content);
    },
  );

  it('is missing for every reader once the scrubber has found it', async () => {
    await sendTo('n1');
    writeFileSync(stores.pathAt('n1', ID), FLIPPED);
    await stores.restart('n1');

    await untilMissing('n1');
    expect(await readersOf('n1')).toEqual(MISSING);
  });

  it('is remembered for a restored file, which has no metadata', async () => {
    await sendTo('n1');
    rmSync(stores.pathAt('n1', `${ID}.json`));
    await damage('n1');

    await stores.restart('n1');
    expect(await readersOf('n1')).toEqual(MISSING);
  });

  it('is noticed by a download if its size is wrong', async () => {
    await sendTo('n1');
    writeFileSync(stores.pathAt('n1', ID), TRUNCATED);

    expect(await stores.at('n1').find(ID, 0)).toBeNull();
  });

  it('is replaced while a download waits', async () => {
    await sendTo('n1', 'n2', 'n3');
    writeFileSync(stores.pathAt('n2', ID), FLIPPED);
    writeFileSync(stores.pathAt('n1', ID), TRUNCATED);

    const path = await stores.at('n1').find(ID, 100_000);
    expect(readFileSync(path ?? '', 'utf8')).toBe(INTACT);
  });

  it('is missing, and can be put back, although its metadata cannot be written', async () => {
    await sendTo('n1');
    vi.spyOn(FileFolder.prototype, 'recordChecksum').mockRejectedValue(new Error('EROFS'));
    await damage('n1');
    expect(await readersOf('n1')).toEqual(MISSING);

    writeFileSync(stores.pathAt('n1', ID), INTACT);
    expect(await readersOf('n1')).toEqual(PRESENT);
  });

  it('does not count toward the majority of an unsent upload', async () => {
    await uploadTo('n1', 'n2');
    writeFileSync(stores.pathAt('n1', ID), TRUNCATED);
    expect(await stores.at('n1').holdsUnsent(ID, upload.checksum)).toBe(false);

    expect(await stores.at('n1').ensureReplicated(ID, 1)).toEqual(upload);
    expect(readFileSync(stores.pathAt('n1', ID), 'utf8')).toBe(INTACT);
  });

  it('counts again if the report was about an earlier copy', async () => {
    await sendTo('n1');
    stores.at('n1').reportDamage(ID);

    expect(await readersOf('n1')).toEqual(PRESENT);
    expect(stores.at('n1').beyondRepair).toEqual([]);
  });
});

describe('a copy that an operator puts back', () => {
  it.each(['running', 'restarted'])('replaces a damaged one on a %s node, and is replicated', async (how) => {
    await sendTo('n1', 'n2');
    writeFileSync(stores.pathAt('n2', ID), FLIPPED);
    await damage('n1');
    await damage('n2');
    expect([await readersOf('n1'), await readersOf('n2')]).toEqual([MISSING, MISSING]);

    writeFileSync(stores.pathAt('n1', ID), INTACT);
    if (how === 'restarted') await stores.restart('n1');
    expect(await readersOf('n1')).toEqual(PRESENT);

    const path = await stores.at('n2').find(ID, 100_000);
    expect(readFileSync(path ?? '', 'utf8')).toBe(INTACT);
  });

  it('takes the place of a missing one only if it is intact', async () => {
    await sendTo('n1');
    rmSync(stores.pathAt('n1', ID));
    expect(await readersOf('n1')).toEqual(MISSING);

    writeFileSync(stores.pathAt('n1', ID), FLIPPED);
    expect(await readersOf('n1')).toEqual(MISSING);

    writeFileSync(stores.pathAt('n1', ID), INTACT);
    expect(await readersOf('n1')).toEqual(PRESENT);
  });

  it('is missing if it is damaged itself, and has overwritten an intact one', async () => {
    await sendTo('n1');
    writeFileSync(stores.pathAt('n1', ID), FLIPPED);
    // A file system's clock is coarse, so the write may otherwise seem to be the node's own.
    utimesSync(stores.pathAt('n1', ID), new Date(), new Date(Date.now() + 1_000));

    expect(await readersOf('n1')).toEqual(MISSING);
  });

  it('does not count while the node may not read it, and causes a warning', async () => {
    await sendTo('n1');
    // Root can read every file, so the refusal is simulated.
    const refusal = Object.assign(new Error('permission denied'), { code: 'EACCES' });
    const statReadable = vi.spyOn(FileFolder.prototype, 'statReadable').mockRejectedValue(refusal);

    expect(await stores.at('n1').find(ID, 0)).toBeNull();
    expect(await stores.at('n1').isUnreadable(ID)).toBe(true);
    await expect(stores.at('n1').open(ID)).rejects.toBe(refusal);
    await untilMissing('n1');
    expect(stores.warnings.join()).toContain(`cannot read some files in ${stores.pathAt('n1')} (EACCES)`);

    statReadable.mockRestore();
    expect(await readersOf('n1')).toEqual(PRESENT);
  });
});
