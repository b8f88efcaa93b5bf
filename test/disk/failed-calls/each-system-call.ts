/* The property that `failed-calls.ci.test.ts` checks for each operation on real files. */

import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { SystemCalls, type Files } from './system-calls.ts';

export interface Operation {
  /** Rejects if the product reports a failure. It is then run again. */
  run(): unknown;
  /** What must survive a power cut once `run` has succeeded. `undefined` means that the file is gone. */
  readonly stored: Readonly<Record<string, string | undefined>>;
  /** Checks what `stored` cannot express. */
  atSuccess?(files: Files): void;
  /** Checks what a power cut leaves at any moment, such as the old or the new text of a file. */
  always?(files: Files): void;
  /** Checks a failure of this call, before the operation is run again. */
  failed?(error: unknown, call: string): unknown;
  /** Whether `run` handles failures itself. Otherwise it must not succeed after a failed sync or write. */
  readonly retries?: boolean;
  /** Gets the call that has failed, or an empty string. */
  close?(call: string): unknown;
}

/** Creates the state before the operation, in an empty folder. */
type Prepare = (folder: string, system: SystemCalls) => Operation | Promise<Operation>;

/** The files that are being written. */
const TEMPORARY = /\.(tmp|part)$/;

/**
 * Fails each system call of the operation in turn.
 * @param repeats the calls that it must make at least twice, so that each of its loops has a second round.
 */
export async function failEachSystemCall(prepare: Prepare, repeats: readonly RegExp[] = []): Promise<void> {
  const parent = temporaryFolder();
  const calls = await play(prepare, parent, -1, '');
  expect(calls).not.toEqual([]);
  expect(repeats.filter((pattern) => calls.filter((call) => pattern.test(call)).length < 2)).toEqual([]);

  for (const [call, name] of calls.entries()) {
    for (const code of ['EIO', name.startsWith('open') ? 'EMFILE' : 'ENOSPC']) {
      await play(prepare, parent, call, code).catch((cause: unknown) => {
        throw new Error(`call ${call} (${name}), ${code}`, { cause });
      });
    }
  }
}

/** Runs the operation with one failed call, and returns its calls. */
async function play(
  prepare: Prepare,
  parent: string,
  call: number,
  code: string,
): Promise<readonly string[]> {
  const folder = mkdtempSync(join(parent, 'case-'));
  using system = new SystemCalls(folder);
  const operation = await prepare(folder, system);

  // These are checked afterwards, because the product would take an assertion's error for that of the call.
  const moments: Files[] = [];
  system.beforeCall = () => moments.push(...system.afterPowerCut());
  system.failCall(call, code);
  let isReported = operation.retries ?? false;
  try {
    await operation.run();
  } catch (error) {
    if (call === -1) throw error;
    isReported = true;
    await operation.failed?.(error, system.calls[call]!);
    await operation.run();
  }

  const calls = [...system.calls];
  const atSuccess = system.afterPowerCut();
  system.failCall(-1, '');
  system.beforeCall = () => undefined;
  await operation.close?.(calls[call] ?? '');
  if (/^(sync|write|rename)/.test(calls[call] ?? ''))
    expect(isReported, 'the failure is reported').toBe(true);

  for (const files of atSuccess) {
    const found = Object.keys(operation.stored).map((name) => [name, files[name]]);
    expect(Object.fromEntries(found), 'what was reported as stored').toEqual(operation.stored);
    operation.atSuccess?.(files);
  }
  for (const files of [...moments, ...atSuccess]) operation.always?.(files);

  const [, present = {}] = system.afterPowerCut();
  expect(Object.keys(present).filter((name) => TEMPORARY.test(name))).toEqual([]);
  expect(
    [...system.descriptors.values()].map(({ path }) => path),
    'the open files',
  ).toEqual([]);
  return calls;
}

/** A text that takes several writes, and in which a misplaced part shows. */
export const textOf = (word: string, bytes = 1_500): string =>
  Array.from({ length: bytes }, (_, at) => `${word}${at}`)
    .join(' ')
    .slice(0, bytes);
