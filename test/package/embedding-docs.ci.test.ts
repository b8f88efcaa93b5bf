/* Compiles and runs the examples of docs/reference/raft-library.md, with this clone as the package. */

import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  bodyOf,
  type CommittedCommand,
  type ReplicaMachine,
  type ReplicaStatus,
  type RunningReplica,
} from '../../src/raft/index.ts';
import { TestCluster } from '../../src/raft/testing/index.ts';
import { Command } from '../support/command.ts';
import { GUIDE, compileExamples, useExampleSecret } from './library-guide.ts';
import { portsForTest } from '../support/ports-for-test.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

type Counter = ReplicaMachine<number> & { state: { value: number } };

interface Examples {
  readonly Counter: new () => Counter;
  acquire(command: CommittedCommand, holder: string): boolean;
  compare(a: ReplicaStatus, b: ReplicaStatus): string;
  stopForRestart(replica: RunningReplica<unknown>): Promise<void>;
  found(id: string, folder: string, machine: Counter): Promise<void>;
  start(id: string, folder: string, machine: Counter, addresses: object): Promise<RunningReplica<number>>;
}

const folder = temporaryFolder();
let compilerErrors: string;
let guide: Examples;

useExampleSecret();

beforeAll(async () => {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(fileURLToPath(new URL('../..', import.meta.url)), join(folder, 'node_modules/conclave'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');

  compilerErrors = await compileExamples(GUIDE, folder);
  guide = (await import(pathToFileURL(join(folder, 'examples.js')).href)) as Examples;
});

async function run(file: string) {
  const program = new Command([], folder, join(folder, file));
  onTestFinished(() => program.kill());
  const { code } = await program.ended;
  return { code, stdout: program.stdout, stderr: program.stderr };
}

const textOf = (command: CommittedCommand): string => Buffer.from(bodyOf(command)).toString();

/** The guide's counter with one fixed rule, which multiplies each number by `factor`. */
function unversionedCounter(factor: number): Counter {
  const counter = new guide.Counter();
  counter.apply = (command) => (counter.state.value += factor * Number(textOf(command)));
  return counter;
}

const propose = (cluster: TestCluster<Counter>, text: string): Promise<number> =>
  cluster.until(cluster.replica('n1').propose(Buffer.from(text)));

describe('the guide of the Raft library', () => {
  it('compiles as strict TypeScript, including the quick start', () => {
    expect(compilerErrors).toBe('');
  });

  it('has a quick start that counts, and exits with the cause if apply throws', async () => {
    expect(await run('quick-start.mjs')).toEqual({ code: 0, stdout: '5\n', stderr: '' });
    expect(await run('quick-start.js')).toEqual({ code: 0, stdout: '10\n', stderr: '' });

    const source = readFileSync(join(folder, 'quick-start.mjs'), 'utf8');
    writeFileSync(join(folder, 'throws.mjs'), source.replace('bodyOf(command)', 'typo(command)'));
    expect(await run('throws.mjs')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^n1 has failed: .*typo is not defined/),
    });
  });

  it('grows a cluster whose founder rejoins after losing its disk', async () => {
    const [n1, n2, n3] = (await portsForTest(3)).map((port) => `127.0.0.1:${port}`);
    const start = async (id: string, addresses: object): Promise<RunningReplica<number>> => {
      const replica = await guide.start(id, join(folder, id), new guide.Counter(), addresses);
      onTestFinished(() => replica.kill());
      return replica;
    };

    await guide.found('n1', join(folder, 'n1'), new guide.Counter());
    const founder = await start('n1', { n1 });
    await founder.propose(Buffer.from('5'));

    await founder.addMember('n2', n2);
    await founder.addMember('n3', n3);
    for (const replica of [await start('n2', { n1, n2, n3 }), await start('n3', { n1, n2, n3 })])
      await replica.waitFor(({ members }) => members.filter(({ role }) => role === 'voter').length === 3);

    await founder.kill();
    rmSync(join(folder, 'n1'), { recursive: true });
    const returned = await start('n1', { n1 });
    expect(await returned.propose(Buffer.from('1'))).toBe(6);

    // It first copies the snapshot of `foundCluster`, whose membership lacks the current leader.
    await returned.kill();
    rmSync(join(folder, 'n1'), { recursive: true });
    const withAllAddresses = await start('n1', { n1, n2, n3 });
    expect(await withAllAddresses.propose(Buffer.from('1'))).toBe(7);
  });

  it('changes apply in a running cluster, and keeps the states equal', async () => {
    let release = (): Counter => unversionedCounter(1);
    const cluster = await TestCluster.start({ machine: () => release() });

    // `settle` throws if the states differ.
    release = () => new guide.Counter();
    for (const id of cluster.running) {
      await propose(cluster, '-1');
      await cluster.restart(id);
      await cluster.settle();
    }

    expect(await propose(cluster, 'use version 2')).toBe(-3);
    expect(await propose(cluster, '-1')).toBe(0);
    await cluster.restart('n2');
    await cluster.settle();
  });

  it('detects a replica with another apply', async () => {
    const cluster = await TestCluster.start({ machine: (id) => unversionedCounter(id === 'n3' ? 2 : 1) });
    const statusOf = (id: string): ReplicaStatus => cluster.replica(id).status();
    const earlier = statusOf('n2');
    await propose(cluster, '5');
    await cluster.advance(200);

    const verdicts = [earlier, statusOf('n2'), statusOf('n3')].map((it) => guide.compare(statusOf('n1'), it));
    expect(verdicts).toEqual(['ask again', 'equal', 'different']);
  });

  it('expires a lease by cluster time, also while the cluster is idle', async () => {
    const apply = (command: CommittedCommand): number => Number(guide.acquire(command, textOf(command)));
    const cluster = await TestCluster.start<Counter>({
      nodes: ['n1'],
      machine: () => Object.assign(new guide.Counter(), { apply }),
    });

    expect([await propose(cluster, 'ann'), await propose(cluster, 'ben')]).toEqual([1, 0]);
    await cluster.advance(5_000);
    expect(await propose(cluster, 'ben')).toBe(1);
  });

  it('takes a snapshot, so that a restart does not apply the commands again', async () => {
    let factor = 1;
    const cluster = await TestCluster.start({ nodes: ['n1'], machine: () => unversionedCounter(factor) });
    await propose(cluster, '5');
    await cluster.until(guide.stopForRestart(cluster.replica('n1')));

    factor = 2;
    await cluster.restart('n1');
    expect(await propose(cluster, '0')).toBe(5);
  });
});
