/*
 * `startReplica` on a real data folder, with a network that sends nothing. A rejection has the code NOT_DONE
 * if the call certainly had no effect, and IN_DOUBT if it may have had one. A recording is a file with the
 * Raft core's recent inputs, for bug reports. `within(label, promise)` fails the test if the promise takes
 * too long.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  ProposalError,
  logIndex,
  nodeId,
  term,
  type PeerNetworkListener,
  ReplicaOptionsError,
  startReplica,
  type ReplicaOptions,
  type RunningReplica,
} from '../../../src/raft/index.ts';
import { encodeFrame } from '../../../src/raft/driver/frames.ts';
import { within } from '../../support/until.ts';
import { RecordingMachine } from '../driver/support/recording-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;
let replicas: RunningReplica<number>[];

beforeEach(() => {
  folder = temporaryFolder();
  replicas = [];
});

afterEach(async () => {
  await Promise.all(replicas.map((replica) => replica.kill()));
});

/** Starts a replica, by default as a single-node cluster. */
async function start(options: Partial<ReplicaOptions<number>> = {}): Promise<RunningReplica<number>> {
  const replica = await startReplica<number>({
    id: 'n1',
    nodes: ['n1'],
    folder: join(folder, 'n1'),
    machine: new RecordingMachine(),
    network: () => ({ send: () => undefined, setPeers: () => undefined }),
    ...options,
  });
  replicas.push(replica);
  return replica;
}

class ThrowingMachine extends RecordingMachine {
  override apply(): never {
    throw new Error('this machine cannot add');
  }
}

const command = Uint8Array.of(1);

/** The promise's error code, or 'resolved'. Fails the test if the promise does not settle in time. */
const outcomeOf = (what: string, promise: Promise<unknown>): Promise<string> =>
  within(
    what,
    promise.then(
      () => 'resolved',
      (error: unknown) => (error instanceof ProposalError ? error.code : String(error)),
    ),
  );

describe('replica shutdown', () => {
  it('rejects proposals and reads with NOT_DONE after kill()', async () => {
    const replica = await start();
    await replica.propose(command);
    await replica.kill();
    expect(await outcomeOf('the proposal settles', replica.propose(command))).toBe('NOT_DONE');
    expect(await outcomeOf('the read settles', replica.read())).toBe('NOT_DONE');
  });

  it('rejects proposals and reads with NOT_DONE after stop()', async () => {
    const replica = await start();
    await replica.stop();
    expect(await outcomeOf('the proposal settles', replica.propose(command))).toBe('NOT_DONE');
    expect(await outcomeOf('the read settles', replica.read())).toBe('NOT_DONE');
  });

  it('rejects pending and later calls after the state machine throws', async () => {
    const replica = await start({ machine: new ThrowingMachine() });
    const failure = within('the failure is reported', replica.failed);
    const waiting = replica.propose(command);
    expect(await outcomeOf('the proposal settles', waiting)).toBe('IN_DOUBT');
    expect(await failure).toMatchObject({
      message: 'this machine cannot add',
    });
    expect(await outcomeOf('the proposal settles', replica.propose(command))).toBe('NOT_DONE');
    expect(await outcomeOf('the read settles', replica.read())).toBe('NOT_DONE');
    await within('the replica stops', replica.stop());
  });

  it('allows repeated and concurrent calls of stop() and kill()', async () => {
    const replica = await start();
    await within(
      'the concurrent calls finish',
      Promise.all([replica.stop(), replica.kill(), replica.stop()]),
    );
    await within('the repeated calls finish', Promise.all([replica.kill(), replica.stop()]));
  });

  it('releases the data folder when startup fails', async () => {
    const network = (): never => {
      throw new Error('no network');
    };
    await expect(start({ network })).rejects.toThrow('no network');
    const replica = await start();
    expect(await replica.propose(command)).toBe(1);
  });
});

describe('the machine option of startReplica', () => {
  it('needs only apply, takeSnapshot and beginRestore', async () => {
    const applied: number[] = [];
    const replica = await start({
      machine: {
        apply: () => applied.push(1),
        takeSnapshot: () => [Uint8Array.of(1)].values(),
        beginRestore: () => ({ add: () => undefined, finish: () => undefined }),
      },
    });
    expect(await replica.propose(command)).toBe(1);
    expect(applied).toEqual([1]);
  });
});

