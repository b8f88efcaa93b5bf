import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Deque } from '../../src/base/deque.ts';
import { Situations } from '../support/generated-runs.ts';
import { assertCovering } from '../support/assert-covering.ts';

describe('Deque', () => {
  it('behaves like an array under push and shift (property)', async () => {
    const situations = new Situations('growth after shifts', 'a refill after growth', 'a shift when empty');
    // A positive step pushes that many numbers. A negative one shifts that many, or tries to.
    const steps = fc.array(fc.integer({ min: -300, max: 300 }), { maxLength: 40 });

    const property = fc.property(steps, (counts) => {
      const deque = new Deque<number>();
      const initialCapacity = deque.capacity;
      const array: number[] = [];
      let next = 0;

      for (const count of counts) {
        const { length, capacity } = deque;
        situations.note('growth after shifts', length > 0 && length < next && length + count > capacity);
        situations.note('a refill after growth', count > 0 && length === 0 && capacity > initialCapacity);
        situations.note('a shift when empty', length + count < 0);

        for (let n = 0; n < count; n += 1) {
          deque.push(next);
          array.push(next);
          next += 1;
        }
        const shiftFrom = (list: Deque<number> | number[]): string =>
          Array.from({ length: Math.max(0, -count) }, () => list.shift()).join();
        expect(shiftFrom(deque)).toBe(shiftFrom(array));

        expect(deque.items().join()).toBe(array.join());
        expect(deque.length).toBe(array.length);
        expect(deque.at(array.length - 1)).toBe(array.at(-1));
        expect(deque.at(-1)).toBeUndefined();
      }
    });
    await assertCovering(property, 30, situations.reached);
  });

  it('lists its items in order after the ring buffer wraps, and is empty after clear()', () => {
    const deque = new Deque<number>();
    for (let n = 0; n < 60; n += 1) deque.push(n);
    for (let n = 0; n < 50; n += 1) deque.shift();
    for (let n = 60; n < 100; n += 1) deque.push(n);
    expect(deque.items()).toEqual(Array.from({ length: 50 }, (_, index) => index + 50));
    deque.clear();
    expect([deque.length, deque.shift(), deque.items()]).toEqual([0, undefined, []]);
  });
});
