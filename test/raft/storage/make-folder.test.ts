import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lockFolder } from '../../../src/disk/folder-lock.ts';
import { makeFolder } from '../../../src/disk/durable-files.ts';
import { NodeDisk } from '../../../src/disk/node-disk.ts';
import { temporaryFolder } from './temporary-folder.ts';

describe('a data folder that is to be made', () => {
  it('is made with those above it, and may be there already', () => {
    const folder = join(temporaryFolder(), 'a', 'b', 'c');
    makeFolder(folder);
    makeFolder(folder);
    expect(existsSync(folder)).toBe(true);
  });

  // Node's own way of making several never returns there.
  it.runIf(process.platform === 'linux')('is refused under /proc, by the name of the one that is', () => {
    const refusal = expect.objectContaining({
      file: '/proc/x',
      message: expect.stringMatching(/^cannot create the folder \/proc\/x \(ENOENT\)/),
    });
    expect(() => lockFolder('/proc/x/n1')).toThrow(refusal);
    expect(() => new NodeDisk('/proc/x/n1').list()).toThrow(refusal);
  });

  it('is refused where a file has its name, or that of one above it', () => {
    const file = join(temporaryFolder(), 'file');
    writeFileSync(file, '');
    for (const folder of [file, join(file, 'a', 'b')])
      expect(() => makeFolder(folder)).toThrow(
        expect.objectContaining({ code: 'io', message: `${file} is a file, not a folder` }),
      );
  });
});
