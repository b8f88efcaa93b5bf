/*
 * Makes the commands that rotate one folder take turns, because each would delete the other's unfinished
 * backup as a leftover. They lock the folder itself, since a lock file cannot be written on a full disk.
 */

import { closeSync, openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { durationText } from '../../base/duration-text.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { takeKernelLock } from '../../disk/folder-lock.ts';
import { CliError, printLines } from '../output.ts';

const RETRY_EVERY_MS = 1_000;
const TIMEOUT_MS = 10 * MINUTE_MS;

/**
 * @returns the descriptor that holds the lock until it is closed.
 * @throws {CliError} if another process still has the lock after the timeout.
 */
export async function lockBackupFolder(folder: string, timeoutMs: number = TIMEOUT_MS): Promise<number> {
  const lock = openSync(folder, 'r');

  // Each call takes the lock if it is free. Where locking is impossible, the command continues without it.
  const tryLock = (): boolean => takeKernelLock(lock) !== 'held-by-another';
  if (tryLock()) return lock;

  printLines(`Waiting for another backup in ${folder} to finish, for up to ${durationText(timeoutMs)}.`);
  const deadlineMs = performance.now() + timeoutMs;
  while (performance.now() < deadlineMs) {
    await sleep(RETRY_EVERY_MS);
    if (tryLock()) return lock;
  }

  closeSync(lock);
  throw new CliError(
    `another backup in ${folder} is still running. Let it finish, or end it if it hangs. Then try again.`,
  );
}
