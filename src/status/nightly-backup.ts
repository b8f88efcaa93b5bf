/* The result of a machine's last nightly backup, as `/status` shows it. */

import { DAY_MS, HOUR_MS } from '../base/units.ts';

/** The maximum age of a backup. It matches the alerts in `monitoring/alerts.yml`. */
export const MAX_BACKUP_AGE_MS = 2 * DAY_MS;

/** Whether a date shows that a clock is or was wrong. Machines may disagree by an hour, as in the alerts. */
export const isInFuture = (atMs: number, nowMs: number): boolean => atMs - nowMs > HOUR_MS;

/**
 * How a run ended:
 * - `no-space`: it was skipped, because it would have used the disk's reserve.
 * - `no-folder`: its folder is missing or not writable, as when a disk is not mounted.
 * - `failed`: any other reason. `/status` is public, so only the command's output has the message.
 */
export const NIGHTLY_OUTCOMES = ['saved', 'no-space', 'no-folder', 'failed'] as const;

export interface NightlyBackupStatus {
  /** When the run ended, or when a killed one began, ISO 8601. */
  readonly at: string;
  readonly outcome: (typeof NIGHTLY_OUTCOMES)[number];
  readonly folder: string;
  /** Whether the folder is on the file system of the node's data. */
  readonly sharesDisk: boolean;
  /** Whether the operator has declared that the backups are copied to another machine. */
  readonly isCopiedElsewhere: boolean;
  /** When deploy/copy-backups.sh had last verified a copy of the folder, as of this run. ISO 8601. */
  readonly copiedAt?: string | undefined;
  /** The name of the oldest backup that has expired, but is still kept; null if there is none. */
  readonly overdue: string | null;
  /** The name of the backup that is dated furthest in the future, if any is. */
  readonly future?: string | undefined;
  /** True if the run's process has ended without a result. The outcome is then `failed`. */
  readonly wasKilled?: boolean | undefined;
}
