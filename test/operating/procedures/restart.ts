/* Runs `conclave restart`, and checks that it never stops a node that the cluster needs. */

import { check, checkNone, majorityOf } from '../claims.ts';
import type { Machine } from '../machine.ts';
import type { Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import { backupTimes } from './backups.ts';

/** Shorter than a restart permit lasts, so that a permit which is never returned fails the next restart. */
const WAIT_SECONDS = 25;
/** A smaller cluster cannot spare a node, and restarts one at once. */
const MIN_MEMBERS_TO_SPARE = 3;

/** Restarts the round's member. With `isEverywhere`, the command runs on all machines at once. */
export async function restart(operator: Operator, { isEverywhere }: Choices<'restart'>): Promise<void> {
  const { world, subject } = operator;
  const { site } = world;
  await operator.beginTroubles();

  const wrongStops: string[] = [];
  for (const member of site.members)
    member.beforeRestart = () => wrongStops.push(...objectionsToStop(operator, member));

  const others = isEverywhere ? site.running.filter((member) => member !== subject) : [];
  await Promise.all([
    operator.persist(restartTask(operator, subject), () => site.startMembers()),
    ...others.map((member) => operator.attempt(restartTask(operator, member))),
  ]);
  checkNone(wrongStops, 'the command has interrupted the chat');
}

/** Says why a node must not stop now. A node that was killed after the command's last look is no reason. */
function objectionsToStop({ world: { site }, hasKilledNode }: Operator, machine: Machine): readonly string[] {
  if (site.members.length < MIN_MEMBERS_TO_SPARE || hasKilledNode) return [];

  const others = site.running.filter((member) => member !== machine);
  if (others.length < majorityOf(site.members.length)) return [`${machine.id} was needed for the majority`];
  return machine.status()?.role === 'leader' ? [`${machine.id} was still the leader`] : [];
}

function restartTask(operator: Operator, machine: Machine): Task {
  const { world } = operator;

  const prepare: Task['prepare'] = async () => {
    const { starts } = machine;
    const backupTime = backupTimes(world).get(machine);

    return ({ code, stderr }) => {
      if (operator.hasKilledNode) return code === 0 ? 'done' : 'not-done';
      if (stderr.includes('was not restarted')) check(machine.starts === starts, 'the node was restarted');
      if (code !== 0) return 'not-done';

      const status = world.site.statusOf(machine);
      check(machine.starts > starts, `${machine.id} was not restarted`);
      check(status?.standing === 'voting', `${machine.id} does not vote in its cluster`);
      check(
        backupTime === undefined || status.backupAt === backupTime,
        'the time of the last backup changed',
      );
      return 'done';
    };
  };

  // A restart that is held up, or whose command is killed, keeps the others waiting.
  const ownCause = () => (operator.isDisturbed ? /is restarting|transferred leadership/ : null);
  return { machine, args: ['restart', '--wait', String(WAIT_SECONDS)], prepare, ownCause };
}
