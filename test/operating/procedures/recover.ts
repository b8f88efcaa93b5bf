/*
 * Runs `conclave recover` as the manual describes, after a disaster. The new cluster must have every
 * acknowledged post and file that is still on the machine. Only an operator who names a stale node gets less.
 */

import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { filesFolder } from '../../../src/node/node-files.ts';
import { check, eventually, hasContent, lostFrom, majorityOf, treeOf, type Tree } from '../claims.ts';
import { namesOf, type UploadedFile } from '../ledger.ts';
import type { Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import type { SiteNode } from '../site-node.ts';
import type { Outcome, World } from '../world.ts';
import { compare, readHistory, situationsOf, type History } from './histories.ts';
import {
  adoptChat,
  checkCopiedFiles,
  checkLeftovers,
  namesNextTo,
  postLastMessage,
  startFrom,
} from './new-clusters.ts';

const NOT_NEEDED = /no recovery is needed/;
const NOT_CONFIRMED = /Nothing was changed/;
const RENAME_ADVICE = /was interrupted.*: mv (\S+) (\S+)/;

/** Longer than a heartbeat, with which followers learn what is committed. */
const CATCH_UP_MS = 400;

/** What a disaster has left. */
interface Remains {
  /** The data folders on the machine that runs the command. */
  readonly histories: readonly History[];
  /** The members on other machines that may still have data. */
  readonly toAbandon: readonly SiteNode[];
}

interface DryRun extends Outcome {
  /** The folder that the command would use. */
  readonly source: History;
  readonly beganAtMs: number;
}

/**
 * Recovers on the machine of the round's member. `namesNode` passes that member's ID, even if it is stale.
 * `strikeDisaster` and `recoverFrom` explain the other choices.
 */
export async function recover(operator: Operator, choices: Choices<'recover'>): Promise<void> {
  const { world, subject } = operator;
  const { site, ledger } = world;
  const highestId = await postLastMessage(world, subject);
  await operator.expectRefusal(subject, ['recover', ...confirmation(site.members)], NOT_NEEDED);

  await operator.beginTroubles();
  const remains = await strikeDisaster(operator, choices);
  const { histories, toAbandon } = remains;

  const unnamed = await dryRun(operator, remains, null);
  const named = await dryRun(operator, remains, subject);
  const chosen = choices.namesNode ? named : unnamed;
  const { node } = chosen.source;
  const args = ['recover', ...(choices.namesNode ? [node.id] : [])];
  await refuseUnconfirmed(operator, args, toAbandon);

  const folders = site.membersOn(node.machine).flatMap(foldersOf);
  const intact = ledger.allFiles.filter((file) => folders.some((folder) => hasFile(folder, file)));
  const borrowed = intact.filter((file) => !hasFile(node.dataFolder, file));
  const confirmed = [...args, ...confirmation(toAbandon)];
  const losesFiles = chosen.stdout.includes('--accept-loss');
  if (losesFiles) await operator.expectRefusal(subject, confirmed, NOT_CONFIRMED, subject.machine.root);
  const outcome = await recoverFrom(
    operator,
    node,
    losesFiles ? [...confirmed, '--accept-loss'] : confirmed,
    choices,
  );

  await startFrom(world, node);
  const posts = namesOf(await world.user.history(node));
  checkPosts(world, choices.namesNode ? [chosen.source] : histories, posts);
  checkCompleteUntil(world, chosen, posts);

  const files = ledger.filesAmong(posts);
  const kept = files.filter((file) => intact.includes(file));
  const leftOut = files.filter((file) => !intact.includes(file));
  checkCopiedFiles(node, kept, leftOut, outcome);
  check(losesFiles || leftOut.length === 0, 'the command has lost files without --accept-loss');
  if (kept.some((file) => borrowed.includes(file)))
    world.reached.add('recover finds a file only in another folder');

  await adoptChat(world, node, posts, kept, highestId);
}

/** The options with which the command goes ahead without these nodes. */
function confirmation(abandoned: readonly SiteNode[]): readonly string[] {
  return abandoned.length === 0 ? ['--yes'] : ['--yes', '--without', abandoned.map(({ id }) => id).join(',')];
}

/**
 * Kills the nodes of the subject's machine, and then all others. With `isSudden`, the first die at the moment
 * at which a post is acknowledged. One other member, the `bystander`, may come back with or without its data.
 */
async function strikeDisaster(operator: Operator, choices: Choices<'recover'>): Promise<Remains> {
  const { world, subject } = operator;
  const { site, user } = world;
  const locals = site.membersOn(subject.machine);
  const remotes = site.members.filter((member) => !locals.includes(member));

  await sleep(CATCH_UP_MS);
  world.recordStored();
  if (choices.isSudden) await user.act({ kind: 'message' });
  for (const local of locals) local.kill();
  if (site.connected.length >= majorityOf(site.members.length)) await refuseWhileOthersWork(operator);

  for (const remote of remotes) remote.kill();
  await operator.endTroubles();
  await sleep(1);

  const bystander = remotes[0] ?? locals.find((local) => local !== subject);
  if (bystander !== undefined && choices.bystander !== 'dead')
    await bringBack(operator, bystander, choices.bystander);

  // The command removes a stale lock, which would count as a change.
  for (const { dataFolder } of locals) rmSync(join(dataFolder, 'lock'), { force: true });

  const hasData = (member: SiteNode): boolean => member !== bystander || choices.bystander !== 'emptied';
  const histories = await Promise.all(locals.filter(hasData).map(readHistory));
  if (histories.some(({ index, snapshotIndex }) => index === snapshotIndex))
    world.reached.add('recover finds a snapshot without later entries');
  return { histories, toAbandon: remotes.filter(hasData) };
}

/** The command must not start a second cluster, even if its configuration lacks the nodes that work. */
async function refuseWhileOthersWork(operator: Operator): Promise<void> {
  const { world, subject } = operator;
  const { site } = world;
  await eventually('the others elect a leader', () => site.leader !== null);
  await sleep(1);

  site.configure(subject, site.membersOn(subject.machine));
  if (subject.machine.reaches(site.connected[0]!.machine.host)) {
    await operator.expectRefusal(subject, ['recover', ...confirmation(site.members)], NOT_NEEDED);
    world.reached.add('recover finds a leader that is not configured');
  } else {
    await operator.expectRefusal(subject, ['recover', '--yes'], /does not answer/);
    world.reached.add('recover cannot reach a working majority');
  }
  site.configure(subject);
}

/** Starts a member, which finds no majority. On the subject's machine, it has to stop again. */
async function bringBack(operator: Operator, node: SiteNode, state: 'running' | 'emptied'): Promise<void> {
  const { world, subject } = operator;
  const { site } = world;
  const data = state === 'emptied' ? 'without data' : 'with data';
  world.note(`(${node.id} starts ${data})`);

  if (state === 'emptied') node.wipe();
  site.configure(node);
  check(await node.start(), `${node.id} does not start: ${node.journal}`);
  if (node.machine !== subject.machine) return void world.reached.add(`recover finds a running node ${data}`);

  await operator.expectRefusal(subject, ['recover', ...confirmation(site.members)], /Stop all nodes first/);
  await node.stop();
  await sleep(1);
}

/** Runs the command without `--yes`, and checks its choice of a folder and its advice. */
async function dryRun(
  operator: Operator,
  { histories, toAbandon }: Remains,
  named: SiteNode | null,
): Promise<DryRun> {
  const { world, subject } = operator;
  const args = named === null ? ['recover'] : ['recover', named.id];
  const beganAtMs = Date.now();
  const outcome = await operator.expectRefusal(subject, args, NOT_CONFIRMED, subject.machine.root);
  const { stdout } = outcome;

  const source = histories.find(({ node }) => stdout.startsWith(`${node.id} has `));
  check(source !== undefined && (named === null || source.node === named), 'it describes the wrong node');

  for (const other of histories.filter((history) => history !== source)) {
    const age = compare(other, source);
    const sentence = `The data of ${other.node.id}, also on this machine, is ${age}.`;
    check(age !== 'newer' || named !== null, `the command passes over the newer data of ${other.node.id}`);
    check(stdout.includes(sentence), `the command should have said: ${sentence}`);

    if (age === 'newer') world.reached.add('recover is given a node with a newer neighbor');
    if (named === null) for (const situation of situationsOf(source, other)) world.reached.add(situation);
  }

  const [, id, without] = /conclave recover (\S+) --yes(?: --without (\S+))?/.exec(stdout) ?? [];
  const [suggested, expected] = [without?.split(',') ?? [], toAbandon.map((node) => node.id)];
  check(id === source.node.id, 'the suggested command names another node');
  check(
    String(suggested.toSorted()) === String(expected.toSorted()),
    `it should abandon [${expected.join()}]`,
  );
  return { ...outcome, source, beganAtMs };
}

/** Nothing may happen without `--yes`, or unless every node that may still have data is named. */
async function refuseUnconfirmed(
  operator: Operator,
  args: readonly string[],
  toAbandon: readonly SiteNode[],
): Promise<void> {
  const { subject } = operator;
  const withoutYes = confirmation(toAbandon).slice(1);
  const tooFew = toAbandon.map((forgotten) => confirmation(toAbandon.filter((node) => node !== forgotten)));

  for (const options of [withoutYes, ...tooFew])
    await operator.expectRefusal(subject, [...args, ...options], NOT_CONFIRMED, subject.machine.root);
}

/**
 * Repeats the command until it has made a cluster from this node's folder, and resolves with its last output.
 * With `isKilledAtRenames`, it is first killed before each of its renames.
 */
async function recoverFrom(
  operator: Operator,
  node: SiteNode,
  args: readonly string[],
  { isKilledAtRenames }: Choices<'recover'>,
): Promise<Outcome> {
  const { world } = operator;
  const oldData = world.site
    .membersOn(node.machine)
    .map((local) => [local, treeOf(local.dataFolder)] as const);
  const attempts: Outcome[] = [];

  const prepare: Task['prepare'] = async () => {
    // An interruption between two renames leaves no data folder. The next command must say what to do.
    if (!existsSync(node.dataFolder)) {
      check(!(await node.start()), 'the survivor starts with an empty folder');
      world.reached.add('recover is interrupted between its renames');
      const { stderr } = await operator.expectRefusal(node, args, RENAME_ADVICE, node.machine.root);
      const [, from = '', to = ''] = RENAME_ADVICE.exec(stderr)!;
      renameSync(from, to);
    }

    const names = namesNextTo(node);
    return (attempt) => {
      checkLeftovers(node, names, attempt);
      for (const [local, data] of oldData)
        check(isKept(local, data), `the old data of ${local.id} is no longer complete in any folder`);
      attempts.push(attempt);
      return attempt.code === 0 ? 'done' : 'not-done';
    };
  };

  const task = { node, args, prepare };
  if (isKilledAtRenames) await operator.killAtEachRename(task, () => existsSync(node.dataFolder));
  if (attempts.at(-1)?.code !== 0) await operator.persist(task, async () => undefined);
  return attempts.at(-1)!;
}

/** A node's data folder, and those that a recovery has renamed. */
function foldersOf({ id, machine: { dataDir } }: SiteNode): readonly string[] {
  const names = readdirSync(dataDir).filter((name) => name === id || name.startsWith(`${id}.old-`));
  return names.map((name) => join(dataDir, name));
}

const isKept = (node: SiteNode, data: Tree): boolean =>
  foldersOf(node).some((folder) => lostFrom(data, treeOf(folder)).length === 0);

const hasFile = (folder: string, { id, content }: UploadedFile): boolean =>
  hasContent(join(filesFolder(folder), id), content);

/** The new chat must have everything acknowledged that was in a folder that the command could choose. */
function checkPosts(world: World, candidates: readonly History[], posts: readonly string[]): void {
  const { site, ledger } = world;
  for (const { node } of candidates)
    ledger.checkCopy(`compared with ${node.id}, the chat`, posts, node.stored);

  // A majority has stored each acknowledged post. If the other nodes are too few, a candidate was among it.
  const others = site.members.length - candidates.length;
  if (others < majorityOf(site.members.length)) ledger.checkCopy('the recovered chat', posts);

  if (ledger.promises.acknowledged.some(({ name }) => !posts.includes(name)))
    world.reached.add('recover starts from a stale folder');
}

/** Checks the sentence "All messages sent before … are there". */
function checkCompleteUntil(
  { ledger }: World,
  { stdout, beganAtMs }: DryRun,
  posts: readonly string[],
): void {
  // The log can end before the nodes have reported their clocks again, after a jump or a change of leader.
  const endsAtMs = Date.parse(`${/as of (.+) UTC/.exec(stdout)?.[1]}Z`);
  if (endsAtMs > beganAtMs && stdout.includes('That time is in the future')) return;

  const time = /All messages sent before (.+) UTC are there/.exec(stdout)?.[1];
  check(time !== undefined, 'the dry run does not say up to when the data is complete');

  const untilMs = Date.parse(`${time}Z`);
  const acknowledged = ledger.promises.acknowledged.filter(
    ({ acknowledgedAtMs }) => acknowledgedAtMs < untilMs,
  );
  ledger.checkCopy(`the chat up to ${time}`, posts, { acknowledged, deleted: [] });
}
