import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import type { Entry } from '../../../src/raft/core/entry.ts';
import type { LogIndex, Term } from '../../../src/raft/core/ids.ts';
import { randomRuns } from '../../support/random-runs.ts';
import { at, batchOf, entryOf, LogLab } from './log-lab.ts';

const names = (...entries: readonly (readonly [index: number, term: number])[]) =>
  entries.map(([index, term]) => ({ index: index as LogIndex, term: term as Term }));

function readBack(lab: LogLab, wanted: ReturnType<typeof names>): readonly string[] | null {
  let read: readonly Entry[] | null | undefined;
  lab.store.readEntries!(wanted, (entries) => (read = entries));
  lab.disk.completeAll();
  if (read === undefined) throw new Error('the log has not answered');
  return (
    read?.map(({ index, term, payload }) => `${index}@${term} ${Buffer.from(payload).toString()}`) ?? null
  );
}

function opened(segmentBytes?: number): LogLab {
  const lab = new LogLab(segmentBytes);
  lab.open();
  return lab;
}

/** A log over several segments. */
function longLog(): LogLab {
  const lab = opened(16_384);
  for (let index = 1; index <= 60; index += 1) {
    lab.appendDurably(batchOf({ entries: [entryOf(index, 1, `${index} ${'x'.repeat(1_000)}`)] }));
  }
  return lab;
}

it('reads entries back, over the ends of segments, and goes on from there', () => {
  const lab = longLog();
  const from = (first: number, count: number) =>
    names(...Array.from({ length: count }, (_, place) => [first + place, 1] as const));
  expect(lab.disk.list().filter((name) => name.startsWith('log-')).length).toBeGreaterThan(3);
  expect(readBack(lab, from(5, 30))?.map((text) => text.split(' ', 2))).toEqual(
    from(5, 30).map(({ index }) => [`${index}@1`, `${index}`]),
  );
  expect(readBack(lab, from(35, 26))).toHaveLength(26);
});

it('reads a large entry', () => {
  const lab = opened();
  const text = 'y'.repeat(1_000_000);
  lab.appendDurably(batchOf({ entries: [entryOf(1, 1), entryOf(2, 1, text), entryOf(3, 1)] }));
  lab.disk.completeAll();
  expect(readBack(lab, names([2, 1], [3, 1]))).toEqual([`2@1 ${text}`, '3@1 entry 3']);
});

it('gives the entry of the term that the log has, not one that was cut off at the same place', () => {
  const lab = opened();
  lab.appendDurably(batchOf({ entries: [entryOf(1, 1), entryOf(2, 1, 'cut off')] }));
  lab.appendDurably(batchOf({ truncateFrom: 2, entries: [entryOf(2, 3, 'there')] }));
  lab.disk.completeAll();
  expect(readBack(lab, names([1, 1], [2, 3]))).toEqual(['1@1 entry 1', '2@3 there']);
});

it('tells what is damaged from what cannot be read for now', () => {
  const hindranceTo = (lab: LogLab, index: number): string => {
    let told = 'none';
    lab.store.readEntries!(names([index, 1]), (entries, hindrance) => {
      if (entries === null) told = hindrance ?? 'for-ever';
    });
    lab.disk.completeAll();
    return told;
  };
  const lab = longLog();
  expect(hindranceTo(lab, 20)).toBe('none');
  lab.disk.failNext('read', 'too-many-files');
  expect(hindranceTo(lab, 20)).toBe('for-now');
  lab.disk.failNext('read', 'io');
  expect(hindranceTo(lab, 20)).toBe('for-ever');
  const [, second = ''] = lab.disk.list();
  lab.disk.destroy(second);
  expect(hindranceTo(lab, 20)).toBe('for-now');
});

