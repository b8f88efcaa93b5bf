/*
 * `PersistBatcher` merges the core's write requests into one disk write. A `ticket` is a write sequence
 * number.
 *
 * `entry(index, term)` builds an entry, and `persistRequest(ticket, entries, truncateFrom)` a request that
 * first removes the entries from `truncateFrom` on. A `reset` empties the log, which then continues after a
 * snapshot.
 */

import { describe, expect, it } from 'vitest';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { logIndex, term, writeSeq } from '../../../src/raft/core/ids.ts';
import { PersistBatcher } from '../../../src/raft/driver/persist-batcher.ts';

const entry = (index: number, inTerm: number): Entry =>
  sealEntry(term(inTerm), logIndex(index), { kind: 'noop', clusterTimeMs: 0, payload: new Uint8Array() });
const persistRequest = (
  writeNumber: number,
  entries: readonly Entry[],
  truncateFrom: number | null = null,
) => ({
  kind: 'persist' as const,
  ticket: writeSeq(writeNumber),
  hardState: null,
  reset: null,
  truncateFrom: truncateFrom === null ? null : logIndex(truncateFrom),
  entries,
});

describe('PersistBatcher', () => {
  it('merges requests into one batch with the highest write sequence number', () => {
    const batcher = new PersistBatcher();
    const hardState = { term: term(3), votedFor: null, standing: 'voting' } as const;
    batcher.add(persistRequest(1, [entry(5, 2)]));
    batcher.add({ ...persistRequest(2, [entry(6, 2)]), hardState });
    const merged = batcher.take();
    expect(merged?.ticket).toBe(2);
    expect(merged?.batch.hardState).toEqual(hardState);
    expect(merged?.batch.entries.map(({ index }) => index)).toEqual([5, 6]);
    expect(batcher.take()).toBeNull();
  });

  it('drops batched entries that a later request truncates', () => {
    const batcher = new PersistBatcher();
    batcher.add(persistRequest(1, [entry(5, 2), entry(6, 2)]));
    batcher.add(persistRequest(2, [entry(6, 3)], 6));
    const merged = batcher.take();
    // The replaced entry 6 never reached the disk, so there is nothing to truncate there.
    expect(merged?.batch.truncateFrom).toBeNull();
    expect(merged?.batch.entries.map(({ index, term }) => [index, term])).toEqual([
      [5, 2],
      [6, 3],
    ]);
  });

  it('truncates the log on disk at the lowest requested index', () => {
    const batcher = new PersistBatcher();
    batcher.add(persistRequest(1, [entry(8, 2)], 8));
    batcher.add(persistRequest(2, [entry(7, 3)], 7));
    batcher.add(persistRequest(3, [entry(8, 3)]));
    const merged = batcher.take();
    expect(merged?.batch.truncateFrom).toBe(7);
    expect(merged?.batch.entries.map(({ index, term }) => [index, term])).toEqual([
      [7, 3],
      [8, 3],
    ]);
  });

  it('discards all requests before a reset, and then truncates only batched entries', () => {
    const batcher = new PersistBatcher();
    batcher.add(persistRequest(1, [entry(8, 3)], 7));
    const reset = { index: logIndex(20), term: term(4) };
    batcher.add({ ...persistRequest(2, []), reset });
    batcher.add(persistRequest(3, [entry(21, 4), entry(22, 4)]));
    batcher.add(persistRequest(4, [entry(22, 5)], 22));
    const merged = batcher.take();
    expect(merged?.batch).toMatchObject({ reset, truncateFrom: null });
    expect(merged?.batch.entries.map(({ index, term }) => [index, term])).toEqual([
      [21, 4],
      [22, 5],
    ]);
  });
});
