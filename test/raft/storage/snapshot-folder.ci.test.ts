/*
 * Snapshot files in a data folder, on a simulated disk. A snapshot consists of metadata and the pieces (byte
 * arrays) that the state machine produced. `doubt` is the folder's report that it may have lost acknowledged
 * data.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  LogDamagedError,
  LogFormatError,
  type SnapshotFileId,
  type SnapshotReader,
  type StoredSnapshot,
} from '../../../src/raft/storage/stores.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { Situations } from '../../support/generated-runs.ts';
import { FolderFixture, lastRecoveredIndex, memberFolder, metaOf, readPieces } from './folder-fixture.ts';
import { snapshotOfVersion } from './future-formats.ts';
import { positionOf, batchOf, entryOf } from './log-fixture.ts';

const idOf = ({ meta, bytes, checksum }: StoredSnapshot): SnapshotFileId => ({
  index: meta.index,
  term: meta.term,
  bytes,
  checksum,
});

const snapshotFiles = (fixture: FolderFixture): readonly string[] =>
  fixture.disk.list().filter((name) => name.startsWith('snapshot-'));

/** The bytes of a stored snapshot's file. */
const bytesOf = (fixture: FolderFixture, stored: StoredSnapshot): Uint8Array => {
  const file = fixture.folder.snapshots.open(stored);
  let read = new Uint8Array();
  file.read(0, stored.bytes, (_error, bytes) => {
    read = Uint8Array.from(bytes ?? []);
  });
  fixture.disk.completeAll();
  file.close();
  return read;
};

const newestPieces = (fixture: FolderFixture): readonly string[] => {
  const { newest } = fixture.folder.snapshots;
  return newest === null ? [] : readPieces(fixture, fixture.folder.snapshots.read(newest));
};

/**
 * Feeds a snapshot file to this folder in chunks, as a leader would. Returns the stored snapshot, null if it
 * was rejected, or 'nothing' if `finish` never called back.
 */
const receive = (
  fixture: FolderFixture,
  file: SnapshotFileId,
  bytes: Uint8Array,
  chunkBytes = 7,
): StoredSnapshot | null | 'nothing' => {
  const receiver = fixture.folder.snapshots.receive(file);
  for (let from = 0; from < bytes.byteLength; from += chunkBytes) {
    receiver.add(bytes.subarray(from, from + chunkBytes), () => undefined);
    fixture.disk.completeAll();
  }
  let result: StoredSnapshot | null | 'nothing' = 'nothing';
  receiver.finish((_error, stored) => {
    result = stored;
  });
  fixture.disk.completeAll();
  return result;
};

const newFolder = (): FolderFixture => {
  const fixture = new FolderFixture();
  fixture.open();
  fixture.disk.completeAll();
  return fixture;
};

