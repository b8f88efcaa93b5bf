/* Runs `conclave …` to completion, and checks its exit code. `Command` also takes input and variables. */

import { expect } from 'vitest';
import { BIN, Command, type CommandResult } from './command.ts';

/** Where a command runs. A `RealCluster` is such a place, and its folder has the configuration. */
interface Place {
  readonly folder: string;
  /** The program to run in a child process. The default is this release. */
  readonly nextProgram?: string | undefined;
}

/** The same place, where even a short command gets a process of its own. That tests the built program. */
export const spawned = ({ folder, nextProgram = BIN }: Place): Place => ({ folder, nextProgram });

/** Runs a command that must succeed, and returns its standard output. */
export async function conclave(place: Place, ...args: readonly string[]): Promise<string> {
  return (await conclave.exits(0, place, ...args)).stdout;
}

/** Like `conclave`, but the command must also print no warning. */
conclave.quietly = async (place: Place, ...args: readonly string[]): Promise<string> => {
  const { stdout, stderr } = await conclave.exits(0, place, ...args);
  expect(stderr, `conclave ${args.join(' ')}`).toBe('');
  return stdout;
};

/** Runs a command that must end with this exit code. */
conclave.exits = async (code: number, place: Place, ...args: readonly string[]): Promise<CommandResult> => {
  const result = await conclave.attempt(place, ...args);
  expect(result.code, `conclave ${args.join(' ')}\n${result.stdout}${result.stderr}`).toBe(code);
  return result;
};

/** Returns the output of `status` or `doctor`, which exit with 1 even for a finding about this machine. */
conclave.report = async (place: Place, ...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await conclave.attempt(place, ...args);
  expect([0, 1], stderr).toContain(code);
  return stdout;
};

/** Leaves the exit code to the caller, which polls for it or asserts it. */
conclave.attempt = ({ folder, nextProgram }: Place, ...args: readonly string[]): Promise<CommandResult> =>
  nextProgram === undefined
    ? Command.run(args, folder)
    : Command.runProgram(args, folder, '', {}, nextProgram);
