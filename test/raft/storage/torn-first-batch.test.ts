/*
 * Opening a data folder whose first write was torn by a power failure. `doubt` is the folder's report that it
 * may have lost acknowledged data.
 *
 * The records of a segment file start at byte 4096.
 */

import { describe, expect, it } from 'vitest';
import { SimPowerCut } from '../../../src/raft/testing/sim-disk.ts';
import {
  CLUSTER_ID,
  expectNothingDeleted,
  FolderFixture,
  lastRecoveredIndex,
  memberFolder,
} from './folder-fixture.ts';
import { batchOf, entryOf, hardStateOf } from './log-fixture.ts';

describe('a data folder with a torn first batch', () => {
  /** Cuts the power before the first batch is synced, so that only part of it survives. */
  const tearFirstBatch = (fixture: FolderFixture): void => {
    fixture.open();
    const entry = entryOf(1, 1, 'x'.repeat(2000));
    fixture.folder.store.append(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entry] }), () => {
      fixture.acknowledged += 1;
    });
    // The first sync is that of the segment's header. Stop before the second, which is that of the batch.
    let syncs = 0;
    while (syncs < 2) {
      const [first] = fixture.disk.pending;
      if (first?.kind === 'sync') syncs += 1;
      if (syncs < 2) fixture.disk.complete(0);
    }
    fixture.disk.crash((_name, offset) => offset < 4096 || offset > 5000);
  };

  it('opens as empty and keeps its folder ID, because nothing was acknowledged', () => {
    const fixture = new FolderFixture();
    tearFirstBatch(fixture);
    expect(fixture.acknowledged).toBe(0);
    const { folderId } = fixture.folder;
    const before = fixture.fileContents();
    const opened = fixture.open();
    expect(opened).toMatchObject({ folderId, doubt: null, clusterId: null });
    expect(opened.recovered).toMatchObject({ entries: [], hardState: { standing: 'voting' } });
    expect(opened.recovered.tornTail).toMatchObject({ offset: 4096 });
    expectNothingDeleted(before, fixture);
    fixture.append(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(1, 1)] }));
    fixture.disk.crash(() => false);
    expect(lastRecoveredIndex(fixture.open())).toBe(1);
  });

  it('keeps its folder ID if the power fails again at any step of the repair', () => {
    const untouched = new FolderFixture();
    tearFirstBatch(untouched);
    const before = untouched.disk.blockingCalls;
    untouched.open();
    const calls = untouched.disk.blockingCalls - before;
    expect(calls).toBeGreaterThan(0);
    for (let call = 1; call <= calls; call += 1) {
      const fixture = new FolderFixture();
      tearFirstBatch(fixture);
      const { folderId } = fixture.folder;
      fixture.disk.cutPowerAt(call, () => true);
      expect(() => fixture.open()).toThrow(SimPowerCut);
      fixture.disk.crash(() => false);
      expect(fixture.open()).toMatchObject({ folderId, doubt: null });
    }
  });

  it('is reported as lost if it is still empty after a cluster ID was recorded', () => {
    const fixture = new FolderFixture();
    tearFirstBatch(fixture);
    fixture.open();
    fixture.folder.rememberCluster(CLUSTER_ID);
    expect(fixture.open().doubt).toMatchObject({ kind: 'lost' });
  });
});

describe('a data folder with a cluster ID but no entries', () => {
  it('forgets the ID so that it can join any cluster, but may not bootstrap one', () => {
    expect(memberFolder(0).open()).toMatchObject({ clusterId: null, forgotCluster: true, doubt: null });
    expect(memberFolder(1).open()).toMatchObject({ clusterId: CLUSTER_ID, forgotCluster: false });
  });
});
