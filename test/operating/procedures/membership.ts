/*
 * Runs `conclave join`, `members replace` and `members remove` as the manual describes. `removal.ts` checks
 * that the files of a node that has left are dispensable.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadConfig } from '../../../src/config/load-config.ts';
import { TEMP_SUFFIX } from '../../../src/disk/durable-files.ts';
import { check, checkNone, eventually, isPrivate, lostFrom, treeOf } from '../claims.ts';
import { namesOf } from '../ledger.ts';
import type { SiteNode } from '../site-node.ts';
import type { Attempt, Operator, Task } from '../operator.ts';
import { MAX_MEMBERS, type Choices } from '../plan.ts';
import { OTHER_CLUSTER } from '../troubles.ts';
import type { Outcome, World } from '../world.ts';
import { backUpIfAtRisk } from './backups.ts';
import { Removal } from './removal.ts';

/** A node can lose its disk only if the others are a majority. */
const MIN_MEMBERS_TO_REINSTALL = 3;

/**
 * Joins a machine. The `purpose` is to `add` it, to `replace` the round's member with it, or to `reinstall`
 * that member's own machine. With `hasFiles`, the operator has copied the configuration and the secret by
 * hand. With `namesNode`, the command gets `--id`. A `mistake` comes first, and must be refused, as
 * must an old data folder on the new machine.
 */
export async function join(operator: Operator, choices: Choices<'join'>): Promise<void> {
  const { world, subject } = operator;
  const { site } = world;
  const purpose = possiblePurpose(choices.purpose, site.members.length, subject);
  const old = purpose === 'replace' ? subject : null;
  // The command copies the ports of the old node, or else of the first.
  const newcomer = purpose === 'reinstall' ? subject : site.addNode((old ?? site.members[0]!).ports);
  const host = site.members.find((member) => member !== subject) ?? subject;

  const args = ['join', host.machine.host, '--address', newcomer.machine.host];
  if (purpose !== 'add') args.push('--replace', subject.id);
  if (purpose === 'reinstall') await loseDisk(world, subject);
  else await refuseMistakes(operator, choices.mistake, newcomer, args);
  if (choices.namesNode) args.push('--id', newcomer.id);
  if (choices.hasFiles) site.configure(newcomer);

  await operator.beginTroubles(newcomer);
  if (old !== null) await backUpIfAtRisk(operator);

  // Without ssh, the operator has to copy both files by hand.
  if (!newcomer.machine.canLogInTo(host.machine.host) && !choices.hasFiles) {
    await operator.expectRefusal(newcomer, args, /with ssh/, newcomer.machine.root);
    site.configure(newcomer);
  }

  const members = [...site.members.filter((member) => member !== old && member !== newcomer), newcomer];
  const removal = old && new Removal(world, old, members);

  const prepare: Task['prepare'] = async () => {
    const [files, starts] = [treeOf(newcomer.machine.root), newcomer.starts];
    return (attempt) => {
      removal?.checkAttempt(attempt);
      if (attempt.code === 0) {
        checkAdmitted(world, newcomer, old, attempt);
        checkConfigurations(members, newcomer, old, attempt);
        return 'done';
      }

      // Once a node with its predecessor's ID runs, only `--id` resumes the join.
      if (purpose === 'reinstall' && newcomer.isActive && !args.includes('--id')) {
        const isAdviceWrong = attempt.stderr.includes('run the same command again.');
        check(!isAdviceWrong, 'the advice to repeat the command lacks --id');
        args.push('--id', newcomer.id);
      }

      // Until its node has started, the command undoes what it has done. A failing disk may prevent that.
      const isWarned = attempt.stderr.includes('could not be undone');
      const canUndo = attempt.code !== null && attempt.interruption !== 'disk-error' && !isWarned;
      if (canUndo && newcomer.starts === starts && !newcomer.isRunning) {
        const after = treeOf(newcomer.machine.root);
        // It may have removed a temporary file of an earlier attempt.
        const lost = lostFrom(files, after).filter((path) => !path.endsWith(TEMP_SUFFIX));
        checkNone([...lost, ...lostFrom(after, files)], 'the command failed, but changed');
      }
      return 'not-done';
    };
  };
  await operator.persist({ node: newcomer, args, prepare }, () => startAgain(world, newcomer));

  await operator.endTroubles();
  await removal?.finish();
  site.members = members;
}

