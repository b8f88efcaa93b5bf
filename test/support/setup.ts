/*
 * Vitest runs this file before each test file.
 *
 * The tests' environment differs from production:
 * - An exception in a request fails the test, because the node's refusal could hide a bug. That includes
 *   child processes whose output is piped, and the simulator. A test that plants one claims it with
 *   `takeRequestExceptions`.
 * - A `RealCluster` omits most V8 flags of production, because they slow down a short-lived process. A test
 *   that measures memory or time passes `tuned: true`.
 * - Tests run in the locale `C.UTF-8` and in UTC, whatever the machine has. A test of other locales or time
 *   zones sets its own.
 * - Chromium and Firefox prefer reduced motion, so that no test or screenshot catches a dialog as it eases
 *   in. A test of motion passes `reducedMotion: 'no-preference'`.
 * - Only npm gets `HTTPS_PROXY`, so that nodes reach the mock services directly.
 * - Tests load without Vite's module runner, because Node runs TypeScript itself. An import therefore names
 *   its file's extension, and a test cannot spy on a module's export. The exceptions are tests with mocks,
 *   and most of `test/web`.
 */

import process from 'node:process';
import * as fc from 'fast-check';
import { afterAll, expect } from 'vitest';
import { SEED } from './seed.ts';
import { failOnRequestExceptions } from './request-exceptions.ts';
import { deleteFoldersOfFile } from './temporary-folder.ts';

fc.configureGlobal({
  seed: SEED,
  // By default, `maxLength` only lowers fast-check's own limit of about ten elements.
  defaultSizeToMaxWhenMaxSpecified: true,
});

// For helpers that scripts use too, and that therefore cannot import Vitest.
process.env['TEST_FILE'] = expect.getState().testPath;

failOnRequestExceptions();

// Hooks run in reverse order, so this one follows those of the test file.
afterAll(deleteFoldersOfFile);
