import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fileToSend } from '../../../src/client/terminal/file-to-send.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const folder = temporaryFolder();

it('refuses to send a photo whose location cannot be removed', async () => {
  const path = join(folder, 'huge.jpg');
  writeFileSync(path, '');
  // A sparse file, which is too large for `readFile`.
  truncateSync(path, 2 ** 31 + 1);
  await expect(fileToSend(path)).rejects.toThrow(/^huge\.jpg was not sent, because its location/);
});

it.each(['missing.jpg', 'missing.mp4'])(
  'returns the path of %s unchanged, so that the upload reports the error',
  async (name) => {
    expect(await fileToSend(join(folder, name))).toBe(join(folder, name));
  },
);
