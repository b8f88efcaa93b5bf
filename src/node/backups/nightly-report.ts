/*
 * `conclave backup --nightly` leaves its result in a file next to the node's data folder, and the node shows
 * it in its status. So `doctor` and Prometheus see each machine's result, also that of a run which reached no
 * node.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { WatchedFiles, replaceFile } from '../../disk/durable-files.ts';
import { NIGHTLY_OUTCOMES, type NightlyBackupStatus } from '../../status/nightly-backup.ts';

export const NIGHTLY_REPORT_FILE = 'nightly-backup.json';

const Report = z.object({
  at: z.iso.datetime(),
  outcome: z.enum(NIGHTLY_OUTCOMES),
  folder: z.string(),
  sharesDisk: z.boolean(),
  isCopiedElsewhere: z.boolean(),
  overdue: z.string().nullable(),
});

/** Replaces the report atomically. Throws the system's error. */
export function writeNightlyReport(dataDir: string, report: NightlyBackupStatus): void {
  replaceFile(join(dataDir, NIGHTLY_REPORT_FILE), `${JSON.stringify(report)}\n`);
}

/** Follows the report in the background, so that a request for the status never waits for the disk. */
export class NightlyReportWatch {
  readonly #file: WatchedFiles;
  #report: NightlyBackupStatus | null;

  /** @param dataDir the folder that contains the node's data folder. */
  constructor(dataDir: string) {
    const path = join(dataDir, NIGHTLY_REPORT_FILE);
    this.#report = parseReport(() => readFileSync(path, 'utf8'));

    // With an empty list of known contents, the first poll counts as a change. `contents` has the one file.
    this.#file = new WatchedFiles([path], [], {
      changed: (contents) => (this.#report = parseReport(() => contents.join(''))),
      failed: () => (this.#report = null),
    });
  }

  /** Null if the file is missing or corrupt. */
  get report(): NightlyBackupStatus | null {
    return this.#report;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

function parseReport(read: () => string): NightlyBackupStatus | null {
  try {
    return Report.parse(JSON.parse(read()));
  } catch {
    return null;
  }
}
