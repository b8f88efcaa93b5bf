/* The checks of `conclave doctor` on each machine's nightly backup. */

import { join } from 'node:path';
import { durationText } from '../../base/duration-text.ts';
import { DAY_MS } from '../../base/units.ts';
import { NIGHTLY_REPORT_FILE } from '../../node/backups/nightly-report.ts';
import type { NightlyBackupStatus } from '../../status/nightly-backup.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { groupByMessage } from './cluster-health.ts';

/** The maximum age of a backup. It matches the alerts in `monitoring/alerts.yml`. */
export const MAX_BACKUP_AGE_MS = 2 * DAY_MS;

const GUIDE = 'docs/guides/nightly-backups.md';

/** Checks each machine by itself, so that one machine's backups do not hide another's failures. Pure. */
export function checkNightlyBackups(
  up: readonly NodeStatus[],
  nowMs: number,
): Readonly<Record<'toDo' | 'unknown' | 'known', readonly string[]>> {
  // Runs one check on each node that has a report. Nodes with the same result share a sentence.
  const sentences = (check: (report: NightlyBackupStatus) => readonly string[]): readonly string[] =>
    groupByMessage(up, ({ nightlyBackup = null }) => (nightlyBackup === null ? [] : check(nightlyBackup)));

  return {
    toDo: [
      ...sentences((report) => missedBackup(report, nowMs)),
      ...sentences(overdueBackup),
      ...sentences(unprotectedBackups),
    ],
    unknown: [],
    known: sentences(copiedBackups),
  };
}

/** Warns if the last run is too long ago, or did not succeed. */
function missedBackup({ at, outcome, folder }: NightlyBackupStatus, nowMs: number): readonly string[] {
  const ageMs = nowMs - Date.parse(at);
  if (ageMs >= MAX_BACKUP_AGE_MS)
    return [
      `the nightly backup has not run to its end for ${durationText(ageMs)}. Check "systemctl status conclave-backup.timer conclave-backup". ` +
        `If you turned it off, delete the backups in ${folder}, and ${NIGHTLY_REPORT_FILE} next to the node's data folder`,
    ];

  const retry = 'Then run: systemctl start conclave-backup';
  switch (outcome) {
    case 'saved':
      return [];
    case 'no-space':
      return [
        `the nightly backup was skipped, because it would have used the disk's reserve. Free up space for ${folder}, or choose another disk (${GUIDE}). ${retry}`,
      ];
    case 'no-folder':
      return [
        `the nightly backup was skipped, because ${folder} is missing or not writable. Mount its disk, or create it for the node's user. ${retry}`,
      ];
    case 'failed':
      return [
        `the nightly backup failed. Fix the cause that "journalctl -u conclave-backup" shows. ${retry}`,
      ];
    default:
      return outcome satisfies never;
  }
}

/** Warns about an expired backup that is still in the folder. */
function overdueBackup({ folder, overdue }: NightlyBackupStatus): readonly string[] {
  if (overdue === null) return [];
  return [
    `${join(folder, overdue)} keeps deleted text beyond a week, because no newer good backup of its cluster exists. ` +
      'If that cluster is gone and you no longer need the file, delete it. Then run: systemctl start conclave-backup',
  ];
}

function unprotectedBackups({
  folder,
  sharesDisk,
  isCopiedElsewhere,
}: NightlyBackupStatus): readonly string[] {
  if (!sharesDisk || isCopiedElsewhere) return [];
  return [
    `the nightly backups in ${folder} share the node's disk, and would be lost with it. ` +
      'Move them to another disk and set BACKUP_FOLDER in /etc/conclave/backup.env, ' +
      `or copy them off the machine every night and set BACKUP_OPTIONS=--copied-elsewhere there (${GUIDE}). ` +
      'Then run: systemctl start conclave-backup',
  ];
}

function copiedBackups({ folder, sharesDisk, isCopiedElsewhere }: NightlyBackupStatus): readonly string[] {
  if (!sharesDisk || !isCopiedElsewhere) return [];
  return [
    `the nightly backups in ${folder} share the node's disk. Conclave cannot check your copies of them`,
  ];
}
