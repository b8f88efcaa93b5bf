/*
 * Jitter lengthens each node's snapshot interval by a random share, so that the nodes do not all take their
 * snapshots at the same time.
 *
 * The test cluster runs in memory.
 */

import { beforeAll, describe, expect, it } from 'vitest';
import { startMemoryCluster, TEST_SETTINGS } from './support/memory-cluster.ts';

const intervalsBetween = (indexes: readonly number[]): readonly number[] =>
  indexes.slice(1).map((index, position) => index - indexes[position]!);

describe('snapshot jitter', () => {
  /** Returns, for each node, the log indexes at which it took snapshots. */
  function snapshotIndexes(jitter: number): readonly (readonly number[])[] {
    const snapshots = { ...TEST_SETTINGS.snapshots, everyLogBytes: 80_000, jitter };
    const cluster = startMemoryCluster(3, { settings: { ...TEST_SETTINGS, snapshots } });
    for (let n = 0; n < 600; n += 1) {
      cluster.submit(cluster.leader!, Buffer.alloc(4_000, `${n} `));
      cluster.settle();
    }
    cluster.runTicks(10);
    return cluster.nodes.map(({ events }) =>
      events.flatMap((event) => (event.kind === 'snapshot-taken' ? [event.index] : [])),
    );
  }

  let withoutJitter: readonly (readonly number[])[];
  let withJitter: readonly (readonly number[])[];

  beforeAll(() => {
    withoutJitter = snapshotIndexes(0);
    withJitter = snapshotIndexes(1 / 2);
  });

  it('makes nodes snapshot at different indexes instead of the same ones', () => {
    const [first = [], ...others] = withoutJitter;
    expect(first.length).toBeGreaterThan(20);
    expect(others).toEqual([first, first]);
    const all = withJitter.flat();
    // Some indexes still coincide by chance.
    expect(new Set(all).size).toBeGreaterThan(0.7 * all.length);
  });

  it('lengthens each interval by a new random share, up to the configured jitter', () => {
    const [intervals = []] = withoutJitter.map(intervalsBetween);
    const shortest = Math.min(...intervals);
    for (const jittered of withJitter.map(intervalsBetween)) {
      expect(Math.min(...jittered)).toBeGreaterThanOrEqual(shortest);
      expect(Math.max(...jittered)).toBeLessThanOrEqual(1.5 * shortest + 1);
      expect(new Set(jittered).size, 'the intervals vary').toBeGreaterThan(3);
    }
  });
});
