/* Replicas on real folders and sockets report why they cannot work. */

import fs, { rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startReplica, type ReplicaOptions, type RunningReplica } from '../../../src/raft/index.ts';
import { tcpNetwork } from '../../../src/transport/peers/index.ts';
import { until } from '../../support/until.ts';
import { ListMachine } from '../testing/list-machine.ts';
import { portsForTest } from '../../support/ports-for-test.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

type Options = Partial<ReplicaOptions<number>>;

const SECRET = 's'.repeat(32);
const COMMAND = Uint8Array.of(1);

let folder: string;
let addresses: Record<string, string>;
let warnings: string[];

beforeEach(async () => {
  folder = temporaryFolder();
  addresses = Object.fromEntries(
    (await portsForTest(2)).map((port, at) => [`n${at + 1}`, `127.0.0.1:${port}`]),
  );
  warnings = [];
});

async function start(id: string, options: Options = {}, secrets = [SECRET]): Promise<RunningReplica<number>> {
  const replica = await startReplica({
    id,
    nodes: [id],
    folder: join(folder, id),
    machine: new ListMachine(),
    network: tcpNetwork(addresses, { secrets }),
    onWarning: ({ code }) => warnings.push(`${id} ${code}`),
    ...options,
  });
  onTestFinished(() => replica.kill());
  return replica;
}

const untilWaitingFor = (replica: RunningReplica<number>, reason: RegExp) =>
  replica.waitFor(({ waitingFor }) => reason.test(waitingFor ?? ''));

describe('a replica on TCP', () => {
  const both = { nodes: ['n1', 'n2'] };

  it.each([
    ['another secret', [SECRET], ['x'.repeat(32)]],
    ['no secret', [SECRET], []],
    ['the only secret', [], [SECRET]],
  ])('names the cause when it restarts with %s', async (_, right, wrong) => {
    const n1 = await start('n1', both, right);
    const n2 = await start('n2', both, right);
    await n2.propose(COMMAND);
    await n2.kill();
    expect(n2.status()).toMatchObject({ ready: false, waitingFor: 'a restart, because it was stopped' });

    const restarted = await start('n2', both, wrong);
    expect(await untilWaitingFor(restarted, /n1 .*the same secrets on all nodes/)).toMatchObject({
      ready: false,
    });
    await until(
      'both warn',
      () => warnings.includes('n1 peer-refused') && warnings.includes('n2 peer-refused'),
    );
    for (const replica of [n1, restarted])
      expect(replica.status().problems).toEqual([expect.stringContaining('the same secrets on all nodes')]);

    await n1.kill();
    expect(
      await untilWaitingFor(restarted, /majority.*n1 cannot be reached.*nothing is listening/),
    ).toMatchObject({ problems: [] });
  });

  it('names the missing address of a leader that it cannot answer', async () => {
    const n1 = await start('n1');
    await n1.propose(COMMAND);
    await n1.addMember('n2');

    const network = tcpNetwork({ n2: addresses['n2'] ?? '' }, { secrets: [SECRET] });
    const n2 = await start('n2', { joining: true, network });
    const { waitingFor } = await n2.waitFor(({ leader }) => leader === 'n1');
    expect(waitingFor).toContain('n1 cannot be reached: this node has no address for it');
  });

  it('has a problem while it hears a leader that it cannot reach', async () => {
    const n1 = await start('n1');
    await n1.propose(COMMAND);
    await n1.addMember('n2', undefined, { voter: false });

    const [unusedPort] = await portsForTest(1);
    const network = tcpNetwork({ ...addresses, n1: `127.0.0.1:${unusedPort}` }, { secrets: [SECRET] });
    const n2 = await start('n2', { joining: true, network });
    const { problems } = await n2.waitFor(
      ({ leader, waitingFor }) => leader === 'n1' && waitingFor?.includes('n1 cannot be reached') === true,
    );
    expect(problems).toContainEqual(expect.stringMatching(/^its leader n1 cannot be reached: 127/));
  });

  it('reports a second cluster on both sides, although its founder dials nobody', async () => {
    const n1 = await start('n1');
    await n1.propose(COMMAND);
    // The address of n2 comes from `tcpNetwork`.
    await n1.addMember('n2');
    const n2 = await start('n2', { joining: true });
    await n2.propose(COMMAND);

    await n1.kill();
    rmSync(join(folder, 'n1'), { recursive: true });
    for (const replica of [await start('n1'), n2])
      await replica.waitFor(({ problems }) => problems.join().includes('belongs to another cluster'));

    await until(
      'both warn',
      () => warnings.includes('n1 other-cluster') && warnings.includes('n2 other-cluster'),
    );
    expect(warnings).toContain('n1 joining-off');
  });
});

