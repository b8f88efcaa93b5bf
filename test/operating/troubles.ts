/* Begins and ends the troubles that `plan.ts` lists, and knows how a message may blame each. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS } from '../../src/base/units.ts';
import { damageFile, eventually, majorityOf, picked } from './claims.ts';
import { clockErrors } from './host/clock.ts';
import { disks, type DiskSpace } from './host/disks.ts';
import type { UploadedFile } from './ledger.ts';
import type { SiteNode } from './site-node.ts';
import type { Trouble, TroubleKind } from './plan.ts';
import type { World } from './world.ts';

export const FULL_DISK = /disk[^.]* full|full disk|disk space|no space left|[Ff]ree (up )?space/;
export const DISK_ERROR = /EIO/;
export const OTHER_CLUSTER = /another cluster|different clusters|cluster of its own/;

/** Matches a message that blames this node for being down, or names what the cluster lacks without it. */
export const absenceOf = ({ id, machine: { host } }: SiteNode): RegExp =>
  new RegExp(`\\b${id}\\b|${host}|leader|majority|no member of a cluster responds`);

/** A trouble that has begun. */
export interface ActiveTrouble {
  /** Matches the message of a command that fails because of it. Without it, the trouble is no excuse. */
  readonly cause?: RegExp;
  /** Called just before the command. */
  readonly beforeCommand?: () => Promise<unknown>;
  /** Ends the trouble, except that nodes which are down stay down. */
  readonly end?: () => unknown;
}

/** The nodes that a trouble can strike. */
export interface Targets {
  /** The member that the command is about. */
  readonly subject: SiteNode;
  /** The node that is about to join, if any. */
  readonly newcomer?: SiteNode;
}

/** Resolves with null if the trouble is impossible now, such as damage to a file in a chat without files. */
type Begin = (world: World, trouble: Trouble, targets: Targets) => Promise<ActiveTrouble | null>;

/** Longer than a node takes to notice that its configuration has changed. */
const RELOAD_MS = 3_000;
/** With this delay, copying a few files takes longer than the leader's first check of them. */
const SLOW_FILE_MS = 400;
/** With this delay, a snapshot is still running when the command asks for one. */
const SLOW_SNAPSHOT_MS = 1_500;
/** More entries than the majority usually writes in the rest of a round. */
const ENTRIES_IN_VAIN = 20;
/** Longer than the election after a transfer of leadership. */
const TRANSFER_MS = 200;

