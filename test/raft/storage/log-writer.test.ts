/*
 * The log is a series of segment files, each reserved (preallocated) before use. A mark in each segment
 * records how far it is durable. Operations on the simulated disk stay pending until a test completes them.
 *
 * `roomBytes` is how many bytes of commands the log can accept, and the alarm 'room-again' ends the alarm
 * 'no-space'.
 */

import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { RaftInvariantError } from '../../../src/raft/core/errors.ts';
import { NO_TERM } from '../../../src/raft/core/ids.ts';
import { startLog } from '../../../src/raft/storage/log-writer.ts';
import { recoverLog } from '../../../src/raft/storage/recover-log.ts';
import { newestMark, readHeader } from '../../../src/raft/storage/segments.ts';
import {
  batchOf,
  contentsOf,
  entryOf,
  FOLDER_ID,
  LogFixture,
  EMPTY_LOG,
  hardStateOf,
} from './log-fixture.ts';

const pendingOperations = (fixture: LogFixture): string[] =>
  fixture.disk.pending.map(({ kind, file }) => `${kind} ${file}`);
const SEGMENT = 'log-0000000001.seg';

/** A log with one durable entry in its first segment. */
const logWithOneEntry = (segmentBytes?: number): LogFixture => {
  const fixture = new LogFixture(segmentBytes);
  fixture.open();
  fixture.appendDurably(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(1, 1)] }));
  return fixture;
};

const identityOf = (fixture: LogFixture): Uint8Array => {
  const found = readHeader(fixture.disk.readFile(SEGMENT));
  if (found.kind !== 'header') throw new Error('the segment has no header');
  return found.header.identity;
};

/** Cuts the power, reopens the log, and asserts that it contains everything that was appended. */
const expectSurvivesCrash = (fixture: LogFixture): ReturnType<typeof contentsOf> => {
  const expected = fixture.states.at(-1);
  fixture.disk.crash(() => false);
  const found = contentsOf(fixture.open());
  expect(found).toEqual(expected);
  return found;
};

