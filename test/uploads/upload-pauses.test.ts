/* An upload pauses in the throttle after each piece. Meanwhile it holds that piece and its partial file. */

import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Throttle } from '../../src/uploads/throttle.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);

let stores: FileStoreCluster;

const bodyOf = (text: string): Readable => Readable.from([Buffer.from(text)]);
const files = (): readonly string[] => readdirSync(stores.pathAt('n1')).toSorted();

beforeEach(async () => {
  stores = await FileStoreCluster.open(1);
  // This runs after the test's own cleanup, which ends the pause that `close` may wait for.
  onTestFinished(() => stores.close());
});
afterEach(() => void vi.restoreAllMocks());

describe("an upload in the throttle's pause", () => {
  it('ends and removes its partial file when a retry aborts it', async () => {
    const endless = new Promise<void>((resolve) => onTestFinished(() => resolve()));
    const pace = vi.spyOn(Throttle.prototype, 'pace').mockReturnValueOnce(endless);
    const first = stores.upload('n1', ID, bodyOf('first')).catch((error: unknown) => error);
    await expect.poll(() => pace).toHaveBeenCalled();

    await stores.upload('n1', ID, bodyOf('second'));
    await expect.poll(files).toEqual([ID, `${ID}.json`]);
    expect(await first).toMatchObject({ code: 'broken-off' });
  });
});
