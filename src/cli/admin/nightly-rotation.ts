/*
 * Names the nightly backups in a folder, and deletes the old ones. A name holds the time and the cluster, as
 * in `nightly-2026-12-30T031205Z-3fa94c01.backup`. Files with other names are never touched.
 *
 * The file with that name is the backup's snapshot. Its other parts, such as the folder `NAME.files` with the
 * uploads, lie beside it. A backup is finished once its snapshot has that name (`backup-draft.ts`).
 */

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '../../base/units.ts';
import { isInFuture } from '../../status/nightly-backup.ts';

export interface NightlyBackup {
  readonly name: string;
  readonly atMs: number;
  /** The start of the cluster's ID. A restore creates a cluster with a new one. */
  readonly cluster: string;
}

/**
 * Half a day short of a week, so that the run in the seventh night deletes a backup even if it starts a
 * little earlier than the run that saved it.
 */
const EXPIRES_AFTER_MS = 6.5 * DAY_MS;
/** How many backups of the running cluster stay at any age, so that a jump of the clock cannot erase them. */
const MIN_BACKUPS = 7;
const CLUSTER_DIGITS = 8;
/** Matches a backup's name at the start of a file name, so also in `NAME.files` and in a draft's name. */
const NAME = /^nightly-(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d)Z-([0-9a-f]+)\.backup/;
/** What follows a backup's name in the names of its other parts, and of their temporary files. */
const PART_SUFFIX = /^\.(files|missing\.json(\.tmp)?|[0-9a-f]{8}\.part)$/;

export function nightlyName(atMs: number, clusterId: string): string {
  // Colons are not allowed on every file system.
  const time = new Date(atMs).toISOString().slice(0, 19).replaceAll(':', '');
  return `nightly-${time}Z-${clusterId.slice(0, CLUSTER_DIGITS)}.backup`;
}

/** Lists the finished backups, oldest first. */
export function listBackups(folder: string): readonly NightlyBackup[] {
  return readdirSync(folder)
    .toSorted()
    .flatMap((entry) => {
      // `name` is the whole match. It equals `entry` only for a snapshot, because parts have a suffix.
      const [name, dayAndHour, minute, second, cluster = ''] = NAME.exec(entry) ?? [];
      const atMs = Date.parse(`${dayAndHour}:${minute}:${second}Z`);
      return name === entry && !Number.isNaN(atMs) ? [{ name, atMs, cluster }] : [];
    });
}

/** Lists each cluster's backups, oldest first. */
export function backupsByCluster(folder: string): readonly (readonly NightlyBackup[])[] {
  const backups = listBackups(folder);
  const clusters = new Set(backups.map(({ cluster }) => cluster));
  return [...clusters].map((cluster) => backups.filter((backup) => backup.cluster === cluster));
}

/** What decides whether a backup has expired. */
export interface Present {
  readonly nowMs: number;
  /** The running cluster's ID, or its start. Null if it is unknown, so that any cluster may be that one. */
  readonly clusterId: string | null;
}

/** Lists the backups whose week is over, except for the running cluster's seven newest. Oldest first. */
export const expiredBackups = (folder: string, present: Present): readonly NightlyBackup[] =>
  backupsByCluster(folder)
    .flatMap((backups) => expiredOfCluster(backups, present))
    .toSorted((a, b) => a.atMs - b.atMs);

function expiredOfCluster(
  backups: readonly NightlyBackup[],
  { nowMs, clusterId }: Present,
): readonly NightlyBackup[] {
  // A backup from the future never expires, because it may be the present clock that is wrong. It does not
  // count among the newest either, or a week with a wrong clock would displace all later backups.
  const past = backups.filter(({ atMs }) => !isInFuture(atMs, nowMs));

  const mayBeRunning = clusterId === null || backups.some(({ cluster }) => clusterId.startsWith(cluster));
  const surplus = mayBeRunning ? past.slice(0, -MIN_BACKUPS) : past;
  return surplus.filter(({ atMs }) => nowMs - atMs >= EXPIRES_AFTER_MS);
}

/** Returns the backup that is dated furthest in the future, if any is. */
export const futureBackup = (folder: string, nowMs: number): NightlyBackup | undefined =>
  listBackups(folder).findLast(({ atMs }) => isInFuture(atMs, nowMs));

/**
 * Deletes the expired backups, except for each cluster's last good one. Clusters count separately, because
 * the backup of an empty new cluster does not replace that of a lost one.
 * @param lastGoodOf chooses among the backups of one cluster.
 */
export async function rotate(
  folder: string,
  present: Present,
  lastGoodOf: (backups: readonly NightlyBackup[]) => Promise<NightlyBackup | undefined>,
): Promise<void> {
  for (const backups of backupsByCluster(folder)) {
    const expired = expiredOfCluster(backups, present);
    if (expired.length === 0) continue;

    // If none verifies, all stay, because a damaged backup may still restore most of the chat.
    const lastGood = await lastGoodOf(backups);
    if (lastGood === undefined) continue;

    // The snapshot goes first. If the process dies then, the next run removes the other parts as leftovers.
    for (const { name } of expired) if (name !== lastGood.name) rmSync(join(folder, name));
  }

  removeLeftovers(folder);
}

/** Removes every part that has no snapshot, because its backup was deleted or never finished. */
export function removeLeftovers(folder: string): void {
  const entries = readdirSync(folder);
  for (const entry of entries) {
    const [name] = NAME.exec(entry) ?? [];
    if (name !== undefined && !entries.includes(name) && PART_SUFFIX.test(entry.slice(name.length)))
      rmSync(join(folder, entry), { recursive: true, force: true });
  }
}
