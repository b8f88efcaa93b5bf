/* Packs the Raft library as its own npm package, installs it, and runs the examples of its README. */

import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findFreePorts } from '../../src/cli/node/preflight.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

describe('conclave-raft, installed in an empty folder', () => {
  let folder: string;
  let installed: string;
  const run = (command: string, ...args: readonly string[]): string =>
    execFileSync(command, args, { cwd: folder, encoding: 'utf8' });
  const readmeCodeBlocks = (language: string): readonly string[] =>
    [...readFileSync(join(installed, 'README.md'), 'utf8').matchAll(/^```(\w+)\n(.*?)^```$/gms)].flatMap(
      ([, blockLanguage, text]) => (blockLanguage === language ? [text!] : []),
    );

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-raft-package-'));
    installed = join(folder, 'node_modules/conclave-raft');
    const packed = run(process.execPath, join(ROOT, 'bin/build/raft-package.js')).trim();
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    run('npm', 'install', '--offline', '--no-audit', '--no-fund', `./${packed}`);
  });

  afterAll(() => rmSync(folder, { recursive: true }));

  it('is smaller than 1 MB and contains no chat, web or CLI files', () => {
    const files = readdirSync(installed, { recursive: true, encoding: 'utf8' });
    const sizes = files
      .map((name) => statSync(join(installed, name)))
      .map((stat) => (stat.isFile() ? stat.size : 0));
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(1_000_000);
    expect(files.filter((name) => /chat|web|cli\b/.test(name))).toEqual([]);
  });

  it('runs the first README example on a single-node cluster', async () => {
    const [port] = await findFreePorts(1);
    const program = readmeCodeBlocks('js')[0]!.replace(
      /^const addresses = .*$/m,
      `const addresses = { n1: '127.0.0.1:${port}' };`,
    );
    writeFileSync(join(folder, 'counter.js'), program);
    // The example adds 5 to a new counter, and prints the result.
    expect(run(process.execPath, 'counter.js')).toBe('5\n');
  });

  it('runs the key-value store example', () => {
    expect(run(process.execPath, join(installed, 'examples/key-value-store.js'))).toContain('n2 has 20 keys');

    // The README gives the command for the example with three processes.
    const demo = /^ {4}node (\S+three-processes.js)$/m.exec(
      readFileSync(join(installed, 'README.md'), 'utf8'),
    );
    expect(run(process.execPath, demo![1]!)).toContain('the counter is 100');
  });

  it("has types that compile the README's TypeScript examples", () => {
    mkdirSync(join(folder, 'node_modules/@types'));
    symlinkSync(join(ROOT, 'node_modules/@types/node'), join(folder, 'node_modules/@types/node'));
    writeFileSync(join(folder, 'tsconfig.json'), readmeCodeBlocks('json')[0]!);
    for (const [index, program] of readmeCodeBlocks('ts').entries())
      writeFileSync(join(folder, `program-${index}.ts`), program);
    expect(run(process.execPath, join(ROOT, 'node_modules/typescript/bin/tsc'), '--noEmit')).toBe('');
  });
});
