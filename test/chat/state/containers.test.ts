/*
 * The copy-on-write containers of the chat's state. `freeze()` and `copy()` return versions that a snapshot
 * can read while the original changes. `InFlightQueue` holds a connection's unconfirmed messages, numbered by
 * their ordinal. `IdList` is a sorted list of message IDs, stored in chunks.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { accountIndex, messageId } from '../../../src/chat/ids.ts';
import { ChunkedList, CowMap } from '../../../src/chat/state/containers/copy-on-write.ts';
import { IdList, InFlightQueue } from '../../../src/chat/state/containers/message-lists.ts';

describe('CowMap', () => {
  it('behaves like a Map, and never changes a frozen version', async () => {
    const key = fc.oneof(
      fc.nat(20).map((n) => `k${n}`),
      fc.constantFrom('__proto__', 'constructor'),
    );
    const step = fc.oneof(
      fc.record({ kind: fc.constant('set' as const), key, value: fc.nat() }),
      fc.record({ kind: fc.constant('delete' as const), key }),
      fc.record({ kind: fc.constant('freeze' as const) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { size: 'max', maxLength: 100 }), (steps) => {
        const map = new CowMap<string, number>();
        const model = new Map<string, number>();
        const frozen: [ReturnType<typeof map.freeze>, Map<string, number>][] = [];

        for (const operation of steps) {
          if (operation.kind === 'set') {
            map.set(operation.key, operation.value);
            model.set(operation.key, operation.value);
          } else if (operation.kind === 'delete') {
            map.delete(operation.key);
            model.delete(operation.key);
          } else frozen.push([map.freeze(), new Map(model)]);

          if (operation.kind === 'freeze') continue;
          expect(map.get(operation.key)).toBe(model.get(operation.key));
          expect(map.has(operation.key)).toBe(model.has(operation.key));
        }
        frozen.push([map.freeze(), model]);

        for (const [version, expected] of [[map, model] as const, ...frozen]) {
          expect(version.size).toBe(expected.size);
          for (const [key, value] of expected) expect(version.get(key)).toBe(value);
          expect([...version.values()]).toHaveLength(expected.size);
        }
      }),
    );
  });
});

describe('ChunkedList', () => {
  it('keeps indexes stable, skips cleared entries, and never changes a frozen version', () => {
    const list = new ChunkedList<number>();
    for (let i = 0; i < 3000; i++) list.append(i);

    // Clearing an index twice, or one that does not exist, changes nothing.
    const frozen = list.freeze();
    for (let i = 0; i < 2500; i++) list.clear(i);
    list.clear(0);
    list.clear(99_999);
    list.append(3000);

    expect([list.length, [...list.freeze().values()].length]).toEqual([3001, 501]);
    expect([list.at(0), list.at(2499), list.at(2500), list.at(3000), list.at(3001)]).toEqual([
      undefined,
      undefined,
      2500,
      3000,
      undefined,
    ]);

    // The frozen version still has the first 3,000 entries, and no other.
    expect([frozen.length, frozen.at(0), frozen.at(2999), frozen.at(3000)]).toEqual([
      3000,
      0,
      2999,
      undefined,
    ]);
    expect([...frozen.values()]).toHaveLength(3000);
    expect([...list.freeze().values()]).toHaveLength(501);
  });
});

describe('InFlightQueue', () => {
  const entry = (ordinal: number) => ({
    ordinal,
    by: 'push' as const,
    message: messageId(ordinal),
    account: accountIndex(1),
  });

  it('supports dropping from the front, lookup by ordinal, and independent copies', () => {
    const queue = new InFlightQueue();
    for (let i = 1; i <= 500; i++) queue.add(entry(i));
    for (let i = 1; i <= 300; i++) queue.dropFirst();
    const copy = queue.copy();

    // 301 to 500 are left. Taking out the odd ones leaves the 100 even ones, and does not affect the copy.
    // `after(ordinal, max)` returns at most `max` later entries.
    expect(queue.extract(({ ordinal }) => ordinal % 2 === 1)).toHaveLength(100);
    expect(queue.after(397, 2).map(({ ordinal }) => ordinal)).toEqual([398, 400]);
    expect(queue.after(0, 1).map(({ ordinal }) => ordinal)).toEqual([302]);
    expect([queue.size, copy.size, copy.first?.ordinal]).toEqual([100, 200, 301]);

    // Dropping from an empty queue does nothing.
    const empty = new InFlightQueue();
    empty.dropFirst();
    expect([empty.size, empty.first, empty.after(0, 9)]).toEqual([0, undefined, []]);
  });
});

describe('IdList', () => {
  it('behaves like a sorted array, and never changes a copy', async () => {
    const step = fc.oneof(
      {
        weight: 6,
        arbitrary: fc.record({ kind: fc.constant('add' as const), by: fc.integer({ min: 1, max: 3 }) }),
      },
      { weight: 4, arbitrary: fc.record({ kind: fc.constant('drop' as const), count: fc.nat(300) }) },
      { weight: 2, arbitrary: fc.record({ kind: fc.constant('remove' as const), pick: fc.nat() }) },
      { weight: 1, arbitrary: fc.record({ kind: fc.constant('copy' as const) }) },
    );
    await fc.assert(
      fc.property(fc.array(step, { size: 'max', maxLength: 60 }), fc.nat(2_000), (steps, from) => {
        let list = new IdList();
        let model: number[] = [];
        let next = 0;
        const copies: [IdList, number[]][] = [];

        for (const operation of steps) {
          if (operation.kind === 'copy') {
            copies.push([list, [...model]]);
            list = list.copy();
          } else if (operation.kind === 'remove') {
            const id = model[operation.pick % Math.max(1, model.length)] ?? 1;
            list.remove(messageId(id));
            model = model.filter((one) => one !== id);
          } else if (operation.kind === 'drop') {
            for (const id of model.splice(0, operation.count)) list.remove(messageId(id));
          } else {
            for (let n = 0; n < 100; n++) {
              next += operation.by;
              list.add(messageId(next));
              model.push(next);
            }
          }
        }

        // Each copy still matches the model of its time, and the list matches the final one.
        for (const [actual, ids] of [...copies, [list, model] as const]) {
          expect([...actual]).toEqual(ids);
          expect([actual.size, actual.first, actual.last]).toEqual([ids.length, ids[0], ids.at(-1)]);
          expect(actual.after(from, 10)).toEqual(ids.filter((id) => id > from).slice(0, 10));
          expect(actual.before(from, 300)).toEqual(
            ids
              .filter((id) => id < from)
              .toReversed()
              .slice(0, 300),
          );
        }
      }),
    );
  });
});

describe('IdList as a mailbox', () => {
  it('stays sorted when returned messages are inserted', () => {
    const mailbox = new IdList();
    for (const id of [5, 9]) mailbox.add(messageId(id));
    mailbox.insertAll([2, 7].map(messageId));
    mailbox.insertAll([10, 11].map(messageId));
    mailbox.insertAll([4, 3].map(messageId));

    expect(mailbox.copy().takeAll()).toEqual([2, 3, 4, 5, 7, 9, 10, 11]);
    expect(mailbox.size).toBe(8);
  });

  // A chunk has 256 IDs. The counts end inside the first chunk, at its end, and inside the second.
  it.each([3, 256, 300, 511])('is independent of its copy in both directions, with %d messages', (count) => {
    const before = Array.from({ length: count }, (_, position) => messageId(2 * (position + 1)));
    const changes: ((mailbox: IdList) => void)[] = [
      (mailbox) => mailbox.add(messageId(9_999)),
      (mailbox) => mailbox.insertAll([messageId(9_998)]),
      (mailbox) => mailbox.insertAll([messageId(1)]),
      (mailbox) => mailbox.takeAll(),
    ];
    /** The expected IDs after each of the changes above. */
    const after = [[...before, 9_999], [...before, 9_998], [1, ...before], []];
    /** Every combination of a change to the copy (`first`) and a change to the original (`second`). */
    const pairs = changes.flatMap((_, first) => changes.map((_, second) => ({ first, second })));

    for (const { first, second } of pairs) {
      const older = new IdList();
      for (const id of before) older.add(id);
      const newer = older.copy();
      const { lists } = older;

      // A change to the copy leaves the original as it was.
      changes[first]?.(newer);
      expect(lists.flat(), 'the chunks that a snapshot may be reading').toEqual(before);
      expect([[...older], older.size, older.last]).toEqual([before, count, before.at(-1)]);
      changes[second]?.(older);
      // Append 300 more IDs to each, which would show up in the other if they shared a chunk.
      for (const mailbox of [newer, older])
        for (let id = 10_000; id < 10_300; id += 1) mailbox.add(messageId(id + mailbox.size));
      expect([...newer].slice(0, -300)).toEqual(after[first]);
      expect([...older].slice(0, -300)).toEqual(after[second]);
      expect([newer.last, newer.size]).toEqual([[...newer].at(-1), [...newer].length]);
    }
  });
});
