/*
 * `lockFolder` keeps two processes from using one data folder. Its file `lock` names the holder by PID and by
 * start time (`started`), which distinguishes it from a later process with the same PID.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lockFolder, processStart } from '../../src/disk/folder-lock.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const lockPath = (folder: string): string => join(folder, 'lock');
const writeLock = (folder: string, holder: unknown): void =>
  writeFileSync(lockPath(folder), JSON.stringify(holder));
const holderOf = (folder: string): unknown => JSON.parse(readFileSync(lockPath(folder), 'utf8'));

describe('lockFolder', () => {
  it('holds a lock file until release, after which the folder can be locked again', () => {
    const folder = join(temporaryFolder(), 'new');
    const lock = lockFolder(folder);
    expect(holderOf(folder)).toMatchObject({ pid: process.pid });
    lock.release();
    expect(readdirSync(folder)).toEqual([]);
    lockFolder(folder).release();
  });

  it('fails, naming the folder and the process, while a live process holds the lock', () => {
    const folder = temporaryFolder();
    const lock = lockFolder(folder);
    expect(() => lockFolder(folder)).toThrow(
      expect.objectContaining({
        code: 'locked',
        message: expect.stringMatching(
          new RegExp(`process ${process.pid} is already using the data folder ${folder}`),
        ),
      }),
    );
    lock.release();
  });

  it('fails while another process holds the lock, and succeeds once that process is killed', async () => {
    const folder = temporaryFolder();
    const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
    await once(child, 'spawn');
    const pid = child.pid ?? 0;
    writeLock(folder, { pid, started: processStart(pid) });
    expect(() => lockFolder(folder)).toThrow(expect.objectContaining({ code: 'locked' }));

    const exited = once(child, 'exit');
    child.kill('SIGKILL');
    await exited;
    lockFolder(folder).release();
  });

  it('takes over a stale lock whose PID has been reused', () => {
    const folder = temporaryFolder();
    writeLock(folder, { pid: process.pid, started: 'an earlier boot 1234' });
    const lock = lockFolder(folder);
    expect(holderOf(folder)).toMatchObject({ pid: process.pid, started: processStart(process.pid) });
    lock.release();
  });

  it('does not take over from a live process whose start time is unknown', () => {
    const folder = temporaryFolder();
    writeLock(folder, { pid: process.pid, started: null });
    expect(() => lockFolder(folder)).toThrow(/already/);
  });

  it('advises deleting a lock only if its PID may belong to another program', () => {
    const folder = temporaryFolder();
    writeLock(folder, { pid: process.pid, started: null });
    expect(() => lockFolder(folder)).toThrow(`If that process is not a node, delete ${lockPath(folder)}.`);

    writeLock(folder, { pid: process.pid, started: processStart(process.pid) });
    expect(() => lockFolder(folder)).toThrow(/its own folder\.$/);
  });

  it('never advises removing a lock that the kernel holds', () => {
    const folder = temporaryFolder();
    const lock = lockFolder(folder);
    writeLock(folder, { pid: process.pid, started: null });
    expect(() => lockFolder(folder)).toThrow(/its own folder\.$/);
    lock.release();
  });

  it.each(['', '{', '{"pid":"x"}', '{"pid":-1}', 'null'])(
    'takes over a lock file with the invalid contents %j',
    (text) => {
      const folder = temporaryFolder();
      writeFileSync(lockPath(folder), text);
      lockFolder(folder).release();
      expect(existsSync(lockPath(folder))).toBe(false);
    },
  );

  it('does not remove on release a lock that another process has taken over', () => {
    const folder = temporaryFolder();
    const lock = lockFolder(folder);
    writeLock(folder, { pid: 1, started: null });
    lock.release();
    expect(holderOf(folder)).toEqual({ pid: 1, started: null });
  });

  it('fails if the path is a file', () => {
    const file = join(temporaryFolder(), 'file');
    writeFileSync(file, '');
    expect(() => lockFolder(file)).toThrow(`${file} is a file, not a folder`);
  });
});
