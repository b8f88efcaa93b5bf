import { describe, expect, it } from 'vitest';
import { LogDamagedError, LogForeignError, LogSuspectError } from '../../../src/raft/storage/stores.ts';
import { recoverLog } from '../../../src/raft/storage/recover-log.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { batchOf, contentsOf, entryOf, FOLDER_ID, LogFixture, hardStateOf } from './log-fixture.ts';

/*
 * If any single byte of a fully acknowledged log changes, recovery must return exactly the same log or throw.
 * It must never return a shorter or different one. A change in a record is always detected. A change in
 * padding, unused space or one of a segment's two durability marks is harmless.
 *
 * A segment file has its header at byte 0, its marks (which record how far it is durable) at 512 and 1024,
 * and its records from 4096.
 */
const FILES = ['log-0000000001.seg', 'log-0000000002.seg'] as const;

/** Segments of 5120 bytes have room for only 1024 bytes of records, so this log needs two. */
const intactLog = (): LogFixture => {
  const fixture = new LogFixture(5120);
  fixture.open();
  fixture.appendDurably(
    batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(1, 1), entryOf(2, 1)] }),
    batchOf({ entries: [entryOf(3, 1, 'x'.repeat(300))] }),
    batchOf({ hardState: hardStateOf(2, null), truncateFrom: 3, entries: [entryOf(3, 2, 'y'.repeat(301))] }),
    batchOf({ hardState: hardStateOf(3, 'n2') }),
    batchOf({ entries: [entryOf(4, 3)] }),
  );
  return fixture;
};

const copyOf = (fixture: LogFixture): SimDisk => {
  const disk = new SimDisk();
  for (const name of fixture.disk.list()) disk.replaceFile(name, fixture.disk.readFile(name));
  return disk;
};

describe('log recovery after one changed byte', () => {
  const fixture = intactLog();
  const expected = contentsOf(recoverLog({ disk: fixture.disk, folderIds: [FOLDER_ID], snapshot: null }).log);

  /** Flips the bits of `mask` in a copy of the log and recovers it. Fails if another log comes back. */
  const outcomeOf = (name: string, offset: number, mask: number): 'same' | 'refused' => {
    const disk = copyOf(fixture);
    disk.overwrite(name, offset, Uint8Array.of((disk.readFile(name)[offset] ?? 0) ^ mask));
    try {
      expect(
        contentsOf(recoverLog({ disk, folderIds: [FOLDER_ID], snapshot: null }).log),
        `byte ${offset} of ${name}`,
      ).toEqual(expected);
      return 'same';
    } catch (error) {
      const known = [LogDamagedError, LogSuspectError, LogForeignError];
      if (!known.some((kind) => error instanceof kind)) throw error;
      return 'refused';
    }
  };

  it('is tested on a log with four entries in two segments', () => {
    expect(expected.entries).toHaveLength(4);
    expect(FILES.map((name) => fixture.disk.readFile(name)[0])).not.toContain(0);
  });

  it.each(FILES)('returns the same log or throws, for any byte of %s', (name) => {
    const { byteLength } = fixture.disk.readFile(name);
    for (let offset = 0; offset < byteLength; offset += 1) {
      // The space between the marks and the records is only sampled.
      const unused = offset > 1100 && offset < 4096;
      if (!unused || offset % 64 === 0) outcomeOf(name, offset, 1 << (offset % 8));
    }
  });

  it.each(FILES)('throws if the byte is in a record of %s', (name) => {
    const bytes = fixture.disk.readFile(name);
    const undetected: number[] = [];
    let recordBytes = 0;
    for (let offset = 4096; offset < bytes.byteLength; offset += 1) {
      if (bytes[offset] === 0) continue;
      recordBytes += 1;
      if (outcomeOf(name, offset, 0x80) === 'same') undetected.push(offset);
    }
    expect(recordBytes).toBeGreaterThan(100);
    expect(undetected).toEqual([]);
  });

  it.each(FILES)('throws if the byte is in the header of %s', (name) => {
    for (let offset = 0; offset < 512; offset += 1)
      expect(outcomeOf(name, offset, 4), `byte ${offset}`).toBe('refused');
  });

  it('returns the same log if the byte is in a durability mark', () => {
    // Each mark has 64 bytes, so the second one ends at 1088.
    for (let offset = 512; offset < 1088; offset += 1) expect(outcomeOf(FILES[1], offset, 2)).toBe('same');
  });
});

describe('log recovery with a missing last segment', () => {
  const large = (index: number) => batchOf({ entries: [entryOf(index, 1, 'x'.repeat(700))] });

  it('throws, even if the power had failed at any step of starting that segment', () => {
    let cuts = 0;
    for (let completed = 0; ; completed += 1) {
      const fixture = new LogFixture(5120);
      fixture.open();
      fixture.appendDurably(batchOf({ hardState: hardStateOf(1, 'n1') }), large(1));
      // This batch does not fit into the first segment.
      fixture.append(large(2));
      for (let n = 0; n < completed; n += 1) fixture.disk.completeNext();
      if (fixture.disk.pending.length === 0) break;

      fixture.disk.crash(() => true);
      const { entries } = fixture.open();
      fixture.appendDurably(large(entries.length + 1));

      fixture.disk.destroy('log-0000000002.seg');
      for (const name of fixture.disk.list()) if (name > 'log-0000000002.seg') fixture.disk.destroy(name);
      expect(() => fixture.open(), `cut after ${completed} calls`).toThrow(LogDamagedError);
      cuts += 1;
    }
    expect(cuts).toBeGreaterThan(3);
  });
});
