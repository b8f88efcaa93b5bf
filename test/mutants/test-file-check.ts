/* Checks planted bugs that a test file must catch instead of the simulator (`Mutant.heldBy`). */

import { execFile } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { PROJECT, type Copies, type Copy } from './project-copies.ts';
import type { Mutant } from './mutant.ts';

const VITEST = join(PROJECT, 'node_modules/vitest/vitest.mjs');
/** How many characters of the output are quoted in the error if there is no report. */
const QUOTED_LENGTH = 400;
/** Wall time, far longer than a test file takes on a busy machine. */
const LIMIT_MS = 1_200_000;
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024;

/** A test file "holds" a bug if it fails with the bug and passes without it. */
export type TestFileResult =
  /** `what` is the first failing test and its error. */
  { readonly kind: 'held'; readonly what: string } | { readonly kind: 'passes-all-the-same' };

/**
 * Runs the test file with the bug and, if it fails, without. Throws if the file cannot be run or also fails
 * without the bug.
 */
export async function checkWithTestFile(
  mutant: Mutant,
  file: string,
  copies: Copies,
): Promise<TestFileResult> {
  const withBug = await failures(copies.take(mutant), file);
  if (withBug.length === 0) return { kind: 'passes-all-the-same' };
  const without = await failuresWithoutBug(copies, file);
  if (without.length > 0)
    throw new Error(`${file} fails on the source as it is, so it holds no bug: ${without.join('; ')}`);
  return { kind: 'held', what: withBug.join('; ') };
}

/** By pool and test file. One file can hold a dozen bugs, and takes minutes to pass. */
const controlRuns = new WeakMap<Copies, Map<string, Promise<readonly string[]>>>();

function failuresWithoutBug(copies: Copies, file: string): Promise<readonly string[]> {
  const runs = controlRuns.get(copies) ?? new Map<string, Promise<readonly string[]>>();
  controlRuns.set(copies, runs);
  const run = runs.get(file) ?? failures(copies.take(null), file);
  runs.set(file, run);
  return run;
}

/** The fields of vitest's JSON report that are used here. */
interface Report {
  readonly testResults: readonly {
    readonly message: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

/** Runs one test file in a copy, then releases the copy. A timeout counts as a failure. */
async function failures(copy: Copy, file: string): Promise<readonly string[]> {
  const report = join(copy.folder, 'report.json');
  try {
    const { output, isOutOfTime } = await runVitest(copy.folder, file, report);
    return isOutOfTime ? [`it did not end within ${LIMIT_MS} ms`] : failuresIn(report, file, output);
  } finally {
    // The folder is used again, and a run that writes no report must not get this one's.
    rmSync(report, { force: true });
    copy.release();
  }
}

function runVitest(
  folder: string,
  file: string,
  report: string,
): Promise<{ readonly output: string; readonly isOutOfTime: boolean }> {
  const args = [VITEST, 'run', file, '--bail=1', '--root', folder];
  const options = {
    cwd: folder,
    // Includes all random runs, because one of them may be what catches the bug.
    env: { ...process.env, TEST_DEPTH: 'deep', TEST_SHRINKING: 'off', TEST_REPORT: report },
    timeout: LIMIT_MS,
    maxBuffer: MAX_OUTPUT_BYTES,
    killSignal: 'SIGKILL',
  } as const;
  return new Promise((resolve) => {
    // The exit code adds nothing to the report.
    execFile(process.execPath, args, options, (error, stdout, stderr) => {
      resolve({ output: stderr || stdout, isOutOfTime: error?.killed === true });
    });
  });
}

function failuresIn(report: string, file: string, output: string): readonly string[] {
  let results: Report['testResults'];
  try {
    results = (JSON.parse(readFileSync(report, 'utf8')) as Report).testResults;
  } catch (cause) {
    throw new Error(`${file} could not be run: ${output.slice(0, QUOTED_LENGTH)}`, { cause });
  }
  const tests = results.flatMap(({ assertionResults }) => assertionResults);
  if (tests.length === 0)
    throw new Error(`${file} has no tests that could be run: ${results[0]?.message ?? 'no such file'}`);
  return tests
    .filter(({ status }) => status === 'failed')
    .map(({ fullName, failureMessages: [message = ''] }) => `"${fullName}": ${message.split('\n')[0] ?? ''}`);
}
