import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lockFolder } from '../../src/disk/folder-lock.ts';
import { makeFolder } from '../../src/disk/durable-files.ts';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

describe('makeFolder', () => {
  it('creates missing parent folders, and accepts an existing folder', () => {
    const folder = join(temporaryFolder(), 'a', 'b', 'c');
    makeFolder(folder);
    makeFolder(folder);
    expect(existsSync(folder)).toBe(true);
  });

  // Node's own recursive mkdir never returns under /proc.
  it.runIf(process.platform === 'linux')(
    'fails under /proc, naming the first folder that cannot be created',
    () => {
      const refusal = expect.objectContaining({
        file: '/proc/x',
        message: expect.stringMatching(/^cannot create the folder \/proc\/x \(ENOENT\)/),
      });
      expect(() => lockFolder('/proc/x/n1')).toThrow(refusal);
      expect(() => new NodeDisk('/proc/x/n1').list()).toThrow(refusal);
    },
  );

  it('fails if the path or one of its parents is a file', () => {
    const file = join(temporaryFolder(), 'file');
    writeFileSync(file, '');
    for (const folder of [file, join(file, 'a', 'b')])
      expect(() => makeFolder(folder)).toThrow(
        expect.objectContaining({ code: 'io', message: `${file} is a file, not a folder` }),
      );
  });
});
