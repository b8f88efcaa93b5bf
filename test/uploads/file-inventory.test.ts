/* The list of files that a node gives the leader before a member is removed. */

import { renameSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import { FileInventory } from '../../src/uploads/file-inventory.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);

describe('FileInventory', () => {
  it.each([
    ['a file', (path: string) => path],
    ['the folder', dirname],
  ])('fails while %s is unreadable, so that no file counts as lost', async (_, targetOf) => {
    const stores = await FileStoreCluster.open(1);
    onTestFinished(() => stores.close());
    stores.addReference(await stores.upload('n1', ID, Readable.from([Buffer.from('x')])));
    const path = stores.pathAt('n1', ID);
    const inventory = new FileInventory(stores.at('n1'), new FileFolder(dirname(path)), () => null);

    // A link to itself makes every access fail, even for root.
    const target = targetOf(path);
    renameSync(target, `${target}.away`);
    symlinkSync(basename(target), target);
    await expect(inventory.list()).rejects.toMatchObject({ code: 'ELOOP' });

    rmSync(target);
    renameSync(`${target}.away`, target);
    expect([...(await inventory.list()).held.keys()]).toEqual([ID]);
  });
});
