import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';

/** A mock replaces a module before it is loaded, so its file cannot share the modules that other files have loaded. */
const mocking = readdirSync(join(import.meta.dirname, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => `test/${name.replaceAll('\\', '/')}`)
  .filter((path) => /vi\.(mock|doMock)\(/.test(readFileSync(join(import.meta.dirname, path), 'utf8')));

/** Files that run for long or wait for processes begin first, so that no worker is left alone with one at the end. */
const LONG = /\/test\/(end-to-end|package|simulation|mutants|cli|releases|raft\/runtime)\//;
/** With a browser and a cluster for many tests in a row. */
const LONGEST = /\/test\/web\/(chat-page|every-browser|cluster\/cluster-page)\./;

/** The tests of the chat once more, with nearly every message in a history file. */
const IN_A_FILE = {
  extends: true as const,
  test: {
    name: 'history-file',
    include: ['test/chat/**/*.test.ts', 'test/transport/pipe/**/*.test.ts'],
    setupFiles: 'test/support/every-chat-in-a-file.ts',
    // Random tests make their short number of runs.
    env: { TEST_DEPTH: 'shallow' },
  },
};

class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const rank = ({ moduleId }: TestSpecification): number =>
      LONGEST.test(moduleId) ? 0 : LONG.test(moduleId) ? 1 : 2;
    return sorted.toSorted((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  test: {
    // Whatever waits for a process gives up by itself, later on a busy machine (test/support/until.ts).
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    // Many tests wait for other processes most of their time. Each further worker loads all modules once more.
    maxWorkers: availableParallelism() + 1,
    // The files of a worker share its memory, and some of it is never given back.
    execArgv: ['--max-old-space-size=6144'],
    sequence: { sequencer: LongFilesFirst },
    globalSetup: 'test/support/build-bundle.ts',
    setupFiles: 'test/support/processor-time.ts',
    reporters: ['default', './test/support/file-times.ts'],
    projects: [
      {
        extends: true,
        test: { name: 'shared', isolate: false, include: ['test/**/*.test.ts'], exclude: mocking },
      },
      { extends: true, test: { name: 'mocking', include: mocking } },
      ...(process.env['TEST_DEPTH'] === 'deep' ? [IN_A_FILE] : []),
    ],
    coverage: {
      provider: 'v8',
      reporter: ['text-summary', 'html'],
      include: ['src/**/*.ts'],
      reportsDirectory: 'coverage',
    },
  },
});
