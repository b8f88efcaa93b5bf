import { describe, expect, it } from 'vitest';
import { SyncTimes } from '../../../src/node/monitoring/counts.ts';

const MINUTE_MS = 60_000;

interface Syncs {
  readonly times: SyncTimes;
  readonly took: (ms: number, often: number) => void;
  readonly pass: (ms: number) => void;
}

function syncs(): Syncs {
  let nowMs = 0;
  const times = new SyncTimes(() => nowMs);
  return {
    times,
    took: (ms, often) => {
      for (let i = 0; i < often; i += 1) times.record(ms);
    },
    pass: (ms) => {
      nowMs += ms;
    },
  };
}

describe('the times that a disk takes', () => {
  it('are judged by the slowest of a hundred', () => {
    const { times, took } = syncs();
    took(4, 990);
    expect(times.p99Ms).toBe(5);
    took(300, 11);
    expect(times.p99Ms).toBe(500);
  });

  it('say nothing while there are few', () => {
    const { times, took } = syncs();
    took(900, 99);
    expect(times.p99Ms).toBeNull();
  });

  it('are forgotten after ten minutes, but not by the histogram', () => {
    const { times, took, pass } = syncs();
    took(900, 200);
    pass(6 * MINUTE_MS);
    expect(times.p99Ms).toBe(1_000);
    took(4, 200);
    pass(6 * MINUTE_MS);
    expect(times.p99Ms).toBe(5);
    expect(times.all.counts.reduce((sum, count) => sum + count)).toBe(400);
  });

  it('count as often as they happen, above the last bound, too', () => {
    const { times, took } = syncs();
    took(60_000, 100);
    expect(times.all.counts.at(-1)).toBe(100);
    expect(times.all.sum).toBe(6_000);
    expect(times.p99Ms).toBe(10_000);
  });
});
