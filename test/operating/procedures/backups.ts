/* Runs `conclave backup`, `backup --verify` and `snapshot`, and checks what they claim. */

import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  check,
  checkNone,
  contentOf,
  isPrivate,
  lostFrom,
  majorityOf,
  treeOf,
  type Tree,
} from '../claims.ts';
import { disks, spaceAt } from '../host/disks.ts';
import { namesOf, type Promises } from '../ledger.ts';
import type { SiteNode } from '../site-node.ts';
import type { Attempt, Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import type { World } from '../world.ts';

/**
 * Replaces or creates the backup `name`, after `damages` have struck the backups that exist. With `asks`, the
 * command gets a node's address.
 */
export async function backUp(operator: Operator, { name, asks, damages }: Choices<'backup'>): Promise<void> {
  const { world, subject } = operator;
  const { site, shelf } = world;

  const letter = shelf.pathOf('letter');
  writeFileSync(letter, 'This is no backup.');
  await operator.expectRefusal(subject, ['backup', letter], /is not a backup/, site.backups);

  for (const [index, damage] of damages.entries()) {
    const victim = shelf.names[index % shelf.names.length];
    if (victim === undefined) break;
    world.note(`(the ${damage.part} of ${victim} is ${damage.damage})`);
    shelf.damage(victim, damage);
  }

  await operator.beginTroubles();
  const options = asks ? ['--ask', site.addressOf(subject, 'http')] : [];
  await operator.persist(backupTask(operator, name, options), () => site.startMembers());
}

/** Makes a backup without interruptions, unless there is a usable one. The round's troubles then end. */
export async function ensureBackup(operator: Operator, name: string): Promise<void> {
  const { shelf, site } = operator.world;
  const isUsable = (): boolean => shelf.has(name) && shelf.inspect(name).isSnapshotIntact;
  if (!isUsable() || site.minority.length > 0) await operator.attempt(backupTask(operator, name, []));

  await operator.endTroubles();
  await site.settle();
  if (!isUsable()) await operator.attempt(backupTask(operator, name, []));
}

/** Tries a backup before a node is removed, if the only copy of a file is out of reach. */
export async function backUpIfAtRisk(operator: Operator): Promise<void> {
  if (operator.isLastCopyAtRisk) await operator.attempt(backupTask(operator, 'mon', []));
}

/** The state before an attempt. */
interface Before {
  readonly promises: Promises;
  readonly tree: Tree;
  /** The files of the older backup that were intact, as paths in `tree`. */
  readonly intactPaths: readonly string[];
  readonly times: ReadonlyMap<SiteNode, string | null>;
}

function backupTask({ world, subject }: Operator, name: string, options: readonly string[]): Task {
  const { site, shelf, ledger, user } = world;
  const path = shelf.pathOf(name);
  let hasNewest = false;

  const prepare: Task['prepare'] = async () => {
    // Give the command a file to download, and one to remove.
    if (hasNewest) await user.replaceFile();
    await sleep(1);

    const intact = shelf.has(name) ? shelf.inspect(name).intact : [];
    const before: Before = {
      promises: ledger.promises,
      tree: treeOf(site.backups),
      intactPaths: intact.map(({ id }) => `${name}.files/${id}`),
      times: backupTimes(world),
    };

    // With `--ask`, the command learns of the other nodes only from the one that it names.
    const isAskedNodeDown = options.includes('--ask') && site.statusOf(subject) === null;
    const mustSucceed = !isAskedNodeDown && isAllWithinReach(world, subject);

    return async (attempt) => {
      if (mustSucceed && attempt.interruption === null) {
        check(attempt.code === 0, 'the command fails although a working majority has everything');
        if (site.minority.length > 0) world.reached.add('backup passes over a stale node');
      }

      if (
        site.minority.length > 0 &&
        !site.connected.some(({ machine }) => subject.machine.reaches(machine.host))
      )
        world.reached.add('backup reaches only a stale node');
      if (attempt.stderr.includes('may have it')) world.reached.add('backup waits for a last copy');
      if (attempt.stderr.includes('has not caught up') && site.running.some(hasUnappliedEntries))
        world.reached.add('backup waits for a node that has not applied a file');

      hasNewest = await checkBackup(world, name, before, attempt);
      if (shelf.has(name)) await checkVerify(world, subject, name);
      return attempt.code === 0 ? 'again' : 'not-done';
    };
  };
  return { node: subject, args: ['backup', path, ...options], disk: site.backups, prepare };
}

function hasUnappliedEntries(node: SiteNode): boolean {
  const { appliedIndex, commitIndex } = node.status()!;
  return appliedIndex < commitIndex;
}

/** Whether a command on this node's machine reaches a working majority that has every file. */
function isAllWithinReach({ site, ledger }: World, { machine }: SiteNode): boolean {
  const { leader, connected, members } = site;
  const hasForeignNode = members.some((member) => member.isRunning && site.statusOf(member) === null);
  if (leader === null || hasForeignNode || disks.unreadable.size > 0) return false;

  const working = connected.filter(
    (member) =>
      machine.reaches(member.machine.host) &&
      spaceAt(member.machine.root) !== 'full' &&
      member.status()!.appliedIndex >= leader.commitIndex,
  );
  const hasAllFiles = ledger.undeletedFiles.every((file) => site.holdersOf(file, working).length > 0);
  return working.length >= majorityOf(members.length) && hasAllFiles;
}

/** Checks one attempt. Resolves with whether it has published a backup. */
async function checkBackup(world: World, name: string, before: Before, attempt: Attempt): Promise<boolean> {
  const { site } = world;
  const after = treeOf(site.backups);
  const changed = lostFrom(before.tree, after);
  const changedElsewhere = changed.filter((path) => !path.startsWith(name));
  checkNone(changedElsewhere, 'the command has changed what is not its own');

  // A killed command cannot clean up, and neither can one whose disk fails. Both may also end just after
  // they have published the backup.
  const wasCutShort = attempt.code === null || attempt.interruption === 'disk-error';
  const isPublished = attempt.code === 0 || after.get(name) !== before.tree.get(name);
  check(
    attempt.code === 0 || wasCutShort || !isPublished,
    'the command failed, but replaced the older backup',
  );

  if (isPublished) await checkPublished(world, name, before.promises, attempt);
  else {
    const lost = changed.filter((path) => before.intactPaths.includes(path));
    checkNone(lost, 'the command failed, and the older backup has lost');
  }

  const leftovers = [...after.keys()].filter((path) => path.startsWith(name) && path.endsWith('.part'));
  const newLeftovers = leftovers.filter((path) => attempt.code === 0 || !before.tree.has(path));
  if (!wasCutShort) checkNone(newLeftovers, 'the command has left temporary files');

  checkTimes(world, before.times, attempt, isPublished);
  return isPublished;
}

/** Checks a new backup against what was acknowledged before its command began. */
async function checkPublished(world: World, name: string, promises: Promises, attempt: Attempt) {
  const { shelf, ledger } = world;
  const path = shelf.pathOf(name);
  check(existsSync(path), 'there is no backup');
  await shelf.record(name);

  const { posts, intact, excused, faulty } = shelf.inspect(name);
  ledger.checkCopy('the backup', posts, promises);
  checkNone(namesOf(faulty), 'the backup has no intact copy of');
  checkNone(namesOf(excused.filter((file) => ledger.files.includes(file))), 'a node has the "missing" files');
  check(isPrivate(path), 'other users of the machine can read the backup');
  if (attempt.code !== 0) return;

  const unmentioned = namesOf(excused).filter((file) => !attempt.stderr.includes(file));
  checkNone(unmentioned, 'the command does not warn about the missing files');
  check(countAfter('Saved', attempt.stdout) === intact.length, `the backup has ${intact.length} files`);
  if (excused.length > 0) world.reached.add('backup lacks a lost file');

  // What only the older backup needed must go, or deleted files would stay on the disk forever.
  if (attempt.stderr.includes('were not removed')) return;
  const stored = existsSync(`${path}.files`) ? readdirSync(`${path}.files`) : [];
  const surplus = stored.filter((id) => !intact.some((file) => file.id === id));
  checkNone(surplus, 'the backup keeps files that it does not need');
  check(
    existsSync(`${path}.missing.json`) === excused.length > 0,
    'the note on missing files is out of date',
  );
}

/** Reads the number from a sentence such as "Saved 3 files". It is 0 if there is no such sentence. */
export const countAfter = (words: string, output: string): number =>
  Number(new RegExp(`${words} (\\d+) files?\\b`).exec(output)?.[1] ?? 0);

/** The time of the last backup on each member that runs. */
export const backupTimes = ({ site }: World): ReadonlyMap<SiteNode, string | null> =>
  new Map(site.running.map((member) => [member, member.status()?.backupAt ?? null]));

/** The time that monitoring sees must move if the command succeeds, and only for a published backup. */
function checkTimes(world: World, before: Before['times'], attempt: Attempt, isPublished: boolean): void {
  const after = backupTimes(world);
  const hasMoved = [...after].some(([member, time]) => before.has(member) && time !== before.get(member));

  const mayMove = attempt.code === 0 || (attempt.code === null && isPublished);
  check(mayMove || !hasMoved, 'a failed backup counts as the last backup');

  // A node that has recorded the backup may have been killed, or have only just started.
  const areAllKnown = before.size === after.size && attempt.interruption !== 'node-killed';
  const mustMove = attempt.code === 0 && areAllKnown && !attempt.stderr.includes('no node has recorded it');
  check(hasMoved || !mustMove, 'the time of the last backup has not moved');
}

/** Verifies the backup `name` after each of the `damages`. Every second damage adds to the one before. */
export async function verify(operator: Operator, { name, damages }: Choices<'backup --verify'>) {
  const { world, subject } = operator;
  const { shelf } = world;
  await operator.beginTroubles();
  await operator.persist(backupTask(operator, name, []), () => world.site.startMembers());

  const parts = shelf.partsOf(name).map((path) => ({ path, content: contentOf(path) }));
  const undoDamages = (): void => {
    for (const { path, content } of parts) {
      mkdirSync(dirname(path), { recursive: true });
      if (content === null) rmSync(path, { force: true });
      else writeFileSync(path, content, { mode: 0o600 });
    }
  };

  for (const [index, damage] of damages.entries()) {
    world.note(`(the ${damage.part} of ${name} is ${damage.damage})`);
    shelf.damage(name, damage);
    await checkVerify(world, subject, name);
    if (index % 2 === 1) undoDamages();
  }
}

/** `--verify` must succeed exactly if the backup is complete, and name each file that it lacks. */
async function checkVerify(world: World, node: SiteNode, name: string): Promise<void> {
  const { shelf, site } = world;
  const { isSnapshotIntact, intact, excused, faulty } = shelf.inspect(name);
  const isComplete = isSnapshotIntact && faulty.length === 0;

  const before = treeOf(site.backups);
  const { code, stdout, stderr } = await world.conclave(node, ['backup', '--verify', shelf.pathOf(name)]);
  checkNone(lostFrom(before, treeOf(site.backups)), '--verify has changed');
  world.reached.add(`backup --verify ${code === 0 ? 'succeeds' : 'fails'}`);

  check((code === 0) === isComplete, `the backup is ${isComplete ? 'complete' : 'incomplete'}`);
  check(stdout.includes('is complete') === isComplete, 'the output contradicts the exit code');
  if (!isSnapshotIntact) return check(BAD_SNAPSHOT.test(stderr), 'the message does not name the damage');

  const isNamed = (file: string): boolean => stderr.includes(file);
  const unnamed = namesOf([...faulty, ...excused]).filter((file) => !isNamed(file));
  checkNone(unnamed, '--verify does not name the missing or damaged files');
  checkNone(namesOf(intact).filter(isNamed), '--verify complains about the intact files');
  if (isComplete) check(countAfter('includes', stdout) === intact.length, `it has ${intact.length} files`);
}

/** Matches the message for a backup whose snapshot is damaged or gone. */
export const BAD_SNAPSHOT = /is damaged|no such file/;

/**
 * After `conclave snapshot`, each node that ran must have a snapshot of all that it had applied. A node that
 * restarts meanwhile has to apply its log again. Its reply must then show that the snapshot ends earlier.
 */
export async function snapshot(operator: Operator): Promise<void> {
  const { site } = operator.world;
  await operator.beginTroubles();

  const prepare: Task['prepare'] = async () => {
    const applied = site.running.map((member) => ({
      member,
      index: member.status()!.appliedIndex,
      starts: member.starts,
    }));
    return ({ code, stdout }) => {
      if (code !== 0) return 'not-done';

      const behind = applied.filter(({ member, index, starts }) => {
        const status = member.status();
        const end = status?.snapshot?.index ?? 0;
        if (status === null || end >= index) return false;

        const admission = new RegExp(`^${member.id}: .*(not applied yet|up to entry ${end})$`, 'm');
        return member.starts === starts || !admission.test(stdout);
      });
      const ids = behind.map(({ member }) => member.id);
      checkNone(ids, 'the snapshot lacks entries that were applied before the command, on');
      return 'done';
    };
  };
  await operator.persist({ node: operator.subject, args: ['snapshot'], prepare }, () => site.startMembers());
}
