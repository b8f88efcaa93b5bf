/*
 * `npm run test:deep` runs every test file with all its cases, one shard after the other. It records each
 * shard's result in `.deep-run/`. After an interruption or a failure, the same command runs only the shards
 * that have not passed.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { createHash, randomInt } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import process from 'node:process';
import { Command } from 'commander';
import { shardsOf } from './shards.ts';
import { allTestFiles, ROOT } from './test-files.ts';

const MAX_SEED = 1_000_000;

/** A run's folder has its seed, each shard's report, and a mark for each shard that has passed. */
interface Run {
  readonly folder: string;
  readonly seed: string;
}

const reportOf = ({ folder }: Run, shard: number): string => join(folder, `shard-${shard}.json`);
const markOf = ({ folder }: Run, shard: number): string => join(folder, `shard-${shard}.passed`);

/** Identifies all that a result depends on, so that no run resumes with other sources or another Node. */
function digestOf(testFiles: readonly string[]): string {
  const hash = createHash('sha256');
  hash.update(JSON.stringify([process.version, process.env['TEST_SEED'], testFiles]));

  const listing = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const paths = execFileSync('git', listing, { encoding: 'utf8' }).split('\0').filter(existsSync);
  for (const path of paths.toSorted()) hash.update(`\0${path}\0`).update(readFileSync(path));

  return hash.digest('hex').slice(0, 12);
}

/** A resumed run keeps its seed. Otherwise, a failure could be repeated until it went away. */
function openRun(folder: string): Run {
  const seedFile = join(folder, 'seed');
  if (!existsSync(seedFile)) {
    mkdirSync(folder, { recursive: true });
    writeFileSync(seedFile, process.env['TEST_SEED'] ?? String(randomInt(2, MAX_SEED)));
  }
  return { folder, seed: readFileSync(seedFile, 'utf8') };
}

/** Runs a script, and returns whether it succeeded. */
function succeeds(script: string, args: readonly string[], variables: NodeJS.ProcessEnv = {}): boolean {
  const env = { ...process.env, ...variables };
  return spawnSync(process.execPath, [script, ...args], { env, stdio: 'inherit' }).status === 0;
}

function runShard(run: Run, shard: number, files: readonly string[]): void {
  const report = reportOf(run, shard);
  rmSync(report, { force: true });

  const variables = { TEST_DEPTH: 'deep', TEST_SEED: run.seed, TEST_REPORT: report };
  const hasPassed = succeeds('node_modules/vitest/vitest.mjs', ['run', ...files], variables);

  // Unlike Vitest, the summary also fails for a skipped test.
  if (hasPassed && succeeds('.ci/summary.js', [report])) writeFileSync(markOf(run, shard), '');
}

function main(filters: string[], options: { shard?: string; fresh?: true }, command: Command): void {
  const parts = filters.map((filter) => relative(ROOT, resolve(filter)));
  const files = allTestFiles().filter((file) => parts.length === 0 || parts.some((it) => file.includes(it)));
  if (files.length === 0) command.error(`No test file matches ${filters.join(' or ')}.`);

  // Shards are numbered from 1. A selection of files is a single shard.
  const shards = filters.length === 0 ? shardsOf(files) : [files];
  const numbers = shards.map((_, at) => at + 1);
  const chosen = numbers.filter((shard) => options.shard === undefined || options.shard === String(shard));
  if (chosen.length === 0) command.error(`Unknown shard ${options.shard} (shards: 1 to ${shards.length}).`);

  const folder = join('.deep-run', digestOf(files));
  if (options.fresh) rmSync(folder, { recursive: true, force: true });
  const run = openRun(folder);
  const hasPassed = (shard: number): boolean => existsSync(markOf(run, shard));

  for (const shard of chosen) {
    const title = `Shard ${shard} of ${shards.length}, seed ${run.seed}`;
    console.log(hasPassed(shard) ? `${title}: passed earlier. --fresh starts a new run.` : `\n${title}`);
    if (!hasPassed(shard)) runShard(run, shard, shards[shard - 1]!);
  }

  const remaining = numbers.filter((shard) => !hasPassed(shard));
  console.log(`\nShards that have yet to pass: ${remaining.join(', ') || 'none'}. Reports: ${folder}`);
  const reports = chosen.map((shard) => reportOf(run, shard));
  if (!succeeds('.ci/summary.js', reports) || !chosen.every(hasPassed)) process.exitCode = 1;
}

new Command('npm run test:deep --')
  .argument('[filters...]', 'run only the test files whose paths contain one of these')
  .option('--shard <number>', 'run only this shard')
  .option('--fresh', 'discard the recorded results, and draw a new seed')
  .action(main)
  .parse();