it('says so when entries cannot be read: dropped, never there, or damaged', () => {
  const lab = longLog();
  expect(readBack(lab, names([61, 1]))).toBeNull();
  lab.store.dropUpTo(at(40, 1).index);
  lab.disk.completeAll();
  expect(readBack(lab, names([5, 1]))).toBeNull();
  const name = lab.disk
    .list()
    .findLast((file) => file.startsWith('log-') && lab.disk.readFile(file)[5_000] !== 0)!;
  lab.disk.overwrite(name, 4_096, new Uint8Array(12_000).fill(7));
  expect(readBack(lab, names([59, 1], [60, 1]))).toBeNull();
});

it('gives the wanted entries or none while the log is truncated, and always those that stay', () => {
  const step = fc.record({
    kind: fc.constantFrom('append', 'append', 'truncate', 'read', 'disk'),
    size: fc.nat(1_000),
  });
  const textOf = (index: number, term: number): string => `${index} of ${term} ${'x'.repeat(1_000)}`;
  const check = (steps: readonly { kind: string; size: number }[]): void => {
    const lab = opened(16_384);
    const terms: number[] = [];
    const durable = new Set<string>();
    let term = 1;
    let reading = 0;
    const read = (from: number, count: number): void => {
      const wanted = names(...terms.map((of, place) => [place + 1, of] as const).slice(from, from + count));
      if (!wanted.every((name) => durable.has(`${name.index}@${name.term}`))) return;
      reading += 1;
      lab.store.readEntries!(wanted, (entries) => {
        reading -= 1;
        if (entries === null && wanted.some((name) => terms[name.index - 1] !== name.term)) return;
        const texts = entries?.map(({ payload }) => Buffer.from(payload).toString());
        expect(texts).toEqual(wanted.map((name) => textOf(name.index, name.term)));
      });
    };
    for (const { kind, size } of steps) {
      if (kind === 'read') read(size % (terms.length + 1), 1 + (size % 20));
      else if (kind === 'disk') for (let count = size % 12; count > 0; count -= 1) lab.disk.completeNext();
      else {
        const truncates = kind === 'truncate' && terms.length > 0;
        if (truncates) [terms.length, term] = [size % terms.length, term + 1];
        const from = terms.length + 1;
        const entries = Array.from({ length: 1 + (size % 9) }, () =>
          entryOf(terms.push(term), term, textOf(terms.length, term)),
        );
        lab.store.append(batchOf({ entries, ...(truncates ? { truncateFrom: from } : {}) }), () => {
          for (const entry of entries) durable.add(`${entry.index}@${entry.term}`);
        });
      }
    }
    lab.disk.completeAll();
    for (const from of terms.keys()) read(from, 2);
    lab.disk.completeAll();
    expect(reading).toBe(0);
  };
  fc.assert(fc.property(fc.array(fc.noBias(step), { minLength: 40, maxLength: 80 }), check), {
    numRuns: randomRuns(120),
  });
});

describe('read positions', () => {
  /** Returns a function that reads four entries of a long segment, and counts the reads from disk. */
  function longSegment(): (first: number) => number {
    const lab = opened(4 * 2 ** 20);
    const payload = new Uint8Array(15_000);
    const entries = Array.from({ length: 260 }, (_, n) => entryOf(n + 1, 1, payload));
    lab.appendDurably(batchOf({ entries }));
    const reads = vi.spyOn(lab.disk, 'read');
    return (first) => {
      reads.mockClear();
      expect(readBack(lab, names([first, 1], [first + 1, 1], [first + 2, 1], [first + 3, 1]))).toHaveLength(
        4,
      );
      return reads.mock.calls.length;
    };
  }

  it('are kept for a slow reader beside a fast one', () => {
    const diskReads = longSegment();
    expect(diskReads(240)).toBeGreaterThan(10);
    for (let first = 1; first < 200; first += 4) diskReads(first);
    expect(diskReads(244)).toBe(1);
  });

  it('are kept for each of two readers of the same entries', () => {
    const diskReads = longSegment();
    for (const first of [240, 240]) diskReads(first);
    expect([244, 244, 248, 252, 248, 252].map(diskReads)).toEqual([1, 1, 1, 1, 1, 1]);
  });
});
