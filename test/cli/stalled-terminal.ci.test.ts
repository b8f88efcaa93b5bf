/*
 * Runs writing-process.js on a terminal that nobody reads. The process prints more than a terminal buffers,
 * and then writes a file to prove that it was not blocked.
 */

import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../support/until.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const PROGRAM = fileURLToPath(new URL('writing-process.js', import.meta.url));

// `script` takes different arguments on other systems.
describe.runIf(process.platform === 'linux')('output to a terminal that is no longer being read', () => {
  it('does not block the writing process', async () => {
    const file = join(temporaryFolder(), 'alive');
    const command = `exec '${process.execPath}' '${PROGRAM}' '${file}'`;
    // `script` creates a terminal, and stops reading it because this test never reads its stdout. Killing
    // `script` closes the terminal, which ends the writing process.
    const terminal = spawn('script', ['-qfc', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'ignore'] });
    onTestFinished(() => void terminal.kill('SIGKILL'));
    await until('the process writes its file', () => existsSync(file) && readFileSync(file, 'utf8') !== '');
    expect(readFileSync(file, 'utf8')).toBe('alive at a terminal');
  });
});
