import { describe, expect, it } from 'vitest';
import { DiskError } from '../../../src/disk/disk.ts';
import { LogFormatError } from '../../../src/raft/storage/stores.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import { endOf, readFolder } from '../../../src/raft/storage/open-folder.ts';
import { SimDisk, SimPowerCut } from '../../../src/raft/testing/sim-disk.ts';
import { expectNothingDeleted, FolderLab, lastOf, memberFolder } from './folder-lab.ts';
import {
  becomeAnother,
  cutLastBatch,
  endOf as endOfRecords,
  FIRST,
  flipInTheMiddle,
  LAST,
  loseTheLog,
  SECOND,
  type Harm,
} from './harms.ts';
import { segmentOfVersion } from './later-version.ts';
import { batchOf, entryOf, votes } from './log-lab.ts';

const HARMS: readonly (readonly [string, Harm])[] = [
  ['suspect', cutLastBatch],
  ['damaged', flipInTheMiddle],
  ['lost', loseTheLog],
  ['foreign', becomeAnother],
];

describe('a folder that has lost what it had confirmed', () => {
  it.each(HARMS)('opens when it is %s, says so, and is another server from then on', (kind, harm) => {
    const lab = memberFolder();
    const { folderId } = lab.folder;
    harm(lab);
    const before = lab.everyByte();
    const opened = lab.open();
    expect(opened.doubt).toMatchObject({ kind });
    expect(opened.folderId).not.toBe(folderId);
    expectNothingDeleted(before, lab);

    lab.disk.completeAll();
    const again = lab.open();
    expect(again.doubt, 'told once').toBeNull();
    expect(again.folderId).toBe(opened.folderId);
    expect(again.recovered.entries).toEqual(opened.recovered.entries);
    const next = lastOf(again) + 1;
    lab.append(batchOf({ hardState: votes(2, null, 'voting'), entries: [entryOf(next, 2)] }));
    expect(lastOf(lab.open())).toBe(next);
    expect(lab.folder.recovered.hardState).toEqual(votes(2, null, 'voting'));
    expect(lab.failures).toEqual([]);
  });

  it('is in doubt at the next start if others proved that its disk forgot something, and only then', () => {
    const lab = memberFolder();
    const { folderId } = lab.folder;
    lab.folder.noteForgotten('the leader n2 knows more');
    // What this process had under way changes nothing of that.
    lab.folder.rememberVoters(['n1', 'n2', 'n3', 'n4']);
    const before = lab.everyByte();
    const opened = lab.open();
    expect(opened.doubt).toMatchObject({
      kind: 'suspect',
      what: expect.stringMatching(/^the leader n2 knows more\./),
    });
    expect(opened.folderId).not.toBe(folderId);
    expect(lastOf(opened)).toBe(8);
    expectNothingDeleted(before, lab);
    lab.disk.completeAll();
    expect(lab.open().doubt).toBeNull();
  });

  it('begins with an empty log if others proved that nothing in it can be relied on, and can still be read', () => {
    const lab = memberFolder();
    const { folderId } = lab.folder;
    lab.folder.noteForgotten('a term was led twice', 'useless');
    const before = lab.everyByte();
    const opened = lab.open();
    expect([lastOf(opened), opened.snapshots.newest]).toEqual([0, null]);
    expect(opened.folderId).not.toBe(folderId);
    expect(opened.doubt?.what).toMatch(/^a term was led twice\. The folder's files were renamed/);
    expectNothingDeleted(before, lab);
    const found = readFolder(lab.disk)!;
    expect([endOf(found).index, found.problem]).toEqual([8, null]);
    lab.disk.completeAll();
    expect(lab.open().doubt).toBeNull();
    expect(lastOf(lab.folder)).toBe(0);
  });

  it('sets the rest aside if the process dies on the way', () => {
    const lab = memberFolder();
    lab.folder.noteForgotten('a term was led twice', 'useless');
    const before = lab.everyByte();
    const rename = lab.disk.rename.bind(lab.disk);
    let renamed = 0;
    lab.disk.rename = (from, to) => {
      if ((renamed += 1) > 2) throw new Error('killed');
      rename(from, to);
    };
    expect(() => lab.open()).toThrow('killed');
    lab.disk.rename = rename;
    expect(lastOf(lab.open())).toBe(0);
    expectNothingDeleted(before, lab);
    expect(endOf(readFolder(lab.disk)!).index).toBe(8);
  });

  it('stays in doubt if that is proved while an earlier doubt is noted', () => {
    const lab = memberFolder();
    cutLastBatch(lab);
    lab.open();
    lab.folder.noteForgotten('the leader n2 knows more');
    lab.disk.completeAll();
    expect(lab.open().doubt?.what).toContain('the leader n2 knows more');
  });

  it('keeps what is damaged anew while an earlier doubt is still being dealt with', () => {
    const lab = memberFolder();
    cutLastBatch(lab);
    // The process dies before the doubt is forgotten.
    const { folderId } = lab.open();
    lab.disk.crash(() => false);
    flipInTheMiddle(lab);
    const before = lab.everyByte();
    expect(lab.open().doubt).toMatchObject({ kind: 'suspect' });
    expect(lab.folder.folderId, 'no log is cut under an identity that may have spoken').not.toBe(folderId);
    expectNothingDeleted(before, lab);
  });

  it.each(HARMS)('comes to the same end when it is %s and the power fails at any step', (kind, harm) => {
    const harmed = (): FolderLab => {
      const lab = memberFolder();
      harm(lab);
      return lab;
    };
    const expected = harmed();
    const calls = expected.disk.blockingCalls;
    const end = lastOf(expected.open());
    const steps = expected.disk.blockingCalls - calls;
    expect(steps).toBeGreaterThan(0);
    for (const survive of [true, false]) {
      for (let step = 1; step <= steps; step += 1) {
        const lab = harmed();
        const before = lab.everyByte();
        const { folderId } = readIdentity(lab.disk) ?? { folderId: '' };
        lab.disk.cutPowerAt(step, (_file, offset) => (offset === 0 ? survive : (offset >> 9) % 2 === 0));
        expect(() => lab.open()).toThrow(SimPowerCut);
        lab.disk.crash(() => survive);
        const opened = lab.open();
        expect(opened.doubt, `cut at step ${step}`).not.toBeNull();
        expect(lastOf(opened)).toBe(end);
        expect(opened.folderId).not.toBe(folderId);
        if (kind !== 'foreign') expect(opened.doubt?.kind).toBe(kind);
        expectNothingDeleted(before, lab);
      }
    }
  });

  it.each(HARMS)('is told again when it is %s, until that is done with', (kind, harm) => {
    for (let steps = 0; steps <= 9; steps += 1) {
      const lab = memberFolder();
      harm(lab);
      const first = lab.open();
      for (let step = 0; step < steps; step += 1) lab.disk.completeNext();
      const isNoted = readIdentity(lab.disk)?.doubt === null;
      lab.disk.crash(() => false);
      const second = lab.open();
      expect(second.doubt === null).toBe(isNoted);
      // A log that is still empty is lost anew; nothing was said under the first identity.
      if (kind !== 'lost') expect(second.folderId).toBe(first.folderId);
      expect(second.recovered.hardState).toEqual(first.recovered.hardState);
      expect(second.recovered.entries).toEqual(first.recovered.entries);
    }
  });

  it('keeps what can be read, and names what is lost', () => {
    const lab = memberFolder();
    flipInTheMiddle(lab);
    const { doubt, recovered } = lab.open();
    expect(lastOf(lab.folder)).toBe(2);
    expect(recovered.entries).toHaveLength(2);
    expect(doubt?.file).toBe(`/sim/${SECOND}`);
    expect(doubt?.what).toMatch(
      /damaged in \/sim\/log-0000000002\.seg at byte \d+: .*later batch.* The log is intact up to entry 2 of term 1\. Set aside: .*aside-0001-damaged-log-0000000003\.seg.* Nothing was deleted/,
    );
  });

  it('names the mark that a suspect log falls short of', () => {
    const lab = memberFolder();
    const mark = endOfRecords(lab, LAST);
    cutLastBatch(lab);
    expect(lab.open().doubt?.what).toMatch(
      new RegExp(`were durable up to byte ${mark} \\(entry 8 of term 1\\).* intact up to entry 7 of term 1`),
    );
  });

  it('is suspect when a file was cut at the boundary of a record', () => {
    const lab = memberFolder();
    const bytes = lab.disk.readFile(LAST);
    lab.disk.plant(LAST, bytes.subarray(0, 4096 + Math.floor((endOfRecords(lab, LAST) - 4096) / 2)));
    expect(lab.open().doubt?.kind).toBe('suspect');
    lab.disk.completeAll();
    lab.appendEntries(lastOf(lab.folder) + 1, 12, 2);
    expect(lastOf(lab.open())).toBe(12);
  });

  it.each([FIRST, SECOND, LAST])('is damaged when %s is missing', (name) => {
    const lab = memberFolder();
    lab.disk.destroy(name);
    expect(lab.open().doubt).toMatchObject({ kind: 'damaged', file: `/sim/${name}` });
    expect(lastOf(lab.folder)).toBe({ [FIRST]: 0, [SECOND]: 2, [LAST]: 6 }[name]);
  });

  it('is damaged when another folder left a segment here', () => {
    const lab = memberFolder();
    const other = new FolderLab(new SimDisk(), 77);
    other.open();
    other.append(batchOf({ entries: [entryOf(1, 1)] }));
    lab.disk.plant('log-0000000003.seg', other.disk.readFile(FIRST));
    expect(lab.open().doubt).toMatchObject({ kind: 'damaged', file: '/sim/log-0000000003.seg' });
    expect(lastOf(lab.folder)).toBe(4);
  });

  it.each(['gone', 'unreadable'])(
    'sets all aside when its identity is %s: nobody can say whose it is',
    (how) => {
      const lab = memberFolder();
      if (how === 'gone') lab.disk.destroy('identity.json');
      else lab.disk.plant('identity.json', Uint8Array.of(0));
      const before = lab.everyByte();
      const { doubt, recovered, clusterId } = lab.open();
      expect(doubt?.kind).toBe('damaged');
      expect([recovered.entries, clusterId]).toEqual([[], null]);
      expectNothingDeleted(before, lab);
    },
  );
});

describe('who votes', () => {
  it('is noted, and known at the next start', () => {
    const lab = memberFolder();
    expect(lab.folder.rememberVoters(['n1', 'n2'])).toBe('noted');
    lab.open();
    expect(readIdentity(lab.disk)?.voters).toEqual(['n1', 'n2']);
  });

  it('is not noted without room, which stops nobody', () => {
    const lab = memberFolder();
    lab.disk.replaceFile = () => {
      throw new DiskError('no-space', 'identity.json', 'simulated: no room for a note');
    };
    expect(lab.folder.rememberVoters(['n1', 'n2'])).toBe('no-room');
    Reflect.deleteProperty(lab.disk, 'replaceFile');
    expect(readIdentity(lab.disk)?.voters).toEqual([]);
  });
});

describe('a folder without a doubt', () => {
  it('is an emptied one: it is a new folder', () => {
    const { doubt, clusterId, recovered } = new FolderLab().open();
    expect([doubt, clusterId, recovered.hardState]).toEqual([null, null, votes(0, null)]);
  });

  it('is one whose process was killed at any moment', () => {
    for (let steps = 0; steps < 12; steps += 1) {
      const lab = memberFolder(2);
      lab.folder.store.append(batchOf({ entries: [entryOf(3, 1, 'x'.repeat(3000))] }), () => undefined);
      for (let step = 0; step < steps; step += 1) lab.disk.completeNext();
      lab.disk.kill((_file, offset) => (offset >> 9) % 2 === 0);
      expect(lab.open().doubt).toBeNull();
    }
  });

  it('is refused in a version of the log that this program does not read, even to be repaired', () => {
    const lab = memberFolder();
    lab.disk.overwrite(FIRST, 0, segmentOfVersion(lab.disk.readFile(FIRST).subarray(0, 512), 9));
    const before = lab.everyByte();
    expect(() => lab.open()).toThrow(LogFormatError);
    expect(lab.everyByte()).toEqual(before);
  });
});
