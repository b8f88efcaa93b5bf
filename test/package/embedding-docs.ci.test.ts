import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const page = readFileSync(join(ROOT, 'docs/reference/raft-library.md'), 'utf8');
const codeBlocks = (language: string): readonly string[] =>
  [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)].flatMap(([, blockLanguage, text]) =>
    blockLanguage === language ? [text!] : [],
  );

/**
 * A project folder as docs/reference/raft-library.md describes it, with this clone linked in as the installed
 * package.
 */
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-embedding-'));
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/conclave'));
  symlinkSync(join(ROOT, 'node_modules/@types'), join(folder, 'node_modules/@types'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
});

afterAll(() => rmSync(folder, { recursive: true }));

it('the TypeScript examples in docs/reference/raft-library.md compile with the documented tsconfig', () => {
  const [tsconfig] = codeBlocks('json');
  writeFileSync(join(folder, 'tsconfig.json'), tsconfig!);
  const programs = codeBlocks('ts');
  expect(programs.length).toBeGreaterThanOrEqual(3);
  for (const [index, program] of programs.entries())
    writeFileSync(join(folder, `program-${index}.ts`), program);
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
  const compile = (): string => {
    try {
      return execFileSync(process.execPath, [tsc, '--noEmit'], { cwd: folder, encoding: 'utf8' });
    } catch (error) {
      return String((error as { stdout: unknown }).stdout);
    }
  };
  expect(compile()).toBe('');
});
