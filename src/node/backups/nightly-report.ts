/*
 * `conclave backup --nightly` leaves its result in a file next to the node's data folder, and the node shows
 * it in its status. So `doctor` and Prometheus see each machine's result, also that of a run which reached no
 * node.
 *
 * A killed run cannot write a result. So each run first adds `running` to the file, with its process and a
 * report of its failure. That report applies once the process is gone, unless a result has replaced it.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { HOUR_MS } from '../../base/units.ts';
import { isElsewhere, isRunning, thisProcess, type Holder } from '../../disk/folder-lock.ts';
import { WatchedFiles, replaceFile } from '../../disk/durable-files.ts';
import { NIGHTLY_OUTCOMES, type NightlyBackupStatus } from '../../status/nightly-backup.ts';
import { OWN_CLOCKS } from '../clocks.ts';

export const NIGHTLY_REPORT_FILE = 'nightly-backup.json';
/** deploy/copy-backups.sh writes this file into the folder of the backups, once it has verified its copy. */
export const COPY_RECEIPT_FILE = 'last-copy';

const Report = z.object({
  at: z.iso.datetime(),
  outcome: z.enum(NIGHTLY_OUTCOMES),
  folder: z.string(),
  sharesDisk: z.boolean(),
  isCopiedElsewhere: z.boolean(),
  copiedAt: z.iso.datetime().optional(),
  overdue: z.string().nullable(),
  future: z.string().optional(),
  wasKilled: z.boolean().optional(),
});

const Process: z.ZodType<Holder> = z.object({
  pid: z.int().positive(),
  started: z.string().nullable(),
  host: z.string().nullable(),
  processes: z.string().nullable(),
  since: z.string().nullable(),
});

const Announcement = z.object({ running: z.object({ process: Process, ifKilled: Report }) });

interface ReportFile {
  /** The result of the last run that has ended. */
  readonly last: NightlyBackupStatus | null;
  readonly running: z.output<typeof Announcement>['running'] | null;
}

const NO_FILE: ReportFile = { last: null, running: null };

/** As `TimeoutStartSec` in deploy/conclave-backup.service. */
const MAX_RUN_MS = 12 * HOUR_MS;

/** Records that this process has begun a run, and keeps the last result. Throws the system's error. */
export function announceNightlyRun(dataDir: string, ifKilled: NightlyBackupStatus): void {
  const path = join(dataDir, NIGHTLY_REPORT_FILE);
  const last = currentReport(parseFile(() => readFileSync(path, 'utf8')));
  replaceFile(path, `${JSON.stringify({ ...last, running: { process: thisProcess(), ifKilled } })}\n`);
}

/** Replaces the report atomically. Throws the system's error. */
export function writeNightlyReport(dataDir: string, report: NightlyBackupStatus): void {
  replaceFile(join(dataDir, NIGHTLY_REPORT_FILE), `${JSON.stringify(report)}\n`);
}

/** Follows the report in the background, so that a request for the status never waits for the disk. */
export class NightlyReportWatch {
  readonly #file: WatchedFiles;
  #contents: ReportFile;

  /** @param dataDir the folder that contains the node's data folder. */
  constructor(dataDir: string) {
    const path = join(dataDir, NIGHTLY_REPORT_FILE);
    this.#contents = parseFile(() => readFileSync(path, 'utf8'));

    // With an empty list of known contents, the first poll counts as a change. `contents` has the one file.
    this.#file = new WatchedFiles([path], [], {
      changed: (contents) => (this.#contents = parseFile(() => contents.join(''))),
      failed: () => (this.#contents = NO_FILE),
    });
  }

  /** Null if the file is missing or corrupt. */
  get report(): NightlyBackupStatus | null {
    return currentReport(this.#contents);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

function currentReport({ last, running }: ReportFile): NightlyBackupStatus | null {
  if (running === null) return last;

  // A process in another container is invisible, so only the time shows that it is gone. It has dated
  // its report by this machine's clock.
  const isGone = isElsewhere(running.process)
    ? OWN_CLOCKS.wallMs() - Date.parse(running.ifKilled.at) >= MAX_RUN_MS
    : !isRunning(running.process);
  return isGone ? running.ifKilled : last;
}

function parseFile(read: () => string): ReportFile {
  try {
    const json: unknown = JSON.parse(read());
    return {
      last: Report.safeParse(json).data ?? null,
      running: Announcement.safeParse(json).data?.running ?? null,
    };
  } catch {
    return NO_FILE;
  }
}
