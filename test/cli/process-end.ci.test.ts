/*
 * A node must always be able to exit, and should flush its log first. The child process, ending-process.js,
 * logs 2,000 lines and calls `endProcess(3)`. In the mode `on-stdin`, it first waits for input. In the mode
 * `blocked-thread`, it logs nothing, and one of its threads is stuck on the named pipe that the test passes.
 */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { stopInTime } from '../../src/cli/process-end.ts';
import { within } from '../support/until.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const PROGRAM = fileURLToPath(new URL('ending-process.js', import.meta.url));

let folder: string;
let child: ChildProcess | undefined;

beforeEach(() => {
  folder = temporaryFolder();
});

afterEach(() => {
  child?.kill('SIGKILL');
  child = undefined;
});

function start(...args: readonly string[]) {
  const started = spawn(process.execPath, [PROGRAM, ...args], { stdio: ['pipe', 'pipe', 'inherit'] });
  child = started;
  const ended = new Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>(
    (resolve) => {
      started.once('exit', (code, signal) => resolve({ code, signal }));
    },
  );
  return { started, ended: () => within('the process ended', ended) };
}

describe('endProcess', () => {
  it('exits with a large unwritten log after the reader has closed the pipe', async () => {
    const { started, ended } = start('on-stdin');
    started.stdout.destroy();
    started.stdin.write('now');
    expect(await ended()).toEqual({ code: 3, signal: null });
  });

  it('exits although the reader of its log has stalled', async () => {
    const { started, ended } = start('on-stdin');
    started.stdout.pause();
    started.stdin.write('now');
    expect(await ended()).toEqual({ code: 3, signal: null });
  });

  it('flushes the whole log before exiting if the reader keeps reading', async () => {
    const { started, ended } = start('on-stdin');
    let printed = '';
    const closed = new Promise((resolve) => {
      started.stdout
        .setEncoding('utf8')
        .on('data', (text) => {
          printed += String(text);
        })
        .once('close', resolve);
    });
    started.stdin.write('now');
    expect(await ended()).toEqual({ code: 3, signal: null });
    await closed;
    expect(printed.split('\n').filter((line) => line.includes('a line'))).toHaveLength(2_000);
  });

  it('kills the process if one of its threads is blocked in a system call', async () => {
    const pipe = join(folder, 'pipe');
    execFileSync('/usr/bin/env', ['mkfifo', pipe]);
    const { ended } = start('blocked-thread', pipe);
    expect(await ended()).toEqual({ code: null, signal: 'SIGKILL' });
  });

  it('exits with its code once the thread is free, if it cannot kill itself as process 1', async () => {
    const pipe = join(folder, 'pipe');
    execFileSync('/usr/bin/env', ['mkfifo', pipe]);
    const { ended } = start('process-1', pipe);
    expect(await ended()).toEqual({ code: 3, signal: null });
  });
});

describe('stopInTime', () => {
  it('returns or throws as soon as the shutdown finishes or fails', async () => {
    expect(await stopInTime(Promise.resolve(), 60_000)).toBe('in-order');
    await expect(stopInTime(Promise.reject(new Error('no')), 60_000)).rejects.toThrow('no');
  });

  it('times out if the shutdown never finishes', async () => {
    expect(await stopInTime(new Promise(() => undefined), 1)).toBe('out-of-time');
  });
});
