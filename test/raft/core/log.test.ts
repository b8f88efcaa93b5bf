/*
 * The Raft core's in-memory log. `release(upTo, keepBytes)` frees the payloads of old entries, which then
 * exist only on disk (`isOnlyOnDisk`). `dropUpTo` discards entries entirely, and the last one discarded is
 * the log's base.
 *
 * `truncateFrom(index, commitIndex)` removes the entries from `index` on. `bytesBetween(after, upTo)` counts
 * the entries above `after`, each of which has `BYTES_PER_COMMAND` bytes here.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { EntryChunks } from '../../../src/raft/core/entry-chunks.ts';
import { isOnlyOnDisk } from '../../../src/raft/core/entry.ts';
import { RaftInvariantError } from '../../../src/raft/core/errors.ts';
import { logIndex, NO_INDEX, term } from '../../../src/raft/core/ids.ts';
import { Log } from '../../../src/raft/core/log.ts';
import { majorityOf, reachedByMajority } from '../../../src/raft/core/quorum.ts';
import { BYTES_PER_COMMAND, entryOf, logOf } from './support/entries.ts';
import { collectGarbage } from '../../support/heap.ts';
import { randomRuns } from '../../support/test-depth.ts';

describe('Log', () => {
  it('has last index 0 and last term 0 when empty', () => {
    const log = new Log([]);
    expect([log.lastIndex, log.lastTerm, log.termAt(NO_INDEX), log.termAt(logIndex(1))]).toEqual([
      0,
      0,
      0,
      undefined,
    ]);
  });

  it('limits a slice by bytes, but returns at least one entry', () => {
    const log = new Log(logOf(1, 1, 1, 1));
    const indexes = (maxBytes: number): readonly number[] =>
      log.slice(logIndex(2), logIndex(4), maxBytes).map(({ index }) => index);
    expect(indexes(1)).toEqual([2]);
    expect(indexes(2 * BYTES_PER_COMMAND)).toEqual([2, 3]);
    expect(indexes(1000)).toEqual([2, 3, 4]);
    expect(() => log.slice(logIndex(4), logIndex(5), 1000)).toThrow(RaftInvariantError);
  });

  it('counts the bytes in an index range, also after a truncation', () => {
    const log = new Log(logOf(1, 1, 1));
    log.truncateFrom(logIndex(2), NO_INDEX);
    log.append([entryOf(2, 2)]);
    expect(log.bytesBetween(NO_INDEX, logIndex(2))).toBe(2 * BYTES_PER_COMMAND);
    expect(log.bytesBetween(logIndex(2), logIndex(2))).toBe(0);
    expect(log.bytesBetween(logIndex(2), logIndex(1))).toBe(0);
  });

  it('releases payloads from memory, but keeps their terms and sizes', () => {
    const log = new Log(logOf(1, 1, 2, 2, 2));

    // Of entries 1 to 4, the newest two fit in `keepBytes`. So entries 3 to 5 stay in memory.
    const oldest = log.release(logIndex(4), 2 * BYTES_PER_COMMAND);
    expect(oldest?.index).toBe(3);
    expect([1, 2, 3].map((index) => isOnlyOnDisk(log.entryAt(logIndex(index))))).toEqual([true, true, false]);
    expect(log.bytesInMemory).toBe(3 * BYTES_PER_COMMAND);

    // The sizes and terms of the released entries are still known.
    expect(log.bytesBetween(NO_INDEX, logIndex(5))).toBe(5 * BYTES_PER_COMMAND);
    expect([log.findConflict(logOf(1, 1, 2)), log.firstIndexFromTerm(term(2))]).toEqual([null, 3]);

    // Releasing also works after a compaction, and a released entry cannot be truncated.
    log.dropUpTo(logIndex(1));
    expect(log.release(logIndex(5), 0)).toBeNull();
    expect(log.bytesInMemory).toBe(0);
    expect(() => log.truncateFrom(logIndex(5), NO_INDEX)).toThrow('has left memory');
  });

  it('releases only commands, and returns the oldest one that is still in memory', () => {
    // The caller reuses all memory before that entry, or all of it if there is none.
    const noop = (index: number) => ({ ...entryOf(1, index), kind: 'noop' as const });
    const log = new Log([noop(1), entryOf(1, 2), noop(3), entryOf(1, 4)]);

    expect(log.release(logIndex(2), 0)).toEqual(entryOf(1, 4));
    expect(log.entryAt(logIndex(1))).toEqual(noop(1));
    expect(log.release(logIndex(4), 0)).toBeNull();
  });

  it('finds the first conflicting or new entry', () => {
    const log = new Log(logOf(1, 2, 2));
    expect(log.findConflict(logOf(1, 2))).toBeNull();
    expect(log.findConflict(logOf(1, 3))).toBe(2);
    expect(log.findConflict(logOf(1, 2, 2, 2))).toBe(4);
  });

  it('finds the first and last index of a term', () => {
    const log = new Log(logOf(1, 1, 3, 3, 3, 7));
    // `firstIndexFromTerm` finds the first entry of that term or a later one, or else the index after the
    // log.
    expect([1, 2, 3, 7, 8].map((termNumber) => log.firstIndexFromTerm(term(termNumber)))).toEqual([
      1, 3, 3, 6, 7,
    ]);
    expect([0, 1, 2, 3, 7, 8].map((termNumber) => log.lastIndexOfTerm(term(termNumber)))).toEqual([
      null,
      2,
      null,
      5,
      6,
      null,
    ]);
  });

  it('throws on index gaps and decreasing terms', () => {
    expect(() => new Log([entryOf(1, 2)])).toThrow(RaftInvariantError);
    expect(() => new Log(logOf(2, 1))).toThrow(RaftInvariantError);
  });
});

describe('Log after compaction (§7)', () => {
  const LONG_LOG_LENGTH = 5000;
  /** A log with 100 entries of each term from 1 to 50. */
  const longLog = (): Log =>
    new Log(logOf(...Array.from({ length: LONG_LOG_LENGTH }, (_, offset) => 1 + Math.floor(offset / 100))));

  it('keeps the index and term of the last discarded entry, and nothing earlier', () => {
    const log = new Log(logOf(1, 1, 2, 2));
    log.dropUpTo(logIndex(3));
    expect([log.baseIndex, log.baseTerm, log.firstIndex, log.lastIndex]).toEqual([3, 2, 4, 4]);
    expect([2, 3, 4, 5].map((index) => log.termAt(logIndex(index)))).toEqual([undefined, 2, 2, undefined]);
    expect(() => log.entryAt(logIndex(3))).toThrow(RaftInvariantError);
    expect(() => log.slice(logIndex(3), logIndex(4), 1000)).toThrow(RaftInvariantError);
  });

  it('ignores a drop below its base, and throws on a drop beyond its end', () => {
    const log = new Log(logOf(1, 1, 1));
    log.dropUpTo(logIndex(2));
    log.dropUpTo(logIndex(1));
    expect(log.baseIndex).toBe(2);
    expect(() => {
      log.dropUpTo(logIndex(4));
    }).toThrow(RaftInvariantError);
  });

  it('matches an array model under random drops, truncations and appends', async () => {
    const step = fc.record({ kind: fc.constantFrom('drop', 'cut', 'append'), by: fc.nat({ max: 2500 }) });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
        const log = longLog();
        const model = Array.from(log.slice(logIndex(1), logIndex(LONG_LOG_LENGTH), Infinity));

        // The model is a plain array that never drops its start. Appended entries have term 60, above all
        // others.
        for (const { kind, by } of steps) {
          if (kind === 'drop') log.dropUpTo(logIndex(Math.min(log.lastIndex, log.baseIndex + by)));
          if (kind === 'cut')
            log.truncateFrom(logIndex(Math.max(log.firstIndex, log.lastIndex - by)), log.baseIndex);
          if (kind === 'append')
            log.append(Array.from({ length: by }, (_, offset) => entryOf(60, log.lastIndex + 1 + offset)));
          model.length = Math.min(model.length, log.lastIndex);
          for (let index = model.length + 1; index <= log.lastIndex; index += 1)
            model.push(log.entryAt(logIndex(index)));
        }

        const entries = log.slice(log.firstIndex, log.lastIndex, Infinity);
        expect(entries.length).toBe(log.lastIndex - log.baseIndex);
        expect(entries.every((entry, offset) => entry === model[log.baseIndex + offset])).toBe(true);
        expect(log.bytesBetween(log.baseIndex, log.lastIndex)).toBe(
          (log.lastIndex - log.baseIndex) * BYTES_PER_COMMAND,
        );
      }),
      { numRuns: randomRuns(60) },
    );
  });

  it('no longer holds discarded entries in its EntryChunks', async () => {
    const chunks = new EntryChunks(0);
    for (let index = 1; index <= 3000; index += 1) chunks.push(entryOf(1, index));
    const watched = [1, 2000, 2500, 2501].map((index) => new WeakRef(chunks.at(index)!));

    chunks.dropUpTo(2500);
    await collectGarbage();
    expect(watched.map((entry) => entry.deref()?.index)).toEqual([undefined, undefined, undefined, 2501]);
    expect([chunks.at(2500), chunks.at(2501)?.index, chunks.last]).toEqual([undefined, 2501, 3000]);

    // It can be emptied, and then continues at the next index.
    chunks.dropUpTo(3000);
    expect([chunks.base, chunks.last, chunks.at(3000)]).toEqual([3000, 3000, undefined]);
    chunks.push(entryOf(1, 3001));
    expect(chunks.at(3001)?.index).toBe(3001);
  });

  it('reports no conflict in the discarded prefix, which is committed', () => {
    const log = new Log(logOf(1, 2, 2));
    log.dropUpTo(logIndex(2));
    expect(log.findConflict(logOf(9, 9, 2))).toBeNull();
    expect(log.findConflict(logOf(1, 2, 3))).toBe(3);
  });

  it('finds the first and last index of a term among the remaining entries', () => {
    const log = new Log(logOf(1, 1, 3, 3, 7));
    log.dropUpTo(logIndex(3));
    expect([1, 3, 7, 8].map((termNumber) => log.firstIndexFromTerm(term(termNumber)))).toEqual([4, 4, 5, 6]);
    expect([1, 3, 7].map((termNumber) => log.lastIndexOfTerm(term(termNumber)))).toEqual([null, 4, 5]);

    // The base's term is still known, although its entry is gone.
    log.dropUpTo(logIndex(4));
    expect(log.lastIndexOfTerm(term(3))).toBe(4);
  });

  it('is empty after a reset to a snapshot, and continues from its index', () => {
    const log = new Log(logOf(1, 1, 1));
    log.reset({ index: logIndex(9), term: term(4) }, 77);
    expect([log.firstIndex, log.lastIndex, log.lastTerm, log.lastClusterTimeMs]).toEqual([10, 9, 4, 77]);
    log.append([entryOf(4, 10)]);
    expect(log.bytesBetween(logIndex(9), logIndex(10))).toBe(BYTES_PER_COMMAND);
  });
});

describe('majority arithmetic', () => {
  it('majorityOf returns the size of a majority for one to seven voters', () => {
    expect([1, 2, 3, 4, 5, 6, 7].map(majorityOf)).toEqual([1, 2, 2, 3, 3, 4, 4]);
  });

  it('reachedByMajority returns the highest value that a majority has reached', () => {
    expect(reachedByMajority([5])).toBe(5);
    expect(reachedByMajority([5, 1, 3])).toBe(3);
    expect(reachedByMajority([4, 1, 2, 3])).toBe(2);
    expect(reachedByMajority([100, 9, 80, 7, 10])).toBe(10);
  });
});
