import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import type * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { replaceFile } from '../../src/disk/durable-files.ts';

const told = vi.hoisted(() => ({ steps: [] as string[], full: false }));

vi.mock('node:fs', async (importOriginal) => {
  const real = await importOriginal<typeof fs>();
  return {
    ...real,
    fsyncSync: (file: number) => {
      told.steps.push(real.fstatSync(file).isDirectory() ? 'sync folder' : 'sync file');
      real.fsyncSync(file);
    },
    renameSync: (from: string, to: string) => {
      told.steps.push('rename');
      real.renameSync(from, to);
    },
    writeSync: (file: number, bytes: Uint8Array, offset: number, length: number, position: number) => {
      if (told.full) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
      // Less than was asked for, as the system may.
      return real.writeSync(file, bytes, offset, Math.min(length, 3), position);
    },
  };
});

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-files-'));
  told.steps.length = 0;
  told.full = false;
});

afterEach(() => rmSync(folder, { recursive: true }));

describe('a file that is kept', () => {
  it('is whole on the disk before it gets its name, and its name is on the disk before anybody relies on it', () => {
    const path = join(folder, 'kept.json');
    replaceFile(path, 'what is to be kept');
    expect(told.steps).toEqual(['sync file', 'rename', 'sync folder']);
    expect(readFileSync(path, 'utf8')).toBe('what is to be kept');
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  it('stays as it was when there is no room for the new one, of which nothing is left', () => {
    const path = join(folder, 'kept.json');
    writeFileSync(path, 'as it was');
    told.full = true;
    expect(() => replaceFile(path, 'new')).toThrow('no space');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['kept.json'], 'as it was']);
  });

  it('is written over what a process left behind that died at it', () => {
    const path = join(folder, 'kept.json');
    writeFileSync(`${path}.tmp`, 'half of an earlier and longer one');
    replaceFile(path, 'whole');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['kept.json'], 'whole']);
  });
});
