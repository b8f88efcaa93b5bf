/* Tests `readEntries`, which reads entries back from the log's segment files, here on a simulated disk. */

import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import type { Entry } from '../../../src/raft/core/entry.ts';
import type { LogIndex, Term } from '../../../src/raft/core/ids.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { positionOf, batchOf, entryOf, LogFixture } from './log-fixture.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';

/** Builds the index and term of each entry to read. */
const positions = (...entries: readonly (readonly [index: number, term: number])[]) =>
  entries.map(([index, term]) => ({ index: index as LogIndex, term: term as Term }));

/** Reads the entries as "index@term payload", or returns null if the read fails. */
function readBack(fixture: LogFixture, wanted: ReturnType<typeof positions>): readonly string[] | null {
  let read: readonly Entry[] | null | undefined;
  fixture.store.readEntries!(wanted, (entries) => (read = entries));
  fixture.disk.completeAll();
  if (read === undefined) throw new Error('the log has not answered');
  return (
    read?.map(({ index, term, payload }) => `${index}@${term} ${Buffer.from(payload).toString()}`) ?? null
  );
}

function openLog(segmentBytes?: number): LogFixture {
  const fixture = new LogFixture(segmentBytes);
  fixture.open();
  return fixture;
}

/** A log of 60 entries that spans several segments. */
function longLog(): LogFixture {
  const fixture = openLog(16_384);
  for (let index = 1; index <= 60; index += 1) {
    fixture.appendDurably(batchOf({ entries: [entryOf(index, 1, `${index} ${'x'.repeat(1_000)}`)] }));
  }
  return fixture;
}

it('reads entries across segment boundaries, in consecutive calls', () => {
  const fixture = longLog();
  const from = (first: number, count: number) =>
    positions(...Array.from({ length: count }, (_, offset) => [first + offset, 1] as const));

  expect(fixture.disk.list().filter((name) => name.startsWith('log-')).length).toBeGreaterThan(3);
  // Each text starts with "index@term", followed by the index that `longLog` put into the payload.
  expect(readBack(fixture, from(5, 30))?.map((text) => text.split(' ', 2))).toEqual(
    from(5, 30).map(({ index }) => [`${index}@1`, `${index}`]),
  );
  // The next call reads the rest, entries 35 to 60.
  expect(readBack(fixture, from(35, 26))).toHaveLength(26);
});

it('reads an entry of 1 MB', () => {
  const fixture = openLog();
  const text = 'y'.repeat(1_000_000);
  fixture.appendDurably(batchOf({ entries: [entryOf(1, 1), entryOf(2, 1, text), entryOf(3, 1)] }));
  fixture.disk.completeAll();
  expect(readBack(fixture, positions([2, 1], [3, 1]))).toEqual([`2@1 ${text}`, '3@1 entry 3']);
});

it('returns the current entry at an index, not the truncated one that it replaced', () => {
  const fixture = openLog();
  fixture.appendDurably(batchOf({ entries: [entryOf(1, 1), entryOf(2, 1, 'cut off')] }));
  fixture.appendDurably(batchOf({ truncateFrom: 2, entries: [entryOf(2, 3, 'there')] }));
  fixture.disk.completeAll();
  expect(readBack(fixture, positions([1, 1], [2, 3]))).toEqual(['1@1 entry 1', '2@3 there']);
});

it('distinguishes permanent read failures from temporary ones', () => {
  const readFailureAt = (fixture: LogFixture, index: number): string => {
    let failure = 'none';
    fixture.store.readEntries!(positions([index, 1]), (entries, cause) => {
      if (entries === null) failure = cause ?? 'for-ever';
    });
    fixture.disk.completeAll();
    return failure;
  };

  const fixture = longLog();
  expect(readFailureAt(fixture, 20)).toBe('none');
  fixture.disk.failNext('read', 'too-many-files');
  expect(readFailureAt(fixture, 20)).toBe('for-now');
  fixture.disk.failNext('read', 'io');
  expect(readFailureAt(fixture, 20)).toBe('for-ever');

  // Entry 20 is in the second segment. A missing file counts as temporary, because it may have been
  // compacted.
  const [, second = ''] = fixture.disk.list();
  fixture.disk.destroy(second);
  expect(readFailureAt(fixture, 20)).toBe('for-now');
});

it('returns null for entries that are compacted, missing or damaged', () => {
  const fixture = longLog();
  // The log ends at entry 60.
  expect(readBack(fixture, positions([61, 1]))).toBeNull();

  // Entry 5 is compacted.
  fixture.store.dropUpTo(positionOf(40, 1).index);
  fixture.disk.completeAll();
  expect(readBack(fixture, positions([5, 1]))).toBeNull();

  // Overwrite the records of the last used segment, which start at byte 4096.
  const lastUsedSegment = fixture.disk
    .list()
    .findLast((file) => file.startsWith('log-') && fixture.disk.readFile(file)[5_000] !== 0)!;
  fixture.disk.overwrite(lastUsedSegment, 4_096, new Uint8Array(12_000).fill(7));
  expect(readBack(fixture, positions([59, 1], [60, 1]))).toBeNull();
});

