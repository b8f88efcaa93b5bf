/* The tests that StrykerJS runs against each mutant. See docs/testing.md. */

import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { filesToRun, projectOf } from '../../runner/test-files.ts';

const TIER = process.env['TEST_TIER'] ?? 'quick';
/** A broken link usually makes its test wait, so the links' tests need a short timeout. */
const SUITES = {
  raft: { files: /^test\/raft\/(core|parts|driver|storage|codec)\//, timeoutMs: 120_000 },
  links: { files: /^test\/transport\/peers\//, timeoutMs: 6_000 },
};
const SUITE = process.env['TEST_SUITE'] === 'links' ? SUITES.links : SUITES.raft;
const SLOW = /random|small-cases|crashes/;

/** A mutant's run ends at the first failure, so the core's examples come first and the generators last. */
class QuickFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      (SLOW.test(moduleId) ? 2 : 0) + (moduleId.includes('/raft/core/') ? 0 : 1);
    return files.toSorted((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  test: {
    include: filesToRun(TIER, []).filter((file) => SUITE.files.test(file) && projectOf(file) === 'shared'),
    // This one imports the built package.
    exclude: ['test/raft/core/bare-core-example.test.ts'],
    isolate: false,
    testTimeout: SUITE.timeoutMs,
    hookTimeout: SUITE.timeoutMs,
    sequence: { sequencer: QuickFilesFirst },
    globalSetup: ['test/runner/environment.ts', 'test/support/run-folder.ts'],
    setupFiles: ['test/support/setup.ts'],
  },
});
