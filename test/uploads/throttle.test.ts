import { expect, it } from 'vitest';
import { Throttle } from '../../src/uploads/throttle.ts';

const MEGABYTE = 1_000_000;

it('all files together come no faster than they may', () => {
  const throttle = new Throttle(5 * MEGABYTE);
  expect(throttle.pauseAfter(MEGABYTE, 0, 0)).toBe(200);
  expect(throttle.pauseAfter(MEGABYTE, 0, 0)).toBe(400);
  expect(throttle.pauseAfter(MEGABYTE, 0, 10_000)).toBe(200);
});

it('a busy disk is left to the log for longer, and files arrive all the same', () => {
  expect(new Throttle(5 * MEGABYTE).pauseAfter(64_000, 30, 0)).toBe(120);
  expect(new Throttle(5 * MEGABYTE).pauseAfter(64_000, 60_000, 0)).toBe(250);
});
