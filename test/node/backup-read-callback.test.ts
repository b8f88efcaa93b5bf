import { expect, it } from 'vitest';
import { withReadCallback } from '../../src/node/backups/open-backup.ts';
import type { SnapshotFile } from '../../src/raft/storage/stores.ts';

it('withReadCallback calls back only after the last byte of a backup is read', () => {
  let callbackCount = 0;
  // A fake backup file of ten bytes.
  const file = {
    stored: { bytes: 10 },
    read: (_offset, bytes, done) => done(null, new Uint8Array(bytes)),
    close: () => undefined,
  } as SnapshotFile;
  const watchedFile = withReadCallback(file, () => {
    callbackCount += 1;
  });
  watchedFile.read(0, 8, () => undefined);
  expect(callbackCount).toBe(0);
  watchedFile.read(8, 2, () => undefined);
  expect(callbackCount).toBe(1);
});
