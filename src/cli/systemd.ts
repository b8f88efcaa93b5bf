import { spawn } from 'node:child_process';
import { fstatSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunningNode } from '../node/start-node.ts';
import type { NodeStatus } from '../transport/http/node-status.ts';

const POLL_EVERY_MS = 100;
/** A node that reaches no majority runs all the same, and only other machines can help it. */
const READY_WITHIN_MS = 30_000;

/**
 * Lets `systemctl start` and `restart` return when this node votes, so that whoever restarts one machine after the other never stops two. systemd hears of it over a
 * datagram socket, which Node.js cannot open: a program of systemd sends it. Does nothing where no systemd waits.
 */
export async function tellSystemd(node: Pick<RunningNode, 'status'>): Promise<void> {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  const givesUpAt = performance.now() + READY_WITHIN_MS;
  while (!takesPart(node.status()) && performance.now() < givesUpAt)
    await sleep(POLL_EVERY_MS, undefined, { ref: false });
  spawn('systemd-notify', ['--ready'], { stdio: ['ignore', 'inherit', 'inherit'] }).on(
    'error',
    () => undefined,
  );
}

/** The first node of a new cluster waits for the others, which are started next: it must not be waited for. */
const takesPart = ({ standing, leader, appliedIndex, commitIndex }: NodeStatus): boolean =>
  standing === 'starting' || (standing === 'voting' && leader !== null && appliedIndex >= commitIndex);

/** Priorities of syslog by the levels of the log, which are those of pino. */
const PRIORITIES: Readonly<Record<number, number>> = { 10: 7, 20: 7, 30: 6, 40: 4, 50: 3, 60: 2 };

/** What the journal takes off a line as its priority, so that `journalctl -p warning` finds it. Empty where the line goes elsewhere. */
export function journalPrefix(level: number, fd: 1 | 2): string {
  const { dev, ino } = fstatSync(fd);
  return process.env['JOURNAL_STREAM'] === `${dev}:${ino}` ? `<${PRIORITIES[level] ?? 6}>` : '';
}
