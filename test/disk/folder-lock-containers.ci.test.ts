/*
 * A node locks its data folder with a file that names its process. A PID means nothing in another container,
 * so the lock must work across containers without relying on it.
 */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { lockFolder } from '../../src/disk/folder-lock.ts';
import { until } from '../support/until.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** Locks the folder in its argument, prints "locked by PID", and keeps running. */
const LOCKING_PROGRAM = fileURLToPath(new URL('locking-process.js', import.meta.url));
/**
 * The command prefix that runs a program as a container would: as process 1 of its own PID namespace, ending
 * when `unshare` ends.
 */
const CONTAINER = ['unshare', '--map-root-user', '--pid', '--fork', '--mount-proc', '--kill-child'];
const mayUnshare = spawnSync('unshare', [...CONTAINER.slice(1), 'true']).status === 0;
/**
 * A PID above Linux's maximum. Where `unshare` is not permitted, it stands in for the PID of a process in
 * another container.
 */
const IMPOSSIBLE_PID = 2 ** 22 + 1;

/**
 * Starts a process that holds the lock from another container. Without `unshare`, it edits the lock file to
 * look that way.
 */
async function lockInContainer(folder: string): Promise<ChildProcess> {
  const [program, ...args] = [...(mayUnshare ? CONTAINER : []), process.execPath, LOCKING_PROGRAM, folder];
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [line] = (await once(createInterface(child.stdout), 'line')) as [string];
  expect(line).toMatch(/^locked by/);
  if (mayUnshare) expect(line).toBe('locked by 1');
  else {
    const path = join(folder, 'lock');
    const holder = JSON.parse(readFileSync(path, 'utf8')) as object;
    const asSeenFromHere = { pid: IMPOSSIBLE_PID, started: null, processes: 'pid:[1]' };
    writeFileSync(path, JSON.stringify({ ...holder, ...asSeenFromHere }));
  }
  return child;
}

// Linux only, because macOS has no PID namespaces.
describe.runIf(existsSync('/proc/self/ns/pid'))('lockFolder with two containers on one volume', () => {
  it('refuses the second container, naming the holder, until the holder exits', async () => {
    const folder = temporaryFolder();
    const first = await lockInContainer(folder);
    expect(() => lockFolder(folder)).toThrow(
      expect.objectContaining({
        code: 'locked',
        message: expect.stringMatching(
          /^process \d+ on \S+ \(another container or machine\) is already using the data folder \S+, since \d{4}-\d\d-\d\d \d\d:\d\d UTC\. Stop it first/,
        ),
      }),
    );

    first.kill('SIGKILL');
    // The process in the container exits shortly after `unshare`.
    const lock = await until('the folder is free', () => {
      try {
        return lockFolder(folder);
      } catch {
        return undefined;
      }
    });
    lock.release();
  });
});
