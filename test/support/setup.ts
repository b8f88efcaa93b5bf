/* Vitest runs this file before each test file. */

import fc from 'fast-check';
import { SEED } from './seed.ts';
import { failOnRequestExceptions } from './request-exceptions.ts';

fc.configureGlobal({
  seed: SEED,
  // By default, `maxLength` only lowers fast-check's own limit of about ten elements.
  defaultSizeToMaxWhenMaxSpecified: true,
});

failOnRequestExceptions();
