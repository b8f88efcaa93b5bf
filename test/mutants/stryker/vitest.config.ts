/*
 * The tests that StrykerJS runs against each mutant. docs/testing.md has the command. Stryker works on a copy
 * of the project, and gates nothing.
 *
 * It uses the quick tests of Raft's core, driver, storage and codec, or their CI tests with `TEST_TIER=ci`.
 * `TEST_SUITE=links` selects the links' tests instead, for `--mutate 'src/transport/peers/*.ts'`. Without
 * `--mutate`, it takes the first three rows below, and up to 100 minutes on two cores.
 *
 *   files                                                            mutants  caught  score
 *   all of src/raft/core                                               2,790   2,490    89%
 *   persist-batcher.ts, disk-backed-sends.ts                             215     168    78%
 *   log-writer.ts, recover-log.ts                                        554     502    91%
 *   src/transport/peers, except index.ts                               1,369     989    72%
 *   sessions.ts                                                          300     213    71%
 *   the driver's snapshot*.ts                                          1,088     695    64%
 *   membership-{policy,notifier}.ts, peers.ts, retired-folders.ts        911     627    69%
 *
 * An endless loop or wait counts as caught. The scores exclude changes to strings, and to code that runs only
 * when a module loads. The first three rows count the quick tests, and each module's examples and CI tests.
 * They omit the simulator and the CI tier of the small cases. The other rows are lower bounds. They count
 * only each module's own tests, without those that target its survivors.
 *
 * The survivors are of these kinds:
 * - Assertions and redundant checks, which no input to a correct core triggers. All of `invariants.ts` is of
 *   this kind.
 * - Equivalent changes, such as `>=` for `>` before the larger of two values is stored.
 * - Tuning: when entries are deferred, probed or sent again, how timers back off, and how failed reads are
 *   counted.
 * - The details of error messages and meters.
 * - Code whose tests the score omits, such as the driver's handling of other clusters and of unreadable
 *   entries.
 *
 * Read a new survivor, and give it a test if it can break safety or progress. Don't add tests for the score.
 */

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
