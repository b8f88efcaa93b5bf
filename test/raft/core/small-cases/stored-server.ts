/*
 * What the tests of small cases share: a real core with a disk that the test controls, and enumerations. A
 * log is written as the terms of its entries, such as `[1, 1, 3]`.
 */

import * as fc from 'fast-check';
import type { Effect } from '../../../../src/raft/core/effect.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import { aligned, diskOf, withSnapshot, withWrite, type Disk } from '../support/disk.ts';
import { effectsOf, optionsOf, Server, type EffectOf, type ServerSetup } from '../support/server.ts';

export type Terms = readonly number[];

/** `write` completes the oldest pending write, and `writes` all at once. A restart loses them. */
export type DiskEvent = 'write' | 'writes' | 'restart';
/** What can happen between two inputs. */
export const GAPS: readonly (readonly DiskEvent[])[] = [[], ['write'], ['restart'], ['writes', 'restart']];
export const anyDiskEvent = fc.constantFrom<DiskEvent>('write', 'writes', 'restart');

export class StoredServer {
  server: Server;
  disk: Disk;
  readonly #setup: ServerSetup;
  #pending: EffectOf<'persist'>[] = [];

  constructor(setup: ServerSetup) {
    this.#setup = setup;
    this.server = new Server(setup);
    this.disk = diskOf(optionsOf(setup));
  }

  step(input: Input | DiskEvent): readonly Effect[] {
    if (input === 'restart') return this.#restart();
    if (input === 'write' || input === 'writes') return this.#complete(input === 'write' ? 1 : Infinity);

    // The driver stores a snapshot before it tells the core.
    if (input.kind === 'snapshot-received') this.disk = withSnapshot(this.disk, input.meta);
    const effects = this.server.step(input);
    this.#pending.push(...effectsOf(effects, 'persist'));
    return effects;
  }

  #complete(count: number): readonly Effect[] {
    const writes = this.#pending.splice(0, count);
    this.disk = writes.reduce(withWrite, this.disk);

    const ticket = writes.at(-1)?.ticket;
    return ticket === undefined ? [] : this.step({ kind: 'persisted', ticket });
  }

  #restart(): readonly Effect[] {
    this.#pending = [];
    this.disk = aligned(this.disk);
    this.server = new Server({ ...this.#setup, options: { ...this.#setup.options, ...this.disk } });
    return [];
  }
}

/** The whole numbers from `first` to `last`. */
export const range = (first: number, last: number): number[] =>
  Array.from({ length: Math.max(0, last - first + 1) }, (_, at) => first + at);

/** All logs of up to `maxEntries` entries, with terms from 1 to 3. */
export function allLogs(maxEntries: number, start: Terms = []): Terms[] {
  const nextTerms = start.length < maxEntries ? range(start.at(-1) ?? 1, 3) : [];
  return [start, ...nextTerms.flatMap((next) => allLogs(maxEntries, [...start, next]))];
}

export const anyLog = (maxLength: number): fc.Arbitrary<Terms> =>
  fc.array(fc.integer({ min: 1, max: 3 }), { maxLength }).map((terms) => terms.sort((a, b) => a - b));

/** Every way to choose one item from each list. */
export function* product<const Lists extends readonly (readonly unknown[])[]>(
  ...lists: Lists
): Generator<{ [At in keyof Lists]: Lists[At][number] }> {
  const [first, ...rest] = lists;
  if (first === undefined) yield [] as never;
  else for (const others of product(...rest)) for (const item of first) yield [item, ...others] as never;
}

/** Like an assertion of vitest, which would take longer than the case itself. */
export function check(holds: boolean, rule: string): void {
  if (!holds) throw new Error(`Broken rule: ${rule}`);
}

/** Runs every case, and returns their number. A failure names its case. */
export function runAll<Case>(cases: Iterable<Case>, run: (one: Case) => void): number {
  let count = 0;
  for (const one of cases) {
    try {
      run(one);
    } catch (cause) {
      const withoutBytes = (_key: string, value: unknown) =>
        value instanceof Uint8Array ? undefined : value;
      throw new Error(`${String(cause)}\nin ${JSON.stringify(one, withoutBytes)}`, { cause });
    }
    count += 1;
  }
  return count;
}
