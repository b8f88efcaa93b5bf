/*
 * `conclave backup --nightly FOLDER` is what the systemd timer runs. It deletes expired backups, saves a new
 * one, and reports the result to this machine's node. It never uses the disk's reserve, which is the space
 * that stays free for the Raft log.
 */

import { accessSync, closeSync, constants, existsSync, realpathSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isWithin } from '../../config/folders.ts';
import { diskSpace } from '../../disk/disk-space.ts';
import { systemCode } from '../../disk/disk.ts';
import { announceNightlyRun, writeNightlyReport } from '../../node/backups/nightly-report.ts';
import type { NightlyBackupStatus } from '../../status/nightly-backup.ts';
import { LOG_RESERVE_BYTES } from '../../uploads/file-folder.ts';
import { runningNodes } from '../api/one-cluster.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { configToRun } from '../node/preflight.ts';
import { CliError, EXIT, formatSize, printError } from '../output.ts';
import { onStopSignals } from '../process-end.ts';
import { findNodes, saveBackup } from './backup.ts';
import type { BackupNodes } from './backup-downloads.ts';
import { lockBackupFolder } from './backup-folder-lock.ts';
import { findLastGood } from './last-good-backup.ts';
import { expiredBackups, futureBackup, nightlyName, removeLeftovers, rotate } from './nightly-rotation.ts';

export interface NightlyOptions extends ClusterOptions {
  /** The operator copies the folder to another machine, so it may share the node's disk. */
  readonly copiedElsewhere?: boolean;
}

type Outcome = NightlyBackupStatus['outcome'];

interface Run {
  readonly folder: string;
  readonly dataDir: string;
  readonly isCopiedElsewhere: boolean;
  /** Null until a node has responded. */
  clusterId: string | null;
}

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

/** @throws {CliError} if nothing was saved, or an expired backup cannot be deleted. */
export async function nightlyBackupCommand(folderArgument: string, options: NightlyOptions): Promise<number> {
  const folder = resolve(folderArgument);
  const { dataDir } = configToRun(options, process.cwd());
  const run: Run = { folder, dataDir, isCopiedElsewhere: options.copiedElsewhere === true, clusterId: null };
  let lock: number | null = null;

  // systemd sends a stop signal at a shutdown and at the unit's timeout. The handler is synchronous, so no
  // download can write between the cleanup and the exit. Without the lock, an unfinished backup in the
  // folder is another run's, and must stay.
  const abort = (): never => {
    try {
      printError('conclave: the backup was interrupted.');
      if (lock !== null) removeLeftovers(folder);
    } finally {
      reportRun(run, 'failed');
      process.exit(EXIT.failed);
    }
  };
  const stopListening = onStopSignals({ stop: abort, stopNow: abort });

  let outcome: Outcome = 'saved';
  try {
    requireUsableFolder(folder, dataDir);
    announceRun(run);
    lock = await lockBackupFolder(folder);
    // A run that had the lock has replaced the announcement with its result.
    announceRun(run);

    const nodes = await findNodes(options).catch(async (error: unknown) => {
      await tryToRotate(run);
      throw error;
    });
    run.clusterId = nodes.statuses.find((status) => status.clusterId !== null)?.clusterId ?? null;
    await tryToRotate(run);
    await saveAndRotate(run, nodes);
    return EXIT.ok;
  } catch (error) {
    outcome = error instanceof SkippedError ? error.outcome : 'failed';
    throw error;
  } finally {
    stopListening();
    const reportedAt = reportRun(run, outcome);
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
 * Frees space, and deletes expired backups even if no new one can be saved. A failure here must not prevent
 * the new backup. If it persists, `saveAndRotate` reports it.
 */
async function tryToRotate({ folder, clusterId }: Run): Promise<void> {
  const present = { nowMs: Date.now(), clusterId };
  await rotate(folder, present, (backups) => findLastGood(folder, backups)).catch(() => undefined);
}

async function saveAndRotate({ folder, clusterId }: Run, nodes: BackupNodes): Promise<void> {
  const newName = nightlyName(Date.now(), clusterId ?? '0');
  await saveBackup(join(folder, newName), nodes, (bytes) => requireSpace(folder, bytes));

  // The new backup is now its cluster's last good one. It was verified as it was saved.
  try {
    const present = { nowMs: Date.now(), clusterId };
    await rotate(folder, present, async (backups) => backups.find(({ name }) => name === newName));
  } catch (cause) {
    throw new CliError(
      `the new backup is complete, but an expired one cannot be deleted (${(cause as Error).message}). Delete it yourself.`,
      { cause },
    );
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

function reportOf(
  { folder, dataDir, isCopiedElsewhere, clusterId }: Run,
  outcome: Outcome,
): NightlyBackupStatus {
  const nowMs = Date.now();
  const result = { at: new Date(nowMs).toISOString(), outcome, folder, isCopiedElsewhere };
  if (outcome === 'no-folder') return { ...result, sharesDisk: false, overdue: null };

  return {
    ...result,
    sharesDisk: statSync(folder).dev === statSync(dataDir).dev,
    overdue: expiredBackups(folder, { nowMs, clusterId })[0]?.name ?? null,
    future: futureBackup(folder, nowMs)?.name,
  };
}

/** Leaves the report that applies if this process is killed, as when memory runs out. */
function announceRun(run: Run): void {
  try {
    announceNightlyRun(run.dataDir, { ...reportOf(run, 'failed'), wasKilled: true });
  } catch {
    // The backup matters more. `reportRun` warns if the file still cannot be written.
  }
}

/** Writes the report, and returns its time. Null if that failed. */
function reportRun(run: Run, outcome: Outcome): string | null {
  try {
    const report = reportOf(run, outcome);
    writeNightlyReport(run.dataDir, report);
    return report.at;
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
