import { connect, type Socket } from 'node:net';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { LineConnection } from '../../src/cli/local/chat-load.ts';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { measure, type Duration, type Level, type Measurement } from '../measure.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { residentBytes } from '../system/proc-stat.ts';
import { restartFollower, type Restart } from '../system/restart-follower.ts';
import { LOAD_KINDS } from '../system/system.ts';

export interface GrowOptions {
  readonly messages: number;
  readonly accounts: number;
  readonly connections: number;
  readonly say: (line: string) => void;
}

export interface GrowResult {
  readonly stages: readonly Stage[];
  /** One node's memory growth in bytes, divided by the number of messages or connections added. */
  readonly bytesPerMessage: number;
  readonly bytesPerConnection: number;
  /** For each round, the rate with idle connections as a fraction of the rate without. */
  readonly ofRateWithout: readonly number[];
  readonly restart: Restart;
}

export interface Stage {
  readonly name: string;
  readonly stored: number;
  readonly measurement: Measurement;
}

const LEVEL: Level = { inFlight: 1024, connections: 16 };
const DURATION: Duration = { warmMs: 3_000, runMs: 5_000 };
const WARMING: Duration = { warmMs: 0, runMs: 10_000 };
/** Rounds that compare three nodes with five. */
const ROUNDS = 2;
/** Rounds with and without idle connections. They are short, so that together they do not fill the state. */
const CROWD_ROUNDS = 5;
const CROWD_DURATION: Duration = { warmMs: 500, runMs: 2_500 };
/** More than these rounds write. A snapshot would affect a measurement more than the connections do. */
const NO_SNAPSHOTS = { snapshotBytes: 8 * 1_024 ** 3 };
/** Time for the nodes to forget closed connections. */
const DISPERSED_MS = 3_000;
const FILLING: Duration = { warmMs: 0, runMs: 2_000 };
const SETUP_CONNECTIONS = 64;

/** Measures one stage. Returns messages a second. */
type StageRun = (name: string, system: ClusterSystem, duration?: Duration) => Promise<number>;

/**
 * Measures the same load on a new cluster, a full one, one with many idle connections, and on three against
 * five nodes. Also times a restart in the full cluster.
 */
export async function runGrow(options: GrowOptions): Promise<GrowResult> {
  const { say } = options;
  const three = await ClusterSystem.start();
  try {
    const stages: Stage[] = [];
    const stage: StageRun = async (name, system, duration = DURATION) => {
      const source = await system.load(LOAD_KINDS.leader);
      const measurement = await measure(system, source, LEVEL, duration);
      if (measurement.refused > 0)
        throw new Error(`${name}: ${measurement.refused} messages were refused; is the state full?`);
      stages.push({ name, stored: await system.stored(), measurement });
      say(`${name}: ${Math.round(measurement.rate)} a second`);
      return measurement.rate;
    };
    // Warms up the JIT compiler.
    await measure(three, await three.load(LOAD_KINDS.leader), LEVEL, WARMING);
    await stage('new', three);
    const bytesPerMessage = await fill(three, options);
    await stage(`with ${options.accounts} accounts and ${options.messages} messages`, three);
    const restart = await restartFollower(three);
    await three.stop();
    const { bytesPerConnection, ofRateWithout } = await measureIdleConnections(options.connections, stage);
    await compareSizes(stage);
    return { stages, bytesPerMessage, bytesPerConnection, ofRateWithout, restart };
  } finally {
    await three.stop();
  }
}

/** Alternates between no idle connections and many, in a new cluster. */
async function measureIdleConnections(
  connections: number,
  stage: StageRun,
): Promise<Pick<GrowResult, 'bytesPerConnection' | 'ofRateWithout'>> {
  const system = await ClusterSystem.start({ storage: NO_SNAPSHOTS });
  try {
    await measure(system, await system.load(LOAD_KINDS.leader), LEVEL, WARMING);
    const bytesPerConnection: number[] = [];
    const ofRateWithout: number[] = [];
    for (let round = 1; round <= CROWD_ROUNDS; round += 1) {
      const without = await stage(`no idle connections, round ${round}`, system, CROWD_DURATION);
      const alone = memory(system);
      const crowd = await IdleConnections.gather(system.config, connections);
      bytesPerConnection.push((memory(system) - alone) / crowd.size);
      const name = `${crowd.size} idle connections, round ${round}`;
      ofRateWithout.push((await stage(name, system, CROWD_DURATION)) / without);
      crowd.disperse();
      await sleep(DISPERSED_MS);
    }
    // Only the first round counts, because later ones reuse its memory.
    return { bytesPerConnection: bytesPerConnection[0] ?? Number.NaN, ofRateWithout };
  } finally {
    await system.stop();
  }
}

/**
 * Alternates between new clusters of three and five nodes, so that other work on the machine affects both.
 */
async function compareSizes(stage: StageRun): Promise<void> {
  for (let round = 1; round <= ROUNDS; round += 1) {
    for (const nodes of [3, 5]) {
      const system = await ClusterSystem.start({ nodes });
      try {
        await measure(system, await system.load(LOAD_KINDS.leader), LEVEL, WARMING);
        await stage(`${nodes} nodes, new, round ${round}`, system);
      } finally {
        await system.stop();
      }
    }
  }
}

/** @returns bytes of one node's memory for each message. */
async function fill(system: ClusterSystem, { messages, accounts, say }: GrowOptions): Promise<number> {
  await makeAccounts(system, accounts);
  say(`${accounts} accounts made`);
  const before = { stored: await system.stored(), bytes: memory(system) };
  const source = await system.load(LOAD_KINDS.leader);
  while ((await system.stored()) < before.stored + messages) await measure(system, source, LEVEL, FILLING);
  const added = (await system.stored()) - before.stored;
  say(`${before.stored + added} messages stored`);
  return added === 0 ? Number.NaN : (memory(system) - before.bytes) / added / system.pids.length;
}

async function makeAccounts(system: ClusterSystem, count: number): Promise<void> {
  const { nodes } = system.config;
  let next = 0;
  const maker = async (index: number): Promise<void> => {
    const node = nodes[index % nodes.length];
    if (node === undefined) return;
    const chat = await LineConnection.open(node.client);
    while (next < count) {
      next += 1;
      await chat.createAccount(`grown${next}x`);
    }
    chat.close();
  };
  await Promise.all(Array.from({ length: SETUP_CONNECTIONS }, (_, index) => maker(index)));
}

/** Connections that do nothing, spread over all nodes. */
class IdleConnections {
  readonly #sockets: readonly Socket[];

  private constructor(sockets: readonly Socket[]) {
    this.#sockets = sockets;
  }

  static async gather(config: ClusterConfig, count: number): Promise<IdleConnections> {
    const sockets: Socket[] = [];
    for (let index = 0; index < count; index += 1) {
      const node = config.nodes[index % config.nodes.length];
      if (node === undefined) break;
      const socket = connect({ ...node.client, noDelay: true });
      await once(socket, 'data');
      sockets.push(socket);
    }
    return new IdleConnections(sockets);
  }

  get size(): number {
    return this.#sockets.length;
  }

  disperse(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

const memory = (system: ClusterSystem): number =>
  system.pids.reduce((sum, pid) => sum + residentBytes(pid), 0);
