import { basename, join, resolve } from 'node:path';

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

/** Each of them once in every round. The order is reversed from round to round. */
export const inTurns = <It>(all: readonly It[], rounds: number): readonly It[] =>
  Array.from({ length: rounds }, (_, round) => (round % 2 === 0 ? all : all.toReversed())).flat();
