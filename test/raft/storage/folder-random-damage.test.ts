import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { IdentityError } from '../../../src/raft/storage/stores.ts';
import { RECORDS_START } from '../../../src/raft/storage/segments.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { expectNothingDeleted, FolderFixture, lastRecoveredIndex, memberFolder } from './folder-fixture.ts';
import { positionOf, batchOf, entryOf, hardStateOf } from './log-fixture.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';

/*
 * Damages a closed data folder at random. Opening it must either recover everything that was acknowledged, or
 * report the loss in `doubt`. It must never invent entries or delete data, and the folder must accept new
 * writes afterwards.
 */

/**
 * A fully acknowledged folder with votes, a truncation and a snapshot in the middle of its log. With
 * `compacts`, the segments that the snapshot covers are deleted.
 */
const intactFolder = (compacts: boolean): FolderFixture => {
  const fixture = memberFolder(6);
  fixture.takeSnapshot(5, 1);
  fixture.append(
    batchOf({ hardState: hardStateOf(2, 'n2'), truncateFrom: 6, entries: [entryOf(6, 2, 'y'.repeat(700))] }),
  );
  fixture.appendEntries(7, 11, 2);
  fixture.append(batchOf({ hardState: hardStateOf(3, null) }));
  if (compacts) fixture.folder.store.dropUpTo(positionOf(5, 1).index);
  fixture.disk.completeAll();
  return fixture;
};

const copyOf = (fixture: FolderFixture): FolderFixture => {
  const disk = new SimDisk();
  for (const [name, bytes] of fixture.fileContents()) disk.plant(name, bytes);
  return new FolderFixture(disk, 2);
};

/** The encoded entries of an opened folder, by index. */
const payloads = ({ folder }: FolderFixture): ReadonlyMap<number, string> =>
  new Map(folder.recovered.entries.map(({ index, bytes }) => [index, Buffer.from(bytes).toString('base64')]));

/** `file` selects a file by its index in the folder's listing, modulo the number of files. */
type Damage =
  | { readonly kind: 'flip'; readonly file: number; readonly at: number; readonly bit: number }
  | { readonly kind: 'cut'; readonly file: number; readonly at: number }
  | { readonly kind: 'zero'; readonly file: number; readonly at: number; readonly bytes: number }
  | { readonly kind: 'lose'; readonly file: number };

const location = { file: fc.nat({ max: 20 }), at: fc.nat({ max: 9999 }) };
const anyDamage: fc.Arbitrary<Damage> = fc.oneof(
  fc.record({ kind: fc.constant('flip' as const), ...location, bit: fc.nat({ max: 7 }) }),
  fc.record({ kind: fc.constant('cut' as const), ...location }),
  fc.record({ kind: fc.constant('zero' as const), ...location, bytes: fc.integer({ min: 1, max: 5000 }) }),
  fc.record({ kind: fc.constant('lose' as const), file: location.file }),
);

/** Damages one file of the folder. `at` is a position in ten-thousandths of the file's used bytes. */
function applyDamage(fixture: FolderFixture, damage: Damage): void {
  const names = fixture.disk.list();
  const name = names[damage.file % names.length] ?? '';
  if (damage.kind === 'lose') {
    fixture.disk.destroy(name);
    return;
  }
  const bytes = fixture.disk.readFile(name);
  const used = usedBytes(fixture.disk, name);
  const offset = Math.min(Math.floor((damage.at / 10_000) * used), used - 1);
  if (offset < 0) return;
  if (damage.kind === 'flip') fixture.flip(name, offset, 1 << damage.bit);
  else if (damage.kind === 'cut') fixture.disk.plant(name, bytes.subarray(0, offset));
  else {
    // In the header block, zero at most one sector, as a real disk would lose it.
    const maxBytes = offset < RECORDS_START ? Math.min(damage.bytes, 512 - (offset % 512)) : damage.bytes;
    fixture.disk.overwrite(name, offset, new Uint8Array(Math.min(maxBytes, bytes.byteLength - offset)));
  }
}

/**
 * Entries that were once in the log: the first ones, which may have been compacted, and the truncated one.
 */