describe('DiskLogStore', () => {
  it('starts empty in an empty folder, and reserves its first segment in the background', () => {
    const fixture = new LogFixture();
    expect(contentsOf(fixture.open())).toEqual(EMPTY_LOG);
    expect(pendingOperations(fixture)).toEqual([`reserve ${SEGMENT}`]);
  });

  it('restores entries, term, vote and truncations after a power failure', () => {
    const fixture = logWithOneEntry();
    fixture.appendDurably(
      batchOf({ entries: [entryOf(2, 1), entryOf(3, 1)] }),
      batchOf({
        hardState: hardStateOf(2, null),
        truncateFrom: 3,
        entries: [entryOf(3, 2, 'other'), entryOf(4, 2)],
      }),
      batchOf({ hardState: hardStateOf(3, 'n3') }),
    );
    const found = expectSurvivesCrash(fixture);
    expect(found.hardState).toEqual(hardStateOf(3, 'n3'));
    expect(found.entries).toHaveLength(4);
  });

  it('restores an entry byte for byte', () => {
    const fixture = logWithOneEntry();
    const entry = entryOf(2, 1, 'a payload');
    fixture.appendDurably(batchOf({ entries: [entry] }));
    expect(fixture.open().entries[1]).toEqual(entry);
  });

  it('acknowledges a batch only after writing and syncing it', () => {
    const fixture = logWithOneEntry();
    fixture.append(batchOf({ entries: [entryOf(2, 1)] }));
    for (const kind of ['write', 'sync']) {
      expect(pendingOperations(fixture)).toEqual([`${kind} ${SEGMENT}`]);
      expect(fixture.acknowledged).toBe(1);
      fixture.disk.completeNext();
    }
    expect(fixture.acknowledged).toBe(2);
    expect(pendingOperations(fixture)).toEqual([]);
  });

  it('writes the durability mark on markEnd() or with the next batch, without an extra sync', () => {
    const fixture = logWithOneEntry();
    fixture.store.markEnd();
    expect(pendingOperations(fixture), 'the mark is up to date').toEqual([]);

    // `markEnd` writes the mark of entry 2.
    fixture.append(batchOf({ entries: [entryOf(2, 1)] }));
    fixture.disk.completeAll();
    fixture.store.markEnd();
    expect(pendingOperations(fixture)).toEqual([`write ${SEGMENT}`]);
    fixture.disk.completeAll();
    expect(newestMark(fixture.disk.readFile(SEGMENT), identityOf(fixture))).toMatchObject({ index: 2 });

    // Without `markEnd`, the mark of entry 3 is written together with entry 4.
    fixture.append(batchOf({ entries: [entryOf(3, 1)] }));
    fixture.disk.completeAll();
    fixture.append(batchOf({ entries: [entryOf(4, 1)] }));
    fixture.disk.completeAll();
    expect(newestMark(fixture.disk.readFile(SEGMENT), identityOf(fixture))).toMatchObject({ index: 3 });
    expectSurvivesCrash(fixture);
  });

  it('groups the batches that arrive during a sync into one further sync', () => {
    const fixture = logWithOneEntry(32_768);
    for (let index = 2; index <= 30; index += 1) fixture.append(batchOf({ entries: [entryOf(index, 1)] }));

    const completed: string[] = [];
    while (fixture.disk.pending.length > 0) {
      completed.push(fixture.disk.pending[0]?.kind ?? '');
      fixture.disk.completeNext();
      // Only a sync raises the count: from the set-up's batch to entry 2, and then to all 30.
      expect([1, 2, 30]).toContain(fixture.acknowledged);
    }
    // The first batch, and then the other 28 together with the durability mark.
    expect(completed).toEqual(['write', 'sync', 'write', 'write', 'sync']);
    expectSurvivesCrash(fixture);
  });

  it('acknowledges an empty batch after the batches before it', () => {
    const fixture = logWithOneEntry();
    fixture.append(batchOf({ entries: [entryOf(2, 1)] }));
    fixture.append(batchOf({}));
    expect(fixture.acknowledged).toBe(1);
    fixture.disk.completeAll();
    expect(fixture.acknowledged).toBe(3);
    expectSurvivesCrash(fixture);
  });

  it('continues in a new segment when one is full, carrying over term and vote', () => {
    const fixture = logWithOneEntry();
    for (let index = 2; index <= 40; index += 1) {
      fixture.appendDurably(batchOf({ entries: [entryOf(index, 1, 'x'.repeat(500))] }));
    }
    expect(fixture.disk.list().length).toBeGreaterThan(4);
    const found = expectSurvivesCrash(fixture);
    expect(found.hardState).toEqual(hardStateOf(1, 'n1'));
    expect(found.entries).toHaveLength(40);
  });

  it('reserves the next segment as soon as the current one’s header is durable', () => {
    const fixture = new LogFixture();
    fixture.open();
    fixture.disk.completeAll();
    fixture.append(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(1, 1)] }));
    for (const kind of ['write', 'sync']) {
      expect(pendingOperations(fixture), 'not before its header is durable').toEqual([`${kind} ${SEGMENT}`]);
      fixture.disk.completeNext();
    }
    expect(pendingOperations(fixture)).toEqual(['reserve log-0000000002.seg', `write ${SEGMENT}`]);
  });

  it('stores a batch that is larger than a segment', () => {
    const fixture = logWithOneEntry();
    fixture.appendDurably(
      batchOf({ entries: [entryOf(2, 1, 'x'.repeat(100_000))] }),
      batchOf({ entries: [entryOf(3, 1)] }),
    );
    expect(fixture.acknowledged).toBe(3);
    expectSurvivesCrash(fixture);
  });

  it('writes no queued batches beyond a segment’s reserved size', () => {
    // Entry 3 begins a segment, and entry 4 is queued behind it. The sizes range from fitting to not.
    for (let bytes = 600; bytes < 1_100; bytes += 8) {
      const fixture = logWithOneEntry();
      fixture.appendDurably(batchOf({ entries: [entryOf(2, 1, 'x'.repeat(3_000))] }));
      fixture.append(batchOf({ entries: [entryOf(3, 1, 'x'.repeat(3_000))] }));
      fixture.appendDurably(batchOf({ entries: [entryOf(4, 1, 'x'.repeat(bytes))] }));

      expect(new Set(fixture.disk.list().map((name) => fixture.disk.readFile(name).length))).toEqual(
        new Set([8_192]),
      );
    }
  });

  it('keeps writing to the same segment if endSegment() finds no other reserved', () => {
    const fixture = new LogFixture();
    fixture.open();
    fixture.append(batchOf({ hardState: hardStateOf(1, 'n1') }));
    while (fixture.disk.pending.every(({ file }) => file === SEGMENT)) fixture.disk.completeNext();

    // The second segment's reservation stays pending.
    const ended: number[] = [];
    const nextWrite = () => fixture.disk.pending.findIndex(({ file }) => file === SEGMENT);
    fixture.store.endSegment!((index) => ended.push(index));
    fixture.append(batchOf({ hardState: hardStateOf(2, 'n2') }));
    while (nextWrite() !== -1) fixture.disk.complete(nextWrite());

    expect([fixture.acknowledged, ended]).toEqual([2, []]);
  });

  it('continues in the same segment after a restart', () => {
    const fixture = logWithOneEntry();
    expectSurvivesCrash(fixture);
    fixture.appendDurably(batchOf({ entries: [entryOf(2, 1)] }));
    expect(fixture.disk.list()).toEqual([SEGMENT, 'log-0000000002.seg']);
    expectSurvivesCrash(fixture);
  });

  it('uses the segment that was reserved before a restart', () => {
    const fixture = logWithOneEntry();
    fixture.appendDurably(batchOf({ entries: [entryOf(2, 1, 'x'.repeat(2000))] }));
    expect(fixture.disk.list()).toEqual([SEGMENT, 'log-0000000002.seg']);
    expectSurvivesCrash(fixture);

    // Entry 3 needs the second segment, and the full disk could not reserve a new one.
    fixture.disk.freeBytes = 0;
    fixture.appendDurably(batchOf({ entries: [entryOf(3, 1, 'x'.repeat(2000))] }));
    expect(fixture.acknowledged).toBe(1);
    expectSurvivesCrash(fixture);
  });

  it('throws on an entry or truncation beyond the end of the log', () => {
    const fixture = logWithOneEntry();
    expect(() => fixture.store.append(batchOf({ entries: [entryOf(3, 1)] }), () => undefined)).toThrow(
      RaftInvariantError,
    );
    expect(() => fixture.store.append(batchOf({ truncateFrom: 5 }), () => undefined)).toThrow(
      RaftInvariantError,
    );
  });
});

