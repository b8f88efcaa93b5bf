/*
 * The programs that hosted processes start. Calls of systemd's programs and of `ssh` go to the stand-ins of
 * the caller's machine. No other program is installed there. A node thus locks its folder without `flock`.
 */

import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import { currentProcess, runAs } from './hosted-process.ts';

/** The part of `spawnSync`'s result that the product reads. */
export interface ProgramResult {
  readonly status: number;
  readonly stdout: string;
}

/** The stand-ins of one machine. */
export interface Programs {
  /** Runs a program for which its caller blocks. Returns null if it has no stand-in. */
  runNow(program: string, args: readonly string[], input: string): ProgramResult | null;
  /** Runs a `systemctl` that waits for a node, and resolves with its exit code. */
  systemctl(args: readonly string[]): Promise<number>;
}

/** The stand-ins by the name of their machine. */
export const programsByHost = new Map<string, Programs>();

/** What `spawnSync` returns for a program that does not exist. */
const NOT_INSTALLED = { status: null, stdout: null, stderr: null };

export function installPrograms(): void {
  const { spawnSync } = childProcess;

  Object.assign(childProcess, {
    spawnSync(program: string, args: readonly string[], options: { readonly input?: string } = {}) {
      const caller = currentProcess();
      if (caller === undefined) return spawnSync(program, args, options);

      caller.step('program');
      const programs = programsByHost.get(caller.host)!;
      const result = runAs(undefined, () => programs.runNow(program, args, options.input ?? ''));
      return result ?? NOT_INSTALLED;
    },

    spawn(program: string, args: readonly string[]) {
      const caller = currentProcess();
      if (caller === undefined || program !== 'systemctl') throw new Error(`${program} has no stand-in`);

      // systemd finishes its job even if the caller is killed.
      caller.step('program');
      const child = new EventEmitter();
      const job = runAs(undefined, () => programsByHost.get(caller.host)!.systemctl(args));
      void job.then((code) => child.emit('close', code));
      return child;
    },
  });
}
