/* Plays one plan: founds a chat, runs its rounds, and compares the cluster with the model after each. */

import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Violation, check, contentOf } from './claims.ts';
import { seedChance } from './host/chance.ts';
import { clockErrors } from './host/clock.ts';
import { disks } from './host/disks.ts';
import { programsByHost } from './host/programs.ts';
import { namesOf } from './ledger.ts';
import { Operator } from './operator.ts';
import type { Choices, CommandName, Plan, Round } from './plan.ts';
import { backUp, backupTimes, snapshot, verify } from './procedures/backups.ts';
import { exportChat, exportUser } from './procedures/exports.ts';
import { importChat } from './procedures/import.ts';
import { join as joinCluster, remove, replace } from './procedures/membership.ts';
import { backUpNightly } from './procedures/nightly.ts';
import { recover } from './procedures/recover.ts';
import { restart } from './procedures/restart.ts';
import { restore } from './procedures/restore.ts';
import type { Ports, SiteNode } from './site-node.ts';
import { World } from './world.ts';

export interface Played {
  /** What went wrong, followed by the commands of that round and their output. Null if nothing did. */
  readonly failure: string | null;
  readonly reached: readonly string[];
}

type Procedures = {
  readonly [Name in CommandName]: (operator: Operator, choices: Choices<Name>) => Promise<void>;
};

const PROCEDURES: Procedures = {
  backup: backUp,
  'backup --verify': verify,
  'backup --nightly': backUpNightly,
  restore,
  recover,
  join: joinCluster,
  'members replace': replace,
  'members remove': remove,
  restart,
  snapshot,
  import: importChat,
  export: exportChat,
  'users export': exportUser,
};

/** The chat has at least this many files at the start of each round. */
const MIN_FILES = 2;

/**
 * @param parent the folder in which the run creates its own.
 * @param crashed rejects if a node or a command throws an error that nothing catches.
 */
export async function play(
  plan: Plan,
  parent: string,
  ports: readonly Ports[],
  crashed: Promise<never>,
): Promise<Played> {
  seedChance(plan.seed);
  const folder = mkdtempSync(join(parent, 'run-'));
  const world = new World(folder, ports);
  process.chdir(world.site.desk);
  process.env['TMPDIR'] = world.site.desk;

  let failure: string | null = null;
  try {
    await Promise.race([playRounds(world, plan), crashed]);
  } catch (error) {
    const what = error instanceof Violation ? error.message : (error as Error).stack;
    failure = [what, '', ...world.transcript, '', ...world.site.nodes.flatMap(describeNode)].join('\n');
  }

  // The files of the killed processes are closed before the next timer fires.
  world.end();
  await sleep(2);
  for (const faults of [...Object.values(disks), programsByHost, clockErrors]) faults.clear();
  process.chdir(parent);
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  return { failure, reached: [...world.reached] };
}

function describeNode(siteNode: SiteNode): readonly string[] {
  const status = siteNode.status();
  if (status === null) return [];

  const { node, role, standing, appliedIndex, lastIndex, diskFull, alarms } = status;
  const members = status.members.map((member) => `${member.id} ${member.role}`);
  return [JSON.stringify({ node, role, standing, appliedIndex, lastIndex, diskFull, members, alarms })];
}

async function playRounds(world: World, { layout, rounds }: Plan): Promise<void> {
  const { site, user } = world;
  for (const machine of layout) {
    const neighbor = site.members[layout.indexOf(machine)];
    site.members = [...site.members, neighbor === undefined ? site.addNode() : site.addNeighbor(neighbor)];
  }
  await site.startNewCluster();
  await user.signUp();

  for (const [index, round] of rounds.entries()) {
    const ids = site.members.map(({ id, machine }) => `${id} on ${machine.host}`).join(', ');
    world.transcript.length = 0;
    world.note(`Round ${index + 1}, ${round.command}, with the members ${ids}:`);

    await playRound(world, round);
    await audit(world);
  }
}

async function playRound<Name extends CommandName>(world: World, round: Round<Name>): Promise<void> {
  const { site, ledger, user } = world;
  for (const traffic of round.traffic) await user.insist(traffic);
  while (ledger.files.length < MIN_FILES) await user.insist({ kind: 'file', bytes: 500 });
  await site.settle();

  const size = site.members.length;
  const times = backupTimes(world);
  const operator = new Operator(world, round);
  if (site.members.some(({ machine }) => site.membersOn(machine).length > 1))
    world.reached.add(`${round.command} runs with a shared machine`);
  await PROCEDURES[round.command](operator, round.choices);
  await operator.endTroubles();
  world.reached.add(`${round.command} runs with ${size} ${size === 1 ? 'node' : 'nodes'}`);

  if (operator.hasBackedUp) return;
  for (const [member, time] of backupTimes(world))
    check(time === null || (times.get(member) ?? time) === time, 'a backup was recorded');
}

/** Checks that the cluster is the expected one, and that its newest member serves all that was promised. */
async function audit({ site, ledger, user }: World): Promise<void> {
  await site.startMembers();
  const newest = site.members.at(-1)!;
  ledger.checkCopy(`the chat on ${newest.id}`, namesOf(await user.history(newest)));

  for (const file of ledger.files) {
    check(site.holdersOf(file).length > 0, `no member has an intact copy of ${file.name}`);

    // A node serves a damaged copy until it notices the damage.
    const copies = site.members.flatMap((member) => contentOf(member.copyOf(file.id)) ?? []);
    if (copies.some((copy) => !copy.equals(file.content))) continue;
    const served = await user.download(newest, file);
    check(served?.equals(file.content) === true, `${newest.id} does not serve ${file.name}`);
  }
}
