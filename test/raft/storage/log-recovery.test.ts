/*
 * Opening a log after a crash or damage, on a simulated disk. Each segment has two marks that record how far
 * it is durable. An incomplete batch beyond the mark is a torn tail, which is cut off. A log that ends before
 * its mark is suspect, and one that is broken in the middle is damaged.
 *
 * A segment file has its header at byte 0, its marks at 512 and 1024, and its records from 4096.
 */

import { describe, expect, it } from 'vitest';
import { DiskError } from '../../../src/disk/disk.ts';
import {
  LogDamagedError,
  LogForeignError,
  LogFormatError,
  LogSuspectError,
} from '../../../src/raft/storage/stores.ts';
import { newestMark, readHeader } from '../../../src/raft/storage/segments.ts';
import { isOnlyOnDisk, sizeOf, withoutContent } from '../../../src/raft/core/entry.ts';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { recoverLog, tryRecoverLog } from '../../../src/raft/storage/recover-log.ts';
import { segmentOfVersion } from './future-formats.ts';
import {
  batchOf,
  contentsOf,
  entryOf,
  FOLDER_ID,
  LogFixture,
  hardStateOf,
  positionOf,
} from './log-fixture.ts';

const FIRST = 'log-0000000001.seg';
const SECOND = 'log-0000000002.seg';
const THIRD = 'log-0000000003.seg';

const keepAllSectors = (): boolean => true;
const keepNoSectors = (): boolean => false;

/** The offset at which the segment's durable records end, according to its newest mark. */
const endOf = (fixture: LogFixture, name = FIRST): number => {
  const bytes = fixture.disk.readFile(name);
  const found = readHeader(bytes);
  if (found.kind !== 'header') throw new Error(`${name} has no header`);
  return newestMark(bytes, found.header.identity)?.position ?? 4096;
};

const flipBit = (fixture: LogFixture, offset: number, name = FIRST): void => {
  const byte = fixture.disk.readFile(name)[offset] ?? 0;
  fixture.disk.overwrite(name, offset, Uint8Array.of(byte ^ 0x10));
};

/** Opens the log and returns the error, or null. Asserts that a failed open changes no file. */
const openError = (fixture: LogFixture): unknown => {
  const fileContents = (): string[] =>
    fixture.disk
      .list()
      .map((name) => `${name} ${Buffer.from(fixture.disk.readFile(name)).toString('base64')}`);
  const before = fileContents();
  try {
    fixture.open();
  } catch (error) {
    expect(fileContents(), 'nothing was changed').toEqual(before);
    return error;
  }
  return null;
};

/** A log of three batches, and the offset at which each ends. */
const threeBatchLog = (): { fixture: LogFixture; ends: number[] } => {
  const fixture = new LogFixture();
  fixture.open();
  const ends = [1, 2, 3].map((index) => {
    fixture.appendDurably(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(index, 1)] }));
    return endOf(fixture);
  });
  return { fixture, ends };
};

/** A log of several segments, two entries in each. */
const longLog = (entries = 8): LogFixture => {
  const fixture = new LogFixture();
  fixture.open();
  for (let index = 1; index <= entries; index += 1) {
    fixture.appendDurably(
      batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entryOf(index, 1, 'x'.repeat(1500))] }),
    );
  }
  return fixture;
};

describe('recoverLog with keptCommands: of-short-log', () => {
  it('keeps no command payloads of a long log in memory, and recovers the rest unchanged', () => {
    const { disk } = longLog();
    const options = { disk, folderIds: [FOLDER_ID], snapshot: null };
    const all = recoverLog(options);
    const { log, current, older, end } = recoverLog({ ...options, keptCommands: 'of-short-log' });
    expect(log).toEqual({ ...all.log, entries: all.log.entries.map(withoutContent) });
    expect({ current, older, end }).toEqual({ current: all.current, older: all.older, end: all.end });
  });

  it('keeps the memberships of a long log intact, although its segments are read into one buffer', () => {
    const fixture = new LogFixture();
    fixture.open();
    const proposal = { kind: 'members', clusterTimeMs: 0, payload: Buffer.from('the members') } as const;
    const members = sealEntry(term(1), logIndex(4), proposal);
    for (let index = 1; index <= 12; index += 1) {
      const entry = index === members.index ? members : entryOf(index, 1, 'x'.repeat(1500));
      fixture.appendDurably(batchOf({ hardState: hardStateOf(1, 'n1'), entries: [entry] }));
    }
    const options = { disk: fixture.disk, folderIds: [FOLDER_ID], snapshot: null };
    const { entries } = recoverLog({ ...options, keptCommands: 'of-short-log' }).log;
    const kept = entries.filter((entry) => !isOnlyOnDisk(entry));
    expect(kept.map(({ payload }) => Buffer.from(payload).toString())).toEqual(['the members']);
  });

  it('keeps the payloads of a short log’s last segments, and only the sizes of the others', () => {
    const { disk } = longLog(4);
    const options = { disk, folderIds: [FOLDER_ID], snapshot: null };
    const all = recoverLog(options).log.entries;
    const { entries } = recoverLog({ ...options, keptCommands: 'of-short-log' }).log;
    const kept = entries.filter((entry) => !isOnlyOnDisk(entry));
    expect(entries.map(sizeOf)).toEqual(all.map(sizeOf));
    expect(kept).toEqual(all.slice(-kept.length));
    expect(kept.length).toBeGreaterThan(0);
    expect(kept.length).toBeLessThan(all.length);
  });
});

