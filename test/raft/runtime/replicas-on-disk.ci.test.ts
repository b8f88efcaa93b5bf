/* Three replicas with real data folders and real timers. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  nodeId,
  startReplica,
  type NodeId,
  type PeerNetwork,
  type PeerNetworkListener,
  type RaftEvent,
  type RunningReplica,
} from '../../../src/raft/index.ts';
import { until } from '../../support/until.ts';
import { RecordingMachine } from '../driver/support/recording-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** An in-process network between replicas. A restarted replica replaces the earlier one with the same ID. */
class Network {
  readonly #listeners = new Map<NodeId, PeerNetworkListener>();

  attach(self: NodeId, listener: PeerNetworkListener): PeerNetwork {
    for (const [peer, other] of this.#listeners) {
      if (peer === self) continue;
      const [mine, theirs] = [listener.greetingFor(peer), other.greetingFor(self)];
      if (other.admit(mine).kind === 'refused' || listener.admit(theirs).kind === 'refused') continue;
      setImmediate(() => {
        other.accepted(self, mine);
        listener.accepted(peer, theirs);
        other.connected(self, mine);
        listener.connected(peer, theirs);
      });
    }
    this.#listeners.set(self, listener);
    return {
      send: (to, frames) =>
        void setImmediate(() => {
          const from = this.#listeners.get(self);
          if (from === listener) this.#listeners.get(to)?.received(self, frames);
        }),
      setPeers: () => undefined,
    };
  }

  detach(self: NodeId): void {
    this.#listeners.delete(self);
    for (const other of this.#listeners.values()) other.disconnected(self, 'it was killed');
  }
}

interface Running {
  readonly replica: RunningReplica<number>;
  readonly machine: RecordingMachine;
  readonly events: RaftEvent[];
}

const nodes = ['n1', 'n2', 'n3'];
const encode = (words: string): Uint8Array => new TextEncoder().encode(words);
let folder: string;
let network: Network;
let running: Map<string, Running>;

async function start(id: string): Promise<Running> {
  const machine = new RecordingMachine();
  const events: RaftEvent[] = [];
  const replica = await startReplica<number>({
    id,
    nodes,
    folder: join(folder, id),
    machine,
    network: (listener) => network.attach(nodeId(id), listener),
    observer: (event) => events.push(event),
    snapshotEveryBytes: 100_000,
  });
  const node = { replica, machine, events };
  running.set(id, node);
  return node;
}

async function kill(id: string): Promise<void> {
  network.detach(nodeId(id));
  await running.get(id)?.replica.kill();
  running.delete(id);
}

/** Proposes commands of 2,000 bytes, ten at a time. Fifty of them fill `snapshotEveryBytes`. */
async function proposeMany(node: Running, count: number): Promise<void> {
  for (let n = 0; n < count; n += 10) {
    const commands = Array.from({ length: 10 }, (_, m) => encode(`${n + m} `.padEnd(2_000)));
    await Promise.all(commands.map((command) => node.replica.propose(command)));
  }
}

beforeEach(() => {
  folder = temporaryFolder();
  network = new Network();
  running = new Map();
});

afterEach(async () => {
  for (const id of running.keys()) await kill(id);
});

describe('a cluster of replicas on real data folders', () => {
  it('takes snapshots, compacts its logs and restarts from the snapshots', async () => {
    const all = await Promise.all(nodes.map(start));
    await proposeMany(all[0]!, 200);
    await until('all have a snapshot', () =>
      all.every(({ replica }) => replica.status().lastSnapshot !== null),
    );
    await until('all have a shorter log', () => all.every(({ replica }) => replica.status().firstIndex > 1));

    for (const id of nodes) await kill(id);
    const again = await Promise.all(nodes.map(start));
    await again[0]!.replica.propose(encode('after'));
    await until('all replicas apply all commands', () =>
      again.every(({ machine }) => machine.bodies.length === 201),
    );
    for (const { events } of again)
      expect(events.some(({ kind }) => kind === 'snapshot-installed')).toBe(true);
  });

  it('readmits a replica whose folder was deleted, which catches up and votes again', async () => {
    const all = await Promise.all(nodes.map(start));
    await proposeMany(all[0]!, 200);
    await until('all have a shorter log', () => all.every(({ replica }) => replica.status().firstIndex > 1));

    await kill('n2');
    rmSync(join(folder, 'n2'), { recursive: true });
    const emptied = await start('n2');
    // Wait for the event, not the status: an empty replica does not know that it has lost data until the
    // cluster readmits it.
    await until('n2 is readmitted', () => emptied.events.some(({ kind }) => kind === 'readmitted'));
    await until('n2 applies all commands', () => emptied.machine.bodies.length === 200);
    // With n3 gone, a commit needs n2, which proves that it is a voter again.
    await kill('n3');
    await until('n2 accepts commands', () => emptied.replica.status().ready);
    await emptied.replica.propose(encode('after'));
    expect(emptied.machine.bodies).toHaveLength(201);
  });
});
