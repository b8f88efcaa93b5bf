import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CHOICES, ChangingSchedule } from './support/changing-schedule.ts';
import { voters } from './support/memberships.ts';
import { FIVE, n1, n2, n3, n4, n5 } from './support/server.ts';
import { randomRuns } from '../../support/random-runs.ts';

/** In fewer, it may be that no snapshot is ever installed. */
const RUNS = Math.max(randomRuns(80), 40);

const choices = fc.array(fc.noBias(fc.nat(CHOICES * 1000)), { minLength: 300, maxLength: 2000, size: 'max' });

describe('random schedules in which logs are compacted, members come and go, and disks forget', () => {
  it.each([
    ['three, and two that may join,', [n1, n2, n3], [n4, n5]],
    ['five', FIVE, []],
  ] as const)(
    'with %s no promise is broken, and after healing everything goes on',
    (_, founders, joiners) => {
      const seen = { elections: 0, commits: 0, installed: 0, changed: 0 };
      const check = (list: readonly number[]): void => {
        const schedule = new ChangingSchedule(founders, joiners);
        schedule.play(list);
        schedule.heal();
        const { promises } = schedule;
        seen.elections += promises.leaderCount;
        seen.commits += promises.committedCount;
        seen.installed += promises.installed;
        seen.changed += promises.changed;
      };
      fc.assert(fc.property(choices, check), { numRuns: RUNS, endOnFailure: true });
      // A schedule in which nothing happens breaks no promise either: see that things happen.
      expect(Object.entries(seen).filter(([, count]) => count === 0)).toEqual([]);
    },
  );

  it('from five voters to one and back, with members removed and added at once, no promise is broken', () => {
    const seen = { regrown: 0, readded: 0 };
    const check = (list: readonly number[]): void => {
      const schedule = new ChangingSchedule(FIVE, [], 'none');
      schedule.play(list);
      schedule.heal();
      const { sizes, readded } = schedule.resized;
      if (sizes.includes(1) && Math.max(...sizes.slice(sizes.indexOf(1))) >= 3) seen.regrown += 1;
      seen.readded += readded;
    };
    fc.assert(fc.property(choices, check), { numRuns: RUNS, endOnFailure: true });
    expect(Math.min(seen.regrown, seen.readded)).toBeGreaterThan(0);
  });

  it('a last voter that suspects its old leader is elected alone, which the checker allows', () => {
    const { cluster } = new ChangingSchedule([n1, n2], [], 'none');
    cluster.disksAnswer = true;
    cluster.elect(n1);
    cluster.changeMembers(n1, voters(n2));
    cluster.carries = ({ from }) => from === n1;
    cluster.deliverAll();
    cluster.step(n2, { kind: 'leader-suspected', leader: n1 });
    expect(cluster.core(n2).role).toBe('leader');
  });

  it('though more disks forget than a cluster can bear, no promise is broken: at worst it waits', () => {
    // So many disks forget that only one schedule in twelve commits anything.
    const seen = { commits: 0 };
    const check = (list: readonly number[]): void => {
      const schedule = new ChangingSchedule([n1, n2, n3], [n4, n5], 'any');
      schedule.play(list);
      schedule.cluster.pass(200);
      schedule.promises.check();
      seen.commits += schedule.promises.committedCount;
    };
    fc.assert(fc.property(choices, check), { numRuns: Math.max(RUNS, 200) });
    expect(seen.commits).toBeGreaterThan(0);
  });
});
