/*
 * A schedule is a list of random numbers, each of which picks the next event in a simulated cluster. After
 * each event, `support/safety-checker.ts` checks the paper's five safety properties. At the end, `heal` stops
 * all faults, and checks that the cluster recovers.
 */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { EVENT_KINDS, RandomSchedule, BASIC_EVENT_KINDS } from './support/random-schedule.ts';
import { SAFETY_PROPERTIES } from './support/safety-checker.ts';
import { FIVE, THREE } from './support/server.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';

const RUNS = randomRuns(480);

/** One event of the basic kinds: no compaction, membership change or lost disk. */
const choice = fc
  .tuple(fc.nat(1_000), fc.nat(BASIC_EVENT_KINDS - 1))
  // One number encodes both the kind of event and its argument.
  .map(([argument, kind]) => argument * EVENT_KINDS + kind);
const choices = fc.array(fc.noBias(choice), { minLength: 300, maxLength: 1500, size: 'max' });

describe('random schedules with lost, duplicated and reordered messages, crashes and slow disks', () => {
  it.each([
    ['three', THREE],
    ['five', FIVE],
  ] as const)(`%s nodes keep ${SAFETY_PROPERTIES.join(', ')}, and recover`, async (_, ids) => {
    let elections = 0;
    let commits = 0;
    const check = (eventChoices: readonly number[]): void => {
      const schedule = new RandomSchedule(ids, []);
      schedule.play(eventChoices);
      elections += schedule.safety.leaderCount;
      commits += schedule.safety.committedCount;
      schedule.heal();
    };
    // An idle schedule is trivially safe, so check that elections and commits happened.
    await assertCovering(fc.property(choices, check), RUNS, (runs) => ({
      elections: elections > runs,
      commits: commits > runs,
    }));
  });
});
