import { basename, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { THIS_RELEASE } from '../../src/node/release.ts';
import type { SupportedVersions } from '../../src/raft/driver/versions.ts';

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

/** The clone that contains the benchmarks. */
export const THIS_CLONE: Release = { ...releaseIn(join(import.meta.dirname, '../..')), name: 'this' };

/** Imports a source file of a release, by its path in the clone. */
export const importFrom = <Module>({ program }: Release, path: string): Promise<Module> =>
  import(pathToFileURL(join(program, '../..', path)).href);

/** Throws if a clone would run from its sources, which costs each process time and memory. */
export async function assertBuilt(release: Release): Promise<void> {
  const folder = join(release.program, '../..');
  const { isBuilt } = await importFrom<{ isBuilt: (root: string) => boolean }>(release, 'bin/clone.js');
  if (!isBuilt(folder)) throw new Error(`${folder} has no current build. Run there: npm run build`);
}

/** The data formats and the rules that a release supports. */
export async function versionsOf(release: Release): Promise<SupportedVersions> {
  const source = await importFrom<{ THIS_RELEASE: typeof THIS_RELEASE }>(release, 'src/node/release.ts');
  return source.THIS_RELEASE.program;
}

/**
 * The V8 flags with which `conclave up` starts the nodes of this program. They are read from its clone,
 * because releases are tuned differently.
 */
export async function flagsOf(program: string): Promise<readonly string[]> {
  const source = pathToFileURL(join(program, '../../src/cli/node/node-flags.ts'));
  return ((await import(source.href)) as { readonly NODE_FLAGS: readonly string[] }).NODE_FLAGS;
}

/** Repeats the items once for each round, and reverses their order every other round. */
export const inTurns = <It>(all: readonly It[], rounds: number): readonly It[] =>
  Array.from({ length: rounds }, (_, round) => (round % 2 === 0 ? all : all.toReversed())).flat();
