/*
 * Warms a system up until its rate stops rising. No fixed time suits all systems and loads, because V8
 * optimizes a function after a number of calls. With one write in flight, those take many times as long.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { median } from './load/summary.ts';

/** A rate can pause between two tiers of the compiler, so it is not judged before this many writes. */
const MIN_WRITES = 15_000;
/** The median of this many windows is compared with that of as many before them. */
const COMPARED_WINDOWS = 3;
/** A steady rate rises by at most this factor. */
const MAX_RISE = 1.05;
const MAX_WINDOWS = 90;

export interface WarmUp {
  /** The writes that were acknowledged in each window. */
  readonly counts: readonly number[];
  /** False if the warm-up ended at its limit of time. */
  readonly isSteady: boolean;
}

/** Watches a running load in windows of `windowMs`. `acknowledged` returns its number of writes so far. */
export async function untilSteady(
  acknowledged: () => number,
  windowMs: number,
  wait: (ms: number) => Promise<void> = sleep,
): Promise<WarmUp> {
  const counts: number[] = [];
  while (counts.length < MAX_WINDOWS) {
    const before = acknowledged();
    await wait(windowMs);
    counts.push(acknowledged() - before);

    if (acknowledged() >= MIN_WRITES && hasStoppedRising(counts)) return { counts, isSteady: true };
  }
  return { counts, isSteady: false };
}

function hasStoppedRising(counts: readonly number[]): boolean {
  if (counts.length < 2 * COMPARED_WINDOWS) return false;

  const earlier = median(counts.slice(-2 * COMPARED_WINDOWS, -COMPARED_WINDOWS));
  const latest = median(counts.slice(-COMPARED_WINDOWS));
  return latest <= earlier * MAX_RISE;
}
