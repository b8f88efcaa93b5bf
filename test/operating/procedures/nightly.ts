/* Runs `conclave backup --nightly` on a folder with over a week of backups, while the clock jumps. */

import { cpSync, existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS } from '../../../src/base/units.ts';
import { nightlyName } from '../../../src/cli/admin/nightly-rotation.ts';
import { check, checkNone, lostFrom, treeOf } from '../claims.ts';
import { clockErrors } from '../host/clock.ts';
import type { Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';

/** The running cluster keeps this many backups at any age. */
const KEPT = 7;
const EARLIER_NIGHTS = 8;

/** The names of the finished backups, oldest first. */
const backupsIn = (folder: string): readonly string[] =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.backup'))
    .toSorted();

/** Makes a backup while the machine's clock is wrong by `jumpDays`, and another after its correction. */
export async function backUpNightly(
  operator: Operator,
  { jumpDays }: Choices<'backup --nightly'>,
): Promise<void> {
  const { world, subject } = operator;
  const { site } = world;
  const folder = mkdtempSync(join(site.desk, 'nightly-'));
  const task = nightlyTask(operator, folder);
  await operator.attempt(task);
  addEarlierNights(folder, site.clusterId!);

  world.note(`(the clock of ${subject.machine.host} jumps by ${jumpDays} days, and later back)`);
  clockErrors.set(subject.machine.host, jumpDays * DAY_MS);
  await operator.attempt(task);
  clockErrors.clear();

  if (jumpDays > 0) {
    const { stdout } = await world.conclave(subject, ['doctor']);
    check(stdout.includes('in the future'), 'doctor does not report the backup from the future');
  }
  world.reached.add(`backup --nightly follows a jump ${jumpDays > 0 ? 'forward' : 'back'}`);

  await operator.beginTroubles();
  await operator.persist(task, () => site.startMembers());
}

/** Copies the folder's only backup under the names of the nights before. */
function addEarlierNights(folder: string, clusterId: string): void {
  const original = join(folder, backupsIn(folder)[0]!);
  const suffixes = ['', '.files', '.missing.json'].filter((suffix) => existsSync(original + suffix));

  for (let night = 1; night <= EARLIER_NIGHTS; night += 1) {
    const copy = join(folder, nightlyName(Date.now() - night * DAY_MS, clusterId));
    for (const suffix of suffixes) cpSync(original + suffix, copy + suffix, { recursive: true });
  }
}

function nightlyTask({ world, subject }: Operator, folder: string): Task {
  /** Names sort by their time, so this one separates the backups before and after that day. */
  const nameIn = (days: number): string =>
    nightlyName(Date.now() + (clockErrors.get(subject.machine.host) ?? 0) + days * DAY_MS, '');

  const prepare: Task['prepare'] = async () => {
    // A name has whole seconds.
    await sleep(1_000);
    const before = backupsIn(folder);
    const tree = treeOf(folder);

    return async ({ code, stderr }) => {
      const isInDoubt = stderr.includes('the date may be wrong');
      const after = backupsIn(folder);
      const added = after.filter((name) => !before.includes(name));
      const past = [...before, ...added].toSorted().filter((name) => name < nameIn(0.5));
      const surplus = isInDoubt ? [] : past.slice(0, -KEPT).filter((name) => name < nameIn(-6.5));

      const toKeep = before.filter((name) => !surplus.includes(name));
      const lost = lostFrom(tree, treeOf(folder)).filter((path) =>
        toKeep.some((name) => path.startsWith(name)),
      );
      checkNone(lost, 'the rotation has deleted');
      if (code !== 0) return 'not-done';

      checkNone(
        surplus.filter((name) => after.includes(name)),
        'the rotation keeps the expired backups',
      );
      const isAhead = (clockErrors.get(subject.machine.host) ?? 0) > 0;
      check(isInDoubt || !isAhead, 'the rotation trusts a clock that is ahead');
      check(added.length === 1, 'there is no new backup');
      const verified = await world.conclave(subject, ['backup', '--verify', join(folder, added[0]!)]);
      check(verified.code === 0, 'the new backup is incomplete');
      return 'done';
    };
  };
  return { node: subject, args: ['backup', '--nightly', folder], disk: folder, prepare };
}
