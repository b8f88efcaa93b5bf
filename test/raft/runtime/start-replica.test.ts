import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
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
import { Notes } from '../driver/support/notes.ts';

let folder: string;
let replicas: RunningReplica<number>[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-replica-'));
  replicas = [];
});

afterEach(async () => {
  await Promise.all(replicas.map((replica) => replica.kill()));
  rmSync(folder, { recursive: true });
});

/** A cluster of one, unless it is told otherwise. */
async function start(options: Partial<ReplicaOptions<number>> = {}): Promise<RunningReplica<number>> {
  const replica = await startReplica<number>({
    id: 'n1',
    nodes: ['n1'],
    folder: join(folder, 'n1'),
    machine: new Notes(),
    network: () => ({ send: () => undefined, setPeers: () => undefined }),
    ...options,
  });
  replicas.push(replica);
  return replica;
}

class Unable extends Notes {
  override apply(): never {
    throw new Error('this machine cannot add');
  }
}

const command = Uint8Array.of(1);

/** What becomes of it: never nothing. */
const codeOf = (what: string, promise: Promise<unknown>): Promise<string> =>
  within(
    what,
    promise.then(
      () => 'resolved',
      (error: unknown) => (error instanceof ProposalError ? error.code : String(error)),
    ),
  );

describe('a replica that has ended', () => {
  it('answers what comes after it was killed', async () => {
    const replica = await start();
    await replica.propose(command);
    await replica.kill();
    expect(await codeOf('the proposal is answered', replica.propose(command))).toBe('NOT_DONE');
    expect(await codeOf('the read is answered', replica.read())).toBe('NOT_DONE');
  });

  it('answers what comes after it was stopped', async () => {
    const replica = await start();
    await replica.stop();
    expect(await codeOf('the proposal is answered', replica.propose(command))).toBe('NOT_DONE');
    expect(await codeOf('the read is answered', replica.read())).toBe('NOT_DONE');
  });

  it('answers what waited when its machine threw, and what comes after', async () => {
    const replica = await start({ machine: new Unable() });
    const waiting = replica.propose(command);
    expect(await codeOf('the proposal is answered', waiting)).toBe('IN_DOUBT');
    expect(await within('it says why', replica.failed)).toMatchObject({ message: 'this machine cannot add' });
    expect(await codeOf('the proposal is answered', replica.propose(command))).toBe('NOT_DONE');
    expect(await codeOf('the read is answered', replica.read())).toBe('NOT_DONE');
    await within('it stops', replica.stop());
  });

  it('may be killed and stopped again, in any order and at once', async () => {
    const replica = await start();
    await within('all of them end', Promise.all([replica.stop(), replica.kill(), replica.stop()]));
    await within('so does one more of each', Promise.all([replica.kill(), replica.stop()]));
  });

  it('has given its folder free, also when it could not be started', async () => {
    const network = (): never => {
      throw new Error('no network');
    };
    await expect(start({ network })).rejects.toThrow('no network');
    const replica = await start();
    expect(await replica.propose(command)).toBe(1);
  });
});

describe('a state machine for a replica', () => {
  it('needs no methods in which it has nothing to do', async () => {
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

describe('the network of a replica', () => {
  it('ends with the replica if it can be ended, once', async () => {
    let ended = 0;
    const network = async () => ({
      send: () => undefined,
      setPeers: () => undefined,
      [Symbol.asyncDispose]: async () => void (ended += 1),
    });
    const replica = await start({ network });
    await replica[Symbol.asyncDispose]();
    await replica.kill();
    expect(ended).toBe(1);
  });

  it('must be one', async () => {
    await expect(start({ network: () => ({}) as never })).rejects.toThrow('the methods send and setPeers');
  });
});

describe('options with which no replica can run', () => {
  it.each<{ what: string; options: Partial<ReplicaOptions<number>>; says: string }>([
    { what: 'nobody', options: { nodes: [] }, says: '1 to 7 nodes, not 0' },
    {
      what: 'eight nodes',
      options: { nodes: ['1', '2', '3', '4', '5', '6', '7', '8'] },
      says: '1 to 7 nodes, not 8',
    },
    { what: 'a name twice', options: { nodes: ['n1', 'n1'] }, says: 'twice: n1, n1' },
    { what: 'no name', options: { nodes: ['n1', ''] }, says: '1 to 256 characters, not 0' },
    { what: 'a stranger', options: { id: 'n4' }, says: 'must be one of nodes (n1), not n4' },
    { what: 'no tick', options: { tickMs: 0 }, says: 'tickMs must be at least 1, not 0' },
    { what: 'a tick in words', options: { tickMs: '10' as never }, says: 'at least 1, not "10"' },
    { what: 'nodes in a string', options: { nodes: 'n1' as never }, says: 'an array with the names' },
    { what: 'no folder', options: { folder: undefined as never }, says: 'folder must be the path' },
    {
      what: 'no machine',
      options: { machine: undefined as never },
      says: 'machine must be the state machine',
    },
    {
      what: 'a machine that takes no snapshots',
      options: { machine: { apply: () => 1, beginRestore: () => undefined } as never },
      says: 'machine must have a method takeSnapshot',
    },
    { what: 'text to begin with', options: { genesis: 'a' as never }, says: 'genesis must be a Uint8Array' },
    { what: 'no network', options: { network: undefined as never }, says: 'network must be a function' },
    { what: 'no size', options: { snapshotEveryBytes: NaN }, says: 'snapshotEveryBytes must be at least 1' },
  ])('are refused before anything is touched: $what', async ({ options, says }) => {
    const refusal = await start(options).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(ReplicaOptionsError);
    expect(String(refusal)).toContain(says);
  });
});

describe('a replica that stops with an invariant error', () => {
  it('leaves its recording in its folder: the first two, and the latest', async () => {
    for (const [round, number] of [1, 2, 3, 3].entries()) {
      let listener!: PeerNetworkListener;
      const replica = await start({
        network: (given) => ((listener = given), { send: () => undefined, setPeers: () => undefined }),
      });
      await replica.propose(command);
      // A leader that lacks the first entry, which is committed.
      const position = { prevLogIndex: logIndex(1), prevLogTerm: term(9), leaderCommit: logIndex(0) };
      const message = { kind: 'append-entries', term: term(100 + round), entries: [], ...position } as const;
      listener.received(nodeId('n2'), [encodeFrame({ kind: 'raft', message })]);
      const file = join(folder, 'n1', `recording-${number}.json`);
      expect((await within('it fails', replica.failed)).message).toContain(`Attach ${file} to a bug report`);
      expect(JSON.parse(readFileSync(file, 'utf8')).error).toContain(`leader of term ${100 + round} lacks`);
      await replica.kill();
    }
    expect(readdirSync(join(folder, 'n1')).filter((name) => name.startsWith('recording'))).toHaveLength(3);
  });
});