describe('a torn tail', () => {
  /**
   * Kills the process while it writes a fourth batch, entries 4 to 6, which spans byte 5000. `keep` selects
   * the sectors that survive, and `end` is where the third batch ends.
   */
  const logWithTornBatch = (keep: (offset: number) => boolean): { fixture: LogFixture; end: number } => {
    const { fixture, ends } = threeBatchLog();
    fixture.append(batchOf({ entries: [4, 5, 6].map((index) => entryOf(index, 1, 'y'.repeat(600))) }));
    fixture.disk.kill((_file, offset) => keep(offset));
    return { fixture, end: ends[2] ?? 0 };
  };

  it('is cut off and reported when the end of the batch is missing', () => {
    const { fixture, end } = logWithTornBatch((offset) => offset < 5000);
    const recovered = fixture.open();
    expect(recovered.entries).toHaveLength(3);
    expect(recovered.tornTail).toMatchObject({ file: `/sim/${FIRST}`, offset: end });
    expect(recovered.tornTail?.bytes).toBeGreaterThan(500);
  });

  it('is cut off when the start of the batch is missing but its end survived', () => {
    const { fixture, end } = logWithTornBatch((offset) => offset > 5000);
    expect(fixture.open().tornTail).toMatchObject({ offset: end });
  });

  it('is cut off when a power failure keeps only part of an unacknowledged batch', () => {
    const { fixture, ends } = threeBatchLog();
    fixture.append(batchOf({ entries: [entryOf(4, 1, 'y'.repeat(3000))] }));
    while (fixture.disk.pending[0]?.kind === 'write') fixture.disk.completeNext();

    // The header and the marks survive, and so does the end of the batch, but not its start.
    fixture.disk.crash((_file, offset) => offset < 4096 || offset > 6000);
    const recovered = fixture.open();
    expect(recovered.entries).toHaveLength(3);
    expect(recovered.tornTail).toMatchObject({ offset: ends[2] });
  });

  it('is reported only at the first start', () => {
    const { fixture } = logWithTornBatch((offset) => offset < 5000);
    fixture.open();
    expect(fixture.open().tornTail).toBeNull();
    fixture.appendDurably(batchOf({ entries: [entryOf(4, 1)] }));
    expect(fixture.open().tornTail).toBeNull();
  });

  it('is overwritten by the next batch, and its leftover bytes are never read as records', () => {
    const { fixture } = logWithTornBatch((offset) => offset > 5000);
    fixture.open();
    const recordThatLooksLikeTheNext = entryOf(4, 1, 'y'.repeat(600));
    fixture.appendDurably(batchOf({ entries: [recordThatLooksLikeTheNext] }));
    const expected = fixture.states.at(-1);
    expect(contentsOf(fixture.open())).toEqual(expected);
  });

  it('is never combined with the leftovers of an earlier torn tail', () => {
    const { fixture, ends } = threeBatchLog();
    const [, , end = 0] = ends;
    // A sector boundary. The payload is sized so that entry 4 ends there. The first kill keeps only entry 5,
    // and the second only entry 4.
    const boundary = 6144;
    const payload = 'y'.repeat(boundary - end - 74);
    fixture.append(batchOf({ entries: [entryOf(4, 1, payload), entryOf(5, 1)] }));
    fixture.disk.kill((_file, offset) => offset >= boundary);
    fixture.open();
    fixture.append(batchOf({ entries: [entryOf(4, 1, payload.toUpperCase()), entryOf(5, 1)] }));
    fixture.disk.kill((_file, offset) => offset < boundary);

    expect(fixture.open().entries).toHaveLength(3);
  });

  it('is not reported for a complete batch whose mark was not yet written', () => {
    const { fixture } = logWithTornBatch(keepAllSectors);
    const recovered = fixture.open();
    expect(recovered.tornTail).toBeNull();
    expect(recovered.entries).toHaveLength(6);
  });

  it('is not reported for an intact log', () => {
    expect(threeBatchLog().fixture.open().tornTail).toBeNull();
  });

  it('is cut off after each of ten kills in a row', () => {
    const { fixture } = threeBatchLog();
    for (let i = 0; i < 10; i += 1) {
      fixture.append(
        batchOf({ entries: [4, 5, 6].map((index) => entryOf(index, 1, 'z'.repeat(300 + 37 * i))) }),
      );
      // Every third sector of 512 bytes is lost.
      fixture.disk.kill((_file, offset) => (offset >> 9) % 3 !== i % 3);
      expect(fixture.open().entries).toHaveLength(3);
    }
  });
});

