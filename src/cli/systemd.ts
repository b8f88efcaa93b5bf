import { execFile, spawn } from 'node:child_process';
import { fstatSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Logger } from 'pino';
import type { RunningNode } from '../node/start-node.ts';
import type { NodeStatus } from '../transport/http/node-status.ts';

const POLL_EVERY_MS = 100;
/** After this time, a node counts as started even without a majority, because only other machines can change that. */
const READY_WITHIN_MS = 30_000;

/**
 * Makes `systemctl start` and `restart` return once this node votes, so that a rolling restart never has two nodes down. It runs `systemd-notify`,
 * because Node.js cannot open systemd's datagram socket. Does nothing unless systemd is waiting. Never rejects.
 */
export async function notifyReady(
  node: Pick<RunningNode, 'status'>,
  logger: Pick<Logger, 'error'>,
  withinMs = READY_WITHIN_MS,
): Promise<void> {
  if ((process.env['NOTIFY_SOCKET'] ?? '') === '') return;
  try {
    const givesUpAt = performance.now() + withinMs;
    while (!isReady(node.status()) && performance.now() < givesUpAt)
      await sleep(POLL_EVERY_MS, undefined, { ref: false });
    await promisify(execFile)('systemd-notify', ['--ready']);
  } catch (error) {
    logger.error(
      { err: error },
      'cannot tell systemd that this node is ready, so systemctl keeps waiting. Install systemd-notify, or set Type=exec in the unit',
    );
  }
}

/**
 * The first node of a new cluster counts as ready while it waits, because the others are started after it. A restarted node is ready once it has
 * applied the log entry that records this run (its incarnation). Before that, its commit index may be stale.
 */
const isReady = ({ standing, leader, incarnation }: NodeStatus): boolean =>
  standing === 'starting' || (standing === 'voting' && leader !== null && incarnation !== null);

/** One late keep-alive must not be enough to have the node killed. */
const KEEP_ALIVES_PER_TIMEOUT = 4;

/**
 * Sends keep-alives from the event loop, so that systemd restarts a node that hangs. Does nothing without `WatchdogSec=`. Call it before the node
 * loads its data, because spawning blocks the event loop longer as the heap grows. One shell is started now, and sends all keep-alives.
 * @returns a function that stops them.
 */
export function feedWatchdog(logger: Pick<Logger, 'error'>): () => void {
  const timeoutMs = Number(process.env['WATCHDOG_USEC']) / 1_000;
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

/** Maps pino's log levels to syslog priorities. */
const PRIORITIES: Readonly<Record<number, number>> = { 10: 7, 20: 7, 30: 6, 40: 4, 50: 3, 60: 2 };

/** The prefix from which the journal reads a line's priority, so that `journalctl -p warning` finds it. Empty if `fd` is not the journal. */
export function journalPrefix(level: number, fd: number): string {
  const journal = process.env['JOURNAL_STREAM'];
  if (journal === undefined) return '';
  const { dev, ino } = fstatSync(fd);
  return journal === `${dev}:${ino}` ? `<${PRIORITIES[level] ?? 6}>` : '';
}
