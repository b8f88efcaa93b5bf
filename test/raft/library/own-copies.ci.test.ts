/*
 * What a replica hands to a program is the program's to keep and to change, and what a program hands in may
 * be reused. `scribble` destroys a value in place, as the worst such program would.
 */

import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  bodyOf,
  foundCluster,
  nodeId,
  recoverReplica,
  sealEntry,
  startReplica,
  type CommittedCommand,
  type Entry,
  type NodeId,
  type PeerNetwork,
  type PeerNetworkListener,
  type ReplicaOptions,
  type ReplicaStatus,
  type RunningReplica,
} from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { within } from '../../support/until.ts';
import { ListMachine } from '../testing/list-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

function scribble(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  if (value instanceof Uint8Array) return void value.fill(0xee);

  for (const [key, field] of Object.entries(value)) {
    scribble(field);
    Reflect.deleteProperty(value, key);
  }
}

const network = (): PeerNetwork => ({ send() {}, setPeers() {} });

async function start<Result>(options: ReplicaOptions<Result>): Promise<RunningReplica<Result>> {
  const replica = await startReplica(options);
  onTestFinished(() => replica.kill());
  return replica;
}

/** Proposes 1, 2 and 3 at once, so that they share a log entry. */
const proposeThree = <Result>(replica: RunningReplica<Result>): Promise<Result[]> =>
  Promise.all([1, 2, 3].map((byte) => replica.propose(Uint8Array.of(byte))));

describe('the pieces of a snapshot', () => {
  const PIECE_BYTES = 40_000;
  const FILLS = Array.from({ length: 120 }, (_, at) => at);

  /** Writes all pieces through one buffer, and reads the restored ones only in `finish`. */
  class KeepingMachine {
    fills: number[] = [];
    apply(): void {}

    *takeSnapshot() {
      const buffer = Buffer.alloc(PIECE_BYTES);
      for (const fill of this.fills) yield buffer.fill(fill);
    }

    beginRestore() {
      const pieces: Uint8Array[] = [];
      const fillOf = (piece: Uint8Array): number => (new Set(piece).size === 1 ? piece[0]! : -1);
      return {
        add: (piece: Uint8Array) => pieces.push(piece),
        finish: () => (this.fills = pieces.map(fillOf)),
      };
    }
  }

  it.each(['startReplica', 'recoverReplica'])('may be kept by a restore in %s', async (entry) => {
    const options = { id: 'n1', nodes: ['n1'], folder: join(temporaryFolder(), 'n1') };
    await foundCluster({ ...options, machine: Object.assign(new KeepingMachine(), { fills: FILLS }) });

    const machine = new KeepingMachine();
    if (entry === 'recoverReplica') await recoverReplica({ ...options, machine });
    else await (await start({ ...options, machine, network })).read();

    expect(machine.fills).toEqual(FILLS);
  });
});

describe('a state machine', () => {
  it('may keep its commands', async () => {
    const kept: CommittedCommand[] = [];
    const machine = () =>
      Object.assign(new ListMachine(), { apply: (command: CommittedCommand) => kept.push(command) });
    const cluster = await TestCluster.start({ machine, nodes: ['n1'] });

    await cluster.until(proposeThree(cluster.replica('n1')));
    expect(kept.map((command) => [...bodyOf(command)])).toEqual([[1], [2], [3]]);
  });

  it('may change its commands and its genesis, which a late follower still gets intact', async () => {
    class Scribbler extends ListMachine {
      genesis(body: Uint8Array): void {
        this.items.push(...body);
        scribble(body);
      }

      override apply(command: CommittedCommand): number {
        const count = super.apply(command);
        scribble(command);
        return count;
      }
    }
    const cluster = await TestCluster.start({ machine: () => new Scribbler(), genesis: Uint8Array.of(9) });
    await cluster.until(proposeThree(cluster.replica('n1')));

    await cluster.wipe('n3');
    await cluster.restart('n3');
    await cluster.settle();
    expect(cluster.machine('n3').items).toEqual([9, 1, 2, 3]);
  });
});

