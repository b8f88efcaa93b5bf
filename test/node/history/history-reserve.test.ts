/*
 * The history file holds old chat messages. It may grow only while the disk has 128 MiB free for the Raft
 * log, plus the file's own size for a snapshot. So 130 MiB of free space allow a file of 2 MiB.
 */

import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { UnnamedFile } from '../../../src/disk/unnamed-file.ts';
import { checkReserve } from '../../../src/node/history/node-history.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const MIB = 2 ** 20;

it('checkReserve stops the history file from growing into the space reserved for the log', async () => {
  const folder = temporaryFolder();
  let freeMiB = 130;
  const file = new UnnamedFile(join(folder, 'history'), (toBytes) => checkReserve(toBytes, freeMiB * MIB));
  onTestFinished(() => {
    file.close();
  });
  /** Writes 1 MiB at this offset. Resolves to the error, or to null on success. */
  const write = (atMiB: number): Promise<Error | null> =>
    new Promise((resolve) => file.write(new Uint8Array(MIB), atMiB * MIB, resolve));

  expect([await write(0), await write(1)]).toEqual([null, null]);
  expect((await write(2))?.message).toContain('reserved for the log');
  expect(() => file.writeSync(new Uint8Array(MIB), 2 * MIB)).toThrow('reserved for the log');

  freeMiB = 0;
  expect(await write(0), 'overwriting needs no free space').toBeNull();
  freeMiB = 131;
  expect(await write(2)).toBeNull();
});