describe('a joining replica whose cluster was never founded', () => {
  it('names its empty folder and the missing step', async () => {
    const n1 = await start('n1', { joining: true });
    expect(n1.status().waitingFor).toContain('its folder is empty');

    const { waitingFor } = await untilWaitingFor(n1, /^the cluster to admit it/);
    expect(waitingFor).toMatch(/its folder is empty.*foundCluster/);
  });
});

describe('two empty replicas that join at once', () => {
  it('wait for a leader, without a warning or a complaint about their nodes', async () => {
    const n1 = await start('n1', { joining: true });
    await start('n2', { joining: true });

    expect(await untilWaitingFor(n1, /n2 (?!cannot be reached)/)).toMatchObject({
      waitingFor: expect.stringMatching(/needs a running leader.*; n2 has an empty folder$/),
      problems: [],
    });
    expect(warnings).toEqual([]);
  });
});

/** Makes each `fdatasync` fail as on a broken disk, until the test ends. */
function failSyncs(): void {
  const error = Object.assign(new Error('EIO: i/o error'), { code: 'EIO' });
  const spy = vi.spyOn(fs, 'fdatasync').mockImplementation((_, done) => process.nextTick(done, error));
  syncBuiltinESMExports();

  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

describe('a failure of a replica', () => {
  const cause = new Error('planted');
  const fail = (): never => {
    throw cause;
  };
  const machineWith = (methods: object): Options => ({ machine: Object.assign(new ListMachine(), methods) });

  function collectProcessWarnings(): unknown[] {
    const emitted: unknown[] = [];
    const spy = vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void emitted.push(warning));
    onTestFinished(() => spy.mockRestore());
    return emitted;
  }

  /** Restarts a replica that has a snapshot and a later command. Returns the process warnings. */
  async function warningsAtRestart(options: Options, watch: (failed: Promise<Error>) => unknown) {
    const first = await start('n1');
    await first.propose(COMMAND);
    await first.takeSnapshot();
    await first.propose(COMMAND);
    await first.kill();

    const emitted = collectProcessWarnings();
    const replica = await start('n1', options);
    watch(replica.failed);
    await expect(replica.propose(COMMAND)).rejects.toMatchObject({ cause });
    await expect(replica.takeSnapshot()).rejects.toMatchObject({ code: 'STOPPED', cause });
    await expect(replica.waitFor(() => true)).rejects.toMatchObject({ cause });
    expect(replica.status()).toMatchObject({ ready: false, waitingFor: expect.stringContaining('planted') });

    await setImmediate();
    return emitted;
  }

  /** The network is created so slowly that the restore throws before `startReplica` returns. */
  function failingDuringStart(): Options {
    const add = vi.fn<() => never>(fail);
    const network = async () => {
      await until('the restore has thrown', () => add.mock.calls.length > 0);
      return { send: () => undefined, setPeers: () => undefined };
    };
    return { ...machineWith({ beginRestore: () => ({ add, finish: fail }) }), network };
  }

  it.each<[string, Options]>([
    ['apply', machineWith({ apply: fail })],
    ['a restore during the start', failingDuringStart()],
    ['a restore', machineWith({ beginRestore: () => ({ add: fail, finish: fail }) })],
    ['the observer', { observer: ({ kind }) => kind === 'applied' && fail() }],
  ])('in %s is a process warning, unless the value of failed is awaited', async (_, options) => {
    const emitted = await warningsAtRestart(options, (failed) => failed.catch(() => undefined));
    expect(emitted).toMatchObject([
      { code: 'replica-failed', cause, message: expect.stringContaining('planted') },
    ]);
  });

  it('in its disk is a process warning, and the cause of each pending call', async () => {
    const emitted = collectProcessWarnings();
    const replica = await start('n1');
    await replica.propose(COMMAND);

    failSyncs();
    const diskFailure = { cause: { name: 'DiskError', message: expect.stringContaining('EIO') } };
    const outcomes = await Promise.allSettled([replica.propose(COMMAND), replica.addMember('n2')]);

    expect(outcomes).toMatchObject([{ reason: diskFailure }, { reason: diskFailure }]);
    expect(emitted).toMatchObject([{ code: 'replica-failed', ...diskFailure }]);
  });

  it.each([
    ['after', machineWith({ apply: fail })],
    ['during', failingDuringStart()],
  ])('%s the start is no warning if it is watched', async (_, options) => {
    expect(await warningsAtRestart(options, async (failed) => void (await failed))).toEqual([]);
  });
});
