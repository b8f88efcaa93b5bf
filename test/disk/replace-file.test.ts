/* The permissions and leftovers of `replaceFile`. `failed-calls/` checks that it is atomic and durable. */

import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { replaceFile } from '../../src/disk/durable-files.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

describe('replaceFile', () => {
  it('gives the requested permissions to a new file, but not to an existing one', () => {
    const path = join(folder, 'kept.json');
    replaceFile(path, 'first', 0o644);
    replaceFile(path, 'second', 0o640);
    expect(statSync(path).mode & 0o777).toBe(0o644);
  });

  it('overwrites a temporary file that a crashed process left', () => {
    const path = join(folder, 'kept.json');
    writeFileSync(`${path}.tmp`, 'half of an earlier and longer one');
    replaceFile(path, 'whole');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['kept.json'], 'whole']);
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });
});
