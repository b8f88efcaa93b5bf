/* Packs the Raft library as its own npm package, installs it, and runs the examples of its README. */

import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { GUIDE, compileExamples, useExampleSecret } from './library-guide.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

describe('conclave-raft, installed in an empty folder', () => {
  const folder = temporaryFolder();
  let installed: string;
  const run = (command: string, ...args: readonly string[]): string =>
    execFileSync(command, args, { cwd: folder, encoding: 'utf8' });

  useExampleSecret();

  beforeAll(() => {
    installed = join(folder, 'node_modules/conclave-raft');
    const packed = run(process.execPath, join(ROOT, 'bin/build/raft-package.js')).trim();
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    run('npm', 'install', '--offline', '--no-audit', '--no-fund', `./${packed}`, `conclave@file:./${packed}`);
  });

  it('is smaller than 1 MB and contains no chat, web or CLI files', () => {
    const files = readdirSync(installed, { recursive: true, encoding: 'utf8' });
    const sizes = files
      .map((name) => statSync(join(installed, name)))
      .map((stat) => (stat.isFile() ? stat.size : 0));
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(1_000_000);
    expect(files.filter((name) => /chat|web|cli\b/.test(name))).toEqual([]);
  });

  it.each(['its README', "the chat's guide"])(
    'compiles the examples of %s, and runs the quick start',
    async (name) => {
      const page = name === 'its README' ? readFileSync(join(installed, 'README.md'), 'utf8') : GUIDE;
      rmSync(join(folder, 'data'), { recursive: true, force: true });
      expect(await compileExamples(page, folder)).toBe('');

      // Each run adds 5 to the counter, and prints the result.
      expect(run(process.execPath, 'quick-start.mjs')).toBe('5\n');
      expect(run(process.execPath, 'quick-start.js')).toBe('10\n');
    },
  );

  it('runs the key-value store example', () => {
    expect(run(process.execPath, join(installed, 'examples/key-value-store.js'))).toContain('n2 has 20 keys');

    // The README gives the command for the example with three processes.
    const demo = /^ {4}node (\S+three-processes.js)$/m.exec(
      readFileSync(join(installed, 'README.md'), 'utf8'),
    );
    expect(run(process.execPath, demo![1]!)).toContain('the counter is 100');
  });
});
