/*
 * `openRaftFolder` opens a node's data folder on the real disk. `recovered` is the log that it found there.
 */

import { describe, expect, it } from 'vitest';
import { openRaftFolder } from '../../../src/raft/index.ts';
import type { DiskError } from '../../../src/disk/disk.ts';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { releaseRecoveredLog } from '../../../src/raft/runtime/raft-folder.ts';
import { batchOf, entryOf, hardStateOf } from '../storage/log-fixture.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

describe('openRaftFolder', () => {
  it('reports no failure for appends that are pending when the folder is closed', async () => {
    const failures: DiskError[] = [];
    const folder = await openRaftFolder({
      path: temporaryFolder(),
      nodeId: 'n1',
      segmentBytes: 64 * 1024,
      configured: ['n1', 'n2', 'n3'],
      onAlarm: () => undefined,
      onFailure: (error) => failures.push(error),
    });
    const append = (index: number): Promise<void> =>
      new Promise((resolve) =>
        folder.store.append(
          batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(index, 1)] }),
          resolve,
        ),
      );
    await append(1);
    // The first append starts a write at once, and the second is queued behind it.
    void append(2);
    void append(3);
    await folder.close();
    await new Promise(setImmediate);
    expect(failures).toEqual([]);
  });

  it('copies non-command entries out of the segment buffer, and can release the recovered log', async () => {
    const options = {
      path: temporaryFolder(),
      nodeId: 'n1',
      segmentBytes: 64 * 1024,
      configured: ['n1', 'n2', 'n3'],
      onAlarm: () => undefined,
      onFailure: () => undefined,
    };
    const first = await openRaftFolder(options);
    const noop = sealEntry(term(1), logIndex(1), {
      kind: 'noop',
      clusterTimeMs: 0,
      payload: new Uint8Array(9),
    });
    const entries = [noop, entryOf(2, 1)];
    await new Promise<void>((resolve) =>
      first.store.append(batchOf({ hardState: hardStateOf(1, 'n1'), entries }), resolve),
    );
    await first.close();

    const folder = await openRaftFolder(options);
    const [found] = folder.recovered.entries;
    expect(found).toEqual(noop);
    // The entry's buffer is far smaller than the segment that it was read from.
    expect(found!.bytes.buffer.byteLength).toBeLessThan(options.segmentBytes / 4);
    expect(folder.recovered.entries).toHaveLength(2);

    releaseRecoveredLog(folder);
    expect(folder.recovered.entries).toEqual([]);
    await folder.close();
  });

  it('returns the payloads of all entries, including those in older segments', async () => {
    const options = {
      path: temporaryFolder(),
      nodeId: 'n1',
      segmentBytes: 64 * 1024,
      configured: ['n1'],
      onAlarm: () => undefined,
      onFailure: () => undefined,
    };
    const entries = [1, 2, 3, 4].map((index) => entryOf(index, 1, 'x'.repeat(40_000)));
    const first = await openRaftFolder(options);
    for (const entry of entries)
      await new Promise<void>((resolve) =>
        first.store.append(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entry] }), resolve),
      );
    await first.close();

    const folder = await openRaftFolder(options);
    await folder.close();
    const lengths = (list: readonly Entry[]): number[] => list.map(({ payload }) => payload.length);
    expect(lengths(folder.recovered.entries)).toEqual(lengths(entries));
  });
});
