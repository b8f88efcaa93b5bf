/*
 * `npm run test:deep` runs every test file with all its cases, one shard after the other. It records each
 * shard's result in `.deep-run/`. After an interruption or a failure, the same command runs only the shards
 * that have not passed.
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import process from 'node:process';
import { Command } from 'commander';
import { RELEASE_SEED } from '../support/seed.ts';
import { NOT_RUN, resultOf, resultsFolder, saveResult, totalTime } from './deep-results.ts';
import { shardsOf } from './shards.ts';
import { allTestFiles, ROOT } from './test-files.ts';

const seed = process.env['TEST_SEED'] ?? String(RELEASE_SEED);

const reportOf = (folder: string, shard: number): string => join(folder, `shard-${shard}.json`);

/** Runs a script, and returns whether it succeeded. */
function succeeds(script: string, args: readonly string[], variables: NodeJS.ProcessEnv = {}): boolean {
  const env = { ...process.env, ...variables };
  return spawnSync(process.execPath, [script, ...args], { env, stdio: 'inherit' }).status === 0;
}

function runShard(folder: string, shard: number, files: readonly string[]): void {
  const report = reportOf(folder, shard);
  rmSync(report, { force: true });

  const startMs = performance.now();
  const variables = { TEST_DEPTH: 'deep', TEST_SEED: seed, TEST_REPORT: report };
  const hasRun = succeeds('node_modules/vitest/vitest.mjs', ['run', ...files], variables);

  // Unlike Vitest, the summary also fails for a skipped test.
  const hasPassed = hasRun && succeeds('.ci/summary.js', [report]);
  saveResult(folder, shard, { hasPassed, seconds: (performance.now() - startMs) / 1_000 });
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

  const folder = resultsFolder(ROOT, files, seed);
  mkdirSync(folder, { recursive: true });
  if (options.fresh) for (const shard of chosen) saveResult(folder, shard, NOT_RUN);
  const hasPassed = (shard: number): boolean => resultOf(folder, shard).hasPassed;

  for (const shard of chosen) {
    const title = `Shard ${shard} of ${shards.length}, seed ${seed}`;
    console.log(hasPassed(shard) ? `${title}: passed earlier. --fresh runs it again.` : `\n${title}`);
    if (!hasPassed(shard)) runShard(folder, shard, shards[shard - 1]!);
  }

  const remaining = numbers.filter((shard) => !hasPassed(shard));
  console.log(`\nShards that have yet to pass: ${remaining.join(', ') || 'none'}.`);
  console.log(`Total time: ${totalTime(folder, numbers)}. Reports: ${relative(ROOT, folder)}`);

  const reports = chosen.map((shard) => reportOf(folder, shard));
  if (!succeeds('.ci/summary.js', reports) || !chosen.every(hasPassed)) process.exitCode = 1;
}

new Command('npm run test:deep --')
  .argument('[filters...]', 'run only the test files whose paths contain one of these')
  .option('--shard <number>', 'run only this shard')
  .option('--fresh', 'discard the results of the chosen shards')
  .action(main)
  .parse();
