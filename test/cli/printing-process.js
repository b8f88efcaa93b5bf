// A child process that prints a megabyte, and ends the way a command does. Its timers fire at once, so any
// time limit on its output expires. It writes to standard error when it has nothing left to do but wait.
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { registerTypeScript } from '../../bin/typescript.js';

registerTypeScript();
const { withCheckedOutput } = await import('../../src/cli/checked-output.ts');
const { endProcess } = await import('../../src/cli/process-end.ts');

timers.setTimeout = () => timers.setImmediate();
syncBuiltinESMExports();

async function reportWaiting() {
  for (let turn = 0; turn < 100; turn += 1) await timers.setImmediate();
  process.stderr.write('waiting');
}

const exitCode = await withCheckedOutput(async () => {
  process.stdout.write('x'.repeat(2 ** 20));
  void reportWaiting();
  return 0;
});
await endProcess(exitCode);
