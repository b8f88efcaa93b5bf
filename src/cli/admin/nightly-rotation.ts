/*
 * Names the nightly backups, and tells from the names which have expired. A name holds the time and the
 * cluster, as in `nightly-2026-12-30T031205Z-3fa94c01.backup`. Files with other names are never deleted.
 *
 * The file with that name is the backup's snapshot. Its other parts, such as the folder `NAME.files` with the
 * uploads, lie beside it. A backup is finished once its snapshot has that name (`backup-draft.ts`).
 */

import { DAY_MS } from '../../base/units.ts';
import { isInFuture } from '../../status/nightly-backup.ts';
import type { NodeStatus } from '../../status/node-status.ts';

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

/** Returns null unless this is the name of a nightly backup's snapshot. */
export function parseNightlyName(entry: string): NightlyBackup | null {
  // `name` is the whole match. It equals `entry` only for a snapshot, because parts have a suffix.
  const [name, dayAndHour, minute, second, cluster = ''] = NAME.exec(entry) ?? [];
  const atMs = Date.parse(`${dayAndHour}:${minute}:${second}Z`);
  return name === entry && !Number.isNaN(atMs) ? { name, atMs, cluster } : null;
}

/** Lists the finished backups among a folder's entries, oldest first. */
export const listBackups = (entries: readonly string[]): readonly NightlyBackup[] =>
  entries.toSorted().flatMap((entry) => parseNightlyName(entry) ?? []);

/** Returns the name of the nightly backup that this is a part of; null for a snapshot or any other file. */
export function backupOfPart(entry: string): string | null {
  const [name] = NAME.exec(entry) ?? [];
  return name !== undefined && PART_SUFFIX.test(entry.slice(name.length)) ? name : null;
}

/** Lists the backups that have parts among a folder's entries, but no snapshot. */
export function leftoverNames(entries: readonly string[]): readonly string[] {
  const names = new Set(entries.flatMap((entry) => backupOfPart(entry) ?? []));
  for (const entry of entries) names.delete(entry);
  return [...names];
}

/** What decides whether a backup has expired. */
export interface Present {
  readonly nowMs: number;
  /** The running cluster's ID, or its start. Null if it is unknown, so that any cluster may be that one. */
  readonly clusterId: string | null;
}

/** A clock that is ahead by less than this expires no backup a night early. */
const MAX_LEAD_MS = 0.25 * DAY_MS;

/** Whether a node confirms this machine's date. */
export const isDateConfirmed = (statuses: readonly NodeStatus[], nowMs: number): boolean =>
  statuses.some(({ time, isDateSettled }) => isDateSettled && nowMs - Date.parse(time) < MAX_LEAD_MS);

/** Lists the backups whose week is over, except for the running cluster's seven newest. Oldest first. */
export function expiredBackups(
  backups: readonly NightlyBackup[],
  present: Present,
): readonly NightlyBackup[] {
  // Clusters count separately, because an empty new cluster's backup does not replace that of a lost one.
  const clusters = [...new Set(backups.map(({ cluster }) => cluster))];
  return clusters
    .map((cluster) => backups.filter((backup) => backup.cluster === cluster))
    .flatMap((ofCluster) => expiredOfCluster(ofCluster, present))
    .toSorted((a, b) => a.atMs - b.atMs);
}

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
export const futureBackup = (backups: readonly NightlyBackup[], nowMs: number): NightlyBackup | undefined =>
  backups.findLast(({ atMs }) => isInFuture(atMs, nowMs));
