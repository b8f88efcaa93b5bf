/*
 * Counters behind a node's metrics: Raft events, and a histogram of disk sync times with a recent 99th
 * percentile.
 */

import type { RaftEvent } from '../../raft/driver/node-status.ts';

/** Counts Raft events for the metrics. The other Raft metrics come from the status. */
export class RaftCounts {
  readonly syncs: SyncTimes;
  /** Elections that this node has started, each by requesting votes in a new term (§5.2). */
  elections = 0;
  /** Terms in which this node has seen a leader. */
  leaders = 0;
  snapshots = 0;
  snapshotsFailed = 0;
  /** The last terms that `elections` and `leaders` have counted, so that each counts a term only once. */
  #campaignTerm = 0;
  #lastTermWithLeader = 0;

  constructor(nowMs: () => number) {
    this.syncs = new SyncTimes(nowMs);
  }

  onEvent(event: RaftEvent): void {
    switch (event.kind) {
      case 'persisted':
        return this.syncs.record(event.tookMs);
      case 'role-changed':
        return this.#roleChanged(event);
      case 'snapshot-taken':
        this.snapshots += 1;
        return;
      case 'snapshot-failed':
        this.snapshotsFailed += 1;
        return;
      default:
      // The metrics for other events are read from the status.
    }
  }

  #roleChanged({ role, term, leader }: Extract<RaftEvent, { kind: 'role-changed' }>): void {
    if (role === 'candidate' && term > this.#campaignTerm) {
      this.#campaignTerm = term;
      this.elections += 1;
    }
    if (leader !== null && term > this.#lastTermWithLeader) {
      this.#lastTermWithLeader = term;
      this.leaders += 1;
    }
  }
}

/** The upper bounds of the histogram's buckets. */
const BOUNDS_SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];
const WINDOW_MS = 300_000;
/** The minimum sample size. With fewer syncs, a single slow one would set the percentile. */
const MIN_SAMPLES = 100;

/** How long this node's disk takes to store a batch of the log. */
export class SyncTimes {
  /** All syncs since the process began, in seconds. */
  readonly all = new BucketCounts(BOUNDS_SECONDS);
  readonly #nowMs: () => number;
  /**
   * A copy of the counts from when the current five-minute window began, and one for the window before.
   * Subtracting a copy from the current counts gives the syncs since then.
   */
  #window = { sinceMs: -Infinity, counts: [...this.all.counts] };
  #previousWindow = this.#window;

  /** `nowMs` must be monotonic. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  record(ms: number): void {
    this.#rotateWindow();
    this.all.observe(ms / 1_000);
  }

  /** The 99th percentile of the syncs in the last five to ten minutes. Null if there were too few. */
  get p99Ms(): number | null {
    this.#rotateWindow();

    // Subtracting the counts from the start of the previous window leaves the recent syncs.
    const baseline = this.#previousWindow.counts;
    const recent = this.all.counts.map((count, bucket) => count - (baseline[bucket] ?? 0));
    const total = recent.reduce((sum, count) => sum + count, 0);
    if (total < MIN_SAMPLES) return null;

    // Report the upper bound of the first bucket at which the running total reaches 99%.
    let runningTotal = 0;
    const bucketIndex = recent.findIndex((count) => {
      runningTotal += count;
      return runningTotal >= total * 0.99;
    });

    // The last bucket has no upper bound, so the largest one stands in for it.
    return (BOUNDS_SECONDS[bucketIndex] ?? BOUNDS_SECONDS.at(-1) ?? 0) * 1_000;
  }

  #rotateWindow(): void {
    const nowMs = this.#nowMs();
    const ageMs = nowMs - this.#window.sinceMs;
    if (ageMs < WINDOW_MS) return;

    const window = { sinceMs: nowMs, counts: [...this.all.counts] };
    // After a long idle period, the previous window has expired too.
    this.#previousWindow = ageMs < 2 * WINDOW_MS ? this.#window : window;
    this.#window = window;
  }
}

/** Counts values between fixed bounds, as a Prometheus histogram does. */
export class BucketCounts {
  /** Inclusive upper bounds, in ascending order. */
  readonly bounds: readonly number[];
  /** One count per bound, and a last one for larger values. */
  readonly counts: number[];
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = [...bounds.map(() => 0), 0];
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > (this.bounds[bucket] ?? 0)) bucket += 1;
    this.counts[bucket] = (this.counts[bucket] ?? 0) + 1;
    this.sum += value;
  }
}