describe('a damaged log', () => {
  it('is reported with file and offset when a batch before the last is corrupt', () => {
    const { fixture, ends } = threeBatchLog();
    // The flipped bit is in the second batch, so the damage is reported where the first one ends.
    flipBit(fixture, (ends[1] ?? 0) - 10);
    const error = openError(fixture);
    expect(error).toBeInstanceOf(LogDamagedError);
    expect(error).toMatchObject({ code: 'LOG_DAMAGED', file: `/sim/${FIRST}`, offset: ends[0] });
    expect(String(error)).toMatch(
      /log-0000000001\.seg at byte \d+: .*checksum.* later batch 3 .*Nothing was changed/,
    );
  });

  it('is reported when an earlier segment has lost its end', () => {
    const fixture = longLog();
    const end = endOf(fixture);
    flipBit(fixture, end - 10);
    expect(openError(fixture)).toMatchObject({ code: 'LOG_DAMAGED', file: `/sim/${FIRST}` });

    // A zeroed end is reported too, with the next segment as the evidence.
    fixture.disk.overwrite(FIRST, end - 2000, new Uint8Array(2000));
    expect(String(openError(fixture))).toMatch(/though the next segment was started after batch/);
  });

  it.each([FIRST, SECOND])('is reported when the earlier segment %s is missing', (name) => {
    const fixture = longLog();
    fixture.disk.destroy(name);
    expect(openError(fixture)).toMatchObject({ code: 'LOG_DAMAGED', file: `/sim/${name}`, offset: 0 });
  });

  it('is reported when the last segment is missing', () => {
    const fixture = longLog();
    // A segment that is only reserved has no header, so it starts with a zero.
    const used = fixture.disk.list().filter((name) => fixture.disk.readFile(name)[0] !== 0);
    for (const name of fixture.disk.list()) {
      if (name >= (used.at(-1) ?? '')) fixture.disk.destroy(name);
    }
    expect(openError(fixture)).toMatchObject({ code: 'LOG_DAMAGED', file: `/sim/${used.at(-1)}` });
  });

  it('is reported when the last used segment is missing, and only the reserved one follows it', () => {
    const fixture = longLog();
    fixture.disk.destroy('log-0000000004.seg');
    expect(openError(fixture)).toMatchObject({ code: 'LOG_DAMAGED', file: '/sim/log-0000000004.seg' });
  });

  it('keeps the entries before a missing segment, for a repair', () => {
    const { disk } = longLog();
    disk.destroy(THIRD);
    expect(tryRecoverLog({ disk, folderIds: [FOLDER_ID], snapshot: null })).toMatchObject({
      problem: { file: `/sim/${THIRD}` },
      entries: [{ index: 1 }, { index: 2 }, { index: 3 }, { index: 4 }],
    });
  });

  it('keeps the entries before a damaged one, although a segment that the snapshot covers is damaged too', () => {
    const fixture = longLog();
    flipBit(fixture, 4_400, SECOND);
    flipBit(fixture, 4_400, 'log-0000000004.seg');
    expect(
      tryRecoverLog({ disk: fixture.disk, folderIds: [FOLDER_ID], snapshot: positionOf(5, 1) }),
    ).toMatchObject({
      kind: 'broken',
      entries: [{ index: 5 }, { index: 6 }],
    });
  });

  it('is not reported for a read error, because a repair would cut off intact entries', () => {
    const { disk } = longLog();
    const error = new DiskError('io', THIRD, 'the cable is loose');
    const readRange = disk.readRange.bind(disk);
    // The header is read first, and the records after it.
    disk.readRange = (name, offset, into) => {
      if (name === THIRD && into.length > 512) throw error;
      return readRange(name, offset, into);
    };
    disk.readFile = (name) => disk.readRange(name, 0, new Uint8Array(8_192));

    expect(() => tryRecoverLog({ disk, folderIds: [FOLDER_ID], snapshot: null })).toThrow(error);
  });

  it('is reported when the last segment was zeroed', () => {
    const fixture = longLog();
    const [spare = '', last = ''] = fixture.disk.list().toReversed();
    fixture.disk.destroy(spare);
    fixture.disk.replaceFile(last, new Uint8Array(8192));
    expect(String(openError(fixture))).toMatch(/says that the log continues here/);
  });

  it('is reported when a segment has records but no header', () => {
    const { fixture } = threeBatchLog();
    fixture.disk.overwrite(FIRST, 0, new Uint8Array(512));
    expect(openError(fixture)).toMatchObject({ code: 'LOG_DAMAGED', file: `/sim/${FIRST}`, offset: 0 });
  });

  it('is reported when a segment is shorter than its header', () => {
    const { fixture } = threeBatchLog();
    fixture.disk.replaceFile(FIRST, new Uint8Array(100));
    expect(String(openError(fixture))).toMatch(/was cut to 100 bytes/);
  });

  it('is reported when a segment’s file name does not match its header', () => {
    const fixture = longLog();
    fixture.disk.replaceFile(SECOND, fixture.disk.readFile(THIRD));
    expect(String(openError(fixture))).toMatch(/was created as log-0000000003\.seg/);
  });

  it('is reported when both marks of a segment are zeroed', () => {
    const { fixture } = threeBatchLog();
    fixture.disk.overwrite(FIRST, 512, new Uint8Array(1024));
    expect(String(openError(fixture))).toMatch(/the mark of batch 1 cannot be read any more/);
  });
});

