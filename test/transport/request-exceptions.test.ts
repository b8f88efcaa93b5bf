import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, it, vi } from 'vitest';
import { RaftInvariantError } from '../../src/raft/core/errors.ts';
import { RequestExceptions } from '../../src/transport/request-exceptions.ts';
import { takeRequestExceptions } from '../support/request-exceptions.ts';

/** Returns what a node logs for this exception. */
function logOf(error: unknown): string {
  let logged = '';
  new RequestExceptions({ log: (message, stack) => (logged = `${message} ${stack}`) }).report(error, 'IRC');
  expect(takeRequestExceptions()).toEqual([error]);
  return logged;
}

describe('RequestExceptions', () => {
  it('logs the frames without the message, even if that imitates a frame', () => {
    const logged = logOf(
      new RangeError('secret\n    at secret (file:///secret.ts:1:1)', { cause: 'secret' }),
    );
    expect(logged).toMatch(/RangeError\n {4}at .*request-exceptions\.test\.ts/);
    expect(logged).not.toContain('secret');
  });

  it('logs only the type of a thrown text', () => {
    expect(logOf('secret')).toMatch(/bug a thrown string$/);
  });

  it('counts every exception, and logs five at once and then one a minute', () => {
    const log = vi.fn();
    let nowMs = 0;
    const exceptions = new RequestExceptions({ log, nowMs: () => nowMs });

    for (; nowMs < 150_000; nowMs += 1_000) exceptions.report(new Error(), 'IRC');
    expect([exceptions.count, takeRequestExceptions().length]).toEqual([150, 150]);
    expect(log).toHaveBeenCalledTimes(5 + 2);
  });

  it('stops the node for a broken invariant of Raft', () => {
    const halt = vi.fn();
    const error = new RaftInvariantError('planted');
    expect(() => new RequestExceptions({ halt }).contain(error, 'IRC')).toThrow(error);
    expect(halt).toHaveBeenCalledWith(error);
  });
});

describe('the check for exceptions that no test planted', () => {
  it('sees the log line of a process that was killed', async () => {
    const script = `fs.writeSync(1, process.argv[1]); process.kill(process.pid, 'SIGKILL');`;
    await once(spawn(process.execPath, ['-e', script, logOf(new Error())]), 'close');
    expect(takeRequestExceptions()).toEqual([expect.stringContaining('in IRC')]);
  });
});