describe('a replica', () => {
  const machine = (): ListMachine => new ListMachine();

  it('is not affected by an observer that changes its events', async () => {
    const cluster = await TestCluster.start({ machine, observer: scribble });
    await cluster.until(proposeThree(cluster.replica('n1')));

    await cluster.restart('n3');
    await cluster.settle();
    expect(cluster.machine('n3').items).toEqual([1, 2, 3]);
  });

  it('gives its observer entries whose payload is a view into their bytes', async () => {
    const entries: Entry[] = [];
    const cluster = await TestCluster.start({
      machine,
      observer: (event) => void (event.kind === 'persist' && entries.push(...event.entries)),
    });
    await cluster.until(proposeThree(cluster.replica('n1')));
    await cluster.settle();

    expect(entries.filter(({ kind }) => kind === 'commands')).toHaveLength(3);
    for (const entry of entries) {
      expect(entry.payload.buffer).toBe(entry.bytes.buffer);
      expect([...sealEntry(entry.term, entry.index, entry).bytes]).toEqual([...entry.bytes]);
    }
  });

  it.each(['status', 'counters'] as const)('returns a copy from %s()', async (method) => {
    const replica = (await TestCluster.start({ machine })).replica('n1');
    const before = structuredClone(replica[method]());

    scribble(replica[method]());
    expect(replica[method]()).toEqual(before);
  });

  it('gives each caller of waitFor its own status', async () => {
    const cluster = await TestCluster.start({ machine });
    const wait = () => cluster.replica('n1').waitFor(() => cluster.machine('n1').items.length > 0);
    const [[first, second]] = await cluster.until(
      Promise.all([Promise.all([wait(), wait()]), proposeThree(cluster.replica('n1'))]),
    );

    scribble(first);
    expect(second.members.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3']);
  });

  it('never shows a later hash in a status that a condition has kept', async () => {
    const cluster = await TestCluster.start({ machine });
    const replica = cluster.replica('n1');
    const { stateHash } = replica.status();
    const kept: ReplicaStatus[] = [];
    await replica.waitFor((status) => kept.push(status) > 0);
    void replica.waitFor((status) => kept.push(status) > 2);

    // Only the first status had its hash read in time.
    await cluster.until(proposeThree(replica));
    expect([kept[0]?.stateHash, kept[1]?.stateHash]).toEqual([stateHash, null]);
  });

  it('uses its options and commands as they were at the call', async () => {
    const list = Object.assign(new ListMachine(), {
      genesis: (body: Uint8Array) => list.items.push(...body),
    });
    const options = { id: 'n1', nodes: ['n1'], folder: temporaryFolder(), genesis: Buffer.of(9), network };
    const reused = { ...options, machine: list };
    const starting = start(reused);
    scribble(options);
    reused.id = 'n2';
    const replica = await starting;

    const command = Buffer.of(1);
    const proposed = replica.propose(command);
    scribble(command);
    await within('the command is applied', proposed);
    expect(list.items).toEqual([9, 1]);
  });

  it('takes its options from an instance of a class', async () => {
    class Options {
      readonly id = 'n1';
      readonly nodes = ['n1'];
      readonly folder = temporaryFolder();
      readonly machine = new ListMachine();
      readonly #network = network();

      network(): PeerNetwork {
        return this.#network;
      }
    }

    expect(await proposeThree(await start(new Options()))).toEqual([1, 2, 3]);
  });
});

describe('a custom network', () => {
  it('may change and reuse all frames and greetings', async () => {
    const listeners = new Map<NodeId, PeerNetworkListener>();
    const badFrames: unknown[] = [];

    const attach = (self: NodeId, listener: PeerNetworkListener): PeerNetwork => {
      listeners.set(self, listener);
      const send = (to: NodeId, frames: readonly Uint8Array[]): void => {
        const arrived = frames.map((frame) => Buffer.from(frame));
        scribble(frames);
        setImmediate(() => {
          listeners.get(to)?.received(self, arrived);
          scribble(arrived);
        });
      };
      return { send, setPeers: scribble };
    };

    const nodes = ['n1', 'n2', 'n3'];
    const replicas = await Promise.all(
      nodes.map((id) =>
        start({
          id,
          nodes,
          folder: temporaryFolder(),
          machine: new ListMachine(),
          network: (listener) => attach(nodeId(id), listener),
          observer: (event) => void (event.kind === 'bad-frame' && badFrames.push(event)),
        }),
      ),
    );

    for (const [from, own] of listeners)
      for (const [to, peer] of listeners) {
        if (own === peer) continue;
        const [greeting, answer] = [own.greetingFor(to), peer.greetingFor(from)];
        peer.accepted(from, greeting);
        own.connected(to, answer);
        scribble([greeting, answer]);
      }

    for (const replica of replicas) await within('the commands are applied', proposeThree(replica));
    expect(badFrames).toEqual([]);
    expect(listeners.get(nodeId('n1'))?.greetingFor(nodeId('n2')).versions).toHaveProperty('lowest');
  });
});
