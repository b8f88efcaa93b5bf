/*
 * Tests how bin/conclave.js chooses between the build in dist/ and the sources, in a clone of the repository.
 */

import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, it } from 'vitest';
import { staleHint } from '../reference/stale-hint.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const SOURCE = 'src/raft/core/raft.ts';

/**
 * A copy of this clone after `npm ci`. Its TypeScript loader is deleted, so a command succeeds only if the
 * launcher uses the build.
 */
const clone = temporaryFolder();

const run = (...args: string[]): { readonly status: number | null; readonly output: string } => {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: clone, encoding: 'utf8' });
  return { status, output: stdout + stderr };
};

const inClone = (file: string): string => join(clone, file);
const sharedChunks = (): readonly string[] => readdirSync(inClone('dist/shared'));
const usesBuild = (): boolean => run('bin/conclave.js', '--version').status === 0;

beforeAll(() => {
  for (const name of readdirSync(ROOT))
    if (/^(bin|src|dist|cluster|package|tsconfig)/.test(name))
      cpSync(join(ROOT, name), inClone(name), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), inClone('node_modules'));
  rmSync(inClone('bin/typescript.js'));
});

it('the built CLI prints the same schema as cluster.schema.json', () => {
  const schema: unknown = JSON.parse(run('bin/conclave.js', 'schema').output);
  const committed: unknown = JSON.parse(readFileSync(join(ROOT, 'cluster.schema.json'), 'utf8'));
  expect(schema, staleHint('cluster.schema.json')).toEqual(committed);
});

it('the launcher ignores the build after a source file was changed or deleted', () => {
  const source = readFileSync(inClone(SOURCE));
  appendFileSync(inClone(SOURCE), '\n');
  expect(usesBuild()).toBe(false);
  rmSync(inClone(SOURCE));
  expect(usesBuild()).toBe(false);
  writeFileSync(inClone(SOURCE), source);
  expect(usesBuild()).toBe(true);
});

it('the launcher ignores the build if its manifest or one of its files is truncated', () => {
  const manifest = readFileSync(inClone('dist/current.json'));
  writeFileSync(inClone('dist/current.json'), '{"sources":');
  expect(usesBuild()).toBe(false);
  writeFileSync(inClone('dist/current.json'), manifest);

  // Take the file name from the manifest, because dist/ may also hold files of earlier builds.
  const { files } = JSON.parse(String(manifest)) as { files: readonly string[] };
  const chunkFile = inClone(files.find((name) => name.includes('/start-node')) ?? '');
  const chunkBytes = readFileSync(chunkFile);
  truncateSync(chunkFile, 100);
  expect(usesBuild()).toBe(false);
  writeFileSync(chunkFile, chunkBytes);
  expect(usesBuild()).toBe(true);
});

it('a rebuild keeps old chunks for an hour for running processes, except with --to-pack', () => {
  const before = sharedChunks();
  appendFileSync(inClone('src/cli/local/up.ts'), 'export const changed = true;\n');
  expect(run('bin/build.js')).toEqual({ status: 0, output: '' });
  expect(usesBuild()).toBe(true);
  expect(sharedChunks()).toEqual(expect.arrayContaining([...before]));
  const countAfterRebuild = sharedChunks().length;

  // Backdates the chunk that the rebuild has replaced, so that the next build deletes it.
  utimesSync(inClone(`dist/shared/${before.find((name) => name.startsWith('up-'))}`), 0, 0);
  expect(run('bin/build.js').status).toBe(0);
  expect(sharedChunks()).toHaveLength(countAfterRebuild - 1);

  // A build for the package also deletes a chunk that is new.
  writeFileSync(inClone('dist/shared/left-over.js'), '');
  expect(run('bin/build.js', '--to-pack').status).toBe(0);
  expect(sharedChunks()).not.toContain('left-over.js');
});

it('without dependencies, postprepare succeeds, and the build and the CLI suggest npm ci', () => {
  rmSync(inClone('node_modules'));
  rmSync(inClone('dist'), { recursive: true });
  const { scripts } = JSON.parse(readFileSync(inClone('package.json'), 'utf8')) as {
    scripts: { postprepare: string };
  };
  expect(spawnSync(scripts.postprepare, { cwd: clone, shell: true }).status).toBe(0);
  const unbuilt = run('bin/build.js');
  expect(unbuilt).toEqual({ status: 1, output: expect.stringMatching(/^conclave: .*npm ci\n$/) as string });

  // The loader is restored, so that only the missing dependencies can stop the CLI.
  cpSync(join(ROOT, 'bin/typescript.js'), inClone('bin/typescript.js'));
  const started = run('bin/conclave.js', 'status');
  expect(started).toEqual({ status: 2, output: expect.stringMatching(/^conclave: .*npm ci\n$/) as string });
});
