/*
 * The `newcomers` fault adds two spare nodes as learners. With `together`, both become ready for promotion at
 * the same moment. With `unheard`, the leader dies after appending a promotion that the promoted node never
 * received. `runAndCheck` fails if the run breaks a Raft invariant or the cluster does not recover.
 *
 * `planWithFaults(seed, budget, faults, spareNodes)` builds a run with only these faults. The budget 'within'
 * means that the cluster must recover.
 */

import { describe, expect, it } from 'vitest';
import { planWithFaults, runAndCheck } from './scenario-helpers.ts';

/** With some seeds, the new leader does not need the vote of a learner. */
const SEEDS = [2];

describe('two nodes that join a simulated three-node cluster', () => {
  it.each(SEEDS)('are promoted to voters one at a time when both are ready at once, seed %i', (seed) => {
    const joinFault = { id: 1, atMs: 300, kind: 'newcomers', forMs: 60, fate: 'together' } as const;
    const counts = runAndCheck(planWithFaults(seed, 'within', [joinFault], 2));

    // Both disks were held back until the same moment, and one leader promoted both nodes. An invariant
    // fails the run if it did so in one entry.
    expect(counts).toMatchObject({ heldNewcomers: 2, terms: 1, voters: 5 });
  });

  it.each(SEEDS)(
    'help elect a new leader when the old one dies before they learn of a promotion, seed %i',
    (seed) => {
      const joinFault = { id: 1, atMs: 300, kind: 'newcomers', forMs: 150, fate: 'unheard' } as const;
      const counts = runAndCheck(planWithFaults(seed, 'within', [joinFault], 2));

      // The promotion never arrived, so the node voted while its own log still called it a learner.
      expect(counts).toMatchObject({ unheardPromotions: 1, voters: 5 });
      expect(counts['votesOfLearners']).toBeGreaterThan(0);
      expect(counts['terms']).toBeGreaterThan(1);
    },
  );
});
