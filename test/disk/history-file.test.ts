/*
 * The history file holds message bytes that were moved out of memory ("cold" bytes). `file.put` stores bytes
 * and returns a handle, whose `window(offset, length)` reads a range. `SmallHistory` is such a file with
 * small limits on a fake disk, `raw`, whose I/O completes on `settle()`.
 */

import * as fc from 'fast-check';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { HistoryFile, HistoryReadError } from '../../src/disk/history-file.ts';
import { UnnamedFile } from '../../src/disk/unnamed-file.ts';
import { PendingReads, type ColdBytes } from '../../src/base/cold-store.ts';
import { SmallHistory } from '../support/history-in-file.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/**
 * A pattern without zeros that differs by seed. Its period is a prime, so a read at a wrong offset is
 * noticed.
 */
const bytesOf = (length: number, seed = 1): Uint8Array =>
  Uint8Array.from({ length }, (_, at) => 1 + ((at * 7 + seed) % 251));

function windowOf(cold: ColdBytes, at: number, length: number): Uint8Array {
  const { view, start } = cold.window(at, length);
  return new Uint8Array(view.buffer, view.byteOffset + start, length);
}

function historyWithBytes(length: number): SmallHistory & { readonly cold: ColdBytes } {
  const history = new SmallHistory();
  const cold = history.file.put(bytesOf(length));
  history.raw.settle();
  return Object.assign(history, { cold });
}

/** Runs the file's garbage collection, which frees the bytes that have not been retained for a few sweeps. */
function sweep({ file, raw }: SmallHistory, times: number, retained?: ColdBytes): void {
  for (let done = 0; done < times; done++) {
    retained?.retain();
    file.sweep();
    raw.settle();
  }
}