describe('writing a snapshot', () => {
  it('preserves its pieces and metadata across a power failure', () => {
    const fixture = memberFolder();
    const pieces = ['first', '', 'x'.repeat(65_536), 'last'];
    const stored = fixture.takeSnapshot(5, 1, pieces);
    fixture.disk.crash(() => false);
    fixture.open();
    expect(fixture.folder.snapshots.newest).toEqual(stored);
    expect(stored.meta).toEqual(metaOf(5, 1));
    expect(newestPieces(fixture)).toEqual(pieces);
  });

  it('copies each piece before requesting the next, which may reuse the buffer', () => {
    const fixture = memberFolder();
    const texts = ['first', 'x'.repeat(65_536), 'y'.repeat(300), '', 'last'];
    const memory = Buffer.alloc(65_536);
    function* pieces(): Generator<Uint8Array> {
      for (const text of texts) {
        memory.fill(0);
        yield memory.subarray(0, memory.write(text));
      }
    }

    const writer = fixture.folder.snapshots.write(metaOf(5, 1));
    writer.add(pieces(), () => writer.add(pieces(), () => writer.finish(() => undefined)));
    fixture.disk.completeAll();
    fixture.open();
    expect(newestPieces(fixture)).toEqual([...texts, ...texts]);
  });

  it('accepts a snapshot without pieces', () => {
    const fixture = memberFolder();
    fixture.takeSnapshot(5, 1, []);
    fixture.open();
    expect(newestPieces(fixture)).toEqual([]);
    expect(fixture.folder.snapshots.newest?.meta.index).toBe(5);
  });

  it('rejects a piece larger than 64 KiB', () => {
    const fixture = memberFolder();
    const writer = fixture.folder.snapshots.write(metaOf(5, 1));
    expect(() => writer.add([new Uint8Array(65_537)], () => undefined)).toThrow(RangeError);
  });

  it('leaves no file behind when it is abandoned at any step', () => {
    for (let steps = 0; steps <= 6; steps += 1) {
      const fixture = memberFolder();
      const writer = fixture.folder.snapshots.write(metaOf(6, 1));
      let calls = 0;
      writer.add([new TextEncoder().encode('piece')], () => {
        calls += 1;
        writer.finish(() => (calls += 1));
      });
      for (let step = 0; step < steps && fixture.folder.snapshots.newest === null; step += 1)
        fixture.disk.completeNext();

      const before = calls;
      writer.abandon();
      fixture.disk.completeAll();
      expect(calls, 'no callback runs after abandon()').toBe(before);
      if (fixture.folder.snapshots.newest === null) expect(snapshotFiles(fixture)).toEqual([]);
    }
  });

  it('abandons an unfinished snapshot when another one begins', () => {
    const fixture = memberFolder();
    fixture.folder.snapshots.write(metaOf(4, 1)).add([new Uint8Array(10)], () => undefined);
    fixture.takeSnapshot(6, 1);
    expect(snapshotFiles(fixture)).toHaveLength(1);
  });
});

