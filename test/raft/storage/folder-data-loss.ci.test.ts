/*
 * A data folder that may have lost acknowledged data reports this in `doubt` when it is opened. It gets a new
 * folder ID, so that Raft treats it as a new server. Unusable files are set aside (renamed), never deleted.
 *
 * `noteForgotten` records in identity.json that peers have proved a loss. `memberFolder()` has 8 entries of
 * term 1. `cutLastBatch` zeroes the end of entry 8, and `flipBitMidLog` corrupts the second segment, which
 * has entries 3 and 4.
 */

import { describe, expect, it } from 'vitest';
import { DiskError } from '../../../src/disk/disk.ts';
import { isOnlyOnDisk } from '../../../src/raft/core/entry.ts';
import { LogFormatError } from '../../../src/raft/storage/stores.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import { lastEntryPosition, readFolder } from '../../../src/raft/storage/open-folder.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { expectNothingDeleted, FolderFixture, lastRecoveredIndex, memberFolder } from './folder-fixture.ts';
import {
  openAsOtherNode,
  cutLastBatch,
  endOf as endOfRecords,
  FIRST_SEGMENT,
  flipBitMidLog,
  LAST_SEGMENT,
  deleteLog,
  SECOND_SEGMENT,
  type Damage,
} from './folder-damage.ts';
import { segmentOfVersion } from './future-formats.ts';
import { batchOf, entryOf, hardStateOf } from './log-fixture.ts';

/**
 * Each kind of `doubt`, and damage that causes it: the log ends too early, is corrupt in the middle, is
 * missing, or belongs to another node.
 */
const DAMAGES: readonly (readonly [string, Damage])[] = [
  ['suspect', cutLastBatch],
  ['damaged', flipBitMidLog],
  ['lost', deleteLog],
  ['foreign', openAsOtherNode],
];

