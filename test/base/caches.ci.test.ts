/*
 * `BoundedCache` evicts its least recently used entries to stay within a limit in bytes. An entry may have an
 * owner, such as a user, and the owner with the most bytes loses entries first. Each cache has a meter, which
 * reports its size. `allMeters()` lists the meters of all living caches.
 *
 * The calls are `set(key, value, owner)` and `get(key, owner)`. Here each value is its own size in bytes.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { allMeters, BoundedCache } from '../../src/base/caches.ts';
import { collectGarbage } from '../support/heap.ts';
import { Situations } from '../support/generated-runs.ts';
import { assertCovering } from '../support/assert-covering.ts';

const LIMIT_BYTES = 10_000;

/** A cache whose values are their own sizes. */
function cacheOfSizes(limitBytes = LIMIT_BYTES) {
  const cache = new BoundedCache<number, number>('test', limitBytes, (bytes) => bytes);
  return { cache, meter: allMeters().at(-1)! };
}

const keys = (count: number): number[] => Array.from({ length: count }, (_, key) => key);

describe('BoundedCache', () => {
  it('keeps the most recently set keys that fit its bound (property)', async () => {
    const situations = new Situations('an eviction', 'a deletion after an eviction', 'a refill');
    const step = fc.tuple(fc.constantFrom('set', 'set', 'delete'), fc.nat({ max: 9 }));
    const capacities = fc.integer({ min: 1, max: 5 });

    const property = fc.property(capacities, fc.array(step, { maxLength: 60 }), (capacity, steps) => {
      const entryBytes = 10;
      const { cache } = cacheOfSizes(capacity * entryBytes);
      /** Newest first. */
      let expected: readonly number[] = [];
      let hasEvicted = false;

      for (const [action, key] of steps) {
        const others = expected.filter((other) => other !== key);
        if (action === 'delete') {
          situations.note('a deletion after an eviction', hasEvicted && expected.includes(key));
          cache.delete(key);
          expected = others;
        } else {
          hasEvicted ||= others.length === capacity;
          situations.note('an eviction', hasEvicted);
          situations.note('a refill', hasEvicted && expected.length === 0);
          cache.set(key, entryBytes);
          expected = [key, ...others].slice(0, capacity);
        }

        expect(new Set(keys(10).filter((one) => cache.get(one) !== undefined))).toEqual(new Set(expected));
      }
    });
    await assertCovering(property, 100, situations.reached);
  });

  it('meters every entry, stays within its bound, and never evicts the entry just set (property)', async () => {
    const entry = fc.record({
      owner: fc.nat({ max: 7 }),
      key: fc.nat({ max: 4 }),
      bytes: fc.integer({ min: 1, max: 6_000 }),
    });

    await fc.assert(
      fc.property(fc.array(entry, { minLength: 20, maxLength: 60 }), (entries) => {
        const { cache, meter } = cacheOfSizes();
        for (const { owner, key, bytes } of entries) {
          cache.set(key, bytes, owner);
          expect(cache.get(key, owner)).toBe(bytes);

          // An owner's key may occur in several entries, so the map counts each one once. The meter also
          // counts what each owner costs, so it shows more than the values.
          const held = entries.map((it) => [`${it.owner} ${it.key}`, cache.get(it.key, it.owner)] as const);
          const heldBytes = [...new Map(held).values()].reduce((sum: number, it) => sum + (it ?? 0), 0);
          expect(meter.bytes).toBeGreaterThan(heldBytes);
          expect(meter.bytes).toBeLessThanOrEqual(LIMIT_BYTES);
        }

        for (const { owner, key } of entries) cache.delete(key, owner);
        expect(meter.bytes).toBe(0);
      }),
    );
  });

  it('evicts the entries of a flooding owner, and none of owners with less than an even share', () => {
    const { cache, meter } = cacheOfSizes();
    for (const owner of ['ann', 'bob']) for (const key of keys(20)) cache.set(key, 100, owner);

    for (const key of keys(1_000)) cache.set(key, 100, 'eve');

    for (const owner of ['ann', 'bob']) for (const key of keys(20)) expect(cache.get(key, owner)).toBe(100);
    expect(cache.get(0, 'eve')).toBeUndefined();
    expect(meter.evicted).toBe(keys(1_000).filter((key) => cache.get(key, 'eve') === undefined).length);
  });

  it('makes space for a new owner at the expense of the one that filled it', () => {
    const { cache } = cacheOfSizes();
    cache.set(0, 100, 'ann');
    for (const key of keys(1_000)) cache.set(key, 100, 'eve');

    for (const key of keys(20)) cache.set(key, 100, 'bob');

    expect(keys(20).map((key) => cache.get(key, 'bob'))).toEqual(keys(20).map(() => 100));
    expect(cache.get(0, 'ann')).toBe(100);
  });

  it('does not store an entry that exceeds the bound, and drops its earlier value', () => {
    const { cache } = cacheOfSizes();
    for (const key of [1, 2]) cache.set(key, 100);

    cache.set(1, LIMIT_BYTES + 1);
    expect([cache.get(1), cache.get(2)]).toEqual([undefined, 100]);
  });

  it('leaves the sum of the meters once it is garbage-collected', async () => {
    const { meter } = cacheOfSizes();
    expect(allMeters()).toContain(meter);

    await expect.poll(() => collectGarbage().then(allMeters), { timeout: 60_000 }).not.toContain(meter);
  });
});
