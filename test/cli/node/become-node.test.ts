import { readFileSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';
import {
  NODE_FLAGS,
  NODE_VARIABLES,
  OPTIMIZE_EARLY,
  applyNodeFlags,
  optimizeEarly,
  runtimeFlags,
  type ExecProcess,
} from '../../../src/cli/node/node-flags.ts';

/** `node --inspect bin/conclave.js node n1`, typed by hand. */
const typed = {
  execPath: '/usr/bin/node',
  execArgv: ['--inspect'],
  argv: ['/usr/bin/node', '/x/conclave.js', 'node', 'n1'],
  env: { HOME: '/home/ann', MALLOC_TRIM_THRESHOLD_: '1' },
} satisfies ExecProcess;

describe('a node that is started by hand', () => {
  it('begins anew, in the same process, with the flags and variables of one that `conclave up` starts', () => {
    const execve = vi.fn<NonNullable<ExecProcess['execve']>>();
    applyNodeFlags({ ...typed, execve }, () => undefined);
    expect(execve).toHaveBeenCalledExactlyOnceWith(
      '/usr/bin/node',
      ['/usr/bin/node', ...NODE_FLAGS, '--inspect', '/x/conclave.js', 'node', 'n1'],
      { ...NODE_VARIABLES, HOME: '/home/ann', MALLOC_TRIM_THRESHOLD_: '1' },
    );
  });

  it('does so once, and not if a parent started it that waits for its messages', () => {
    const execve = vi.fn<NonNullable<ExecProcess['execve']>>();
    const tellV8 = vi.fn<(flag: string) => void>();
    applyNodeFlags({ ...typed, execve, execArgv: [...NODE_FLAGS] }, tellV8);
    applyNodeFlags({ ...typed, execve, send: () => true }, tellV8);
    expect(execve).not.toHaveBeenCalled();
    expect(tellV8).not.toHaveBeenCalled();
  });

  it('goes on with the flags that V8 still takes where Node cannot begin anew', () => {
    const told: string[] = [];
    applyNodeFlags(typed, (flag) => void told.push(flag));
    const execve = (): never => {
      throw new Error('not on this platform');
    };
    applyNodeFlags({ ...typed, execve }, (flag) => void told.push(flag));
    expect(told).toEqual([...runtimeFlags(), ...runtimeFlags()]);
  });
});

it('a node optimizes early only after its start, and not if its parent has chosen other flags', () => {
  expect(NODE_FLAGS).not.toContain(OPTIMIZE_EARLY);
  const flagsOf = (self: ExecProcess): string[] => {
    const flags: string[] = [];
    optimizeEarly(self, (flag) => void flags.push(flag));
    return flags;
  };
  expect(flagsOf(typed)).toEqual([OPTIMIZE_EARLY]);
  expect(flagsOf({ ...typed, execArgv: NODE_FLAGS, send: () => true })).toEqual([OPTIMIZE_EARLY]);
  expect(flagsOf({ ...typed, send: () => true })).toEqual([]);
});

it('the first line of the command is one that every system and package manager understands', () => {
  const program = readFileSync(new URL('../../../bin/conclave.js', import.meta.url), 'utf8');
  expect(program.split('\n', 1)).toEqual(['#!/usr/bin/env node']);
});
