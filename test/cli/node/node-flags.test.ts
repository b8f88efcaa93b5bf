/*
 * A node runs with certain Node.js flags and environment variables. `conclave up` passes them to its
 * children, which have an IPC channel (`send`). A node that was started by hand has to apply them itself.
 */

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

/** The process of a user who ran `node --inspect bin/conclave.js node n1`. */
const manualStart = {
  execPath: '/usr/bin/node',
  execArgv: ['--inspect'],
  argv: ['/usr/bin/node', '/x/conclave.js', 'node', 'n1'],
  env: { HOME: '/home/ann', MALLOC_TRIM_THRESHOLD_: '1' },
} satisfies ExecProcess;

describe('applyNodeFlags', () => {
  it('re-executes a manually started node with the flags and variables of "conclave up"', () => {
    const execve = vi.fn<NonNullable<ExecProcess['execve']>>();
    applyNodeFlags({ ...manualStart, execve }, () => undefined);
    expect(execve).toHaveBeenCalledExactlyOnceWith(
      '/usr/bin/node',
      ['/usr/bin/node', ...NODE_FLAGS, '--inspect', '/x/conclave.js', 'node', 'n1'],
      // A variable that the user has set, here the allocator's, keeps its value.
      { ...NODE_VARIABLES, HOME: '/home/ann', MALLOC_TRIM_THRESHOLD_: '1' },
    );
  });

  it('does nothing if the flags are already set or the process has an IPC parent', () => {
    const execve = vi.fn<NonNullable<ExecProcess['execve']>>();
    const setV8Flag = vi.fn<(flag: string) => void>();
    applyNodeFlags({ ...manualStart, execve, execArgv: [...NODE_FLAGS] }, setV8Flag);
    applyNodeFlags({ ...manualStart, execve, send: () => true }, setV8Flag);
    expect(execve).not.toHaveBeenCalled();
    expect(setV8Flag).not.toHaveBeenCalled();
  });

  it('falls back to setting V8 flags at run time if execve is missing or fails', () => {
    const flagsSet: string[] = [];
    applyNodeFlags(manualStart, (flag) => void flagsSet.push(flag));
    const execve = (): never => {
      throw new Error('not on this platform');
    };
    applyNodeFlags({ ...manualStart, execve }, (flag) => void flagsSet.push(flag));
    expect(flagsSet).toEqual([...runtimeFlags(), ...runtimeFlags()]);
  });
});

it('optimizeEarly sets its flag after startup, unless the parent chose other flags', () => {
  expect(NODE_FLAGS).not.toContain(OPTIMIZE_EARLY);
  const flagsOf = (self: ExecProcess): string[] => {
    const flags: string[] = [];
    optimizeEarly(self, (flag) => void flags.push(flag));
    return flags;
  };

  expect(flagsOf(manualStart)).toEqual([OPTIMIZE_EARLY]);
  // A child of `conclave up` with the usual flags, and then a child whose parent chose none of them.
  expect(flagsOf({ ...manualStart, execArgv: NODE_FLAGS, send: () => true })).toEqual([OPTIMIZE_EARLY]);
  expect(flagsOf({ ...manualStart, send: () => true })).toEqual([]);
});

it('bin/conclave.js has a portable shebang line without arguments', () => {
  const program = readFileSync(new URL('../../../bin/conclave.js', import.meta.url), 'utf8');
  expect(program.split('\n', 1)).toEqual(['#!/usr/bin/env node']);
});
