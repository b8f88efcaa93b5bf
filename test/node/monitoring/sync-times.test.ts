/* `SyncTimes` tracks how long the disk takes to sync. Its p99 is rounded up to a histogram bucket's bound. */

import { describe, expect, it } from 'vitest';
import { SyncTimes } from '../../../src/node/monitoring/counts.ts';

const MINUTE_MS = 60_000;

/** `record(ms, count)` adds `count` syncs that took `ms` each. */
interface Fixture {
  readonly times: SyncTimes;
  readonly record: (ms: number, count: number) => void;
  readonly advance: (ms: number) => void;
}

function createFixture(): Fixture {
  let nowMs = 0;
  const times = new SyncTimes(() => nowMs);
  return {
    times,
    record: (ms, count) => {
      for (let i = 0; i < count; i += 1) times.record(ms);
    },
    advance: (ms) => {
      nowMs += ms;
    },
  };
}

describe('SyncTimes', () => {
  it('reports the 99th percentile', () => {
    const { times, record } = createFixture();
    // The buckets around these durations end at 5 ms and at 500 ms.
    record(4, 990);
    expect(times.p99Ms).toBe(5);

    // The slow syncs are just over 1% of all 1,001.
    record(300, 11);
    expect(times.p99Ms).toBe(500);
  });

  it('reports no percentile with fewer than 100 samples', () => {
    const { times, record } = createFixture();
    record(900, 99);
    expect(times.p99Ms).toBeNull();
  });

  it('drops samples from the percentile after ten minutes, but keeps them in the histogram', () => {
    const { times, record, advance } = createFixture();
    record(900, 200);
    advance(6 * MINUTE_MS);
    expect(times.p99Ms).toBe(1_000);

    record(4, 200);
    advance(6 * MINUTE_MS);
    expect(times.p99Ms).toBe(5);
    expect(times.all.counts.reduce((sum, count) => sum + count)).toBe(400);
  });

  it('counts samples above the highest bucket bound', () => {
    const { times, record } = createFixture();
    record(60_000, 100);
    expect(times.all.counts.at(-1)).toBe(100);
    // The histogram counts in seconds.
    expect(times.all.sum).toBe(6_000);
    // The highest bound is 10 seconds.
    expect(times.p99Ms).toBe(10_000);
  });
});