describe('DiskLogStore when the disk runs out of space', () => {
  it('raises one alarm, queues batches, and resumes when space is freed', () => {
    const fixture = logWithOneEntry();
    fixture.disk.freeBytes = 0;
    for (let index = 2; index <= 7; index += 1) {
      fixture.append(batchOf({ entries: [entryOf(index, 1, 'x'.repeat(1500))] }));
      fixture.disk.completeAll();
    }
    // The set-up's batch, and entries 2 to 5: two in the current segment, and two in the reserved one.
    expect(fixture.acknowledged).toBe(5);
    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect(fixture.alarms).toEqual(['no-space']);
    expect(fixture.failures).toEqual([]);

    fixture.disk.freeBytes = 1_000_000;
    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect(fixture.alarms).toEqual(['no-space', 'room-again']);
    expect(fixture.acknowledged).toBe(7);
    expectSurvivesCrash(fixture);
  });

  it('queues the first batch of an empty folder until space is freed', () => {
    const fixture = new LogFixture();
    fixture.disk.freeBytes = 0;
    fixture.open();
    fixture.append(batchOf({ hardState: hardStateOf(1, 'n1') }));
    fixture.disk.completeAll();
    expect([fixture.alarms, fixture.acknowledged]).toEqual([['no-space'], 0]);

    fixture.disk.freeBytes = 1_000_000;
    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect([fixture.alarms, fixture.acknowledged]).toEqual([['no-space', 'room-again'], 1]);
  });

  it('ignores retryReserve() while no space is lacking', () => {
    const fixture = logWithOneEntry();
    fixture.store.retryReserve();
    expect(fixture.disk.pending).toEqual([]);
  });
});

