/*
 * Compares the history file with a plain list of what was stored. The generated steps overflow, drain and
 * refill its write queue, its page cache and its free space, on a disk that completes calls in any order.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { PendingReads, type ColdBytes } from '../../src/base/cold-store.ts';
import { HistoryFile } from '../../src/disk/history-file.ts';
import { Situations } from '../support/generated-runs.ts';
import { assertCovering } from '../support/assert-covering.ts';
import { MemoryFile } from '../support/memory-file.ts';

const SIZES = { slabBytes: 64, warmBytes: 0, pageBytes: 16, cachedPages: 6 };
/** More than the write queue holds. */
const BURST = 36;
/** Bytes that are not retained are released by this sweep. */
const SWEEPS_TO_RELEASE = 7;

const situations = new Situations(
  'a write past the full queue',
  'a retry after a full disk',
  'a release before the write',
  'a release during a prefetch',
  'a write into freed space',
  'a read from the cache',
  'a blocking read',
);

interface Stored {
  readonly handle: ColdBytes;
  readonly bytes: Buffer;
  readonly prefetches: PendingReads[];
  isWritten: boolean;
  openReads: number;
}

/** A step is a method of this class. Its random number `luck` selects the item and the range. */
class Run {
  readonly #diskCalls: (() => void)[] = [];
  readonly #raw = new MemoryFile((complete) => this.#diskCalls.push(complete));
  readonly #file = new HistoryFile(this.#raw, (error) => expect.fail(error.message), SIZES);
  /** Includes released items, so that the garbage collector has no part in a run. */
  readonly #all: Stored[] = [];
  #retained: Stored[] = [];

  put(luck: number): void {
    // No byte is zero, and neighboring items differ.
    const length = 1 + (luck % SIZES.slabBytes);
    const bytes = Buffer.from(Array.from({ length }, (_, at) => 1 + ((7 * at + this.#all.length) % 251)));
    const before = this.#file.status;

    // Like a node, this reuses the buffer as soon as the file allows it.
    const state = { bytes, prefetches: [], isWritten: false, openReads: 0 };
    const buffer = Uint8Array.from(bytes);
    const handle = this.#file.put(buffer, () => {
      buffer.fill(0);
      state.isWritten = true;
      situations.note('a write into freed space', this.#file.status.fileBytes === before.fileBytes);
    });
    situations.note('a write past the full queue', state.isWritten);

    const stored = Object.assign(state, { handle });
    this.#all.push(stored);
    this.#retained.push(stored);
  }

  putMany(luck: number): void {
    for (let count = 0; count < BURST; count += 1) this.put(luck + 13 * count);
  }

  read(luck: number): void {
    const { stored, at, length } = this.#pickRange(luck);
    const before = this.#file.status.blockingReads;
    const { view, start } = stored.handle.window(at, length);
    expectSame(
      new Uint8Array(view.buffer, view.byteOffset + start, length),
      stored.bytes.subarray(at, at + length),
    );

    const hasBlocked = this.#file.status.blockingReads > before;
    if (stored.isWritten) situations.note(hasBlocked ? 'a blocking read' : 'a read from the cache');
  }

  prefetch(luck: number): void {
    const { stored, at, length } = this.#pickRange(luck);
    const pending = new PendingReads();
    stored.prefetches.push(pending);
    if (!stored.handle.prefetch(at, length, pending)) return;

    const before = this.#file.status.blockingReads;
    this.read(luck);
    expect(this.#file.status.blockingReads, 'blocking reads of a range in memory').toBe(before);
  }

  readAll(luck: number): void {
    const { stored } = this.#pickRange(luck);
    stored.openReads += 1;
    stored.handle.readAll((bytes) => {
      stored.openReads -= 1;
      expectSame(bytes, stored.bytes);
    });
  }

  /** Releases about half of the items. A caller of `readAll` retains its item until it has the bytes. */
  release(luck: number): void {
    this.#retainOnly(this.#retained.filter(({ openReads }, at) => openReads > 0 || (at + luck) % 2 === 0));
  }

  completeOne(luck: number): void {
    this.#diskCalls.splice(luck % this.#diskCalls.length, 1)[0]?.();
  }

  completeAll(luck: number): void {
    while (this.#diskCalls.length > 0) this.completeOne(luck);
  }

  fillDisk(luck: number): void {
    this.#raw.isFull = true;
    this.#raw.copiesOnWrite = luck % 2 === 0;
  }

  freeDisk(): void {
    situations.note('a retry after a full disk', this.#file.status.writeError !== null);
    this.#raw.isFull = false;
    this.#file.retry();
  }

  /** Every call must complete, every item must be intact, and releasing them all must erase the file. */
  finish(): void {
    this.freeDisk();
    this.completeAll(0);
    expect(this.#file.status).toMatchObject({ unwrittenBytes: 0, writeError: null });
    expect(this.#all.filter((stored) => stored.openReads > 0 || isPrefetching(stored))).toEqual([]);
    for (const { handle, bytes } of this.#retained) expectSame(handle.readAllSync(), bytes);

    this.#retainOnly([]);
    this.completeAll(0);
    expect(this.#raw.bytes.some(Boolean), 'released bytes are left in the file').toBe(false);
  }

  #retainOnly(kept: Stored[]): void {
    const released = this.#retained.filter((stored) => !kept.includes(stored));
    situations.note('a release during a prefetch', released.some(isPrefetching));
    const { unwrittenBytes } = this.#file.status;

    this.#retained = kept;
    for (let sweep = 0; sweep < SWEEPS_TO_RELEASE; sweep += 1) {
      for (const { handle } of kept) handle.retain();
      this.#file.sweep();
    }
    situations.note('a release before the write', this.#file.status.unwrittenBytes < unwrittenBytes);
  }

  /** Picks from the three newest items, so that reads meet each other, and meet reused space. */
  #pickRange(luck: number): { readonly stored: Stored; readonly at: number; readonly length: number } {
    if (this.#retained.length === 0) this.put(luck);
    const newest = this.#retained.slice(-3);
    const stored = newest[luck % newest.length]!;
    const at = (luck >> 8) % stored.bytes.length;
    return { stored, at, length: 1 + ((luck >> 16) % (stored.bytes.length - at)) };
  }
}

const isPrefetching = ({ prefetches }: Stored): boolean => prefetches.some(({ isDone }) => !isDone);

function expectSame(found: Uint8Array, stored: Buffer): void {
  expect(Buffer.from(found).toString('hex')).toBe(stored.toString('hex'));
}

describe('HistoryFile under random writes, reads, releases and a full disk', () => {
  it('returns what was stored, completes every read, and erases what was released', async () => {
    const frequent = fc.constantFrom('put', 'read', 'prefetch', 'completeOne', 'completeAll', 'release');
    const rare = fc.constantFrom('putMany', 'readAll', 'fillDisk', 'freeDisk');
    const step = fc.tuple(fc.oneof({ arbitrary: frequent, weight: 7 }, rare), fc.nat());

    const property = fc.property(fc.array(fc.noBias(step), { maxLength: 150 }), (steps) => {
      const run = new Run();
      for (const [name, luck] of steps) run[name](luck);
      run.finish();
    });
    await assertCovering(property, 500, situations.reached);
  });
});