describe('snapshot transfer', () => {
  it('produces an identical file for any chunk size', () => {
    const sender = memberFolder();
    const stored = sender.takeSnapshot(5, 1, ['a', 'b'.repeat(60_000)]);
    const bytes = bytesOf(sender, stored);
    for (const chunkBytes of [999, 65_536]) {
      const fixture = newFolder();
      expect(receive(fixture, idOf(stored), bytes, chunkBytes)).toEqual(stored);
      expect(newestPieces(fixture)).toEqual(['a', 'b'.repeat(60_000)]);

      // The received snapshot survives a power failure, and can be sent on unchanged.
      fixture.append(batchOf({ reset: positionOf(5, 1), entries: [entryOf(6, 1)] }));
      fixture.disk.crash(() => false);
      expect(fixture.open().snapshots.newest).toEqual(stored);
      expect(fixture.folder.recovered.base).toEqual(positionOf(5, 1));
      expect(bytesOf(fixture, stored)).toEqual(bytes);
    }
  });

  it('rejects a file with any one byte changed', () => {
    const sender = memberFolder();
    const stored = sender.takeSnapshot(5, 1);
    const bytes = bytesOf(sender, stored);
    for (let offset = 0; offset < bytes.byteLength; offset += 1) {
      const wrong = Uint8Array.from(bytes);
      wrong[offset] = (wrong[offset] ?? 0) ^ 1;
      const fixture = newFolder();
      expect(receive(fixture, idOf(stored), wrong), `byte ${offset}`).toBeNull();
      expect(snapshotFiles(fixture)).toEqual([]);
    }
  });

  it.each([
    ['is shorter than announced', (file: SnapshotFileId) => ({ ...file, bytes: file.bytes + 1 })],
    ['is longer than announced', (file: SnapshotFileId) => ({ ...file, bytes: file.bytes - 1 })],
    [
      'has a different checksum than announced',
      (file: SnapshotFileId) => ({ ...file, checksum: file.checksum ^ 1 }),
    ],
    ['has a different index than announced', (file: SnapshotFileId) => ({ ...file, index: file.index + 1 })],
  ])('rejects a file that %s', (_how, announce) => {
    const sender = memberFolder();
    const stored = sender.takeSnapshot(5, 1);
    const fixture = newFolder();
    expect(receive(fixture, announce(idOf(stored)), bytesOf(sender, stored))).toBeNull();
    expect(snapshotFiles(fixture)).toEqual([]);
  });

  it('is unaffected by the late removal of a previous process’s partial file', () => {
    const sender = memberFolder();
    const stored = sender.takeSnapshot(4, 1);
    const bytes = bytesOf(sender, stored);
    // Without `removeNow`, this disk removes files only asynchronously.
    const fixture = new FolderFixture(Object.assign(new SimDisk(), { removeNow: undefined }));
    fixture
      .open()
      .snapshots.receive(idOf(stored))
      .add(bytes.subarray(0, 10), () => undefined);
    fixture.disk.completeAll();
    fixture.disk.kill(() => true);

    const leftovers = snapshotFiles(fixture);
    expect(leftovers).toHaveLength(1);
    const partial = fixture.open().snapshots.receive(idOf(stored));
    partial.add(bytes, () => undefined);
    // Delay the removal of the leftover file.
    fixture.disk.complete(fixture.disk.pending.findIndex(({ kind }) => kind !== 'remove'));
    expect(snapshotFiles(fixture)).toHaveLength(2);
    fixture.disk.completeAll();
    expect(snapshotFiles(fixture)).not.toContain(leftovers[0]);
    expect(partial.received).toBe(bytes.length);
  });

  it('reports how many bytes are written, so that it can be resumed', () => {
    const sender = memberFolder();
    const stored = sender.takeSnapshot(5, 1);
    const fixture = newFolder();
    const receiver = fixture.folder.snapshots.receive(idOf(stored));
    expect(receiver.received).toBe(0);
    receiver.add(bytesOf(sender, stored).subarray(0, 30), () => undefined);
    expect(receiver.received, 'pending writes do not count').toBe(0);
    fixture.disk.completeAll();
    expect(receiver.received).toBe(30);
  });

  it('keeps a replaced snapshot that is received again before its last reader closes', () => {
    const fixture = newFolder();
    const first = fixture.takeSnapshot(10, 1, ['a']);
    const bytes = bytesOf(fixture, first);
    const reader = fixture.folder.snapshots.open(first);
    fixture.takeSnapshot(10, 1, ['the same state, in other pieces']);
    expect(receive(fixture, idOf(first), bytes)).toEqual(first);

    reader.close();
    fixture.disk.completeAll();
    expect(snapshotFiles(fixture)).toHaveLength(1);
    expect(newestPieces(fixture)).toEqual(['a']);
  });

  it('keeps a replaced snapshot until its last reader closes', () => {
    const fixture = memberFolder();
    const stored = fixture.takeSnapshot(3, 1);
    const file = fixture.folder.snapshots.open(stored);
    const reader = fixture.folder.snapshots.read(stored);
    fixture.takeSnapshot(6, 1);

    // Closing one reader twice must not count for the other, so the old file stays.
    file.close();
    file.close();
    fixture.disk.completeAll();
    expect(snapshotFiles(fixture)).toHaveLength(2);

    // `readPieces` closes the last reader, and the old file is deleted.
    expect(readPieces(fixture, reader)).toEqual(['a', 'b']);
    fixture.disk.completeAll();
    expect(snapshotFiles(fixture)).toHaveLength(1);

    // A reader that comes later finds nothing.
    let answer: string | null = null;
    fixture.folder.snapshots.open(stored).read(0, 1, (error) => {
      answer = error?.code ?? null;
    });
    fixture.disk.completeAll();
    expect(answer).toBe('not-found');
  });
});