export const TROUBLES: Readonly<Record<TroubleKind, Begin>> = {
  'node-down': (world, trouble, targets) => takeDown(world, memberFor(world, trouble, targets)),

  async 'node-behind'(world, trouble, targets) {
    const node = memberFor(world, trouble, targets);
    const down = await takeDown(world, node);
    await world.user.act({ kind: 'file', bytes: 1_000 });
    return down && { ...down, beforeCommand: () => node.start() };
  },

  async 'node-cut-off'(world, trouble, targets) {
    const node = memberFor(world, trouble, targets);
    if (!canCutOff(world, [node])) return null;

    world.note(`(${node.id} is cut off)`);
    world.site.cutOffNode(node);
    return leaveBehind(world);
  },

  async 'leader-deposed'(world, trouble, targets) {
    const { site, user } = world;
    const node = memberFor(world, trouble, targets);
    if (!canCutOff(world, [node]) || !canElect(world)) return null;

    if (site.leader?.node !== node.id) await world.conclave(node, ['transfer', node.id]);
    await sleep(TRANSFER_MS);
    if (site.leader?.node !== node.id) return null;

    world.note(`(${node.id} is cut off as the leader, and goes on writing)`);
    await user.writeInVain(node, ENTRIES_IN_VAIN, () => site.cutOffNode(node));
    return leaveBehind(world);
  },

  async 'machine-cut-off'(world, trouble, targets) {
    const { site } = world;
    const candidates = [memberFor(world, trouble, targets), ...site.members].map((node) => node.machine);
    const machine = candidates.find((it) => canCutOff(world, site.membersOn(it)));
    if (machine === undefined) return null;

    world.note(`(${machine.host} is cut off)`);
    site.cutOffMachine(machine);
    return leaveBehind(world);
  },

  async 'uneven-snapshots'(world, trouble, targets) {
    const node = memberFor(world, trouble, targets);
    if (world.site.statusOf(node) === null) return null;
    return { beforeCommand: () => world.conclave(node, ['snapshot', node.id]) };
  },

  'low-disk': (world, trouble, targets) => limitSpace(world, diskFor(world, trouble, targets), 'low'),
  'full-disk': (world, trouble, targets) => limitSpace(world, diskFor(world, trouble, targets), 'full'),

  async 'slow-disk'(world, trouble, targets) {
    const prefix = diskFor(world, trouble, targets).copyOf('');
    world.note(`(${prefix} is slow)`);
    disks.slow.set(prefix, SLOW_FILE_MS);
    return { end: () => disks.slow.delete(prefix) };
  },

  async 'damaged-copies'(world, trouble, targets) {
    // The nodes are spared in their order, beginning with the chosen one.
    const { members } = world.site;
    const first = members.indexOf(memberFor(world, trouble, targets));
    const spared = Array.from({ length: trouble.spared }, (_, index) => picked(members, first + index)!);

    const file = picked(world.ledger.files, trouble.file);
    if (file === undefined || spared.length >= members.length) return null;
    damageCopies(world, file, trouble, spared);
    return {};
  },

  async 'unreadable-copy'(world, trouble, targets) {
    const node = memberFor(world, trouble, targets);
    const file = await leaveLastCopy(world, trouble, node);
    if (file === null) return null;

    const path = node.copyOf(file.id);
    world.note(`(${node.id} cannot read ${file.name})`);
    disks.unreadable.add(path);
    return { cause: /cannot read|did not list its files/, end: () => disks.unreadable.delete(path) };
  },

  async 'last-copy-down'(world, trouble, targets) {
    const node = memberFor(world, trouble, targets);
    return (await leaveLastCopy(world, trouble, node)) && takeDown(world, node);
  },

  async 'last-copy-unapplied'(world, trouble) {
    // The user posts through the first node.
    const { running, leader } = world.site;
    const node = running.slice(1).findLast(({ id }) => id !== leader?.node);
    if (node === undefined) return null;

    world.note(`(${node.id} applies nothing)`);
    const resume = node.stallApplying();

    // If the copy were readable, the other nodes would fetch it before the command asks this one.
    const unreadable = await TROUBLES['unreadable-copy'](
      world,
      { ...trouble, node: null },
      { subject: node },
    );
    return {
      cause: /has not caught up|cannot read/,
      end() {
        resume();
        return unreadable?.end?.();
      },
    };
  },

  async 'running-snapshot'(world) {
    const { site, user } = world;
    if (!(await user.act({ kind: 'message' }))) return null;

    // A node writes its snapshot under this name, and renames it at the end.
    const prefixes = site.members.map(({ dataFolder }) => join(dataFolder, 'snapshot-own'));
    for (const prefix of prefixes) disks.slow.set(prefix, SLOW_SNAPSHOT_MS);

    const snapshots: Promise<unknown>[] = [];
    return {
      async beforeCommand() {
        snapshots.push(...site.running.map((node) => world.conclave(node, ['snapshot', node.id])));
        // The clock advances only once the nodes have nothing left to do but wait for their disks.
        await sleep(100);
        await user.act({ kind: 'message' });
      },
      end() {
        for (const prefix of prefixes) disks.slow.delete(prefix);
        return Promise.all(snapshots);
      },
    };
  },

  async 'foreign-node'(world, trouble, { subject, newcomer }) {
    // The command runs on the subject's machine, and `join` asks the first other member. If only the foreign
    // node answered, nothing would expose it.
    const { site } = world;
    const others = site.running.filter((member) => member !== subject);
    const node = picked(others, trouble.node ?? 0);
    if (node === undefined || others.length < 2 || disks.space.has(node.machine.root)) return null;
    if (node.sharesMachine || site.minority.length > 0) return null;
    if (newcomer !== undefined && node === site.members.find((member) => member !== subject)) return null;

    await takeDown(world, node);
    world.note(`(${node.id} founds a cluster of its own)`);
    await site.foundAlone(node);
    const cause = new RegExp(`${OTHER_CLUSTER.source}|${absenceOf(node).source}`);
    return { cause, end: () => node.kill() };
  },

  'clock-ahead': (world, trouble, targets) => jumpClock(world, memberFor(world, trouble, targets), 365),
  'clock-behind': (world, trouble, targets) => jumpClock(world, memberFor(world, trouble, targets), -365),

  async 'no-ssh'(world, _trouble, { newcomer }) {
    world.note('(ssh fails)');
    newcomer!.machine.canUseSsh = false;
    return { end: () => (newcomer!.machine.canUseSsh = true) };
  },

  async 'mistyped-folder'(world, _trouble, { subject }) {
    const { site } = world;
    if (site.statusOf(subject) === null || subject.sharesMachine) return null;

    world.note(`(dataDir is mistyped on ${subject.machine.host})`);
    site.mistypeFolder(subject);
    await sleep(RELOAD_MS);

    const end = async (): Promise<void> => {
      site.correctTypo(subject);
      await sleep(RELOAD_MS);
    };
    return { cause: /dataDir/, end };
  },
};