describe('the network option of startReplica', () => {
  it('is disposed exactly once when the replica shuts down', async () => {
    let disposals = 0;
    const network = async () => ({
      send: () => undefined,
      setPeers: () => undefined,
      [Symbol.asyncDispose]: async () => void (disposals += 1),
    });
    const replica = await start({ network });
    await replica[Symbol.asyncDispose]();
    await replica.kill();
    expect(disposals).toBe(1);
  });

  it('is rejected without the methods send and setPeers', async () => {
    await expect(start({ network: () => ({}) as never })).rejects.toThrow('the methods send and setPeers');
  });
});

describe('option validation in startReplica', () => {
  it.each<{ what: string; options: Partial<ReplicaOptions<number>>; expectedText: string }>([
    { what: 'an empty list of nodes', options: { nodes: [] }, expectedText: '1 to 7 nodes, not 0' },
    {
      what: 'eight nodes',
      options: { nodes: ['1', '2', '3', '4', '5', '6', '7', '8'] },
      expectedText: '1 to 7 nodes, not 8',
    },
    { what: 'a duplicate node name', options: { nodes: ['n1', 'n1'] }, expectedText: 'twice: n1, n1' },
    {
      what: 'an empty node name',
      options: { nodes: ['n1', ''] },
      expectedText: '1 to 256 characters, not 0',
    },
    {
      what: 'an id that is not in nodes',
      options: { id: 'n4' },
      expectedText: 'must be one of nodes (n1), not n4',
    },
    { what: 'a tickMs of 0', options: { tickMs: 0 }, expectedText: 'tickMs must be at least 1, not 0' },
    { what: 'tickMs as a string', options: { tickMs: '10' as never }, expectedText: 'at least 1, not "10"' },
    { what: 'nodes as a string', options: { nodes: 'n1' as never }, expectedText: 'an array with the names' },
    {
      what: 'a missing folder',
      options: { folder: undefined as never },
      expectedText: 'folder must be the path',
    },
    {
      what: 'a missing machine',
      options: { machine: undefined as never },
      expectedText: 'machine must be the state machine',
    },
    {
      what: 'a machine without takeSnapshot',
      options: { machine: { apply: () => 1, beginRestore: () => undefined } as never },
      expectedText: 'machine must have a method takeSnapshot',
    },
    {
      what: 'genesis as a string',
      options: { genesis: 'a' as never },
      expectedText: 'genesis must be a Uint8Array',
    },
    {
      what: 'a missing network',
      options: { network: undefined as never },
      expectedText: 'network must be a function',
    },
    {
      what: 'a snapshotEveryBytes of NaN',
      options: { snapshotEveryBytes: NaN },
      expectedText: 'snapshotEveryBytes must be at least 1',
    },
  ])('throws ReplicaOptionsError for $what', async ({ options, expectedText }) => {
    const refusal = await start(options).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(ReplicaOptionsError);
    expect(String(refusal)).toContain(expectedText);
  });
});

describe('a replica that stops with an invariant error', () => {
  it('saves a recording in its folder, keeping the first two and the latest', async () => {
    // The fourth failure overwrites the third file.
    for (const [round, fileNumber] of [1, 2, 3, 3].entries()) {
      let listener!: PeerNetworkListener;
      const replica = await start({
        network: (given) => {
          listener = given;
          return { send: () => undefined, setPeers: () => undefined };
        },
      });
      await replica.propose(command);
      // Provoke the error with a leader that lacks the committed first entry.
      const position = { prevLogIndex: logIndex(1), prevLogTerm: term(9), leaderCommit: logIndex(0) };
      const message = { kind: 'append-entries', term: term(100 + round), entries: [], ...position } as const;
      listener.received(nodeId('n2'), [encodeFrame({ kind: 'raft', message })]);
      const file = join(folder, 'n1', `recording-${fileNumber}.json`);
      expect((await within('the replica fails', replica.failed)).message).toContain(
        `Attach ${file} to a bug report`,
      );
      expect(JSON.parse(readFileSync(file, 'utf8')).error).toContain(`leader of term ${100 + round} lacks`);
      await replica.kill();
    }
    expect(readdirSync(join(folder, 'n1')).filter((name) => name.startsWith('recording'))).toHaveLength(3);
  });
});
