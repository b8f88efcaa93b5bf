/*
 * Chooses what to restore from a folder of backups, and what to delete from it. These functions are pure:
 * they read only the inventory, and only the parts that a choice needs.
 *
 * Of two backups of one cluster, the newer one has the higher log index, because the date in a name may come
 * from a wrong clock. Different clusters have no order, because the latest may be an empty chat.
 *
 * Terms:
 * - A backup's *snapshot* is the file `NAME`, with the messages. Its uploaded *files* are in `NAME.files`.
 * - The *head* is the start of a snapshot. It names the cluster and the log index, and is cheap to read.
 * - A backup is *intact* if its snapshot loads, and otherwise *faulty*. A *good* one also has all its files.
 * - A *draft* is a snapshot that still has its temporary name, `NAME.….part`.
 * - A *leftover* is a nightly `NAME` without a snapshot, of which a draft, files or a note remain.
 * - A *holder* is any `NAME` that has a folder of files, even a leftover.
 * - An *expired* backup is old enough to be deleted (`nightly-rotation.ts`). It may still be *kept* for its
 *   messages, or *spared* for the last intact copy of a file.
 *
 * For example, the backups A, B and C have expired, and all later ones lack plan.pdf, which the chat still
 * shows. C is good, but older than that file. A and B are older still. So C is kept as the last good backup,
 * and A and B are deleted. If an interrupted run has left `D.files` with plan.pdf, the leftover D is spared.
 */

import { filesNotIntact, findFiles, type FoundFiles } from '../../node/backups/backup-files.ts';
import { MAX_BACKUP_AGE_MS, isInFuture } from '../../status/nightly-backup.ts';
import type { ReferencedFile } from '../../uploads/upload.ts';
import type { Backup, FaultySnapshot, FileCopies, IntactSnapshot, Inventory } from './backup-inventory.ts';
import { backupOfPart, expiredBackups, type NightlyBackup } from './nightly-rotation.ts';

export type IntactBackup = Backup & IntactSnapshot;
export type FaultyBackup = Backup & FaultySnapshot;

/** The backups whose messages no other one includes. */
interface Newest {
  /** Each cluster's newest nightly backup that loads, and its newest other one if that is newer still. */
  readonly intact: readonly IntactBackup[];
  /** Those that do not load, and are not known to be older than one that does. */
  readonly faulty: readonly FaultyBackup[];
}

export interface RestoreChoice extends Newest {
  /** Null if the operator has to choose. */
  readonly chosen: IntactBackup | null;
}

/** A backup is chosen only if it is a nightly one, and no other can have messages that it lacks. */
export async function chooseRestore(inventory: Inventory): Promise<RestoreChoice> {
  const { intact, faulty } = await findNewest(inventory, inventory.backups);

  // A newer backup that was made by hand may hold the very state that the operator wants to undo.
  const [only] = intact;
  if (only === undefined || only.nightly === null || intact.length > 1)
    return { chosen: null, intact, faulty };

  const isOtherCluster = ({ nightly }: Backup): boolean =>
    nightly !== null && nightly.cluster !== only.nightly?.cluster;
  const isInDoubt = faulty.some((other) => isOtherCluster(other) || mayHaveNewerMessages(other, only));
  return { chosen: isInDoubt ? null : only, intact, faulty };
}

/** Finds an intact copy of each file of a backup: its own, or else that of any other backup. */
export const chooseCopies = (
  { holders, conditionOf }: FileCopies,
  { name, files, lostIds }: Pick<IntactBackup, 'name' | 'files' | 'lostIds'>,
): Promise<FoundFiles> =>
  findFiles(files, name, holders.filter((other) => other !== name).toReversed(), { lostIds, conditionOf });

/** The fate of the expired backups and the leftovers. Each is deleted, or else kept, spared or both. */
export interface Rotation {
  /** Those that stay for their messages. */
  readonly kept: readonly string[];
  /** Those that stay for these files, which a cluster's newest chat refers to. */
  readonly spared: ReadonlyMap<string, readonly ReferencedFile[]>;
  readonly deleted: readonly string[];
}

