import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

const BUILD = fileURLToPath(new URL('../../bin/build.js', import.meta.url));
/** Tests of these folders start no node. */
const WITHOUT_NODES = /^(\.\/)?test\/(base|chat|client|file-store|keys|node|raft|simulation|transport)\b/;

/** Runs once before all tests: processes that tests start load a bundle much faster than the sources one by one. */
export function setup(): void {
  const named = process.argv.filter((word) => /^(\.\/)?test\//.test(word));
  if (named.length > 0 && named.every((word) => WITHOUT_NODES.test(word))) return;
  // The copies in which bugs are planted have no `bin/`.
  if (existsSync(BUILD)) execFileSync(process.execPath, [BUILD], { stdio: 'inherit' });
}