describe('DiskLogStore when the disk fails', () => {
  it('makes the zeros of a repair durable, even if their sync had failed', () => {
    const { disk } = logWithOneEntry();
    disk.overwrite(SEGMENT, 6_000, Uint8Array.of(1));
    disk.failNext('sync');
    disk.writeInOrder(SEGMENT, [{ offset: 6_000, chunks: [Uint8Array.of(0)] }], () => undefined);
    disk.completeAll();

    const found = recoverLog({ disk, folderIds: [FOLDER_ID], snapshot: null });
    const ignore = () => undefined;
    const options = {
      disk,
      folderId: FOLDER_ID,
      pastFolderIds: [],
      snapshot: null,
      segmentBytes: 8_192,
      randomBytes,
      onAlarm: ignore,
      onFailure: ignore,
    };
    startLog(options, found, { isInDoubt: true, termAbove: NO_TERM, done: ignore });

    disk.crash(() => false);
    expect(disk.readFile(SEGMENT)[6_000]).toBe(0);
  });

  it('treats a reservation that is not permitted as fatal', () => {
    const fixture = new LogFixture();
    fixture.disk.failNext('reserve', 'not-allowed');
    fixture.open();
    fixture.disk.completeAll();
    expect([fixture.failures, fixture.alarms]).toEqual([['not-allowed'], []]);
  });
});

describe('DiskLogStore on a full copy-on-write file system', () => {
  it('retries a batch at the same offset when space is freed', () => {
    const fixture = logWithOneEntry();
    fixture.disk.copiesOnWrite = true;
    fixture.disk.freeBytes = 0;
    fixture.append(batchOf({ entries: [entryOf(2, 1)] }));
    fixture.append(batchOf({ entries: [entryOf(3, 1)] }));
    fixture.disk.completeAll();
    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect([fixture.failures, fixture.alarms, fixture.acknowledged]).toEqual([[], ['no-space'], 1]);
    expect([fixture.store.lacks, fixture.store.roomBytes, fixture.store.reserveBytes]).toEqual([
      'space',
      0,
      0,
    ]);

    fixture.disk.freeBytes = 1_000_000;
    fixture.store.retryReserve();
    // If this second call started another retry, that would overwrite the next batch.
    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect([fixture.failures, fixture.alarms, fixture.acknowledged]).toEqual([
      [],
      ['no-space', 'room-again'],
      3,
    ]);
    expect(fixture.store.roomBytes).toBeGreaterThan(0);

    fixture.disk.crash(() => false);
    expect(fixture.open().entries).toHaveLength(3);
  });

  it('raises the alarm when writing the durability mark fails', () => {
    const fixture = logWithOneEntry();
    fixture.append(batchOf({ entries: [entryOf(2, 1)] }));
    fixture.disk.completeAll();
    fixture.disk.copiesOnWrite = true;
    fixture.disk.freeBytes = 0;
    fixture.store.markEnd();
    fixture.disk.completeAll();
    expect([fixture.alarms, fixture.store.roomBytes]).toEqual([['no-space'], 0]);

    fixture.disk.freeBytes = 1_000_000;
    fixture.append(batchOf({ entries: [entryOf(3, 1)] }));
    fixture.disk.completeAll();
    expect([fixture.failures, fixture.alarms, fixture.acknowledged]).toEqual([
      [],
      ['no-space', 'room-again'],
      3,
    ]);
  });

  it('accepts commands again when space is freed, although only the mark was waiting', () => {
    const fixture = logWithOneEntry();
    fixture.append(batchOf({ entries: [entryOf(2, 1)] }));
    fixture.disk.completeAll();
    fixture.disk.failNext('write', 'no-space');
    fixture.store.markEnd();
    fixture.disk.completeAll();

    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect(fixture.alarms).toEqual(['no-space', 'room-again']);
    expect(fixture.store.roomBytes).toBeGreaterThan(0);
  });

  it('opens without free space, unless an unmarked batch must be written again', () => {
    const fixture = logWithOneEntry();
    fixture.appendDurably(batchOf({ entries: [entryOf(2, 1)] }));
    fixture.disk.copiesOnWrite = true;
    fixture.disk.freeBytes = 0;
    fixture.disk.kill(() => true);
    expect(fixture.open().entries).toHaveLength(2);

    // Entry 3 is synced but not marked, so the next start writes it again, which needs space.
    fixture.disk.freeBytes = 1_000_000;
    fixture.append(batchOf({ entries: [entryOf(3, 1)] }));
    fixture.disk.completeAll();
    fixture.disk.kill(() => true);
    fixture.disk.freeBytes = 0;
    expect(() => fixture.open()).toThrow(/no room/);

    fixture.disk.freeBytes = 1_000_000;
    expect(fixture.open().entries).toHaveLength(3);
  });
});