describe('a data folder that has lost acknowledged data', () => {
  it.each(DAMAGES)('reports %s once, gets a new folder ID and accepts new writes', (kind, damage) => {
    const fixture = memberFolder();
    const { folderId } = fixture.folder;
    damage(fixture);
    const before = fixture.fileContents();

    const opened = fixture.open();
    expect(opened.doubt).toMatchObject({ kind });
    expect(opened.folderId).not.toBe(folderId);
    expectNothingDeleted(before, fixture);

    fixture.disk.completeAll();
    const again = fixture.open();
    expect(again.doubt, 'reported only once').toBeNull();
    expect(again.folderId).toBe(opened.folderId);
    expect(again.recovered.entries).toEqual(opened.recovered.entries);

    const next = lastRecoveredIndex(again) + 1;
    fixture.append(batchOf({ hardState: hardStateOf(2, null, 'voting'), entries: [entryOf(next, 2)] }));
    expect(lastRecoveredIndex(fixture.open())).toBe(next);
    expect(fixture.folder.recovered.hardState).toEqual(hardStateOf(2, null, 'voting'));
    expect(fixture.failures).toEqual([]);
  });

  it('leaves the commands of a long log on disk, as an intact folder does', () => {
    const fixture = memberFolder();
    cutLastBatch(fixture);

    // With 'of-short-log', only a short log keeps its commands in memory. Entries 1 to 7 are left.
    const { doubt, recovered } = fixture.open('of-short-log');
    expect(doubt).toMatchObject({ kind: 'suspect' });
    expect(recovered.entries.map(isOnlyOnDisk)).toEqual(Array.from({ length: 7 }, () => true));
  });

  it('is suspect at the next start after peers have proved the loss', () => {
    const fixture = memberFolder();
    const { folderId } = fixture.folder;
    fixture.folder.noteForgotten('the leader n2 knows more');
    // A later update of identity.json by the same process must not erase the note.
    fixture.folder.rememberVoters(['n1', 'n2', 'n3', 'n4']);
    const before = fixture.fileContents();

    const opened = fixture.open();
    expect(opened.doubt).toMatchObject({
      kind: 'suspect',
      what: expect.stringMatching(/^the leader n2 knows more\./),
    });
    expect(opened.folderId).not.toBe(folderId);
    expect(lastRecoveredIndex(opened)).toBe(8);
    expectNothingDeleted(before, fixture);

    // The loss is reported only once.
    fixture.disk.completeAll();
    expect(fixture.open().doubt).toBeNull();
  });

  it('starts with an empty log, and keeps the old one readable, if peers proved it useless', () => {
    const fixture = memberFolder();
    const { folderId } = fixture.folder;
    fixture.folder.noteForgotten('a term was led twice', 'useless');
    const before = fixture.fileContents();

    const opened = fixture.open();
    expect([lastRecoveredIndex(opened), opened.snapshots.newest]).toEqual([0, null]);
    expect(opened.folderId).not.toBe(folderId);
    expect(opened.doubt?.what).toMatch(/^a term was led twice\. The folder's files were renamed/);
    expectNothingDeleted(before, fixture);

    // The files that were set aside still hold all 8 entries.
    const found = readFolder(fixture.disk)!;
    expect([lastEntryPosition(found).index, found.problem]).toEqual([8, null]);

    // The next start finds nothing wrong, and the log stays empty.
    fixture.disk.completeAll();
    expect(fixture.open().doubt).toBeNull();
    expect(lastRecoveredIndex(fixture.folder)).toBe(0);
  });

  it('finishes setting files aside after a crash halfway through', () => {
    const fixture = memberFolder();
    fixture.folder.noteForgotten('a term was led twice', 'useless');
    const before = fixture.fileContents();

    // The process is killed at the third rename.
    const rename = fixture.disk.rename.bind(fixture.disk);
    let renamed = 0;
    fixture.disk.rename = (from, to) => {
      if ((renamed += 1) > 2) throw new Error('killed');
      rename(from, to);
    };

    expect(() => fixture.open()).toThrow('killed');
    fixture.disk.rename = rename;

    expect(lastRecoveredIndex(fixture.open())).toBe(0);
    expectNothingDeleted(before, fixture);
    expect(lastEntryPosition(readFolder(fixture.disk)!).index).toBe(8);
  });

  it('keeps a newly proved loss while an earlier one is being cleared', () => {
    const fixture = memberFolder();
    cutLastBatch(fixture);
    fixture.open();
    fixture.folder.noteForgotten('the leader n2 knows more');
    fixture.disk.completeAll();
    expect(fixture.open().doubt?.what).toContain('the leader n2 knows more');
  });

  it('preserves newly damaged data while an earlier loss is being cleared', () => {
    const fixture = memberFolder();
    cutLastBatch(fixture);
    // The process dies before the doubt is cleared from identity.json.
    const { folderId } = fixture.open();
    fixture.disk.crash(() => false);

    flipBitMidLog(fixture);
    const before = fixture.fileContents();
    expect(fixture.open().doubt).toMatchObject({ kind: 'suspect' });
    expect(fixture.folder.folderId, 'the previous ID may have been used').not.toBe(folderId);
    expectNothingDeleted(before, fixture);
  });

  it.each(DAMAGES)('reports %s again at each start until the repair is durable', (kind, damage) => {
    for (let steps = 0; steps <= 9; steps += 1) {
      const fixture = memberFolder();
      damage(fixture);

      const first = fixture.open();
      for (let step = 0; step < steps; step += 1) fixture.disk.completeNext();
      const isRepairDurable = readIdentity(fixture.disk)?.doubt === null;
      fixture.disk.crash(() => false);

      const second = fixture.open();
      expect(second.doubt === null).toBe(isRepairDurable);
      // A log that is still empty counts as lost again, and gets another ID. The first ID was never used.
      if (kind !== 'lost') expect(second.folderId).toBe(first.folderId);
      expect(second.recovered.hardState).toEqual(first.recovered.hardState);
      expect(second.recovered.entries).toEqual(first.recovered.entries);
    }
  });

  it('keeps the entries before the damage, and names the damaged file', () => {
    const fixture = memberFolder();
    flipBitMidLog(fixture);
    const { doubt, recovered } = fixture.open();
    expect(lastRecoveredIndex(fixture.folder)).toBe(2);
    expect(recovered.entries).toHaveLength(2);
    expect(doubt?.file).toBe(`/sim/${SECOND_SEGMENT}`);
    // The text names the damaged file, the last intact entry, and the later segments that were set aside.
    expect(doubt?.what).toMatch(
      /damaged in \/sim\/log-0000000002\.seg at byte \d+: .*later batch.* The log is intact up to entry 2 of term 1\. Set aside: .*aside-0001-damaged-log-0000000003\.seg.* Nothing was deleted/,
    );
  });

  it('reports how far a suspect log had been durable', () => {
    const fixture = memberFolder();
    const mark = endOfRecords(fixture, LAST_SEGMENT);
    cutLastBatch(fixture);
    expect(fixture.open().doubt?.what).toMatch(
      new RegExp(`were durable up to byte ${mark} \\(entry 8 of term 1\\).* intact up to entry 7 of term 1`),
    );
  });

  it('is suspect when its last segment is truncated', () => {
    const fixture = memberFolder();
    const bytes = fixture.disk.readFile(LAST_SEGMENT);
    fixture.disk.plant(
      LAST_SEGMENT,
      // Records start at byte 4096. Keep half of them.
      bytes.subarray(0, 4096 + Math.floor((endOfRecords(fixture, LAST_SEGMENT) - 4096) / 2)),
    );
    expect(fixture.open().doubt?.kind).toBe('suspect');

    // The repaired log accepts entries up to index 12, in term 2.
    fixture.disk.completeAll();
    fixture.appendEntries(lastRecoveredIndex(fixture.folder) + 1, 12, 2);
    expect(lastRecoveredIndex(fixture.open())).toBe(12);
  });

  it.each([FIRST_SEGMENT, SECOND_SEGMENT, LAST_SEGMENT])('is damaged when %s is missing', (name) => {
    const fixture = memberFolder();
    fixture.disk.destroy(name);
    expect(fixture.open().doubt).toMatchObject({ kind: 'damaged', file: `/sim/${name}` });

    // The log ends with the last entry before the missing segment.
    expect(lastRecoveredIndex(fixture.folder)).toBe(
      { [FIRST_SEGMENT]: 0, [SECOND_SEGMENT]: 2, [LAST_SEGMENT]: 6 }[name],
    );
  });

  it('is damaged when it contains a segment from another folder', () => {
    const fixture = memberFolder();
    // Another seed gives the other folder another ID.
    const other = new FolderFixture(new SimDisk(), 77);
    other.open();
    other.append(batchOf({ entries: [entryOf(1, 1)] }));
    fixture.disk.plant('log-0000000003.seg', other.disk.readFile(FIRST_SEGMENT));

    expect(fixture.open().doubt).toMatchObject({ kind: 'damaged', file: '/sim/log-0000000003.seg' });
    // The first two segments are left.
    expect(lastRecoveredIndex(fixture.folder)).toBe(4);
  });

  it.each(['gone', 'unreadable'])('sets all files aside when identity.json is %s', (how) => {
    const fixture = memberFolder();
    if (how === 'gone') fixture.disk.destroy('identity.json');
    else fixture.disk.plant('identity.json', Uint8Array.of(0));
    const before = fixture.fileContents();

    const { doubt, recovered, clusterId } = fixture.open();
    expect(doubt?.kind).toBe('damaged');
    expect([recovered.entries, clusterId]).toEqual([[], null]);
    expectNothingDeleted(before, fixture);
  });
});

describe('rememberVoters', () => {
  it('stores the voters for the next start', () => {
    const fixture = memberFolder();
    expect(fixture.folder.rememberVoters(['n1', 'n2'])).toBe('noted');
    fixture.open();
    expect(readIdentity(fixture.disk)?.voters).toEqual(['n1', 'n2']);
  });

  it('returns no-room instead of throwing when the disk is full', () => {
    const fixture = memberFolder();
    fixture.disk.replaceFile = () => {
      throw new DiskError('no-space', 'identity.json', 'simulated: no room for a note');
    };
    expect(fixture.folder.rememberVoters(['n1', 'n2'])).toBe('no-room');
    Reflect.deleteProperty(fixture.disk, 'replaceFile');
    expect(readIdentity(fixture.disk)?.voters).toEqual([]);
  });
});

describe('a data folder that has lost nothing', () => {
  it('opens as a new folder when it is empty', () => {
    const { doubt, clusterId, recovered } = new FolderFixture().open();
    expect([doubt, clusterId, recovered.hardState]).toEqual([null, null, hardStateOf(0, null)]);
  });

  it('reports no loss after its process was killed at any step', () => {
    for (let steps = 0; steps < 12; steps += 1) {
      const fixture = memberFolder(2);
      fixture.folder.store.append(batchOf({ entries: [entryOf(3, 1, 'x'.repeat(3000))] }), () => undefined);
      for (let step = 0; step < steps; step += 1) fixture.disk.completeNext();

      // Every other sector of 512 bytes survives.
      fixture.disk.kill((_file, offset) => (offset >> 9) % 2 === 0);
      expect(fixture.open().doubt).toBeNull();
    }
  });

  it('is refused, not repaired, if its log has an unknown format version', () => {
    const fixture = memberFolder();
    // Rewrites the segment's header, its first 512 bytes, with format version 9.
    fixture.disk.overwrite(
      FIRST_SEGMENT,
      0,
      segmentOfVersion(fixture.disk.readFile(FIRST_SEGMENT).subarray(0, 512), 9),
    );
    const before = fixture.fileContents();

    expect(() => fixture.open()).toThrow(LogFormatError);
    expect(fixture.fileContents()).toEqual(before);
  });
});
