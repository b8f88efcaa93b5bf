/* A node's clock was a year ahead, and is corrected. No work on files may wait for that year to pass. */

import { existsSync, rmSync } from 'node:fs';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { DAY_MS } from '../../src/base/units.ts';
import { FileKeeper, RECENT_MS, type FileTask } from '../../src/uploads/file-keeper.ts';
import { until } from '../support/until.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);
const AHEAD_MS = 365 * DAY_MS;

describe('FileKeeper after its clock is set back', () => {
  function setUp() {
    const tasks: FileTask[] = [];
    const keeper = new FileKeeper(nodeId('n1'), (task) => tasks.push(task));
    keeper.setMembers(['n1', 'n2'].map((id) => ({ id: nodeId(id), role: 'voter' })));
    return { keeper, tasks };
  }

  it.each(['failed', 'no-room'] as const)('fetches a file again whose fetch ended with %s', (failure) => {
    const { keeper, tasks } = setUp();
    keeper.addReferenced(ID);
    keeper.tick(AHEAD_MS, true);
    keeper.onFetchFailed(ID, failure, AHEAD_MS);
    keeper.tick(AHEAD_MS, true);
    expect(tasks).toHaveLength(1);

    keeper.tick(0, true);
    expect(tasks.map(({ kind }) => kind)).toEqual(['fetch', 'fetch']);
  });

  it('ends an upload that waits for a majority', () => {
    const { keeper, tasks } = setUp();
    keeper.addHeld(ID, AHEAD_MS, AHEAD_MS);
    keeper.replicate(ID, AHEAD_MS);

    keeper.tick(0, true);
    expect(tasks.at(-1)).toEqual({ kind: 'settled', id: ID, outcome: 'failed' });
  });

  it('retries the copy of an upload that is still arriving', () => {
    const { keeper, tasks } = setUp();
    keeper.replicate(ID, AHEAD_MS);
    keeper.onCopyFailed(ID, nodeId('n2'), AHEAD_MS);

    keeper.tick(0, true);
    expect(tasks.map(({ kind }) => kind)).toEqual(['copy', 'copy']);
  });

  it('counts a missing file as overdue', () => {
    const { keeper } = setUp();
    keeper.addReferenced(ID, AHEAD_MS + RECENT_MS);
    expect(keeper.countMissing(0)).toMatchObject({ overdue: 1, recent: 0 });
  });
});

it('FileStore notices a removed file after its clock is set back', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + AHEAD_MS });
  onTestFinished(() => void vi.useRealTimers());
  const stores = await FileStoreCluster.open(2);
  onTestFinished(() => stores.close());

  stores.addReference(await stores.upload('n1', ID, Readable.from([Buffer.from('what was sent')])));
  await until('n2 has verified its files', () => !stores.at('n2').isBusy);
  rmSync(stores.pathAt('n2', ID));

  vi.useRealTimers();
  await until('n2 has the file again', () => existsSync(stores.pathAt('n2', ID)));
});
