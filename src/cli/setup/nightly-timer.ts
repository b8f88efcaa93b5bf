/* Turns on the nightly backup of deploy/conclave-backup.timer, for `init`, `https` and `join`. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { shellCommand } from '../../base/shell-command.ts';
import { NIGHTLY_REPORT_FILE } from '../../node/backups/nightly-report.ts';
import { printError, printLines } from '../output.ts';
import { isHere, runOn } from './system.ts';

const ENABLE_TIMER = 'systemctl enable --now conclave-backup.timer';

/** The first backup is made at once, so that `doctor` reports a problem before the first night. */
export const NIGHTLY_COMMANDS = [ENABLE_TIMER, 'systemctl start conclave-backup'] as const;

export const NIGHTLY_NOTE = [
  'Nightly backups go to /var/backups/conclave on each machine, and are kept for a week.',
  'They need eight times the size of a snapshot, and the files once: with the default limits, plan 20 GB.',
  'Copy them and /etc/conclave off the machines, as docs/guides/backups.md describes.',
] as const;

/** Says how to turn on the backups after a restore, unless this machine has made one before. */
export function nightlyReminder(dataDir: string): readonly string[] {
  if (existsSync(join(dataDir, NIGHTLY_REPORT_FILE))) return [];

  const hasSystemd = (process.env['CONCLAVE_UNIT'] ?? '') !== '';
  const remedy = hasSystemd
    ? `turn them on, on each machine: ${NIGHTLY_COMMANDS.join(' && ')}`
    : 'schedule this: npx --no conclave backup --nightly FOLDER';
  return [`This machine has made no nightly backups. Once the nodes run, ${remedy}`];
}

/** Turns on the backups of a new cluster, and waits for the first one on each machine. */
export function startNightlyBackupsOn(hosts: readonly string[]): void {
  for (const host of hosts) runOrWarn(NIGHTLY_COMMANDS, host);
}

/** Turns on this machine's backups. It does not wait for the first one, which is slow for a large chat. */
export function startNightlyBackupsHere(): void {
  runOrWarn([ENABLE_TIMER, 'systemctl start --no-block conclave-backup'], 'localhost');
  printLines(...NIGHTLY_NOTE);
}

/** Prints and runs commands until one fails. That only warns, because a node works without backups. */
function runOrWarn(commands: readonly string[], host: string): void {
  const isLocal = isHere(host);
  for (const command of commands) {
    printLines(isLocal ? command : shellCommand('ssh', [host, command]));
    if (runOn(host, command) !== null) continue;

    printError(
      `warning: ${isLocal ? 'this machine' : host} has no nightly backup yet. Fix the cause, then run there: ${commands.join(' && ')}`,
    );
    return;
  }
}
