/*
 * `conclave backup --nightly FOLDER` is what the systemd timer runs. It deletes expired backups, saves a new
 * one, and reports the result to this machine's node. It never uses the disk's reserve, which is the space
 * that stays free for the Raft log.
 */

import { accessSync, closeSync, constants, existsSync, openSync, realpathSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isWithin } from '../../config/folders.ts';
import { diskSpace } from '../../disk/disk-space.ts';
import { systemCode } from '../../disk/disk.ts';
import { takeKernelLock } from '../../disk/folder-lock.ts';
import { checkBackupFiles } from '../../node/backups/backup-files.ts';
import { writeNightlyReport } from '../../node/backups/nightly-report.ts';
import { readBackup } from '../../node/backups/saved-chat.ts';
import type { NightlyBackupStatus } from '../../status/nightly-backup.ts';
import { LOG_RESERVE_BYTES } from '../../uploads/file-folder.ts';
import { runningNodes } from '../api/one-cluster.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { configToRun } from '../node/preflight.ts';
import { CliError, EXIT, formatSize, printError, printLines } from '../output.ts';
import { onStopSignals } from '../process-end.ts';
import { findNodes, saveBackup } from './backup.ts';
import { describeFaults } from './describe-files.ts';
import { expiredBackups, nightlyName, removeLeftovers, rotate } from './nightly-rotation.ts';

export interface NightlyOptions extends ClusterOptions {
  /** The operator copies the folder to another machine, so it may share the node's disk. */
  readonly copiedElsewhere?: boolean;
}

type Outcome = NightlyBackupStatus['outcome'];

/** A failure for which `doctor` has specific advice. */
class SkippedError extends CliError {
  readonly outcome: Outcome;

  constructor(outcome: Outcome, message: string) {
    super(message);
    this.outcome = outcome;
  }
}

/** A node reads the report every two seconds. */
const REPORT_TIMEOUT_MS = 3_000;
const POLL_EVERY_MS = 250;
const RETRY_LOCK_EVERY_MS = 1_000;

/** @throws {CliError} if nothing was saved, or an expired backup cannot be deleted. */
export async function nightlyBackupCommand(folderArgument: string, options: NightlyOptions): Promise<number> {
  const folder = resolve(folderArgument);
  const { dataDir } = configToRun(options, process.cwd());
  const report = (outcome: Outcome): string | null => reportRun(outcome, folder, dataDir, options);
  let lock: number | null = null;

  // systemd sends a stop signal at a shutdown and at the unit's timeout. The handler is synchronous, so no
  // download can write between the cleanup and the exit. Without the lock, an unfinished backup in the
  // folder is another run's, and must stay.
  const abort = (): never => {
    try {
      printError('conclave: the backup was interrupted.');
      if (lock !== null) removeLeftovers(folder);
    } finally {
      report('failed');
      process.exit(EXIT.failed);
    }
  };
  const stopListening = onStopSignals({ stop: abort, stopNow: abort });

  let outcome: Outcome = 'saved';
  try {
    requireUsableFolder(folder, dataDir);
    lock = await waitForLock(folder);
    await saveAndRotate(folder, options);
    return EXIT.ok;
  } catch (error) {
    outcome = error instanceof SkippedError ? error.outcome : 'failed';
    throw error;
  } finally {
    stopListening();
    const reportedAt = report(outcome);
    if (lock !== null) closeSync(lock);
    if (reportedAt !== null) await untilNodeShows(reportedAt, options);
  }
}

