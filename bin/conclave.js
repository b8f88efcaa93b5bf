#!/usr/bin/env node
// The program runs in this process, so a printed pid is the node's own.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { PROGRAM } from './program.js';
import { whyUnsupported } from './supported-node.js';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
/** An installed package contains only the build. A clone contains the sources, and may contain a build. */
const isClone = existsSync(join(root, 'src'));

function exitWithError(message) {
  process.stderr.write(`conclave: ${message}\n`);
  process.exit(2);
}

const why = whyUnsupported(process.versions.node);
if (why !== null) exitWithError(why);
if (!isClone && !existsSync(join(root, PROGRAM)))
  exitWithError(
    'this package was packed without its build, probably with --ignore-scripts. Run `npm pack` in a clone, and install that file.',
  );

try {
  const program = isClone ? await (await import('./clone.js')).programInClone(root) : join(root, PROGRAM);
  const { main } = await import(pathToFileURL(program).href);
  await main(process.argv);
} catch (error) {
  if (!isClone || error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  exitWithError(`a dependency is missing. In ${root}, run: npm ci`);
}
