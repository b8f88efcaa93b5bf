/*
 * Runs `conclave restore` and `conclave recover` as the manual describes, and checks what they claim. Each
 * procedure also tries its command too early, when it must refuse.
 */

import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { check, checkNone, eventually, hasContent, lostFrom, treeOf, type Tree } from '../claims.ts';
import { namesOf, type UploadedFile } from '../ledger.ts';
import type { Machine } from '../machine.ts';
import type { Attempt, Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import type { Outcome, World } from '../world.ts';
import { BAD_SNAPSHOT, countAfter, ensureBackup } from './backups.ts';

/** Restores the backup `name` after `damages` have struck it. With `namesNode`, it passes `--node`. */
export async function restore(operator: Operator, { name, namesNode, damages }: Choices<'restore'>) {
  const { world, subject: machine } = operator;
  const { site, shelf } = world;
  await operator.beginTroubles();
  await ensureBackup(operator, name);
  for (const damage of damages) shelf.damage(name, damage);
  const highestId = await postLastMessage(world, machine);

  // The command must touch neither the folder of a running node, nor that of a stopped one.
  const args = ['restore', shelf.pathOf(name), ...(namesNode ? ['--node', machine.id] : [])];
  await operator.expectRefusal(machine, args, /is still running/);
  await machine.stop();
  await operator.expectRefusal(machine, args, /already has cluster data/, machine.root);

  const movedAway = `${machine.dataFolder}.before`;
  renameSync(machine.dataFolder, movedAway);
  const backup = shelf.inspect(name);
  if (!backup.isSnapshotIntact) {
    await operator.expectRefusal(machine, args, BAD_SNAPSHOT, machine.root);
    return renameSync(movedAway, machine.dataFolder);
  }

  const prepare: Task['prepare'] = async () => {
    // An attempt that failed late has left a cluster, and the message says to move that away.
    rmSync(machine.dataFolder, { recursive: true, force: true });
    const [backups, oldData] = [treeOf(site.backups), treeOf(movedAway)];
    const names = namesNextTo(machine);

    return (attempt) => {
      checkLeftovers(machine, names, attempt);
      checkNone(lostFrom(backups, treeOf(site.backups)), 'the command has changed the backup');
      checkNone(lostFrom(oldData, treeOf(movedAway)), 'the command has changed the old data');
      if (attempt.code !== 0) return 'not-done';

      checkCopiedFiles(machine, backup.intact, [...backup.faulty, ...backup.excused], attempt);
      const isWarned = attempt.stderr.includes('the old cluster is still running');
      check(isWarned === site.running.length > 0, `${site.running.length} old nodes are running`);
      return 'again';
    };
  };
  await operator.persist({ machine, args, prepare }, async () => undefined);

  // The backup is an independent copy. Damage to it must not reach the new cluster.
  for (const file of backup.intact.keys()) shelf.damage(name, { part: 'file', file, damage: 'changed' });

  rmSync(movedAway, { recursive: true });
  await startFrom(world, machine);
  await adoptChat(world, machine, backup.posts, backup.intact, highestId);
}

/** Recovers from the round's machine, after all other nodes have died. `namesNode` passes its ID. */
export async function recover(operator: Operator, { namesNode }: Choices<'recover'>): Promise<void> {
  const { world, subject: machine } = operator;
  const { site, ledger } = world;
  const others = site.members.filter((member) => member !== machine);
  const args = ['recover', ...(namesNode ? [machine.id] : [])];
  const confirmed = [...args, '--yes', ...(others.length > 0 ? ['--without', idsOf(others)] : [])];

  const highestId = await postLastMessage(world, machine);
  await operator.expectRefusal(machine, confirmed, /no recovery is needed/);

  // A survivor that goes down now has what was promised so far. One that runs gets the later posts too.
  const { starts } = machine;
  let promises = ledger.promises;
  await operator.beginTroubles();
  if (machine.isRunning && machine.starts === starts && site.leader !== null) {
    const { commitIndex } = site.leader;
    await eventually('the survivor has caught up', () => machine.status()!.appliedIndex >= commitIndex);
    promises = ledger.promises;
  }

  for (const member of site.members) member.kill();
  await operator.endTroubles();
  await sleep(1);
  rmSync(join(machine.dataFolder, 'lock'), { force: true });

  // Nothing may happen without `--yes`, or unless every node that may still have data is named.
  const dryRun = await operator.expectRefusal(machine, args, /Nothing was changed/, machine.root);
  const tooFew = [...args, '--yes', '--without', idsOf(others.slice(1))];
  if (others.length > 0) await operator.expectRefusal(machine, tooFew, /does not answer/, machine.root);

  const oldData = treeOf(machine.dataFolder);
  const intact = ledger.allFiles.filter(({ id, content }) => hasContent(machine.copyOf(id), content));
  let last: Outcome = dryRun;
  const prepare: Task['prepare'] = async () => {
    // An interruption between two renames leaves no data folder. The next command must say what to do.
    if (!existsSync(machine.dataFolder)) {
      check(!(await machine.start()), 'the survivor starts with an empty folder');
      world.reached.add('recover is interrupted between its renames');
      const { stderr } = await operator.expectRefusal(machine, confirmed, RENAME_ADVICE, machine.root);
      const [, from = '', to = ''] = RENAME_ADVICE.exec(stderr)!;
      renameSync(from, to);
    }

    const names = namesNextTo(machine);
    return (attempt) => {
      checkLeftovers(machine, names, attempt);
      check(isKeptOn(machine, oldData), "the survivor's old data is no longer complete in any folder");
      last = attempt;
      return attempt.code === 0 ? 'done' : 'not-done';
    };
  };
  const task = { machine, args: confirmed, prepare };
  await operator.killAtEachRename(task, () => existsSync(machine.dataFolder));
  await operator.persist(task, async () => undefined);

  await startFrom(world, machine);
  const posts = namesOf(await world.user.history(machine));
  ledger.checkCopy('the recovered chat', posts, promises);
  checkCompleteUntil(world, dryRun, posts);

  const files = ledger.filesAmong(posts);
  const kept = files.filter((file) => intact.includes(file));
  const leftOut = files.filter((file) => !intact.includes(file));
  checkCopiedFiles(machine, kept, leftOut, last);
  await adoptChat(world, machine, posts, kept, highestId);
}

const RENAME_ADVICE = /was interrupted.*: mv (\S+) (\S+)/;

const idsOf = (machines: readonly Machine[]): string => machines.map(({ id }) => id).join(',');

/** The names in the folder that contains the machine's data folder. */
const namesNextTo = ({ dataFolder }: Machine): readonly string[] => readdirSync(dirname(dataFolder));

/** A command may add only the data folder and old ones, unless a kill or a failing disk stops it midway. */
function checkLeftovers(machine: Machine, namesBefore: readonly string[], attempt: Attempt): void {
  if (attempt.code === null || attempt.interruption === 'disk-error') return;

  const isExpected = (name: string): boolean =>
    name === machine.id || /\.old-\d+$/.test(name) || namesBefore.includes(name);
  checkNone(
    namesNextTo(machine).filter((name) => !isExpected(name)),
    'the command has left temporary folders',
  );
}

/** Whether some folder among the machine's data still has all of these files. */
function isKeptOn({ dataFolder }: Machine, data: Tree): boolean {
  const parent = dirname(dataFolder);
  return readdirSync(parent).some((name) => lostFrom(data, treeOf(join(parent, name))).length === 0);
}

/** Checks the sentence "All messages sent before … are there". */
function checkCompleteUntil({ ledger }: World, { stdout }: Outcome, posts: readonly string[]): void {
  const time = /All messages sent before (.+) UTC are there/.exec(stdout)?.[1];
  check(time !== undefined, 'the dry run does not say up to when the data is complete');

  const untilMs = Date.parse(`${time}Z`);
  const acknowledged = ledger.promises.acknowledged.filter(
    ({ acknowledgedAtMs }) => acknowledgedAtMs < untilMs,
  );
  ledger.checkCopy(`the chat up to ${time}`, posts, { acknowledged, deleted: [] });
}

/** The new data folder must have exactly the `intact` files, and the output must name all others. */
function checkCopiedFiles(
  machine: Machine,
  intact: readonly UploadedFile[],
  leftOut: readonly UploadedFile[],
  { stdout }: Outcome,
): void {
  const lacking = intact.filter(({ id, content }) => !hasContent(machine.copyOf(id), content));
  checkNone(namesOf(lacking), 'the new cluster has no intact copy of');
  check(countAfter('includes', stdout) === intact.length, `the new cluster has ${intact.length} files`);

  const copied = leftOut.filter(({ id }) => existsSync(machine.copyOf(id)));
  checkNone(namesOf(copied), 'the new cluster has got damaged copies of');
  const unnamed = namesOf(leftOut).filter((name) => !stdout.includes(name));
  checkNone(unnamed, 'the command does not name the files that it has left out');
}

/** Posts a message, and resolves with its ID, which is the highest that a device can have seen. */
async function postLastMessage({ user, site }: World, machine: Machine): Promise<number> {
  await user.insist({ kind: 'message' });
  await site.startMembers();
  return (await user.history(machine)).at(-1)?.id ?? 0;
}

/** Starts the new cluster. All other members begin with empty disks. */
async function startFrom({ site }: World, first: Machine): Promise<void> {
  for (const member of site.members) if (member !== first) member.kill();
  await sleep(1);

  for (const member of site.members) if (member !== first) member.wipe();
  await site.startNewCluster();
}

/** Makes the new cluster's chat the model. It has these posts, and of their files only the `intact` ones. */
async function adoptChat(
  world: World,
  machine: Machine,
  posts: readonly string[],
  intact: readonly UploadedFile[],
  highestOldId: number,
): Promise<void> {
  world.ledger.resetTo(posts);
  for (const file of world.ledger.filesAmong(posts)) file.isLost = !intact.includes(file);

  // A device would take a new message for one that it has seen, if an ID were used again.
  const newId = await postLastMessage(world, machine);
  check(
    newId > highestOldId,
    `a new message has the ID ${newId}, but the old cluster reached ${highestOldId}`,
  );
}
