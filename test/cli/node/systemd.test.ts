/*
 * Tests a node's integration with systemd: readiness, the watchdog and journal priorities. A fake
 * `systemd-notify` writes its arguments to the file `notificationsFile`.
 */

import { closeSync, existsSync, fstatSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { feedWatchdog, journalPrefix, notifyReady } from '../../../src/cli/node/systemd.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { until } from '../../support/until.ts';
import { statusWith } from '../../transport/http/stub-status.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;
let notificationsFile: string;
const logger = { error: vi.fn() };
/**
 * The status of a ready node. It may vote, knows a leader, and has caught up far enough to know the number of
 * its current run (`incarnation`).
 */
const VOTING = { standing: 'voting', leader: 'n2', incarnation: 1 } as const;
const NO_TIMEOUT = Infinity;

/** Puts a fake `systemd-notify` on the PATH. */
const installNotifyScript = (script: string): void =>
  writeFileSync(join(folder, 'systemd-notify'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
const nodeWith = (changes: Partial<NodeStatus>) => ({ status: () => statusWith(changes) });

beforeEach(() => {
  folder = temporaryFolder();
  notificationsFile = join(folder, 'notified');
  installNotifyScript(`echo "$@" > '${notificationsFile}'`);
  vi.stubEnv('PATH', folder);
  vi.stubEnv('NOTIFY_SOCKET', join(folder, 'socket'));
  logger.error.mockClear();
});

afterEach(() => {
  vi.unstubAllEnvs();
});

describe('notifyReady', () => {
  it('notifies systemd only once the node votes, knows a leader and has caught up', async () => {
    const stages: Partial<NodeStatus>[] = [
      { standing: 'recovering' },
      { leader: null },
      { incarnation: null },
      {},
    ];
    // Each poll takes the next stage, and only the last one is ready. So no stage may be left at the end.
    const status = (): NodeStatus => statusWith({ ...VOTING, ...stages.shift() });
    await notifyReady({ status }, logger, NO_TIMEOUT);
    expect([stages, readFileSync(notificationsFile, 'utf8')]).toEqual([[], '--ready\n']);
  });

  it('notifies systemd immediately while a new cluster waits for its other nodes', async () => {
    await notifyReady(nodeWith({ standing: 'starting', leader: null }), logger, NO_TIMEOUT);
    expect(existsSync(notificationsFile)).toBe(true);
  });

  it('notifies systemd after a timeout if the node finds no majority', async () => {
    await notifyReady(nodeWith({ ...VOTING, leader: null }), logger, 0);
    expect(existsSync(notificationsFile)).toBe(true);
  });

  it.each([undefined, ''])('does nothing if NOTIFY_SOCKET is %j', async (socket) => {
    vi.stubEnv('NOTIFY_SOCKET', socket);
    await notifyReady(nodeWith(VOTING), logger);
    expect(existsSync(notificationsFile)).toBe(false);
  });
});

it('a node logs an error if systemd-notify fails or is missing', async () => {
  installNotifyScript('exit 1');
  await notifyReady(nodeWith(VOTING), logger);
  rmSync(join(folder, 'systemd-notify'));
  await notifyReady(nodeWith(VOTING), logger);
  expect(logger.error).toHaveBeenCalledTimes(2);
});

describe('feedWatchdog', () => {
  afterEach(() => void vi.useRealTimers());

  it('sends four keep-alives per timeout, and none after it is stopped', async () => {
    installNotifyScript(`echo "$@" >> '${notificationsFile}'`);
    vi.stubEnv('WATCHDOG_USEC', '60000000');
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    const stop = feedWatchdog(logger);
    vi.advanceTimersByTime(60_000);
    stop();
    expect(vi.getTimerCount()).toBe(0);
    const expected = 'WATCHDOG=1\n'.repeat(4);
    await until(
      'four keep-alives are written',
      () => existsSync(notificationsFile) && readFileSync(notificationsFile, 'utf8') === expected,
    );
  });

  it.each([undefined, '', '0', 'soon'])('sends no keep-alives if WATCHDOG_USEC is %j', (timeout) => {
    vi.stubEnv('WATCHDOG_USEC', timeout);
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    feedWatchdog(logger);
    expect(vi.getTimerCount()).toBe(0);
  });
});

it('log lines get a priority only if they go to the journal', () => {
  const fd = openSync(notificationsFile, 'w');
  const { dev, ino } = fstatSync(fd);
  // The log levels debug, info, warn, error, fatal and unknown map to syslog priorities.
  const prefixes = (): readonly string[] =>
    [20, 30, 40, 50, 60, NaN].map((level) => journalPrefix(level, fd));

  // systemd sets JOURNAL_STREAM to the device and inode of the journal's stream.
  vi.stubEnv('JOURNAL_STREAM', `${dev}:${ino}`);
  expect(prefixes()).toEqual(['<7>', '<6>', '<4>', '<3>', '<2>', '<6>']);

  // The stream is another file, or there is none.
  vi.stubEnv('JOURNAL_STREAM', `${dev}:0`);
  expect(prefixes().join('')).toBe('');
  vi.stubEnv('JOURNAL_STREAM', undefined);
  expect(prefixes().join('')).toBe('');
  closeSync(fd);
});