function possiblePurpose(
  wanted: Choices<'join'>['purpose'],
  members: number,
  subject: SiteNode,
): Choices<'join'>['purpose'] {
  // A single node grows in `remove` instead.
  if (wanted === 'add' && (members === 1 || members >= MAX_MEMBERS)) return 'replace';
  if (wanted === 'reinstall' && (members < MIN_MEMBERS_TO_REINSTALL || subject.sharesMachine))
    return 'replace';
  return wanted;
}

async function loseDisk(world: World, node: SiteNode): Promise<void> {
  world.note(`(${node.id} loses its disk)`);
  node.kill();
  await sleep(1);

  node.wipe();
  world.acceptLosses();
  await eventually('the others elect a leader', () => world.site.leader !== null);
}

/** Runs the command on a new machine that is unfit, which must not lose its data. Then wipes the machine. */
async function refuseMistakes(
  operator: Operator,
  mistake: Choices<'join'>['mistake'],
  newcomer: SiteNode,
  args: readonly string[],
): Promise<void> {
  mkdirSync(newcomer.dataFolder, { recursive: true });
  writeFileSync(joinPath(newcomer.dataFolder, 'identity.json'), 'of an earlier node');
  await operator.expectRefusal(
    newcomer,
    [...args, '--id', newcomer.id],
    /already exists/,
    newcomer.machine.root,
  );
  newcomer.wipe();
  if (mistake === 'none') return;

  await operator.world.site.foundAlone(newcomer);
  await operator.expectRefusal(newcomer, args, OTHER_CLUSTER);
  check(newcomer.status()?.role === 'leader', "the command has stopped the machine's own cluster");

  newcomer.kill();
  await sleep(1);
  newcomer.wipe();
}

/** Starts every node that should run during a change, and waits for a leader. */
async function startAgain({ site }: World, newcomer?: SiteNode): Promise<void> {
  for (const member of site.members) {
    if (member === newcomer || member.isRunning) continue;
    if (member.machine !== newcomer?.machine) site.configure(member);
    await member.start();
  }

  if (newcomer !== undefined && existsSync(newcomer.dataFolder)) await newcomer.start();
  await eventually('there is a leader', () => site.leader?.membershipCommitted);
  await eventually('the running members follow it', () => {
    const { leader, running } = site;
    const listed = running.filter(({ id }) => leader?.members.some((member) => member.id === id));
    return leader !== null && listed.every((member) => member.status()!.appliedIndex >= leader.commitIndex);
  });
}

/** Checks the claim "NEW is a voter, and OLD has been removed". */
function checkAdmitted(world: World, newcomer: SiteNode, old: SiteNode | null, attempt: Attempt): void {
  const { site, ledger } = world;
  check(attempt.stdout.includes(`${newcomer.id} is a voter`), 'the command does not report a new voter');
  check(isPrivate(newcomer.machine.secretFile), 'other users of the machine can read the secret');
  // A node may have been killed after the command's last look at the cluster.
  if (attempt.interruption === 'node-killed' && !newcomer.isRunning) return;

  const status = site.statusOf(newcomer);
  check(status !== null, `${newcomer.id} does not run, or belongs to another cluster`);
  const isVoter = status.members.some(({ id, role }) => id === newcomer.id && role === 'voter');
  check(isVoter && status.standing === 'voting', `${newcomer.id} does not vote`);
  if (old !== null) check(!isListed(world, old), `${old.id} is still a member`);

  // A file that was posted during the command may have arrived after its last look, too.
  const lacking = ledger.files.filter(({ id }) => !existsSync(newcomer.copyOf(id)));
  if (attempt.interruption !== 'traffic' && !attempt.stdout.includes(`${newcomer.id} still lacks`))
    checkNone(namesOf(lacking), `the command does not say that ${newcomer.id} lacks`);
}

/** Whether the node with the most recent log lists this member. */
function isListed({ site }: World, { id }: SiteNode): boolean {
  return site.newestStatus?.members.some((member) => member.id === id) ?? true;
}

/** Every member's configuration must list the new node and not the old one, or the output must say so. */
function checkConfigurations(
  members: readonly SiteNode[],
  newcomer: SiteNode,
  old: SiteNode | null,
  { stdout }: Outcome,
): void {
  const outdated = members
    .map(({ machine }) => machine)
    .filter(({ configFile, host }) => {
      const ids: readonly string[] = loadConfig(configFile).nodes.map(({ id }) => id);
      const isUpdated = ids.includes(newcomer.id) && (old === null || !ids.includes(old.id));
      return !isUpdated && !stdout.includes(`The configuration on ${host} could not be updated`);
    });
  const hosts = outdated.map(({ host }) => host);
  checkNone(hosts, 'the configuration is out of date on');
}

