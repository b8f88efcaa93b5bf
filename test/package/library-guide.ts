/* Extracts and compiles the examples of the Raft library's guide. */

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, vi } from 'vitest';
import { ReservedPorts } from '../support/reserved-ports.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
export const GUIDE = readFileSync(join(ROOT, 'docs/reference/raft-library.md'), 'utf8');

/** Sets the variable from which the examples take their secret, for this file and its child processes. */
export function useExampleSecret(): void {
  beforeAll(() => void vi.stubEnv('RAFT_SECRET', 'a secret for the examples of the guide'));
  afterAll(() => void vi.unstubAllEnvs());
}

const codeBlocks = (page: string, language: string): readonly string[] =>
  [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)].flatMap(([, name, text]) =>
    name === language ? [text!] : [],
  );

/**
 * Compiles a page's examples with its tsconfig, in a project that has the package. Returns the errors.
 * - `quick-start.mjs` is the quick start for one local node, and `quick-start.js` its compiled form.
 * - `examples.js` exports all that the other examples export.
 */
export async function compileExamples(page: string, folder: string): Promise<string> {
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
  const types = join(folder, 'node_modules/@types');
  if (!existsSync(types)) symlinkSync(join(ROOT, 'node_modules/@types'), types);
  write('tsconfig.json', codeBlocks(page, 'json')[0]!);

  const [port] = await new ReservedPorts().take(1);
  const quickStart = codeBlocks(page, 'js')[0]!.replace(/\{ n1: .*\}/, `{ n1: '127.0.0.1:${port}' }`);
  write('quick-start.mjs', quickStart);
  write('quick-start.ts', quickStart);

  const examples = codeBlocks(page, 'ts');
  for (const [index, text] of examples.entries()) write(`example-${index}.ts`, text);
  write('examples.ts', examples.map((_, index) => `export * from './example-${index}.js';`).join('\n'));

  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
  const { stdout, stderr } = spawnSync(process.execPath, [tsc], { cwd: folder, encoding: 'utf8' });
  return stdout + stderr;
}
