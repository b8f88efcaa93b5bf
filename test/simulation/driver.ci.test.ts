/*
 * Short simulated runs that put the Raft driver into its rare situations. `oracle/driver/` has the checks,
 * which apply to every run of the simulator, and `faults/driver-themes.ts` has the themes.
 *
 * A run proves little unless its situations occur. So each theme gets further runs until all of its counters
 * (`oracle/rare-event-counter.ts`) are above zero, and fails if one stays there. `TEST_SEED=7` picks other
 * runs.
 *
 * The driver must keep these promises in every process:
 * - Each command, read, and operator's request gets one true answer.
 * - A leader appends only each node's next commands.
 * - Each membership change has a reason, and the gate has allowed each addition and removal. A non-voter
 *   stays one until an operator promotes it.
 * - A requested snapshot covers what was applied. No snapshot is early or overdue. In the theme `heavy load`,
 *   postponed ones must begin apart.
 */

import { describe, expect, it } from 'vitest';
import { IS_DEEP } from '../support/test-depth.ts';
import { expectThemeReaches } from './expect-passes.ts';
import { DRIVER_THEMES } from './faults/driver-themes.ts';
import type { RareEventCounter } from './oracle/rare-event-counter.ts';

type Situation = keyof RareEventCounter['counts'];

/** The budget of each theme. A run has 6,000 to 16,000 events, and many bugs show in only a few runs. */
const BUDGET = IS_DEEP ? { minRuns: 15 } : { minEvents: 80_000 };

const SITUATIONS_OF_THEME: Readonly<Record<string, readonly Situation[]>> = {
  'returning leaders': ['returnsAfterTruncation', 'returnsBeforeCommit', 'requestsInDoubt'],
  'refused proposals': ['refusedProposals', 'refusedChanges', 'refusal not-leader', 'withdrawnCommands'],
  'full queues': ['fullQueues', 'lostCommands', 'refusal gap', 'cleanStops'],
  'non-voters': ['nonVotersWithNewFolders', 'nonVotersPromoted', 'replacedMachinesRefused'],
  'gated members': ['refusedAdditions', 'refusedRemovals', 'postponedRemovals', 'removed'],
  'requested snapshots': [
    'requestsDuringSnapshots',
    'requestsInMidEntry',
    'snapshots by retry',
    'snapshots by size',
    'snapshots by time',
  ],
  'full disks': ['short', 'refusal too-much-uncommitted', 'silentNodes', 'voidedCommands'],
  'logs on disk': ['snapshots by repair'],
  'heavy load': ['postponedSnapshots'],
  'real settings': ['snapshots by request', 'refusedProposals'],
};

describe('Raft driver in a simulated cluster', () => {
  it('has situations to reach in each of its themes', () => {
    expect(Object.keys(SITUATIONS_OF_THEME)).toEqual(DRIVER_THEMES.map(({ name }) => name));
  });

  it.each(Object.entries(SITUATIONS_OF_THEME))(
    'holds all invariants in the theme %s',
    (theme, situations) => {
      expectThemeReaches(theme, situations, { ...BUDGET, steps: null });
    },
  );
});