describe('HistoryFile', () => {
  it('returns any range of the stored bytes, before and after they are written (property)', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 1_000 }), fc.nat(), fc.nat(), (length, offsetSeed, countSeed) => {
        const { file, raw } = new SmallHistory();
        const bytes = bytesOf(length);
        const cold = file.put(bytes);
        const at = offsetSeed % length;
        const count = 1 + (countSeed % (length - at));
        expect(windowOf(cold, at, count)).toEqual(bytes.subarray(at, at + count));

        raw.settle();
        expect(file.status.unwrittenBytes).toBe(0);
        expect(windowOf(cold, at, count)).toEqual(bytes.subarray(at, at + count));
        expect(cold.readAllSync()).toEqual(bytes);
      }),
    );
  });

  it('frees the memory of written bytes for reuse, unless a reader received them before the write', () => {
    const { file, raw } = new SmallHistory();
    const freed: string[] = [];
    file.put(bytesOf(300), () => freed.push('unread'));
    file.put(bytesOf(300), () => freed.push('readAll')).readAll(() => undefined);
    file.put(bytesOf(300), () => freed.push('readAllSync')).readAllSync();
    raw.settle();
    expect(freed).toEqual(['unread']);
  });

  it('reuses the memory of evicted pages while a long history is read', () => {
    // The cache holds four of these fifty pages.
    const bytes = bytesOf(50 * 128);
    const { raw, cold } = historyWithBytes(bytes.length);

    const buffers = new Set<ArrayBufferLike>();
    for (let at = 0; at < bytes.length; at += 128) {
      cold.prefetch(at, 128, new PendingReads());
      raw.settle();
      const page = windowOf(cold, at, 128);
      expect(page).toEqual(bytes.subarray(at, at + 128));
      buffers.add(page.buffer);
    }
    expect(buffers.size).toBe(5);
  });

  it('reads a prefetched range without blocking', () => {
    const { file, raw, cold } = historyWithBytes(1_000);
    const pending = new PendingReads();
    expect(cold.prefetch(100, 400, pending)).toBe(false);
    const done = vi.fn<() => void>();
    pending.whenDone(done);
    expect(done).not.toHaveBeenCalled();

    raw.settle();
    expect(done).toHaveBeenCalledOnce();
    expect(windowOf(cold, 100, 400)).toEqual(bytesOf(1_000).subarray(100, 500));
    expect(file.status.blockingReads).toBe(0);
  });

  describe.each(['error', 'flipped-bit', 'stale', 'misdirected'] as const)(
    'with a faulty read (%s)',
    (fault) => {
      it('reports the failure before a blocking read throws', () => {
        const { raw, cold, failures } = historyWithBytes(1_000);
        raw.misread = () => fault;
        expect(() => cold.window(0, 10)).toThrow(HistoryReadError);
        expect(failures).toMatchObject([{ code: 'HISTORY_UNREADABLE' }]);
      });

      it('reports the failure, and never completes a pending prefetch', () => {
        const { raw, cold, failures } = historyWithBytes(1_000);
        raw.misread = () => fault;
        const pending = new PendingReads();
        cold.prefetch(0, 10, pending);
        raw.settle();
        expect(failures).toHaveLength(1);
        expect(pending.isDone).toBe(false);
      });
    },
  );

  it('keeps bytes in memory while the disk is full, and writes them on a retry', () => {
    const { file, raw } = new SmallHistory();
    raw.isFull = true;
    const handles = Array.from({ length: 50 }, (_, seed) => file.put(bytesOf(300, seed)));
    file.retry();
    raw.settle();
    expect(file.status).toMatchObject({ writeError: expect.stringMatching(/ENOSPC/) });
    // Nearly all of the 50 × 300 bytes are still in memory.
    expect(file.status.unwrittenBytes).toBeGreaterThan(14_000);
    expect(handles[7]?.readAllSync()).toEqual(bytesOf(300, 7));

    raw.isFull = false;
    file.retry();
    raw.settle();
    expect(file.status).toMatchObject({ unwrittenBytes: 0, writeError: null });
    for (const [seed, cold] of handles.entries()) expect(cold.readAllSync()).toEqual(bytesOf(300, seed));
  });

  it('limits the unwritten bytes while the disk is slow', () => {
    const { file } = new SmallHistory();
    for (let count = 0; count < 500; count++) file.put(bytesOf(100));
    // 50,000 bytes were stored, and the disk has completed no write.
    expect(file.status.unwrittenBytes).toBeLessThan(4_000);
  });

  it('zeroes bytes that are no longer retained, and reuses their space', () => {
    const history = historyWithBytes(300);
    const { file, raw, cold } = history;

    // While they are retained, the bytes survive any number of sweeps.
    sweep(history, 20, cold);
    expect(windowOf(cold, 0, 300)).toEqual(bytesOf(300));

    sweep(history, 6);
    expect(raw.bytes.every((byte) => byte === 0)).toBe(true);

    // The next bytes fit into the freed space, so the file does not grow.
    const next = file.put(bytesOf(290, 9));
    raw.settle();
    expect(file.status.fileBytes).toBe(300);
    expect(windowOf(next, 0, 290)).toEqual(bytesOf(290, 9));
    expect(() => cold.window(0, 10)).toThrow(/released/);
  });
});

describe('HistoryFile on a real disk', () => {
  it('is created once its folder exists, and leaves no directory entry', async () => {
    const parent = temporaryFolder();
    const folder = join(parent, 'missing');
    const file = new HistoryFile(new UnnamedFile(join(folder, 'history.tmp')), () => undefined);
    onTestFinished(async () => {
      await file.close();
    });
    const cold = file.put(bytesOf(40_000));
    await vi.waitFor(() => expect(file.status.writeError).toMatch(/ENOENT/), 60_000);

    mkdirSync(folder);
    file.retry();
    await vi.waitFor(() => expect(file.status.unwrittenBytes).toBe(0), 60_000);

    expect(readdirSync(folder)).toEqual([]);
    expect(windowOf(cold, 16_000, 1_000)).toEqual(bytesOf(40_000).subarray(16_000, 17_000));
    expect(await new Promise((resolve) => cold.readAll(resolve))).toEqual(bytesOf(40_000));
  });
});
