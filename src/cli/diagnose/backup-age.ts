/*
 * The check of `conclave doctor` for a recent backup, whether nightly or made by hand. Each node reports when
 * it last served a backup (`backupAt`), and since when it has kept track of them (`backupsKnownSince`).
 */

import { durationText } from '../../base/duration-text.ts';
import { MAX_BACKUP_AGE_MS, isInFuture } from '../../status/nightly-backup.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import type { Findings } from './findings.ts';

const BACKUP_FIX = 'Create one, and store it on another machine: npx --no conclave backup FILE';
const NO_FINDINGS: Findings = { toDo: [], unknown: [] };

const problem = (text: string): Findings => ({ toDo: [`${text} ${BACKUP_FIX}`], unknown: [] });

function hasRecentNightlyBackup({ nightlyBackup }: NodeStatus, nowMs: number): boolean {
  if (nightlyBackup?.outcome !== 'saved') return false;

  const atMs = Date.parse(nightlyBackup.at);
  return !isInFuture(atMs, nowMs) && nowMs - atMs < MAX_BACKUP_AGE_MS;
}

/** Pure. */
export function checkBackups(up: readonly NodeStatus[], nowMs: number): Findings {
  if (up.length === 0) return NO_FINDINGS;

  // One node usually serves the backups of all machines, and its record is missing while it is down.
  if (up.some((node) => hasRecentNightlyBackup(node, nowMs))) return NO_FINDINGS;

  const backupTimes = up.flatMap(({ backupAt }) => (backupAt ? [Date.parse(backupAt)] : []));
  const pastTimes = backupTimes.filter((atMs) => !isInFuture(atMs, nowMs));
  const ageMs = pastTimes.length === 0 ? Infinity : nowMs - Math.max(...pastTimes);
  if (ageMs < MAX_BACKUP_AGE_MS) return NO_FINDINGS;

  const trackedSinceMs = Math.max(...up.map(({ backupsKnownSince }) => Date.parse(backupsKnownSince)));
  const latestMs = Math.max(...backupTimes, trackedSinceMs);
  if (isInFuture(latestMs, nowMs))
    return problem(
      `The record of backups has a date in the future (${new Date(latestMs).toISOString()}), so check the clocks. There may be no recent backup.`,
    );

  // `checkBackupSetUp` reports a chat that has never had a backup.
  if (backupTimes.length === 0 && up.every(({ nightlyBackup }) => nightlyBackup === null)) return NO_FINDINGS;

  // A node that has lost its data folder has forgotten the backups that it served before.
  const trackedMs = nowMs - trackedSinceMs;
  if (trackedMs < MAX_BACKUP_AGE_MS)
    return {
      toDo: [],
      unknown: [
        'whether there is a recent backup (a node started with an empty data folder in the last two days)',
      ],
    };

  return problem(`There has been no backup for at least ${durationText(Math.min(ageMs, trackedMs))}.`);
}
