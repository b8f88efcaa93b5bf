/*
 * Names the nightly backups in a folder, and deletes them after a week. A name holds the time and the
 * cluster, as in `nightly-2026-12-30T031205Z-3fa94c01.backup`. Files with other names are never touched.
 *
 * The file with that name is the backup's snapshot. Its other parts, such as the folder `NAME.files` with the
 * uploads, lie beside it. A backup is finished once its snapshot has that name (`backup-draft.ts`).
 */

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '../../base/units.ts';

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
function listBackups(folder: string): readonly NightlyBackup[] {
  return readdirSync(folder)
    .toSorted()
    .flatMap((entry) => {
      // `name` is the whole match. It equals `entry` only for a snapshot, because parts have a suffix.
      const [name, dayAndHour, minute, second, cluster = ''] = NAME.exec(entry) ?? [];
      const atMs = Date.parse(`${dayAndHour}:${minute}:${second}Z`);
      return name === entry && !Number.isNaN(atMs) ? [{ name, atMs, cluster }] : [];
    });
}

/** A backup from the future, which a wrong clock has named, must expire too. */
const ageOf = ({ atMs }: NightlyBackup, nowMs: number): number => Math.abs(nowMs - atMs);

/** Lists the backups whose week is over, oldest first. */
export const expiredBackups = (folder: string, nowMs: number): readonly NightlyBackup[] =>
  listBackups(folder).filter((backup) => ageOf(backup, nowMs) >= EXPIRES_AFTER_MS);

/**
 * Deletes the expired backups, except for each cluster's last good one. Clusters count separately, because
 * the backup of an empty new cluster does not replace that of a lost one.
 * @param isGood verifies the backup at a path.
 */
export async function rotate(
  folder: string,
  nowMs: number,
  isGood: (path: string) => Promise<boolean>,
): Promise<void> {
  // This sorts by name. Sorting by `ageOf` would reverse the backups if the clock has jumped back.
  const newestFirst = listBackups(folder).toReversed();
  const expired = expiredBackups(folder, nowMs);

  for (const cluster of new Set(expired.map((backup) => backup.cluster))) {
    const ofCluster = (backup: NightlyBackup): boolean => backup.cluster === cluster;
    const lastGood = await findGood(folder, newestFirst.filter(ofCluster), isGood);
    // If none verifies, all stay, because a damaged backup may still restore most of the chat.
    if (lastGood === null) continue;

    // The snapshot goes first. If the process dies then, the next run removes the other parts as leftovers.
    for (const { name } of expired.filter(ofCluster)) if (name !== lastGood) rmSync(join(folder, name));
  }

  removeLeftovers(folder);
}

async function findGood(
  folder: string,
  backups: readonly NightlyBackup[],
  isGood: (path: string) => Promise<boolean>,
): Promise<string | null> {
  for (const { name } of backups) if (await isGood(join(folder, name))) return name;
  return null;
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
