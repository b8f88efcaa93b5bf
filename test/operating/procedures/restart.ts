/* Runs `conclave restart`, and checks that it never stops a node that the cluster needs. */

import { setTimeout as sleep } from 'node:timers/promises';
import { check, checkNone, majorityOf } from '../claims.ts';
import type { Machine } from '../machine.ts';
import type { Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import type { Site } from '../site.ts';
import { backupTimes } from './backups.ts';

/** Shorter than a restart permit lasts, so that a permit which is never returned fails the next restart. */
const WAIT_SECONDS = 25;
/** A smaller cluster cannot spare a node, and restarts one at once. */
const MIN_MEMBERS_TO_SPARE = 3;
/** How long systemd takes to stop a node in a rolling restart. Each other command polls in that time. */
const STOP_DELAY_MS = 600;

const ARGS = ['restart', '--wait', String(WAIT_SECONDS)];

/**
 * Restarts the round's member. With `isEverywhere`, the command runs on all machines at once. Once the
 * troubles are over, a cluster that can spare a node gets a rolling restart.
 */
export async function restart(operator: Operator, { isEverywhere }: Choices<'restart'>): Promise<void> {
  const { world, subject } = operator;
  const { site } = world;
  await operator.beginTroubles();

  const wrongStops: string[] = [];
  for (const member of site.members)
    // A node that was killed after the command's last look is no objection.
    member.beforeRestart = () => operator.hasKilledNode || wrongStops.push(...objectionsToStop(site, member));

  const others = isEverywhere ? site.running.filter((member) => member !== subject) : [];
  await Promise.all([
    operator.persist(restartTask(operator, subject), () => site.startMembers()),
    ...others.map((member) => operator.attempt(restartTask(operator, member))),
  ]);
  checkNone(wrongStops, 'the command has interrupted the chat');

  if (site.members.length < MIN_MEMBERS_TO_SPARE) return;
  await operator.endTroubles();
  await site.startMembers();
  await restartInTurn(operator);
}

/** Runs the command on all machines of a healthy cluster at once. All must succeed, one after the other. */
async function restartInTurn({ world }: Operator): Promise<void> {
  const { site } = world;
  world.note('(all troubles end, and a rolling restart begins)');

  const wrongStops: string[] = [];
  const restartOne = async (machine: Machine): Promise<void> => {
    const { starts } = machine;
    machine.beforeRestart = async () => {
      await sleep(STOP_DELAY_MS);
      wrongStops.push(...objectionsToStop(site, machine));
      if (site.running.length < site.members.length) wrongStops.push(`${machine.id} did not wait its turn`);
    };

    const { code } = await world.conclave(machine, ARGS);
    check(code === 0, 'the command fails although nothing is wrong');
    check(machine.starts === starts + 1, `${machine.id} was not restarted once`);
  };

  await Promise.all(site.members.map(restartOne));
  checkNone(wrongStops, 'the rolling restart has put the chat at risk');
  world.reached.add('all nodes restart in turn');
}

/** Says why a node must not stop now. */
function objectionsToStop(site: Site, machine: Machine): readonly string[] {
  if (site.members.length < MIN_MEMBERS_TO_SPARE) return [];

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
  return { machine, args: ARGS, prepare, ownCause };
}