const formerEntries = ((): readonly string[] => {
  const fixture = memberFolder(6);
  fixture.open();
  return [...payloads(fixture).values()];
})();
const folders = [intactFolder(false), intactFolder(true)] as const;

const usedBytes = (disk: SimDisk, name: string): number =>
  disk.readFile(name).findLastIndex((byte) => byte !== 0) + 1;

/**
 * Flips a bit in the format version of the newest segment. This must count as damage, not as a file from a
 * later release.
 */
function flipVersionBit(fixture: FolderFixture): Damage {
  const file = newestSegment(fixture);
  const used = usedBytes(fixture.disk, fixture.disk.list()[file] ?? '');
  // The version is at byte 8.
  return { kind: 'flip', file, at: Math.ceil((8 / used) * 10_000), bit: 1 };
}

/** Cuts off the end of the newest segment, so that its durability mark points to a missing batch. */
const cutEnd = (fixture: FolderFixture): Damage => ({ kind: 'cut', file: newestSegment(fixture), at: 9_900 });

const newestSegment = ({ disk }: FolderFixture): number =>
  disk.list().findLastIndex((name) => name.startsWith('log-') && usedBytes(disk, name) > 0);

describe('a randomly damaged data folder', () => {
  it('recovers all acknowledged data or reports the loss, and never deletes data', async () => {
    // Each outcome must occur, and each kind of damage must be detected on its own.
    const situations = new Situations<string>('sound', 'suspect', 'damaged', 'flip', 'cut', 'zero', 'lose');

    const check = (isCompacted: boolean, damages: readonly Damage[]): void => {
      // An undamaged copy shows what the folder contained.
      const folder = isCompacted ? folders[1] : folders[0];
      const original = copyOf(folder);
      const { folderId } = original.open();
      const expected = payloads(original);
      const last = lastRecoveredIndex(original.folder);

      const fixture = copyOf(folder);
      for (const damage of damages) applyDamage(fixture, damage);
      const before = fixture.fileContents();
      const { doubt, recovered } = fixture.open();
      situations.note(doubt?.kind ?? 'sound');
      situations.note(damages[0]!.kind, damages.length === 1 && doubt !== null);

      const found = payloads(fixture);
      const known = [...expected.values(), ...formerEntries];
      for (const bytes of found.values())
        expect(known.includes(bytes), 'the entry was once in the log').toBe(true);

      if (doubt !== null) expect(fixture.folder.folderId, 'the folder has a new ID').not.toBe(folderId);
      // Several damages together can erase both data and all evidence of it, but a single one cannot.
      else if (damages.length === 1) {
        expect(lastRecoveredIndex(fixture.folder)).toBe(last);
        expect(recovered.hardState).toEqual(original.folder.recovered.hardState);
      }

      // If no loss was detected, opening may delete leading segments that the snapshot covers.
      const first = doubt === null ? fixture.disk.list().find((name) => name.startsWith('log-')) : '';
      const kept = [...before].filter(([name]) => !name.startsWith('log-') || name >= (first ?? ''));
      expectNothingDeleted(new Map(kept), fixture);

      // The folder accepts a new entry, which survives a power failure.
      fixture.disk.completeAll();
      const next = lastRecoveredIndex(fixture.folder) + 1;
      fixture.append(batchOf({ hardState: hardStateOf(9, 'n3'), entries: [entryOf(next, 9)] }));
      expect(fixture.failures).toEqual([]);
      fixture.disk.crash(() => false);
      const again = fixture.open();
      expect([again.doubt, lastRecoveredIndex(again)]).toEqual([null, next]);
    };

    check(false, [flipVersionBit(folders[0])]);
    check(false, [cutEnd(folders[0])]);
    const property = fc.property(fc.boolean(), fc.array(anyDamage, { minLength: 1, maxLength: 3 }), check);
    await assertCovering(property, 300, situations.reached);
  });

  it('opens with a corrupt identity.json only if peers can repair it', () => {
    const fixture = copyOf(folders[0]);
    fixture.flip('identity.json', 3);
    fixture.othersConfigured = false;
    expect(() => fixture.open()).toThrow(IdentityError);
    fixture.othersConfigured = true;
    expect(fixture.open().doubt?.kind).toBe('damaged');
  });
});
