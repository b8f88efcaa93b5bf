/*
 * Deleting segment files of the log once a snapshot covers them, on a simulated disk.
 *
 * A recovered log's `base` is the position before its first entry.
 */

import { describe, expect, it } from 'vitest';
import { LogDamagedError } from '../../../src/raft/storage/stores.ts';
import { logIndex } from '../../../src/raft/core/ids.ts';
import { positionOf, batchOf, contentsOf, entryOf, LogFixture, hardStateOf } from './log-fixture.ts';
import type { PendingOperation } from '../../../src/raft/testing/sim-disk.ts';
import { assertRecovers, COMPACTIONS, play } from './random-crashes.ts';
import { randomRuns } from '../../support/test-depth.ts';

const SECOND = 'log-0000000002.seg';
const THIRD = 'log-0000000003.seg';
const SIXTH = 'log-0000000006.seg';

/** A log of eight entries, two in each of the segments 1 to 4. Segment 5 is reserved, but still empty. */
const longLog = (): LogFixture => {
  const fixture = new LogFixture();
  fixture.open();
  for (let index = 1; index <= 8; index += 1) {
    fixture.appendDurably(
      batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(index, 1, 'x'.repeat(1500))] }),
    );
  }
  return fixture;
};

const segmentNumbers = (fixture: LogFixture): number[] =>
  fixture.disk.list().map((name) => Number(/^log-(\d+)\.seg$/.exec(name)?.[1]));

const compactUpTo = (fixture: LogFixture, index: number): void => {
  fixture.store.dropUpTo(logIndex(index));
  fixture.disk.completeAll();
};

const indexesOf = (fixture: LogFixture): number[] =>
  fixture.recovered?.entries.map(({ index }) => index) ?? [];

describe('log compaction on disk', () => {
  it('deletes only leading segments whose entries are all covered by the snapshot', () => {
    const fixture = longLog();
    compactUpTo(fixture, 3);
    expect(segmentNumbers(fixture)).toEqual([2, 3, 4, 5]);
    compactUpTo(fixture, 5);
    expect(segmentNumbers(fixture)).toEqual([3, 4, 5]);

    fixture.open(positionOf(5, 1));
    expect(fixture.recovered?.base).toEqual(positionOf(4, 1));
    expect(indexesOf(fixture)).toEqual([5, 6, 7, 8]);
    expect(fixture.recovered?.hardState).toEqual(hardStateOf(1, 'n1'));
  });

  it('never deletes the current segment', () => {
    const fixture = longLog();
    compactUpTo(fixture, 8);
    expect(segmentNumbers(fixture)).toEqual([4, 5]);

    fixture.open(positionOf(8, 1));
    fixture.appendDurably(batchOf({ entries: [entryOf(9, 1)] }));
    fixture.open(positionOf(8, 1));
    expect(indexesOf(fixture)).toEqual([7, 8, 9]);
  });

  it('keeps term and vote when the new segment is still empty', () => {
    const fixture = longLog();
    // Entry 9 is so large that it fills segment 5, and entry 10 must start segment 6.
    fixture.append(batchOf({ entries: [entryOf(9, 1, 'x'.repeat(3000))] }));
    fixture.append(batchOf({ entries: [entryOf(10, 1, 'x'.repeat(3000))] }));
    while (fixture.acknowledged < 9) fixture.disk.completeNext();
    // Run until segment 6 is about to be written.
    while (!fixture.disk.pending.some(({ kind, file }) => kind === 'write' && file.includes('6')))
      fixture.disk.completeNext();

    compactUpTo(fixture, 9);
    fixture.disk.crash(() => false);
    expect(fixture.open(positionOf(9, 1)).hardState).toEqual(hardStateOf(1, 'n1'));
  });

  it('deletes segments later if compaction is requested while a new segment is being started', () => {
    const fixture = longLog();
    for (let index = 9; index <= 11; index += 1)
      fixture.append(batchOf({ entries: [entryOf(index, 1, 'x'.repeat(3000))] }));
    const isFirstBatch = ({ kind, file, bytes }: PendingOperation): boolean =>
      kind === 'write' && file === SIXTH && bytes > 3000;
    while (!fixture.disk.pending.some(isFirstBatch)) fixture.disk.completeNext();

    // Segment 6 has no durable batch yet, so no deletion is done or begun.
    const pendingBefore = fixture.disk.pending.map(({ kind, file }) => `${kind} ${file}`);
    fixture.store.dropUpTo(logIndex(8));
    expect(segmentNumbers(fixture).slice(0, 6)).toEqual([1, 2, 3, 4, 5, 6]);
    expect(fixture.disk.pending.map(({ kind, file }) => `${kind} ${file}`)).toEqual(pendingBefore);

    fixture.disk.completeAll();
    expect(segmentNumbers(fixture)[0]).toBeGreaterThanOrEqual(4);
  });

  it('accepts a compacted log at startup only if the snapshot covers the deleted entries', () => {
    const fixture = longLog();
    compactUpTo(fixture, 4);
    expect(() => fixture.open(positionOf(3, 1))).toThrow(LogDamagedError);
    expect(() => fixture.open()).toThrow(
      /log-0000000002\.seg at byte 0: the file is missing, though .*newest snapshot reaches entry 0/,
    );
    fixture.open(positionOf(4, 1));
    expect(indexesOf(fixture)).toEqual([5, 6, 7, 8]);
  });

  it('still detects a missing segment in the middle', () => {
    const fixture = longLog();
    compactUpTo(fixture, 2);
    fixture.disk.destroy(THIRD);
    expect(() => fixture.open(positionOf(3, 1))).toThrow(
      /log-0000000003\.seg at byte 0: the file is missing/,
    );
  });

  it('tolerates a deleted segment that reappears after a crash', () => {
    const fixture = longLog();
    const [, second] = fixture.disk.list();
    fixture.store.dropUpTo(logIndex(5));
    fixture.disk.completeAll();
    // After the crash, segment 1 is back, but segment 2 is not.
    fixture.disk.crash((file) => file !== second);
    expect(segmentNumbers(fixture)).toEqual([1, 3, 4, 5]);

    fixture.open(positionOf(5, 1));
    expect(indexesOf(fixture)).toEqual([5, 6, 7, 8]);
    compactUpTo(fixture, 5);
    expect(segmentNumbers(fixture)).toEqual([3, 4, 5]);
  });

  it('tolerates damage in a segment that the snapshot covers', () => {
    const fixture = longLog();
    // Byte 4400 is in the segment's first entry, since records start at byte 4096.
    const byte = fixture.disk.readFile(SECOND)[4400] ?? 0;
    fixture.disk.overwrite(SECOND, 4400, Uint8Array.of(byte ^ 1));
    expect(() => fixture.open()).toThrow(LogDamagedError);
    fixture.open(positionOf(5, 1));
    expect(indexesOf(fixture)).toEqual([5, 6, 7, 8]);
  });

  it('loads one segment more than the snapshot requires, for lagging followers', () => {
    const fixture = longLog();
    // The snapshot requires segment 4, which has entry 8. Segment 3 begins after entry 4.
    fixture.open(positionOf(7, 1));
    expect(fixture.recovered?.base).toEqual(positionOf(4, 1));
  });

  it('recovers a truncation that reaches into a deleted segment', () => {
    const fixture = new LogFixture();
    fixture.open();
    const payload = 'x'.repeat(1500);
    for (let index = 1; index <= 6; index += 1)
      fixture.appendDurably(batchOf({ entries: [entryOf(index, 1, payload)] }));
    // Entries 4 to 6 were never committed, and a new leader's entries replace them.
    fixture.appendDurably(
      batchOf({
        hardState: hardStateOf(2, null),
        truncateFrom: 4,
        entries: [entryOf(4, 2, payload), entryOf(5, 2)],
      }),
    );

    compactUpTo(fixture, 4);
    expect(fixture.disk.list()).not.toContain(SECOND);

    // Entries 4 and 5 of the new leader are left.
    const expected = fixture.states.at(-1)?.entries.slice(3);
    const { base } = fixture.open(positionOf(4, 2));
    expect(base).toEqual(positionOf(3, 1));
    expect(contentsOf(fixture.recovered ?? fixture.open()).entries).toEqual(expected);
  });
});

