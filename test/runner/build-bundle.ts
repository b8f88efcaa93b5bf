import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

const BUILD = fileURLToPath(new URL('../../bin/build.js', import.meta.url));
/** The tests in these folders start no process of a node, so they need no bundle. */
const WITHOUT_NODES =
  /^(\.\/)?test\/(base|chat|client|floods|node|operating|queues|raft|secrets|simulation|transport|uploads)\b/;

/**
 * Vitest's global setup. Builds the bundle, which the processes that tests start load much faster than the
 * sources.
 */
export function setup(): void {
  const named = process.argv.filter((word) => /^(\.\/)?test\//.test(word));
  if (named.length > 0 && named.every((word) => WITHOUT_NODES.test(word))) return;
  // The copies of the project for mutation tests have no `bin/`.
  if (existsSync(BUILD)) execFileSync(process.execPath, [BUILD], { stdio: 'inherit' });
}