/** The folder is never created, because a missing one can mean that its disk is not mounted. */
function requireUsableFolder(folder: string, dataDir: string): void {
  try {
    // The final "/." fails for anything but a folder.
    accessSync(`${folder}/.`, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    throw new SkippedError(
      'no-folder',
      `nothing was saved: the folder ${folder} is missing or not writable (${systemCode(error)}). Mount its disk, or create it for the node's user.`,
    );
  }

  if (existsSync(dataDir) && isWithin(realpathSync(folder), realpathSync(dataDir)))
    throw new CliError(
      `nothing was saved: ${folder} is inside the data folder. Choose one outside ${dataDir}.`,
    );
}

/**
 * Makes runs take turns, because each would delete the other's unfinished backup as a leftover. It locks the
 * folder itself, since a lock file cannot be written on a full disk.
 * @returns the descriptor that holds the lock until it is closed.
 */
async function waitForLock(folder: string): Promise<number> {
  const lock = openSync(folder, 'r');

  // Each call takes the lock if it is free. Where locking is impossible, the run continues without it.
  const failsToLock = (): boolean => takeKernelLock(lock) === 'held-by-another';
  if (!failsToLock()) return lock;

  printLines(`Waiting for another backup in ${folder} to finish.`);
  while (failsToLock()) await sleep(RETRY_LOCK_EVERY_MS);
  return lock;
}

async function saveAndRotate(folder: string, options: NightlyOptions): Promise<void> {
  // Rotating first frees space, and deletes expired backups even if no new one can be saved. A failure here
  // must not prevent the new backup. If it persists, the second rotation reports it.
  await rotate(folder, Date.now(), isGoodBackup).catch(() => undefined);

  const nodes = await findNodes(options);
  const clusterId = nodes.statuses.find((status) => status.clusterId !== null)?.clusterId ?? '0';
  const newPath = join(folder, nightlyName(Date.now(), clusterId));
  await saveBackup(newPath, nodes, (bytes) => requireSpace(folder, bytes));

  // The first rotation kept the last good backup even if it had expired. The new one replaces it, and needs
  // no further check, because it was verified as it was saved.
  await rotate(folder, Date.now(), (path) => Promise.resolve(path === newPath)).catch((cause: Error) => {
    throw new CliError(
      `the new backup is complete, but an expired one cannot be deleted (${cause.message}). Delete it yourself.`,
      { cause },
    );
  });
}

async function isGoodBackup(path: string): Promise<boolean> {
  try {
    return describeFaults(await checkBackupFiles(await readBackup(path), path)).length === 0;
  } catch {
    return false;
  }
}

/**
 * Throws if writing these bytes would use the reserve. That also applies on a file system without the node's
 * data, because two file systems can draw on the same space, as in a ZFS pool.
 */
function requireSpace(folder: string, bytes: number): void {
  const { freeBytes } = diskSpace(folder);
  if (freeBytes - bytes >= LOG_RESERVE_BYTES) return;
  throw new SkippedError(
    'no-space',
    `this backup was skipped: it would leave less than the reserve of ${formatSize(LOG_RESERVE_BYTES)} free on the disk of ${folder}. Free up space, or choose another disk.`,
  );
}

/** Writes the report, and returns its time. Null if that failed, in which case the older report stays. */
function reportRun(
  outcome: Outcome,
  folder: string,
  dataDir: string,
  options: NightlyOptions,
): string | null {
  const at = new Date().toISOString();
  const isCopiedElsewhere = options.copiedElsewhere === true;

  try {
    const isUsable = outcome !== 'no-folder';
    const sharesDisk = isUsable && statSync(folder).dev === statSync(dataDir).dev;
    const overdue = isUsable ? (expiredBackups(folder, Date.now())[0]?.name ?? null) : null;
    writeNightlyReport(dataDir, { at, outcome, folder, sharesDisk, isCopiedElsewhere, overdue });
    return at;
  } catch (error) {
    printError(
      `warning: the result was not recorded, so monitoring misses it (${(error as Error).message}).`,
    );
    return null;
  }
}

/** Waits briefly for the node to show the report, so that a `doctor` that follows sees this run. */
async function untilNodeShows(reportedAt: string, options: NightlyOptions): Promise<void> {
  const deadlineMs = performance.now() + REPORT_TIMEOUT_MS;
  while (performance.now() < deadlineMs) {
    const cluster = await queryCluster({ ...options, onFault: () => undefined }).catch(() => null);
    if (cluster === null) return;
    if (runningNodes(cluster).some(({ nightlyBackup }) => nightlyBackup?.at === reportedAt)) return;
    await sleep(POLL_EVERY_MS);
  }
}
