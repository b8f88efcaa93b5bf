/* Begins and ends the troubles that `plan.ts` lists, and knows how a message may blame each. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { damageFile, eventually, majorityOf, picked } from './claims.ts';
import { disks, type DiskSpace } from './host/disks.ts';
import type { UploadedFile } from './ledger.ts';
import type { Machine } from './machine.ts';
import type { Trouble, TroubleKind } from './plan.ts';
import type { World } from './world.ts';

export const FULL_DISK = /disk[^.]* full|full disk|disk space|no space left|[Ff]ree (up )?space/;
export const DISK_ERROR = /EIO/;
export const OTHER_CLUSTER = /another cluster|different clusters|cluster of its own/;

/** Matches a message that blames this node for being down, or names what the cluster lacks without it. */
export const absenceOf = ({ id, host }: Machine): RegExp =>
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

/** The machines that a trouble can strike. */
export interface Targets {
  /** The member that the command is about. */
  readonly subject: Machine;
  /** The machine that is about to join, if any. */
  readonly newcomer?: Machine;
}

/** Resolves with null if the trouble is impossible now, such as damage to a file in a chat without files. */
type Begin = (world: World, trouble: Trouble, targets: Targets) => Promise<ActiveTrouble | null>;

/** Longer than a node takes to notice that its configuration has changed. */
const RELOAD_MS = 3_000;
/** With this delay, copying a few files takes longer than the leader's first check of them. */
const SLOW_FILE_MS = 400;
/** With this delay, a snapshot is still running when the command asks for one. */
const SLOW_SNAPSHOT_MS = 1_500;

export const TROUBLES: Readonly<Record<TroubleKind, Begin>> = {
  'node-down': (world, trouble, targets) => takeDown(world, memberFor(world, trouble, targets)),

  async 'node-behind'(world, trouble, targets) {
    const machine = memberFor(world, trouble, targets);
    const down = await takeDown(world, machine);
    await world.user.act({ kind: 'file', bytes: 1_000 });
    return down && { ...down, beforeCommand: () => machine.start() };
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
    // The machines are spared in their order, beginning with the chosen one.
    const { members } = world.site;
    const first = members.indexOf(memberFor(world, trouble, targets));
    const spared = Array.from({ length: trouble.spared }, (_, index) => picked(members, first + index)!);

    const file = picked(world.ledger.files, trouble.file);
    if (file === undefined || spared.length >= members.length) return null;
    damageCopies(world, file, trouble, spared);
    return {};
  },

  async 'unreadable-copy'(world, trouble, targets) {
    const machine = memberFor(world, trouble, targets);
    const file = await leaveLastCopy(world, trouble, machine);
    if (file === null) return null;

    const path = machine.copyOf(file.id);
    world.note(`(${machine.id} cannot read ${file.name})`);
    disks.unreadable.add(path);
    return { cause: /cannot read|did not list its files/, end: () => disks.unreadable.delete(path) };
  },

  async 'last-copy-down'(world, trouble, targets) {
    const machine = memberFor(world, trouble, targets);
    return (await leaveLastCopy(world, trouble, machine)) && takeDown(world, machine);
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
        snapshots.push(...site.running.map((machine) => world.conclave(machine, ['snapshot', machine.id])));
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

  async 'foreign-node'(world, trouble, { subject }) {
    // The command runs on the subject's machine. If only the foreign node answered, nothing would expose it.
    const { site } = world;
    const others = site.running.filter((member) => member !== subject);
    const machine = picked(others, trouble.machine ?? 0);
    if (machine === undefined || others.length < 2 || disks.space.has(machine.root)) return null;

    await takeDown(world, machine);
    world.note(`(${machine.id} founds a cluster of its own)`);
    await site.foundAlone(machine);
    const cause = new RegExp(`${OTHER_CLUSTER.source}|${absenceOf(machine).source}`);
    return { cause, end: () => machine.kill() };
  },

  async 'no-ssh'(world, _trouble, { newcomer }) {
    world.note('(ssh fails)');
    newcomer!.canUseSsh = false;
    return { end: () => (newcomer!.canUseSsh = true) };
  },

  async 'mistyped-folder'(world, _trouble, { subject }) {
    const { site } = world;
    if (site.statusOf(subject) === null) return null;

    world.note(`(dataDir is mistyped on ${subject.host})`);
    site.mistypeFolder(subject);
    await sleep(RELOAD_MS);

    const end = async (): Promise<void> => {
      site.correctTypo(subject);
      await sleep(RELOAD_MS);
    };
    return { cause: /dataDir/, end };
  },
};

const memberFor = ({ site }: World, { machine }: Trouble, { subject }: Targets): Machine =>
  machine === null ? subject : picked(site.members, machine)!;

/** The disk that matters most is the one that is to receive the files. */
const diskFor = (world: World, trouble: Trouble, targets: Targets): Machine =>
  memberFor(world, trouble, { subject: targets.newcomer ?? targets.subject });

/** Kills a node, and waits for the election if the others can hold one. */
async function takeDown(world: World, machine: Machine): Promise<ActiveTrouble | null> {
  const { site } = world;
  if (site.statusOf(machine) === null) return null;

  world.note(`(${machine.id} is killed)`);
  site.crash(machine);

  const able = site.running.filter(({ root }) => disks.space.get(root) !== 'full');
  if (able.length >= majorityOf(site.members.length))
    await eventually('the others elect a leader', () => site.leader !== null);
  return { cause: absenceOf(machine) };
}

async function limitSpace(world: World, machine: Machine, space: DiskSpace): Promise<ActiveTrouble> {
  world.note(`(the disk of ${machine.host} is ${space})`);
  disks.space.set(machine.root, space);

  // The machine then misses this file, if the others can store it.
  await world.user.act({ kind: 'file', bytes: 1_000 });
  return { cause: FULL_DISK, end: () => disks.space.delete(machine.root) };
}

function damageCopies(
  world: World,
  file: UploadedFile,
  { damage }: Trouble,
  spared: readonly Machine[],
): void {
  const struck = world.site.members.filter((it) => !spared.includes(it) && existsSync(it.copyOf(file.id)));
  world.note(`(${file.name} is ${damage} on ${struck.map(({ id }) => id).join(', ') || 'no node'})`);

  for (const machine of struck) damageFile(machine.copyOf(file.id), damage);
  world.acceptLosses();
}

/** Removes all copies of a file but the one on this machine. Resolves with the file; null if it has none. */
async function leaveLastCopy(world: World, trouble: Trouble, machine: Machine): Promise<UploadedFile | null> {
  // The file is new if possible, so that no backup has it. The last nodes get their copies during the pause.
  await world.user.act({ kind: 'file', bytes: 1_000 });
  await sleep(100);

  const held = world.ledger.files.filter((file) => world.site.holdersOf(file).includes(machine));
  const file = held.at(-1);
  if (file === undefined) return null;

  damageCopies(world, file, { ...trouble, damage: 'removed' }, [machine]);
  return file;
}
