/* What a node reports to systemd: readiness, watchdog keep-alives, and the priorities of its log lines. */

import { execFile, spawn } from 'node:child_process';
import { fstatSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Logger } from 'pino';
import type { RunningNode } from '../../node/start-node.ts';
import { untilStarted } from './until-started.ts';

/**
 * Makes `systemctl start` and `restart` return once this node votes, so that a rolling restart never has two
 * nodes down. It runs `systemd-notify`, because Node.js cannot open systemd's datagram socket. Does nothing
 * unless systemd is waiting. Never rejects.
 */
export async function notifyReady(
  node: Pick<RunningNode, 'status'>,
  logger: Pick<Logger, 'error'>,
  timeoutMs?: number,
): Promise<void> {
  if ((process.env['NOTIFY_SOCKET'] ?? '') === '') return;
  try {
    await untilStarted(node, timeoutMs);
    await promisify(execFile)('systemd-notify', ['--ready']);
  } catch (error) {
    logger.error(
      { err: error },
      'cannot tell systemd that this node is ready, so systemctl keeps waiting. Install systemd-notify, or set Type=exec in the unit',
    );
  }
}

/** One late keep-alive must not be enough to have the node killed. */
const KEEP_ALIVES_PER_TIMEOUT = 4;

/**
 * Sends keep-alives from the event loop, so that systemd restarts a node that hangs. Does nothing without
 * `WatchdogSec=`. Call it before the node loads its data, because spawning blocks the event loop longer as
 * the heap grows. One shell is started now, and sends all keep-alives.
 * @returns a function that stops them.
 */
export function feedWatchdog(logger: Pick<Logger, 'error'>): () => void {
  const timeoutMs = Number(process.env['WATCHDOG_USEC']) / 1_000;
  // The timeout is NaN if the variable is not set.
  if (!(timeoutMs > 0)) return () => undefined;

  const shell = spawn('/bin/sh', ['-c', 'while read -r _; do systemd-notify WATCHDOG=1; done'], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  const timer = setInterval(() => shell.stdin.write('\n'), timeoutMs / KEEP_ALIVES_PER_TIMEOUT).unref();

  const fail = (error: Error): void => {
    clearInterval(timer);
    logger.error({ err: error }, 'cannot send keep-alives to systemd, which will restart this node');
  };
  shell.on('error', fail).unref();
  shell.stdin.on('error', fail);

  return () => {
    clearInterval(timer);
    shell.stdin.end();
  };
}

/** Maps pino's log levels (10 is trace, 60 is fatal) to syslog priorities (7 is debug, 2 is critical). */
const PRIORITIES: Readonly<Record<number, number>> = { 10: 7, 20: 7, 30: 6, 40: 4, 50: 3, 60: 2 };

/**
 * The prefix from which the journal reads a line's priority, so that `journalctl -p warning` finds it. Empty
 * if `fd` is not the journal.
 */
export function journalPrefix(level: number, fd: number): string {
  const journal = process.env['JOURNAL_STREAM'];
  if (journal === undefined) return '';
  // systemd sets the variable to the device and inode of the journal's stream.
  const { dev, ino } = fstatSync(fd);
  return journal === `${dev}:${ino}` ? `<${PRIORITIES[level] ?? 6}>` : '';
}
