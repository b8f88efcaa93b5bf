import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import {
  allTestFiles,
  filesToRun,
  projectOf,
  repeatsAtFullDepth,
  repeatsWithHistoryFile,
  type Project,
} from './test/runner/test-files.ts';
import { SEED } from './test/support/seed.ts';
import { IS_DEEP } from './test/support/test-depth.ts';

/** A file's name decides its tier: `*.test.ts`, `*.ci.test.ts` or `*.deep.test.ts`. See docs/testing.md. */
const tier = process.env['TEST_TIER'] ?? 'quick';
const files = filesToRun(tier, process.argv);
const project = (name: Project) => ({ name, include: files.filter((file) => projectOf(file) === name) });

/** Node runs TypeScript itself, and faster than Vite's module runner. JSX needs Vite. */
const runByNode = { experimental: { viteModuleRunner: false, nodeLoader: false } };
/** Real clusters have real timeouts, so they do not share the cores with simulations. */
const afterTheOthers = { sequence: { groupOrder: 1 } };

/** The file for a JSON report, which CI and the deep run read. */
const report = process.env['TEST_REPORT'] ?? '';

export default defineConfig({
  test: {
    // Waits for processes have their own timeouts, which grow on a busy machine (test/support/until.ts).
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    expect: { poll: { timeout: 120_000 } },
    // The files of a worker share its modules and its memory. Many tests wait, hence the extra worker.
    isolate: false,
    maxWorkers: availableParallelism() + 1,
    execArgv: [
      '--max-old-space-size=6144',
      '--max-semi-space-size=64',
      '--disable-warning=ExperimentalWarning',
    ],
    globalSetup: ['test/runner/environment.ts', 'test/runner/build-bundle.ts', 'test/support/run-folder.ts'],
    setupFiles: ['test/support/setup.ts'],
    reporters: ['minimal', './test/runner/reporter.ts', ...(report ? ['json'] : [])],
    outputFile: { json: report },
    projects: [
      { ...project('shared'), ...runByNode },
      { ...project('isolated'), isolate: true },
      { ...project('processes'), ...runByNode, ...afterTheOthers },
      { ...project('web'), ...afterTheOthers },
      {
        name: 'full-depth',
        include: tier === 'ci' ? allTestFiles().filter(repeatsAtFullDepth) : [],
        env: { TEST_DEPTH: 'deep', TEST_SEED: `${SEED}` },
        ...runByNode,
      },
      {
        name: 'history-file',
        include: IS_DEEP ? files.filter(repeatsWithHistoryFile) : [],
        setupFiles: ['test/support/every-chat-in-a-file.ts'],
        env: { TEST_DEPTH: 'default' },
      },
    ].map((test) => ({ extends: true as const, test })),
    coverage: { provider: 'v8', reporter: ['text-summary', 'html'], include: ['src/**/*.ts'] },
  },
});