const memberFor = ({ site }: World, { node }: Trouble, { subject }: Targets): SiteNode =>
  node === null ? subject : picked(site.members, node)!;

/** The disk that matters most is the one that is to receive the files. */
const diskFor = (world: World, trouble: Trouble, targets: Targets): SiteNode =>
  memberFor(world, trouble, { subject: targets.newcomer ?? targets.subject });

/** Kills a node, and waits for the election if the others can hold one. */
async function takeDown(world: World, node: SiteNode): Promise<ActiveTrouble | null> {
  const { site } = world;
  if (site.statusOf(node) === null) return null;

  world.note(`(${node.id} is killed)`);
  site.crash(node);
  await awaitElection(world);
  return { cause: absenceOf(node) };
}

function canElect({ site }: World): boolean {
  const able = site.connected.filter(({ machine }) => disks.space.get(machine.root) !== 'full');
  return able.length >= majorityOf(site.members.length);
}

async function awaitElection(world: World): Promise<void> {
  if (canElect(world)) await eventually('the others elect a leader', () => world.site.leader !== null);
}

/** There is one partition at a time, and it cuts off a minority of running members. */
function canCutOff({ site }: World, nodes: readonly SiteNode[]): boolean {
  const isMinority = nodes.length < majorityOf(site.members.length);
  return site.minority.length === 0 && isMinority && nodes.every((node) => site.statusOf(node) !== null);
}

/** Lets the majority, if there is one, acknowledge a file and a deletion that the minority misses. */
async function leaveBehind(world: World): Promise<ActiveTrouble> {
  const { site, user } = world;
  await awaitElection(world);
  await user.replaceFile();

  const cause = new RegExp(site.minority.map((node) => absenceOf(node).source).join('|'));
  return { cause, end: () => site.heal() };
}

async function limitSpace(world: World, node: SiteNode, space: DiskSpace): Promise<ActiveTrouble> {
  world.note(`(the disk of ${node.machine.host} is ${space})`);
  disks.space.set(node.machine.root, space);

  // The node then misses this file, if the others can store it.
  await world.user.act({ kind: 'file', bytes: 1_000 });
  return { cause: FULL_DISK, end: () => disks.space.delete(node.machine.root) };
}

async function jumpClock(
  world: World,
  { machine: { host } }: SiteNode,
  days: number,
): Promise<ActiveTrouble> {
  world.note(`(the clock of ${host} jumps by ${days} days)`);
  clockErrors.set(host, days * DAY_MS);
  return { end: () => clockErrors.delete(host) };
}

function damageCopies(
  world: World,
  file: UploadedFile,
  { damage }: Trouble,
  spared: readonly SiteNode[],
): void {
  const struck = world.site.members.filter((it) => !spared.includes(it) && existsSync(it.copyOf(file.id)));
  world.note(`(${file.name} is ${damage} on ${struck.map(({ id }) => id).join(', ') || 'no node'})`);

  for (const node of struck) damageFile(node.copyOf(file.id), damage);
  world.acceptLosses();
}

/** Removes all copies of a file but the one on this node. Resolves with the file; null if it has none. */
async function leaveLastCopy(world: World, trouble: Trouble, node: SiteNode): Promise<UploadedFile | null> {
  // The file is new if possible, so that no backup has it. The last nodes get their copies during the pause.
  await world.user.act({ kind: 'file', bytes: 1_000 });
  await sleep(100);

  const held = world.ledger.files.filter((file) => world.site.holdersOf(file).includes(node));
  const file = held.at(-1);
  if (file === undefined) return null;

  damageCopies(world, file, { ...trouble, damage: 'removed' }, [node]);
  return file;
}