/** @param clusterId as in `Present`. */
export async function chooseRotation(inventory: Inventory, clusterId: string | null): Promise<Rotation> {
  const nightly = inventory.backups.flatMap((backup) => backup.nightly ?? []);
  const expired = new Set(
    expiredBackups(nightly, { nowMs: inventory.nowMs, clusterId }).map(({ name }) => name),
  );

  const kept: string[] = [];
  const surplus: string[] = [];
  for (const backups of nightlyByCluster(inventory).toReversed()) {
    const names = backups.map(({ name }) => name).filter((name) => expired.has(name));
    if (names.length === 0) continue;

    const needed = await neededForMessages(inventory, backups);
    for (const name of names) (needed.has(name) ? kept : surplus).push(name);
  }

  const interrupted = await interruptedAfterSnapshot(inventory);
  for (const name of inventory.leftovers.toReversed()) (interrupted.has(name) ? kept : surplus).push(name);

  // The operator is invited to delete a kept backup, and so must learn of its last copies too.
  const spared = await findLastCopies(inventory, [...kept, ...surplus]);
  return { kept, spared, deleted: surplus.filter((name) => !spared.has(name)) };
}

export interface Pruning {
  /** Each cluster's last good backup. */
  readonly good: readonly IntactBackup[];
  /** The latest of them that is not dated in the future. */
  readonly latest: NightlyBackup | undefined;
  /** Null if that one is too old. The copying has then stopped, or a clock is wrong. */
  readonly rotation: Rotation | null;
}

/** Rotates a copy of the nightly backups, for which no node can tell the running cluster. */
export async function choosePruning(inventory: Inventory): Promise<Pruning> {
  const good: IntactBackup[] = [];
  for (const backups of nightlyByCluster(inventory)) {
    const lastGood = await findLastGood(inventory, backups);
    if (lastGood !== undefined) good.push(lastGood);
  }

  // The cluster that still makes backups is the running one.
  const { nowMs } = inventory;
  const [latest] = good
    .flatMap(({ nightly }) => (nightly === null || isInFuture(nightly.atMs, nowMs) ? [] : nightly))
    .toSorted((a, b) => b.atMs - a.atMs);

  const isRecent = latest !== undefined && nowMs - latest.atMs < MAX_BACKUP_AGE_MS;
  return { good, latest, rotation: isRecent ? await chooseRotation(inventory, latest.cluster) : null };
}

/** Loads the newest nightly backup of each cluster. */
export async function newestNightly(inventory: Inventory): Promise<readonly IntactBackup[]> {
  return (await findNewest(inventory, nightlyByCluster(inventory).flat())).intact;
}

/** Returns the names of those backups of one cluster that must stay at any age. */
async function neededForMessages(inventory: Inventory, backups: readonly Backup[]): Promise<Set<string>> {
  // If none verifies, all stay, because a damaged backup may still restore most of the chat.
  const lastGood = await findLastGood(inventory, backups);
  if (lastGood === undefined) return new Set(backups.map(({ name }) => name));

  // A backup that lacks a file does not verify, but may have the last copy of the latest messages.
  const { intact, faulty } = await findNewest(inventory, backups);
  const newer = [...intact, ...faulty].filter((backup) => mayHaveNewerMessages(backup, lastGood));
  return new Set([lastGood, ...newer].map(({ name }) => name));
}

/** Returns the unfinished backups whose draft of the snapshot has a cluster's newest messages. */
async function interruptedAfterSnapshot(inventory: Inventory): Promise<Set<string | null>> {
  const drafts = inventory.backups.filter(({ name }) =>
    inventory.leftovers.includes(backupOfPart(name) ?? ''),
  );
  if (drafts.length === 0) return new Set();

  const { intact } = await findNewest(inventory, [...nightlyByCluster(inventory).flat(), ...drafts]);
  return new Set(intact.map(({ name }) => backupOfPart(name)));
}

/**
 * Finds the files of the newest chats that would be lost with these backups, which are given in the order of
 * preference. Returns them under the backups that must stay for them.
 */