describe('resetting the log to a snapshot', () => {
  it('continues after the snapshot, and preserves term and vote', () => {
    const fixture = longLog();
    fixture.appendDurably(
      batchOf({ reset: positionOf(20, 3), hardState: hardStateOf(3, 'n2'), entries: [entryOf(21, 3)] }),
    );
    const expected = fixture.states.at(-1);
    expect(contentsOf(fixture.open(positionOf(20, 3)))).toEqual(expected);
    compactUpTo(fixture, 20);
    expect(contentsOf(fixture.open(positionOf(20, 3)))).toEqual(expected);
  });

  it('deletes all earlier segments at once', () => {
    const fixture = longLog();
    fixture.appendDurably(batchOf({ reset: positionOf(3, 3), hardState: hardStateOf(3, 'n2') }));
    expect(segmentNumbers(fixture).at(0)).toBeGreaterThan(3);
    fixture.open(positionOf(3, 3));
    expect(indexesOf(fixture)).toEqual([]);
  });

  it('makes startup throw if that snapshot is missing', () => {
    const fixture = longLog();
    fixture.appendDurably(batchOf({ reset: positionOf(20, 3), hardState: hardStateOf(3, 'n2') }));
    expect(() => fixture.open(positionOf(7, 1))).toThrow(LogDamagedError);
  });

  it.each([
    ['ends before the snapshot', positionOf(9, 2)],
    ['conflicts with the snapshot', positionOf(7, 2)],
  ])('happens at startup if the log %s', (_why, snapshot) => {
    const fixture = longLog();
    // The snapshot is from term 2, so the term rises from 1 to 2, and the vote is cleared.
    expect(fixture.open(snapshot)).toMatchObject({
      base: snapshot,
      entries: [],
      hardState: hardStateOf(2, null),
    });

    // The reset survives a power failure, and the log continues after the snapshot.
    fixture.disk.crash(() => false);
    fixture.open(snapshot);
    fixture.appendDurably(batchOf({ entries: [entryOf(snapshot.index + 1, 2)] }));
    expect(fixture.open(snapshot)).toMatchObject({ base: snapshot, hardState: hardStateOf(2, null) });
    expect(indexesOf(fixture)).toEqual([snapshot.index + 1]);
  });
});

describe('random appends, resets, compactions and kills', () => {
  it('never lose an acknowledged entry that the snapshot does not cover', async () => {
    await assertRecovers(COMPACTIONS, ['kill'], randomRuns(300));
  });

  it('recover a log that starts with a truncation after only the later of two segments was deleted', () => {
    const interruption = 'kill';
    play({
      seed: 2059641513,
      maxPayload: 2_000,
      processRuns: [
        { steps: ['complete', 'append', 'complete', 'complete'], interruption, survivors: 0 },
        { steps: ['append', 'append'], interruption, survivors: 0 },
        { steps: ['append', 'append', 'append', 'complete', 'snapshot'], interruption, survivors: 2 },
        { steps: [], interruption, survivors: 0 },
      ],
    });
  });
});
