/* Tests the script that `npm ci` runs after installing, in a clone that cannot be built. */

import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ROOT = join(import.meta.dirname, '../..');
/** The build reads the translations first, so the clone needs no other source. */
const BROKEN_FILE = 'src/web/chat/i18n/de.ts';

let clone: string;

const runScript = (name: string): SpawnSyncReturns<string> =>
  spawnSync('npm', ['run', '--silent', '--no-update-notifier', name], { cwd: clone, encoding: 'utf8' });
const installDependencies = (): void => symlinkSync(join(ROOT, 'node_modules'), join(clone, 'node_modules'));

beforeEach(() => {
  clone = temporaryFolder();
  for (const name of ['bin', 'package.json'])
    cpSync(join(ROOT, name), join(clone, name), { recursive: true });
  mkdirSync(join(clone, dirname(BROKEN_FILE)), { recursive: true });
  writeFileSync(join(clone, BROKEN_FILE), 'export const = 1;\n');
});

it('an install with a syntax error succeeds, and names the failed step and the line', () => {
  installDependencies();
  const { status, stderr } = runScript('postprepare');
  expect(stderr).toContain('conclave: the build could not bundle the web pages');
  expect(stderr).toContain(`${BROKEN_FILE}:1:`);
  expect(stderr).toContain('installed without a build');
  expect(status).toBe(0);
});

it('an install without the build tools succeeds, and reports that they are missing', () => {
  const { status, stderr } = runScript('postprepare');
  expect(stderr).toContain('the build needs its dependencies');
  expect(stderr).toContain('installed without a build');
  expect(status).toBe(0);
});

it('packing fails if the build does', () => {
  installDependencies();
  expect(runScript('prepack').status).toBe(1);
});