describe('a damaged snapshot', () => {
  /**
   * A folder whose snapshot of 5 entries has a flipped bit at `offset`. With 'dropped' the log starts after
   * entry 4, and with 'whole' it is complete.
   */
  const damagedAt = (offset: number, dropped: 'dropped' | 'whole'): FolderFixture => {
    const fixture = memberFolder();
    fixture.takeSnapshot(5, 1);
    if (dropped === 'dropped') fixture.folder.store.dropUpTo(positionOf(5, 1).index);
    fixture.disk.completeAll();
    fixture.flip(snapshotFiles(fixture)[0] ?? '', offset);
    return fixture;
  };
  const size = ((): number => memberFolder().takeSnapshot(5, 1).bytes)();

  it('is detected at any byte, and set aside without loss if the log is complete', () => {
    for (let offset = 0; offset < size; offset += 1) {
      const fixture = damagedAt(offset, 'whole');
      const { doubt, snapshots } = fixture.open();
      expect([doubt, snapshots.newest], `byte ${offset}`).toEqual([null, null]);
      expect(lastRecoveredIndex(fixture.folder)).toBe(8);
      expect(snapshotFiles(fixture)).toEqual([]);
      expect(
        fixture.disk.list().filter((name) => name.startsWith('aside-0001-damaged-snapshot-')),
      ).toHaveLength(1);
    }
  });

  it('is distinguished from a later format version, which is refused and left unchanged', () => {
    const fixture = memberFolder();
    fixture.takeSnapshot(5, 1);
    const [name = ''] = snapshotFiles(fixture);
    fixture.disk.plant(name, snapshotOfVersion(fixture.disk.readFile(name), 2));
    const before = fixture.fileContents();
    expect(() => fixture.open()).toThrow(LogFormatError);
    expect(() => fixture.open()).toThrow(/has format version 2; this program reads version 1/);
    expect(fixture.fileContents()).toEqual(before);
  });

  it('makes the folder report damage if the log was compacted', () => {
    const fixture = damagedAt(60, 'dropped');
    const { doubt, recovered } = fixture.open();
    expect(doubt?.kind).toBe('damaged');
    expect(doubt?.what).toMatch(
      /The snapshot snapshot-\S+ cannot be used: .* No part of the log is readable/,
    );
    expect([recovered.base.index, recovered.entries]).toEqual([0, []]);
  });

  it('prevents a single-node cluster with a compacted log from starting', () => {
    const fixture = damagedAt(60, 'dropped');
    fixture.othersConfigured = false;
    const before = fixture.fileContents();
    expect(() => fixture.open()).toThrow(LogDamagedError);
    expect(fixture.fileContents()).toEqual(before);
  });

  it('is replaced by the previous snapshot if that still exists', () => {
    const fixture = memberFolder();
    fixture.takeSnapshot(3, 1);
    const [older = ''] = snapshotFiles(fixture);
    const bytes = fixture.disk.readFile(older);
    fixture.takeSnapshot(6, 1);
    const [newer = ''] = snapshotFiles(fixture);
    fixture.disk.plant(older, bytes);
    fixture.flip(newer, 60);
    expect(fixture.open()).toMatchObject({ doubt: null, snapshots: { newest: { meta: { index: 3 } } } });
    expect(lastRecoveredIndex(fixture.folder)).toBe(8);
  });

  it('causes a read error if the damage happens after the folder was opened', () => {
    const fixture = memberFolder();
    const stored = fixture.takeSnapshot(5, 1, ['a piece', 'another']);
    const reader = fixture.folder.snapshots.read(stored);
    // Damages the last piece, just before the file's trailer of 20 bytes.
    fixture.flip(snapshotFiles(fixture)[0] ?? '', stored.bytes - 22);
    expect(readPieces(fixture, reader)).toEqual(['error io']);
  });

  it('yields the pieces before the damaged block, and then an error', () => {
    const fixture = memberFolder();
    // The file is read in blocks of 16 such pieces. The damage is in the last piece, in the second block.
    const pieces = Array.from({ length: 18 }, (_, n) => n.toString(36).repeat(64 * 1024));
    const stored = fixture.takeSnapshot(5, 1, pieces);
    const whole = fixture.folder.snapshots.read(stored);
    expect(readPieces(fixture, whole)).toEqual(pieces);

    const reader = fixture.folder.snapshots.read(stored);
    fixture.flip(snapshotFiles(fixture)[0] ?? '', stored.bytes - 22);
    expect(readPieces(fixture, reader)).toEqual([...pieces.slice(0, 16), 'error io']);
  });
});

