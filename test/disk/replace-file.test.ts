/*
 * `replaceFile` replaces a file atomically and durably. The tests use the real file system, through a mock of
 * `node:fs` that records syncs and renames, and can simulate a full disk.
 */

import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import type * as fs from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { replaceFile } from '../../src/disk/durable-files.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const mockFs = vi.hoisted(() => ({ steps: [] as string[], full: false }));

vi.mock('node:fs', async (importOriginal) => {
  const real = await importOriginal<typeof fs>();
  return {
    ...real,
    fsyncSync: (file: number) => {
      mockFs.steps.push(real.fstatSync(file).isDirectory() ? 'sync folder' : 'sync file');
      real.fsyncSync(file);
    },
    renameSync: (from: string, to: string) => {
      mockFs.steps.push('rename');
      real.renameSync(from, to);
    },
    writeSync: (file: number, bytes: Uint8Array, offset: number, length: number, position: number) => {
      if (mockFs.full) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
      // Write at most three bytes, to simulate a short write.
      return real.writeSync(file, bytes, offset, Math.min(length, 3), position);
    },
  };
});

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
  mockFs.steps.length = 0;
  mockFs.full = false;
});

describe('replaceFile', () => {
  it('syncs the file, renames it, and then syncs the folder', () => {
    const path = join(folder, 'kept.json');
    replaceFile(path, 'what is to be kept');
    expect(mockFs.steps).toEqual(['sync file', 'rename', 'sync folder']);
    expect(readFileSync(path, 'utf8')).toBe('what is to be kept');
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  it('gives the requested permissions to a new file, but not to an existing one', () => {
    const path = join(folder, 'kept.json');
    replaceFile(path, 'first', 0o644);
    replaceFile(path, 'second', 0o640);
    expect(statSync(path).mode & 0o777).toBe(0o644);
  });

  it('keeps the old contents and leaves no temporary file if the disk is full', () => {
    const path = join(folder, 'kept.json');
    writeFileSync(path, 'as it was');
    mockFs.full = true;
    expect(() => replaceFile(path, 'new')).toThrow('no space');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['kept.json'], 'as it was']);
  });

  it('overwrites a temporary file that a crashed process left', () => {
    const path = join(folder, 'kept.json');
    writeFileSync(`${path}.tmp`, 'half of an earlier and longer one');
    replaceFile(path, 'whole');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['kept.json'], 'whole']);
  });
});
