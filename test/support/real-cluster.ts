import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { queryNode, checkReady } from '../../src/cli/api/query-node.ts';
import { LocalCluster, type NodeExit, type NodeProcess } from '../../src/cli/local/local-cluster.ts';
import type { ClientNode } from '../../src/client/client-types.ts';
import { nodeDataDir, type ClusterConfig, type NodeConfig } from '../../src/config/cluster-config.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../src/secrets/secret-file.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { LineClient } from './line-client.ts';
import { ReservedPorts } from './reserved-ports.ts';
import { until, within } from './until.ts';

const PLAIN_PORTS = 3;
/** A node writes two files of the log full of zeros when it starts. With 16 MiB each, all tests together would wait for the disk. */
const SEGMENT_BYTES = 1_048_576;
const TLS_PORTS = 3;

export interface RealClusterOptions {
  /** How many nodes; three if nothing is said. */
  readonly nodes?: number;
  readonly timings?: Readonly<Record<string, number>>;
  readonly limits?: Readonly<Record<string, number>>;
  readonly strangers?: Readonly<Record<string, number | readonly string[]>>;
  readonly storage?: Readonly<Record<string, number>>;
  /** The certificate with which the nodes also listen for TLS. */
  readonly tls?: { readonly certFile: string; readonly keyFile: string };
  /** By which its nodes and operators know each other. */
  readonly secret?: string;
  /** Where browsers find it, if not at each node. */
  readonly publicUrl?: string;
  /** Whether its nodes have a port for IRC clients. */
  readonly irc?: boolean;
}

/** Nodes n1, n2, … as real processes, with a configuration and data in a temporary folder of their own. */
export class RealCluster {
  readonly folder: string;
  readonly config: ClusterConfig;
  readonly ids: readonly string[];
  /** Of this cluster and whoever joins it, until it is removed. */
  readonly ports: ReservedPorts;
  readonly #processes: LocalCluster;
  readonly #lines = new Map<string, string[]>();
  readonly #clients: LineClient[] = [];

