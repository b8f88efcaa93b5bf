import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { fileToSend } from '../../src/client/terminal/file-to-send.ts';

const folder = mkdtempSync(join(tmpdir(), 'conclave-file-to-send-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('a photo is not sent if its location cannot be removed', async () => {
  const path = join(folder, 'huge.jpg');
  writeFileSync(path, '');
  // A sparse file, which is too large for `readFile`.
  truncateSync(path, 2 ** 31 + 1);
  await expect(fileToSend(path)).rejects.toThrow(/^huge\.jpg was not sent, because its location/);
});

it.each(['missing.jpg', 'missing.mp4'])('%s is left to the upload, which reports it', async (name) => {
  expect(await fileToSend(join(folder, name))).toBe(join(folder, name));
});
