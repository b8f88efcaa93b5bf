/*
 * What the file stores of a cluster do with uploads when a webhook is deleted, or gets a new code.
 *
 * A webhook uploads as its own account, the bot. `stores.uploader(account, node)` is what a node knows of
 * that account. The ID of a new upload, which its ticket carries, is tied to the webhook's code at that time.
 */

import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Upload, Uploader } from '../../src/uploads/upload.ts';
import { until } from '../support/until.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const NODES = ['n1', 'n2', 'n3'];
const BOT = 7;
const DELETED: Uploader = { isDeleted: true, creator: null, webhook: null };
/** The bot of a webhook with this code. */
const botWith = (codeDigest: string): Uploader => ({
  isDeleted: false,
  creator: 1,
  webhook: { uploadKey: 'a key', codeDigest },
});

let stores: FileStoreCluster;

const newId = (): string => stores.at('n1').newFileId(BOT);
const bytes = (): Readable => Readable.from([Buffer.from('x')]);
/** Uploads to n1 as the bot, with a ticket that was issued at this cluster time. */
const upload = (id: string, clusterMs = 0, body: AsyncIterable<Uint8Array> = bytes()): Promise<Upload> =>
  stores.upload('n1', id, body, BOT, Date.now(), clusterMs);
const holdersOf = ({ id }: Upload): string[] => NODES.filter((node) => existsSync(stores.pathAt(node, id)));

beforeEach(async () => {
  stores = await FileStoreCluster.open(3);
  stores.uploader = () => botWith('old');
});

afterEach(() => stores.close());

describe("a deleted bot's uploads", () => {
  it('are removed on every node, also after a restart, unless they were sent or imported', async () => {
    const sent = await upload(newId());
    // An imported file has no ticket with a cluster time.
    const imported = await stores.upload('n1', newId(), bytes(), BOT);
    const unsent = await upload(newId());
    stores.addReference(sent);
    // The last of the nodes with a copy learns of the bot's deletion late, after a restart.
    const before = holdersOf(unsent);
    const late = before.at(-1) ?? '';

    stores.uploader = (_, node) => (node === late ? botWith('old') : DELETED);
    await until('only the node that lags has it', () => holdersOf(unsent).join() === late);
    await stores.restart(late);
    stores.uploader = () => DELETED;
    await until('no node has it', () => holdersOf(unsent).length === 0);

    expect(holdersOf(sent)).toContain('n1');
    expect(holdersOf(imported)).toContain('n1');
  });
});

describe("a webhook's upload ticket", () => {
  it('is refused after the code was replaced', async () => {
    const id = newId();

    stores.uploader = () => botWith('new');
    await expect(upload(id)).rejects.toMatchObject({ code: 'revoked' });
    await expect(upload(newId())).resolves.toMatchObject({ bytes: 1 });
  });

  it.each([
    ['gets a new code', botWith('new')],
    ['is deleted', DELETED],
  ])('is refused if the webhook %s during the upload', async (_, after) => {
    async function* body(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('x');
      stores.uploader = () => after;
    }

    await expect(upload(newId(), 0, body())).rejects.toMatchObject({ code: 'revoked' });
  });

  it('is accepted by a node that has yet to learn of its code', async () => {
    stores.uploader = (_, node) => botWith(node === 'n2' ? 'new' : 'old');
    const id = stores.at('n2').newFileId(BOT);

    // The ticket is newer than n1's state.
    await expect(upload(id, stores.clusterMs + 1)).resolves.toMatchObject({ id });
  });

  it('is accepted with a random ID, as an earlier release issues it', async () => {
    await expect(upload('568090a7a37d8a95b227c0304fface95')).resolves.toMatchObject({ bytes: 1 });
  });
});
