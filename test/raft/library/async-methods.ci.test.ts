/*
 * Every method of a state machine must be synchronous, and one that is not is refused. Vitest fails the run
 * on an unhandled rejection, so these tests also show that there is none.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { foundCluster, recoverReplica, type ReplicaMachine } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { ListMachine } from '../testing/list-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { collectProcessWarnings } from './process-warnings.ts';

const COMMAND = Uint8Array.of(1);
const RESTORE_METHODS = ['add', 'derive', 'finish'];

const REFUSED_METHODS = [
  'genesis',
  'incarnationChanged',
  'apply',
  'takeSnapshot',
  'beginRestore',
  'takeConcerned',
  ...RESTORE_METHODS,
];

const rejection = (): Promise<never> => Promise.reject(new Error('it broke'));
// oxlint-disable-next-line unicorn/no-thenable
const thenableOf = (promise: Promise<unknown>): unknown => ({ then: promise.then.bind(promise) });

const ASYNC_RESULTS: Record<string, () => unknown> = {
  'a promise': async () => undefined,
  'a thenable': () => thenableOf(Promise.resolve()),
  async *'an async generator'() {},
};

/** A `ListMachine` in which one method, of itself or of its restore, does its work and returns `result()`. */
function machineWith(method: string, result: () => unknown): ListMachine {
  const patch = <Target extends object>(target: Target): Target => {
    const original = Reflect.get(target, method) as ((argument: unknown) => unknown) | undefined;
    const patched = (argument: unknown): unknown => {
      original?.call(target, argument);
      return result();
    };
    return Object.assign(target, { [method]: patched });
  };

  const machine = new ListMachine();
  if (!RESTORE_METHODS.includes(method)) return patch(machine);
  const beginRestore = machine.beginRestore.bind(machine);
  return Object.assign(machine, { beginRestore: () => patch(beginRestore()) });
}

/** Takes one node through a command, a snapshot and a restore. Returns the restored items. */
async function run(method: string, result: () => unknown, checkSnapshots = true): Promise<number[]> {
  const machine = () => machineWith(method, result);
  const cluster = await TestCluster.start({ machine, nodes: ['n1'], checkSnapshots });
  await cluster.until(cluster.replica('n1').propose(COMMAND));
  await cluster.until(cluster.replica('n1').takeSnapshot());

  await cluster.restart('n1');
  await cluster.settle();
  return cluster.machine('n1').items;
}

describe.each(Object.entries(ASYNC_RESULTS))('a method that returns %s', (_, result) => {
  describe.each([true, false])('with checkSnapshots: %s', (checkSnapshots) => {
    it.each(REFUSED_METHODS)('is an error if it is %s', async (method) => {
      collectProcessWarnings();
      await expect(run(method, result, checkSnapshots)).rejects.toThrow(`${method} must not be async`);
    });
  });

  it('causes a warning and fails settle() if it is stateHash', async () => {
    const warnings = collectProcessWarnings();
    await expect(run('stateHash', result)).rejects.toThrow('stateHash must return a string');
    expect(warnings).toEqual([
      expect.stringMatching(/^state-hash: stateHash must return a string, not a promise/),
    ]);
  });
});

describe.each([
  ['promise', rejection],
  ['thenable', () => thenableOf(rejection())],
])('a rejected %s', (_, result) => {
  it.each([
    ...REFUSED_METHODS.map((method) => [method, 'must not be async']),
    ['stateHash', 'must return a string'],
  ])('from %s reaches the program', async (method, message) => {
    collectProcessWarnings();
    await expect(run(method, result)).rejects.toThrow(message);
  });

  it('from a condition of waitFor is a bad argument', async () => {
    const cluster = await TestCluster.start({ machine: () => new ListMachine() });
    await expect(cluster.replica('n1').waitFor(result as () => boolean)).rejects.toThrow('must not be async');
  });
});

describe('takeSnapshot', () => {
  it.each([
    ['an array of promises', () => [rejection(), rejection()]],
    ['an iterator of promises', () => [rejection()].values()],
    ['an iterator with an async next', () => ({ next: rejection })],
  ])('fails the snapshot if it returns %s', async (_, result) => {
    collectProcessWarnings();
    await expect(run('takeSnapshot', result)).rejects.toThrow('takeSnapshot must not be async');
  });
});

describe('a stateHash that is no string', () => {
  const startWith = (hashOf: (items: number[]) => unknown) =>
    TestCluster.start({
      machine: () => {
        const list: ListMachine = Object.assign(new ListMachine(), { stateHash: () => hashOf(list.items) });
        return list;
      },
    });

  it.each([
    ['a number', (items: number[]) => items[0] ?? 0],
    ['a bigint', (items: number[]) => BigInt(items[0] ?? 0)],
    ['bytes', (items: number[]) => Buffer.from(items)],
  ])('causes a warning, and is still compared, if it is %s', async (_, hashOf) => {
    const warnings = collectProcessWarnings();
    const cluster = await startWith(hashOf);
    expect(warnings).toEqual(Array(3).fill(expect.stringMatching(/^state-hash: stateHash must return/)));

    // As UTF-8, both bytes would be the replacement character.
    for (const id of cluster.running) cluster.machine(id).items = [id === 'n1' ? 0xfe : 0xff];
    await expect(cluster.settle()).rejects.toThrow('their states differ');
  });

  it.each([{}, new Map(), [{}], undefined, null].map((hash) => [hash]))(
    'fails settle() if it is %o',
    async (hash) => {
      collectProcessWarnings();
      await expect(startWith(() => hash)).rejects.toThrow('stateHash must return a string');
    },
  );
});

describe('recoverReplica', () => {
  async function recover(machine: ReplicaMachine<number>, folder: string): Promise<unknown> {
    const options = { id: 'n1', nodes: ['n1'], folder };
    await foundCluster({ ...options, machine: new ListMachine() });
    return recoverReplica({ ...options, machine });
  }

  it.each(RESTORE_METHODS)('keeps the old folder in place if %s is async', async (method) => {
    collectProcessWarnings();
    const folder = join(temporaryFolder(), 'n1');
    await expect(
      recover(
        machineWith(method, async () => undefined),
        folder,
      ),
    ).rejects.toThrow(`${method} must not be async`);
    expect([`${folder}.old-1`, `${folder}.recovered`].filter(existsSync)).toEqual([]);
  });
});
