/*
 * Random simulated runs. Each seed determines the cluster size, the client workload and the faults. A run
 * fails if it breaks a Raft invariant, disagrees with the reference model of the chat, or does not recover.
 * The budget `within` destroys at most a minority of the disks; `over` destroys more.
 */

import { describe, it } from 'vitest';
import { randomRuns } from '../support/test-depth.ts';
import { expectNoFailure, seedRanges } from './expect-passes.ts';

/** For longer runs, use `npm run simulate -- --for 8h`. */
const RUNS = randomRuns(48);
const RUNS_OVER_BUDGET = randomRuns(16);

describe('simulated cluster under random faults', () => {
  it.each(seedRanges(RUNS))('holds all invariants, seeds %i to %i', (first, last) => {
    expectNoFailure(first, last, 'within');
  });
});

describe('simulated cluster that loses a majority of its disks', () => {
  it.each(seedRanges(RUNS_OVER_BUDGET))(
    'gives no wrong answers, refuses with a clear error and deletes nothing, seeds %i to %i',
    (first, last) => {
      expectNoFailure(first, last, 'over');
    },
  );
});
