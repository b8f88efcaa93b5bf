import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { IS_DEEP } from '../support/random-runs.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const SOURCE = 'src/raft/core/raft.ts';

/** A clone after `npm ci`, as the tests find this one, but without what runs the sources: only the built program can answer. */
let clone: string;

const run = (...args: string[]): { readonly status: number | null; readonly said: string } => {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: clone, encoding: 'utf8' });
  return { status, said: stdout + stderr };
};

const inClone = (file: string): string => join(clone, file);
const shared = (): readonly string[] => readdirSync(inClone('dist/shared'));
const runsBuilt = (): boolean => run('bin/conclave.js', '--version').status === 0;

beforeAll(() => {
  clone = mkdtempSync(join(tmpdir(), 'conclave-clone-'));
  for (const name of readdirSync(ROOT))
    if (/^(bin|src|dist|cluster|package|tsconfig)/.test(name))
      cpSync(join(ROOT, name), inClone(name), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), inClone('node_modules'));
  rmSync(inClone('bin/typescript.js'));
});

afterAll(() => rmSync(clone, { recursive: true }));

it('the built program is the program', () => {
  const schema: unknown = JSON.parse(run('bin/conclave.js', 'schema').said);
  expect(schema).toEqual(JSON.parse(readFileSync(join(ROOT, 'cluster.schema.json'), 'utf8')));
});

it('it is taken only as long as it is of these very sources', () => {
  const source = readFileSync(inClone(SOURCE));
  appendFileSync(inClone(SOURCE), '\n');
  expect(runsBuilt()).toBe(false);
  rmSync(inClone(SOURCE));
  expect(runsBuilt()).toBe(false);
  writeFileSync(inClone(SOURCE), source);
  expect(runsBuilt()).toBe(true);
});

it('it is taken only as long as it is whole', () => {
  const current = readFileSync(inClone('dist/current.json'));
  writeFileSync(inClone('dist/current.json'), '{"sources":');
  expect(runsBuilt()).toBe(false);
  writeFileSync(inClone('dist/current.json'), current);
  // Parts of earlier builds may lie beside it.
  const { files } = JSON.parse(String(current)) as { files: readonly string[] };
  const part = inClone(files.find((name) => name.includes('/start-node')) ?? '');
  const whole = readFileSync(part);
  truncateSync(part, 100);
  expect(runsBuilt()).toBe(false);
  writeFileSync(part, whole);
  expect(runsBuilt()).toBe(true);
});

it.runIf(IS_DEEP)(
  'the next one leaves what processes may still load, for an hour; a package holds nothing of it',
  () => {
    const before = shared();
    appendFileSync(inClone('src/cli/local/up.ts'), 'export const changed = true;\n');
    expect(run('bin/build.js')).toEqual({ status: 0, said: '' });
    expect(runsBuilt()).toBe(true);
    expect(shared()).toEqual(expect.arrayContaining([...before]));
    const both = shared().length;
    utimesSync(inClone(`dist/shared/${before.find((name) => name.startsWith('up-'))}`), 0, 0);
    expect(run('bin/build.js').status).toBe(0);
    expect(shared()).toHaveLength(both - 1);
    writeFileSync(inClone('dist/shared/left-over.js'), '');
    expect(run('bin/build.js', '--to-pack').status).toBe(0);
    expect(shared()).not.toContain('left-over.js');
  },
);

it('without its dependencies it says what to run, and an installation does not fail', () => {
  rmSync(inClone('node_modules'));
  rmSync(inClone('dist'), { recursive: true });
  const { scripts } = JSON.parse(readFileSync(inClone('package.json'), 'utf8')) as {
    scripts: { postprepare: string };
  };
  expect(spawnSync(scripts.postprepare, { cwd: clone, shell: true }).status).toBe(0);
  const unbuilt = run('bin/build.js');
  expect(unbuilt).toEqual({ status: 1, said: expect.stringMatching(/^conclave: .*npm ci\n$/) as string });
  cpSync(join(ROOT, 'bin/typescript.js'), inClone('bin/typescript.js'));
  const started = run('bin/conclave.js', 'status');
  expect(started).toEqual({ status: 2, said: expect.stringMatching(/^conclave: .*npm ci\n$/) as string });
});