/**
 * Replaces the round's member without systemd. With `startsLate`, the command runs first while the new node
 * is still down. With `staysOnMachine`, the new node runs next to the old one. On a machine of its own, a
 * `mistake` comes first, and must be refused.
 */
export async function replace(operator: Operator, choices: Choices<'members replace'>): Promise<void> {
  const { world, subject: old } = operator;
  const { site } = world;
  const newcomer = choices.staysOnMachine ? site.addNeighbor(old) : site.addNode();
  const args = ['members', 'replace', old.id, newcomer.id];
  const addresses = (['peer', 'client', 'http'] as const).flatMap((port) => [
    `--${port}`,
    site.addressOf(newcomer, port),
  ]);

  if (choices.mistake === 'own-cluster' && !choices.staysOnMachine) {
    await site.foundAlone(newcomer);
    await operator.expectRefusal(old, [...args, ...addresses], OTHER_CLUSTER);
    await newcomer.stop();
  }

  if (choices.startsLate) {
    const { code, stdout } = await world.conclave(old, [...args, ...addresses]);
    check(code === 0 && stdout.includes(`Keep ${old.id}`), `the command does not say to keep ${old.id}`);
    check(isListed(world, old), `${old.id} was removed before its successor ran`);
  }

  site.configure(newcomer, [...site.members, newcomer]);
  await operator.beginTroubles(newcomer);
  await backUpIfAtRisk(operator);
  const members = [...site.members.filter((member) => member !== old), newcomer];
  const removal = new Removal(world, old, members);
  await newcomer.start();

  const prepare: Task['prepare'] = async () => (attempt) => {
    removal.checkAttempt(attempt);
    if (attempt.stdout.includes('its replacement waits'))
      world.reached.add('members replace waits for a last copy');
    if (attempt.code !== 0) return isUnknown(old).test(attempt.stderr) ? 'done' : 'not-done';

    // Without the new node or a leader, the command only says what the operator has to wait for.
    if (attempt.stdout.includes(`Keep ${old.id} and its data`)) return 'not-done';
    checkAdmitted(world, newcomer, old, attempt);
    return 'done';
  };
  const task = { node: newcomer, args, prepare, ownCause: () => goneCause(world, old) };
  await operator.persist(task, async () => {
    await newcomer.start();
    await startAgain(world, newcomer);
  });

  await operator.endTroubles();
  await removal.finish();
  site.members = members;
}

const isUnknown = ({ id }: SiteNode): RegExp => new RegExp(`${id} is not a member`);

/** An interrupted command may have done its work. The next attempt then rightly finds no such member. */
const goneCause = (world: World, old: SiteNode): RegExp | null =>
  isListed(world, old) ? null : isUnknown(old);

/** Removes the round's member. With `asks`, the command gets that node's address. */
export async function remove(operator: Operator, { asks }: Choices<'members remove'>): Promise<void> {
  const { world, subject: old } = operator;
  const { site } = world;
  const args = ['members', 'remove', old.id, ...(asks ? ['--ask', site.addressOf(old, 'http')] : [])];

  // The only node cannot leave, so the operator first adds another one.
  if (site.members.length === 1) {
    await operator.expectRefusal(old, args, /is the last voter/);
    const newcomer = site.addNode(old.ports);
    const joined = await world.conclave(newcomer, [
      'join',
      old.machine.host,
      '--address',
      newcomer.machine.host,
    ]);
    check(joined.code === 0, 'the command fails although nothing is wrong');
    checkAdmitted(world, newcomer, null, { ...joined, interruption: null });
    site.members = [old, newcomer];
  }

  await operator.beginTroubles();
  await backUpIfAtRisk(operator);
  const members = site.members.filter((member) => member !== old);
  const removal = new Removal(world, old, members);

  const prepare: Task['prepare'] = async () => (attempt) => {
    removal.checkAttempt(attempt);
    if (attempt.code !== 0) return isUnknown(old).test(attempt.stderr) ? 'done' : 'not-done';

    check(!isListed(world, old), `${old.id} is still a member`);
    return 'done';
  };
  const task = { node: old, args, prepare, ownCause: () => goneCause(world, old) };
  await operator.persist(task, () => startAgain(world));

  await operator.endTroubles();
  await removal.finish();
  site.members = members;
}
