/*
 * A process that npm started exits when npm does. `isNpmCommandLine` recognizes such a parent by its command
 * line.
 */

import { describe, expect, it } from 'vitest';
import { isNpmCommandLine } from '../../src/cli/process-end.ts';

describe('isNpmCommandLine', () => {
  it.each([
    [['sh', '-c', "'conclave' up"]],
    [['/bin/bash', '-c', 'conclave node n1 2>&1 | tee log && echo done']],
    [['npm start', '', '']],
    [['node', '/usr/lib/node_modules/npm/bin/npx-cli.js', 'conclave']],
  ])('is true for the parent %j', (argv) => {
    expect(isNpmCommandLine(argv)).toBe(true);
  });

  it.each([
    [['sh', '-c', 'conclave node n1 > log 2>&1 & echo started']],
    [['bash']],
    [['-bash']],
    [['node', 'start-it.js']],
    [['/sbin/init']],
    [[]],
  ])('is false for the parent %j', (argv) => {
    expect(isNpmCommandLine(argv)).toBe(false);
  });
});
