/*
 * A schedule is a list of random numbers, each of which picks the next event in a simulated cluster, such as
 * a delivery, crash, snapshot or membership change. Raft's safety properties are checked throughout, and
 * `heal` checks that the cluster recovers.
 *
 * The signature is `RandomSchedule(voters, joiners, diskLosses)`. By default only as many disks lose their
 * data as the cluster can survive; 'none' and 'any' change that.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { EVENT_KINDS, RandomSchedule } from './support/random-schedule.ts';
import { voters } from './support/memberships.ts';
import { FIVE, n1, n2, n3, n4, n5 } from './support/server.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';

const RUNS = randomRuns(80);

/** Returns for each kind of event whether it has happened. */
const happened = (counts: Readonly<Record<string, number>>) =>
  Object.fromEntries(Object.entries(counts).map(([kind, count]) => [kind, count > 0]));

const choices = fc.array(fc.noBias(fc.nat(EVENT_KINDS * 1000)), {
  minLength: 300,
  maxLength: 2000,
  size: 'max',
});

describe('random schedules with compaction, membership changes and lost disks', () => {
  it.each([
    ['three voters and two joining nodes', [n1, n2, n3], [n4, n5]],
    ['five voters', FIVE, []],
  ] as const)('stay safe and recover after healing, with %s', async (_, initialVoters, joiners) => {
    const seen = { elections: 0, commits: 0, installed: 0, changed: 0 };
    const check = (eventChoices: readonly number[]): void => {
      const schedule = new RandomSchedule(initialVoters, joiners);
      schedule.play(eventChoices);
      schedule.heal();
      const { safety } = schedule;
      seen.elections += safety.leaderCount;
      seen.commits += safety.committedCount;
      seen.installed += safety.snapshotsInstalled;
      seen.changed += safety.membershipsCommitted;
    };
    // An idle schedule is trivially safe, so check that each kind of event happened.
    await assertCovering(fc.property(choices, check), RUNS, () => happened(seen));
  });

  it('stay safe when five voters shrink to one and regrow, and removed members are re-added', async () => {
    const seen = { regrown: 0, readded: 0 };
    const check = (eventChoices: readonly number[]): void => {
      const schedule = new RandomSchedule(FIVE, [], 'none');
      schedule.play(eventChoices);
      schedule.heal();
      const { sizes, readded } = schedule.resized;
      if (sizes.includes(1) && Math.max(...sizes.slice(sizes.indexOf(1))) >= 3) seen.regrown += 1;
      seen.readded += readded;
    };
    await assertCovering(fc.property(choices, check), RUNS, () => happened(seen));
  });

  it('allow the only remaining voter to elect itself when it suspects its old leader', () => {
    const { cluster } = new RandomSchedule([n1, n2], [], 'none');
    cluster.autoCompleteWrites = true;
    cluster.elect(n1);
    cluster.changeMembers(n1, voters(n2));
    cluster.delivers = ({ from }) => from === n1;
    cluster.deliverAll();
    cluster.step(n2, { kind: 'leader-suspected', leader: n1 });
    expect(cluster.core(n2).role).toBe('leader');
  });

  it('stay safe, though possibly unavailable, when too many disks lose their data', async () => {
    // So many disks are lost that only one schedule in twelve commits anything.
    const seen = { commits: 0 };
    const check = (eventChoices: readonly number[]): void => {
      const schedule = new RandomSchedule([n1, n2, n3], [n4, n5], 'any');
      schedule.play(eventChoices);
      schedule.cluster.advance(200);
      schedule.safety.check();
      seen.commits += schedule.safety.committedCount;
    };
    await assertCovering(fc.property(choices, check), randomRuns(200), () => happened(seen));
  });
});
