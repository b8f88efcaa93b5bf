/* Stores the results of the deep run's shards, so that a later command can resume the run. */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

/** Markdown and the manual's pictures. Editing them keeps the results. */
const DOCUMENTATION = /\.md$|^docs\/.*\.(png|jpg|gif|svg)$/;

/** The latest run of one shard. */
export interface ShardResult {
  readonly hasPassed: boolean;
  readonly seconds: number;
}

export const NOT_RUN: ShardResult = { hasPassed: false, seconds: 0 };

/**
 * The folder for the results of these test files in the checkout at `root`. Its name is a digest of all that
 * they depend on, so that no run resumes with other sources, another seed or another Node.
 */
export function resultsFolder(root: string, testFiles: readonly string[], seed: string): string {
  const listing = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const paths = execFileSync('git', listing, { cwd: root, encoding: 'utf8' })
    .split('\0')
    .filter((path) => path !== '' && !DOCUMENTATION.test(path) && existsSync(join(root, path)));

  const hash = createHash('sha256').update(JSON.stringify([process.version, seed, testFiles]));
  for (const path of paths.toSorted()) hash.update(`\0${path}\0`).update(readFileSync(join(root, path)));

  return join(root, '.deep-run', hash.digest('hex').slice(0, 12));
}

const resultFile = (folder: string, shard: number): string => join(folder, `shard-${shard}.result`);

export function saveResult(folder: string, shard: number, result: ShardResult): void {
  writeFileSync(resultFile(folder, shard), JSON.stringify(result));
}

export function resultOf(folder: string, shard: number): ShardResult {
  const file = resultFile(folder, shard);
  if (!existsSync(file)) return NOT_RUN;
  return JSON.parse(readFileSync(file, 'utf8')) as ShardResult;
}

/** The time of the latest run of each shard, including those of earlier commands. */
export function totalTime(folder: string, shards: readonly number[]): string {
  const seconds = Math.round(shards.reduce((sum, shard) => sum + resultOf(folder, shard).seconds, 0));
  return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}