describe('a suspect log', () => {
  it('is reported when the last acknowledged batch is missing', () => {
    const { fixture, ends } = threeBatchLog();
    const [, end = 0, marked = 0] = ends;
    fixture.disk.overwrite(FIRST, end, new Uint8Array(marked - end));
    const error = openError(fixture);
    expect(error).toBeInstanceOf(LogSuspectError);
    expect(error).toMatchObject({ code: 'LOG_SUSPECT', file: `/sim/${FIRST}`, offset: end });
    expect(error).toMatchObject({ mark: { position: marked, index: 3, term: 1, batch: 3 } });
  });

  it('is reported when the file was truncated within the last batch', () => {
    const { fixture, ends } = threeBatchLog();
    fixture.disk.replaceFile(FIRST, fixture.disk.readFile(FIRST).subarray(0, (ends[2] ?? 0) - 20));
    expect(openError(fixture)).toMatchObject({ code: 'LOG_SUSPECT', offset: ends[1] });
  });

  it('is reported when only a vote is lost', () => {
    const { fixture, ends } = threeBatchLog();
    fixture.appendDurably(batchOf({ hardState: hardStateOf(2, 'n2') }));
    fixture.disk.overwrite(FIRST, ends[2] ?? 0, new Uint8Array(200));
    expect(openError(fixture)).toBeInstanceOf(LogSuspectError);
  });

  it('is reported when an unmarked batch is lost after a restart had recovered it', () => {
    const { fixture, ends } = threeBatchLog();
    fixture.append(batchOf({ entries: [entryOf(4, 1)] }));
    fixture.disk.kill(keepAllSectors);
    expect(fixture.open().entries).toHaveLength(4);

    fixture.disk.overwrite(FIRST, ends[2] ?? 0, new Uint8Array(200));
    expect(openError(fixture)).toBeInstanceOf(LogSuspectError);
  });
});

