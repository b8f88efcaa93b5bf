import { expect, it } from 'vitest';
import { withReadCallback } from '../../src/node/backups/open-backup.ts';
import type { SnapshotFile } from '../../src/raft/storage/stores.ts';

it('a backup counts once its last byte was read', () => {
  let backups = 0;
  const file = {
    stored: { bytes: 10 },
    read: (_offset, bytes, done) => done(null, new Uint8Array(bytes)),
    close: () => undefined,
  } as SnapshotFile;
  const told = withReadCallback(file, () => {
    backups += 1;
  });
  told.read(0, 8, () => undefined);
  expect(backups).toBe(0);
  told.read(8, 2, () => undefined);
  expect(backups).toBe(1);
});
