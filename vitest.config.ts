import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { SLOW_FILES } from './test/support/slow-files.ts';
import { IS_DEEP } from './test/support/test-depth.ts';

// Node parses these certificates at every start, and the tests start hundreds of processes. Only the test
// that downloads Node.js needs them.
process.env['REGISTRY_CA_CERTS'] ??= process.env['NODE_EXTRA_CA_CERTS'] ?? '';
delete process.env['NODE_EXTRA_CA_CERTS'];

// Nodes must reach the tests' own services directly, also on a machine with a proxy. Only npm keeps it.
const machineProxy = process.env['https_proxy'] || process.env['HTTPS_PROXY'];
if (machineProxy) process.env['npm_config_https_proxy'] ??= machineProxy;
delete process.env['https_proxy'];
delete process.env['HTTPS_PROXY'];

/** An option that only says how the results are reported. */
const REPORT_OPTION = /^--(reporter|outputFile\.json)=/;
/** Whether the command line has a filter or another option, as in `npm test -- test/web`. */
const hasArguments = process.argv.slice(2).some((word) => word !== 'run' && !REPORT_OPTION.test(word));
const leftOut = IS_DEEP || hasArguments ? [] : SLOW_FILES;

/**
 * Marks a test file that needs a process of its own. A mock must be set before its module loads, and V8's
 * hidden classes depend on everything that a process has run.
 */
const NEEDS_OWN_PROCESS = /vi\.(mock|doMock)\(|--allow-natives-syntax/;
const isolatedFiles = readdirSync(join(import.meta.dirname, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => `test/${name.replaceAll('\\', '/')}`)
  .filter((path) => NEEDS_OWN_PROCESS.test(readFileSync(join(import.meta.dirname, path), 'utf8')));

/**
 * These import JSX or load a module a second time, which only Vite's module runner can do. The two
 * simulations of the page do neither.
 */
const WEB_FILES = 'test/web/**/!(reload|log-entries).test.ts';

/**
 * Vite's module runner turns every use of an import into a property access, which slows simulations and
 * properties down. From version 22.18, Node strips the types and runs the sources itself.
 */
const RUN_BY_NODE = {
  viteModuleRunner: !('typescript' in process.features && process.features.typescript),
  // Only mocks need vitest's hooks in Node's loader.
  nodeLoader: false,
};

/**
 * Files that run long or wait for processes start first, so that no worker is left alone with one at the end.
 */
const LONG = /\/test\/(web|end-to-end|package|simulation|mutants|cli|releases|raft\/(runtime|library))\//;
/** These run many tests in a row with a browser and a cluster. */
const LONGEST = /\/test\/web\/(chat-page|every-browser|cluster\/cluster-page)\./;

/** Runs the chat's tests again, with nearly every message stored in a history file. */
const HISTORY_FILE_PROJECT = {
  extends: true as const,
  test: {
    name: 'history-file',
    // All files use the same mock, so they can share a worker's modules.
    isolate: false,
    include: ['test/chat/**/*.test.ts', 'test/transport/pipe/**/*.test.ts'],
    exclude: [
      // These choose their own storage, or build their chats in a child process, where no mock applies.
      'test/chat/fairness/**',
      'test/chat/caches/real-heap.ci.test.ts',
      'test/chat/caches/cache-bounds.ci.test.ts',
      // This has no chat, and needs a process of its own.
      'test/chat/state/records.test.ts',
    ],
    setupFiles: 'test/support/every-chat-in-a-file.ts',
    // Randomized tests use their small number of runs.
    env: { TEST_DEPTH: 'shallow' },
  },
};

class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const rank = ({ moduleId, project }: TestSpecification): number => {
      // A worker exits when the next file belongs to another project, and its successor loads and compiles
      // all modules again. So each project runs in one piece.
      if (project.name === 'web') return LONGEST.test(moduleId) ? 1 : 2;
      if (project.name === 'shared') return LONG.test(moduleId) ? 3 : 4;
      return 0;
    };
    return sorted.toSorted((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  test: {
    // Waits for processes have their own timeouts, which grow on a busy machine (test/support/until.ts).
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
    // A busy machine can miss the default of one second.
    expect: { poll: { timeout: 120_000 } },
    // Many tests mostly wait for other processes. More workers would each load all modules again.
    maxWorkers: availableParallelism() + 1,
    // A worker's test files share its memory, and some of it is never freed. Simulations and properties
    // allocate many short-lived objects, so a larger young generation saves collections.
    execArgv: ['--max-old-space-size=6144', '--max-semi-space-size=64'],
    sequence: { sequencer: LongFilesFirst },
    globalSetup: ['test/support/build-bundle.ts', 'test/support/run-folder.ts'],
    setupFiles: 'test/support/processor-time.ts',
    reporters: ['default', './test/support/file-times.ts'],
    projects: [
      {
        extends: true,
        test: {
          name: 'shared',
          isolate: false,
          experimental: RUN_BY_NODE,
          include: ['test/**/*.test.ts'],
          exclude: [...isolatedFiles, ...leftOut, WEB_FILES],
        },
      },
      {
        extends: true,
        test: { name: 'web', isolate: false, include: [WEB_FILES], exclude: [...isolatedFiles, ...leftOut] },
      },
      { extends: true, test: { name: 'isolated', include: isolatedFiles } },
      ...(IS_DEEP ? [HISTORY_FILE_PROJECT] : []),
    ],
    coverage: {
      provider: 'v8',
      reporter: ['text-summary', 'html'],
      include: ['src/**/*.ts'],
      reportsDirectory: 'coverage',
    },
  },
});
