// A child process that writes more than a terminal buffers, then writes to FILE to prove that it was not
// blocked. Usage: `node writing-process.js FILE`.
import { writeFileSync } from 'node:fs';
import { registerTypeScript } from '../../bin/typescript.js';

registerTypeScript();
const { makeTerminalNonBlocking } = await import('../../src/cli/process-end.ts');

makeTerminalNonBlocking();
for (let n = 0; n < 5_000; n += 1) process.stdout.write(`${'x'.repeat(100)}\n`);
writeFileSync(process.argv[2], process.stdout.isTTY ? 'alive at a terminal' : 'no terminal');
setInterval(() => undefined, 1_000);
