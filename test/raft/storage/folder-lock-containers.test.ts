import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { lockFolder } from '../../../src/disk/folder-lock.ts';
import { until } from '../../support/until.ts';
import { temporaryFolder } from './temporary-folder.ts';

const PROGRAM = fileURLToPath(new URL('locking-process.js', import.meta.url));
/** Runs a program as a container does: the first process of a table of its own, which ends with `unshare`. */
const CONTAINER = ['unshare', '--map-root-user', '--pid', '--fork', '--mount-proc', '--kill-child'];
const mayUnshare = spawnSync('unshare', [...CONTAINER.slice(1), 'true']).status === 0;
/** Elsewhere nobody can have the number of a running process, as nobody has that of another container's. */
const A_NUMBER_OF_NOBODY = 2 ** 22 + 1;

async function lockElsewhere(folder: string): Promise<ChildProcess> {
  const [program, ...args] = [...(mayUnshare ? CONTAINER : []), process.execPath, PROGRAM, folder];
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [line] = (await once(createInterface(child.stdout), 'line')) as [string];
  expect(line).toMatch(/^locked by/);
  if (mayUnshare) expect(line).toBe('locked by 1');
  else {
    const path = join(folder, 'lock');
    const holder = JSON.parse(readFileSync(path, 'utf8')) as object;
    const asSeenFromHere = { pid: A_NUMBER_OF_NOBODY, started: null, processes: 'pid:[1]' };
    writeFileSync(path, JSON.stringify({ ...holder, ...asSeenFromHere }));
  }
  return child;
}

// macOS has no program for it.
describe.runIf(existsSync('/proc/self/ns/pid'))('two containers on one volume', () => {
  it('do not both use a data folder, and the second is told who has it, until that one is gone', async () => {
    const folder = temporaryFolder();
    const first = await lockElsewhere(folder);
    expect(() => lockFolder(folder)).toThrow(
      expect.objectContaining({
        code: 'locked',
        message: expect.stringMatching(
          /^process \d+ on \S+ \(another container or machine\) is already using the data folder \S+, since \d{4}-\d\d-\d\d \d\d:\d\d UTC\. Stop it first/,
        ),
      }),
    );
    first.kill('SIGKILL');
    // What ran in the container ends after it.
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
