/*
 * `sharedClock(wallMs, monotonicMs)` combines the wall clock, which has only whole milliseconds, with the
 * precise time since the process started. Processes on one machine must get nearly the same result.
 */

import { expect, it } from 'vitest';
import { sharedClock } from '../../src/node/clocks.ts';

it('sharedClock agrees within a fraction of a millisecond across process start times', () => {
  let trueMs = 1_000_000.3;
  // Two processes that started at different, arbitrary times.
  const clocks = [123.45, 98_765.4].map((startMs) =>
    sharedClock(
      () => Math.floor(trueMs),
      () => trueMs - startMs,
    ),
  );
  // Read the clocks at many fractions of a millisecond, so that they can calibrate themselves.
  for (let n = 0; n < 100; n += 1) {
    trueMs += 0.37;
    for (const nowMs of clocks) nowMs();
  }
  const [one = 0, other = 0] = clocks.map((nowMs) => nowMs());
  expect(Math.abs(one - other)).toBeLessThan(0.05);
  expect(Math.abs(one - trueMs)).toBeLessThan(0.1);
});

it('sharedClock never goes back, even if the wall clock does', () => {
  let wall = 5_000;
  let monotonic = 0;
  const nowMs = sharedClock(
    () => wall,
    () => monotonic,
  );
  const before = nowMs();
  wall -= 3_000;
  monotonic += 10;
  expect(nowMs()).toBe(before + 10);
});
