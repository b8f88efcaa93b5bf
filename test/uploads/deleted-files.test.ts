/*
 * `DeletedFiles` remembers the IDs of recently deleted files, so that their upload tickets (signed
 * permissions to upload one file) cannot be used again. It appends a line "ID TIME" to a file for each.
 * `isCompleteSince(time)` is true if it still has every deletion since then. Calling `open()` again simulates
 * a restart.
 */

import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DeletedFiles, MAX_DELETED } from '../../src/uploads/deleted-files.ts';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { TestFileClock } from './test-file-clock.ts';

const DAY_MS = 24 * 3_600_000;
const idOf = (number: number): string => number.toString(16).padStart(32, '0');

describe('DeletedFiles', () => {
  let parent: string;
  let clock: TestFileClock;
  const open = (): DeletedFiles => new DeletedFiles(new FileFolder(join(parent, 'files'), 0), clock);
  const path = (): string => join(parent, 'files/deleted');

  beforeEach(() => {
    parent = temporaryFolder();
    clock = new TestFileClock();
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() });
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  it('keeps the entries before and after a torn line', async () => {
    await open().add([idOf(1), idOf(2), idOf(3)]);
    appendFileSync(path(), '\n00000');
    await open().add([idOf(4)]);
    // 5 was never added.
    expect([1, 3, 4, 5].map((number) => open().has(idOf(number)))).toEqual([true, true, true, false]);
  });

  it('forgets a deletion after a day, also on disk', async () => {
    const deleted = open();
    await deleted.add([idOf(1), idOf(2), idOf(3)]);
    clock.skip(DAY_MS);
    expect(deleted.has(idOf(1))).toBe(false);
    await deleted.add([idOf(4)]);
    expect(readFileSync(path(), 'utf8')).toBe(`\n${idOf(4)} ${clock.dateMs()}`);
  });

  it('reports an incomplete list after newer deletions evict an entry, also after a restart', async () => {
    const deleted = open();
    const issuedAtMs = Date.now() - 1;
    await deleted.add([idOf(0)]);
    expect(deleted.isCompleteSince(issuedAtMs)).toBe(true);

    // These deletions fill the list, and so evict the first one.
    clock.skip(1_000);
    await deleted.add(Array.from({ length: MAX_DELETED }, (_, at) => idOf(at + 1)));
    for (const instance of [deleted, open()]) {
      expect([instance.has(idOf(0)), instance.has(idOf(1))]).toEqual([false, true]);
      // The list is no longer complete for a ticket from before that deletion, but is for a new one.
      expect([instance.isCompleteSince(issuedAtMs), instance.isCompleteSince(clock.dateMs() + 1)]).toEqual([
        false,
        true,
      ]);
    }
  });
});
