/* Vitest runs this file before each test file. */

import process from 'node:process';
import fc from 'fast-check';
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
