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

const SEEDS = [1];

describe('two nodes that join a simulated three-node cluster', () => {
  it.each(SEEDS)('are promoted to voters one at a time when both are ready at once, seed %i', (seed) => {
    const joinFault = { id: 1, atMs: 300, kind: 'newcomers', forMs: 60, fate: 'together' } as const;
    const counts = runAndCheck(planWithFaults(seed, 'within', [joinFault], 2));
    expect(counts['promoted']).toBeGreaterThan(0);
  });

  it.each(SEEDS)(
    'help elect a new leader when the old one dies before they learn of a promotion, seed %i',
    (seed) => {
      const joinFault = { id: 1, atMs: 300, kind: 'newcomers', forMs: 150, fate: 'unheard' } as const;
      const counts = runAndCheck(planWithFaults(seed, 'within', [joinFault], 2));
      expect(counts['promoted']).toBeGreaterThan(0);
    },
  );
});
