/* The benchmarks read a server's processor time from /proc. That includes the time of its children. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { processorTimeUs } from '../../bench/system/proc-stat.ts';

const WORK_US = 200_000;

/** Uses `WORK_US` of processor time, prints a line, and ends when its input does. */
const WORKER = `
  while (process.cpuUsage().user + process.cpuUsage().system < ${WORK_US});
  console.log('worked');
  process.stdin.resume();`;

it.runIf(process.platform === 'linux')('processorTimeUs counts a running and an ended child', async () => {
  // The shell does no work of its own. It prints a line once the worker has ended, and then stops itself.
  const script = '"$0" -e "$1"; echo ended; kill -STOP $$';
  const shell = spawn('sh', ['-c', script, process.execPath, WORKER], { stdio: ['pipe', 'pipe', 'ignore'] });
  const closed = once(shell, 'close');
  try {
    await once(shell.stdout, 'data');
    const whileRunningUs = processorTimeUs(shell.pid ?? 0);

    shell.stdin.end();
    await once(shell.stdout, 'data');
    const afterwardsUs = processorTimeUs(shell.pid ?? 0);

    // The kernel rounds each time down to whole ticks, so a little of the work may be missing.
    expect(whileRunningUs).toBeGreaterThan(WORK_US / 2);
    expect(afterwardsUs).toBeGreaterThan(WORK_US / 2);
  } finally {
    shell.stdin.destroy();
    shell.kill('SIGKILL');
    await closed;
  }
});
