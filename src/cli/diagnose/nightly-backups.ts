/* The checks of `conclave doctor` on each machine's nightly backup. */

import { join } from 'node:path';
import { durationText } from '../../base/duration-text.ts';
import { COPY_RECEIPT_FILE, NIGHTLY_REPORT_FILE } from '../../node/backups/nightly-report.ts';
import { MAX_BACKUP_AGE_MS, isInFuture, type NightlyBackupStatus } from '../../status/nightly-backup.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { NIGHTLY_COMMANDS } from '../setup/nightly-timer.ts';
import { groupByMessage } from './cluster-health.ts';
import type { Findings } from './findings.ts';

const GUIDE = 'docs/guides/backups.md';

/** Checks each machine by itself, so that one machine's backups do not hide another's failures. Pure. */
export function checkNightlyBackups(up: readonly NodeStatus[], nowMs: number): Findings {
  // Runs one check on each node that has a report. Nodes with the same result share a sentence.
  const sentences = (check: (report: NightlyBackupStatus) => readonly string[]): readonly string[] =>
    groupByMessage(up, ({ nightlyBackup }) => (nightlyBackup === null ? [] : check(nightlyBackup)));

  return {
    toDo: [
      ...sentences((report) => missedBackup(report, nowMs)),
      ...sentences((report) => futureDate(report, nowMs)),
      ...sentences(overdueBackup),
      ...sentences(stoppedCopy),
    ],
    unknown: [],
  };
}

/** Warns if the last run is too long ago, or did not succeed. */
function missedBackup(
  { at, outcome, folder, wasKilled }: NightlyBackupStatus,
  nowMs: number,
): readonly string[] {
  const ageMs = nowMs - Date.parse(at);
  if (ageMs >= MAX_BACKUP_AGE_MS)
    return [
      `the nightly backup has not run to its end for ${durationText(ageMs)}. Check "systemctl status conclave-backup.timer conclave-backup". ` +
        `If you turned it off, delete the backups in ${folder}, and ${NIGHTLY_REPORT_FILE} next to the node's data folder`,
    ];

  const retry = 'Then run: systemctl start conclave-backup';
  if (wasKilled === true)
    return [
      `the nightly backup that began at ${at} was killed. Check "journalctl -u conclave-backup", and whether memory ran out. ${retry}`,
    ];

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

/** Warns about a run or a backup with a date that has not come yet. */
function futureDate({ at, folder, future }: NightlyBackupStatus, nowMs: number): readonly string[] {
  if (isInFuture(Date.parse(at), nowMs))
    return [
      `the last nightly backup is dated in the future (${at}), so its age is unknown. Check the clocks. Then run: systemctl start conclave-backup`,
    ];

  if (future === undefined) return [];
  return [
    `${join(folder, future)} is dated in the future, so it does not expire. Check the clock. ` +
      'If it is right and a backup has been saved since, delete that file. Then run: systemctl start conclave-backup',
  ];
}

/** Warns about an expired backup that is still in the folder. */
function overdueBackup({ folder, overdue }: NightlyBackupStatus): readonly string[] {
  if (overdue === null) return [];
  return [
    `${join(folder, overdue)} keeps deleted text beyond a week, because it has the last copy of a chat or a file. ` +
      'Read what it has in "journalctl -u conclave-backup", and delete it once you no longer need that. Then run: systemctl start conclave-backup',
  ];
}

/** Warns if deploy/copy-backups.sh has fetched this folder before, but not lately. */
function stoppedCopy({ at, folder, copiedAt }: NightlyBackupStatus): readonly string[] {
  // Each run looks at the receipt, so its age is known only as of then.
  if (copiedAt === undefined || Date.parse(at) - Date.parse(copiedAt) < MAX_BACKUP_AGE_MS) return [];
  return [
    `the nightly backups were last copied off the machine at ${copiedAt}. Run copy-backups.sh on the other machine to see why. ` +
      `If you have ended those copies, delete ${join(folder, COPY_RECEIPT_FILE)}. Then run: systemctl start conclave-backup`,
  ];
}

/** Checks that backups are made and copied. Each has the whole chat, so one machine is enough. Pure. */
export function checkBackupSetUp(nodes: readonly NodeStatus[]): Findings {
  const reports = nodes.flatMap(({ nightlyBackup }) => nightlyBackup ?? []);
  const isVerified = reports.some(({ copiedAt }) => copiedAt !== undefined);
  const isDeclared = reports.some(({ isCopiedElsewhere }) => isCopiedElsewhere);

  const toSetUp: string[] = [];
  if (reports.length === 0)
    toSetUp.push(
      `No machine makes nightly backups. Without systemd, see ${GUIDE}. Otherwise run on each: ${NIGHTLY_COMMANDS.join(' && ')}`,
    );
  if (!isVerified && !isDeclared)
    toSetUp.push(
      `Backups are not copied off the machines, and would be lost with them. Fetch them with copy-backups.sh, or declare your own copies (${GUIDE}). The next nightly backup notices either`,
    );

  const known = isDeclared && !isVerified ? ['Conclave cannot check your copies of the nightly backups'] : [];
  return { toDo: [], toSetUp, unknown: [], known };
}