describe('writing a snapshot to a full disk', () => {
  it('abandons the snapshot with an alarm, which the next successful snapshot clears', () => {
    const fixture = memberFolder();
    fixture.takeSnapshot(3, 1);
    fixture.disk.freeBytes = 500;

    const writer = fixture.folder.snapshots.write(metaOf(6, 1));
    const codes: unknown[] = [];
    writer.add([new Uint8Array(1000)], (error) => codes.push(error?.code));
    fixture.disk.completeAll();
    expect(codes).toEqual(['no-space']);
    expect(fixture.alarms).toEqual(['no-space-for-snapshot']);
    expect(snapshotFiles(fixture)).toHaveLength(1);
    expect(fixture.disk.freeBytes).toBe(500);

    fixture.disk.freeBytes = 100_000;
    fixture.takeSnapshot(6, 1);
    expect(fixture.alarms).toEqual(['no-space-for-snapshot', 'snapshot-written-again']);
    expect(fixture.failures).toEqual([]);
  });
});

describe('snapshots that are taken, received and read in random order', () => {
  const step = fc.tuple(fc.constantFrom('take', 'receive', 'open', 'open', 'close'), fc.nat(11));

  it('stay on the disk exactly while they are the newest or have a reader', async () => {
    const situations = new Situations(
      'a replaced snapshot loses one of its readers',
      'a replaced snapshot loses its last reader',
      'a replaced snapshot with a reader becomes the newest again',
    );

    const property = fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const fixture = newFolder();
      const take = (index: number, piece: string) => {
        const stored = fixture.takeSnapshot(index, 1, [piece]);
        return { stored, piece, index, bytes: bytesOf(fixture, stored) };
      };
      let newest = take(1, 'first');
      const taken = [newest];
      const readers: { readonly of: typeof newest; readonly reader: SnapshotReader }[] = [];
      const hasReader = (snapshot: typeof newest): boolean => readers.some(({ of }) => of === snapshot);

      for (const [kind, choice] of steps) {
        if (kind === 'take') {
          // Two snapshots of one index may differ in their bytes.
          newest = take(newest.index + (choice % 2), `piece ${taken.length}`);
          taken.push(newest);
        } else if (kind === 'receive') {
          const sent = taken[choice % taken.length]!;
          receive(fixture, idOf(sent.stored), sent.bytes, 100);
          if (sent !== newest && sent.index === newest.index) {
            situations.note('a replaced snapshot with a reader becomes the newest again', hasReader(sent));
            newest = sent;
          }
        } else if (kind === 'open') {
          readers.push({ of: newest, reader: fixture.folder.snapshots.read(newest.stored) });
        } else if (readers.length > 0) {
          const { of, reader } = readers.splice(choice % readers.length, 1)[0]!;
          expect(readPieces(fixture, reader)).toEqual([of.piece]);
          const lost = hasReader(of) ? 'one of its readers' : 'its last reader';
          situations.note(`a replaced snapshot loses ${lost}`, of !== newest);
        }

        fixture.disk.completeAll();
        expect(snapshotFiles(fixture)).toHaveLength(
          taken.filter((it) => it === newest || hasReader(it)).length,
        );
      }
      expect(newestPieces(fixture)).toEqual([newest.piece]);
    });
    await assertCovering(property, 50, situations.reached);
  });
});