describe('an incompatible log', () => {
  it('is refused if its format version is unknown, naming both versions', () => {
    const { fixture } = threeBatchLog();
    fixture.disk.overwrite(FIRST, 0, segmentOfVersion(fixture.disk.readFile(FIRST).subarray(0, 512), 7));
    const error = openError(fixture);
    expect(error).toBeInstanceOf(LogFormatError);
    expect(String(error)).toMatch(/has format version 7; this program reads version 2/);
  });

  it('is refused if a segment belongs to another folder, naming both folder IDs', () => {
    const { fixture } = threeBatchLog();
    const other = 'f'.repeat(32);
    expect(() => recoverLog({ disk: fixture.disk, folderIds: [other], snapshot: null })).toThrow(
      LogForeignError,
    );
    expect(() => recoverLog({ disk: fixture.disk, folderIds: [other], snapshot: null })).toThrow(
      `identity ${FOLDER_ID}; this one has ${other}`,
    );
  });
});

describe('the last segment', () => {
  it('may be reserved but unused', () => {
    const fixture = longLog();
    const spare = fixture.disk.list().filter((name) => fixture.disk.readFile(name)[0] === 0);
    expect(spare).toHaveLength(1);
    expect(fixture.open().entries).toHaveLength(8);
  });

  it.each([1, 2, 3, 4, 5])('is recovered if the power fails after %s steps of starting it', (steps) => {
    const fixture = new LogFixture();
    fixture.open();
    fixture.appendDurably(batchOf({ entries: [entryOf(1, 1, 'x'.repeat(3000))] }));
    fixture.append(batchOf({ entries: [entryOf(2, 1, 'x'.repeat(3000))] }));
    for (let i = 0; i < steps; i += 1) fixture.disk.completeNext();
    fixture.disk.crash(keepNoSectors);
    expect(fixture.open().entries).toHaveLength(1);
    fixture.appendDurably(batchOf({ entries: [entryOf(2, 1, 'x'.repeat(3000))] }));
    expect(fixture.open().entries).toHaveLength(2);
  });
});

describe('the term and vote, if a crash left the newest segment without a durable batch', () => {
  const snapshot = positionOf(8, 1);
  const recover = ({ disk }: LogFixture) => recoverLog({ disk, folderIds: [FOLDER_ID], snapshot });

  /** Eight entries that the snapshot covers, and a fifth segment whose first batch is being written. */
  function logThatBeginsSegment(): LogFixture {
    const fixture = longLog();
    fixture.append(batchOf({ entries: [entryOf(9, 1, 'x'.repeat(3_000))] }));
    while (!fixture.disk.pending.some(({ kind, bytes }) => kind === 'write' && bytes > 3_000))
      fixture.disk.completeNext();
    return fixture;
  }

  it('come from the segment before it, and no segment is deleted at the start', () => {
    const fixture = logThatBeginsSegment();
    fixture.disk.crash(keepNoSectors);
    expect(recover(fixture)).toMatchObject({ log: { hardState: hardStateOf(1, 'n1') }, covered: [] });

    // An unmarked first batch may be only in the system's cache.
    const unmarked = logThatBeginsSegment();
    unmarked.disk.kill(keepAllSectors);
    expect(recover(unmarked)).toMatchObject({ end: { index: 9 }, covered: [] });

    // A segment with a marked batch has the term and vote too.
    expect(recover(longLog(9)).covered).toEqual([FIRST, SECOND, THIRD]);
  });

  it('come from further back if two crashes left two such segments', () => {
    const fixture = logThatBeginsSegment();
    fixture.disk.crash(keepNoSectors);
    fixture.open(snapshot);
    fixture.append(batchOf({ entries: [entryOf(9, 1, 'x'.repeat(9_000))] }));
    while (!fixture.disk.pending.some(({ kind, bytes }) => kind === 'write' && bytes > 9_000))
      fixture.disk.completeNext();

    fixture.disk.crash(keepNoSectors);
    expect(recover(fixture).log.hardState).toEqual(hardStateOf(1, 'n1'));
  });

  it('are not reset if the segment before it is damaged', () => {
    const fixture = logThatBeginsSegment();
    fixture.disk.crash(keepNoSectors);
    flipBit(fixture, 4_400, 'log-0000000004.seg');
    expect(() => recover(fixture)).toThrow(LogDamagedError);
  });

  it('are not reset if all earlier segments are missing', () => {
    const fixture = logThatBeginsSegment();
    fixture.disk.crash(keepNoSectors);
    for (const name of fixture.disk.list().slice(0, 4)) fixture.disk.destroy(name);
    expect(() => recover(fixture)).toThrow(LogDamagedError);
  });
});
