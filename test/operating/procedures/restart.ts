/* Runs `conclave restart`, and checks that it never stops a node that the cluster needs. */

import { setTimeout as sleep } from 'node:timers/promises';
import { check, checkNone, majorityOf } from '../claims.ts';
import type { SiteNode } from '../site-node.ts';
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

/** On a shared machine, the command needs the node's ID. */
const argsFor = ({ id, sharesMachine }: SiteNode): readonly string[] => [
  'restart',
  ...(sharesMachine ? [id] : []),
  '--wait',
  String(WAIT_SECONDS),
];

/**
 * Restarts the round's member. With `isEverywhere`, the command runs for all nodes at once. Once the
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

/** Runs the command for all nodes of a healthy cluster at once. All must succeed, one after the other. */
async function restartInTurn({ world }: Operator): Promise<void> {
  const { site } = world;
  world.note('(all troubles end, and a rolling restart begins)');

  const wrongStops: string[] = [];
  const restartOne = async (node: SiteNode): Promise<void> => {
    const { starts } = node;
    node.beforeRestart = async () => {
      await sleep(STOP_DELAY_MS);
      wrongStops.push(...objectionsToStop(site, node));
      if (site.running.length < site.members.length) wrongStops.push(`${node.id} did not wait its turn`);
    };

    const { code } = await world.conclave(node, argsFor(node));
    check(code === 0, 'the command fails although nothing is wrong');
    check(node.starts === starts + 1, `${node.id} was not restarted once`);
  };

  await Promise.all(site.members.map(restartOne));
  checkNone(wrongStops, 'the rolling restart has put the chat at risk');
  world.reached.add('restart takes all nodes in turn');
}

/** Says why a node must not stop now. */
function objectionsToStop(site: Site, node: SiteNode): readonly string[] {
  if (site.members.length < MIN_MEMBERS_TO_SPARE) return [];

  const others = site.connected.filter((member) => member !== node);
  if (others.length < majorityOf(site.members.length)) return [`${node.id} was needed for the majority`];
  return site.leader?.node === node.id ? [`${node.id} was still the leader`] : [];
}

function restartTask(operator: Operator, node: SiteNode): Task {
  const { world } = operator;

  const prepare: Task['prepare'] = async () => {
    const { starts } = node;
    const backupTime = backupTimes(world).get(node);

    return ({ code, stderr }) => {
      if (operator.hasKilledNode) return code === 0 ? 'done' : 'not-done';
      if (stderr.includes('was not restarted')) check(node.starts === starts, 'the node was restarted');
      if (code !== 0) return 'not-done';

      const status = world.site.statusOf(node);
      check(node.starts > starts, `${node.id} was not restarted`);
      check(status?.standing === 'voting', `${node.id} does not vote in its cluster`);
      check(
        backupTime === undefined || status.backupAt === backupTime,
        'the time of the last backup changed',
      );
      return 'done';
    };
  };

  // A restart that is held up, or whose command is killed, keeps the others waiting.
  // So does a node that a trouble has kept from starting again.
  const ownCause = (): RegExp | null => {
    if (!operator.isDisturbed) return null;
    const isAnotherDown = world.site.members.some((member) => member !== node && !member.isRunning);
    return isAnotherDown
      ? /is restarting|transferred leadership|The cluster needs it/
      : /is restarting|transferred leadership/;
  };
  return { node, args: argsFor(node), prepare, ownCause };
}
