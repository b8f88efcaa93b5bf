import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { shardsOf } from './shards.ts';
import { allTestFiles, filesToRun, ROOT, tierOf } from './test-files.ts';

const FILES = allTestFiles();
const QUICK_FILES = FILES.filter((file) => tierOf(file) === 'quick');
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

describe('npm test', () => {
  it('gains no file from an option or a folder', () => {
    expect(filesToRun('quick', ['run', '--bail', '1', '--outputFile=x', 'test/web'])).toEqual(QUICK_FILES);
  });

  it('runs a file of a later tier that the command line names', () => {
    const file = 'test/mutants/hunt.deep.test.ts';
    expect(QUICK_FILES).not.toContain(file);

    for (const word of [file, `./${file}`, `${file}:20`, join(ROOT, file), 'hunt.deep.test.ts'])
      expect(filesToRun('quick', [word]), word).toContain(file);
  });

  it('has no test that can be skipped', () => {
    const skipping = /\b(it|test|describe)\.(runIf|skipIf|skip|todo)\b|\{ skip\b:? /;
    expect(QUICK_FILES.filter((file) => skipping.test(read(file)))).toEqual([]);
  });
});

describe('the deep run', () => {
  const shards = shardsOf(FILES);

  it('has each test file in exactly one shard', () => {
    expect(shards.flat().toSorted()).toEqual(FILES);
  });

  it('has a nightly job for each shard', () => {
    const { jobs } = parse(read('.github/workflows/deep.yml'));
    expect(jobs.test.strategy.matrix.shard).toEqual(shards.map((_, at) => at + 1));
  });
});

describe('the workflows', () => {
  const names = readdirSync(join(ROOT, '.github/workflows'));
  const usesOf = (name: string) =>
    [...read(`.github/workflows/${name}`).matchAll(/uses: (\S+)/g)].map((it) => it[1]!);

  it.each(names)('pin each action by commit: %s', (name) => {
    expect(usesOf(name).filter((it) => !/^\.\/|@[0-9a-f]{40}$/.test(it))).toEqual([]);
  });

  it("pin Node's keyring by commit", () => {
    expect(read('.github/workflows/release.yml')).toMatch(/nodejs\/release-keys\/raw\/[0-9a-f]{40}\//);
  });

  it('make a release wait only for CI and the deep run', () => {
    const called = usesOf('release.yml').filter((it) => it.startsWith('./'));
    expect(called).toEqual(['./.github/workflows/ci.yml', './.github/workflows/deep.yml']);
  });
});

describe("CI's summary", () => {
  it.each([
    { statuses: ['passed', 'passed'], line: '2 passed, 0 failed', exitCode: 0 },
    { statuses: ['passed', 'failed'], line: '1 passed, 1 failed', exitCode: 1 },
    { statuses: ['passed', 'skipped'], line: '1 passed, 1 failed', exitCode: 1 },
    { statuses: [], line: '0 passed, 1 failed', exitCode: 1 },
  ])('ends with $line for $statuses', ({ statuses, line, exitCode }) => {
    const report = join(temporaryFolder(), 'report.json');
    const testResults = statuses.map((status) => ({
      name: 'a.test.ts',
      assertionResults: [{ status, fullName: 'a test', failureMessages: [] }],
    }));
    writeFileSync(report, JSON.stringify({ testResults }));

    const { status, stdout } = spawnSync(process.execPath, [join(ROOT, '.ci/summary.js'), report]);
    expect([status, String(stdout).trim().split('\n').at(-1)]).toEqual([exitCode, line]);
  });
});
