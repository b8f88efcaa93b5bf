/*
 * A simulated run must depend only on its seed. `drawPlan` generates the settings and faults of a run from
 * the seed, which also decides the options that are null. The digest of a run is a checksum of all its
 * events. `randomRuns(n)` is n in the deep run, and less otherwise.
 *
 * All randomness comes from `Dice`: `new Dice(seed).of(...name)` is the stream of numbers with that name.
 */

import { describe, expect, it } from 'vitest';
import { drawPlan } from './faults/draw-plan.ts';
import type { RecordedEvent } from './report/event-log.ts';
import { runWithDigest } from './run.ts';
import { Dice } from './world/dice.ts';
import { randomRuns } from '../support/test-depth.ts';
import { seedsOfRuns } from '../support/generated-runs.ts';

const planForSeed = (seed: number) => drawPlan(seed, { nodes: null, steps: 2_000, budget: null });

describe('simulator determinism', () => {
  it('produces the same digest for the same seed, with or without a listener', () => {
    for (const seed of seedsOfRuns(randomRuns(4))) {
      const events: RecordedEvent[] = [];
      const first = runWithDigest(planForSeed(seed));
      const again = runWithDigest(planForSeed(seed));
      const withListener = runWithDigest(planForSeed(seed), (event) => events.push(event));

      expect(again.digest).toBe(first.digest);
      expect(withListener.digest).toBe(first.digest);
      expect(again.events).toBe(first.events);
      // The listener was really called, and the runs were long enough to diverge.
      expect(events.length).toBeGreaterThan(1_000);
    }
  });

  it('produces different digests for different seeds', () => {
    expect(runWithDigest(planForSeed(4)).digest).not.toBe(runWithDigest(planForSeed(5)).digest);
  });
});

describe('Dice (named random streams)', () => {
  const firstFiveNumbers = (dice: Dice, ...streamName: string[]): readonly number[] => {
    const stream = dice.of(...streamName);
    return Array.from({ length: 5 }, () => stream.below(1_000_000));
  };

  it('gives a stream the same numbers regardless of draws from other streams', () => {
    const [fresh, used] = [new Dice(7), new Dice(7)];
    firstFiveNumbers(used, 'something', 'else');

    expect(firstFiveNumbers(used, 'delay', 'n1')).toEqual(firstFiveNumbers(fresh, 'delay', 'n1'));
  });

  it('gives different numbers for each stream name and seed', () => {
    const dice = new Dice(7);
    const all = [
      firstFiveNumbers(dice, 'delay', 'n1'),
      firstFiveNumbers(dice, 'delay', 'n2'),
      firstFiveNumbers(dice, 'loss', 'n1'),
      firstFiveNumbers(new Dice(8), 'delay', 'n1'),
    ];

    // No number occurs twice among the five numbers of each of the four streams.
    expect(new Set(all.flat()).size).toBe(4 * 5);
  });

  it('distributes numbers uniformly', () => {
    const stream = new Dice(1).of('spread');
    const buckets = Array.from({ length: 10 }, () => 0);
    for (let n = 0; n < 10_000; n += 1) buckets[stream.below(10)]! += 1;

    // Each bucket should get 1,000 of the draws. The tolerance is five standard deviations of 30.
    for (const bucket of buckets) expect(Math.abs(bucket - 1_000)).toBeLessThan(150);
  });
});