it('never returns wrong entries during truncations, and always returns retained ones', async () => {
  // `size` is a random number from which each step derives its position and count.
  const step = fc.record({
    kind: fc.constantFrom('append', 'append', 'truncate', 'read', 'disk'),
    size: fc.nat(1_000),
  });
  const textOf = (index: number, term: number): string => `${index} of ${term} ${'x'.repeat(1_000)}`;
  const situations = new Situations('a truncation during a read', 'several reads at once');
  const check = (steps: readonly { kind: string; size: number }[]): void => {
    const fixture = openLog(16_384);
    // The expected log, as the term of each entry. `durable` has "index@term" of each acknowledged entry.
    const terms: number[] = [];
    const durable = new Set<string>();
    let term = 1;
    let pendingReads = 0;

    // Reads up to `count` entries after the first `from`, if all of them are durable, and checks their texts.
    const read = (from: number, count: number): void => {
      const wanted = positions(
        ...terms.map((entryTerm, offset) => [offset + 1, entryTerm] as const).slice(from, from + count),
      );
      if (!wanted.every((position) => durable.has(`${position.index}@${position.term}`))) return;
      pendingReads += 1;
      fixture.store.readEntries!(wanted, (entries) => {
        pendingReads -= 1;
        // A read may fail only if one of its entries was truncated meanwhile.
        if (entries === null && wanted.some((position) => terms[position.index - 1] !== position.term))
          return;
        const texts = entries?.map(({ payload }) => Buffer.from(payload).toString());
        expect(texts).toEqual(wanted.map((position) => textOf(position.index, position.term)));
      });
    };

    for (const { kind, size } of steps) {
      if (kind === 'read') read(size % (terms.length + 1), 1 + (size % 20));
      else if (kind === 'disk')
        for (let count = size % 12; count > 0; count -= 1) fixture.disk.completeNext();
      else {
        // A truncation shortens the log and starts a new term. Either kind of step then appends entries.
        const truncates = kind === 'truncate' && terms.length > 0;
        situations.note('a truncation during a read', truncates && pendingReads > 0);
        situations.note('several reads at once', pendingReads > 1);
        if (truncates) [terms.length, term] = [size % terms.length, term + 1];
        const from = terms.length + 1;
        const entries = Array.from({ length: 1 + (size % 9) }, () =>
          entryOf(terms.push(term), term, textOf(terms.length, term)),
        );
        fixture.store.append(batchOf({ entries, ...(truncates ? { truncateFrom: from } : {}) }), () => {
          for (const entry of entries) durable.add(`${entry.index}@${entry.term}`);
        });
      }
    }

    // In the end, every entry can be read, and every read has been answered.
    fixture.disk.completeAll();
    for (const from of terms.keys()) read(from, 2);
    fixture.disk.completeAll();
    expect(pendingReads).toBe(0);
  };
  const steps = fc.array(fc.noBias(step), { minLength: 40, maxLength: 80 });
  await assertCovering(fc.property(steps, check), randomRuns(120), situations.reached);
});

describe('cached read positions', () => {
  /**
   * Returns a function that reads four entries of a long segment, and returns how many disk reads that took.
   */
  function longSegment(): (first: number) => number {
    const fixture = openLog(4 * 2 ** 20);
    const payload = new Uint8Array(15_000);
    const entries = Array.from({ length: 260 }, (_, n) => entryOf(n + 1, 1, payload));
    fixture.appendDurably(batchOf({ entries }));
    const reads = vi.spyOn(fixture.disk, 'read');
    return (first) => {
      reads.mockClear();
      expect(
        readBack(fixture, positions([first, 1], [first + 1, 1], [first + 2, 1], [first + 3, 1])),
      ).toHaveLength(4);
      return reads.mock.calls.length;
    };
  }

  it('survive for a slow reader while a fast one reads elsewhere', () => {
    const diskReads = longSegment();
    // Without a cached position, the segment is scanned from its start.
    expect(diskReads(240)).toBeGreaterThan(10);

    // The fast reader makes 50 calls, more than the cache has positions. The slow one then continues.
    for (let first = 1; first < 200; first += 4) diskReads(first);
    expect(diskReads(244)).toBe(1);
  });

  it('are kept for each of two readers of the same entries', () => {
    const diskReads = longSegment();
    for (const first of [240, 240]) diskReads(first);
    // Each reader continues where it stopped, in any order, with a single disk read.
    expect([244, 244, 248, 252, 248, 252].map(diskReads)).toEqual([1, 1, 1, 1, 1, 1]);
  });
});
