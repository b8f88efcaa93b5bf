/*
 * Jitter lengthens each node's snapshot interval by a random share, so that the nodes do not all take their
 * snapshots at the same time.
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
    // The 600 commands of 4,000 bytes are about 30 intervals of 80,000 bytes.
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
      // A jitter of 1/2 adds at most half, and an interval is rounded up to a whole entry.
      expect(Math.max(...jittered)).toBeLessThanOrEqual(1.5 * shortest + 1);
      expect(new Set(jittered).size, 'the intervals vary').toBeGreaterThan(3);
    }
  });
});

describe('snapshots that a heavy load has postponed', () => {
  it('start at different times after the load has ended', () => {
    // The load is heavy while applying takes more than `heavyLoadShare` of the time. Snapshots then wait.
    const snapshots = {
      ...TEST_SETTINGS.snapshots,
      everyLogBytes: 30_000,
      jitter: 1 / 2,
      heavyLoadShare: 1 / 20,
    };
    const cluster = startMemoryCluster(3, { settings: { ...TEST_SETTINGS, snapshots } });
    for (const { machine } of cluster.nodes) {
      const apply = machine.apply.bind(machine);
      machine.apply = (command) => {
        cluster.advanceClock(3);
        return apply(command);
      };
    }
    const countWithSnapshot = (): number =>
      cluster.nodes.filter(({ events }) => events.some(({ kind }) => kind === 'snapshot-taken')).length;

    // Each command takes 3 ms to apply, and there is no pause between them.
    for (let n = 0; n < 500; n += 1) {
      cluster.submit(cluster.leader!, 'x');
      cluster.runTicks(1);
    }

    // No node has a snapshot yet. In seven idle seconds they take theirs, never two in the same tick.
    const counts = new Set([countWithSnapshot()]);
    for (let tick = 0; tick < 700; tick += 1) {
      cluster.advanceClock(10);
      cluster.runTicks(1);
      counts.add(countWithSnapshot());
    }
    expect([...counts]).toEqual([0, 1, 2, 3]);
  });
});
