/*
 * Plays random schedules until the core's rarer rules have all been used. A schedule is a list of numbers,
 * each of which picks the next event in a simulated cluster. Raft's safety properties are checked throughout,
 * and `heal` checks that the cluster recovers.
 */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import type { Effect } from '../../../src/raft/core/effect.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { EVENT_KINDS, RandomSchedule } from './support/random-schedule.ts';
import { n1, n2, n3, n4, n5 } from './support/server.ts';

/** The effects that must occur while the faults last, by the names that `situationOf` gives them. */
const SITUATIONS = [
  'truncation',
  'install-snapshot',
  'read-ready',
  'read-failed leadership-lost',
  'read-failed refused-by-leader',
  'proposal-refused transferring',
  'change-refused another-change-under-way',
  'change-refused leader-too-new',
  'role-changed asked-to-take-over',
  'role-changed election-lost',
  'role-changed higher-term-seen',
  'role-changed quorum-lost',
  'role-changed removed',
];

function situationOf(effect: Effect): string {
  if (effect.kind === 'persist' && effect.truncateFrom !== null) return 'truncation';
  return 'reason' in effect ? `${effect.kind} ${effect.reason}` : effect.kind;
}

describe('random schedules with all kinds of events', () => {
  it('stay safe and recover through truncations, transfers, failed reads and refused changes', async () => {
    const situations = new Situations(...SITUATIONS);
    const schedules = fc.record({
      voterCount: fc.integer({ min: 3, max: 5 }),
      diskLosses: fc.constantFrom('none', 'bearable'),
      choices: fc.array(fc.nat(EVENT_KINDS * 1_000), { minLength: 1_000, maxLength: 2_000 }),
    });

    const property = fc.property(fc.noBias(schedules), ({ voterCount, diskLosses, choices }) => {
      const ids = [n1, n2, n3, n4, n5];
      const schedule = new RandomSchedule(ids.slice(0, voterCount), ids.slice(voterCount), diskLosses);
      schedule.play(choices);
      for (const { effect } of schedule.cluster.effects) situations.note(situationOf(effect));
      schedule.heal();
    });
    await assertCovering(property, randomRuns(1_200), situations.reached);
  });
});
