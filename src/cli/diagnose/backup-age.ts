/* The check of `conclave doctor` for a recent backup, whether nightly or made by hand. */

import { durationText } from '../../base/duration-text.ts';
import { MAX_BACKUP_AGE_MS, isInFuture } from '../../status/nightly-backup.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import type { Findings } from './findings.ts';

const BACKUP_FIX = 'Create one, and store it on another machine: npx --no conclave backup FILE';

/** Checks for a recent backup. Each node records when it last served one. Pure. */
export function checkBackups(up: readonly NodeStatus[], nowMs: number): Findings {
  if (up.length === 0) return { toDo: [], unknown: [] };

  // Without any backup, the age is infinite.
  const times = up.flatMap(({ backupAt }) => (backupAt ? [Date.parse(backupAt)] : []));
  const ageMs = nowMs - Math.max(...times.filter((atMs) => !isInFuture(atMs, nowMs)));
  if (ageMs < MAX_BACKUP_AGE_MS) return { toDo: [], unknown: [] };

  // No recent backup is known. But a node that is new or has lost its data has no record of the backups that
  // its predecessor served.
  const recordStarts = up.map(({ backupsKnownSince }) => Date.parse(backupsKnownSince));

  const latestMs = Math.max(...times, ...recordStarts);
  if (isInFuture(latestMs, nowMs))
    return {
      toDo: [
        `The record of backups has a date in the future (${new Date(latestMs).toISOString()}), so check the clocks. There may be no recent backup. ${BACKUP_FIX}`,
      ],
      unknown: [],
    };

  // A chat that has never had a backup has yet to set them up, which `checkBackupSetUp` says.
  if (times.length === 0 && up.every(({ nightlyBackup }) => nightlyBackup === null))
    return { toDo: [], unknown: [] };

  // The period that the records of all nodes cover.
  const recordedMs = nowMs - Math.max(...recordStarts);
  if (recordedMs < MAX_BACKUP_AGE_MS)
    return {
      toDo: [],
      unknown: [
        'whether there is a recent backup (a node started with an empty data folder in the last two days)',
      ],
    };

  const sinceMs = Math.min(ageMs, recordedMs);
  return {
    toDo: [`There has been no backup for at least ${durationText(sinceMs)}. ${BACKUP_FIX}`],
    unknown: [],
  };
}
