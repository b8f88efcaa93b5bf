import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BIN } from '../support/command.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function startPrinting() {
  const child = spawn(process.execPath, [fileURLToPath(new URL('printing-process.js', import.meta.url))]);
  onTestFinished(() => void child.kill('SIGKILL'));
  return { child, exited: once(child, 'exit') };
}

/** Runs `conclave` with its output in a file that cannot grow beyond this many blocks. */
function runIntoFile(blocks: string, ...args: string[]) {
  const cwd = temporaryFolder();
  const script = `ulimit -f ${blocks}; exec "$@" > output`;
  const { status, stderr } = spawnSync('sh', ['-c', script, 'sh', process.execPath, BIN, ...args], {
    cwd,
    encoding: 'utf8',
  });
  return { status, stderr, output: readFileSync(join(cwd, 'output'), 'utf8') };
}

describe('the output of a command', () => {
  it('is complete however late its reader begins', async () => {
    const { child, exited } = startPrinting();
    await once(child.stderr, 'readable');

    expect((await text(child.stdout)).length).toBe(2 ** 20);
    expect(await exited).toEqual([0, null]);
  });

  it('causes no failure if its reader closes early', async () => {
    const { child, exited } = startPrinting();
    await once(child.stdout, 'readable');

    child.stdout.destroy();
    expect(await exited).toEqual([0, null]);
  });

  it('is complete in a file', () => {
    const { status, output } = runIntoFile('10000', 'schema');
    expect(status).toBe(0);
    expect(JSON.parse(output)).toHaveProperty('properties');
  });

  it.each([
    ['nothing', '0', ['node', '--help']],
    ['only a part of the last write', '1', ['schema']],
  ])('fails the command with the cause if a file takes %s', (_, blocks, args) => {
    expect(runIntoFile(blocks, ...args)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/^conclave: cannot write the output \(EFBIG[^\n]*\n$/),
    });
  });
});