async function findLastCopies(inventory: Inventory, names: readonly string[]): Promise<Rotation['spared']> {
  const spared = new Map<string, ReferencedFile[]>();
  const leaving = names.filter((name) => inventory.holders.includes(name));
  if (leaving.length === 0) return spared;

  const conditionOf: FileCopies['conditionOf'] = async (name, file) =>
    inventory.isSymlinked(name, file) ? 'missing' : inventory.conditionOf(name, file);
  const staying = { holders: inventory.holders.filter((name) => !leaving.includes(name)), conditionOf };

  // A restored cluster has the files of the one before it, so all clusters are searched together.
  const lacking = new Map<string, ReferencedFile>();
  for (const backup of await newestNightly(inventory)) {
    const { checked } = await chooseCopies(staying, backup);
    for (const file of filesNotIntact(checked)) lacking.set(file.id, file);
  }

  for (const file of lacking.values()) {
    for (const name of await holdersToSpare({ holders: leaving, conditionOf }, file)) {
      spared.getOrInsert(name, []).push(file);
    }
  }
  return spared;
}

/** Returns the first backup with an intact copy. Failing that, any unreadable copy may be the intact one. */
async function holdersToSpare(
  { holders, conditionOf }: FileCopies,
  file: ReferencedFile,
): Promise<readonly string[]> {
  const unreadable: string[] = [];
  for (const name of holders) {
    const condition = await conditionOf(name, file);
    if (condition === 'intact') return [name];
    if (condition === 'unreadable') unreadable.push(name);
  }
  return unreadable;
}

/** Returns the first of these backups that `backup --verify` accepts. */
async function findLastGood(
  inventory: Inventory,
  backups: readonly Backup[],
): Promise<IntactBackup | undefined> {
  for (const backup of backups) {
    const loaded = { ...backup, ...(await inventory.snapshotOf(backup.name)) };
    if (loaded.kind === 'intact' && (await hasAllFiles(inventory, loaded))) return loaded;
  }
  return undefined;
}

async function hasAllFiles({ conditionOf }: FileCopies, backup: IntactBackup): Promise<boolean> {
  for (const file of backup.files)
    if (!backup.lostIds.has(file.id) && (await conditionOf(backup.name, file)) !== 'intact') return false;
  return true;
}

async function findNewest(inventory: Inventory, backups: readonly Backup[]): Promise<Newest> {
  const sorted = newestFirst(backups, inventory.nowMs);
  const nightly = sorted.filter((backup) => backup.nightly !== null);
  const byHand = sorted.filter((backup) => backup.nightly === null);

  const intact: IntactBackup[] = [];
  const faulty: FaultyBackup[] = [];
  for (const backup of [...nightly, ...byHand]) {
    if (intact.some((newer) => isSameCluster(newer, backup) && indexOf(newer) >= indexOf(backup))) continue;

    const loaded = { ...backup, ...(await inventory.snapshotOf(backup.name)) };
    if (loaded.kind === 'intact') intact.push(loaded);
    else faulty.push(loaded);
  }
  return { intact, faulty };
}

/** Whether a backup may have intact messages that `other` lacks. Without a head, only its date can tell. */
function mayHaveNewerMessages(backup: IntactBackup | FaultyBackup, other: Backup): boolean {
  if (backup.kind === 'damaged') return false;
  if (backup.head !== null) return !isSameCluster(backup, other) || indexOf(backup) > indexOf(other);
  return backup.nightly === null || other.nightly === null || backup.nightly.atMs > other.nightly.atMs;
}

/** Whether both heads name one cluster. Nightly backups must also agree in their names. */
export function isSameCluster(a: Backup, b: Backup): boolean {
  if (a.nightly !== null && b.nightly !== null && a.nightly.cluster !== b.nightly.cluster) return false;
  return a.head !== null && a.head.clusterId === b.head?.clusterId;
}

/** Lists each cluster's nightly backups, newest first. The cluster with the oldest backup comes first. */
function nightlyByCluster({ backups, nowMs }: Inventory): readonly (readonly Backup[])[] {
  const clusters = new Set(backups.flatMap(({ nightly }) => nightly?.cluster ?? []));
  const sorted = newestFirst(backups, nowMs);
  return [...clusters].map((cluster) => sorted.filter(({ nightly }) => nightly?.cluster === cluster));
}

/** Backups with the same index hold the same chat. Among them, the latest credible date comes first. */
function newestFirst(backups: readonly Backup[], nowMs: number): readonly Backup[] {
  const credibleMs = ({ nightly }: Backup): number =>
    nightly === null || isInFuture(nightly.atMs, nowMs) ? 0 : nightly.atMs;
  return backups.toSorted((a, b) => indexOf(b) - indexOf(a) || credibleMs(b) - credibleMs(a));
}

const indexOf = ({ head }: Backup): number => head?.index ?? 0;
