/* A leader verifies a snapshot file's checksum while it reads the file for a follower. */

import { describe, expect, it } from 'vitest';
import type { StoredSnapshot } from '../../../src/raft/storage/stores.ts';
import { memberFolder, type FolderFixture } from './folder-fixture.ts';

const snapshotFiles = (fixture: FolderFixture): readonly string[] =>
  fixture.disk.list().filter((name) => name.startsWith('snapshot-'));

describe('sending a snapshot that was corrupted after it was stored', () => {
  /** Reads the whole file in chunks, as for sending it to a follower. Returns the error messages. */
  const send = (fixture: FolderFixture, stored: StoredSnapshot, chunkBytes: number): readonly string[] => {
    const file = fixture.folder.snapshots.open(stored);
    const errors: string[] = [];
    for (let from = 0; from < stored.bytes; from += chunkBytes) {
      file.read(from, Math.min(chunkBytes, stored.bytes - from), (error) => {
        if (error !== null) errors.push(error.message);
      });
      fixture.disk.completeAll();
    }
    file.close();
    return errors;
  };

  it('fails for any flipped byte and any chunk size', () => {
    const fixture = memberFolder();
    const stored = fixture.takeSnapshot(5, 1);
    const [name = ''] = snapshotFiles(fixture);
    for (const chunkBytes of [1, 3, 7, stored.bytes - 2, stored.bytes])
      expect(send(fixture, stored, chunkBytes)).toEqual([]);

    for (let offset = 0; offset < stored.bytes; offset += 1) {
      fixture.flip(name, offset);
      for (const chunkBytes of [4, 9, stored.bytes])
        expect(send(fixture, stored, chunkBytes), `byte ${offset}`).not.toEqual([]);
      // The second flip restores the byte.
      fixture.flip(name, offset);
    }
  });
});
