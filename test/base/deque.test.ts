import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Deque } from '../../src/base/deque.ts';

describe('Deque', () => {
  it('behaves like an array under push and shift (property)', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: -3, max: 2000 }), { maxLength: 40 }), (steps) => {
        const deque = new Deque<number>();
        const array: number[] = [];
        let next = 0;
        for (const step of steps) {
          // A positive step pushes that many numbers to both the deque and the array. A negative one shifts
          // 900 from both, which may be more than they hold.
          if (step >= 0) {
            for (let n = 0; n < step; n += 1) {
              deque.push(next);
              array.push(next);
              next += 1;
            }
          } else {
            for (let n = 0; n < 900; n += 1) expect(deque.shift()).toBe(array.shift());
          }

          expect(deque.length).toBe(array.length);
          expect(deque.at(array.length - 1)).toBe(array.at(-1));
          expect(deque.at(-1)).toBeUndefined();
        }
      }),
      { numRuns: 30 },
    );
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
