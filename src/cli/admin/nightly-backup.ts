/*
 * `conclave backup --nightly FOLDER` is what the systemd timer runs. It deletes expired backups, saves a new
 * one, and reports the result to this machine's node. It never uses the disk's reserve, which is the space
 * that stays free for the Raft log.
 */

import { accessSync, closeSync, constants, existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatSize } from '../../base/size-text.ts';
import { isWithin } from '../../config/folders.ts';
import { diskSpace } from '../../disk/disk-space.ts';
import { systemCode } from '../../disk/disk.ts';
import {
  COPY_RECEIPT_FILE,
  announceNightlyRun,
  writeNightlyReport,
} from '../../node/backups/nightly-report.ts';
import type { NightlyBackupStatus } from '../../status/nightly-backup.ts';
import { LOG_RESERVE_BYTES } from '../../uploads/file-folder.ts';
import { runningNodes } from '../api/one-cluster.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { configToRun } from '../node/preflight.ts';
import { CliError, EXIT, printError } from '../output.ts';
import { onStopSignals } from '../process-end.ts';
import { findNodes, saveBackup } from './backup.ts';
import { chooseRotation, type Rotation } from './backup-choices.ts';
import type { BackupNodes } from './backup-downloads.ts';
import { lockBackupFolder } from './backup-folder-lock.ts';
import { readInventory, type VerifiedBackup } from './backup-inventory.ts';
import { deleteBackups, warnOfRetained } from './delete-backups.ts';
import {
  expiredBackups,
  futureBackup,
  isDateConfirmed,
  listBackups,
  nightlyName,
} from './nightly-rotation.ts';
import { absolutePath } from './backup-paths.ts';

export interface NightlyOptions extends ClusterOptions {
  /** The operator copies the folder to another machine by their own means. */
  readonly copiedElsewhere?: boolean;
}

type Outcome = NightlyBackupStatus['outcome'];

interface Run {
  readonly folder: string;
  readonly dataDir: string;
  readonly isCopiedElsewhere: boolean;
  /** Null until a node has responded. */
  clusterId: string | null;
  /** Whether nodes have responded, and none has confirmed this machine's date. Nothing is deleted then. */
  isDateInDoubt: boolean;
  /** The name of the new backup. Null until the run has begun to save it. */
  name: string | null;
  /** The latest rotation that was carried out. */
  rotation: Rotation | null;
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

/** @throws {CliError} if the backup is not complete, or an expired one cannot be deleted. */
export async function nightlyBackupCommand(folderArgument: string, options: NightlyOptions): Promise<number> {
  const folder = absolutePath(folderArgument);
  const { dataDir } = configToRun(options, process.cwd());
  const isCopiedElsewhere = options.copiedElsewhere === true;
  const run: Run = {
    folder,
    dataDir,
    isCopiedElsewhere,
    clusterId: null,
    isDateInDoubt: false,
    name: null,
    rotation: null,
  };
  let lock: number | null = null;

  // systemd sends a stop signal at a shutdown and at the unit's timeout. The handler is synchronous, so no
  // download can write between the cleanup and the exit.
  const abort = (): never => {
    try {
      printError('conclave: the backup was interrupted.');
      if (run.name !== null && !existsSync(join(folder, run.name))) deleteBackups(folder, [run.name]);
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
    run.isDateInDoubt = !isDateConfirmed(nodes.statuses, Date.now());
    if (run.isDateInDoubt)
      printError('warning: no backup is deleted, because the date may be wrong. Check the clocks.');

    await tryToRotate(run);
    await saveAndRotate(run, nodes);
    return EXIT.ok;
  } catch (error) {
    outcome = error instanceof SkippedError ? error.outcome : 'failed';
    throw error;
  } finally {
    stopListening();
    if (run.rotation !== null) warnOfRetained(folder, run.rotation);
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
async function tryToRotate(run: Run): Promise<void> {
  await rotate(run).catch(() => undefined);
}

async function rotate(run: Run, newBackup?: VerifiedBackup): Promise<void> {
  if (run.isDateInDoubt) return;

  run.rotation = null;
  const rotation = await chooseRotation(await readInventory(run.folder, newBackup), run.clusterId);
  deleteBackups(run.folder, rotation.deleted);
  run.rotation = rotation;
}

async function saveAndRotate(run: Run, nodes: BackupNodes): Promise<void> {
  const { folder, clusterId } = run;
  run.name = nightlyName(Date.now(), clusterId ?? '0');

  // A file that cannot be fetched must not cost the messages, least of all while a node is down.
  const checkSpace = (bytes: number): void => requireSpace(folder, bytes);
  const saved = await saveBackup(join(folder, run.name), nodes, 'nightly', checkSpace);

  try {
    await rotate(run, saved);
  } catch (cause) {
    const problem = `an expired one cannot be deleted (${(cause as Error).message}). Delete it yourself.`;
    if (saved.failure === null) throw new CliError(`the new backup is complete, but ${problem}`, { cause });
    printError(`warning: the new backup is saved, but ${problem}`);
  }
  if (saved.failure !== null) throw new CliError(saved.failure);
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
  { folder, dataDir, isCopiedElsewhere, clusterId, rotation }: Run,
  outcome: Outcome,
): NightlyBackupStatus {
  const nowMs = Date.now();
  const result = { at: new Date(nowMs).toISOString(), outcome, folder, isCopiedElsewhere };
  if (outcome === 'no-folder') return { ...result, sharesDisk: false, overdue: null };

  const backups = listBackups(readdirSync(folder));
  const [spared] = rotation?.spared.keys() ?? [];
  return {
    ...result,
    sharesDisk: statSync(folder).dev === statSync(dataDir).dev,
    copiedAt: statSync(join(folder, COPY_RECEIPT_FILE), { throwIfNoEntry: false })?.mtime.toISOString(),
    overdue: expiredBackups(backups, { nowMs, clusterId })[0]?.name ?? spared ?? null,
    future: futureBackup(backups, nowMs)?.name,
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
