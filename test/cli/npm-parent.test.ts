import { describe, expect, it } from 'vitest';
import { isNpmCommandLine } from '../../src/cli/process-end.ts';

describe('a process that ends with the npm that started it', () => {
  it.each([
    [['sh', '-c', "'conclave' up"]],
    [['/bin/bash', '-c', 'conclave node n1 2>&1 | tee log && echo done']],
    [['npm start', '', '']],
    [['node', '/usr/lib/node_modules/npm/bin/npx-cli.js', 'conclave']],
  ])('was started by %j', (words) => {
    expect(isNpmCommandLine(words)).toBe(true);
  });

  it.each([
    [['sh', '-c', 'conclave node n1 > log 2>&1 & echo started']],
    [['bash']],
    [['-bash']],
    [['node', 'start-it.js']],
    [['/sbin/init']],
    [[]],
  ])('was not started by %j, which may end as it likes', (words) => {
    expect(isNpmCommandLine(words)).toBe(false);
  });
});
