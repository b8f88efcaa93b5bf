/*
 * `Throttle` limits the transfer of files to a number of bytes per second. `pauseAfter(bytes, busyMs, nowMs)`
 * returns the milliseconds to pause after a write that took `busyMs`. A slow write is followed by a pause of
 * four times its duration.
 */

import { expect, it } from 'vitest';
import { Throttle } from '../../src/uploads/throttle.ts';

const MEGABYTE = 1_000_000;

it('Throttle limits the combined rate of all files', () => {
  const throttle = new Throttle(5 * MEGABYTE);
  expect(throttle.pauseAfter(MEGABYTE, 0, 0)).toBe(200);
  expect(throttle.pauseAfter(MEGABYTE, 0, 0)).toBe(400);
  expect(throttle.pauseAfter(MEGABYTE, 0, 10_000)).toBe(200);
});

it('Throttle delays nobody for the pauses that have ended early', async () => {
  const throttle = new Throttle(MEGABYTE);
  const leaving = new AbortController();
  const pauses = Array.from({ length: 5 }, () => throttle.pace(1_000 * MEGABYTE, 0, leaving.signal));
  leaving.abort();
  await Promise.all(pauses);

  expect(throttle.pauseAfter(MEGABYTE, 0, performance.now())).toBeCloseTo(1_000);
});

it('Throttle pauses longer after a slow write, but for at most 250 ms', () => {
  expect(new Throttle(5 * MEGABYTE).pauseAfter(64_000, 30, 0)).toBe(120);
  expect(new Throttle(5 * MEGABYTE).pauseAfter(64_000, 60_000, 0)).toBe(250);
});
