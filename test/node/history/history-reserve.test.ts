import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { UnnamedFile } from '../../../src/disk/unnamed-file.ts';
import { checkReserve } from '../../../src/node/history/node-history.ts';

const MIB = 2 ** 20;

it('checkReserve stops the history file from growing into the space reserved for the log', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-reserve-'));
  let freeMiB = 130;
  const file = new UnnamedFile(join(folder, 'history'), (toBytes) => checkReserve(toBytes, freeMiB * MIB));
  onTestFinished(() => {
    file.close();
    rmSync(folder, { recursive: true });
  });
  const write = (atMiB: number): Promise<Error | null> =>
    new Promise((resolve) => file.write(new Uint8Array(MIB), atMiB * MIB, resolve));

  expect([await write(0), await write(1)]).toEqual([null, null]);
  expect((await write(2))?.message).toContain('reserved for the log');
  expect(() => file.writeSync(new Uint8Array(MIB), 2 * MIB)).toThrow('reserved for the log');

  freeMiB = 0;
  expect(await write(0), 'deleted text is still overwritten').toBeNull();
  freeMiB = 131;
  expect(await write(2)).toBeNull();
});
