import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

/** A built clone. */
export interface Release {
  readonly name: string;
  /** Its file `bin/conclave.js`. */
  readonly program: string;
}

export const releaseIn = (folder: string): Release => ({
  name: basename(resolve(folder)),
  program: join(resolve(folder), 'bin/conclave.js'),
});

/**
 * The V8 flags with which `conclave up` starts the nodes of this program. They are read from its clone,
 * because releases are tuned differently.
 */
export async function flagsOf(program: string): Promise<readonly string[]> {
  const cli = join(program, '../../src/cli');
  // Releases up to 0.6.1 have no folder `node`.
  const source = pathToFileURL(join(cli, existsSync(join(cli, 'node')) ? 'node' : '', 'node-flags.ts'));
  return ((await import(source.href)) as { readonly NODE_FLAGS: readonly string[] }).NODE_FLAGS;
}

/** Repeats the items once for each round, and reverses their order every other round. */
export const inTurns = <It>(all: readonly It[], rounds: number): readonly It[] =>
  Array.from({ length: rounds }, (_, round) => (round % 2 === 0 ? all : all.toReversed())).flat();