  private constructor(folder: string, config: ClusterConfig, ports: ReservedPorts) {
    this.folder = folder;
    this.ports = ports;
    this.config = config;
    this.ids = config.nodes.map(({ id }) => id);
    this.#processes = new LocalCluster({
      config,
      onLine: (node, line) => this.#linesOf(node).push(line),
      onExit: () => undefined,
    });
  }

  /** Writes the configuration; starts nothing. */
  static async prepare(options: RealClusterOptions = {}): Promise<RealCluster> {
    const {
      nodes: count = 3,
      timings = {},
      limits = {},
      strangers,
      storage = {},
      tls,
      secret,
      irc = false,
      publicUrl,
    } = options;
    const reserved = new ReservedPorts();
    const portsPerNode = PLAIN_PORTS + (tls === undefined ? 0 : TLS_PORTS) + (irc ? 1 : 0);
    const ports = await reserved.take(count * portsPerNode);
    const at = (place: number): string => `127.0.0.1:${ports[place]}`;
    const nodes = Array.from({ length: count }, (_, place) => {
      const first = place * portsPerNode;
      const plain = {
        id: `n${place + 1}`,
        peer: at(first),
        client: at(first + 1),
        http: at(first + 2),
        publicUrl,
        ...(irc ? { irc: at(first + portsPerNode - 1) } : {}),
      };
      return tls === undefined
        ? plain
        : { ...plain, clientTls: at(first + 3), https: at(first + 4), ircTls: at(first + 5) };
    });
    const folder = mkdtempSync(join(tmpdir(), 'conclave-e2e-'));
    const file = join(folder, 'cluster.config.json');
    const secretFile = secret === undefined ? undefined : SECRET_FILE_NAME;
    if (secret !== undefined)
      writeSecretFile(join(folder, SECRET_FILE_NAME), {
        secrets: [secret],
        plainPeers: 'refused',
        operators: [],
      });
    const log = { segmentBytes: SEGMENT_BYTES, ...storage };
    writeFileSync(file, JSON.stringify({ nodes, timings, limits, strangers, storage: log, tls, secretFile }));
    return new RealCluster(folder, loadConfig(file), reserved);
  }

  /** Starts all nodes and waits until every one serves. */
  static async raise(options: RealClusterOptions = {}): Promise<RealCluster> {
    const cluster = await RealCluster.prepare(options);
    try {
      cluster.startAll();
      await cluster.untilReady();
    } catch (error) {
      const said = cluster.ids.flatMap((id) => cluster.linesOf(id).map((line) => `${id} | ${line}`));
      await cluster.remove();
      throw new Error(`the cluster did not come up:\n${said.join('\n')}`, { cause: error });
    }
    return cluster;
  }

  startAll(): void {
    this.#processes.startAll();
  }

  /** `program`: another one than this project's, by its file. */
  start(id: string, program?: string): NodeProcess {
    return this.#processes.start(this.node(id), program);
  }

  /** Waits until every node that lives is ready. */
  async untilReady(): Promise<void> {
    for (const { id } of this.#living()) await this.untilNodeReady(id);
  }

  async untilNodeReady(id: string): Promise<void> {
    const { http } = this.node(id);
    await until(`${id} is ready`, async () => {
      if (this.process(id).hasExited) throw new Error(await this.#howItEnded(id));
      return checkReady(http);
    });
  }

  async #howItEnded(id: string): Promise<string> {
    const process = this.process(id);
    const { code, signal } = await process.exited;
    const why = process.failure?.sentence ?? this.linesOf(id).join('\n');
    return `${id} has ended with ${signal ?? `exit code ${code}`}: ${why}`;
  }

  /** Sends a signal to one node; of one that ends a process, waits until the process is gone. */
  async kill(id: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<NodeExit> {
    this.process(id).signal(signal);
    return this.untilEnded(id);
  }

  async killAll(signal: NodeJS.Signals = 'SIGKILL'): Promise<readonly NodeExit[]> {
    const living = this.#living();
    for (const { child } of living) child.signal(signal);
    return Promise.all(living.map(({ id }) => this.untilEnded(id)));
  }

  /** Stops a process without ending it, or lets it go on. */
  signal(id: string, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.process(id).signal(signal);
  }

  untilEnded(id: string): Promise<NodeExit> {
    return within(`${id} ended`, this.process(id).exited);
  }

  process(id: string): NodeProcess {
    const child = this.#processes.process(this.node(id).id);
    if (child === undefined) throw new Error(`${id} was never started`);
    return child;
  }

  node(id: string): NodeConfig {
    const node = this.config.nodes.find((candidate) => candidate.id === id);
    if (node === undefined) throw new Error(`there is no ${id}`);
    return node;
  }

  dataDir(id: string): string {
    return nodeDataDir(this.config, this.node(id).id);
  }

  /** What a node has printed, in all its lives. */
  linesOf(id: string): readonly string[] {
    return this.#linesOf(id);
  }

  /** Waits for a line of a node's log that holds this text; throws if the node ends without it. `since`: passes so many lines over. */
  untilSaid(id: string, text: string, since = 0): Promise<string> {
    return until(`${id} says: ${text}`, async () => {
      const { hasExited: isOver } = this.process(id);
      const line = this.linesOf(id)
        .slice(since)
        .find((candidate) => candidate.includes(text));
      if (line === undefined && isOver) throw new Error(await this.#howItEnded(id));
      return line;
    });
  }

  /** undefined of a node that does not answer. */
  async status(id: string): Promise<NodeStatus | undefined> {
    const node = this.node(id);
    const answer = await queryNode(node.id, node.http);
    return answer.kind === 'up' ? answer.status : undefined;
  }

  /** The node that leads: waits until a majority follows it. */
  leader(): Promise<string> {
    return until('there is a leader', async () => {
      const { healthy, leader } = await this.#processes.verdict();
      return healthy && leader !== null ? leader : undefined;
    });
  }

  /** One of those that do not lead. */
  async follower(): Promise<string> {
    const leader = await this.leader();
    return this.others(leader)[0] ?? leader;
  }

  others(id: string): readonly string[] {
    return this.ids.filter((other) => other !== id);
  }

  /** Waits until all nodes have applied the same index; resolves with their state hashes at it. */
  hashesAtOneIndex(): Promise<readonly string[]> {
    return until('all nodes have applied as much', async () => {
      const statuses = await Promise.all(this.ids.map((id) => this.status(id)));
      const indexes = new Set(statuses.map((status) => status?.appliedIndex));
      return indexes.size === 1 && !indexes.has(undefined)
        ? statuses.map((status) => status?.stateHash ?? '')
        : undefined;
    });
  }

  /** Waits until a node votes, and has applied as much as the leader had. */
  async untilHealed(id: string): Promise<void> {
    await this.untilNodeReady(id);
    await until(`${id} votes and is known by its folder`, async () => {
      const status = await this.status(id);
      return status?.standing === 'voting' && status.doubt === null && status.leader !== null;
    });
  }

  /** A connection to a node, the greeting read. Ended with the cluster. */
  async connect(id: string): Promise<LineClient> {
    const client = await LineClient.connect(this.node(id).client);
    this.#clients.push(client);
    return client;
  }

  /** All nodes for a client, one of them first. */
  clientNodes(first: string): readonly ClientNode[] {
    return [first, ...this.others(first)].map((id) => ({ id, ...this.node(id).client }));
  }

  /** Ends every process and connection, and removes the folder. */
  async remove(): Promise<void> {
    for (const client of this.#clients) client.destroy();
    this.#processes.kill();
    await Promise.all(this.#processes.processes.map((child) => child.exited));
    this.ports.release();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  #living(): readonly { readonly id: string; readonly child: NodeProcess }[] {
    return this.#processes.processes
      .filter((child) => !child.hasExited)
      .map((child) => ({ id: child.node, child }));
  }

  #linesOf(id: string): string[] {
    const known = this.#lines.get(id);
    if (known !== undefined) return known;
    const fresh: string[] = [];
    this.#lines.set(id, fresh);
    return fresh;
  }
}
