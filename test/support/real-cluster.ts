import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { queryNode, checkReady } from '../../src/cli/api/query-node.ts';
import { LocalCluster, type NodeExit, type NodeProcess } from '../../src/cli/local/local-cluster.ts';
import { NODE_FLAGS } from '../../src/cli/node/node-flags.ts';
import type { ClientNode } from '../../src/client/client-types.ts';
import { nodeDataDir, type ClusterConfig, type NodeConfig } from '../../src/config/cluster-config.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { newSecret, type Credentials } from '../../src/secrets/cluster-keys.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../src/secrets/secret-file.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { buildProgram, withNextRules } from './build-program.ts';
import { FaultyDisks } from './faulty-disks.ts';
import { LineClient } from './line-client.ts';
import { ReservedPorts } from './reserved-ports.ts';
import { until, within } from './until.ts';

const PLAIN_PORTS = 3;
/**
 * A starting node preallocates two log segments. At the default of 16 MiB each, the tests would be waiting
 * for the disk.
 */
const SEGMENT_BYTES = 1_048_576;
const TLS_PORTS = 3;

/**
 * The timings of every test cluster. On a busy machine, a password check can exceed the default of 5 s, and a
 * pause of the leader can exceed the default of 300 ms, which starts an election that no test expects.
 */
const GENEROUS_TIMINGS = { commandTimeoutMs: 60_000, electionTimeoutMs: 1_000 };

/**
 * The V8 flags of nodes that live for seconds. `NODE_FLAGS` suit a long life. They make a node optimize its
 * code early, which takes as much processor time as all else that an idle node does. They also make Node
 * reject the compiled code of its own modules.
 */
const SHORT_LIFE_FLAGS = ['--v8-pool-size=1', '--no-parallel-scavenge'];

export interface RealClusterOptions {
  /** The number of nodes. The default is three. */
  readonly nodes?: number;
  readonly timings?: Readonly<Record<string, number>>;
  readonly limits?: Readonly<Record<string, number | string>>;
  /** The abuse limits, under their key in the configuration. */
  readonly strangers?: Readonly<Record<string, number | readonly string[]>>;
  readonly storage?: Readonly<Record<string, number>>;
  /** If set, the nodes also listen for TLS, with this certificate. */
  readonly tls?: { readonly certFile: string; readonly keyFile: string };
  /** The name of a `site`. The nodes then have TLS ports and a port for redirects, but no certificate yet. */
  readonly site?: string;
  /** Further environment variables for the nodes. */
  readonly variables?: Readonly<Record<string, string>>;
  /** The cluster secret. With `host`, `publicUrl` or `site`, which need one, the default is a random one. */
  readonly secret?: string;
  /** The file chooses open sign-up, which a secret would otherwise end. This omits the key. */
  readonly signUp?: 'unset';
  /** Set it to `everywhere` if a cluster with a secret needs accounts without a password. */
  readonly openAccounts?: 'everywhere';
  /** The address of the client and HTTP ports, if it is not 127.0.0.1. */
  readonly host?: string | undefined;
  /** The URL for browsers, if it is not each node's own address. */
  readonly publicUrl?: string;
  /** Whether the nodes listen for IRC clients. */
  readonly irc?: boolean;
  /** Whether the nodes also support the unreleased version of the rules, to which a new cluster switches. */
  readonly nextRules?: boolean;
  /** Whether the nodes have the V8 flags of production. Set it in tests that measure memory or time. */
  readonly tuned?: boolean;
  /** Whether the test will use `disks`. */
  readonly faultyDisks?: boolean;
}

/** Runs nodes n1, n2, … as real processes, with their configuration and data in a temporary folder. */
export class RealCluster {
  readonly folder: string;
  readonly config: ClusterConfig;
  readonly ids: readonly string[];
  /** The ports of this cluster and of nodes that join it. They stay reserved until `remove`. */
  readonly ports: ReservedPorts;
  /** The entry point of the nodes' program, if it has the unreleased rules. It also runs as `conclave`. */
  readonly nextProgram: string | undefined;
  readonly #disks: FaultyDisks | undefined;
  readonly #processes: LocalCluster;
  readonly #lines = new Map<string, string[]>();
  readonly #clients: LineClient[] = [];

  private constructor(
    folder: string,
    config: ClusterConfig,
    ports: ReservedPorts,
    launch: { readonly flags: readonly string[]; readonly variables: Readonly<Record<string, string>> },
    nextProgram?: string,
    disks?: FaultyDisks,
  ) {
    this.#disks = disks;
    this.nextProgram = nextProgram;
    this.folder = folder;
    this.ports = ports;
    this.config = config;
    this.ids = config.nodes.map(({ id }) => id);
    this.#processes = new LocalCluster({
      config,
      onLine: (node, line) => this.#linesOf(node).push(line),
      onExit: () => undefined,
      flags: launch.flags,
      variables: { ...launch.variables, ...disks?.variables },
      ...(nextProgram !== undefined && { program: nextProgram }),
    });
  }

  /** Writes the configuration, without starting any node. */
  static async prepare(options: RealClusterOptions = {}): Promise<RealCluster> {
    const {
      nodes: count = 3,
      limits = {},
      strangers,
      storage = {},
      tls,
      irc = false,
      publicUrl,
      site,
      variables = {},
      secret = (publicUrl ?? options.host ?? site) === undefined ? undefined : newSecret(),
    } = options;
    const reserved = new ReservedPorts();
    const hasTls = (tls ?? site) !== undefined;
    const portsPerNode =
      PLAIN_PORTS + (hasTls ? TLS_PORTS : 0) + (site === undefined ? 0 : 1) + (irc ? 1 : 0);
    const ports = await reserved.take(count * portsPerNode);
    const at = (index: number, host = '127.0.0.1'): string => `${host}:${ports[index]}`;
    const nodes = Array.from({ length: count }, (_, index) => {
      const first = index * portsPerNode;
      const plain = {
        id: `n${index + 1}`,
        peer: at(first),
        client: at(first + 1, options.host),
        http: at(first + 2, options.host),
        publicUrl,
        ...(site !== undefined && { redirect: at(first + PLAIN_PORTS + TLS_PORTS) }),
        ...(irc ? { irc: at(first + portsPerNode - 1) } : {}),
      };
      return hasTls
        ? { ...plain, clientTls: at(first + 3), https: at(first + 4), ircTls: at(first + 5) }
        : plain;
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
    const timings = { ...GENEROUS_TIMINGS, ...options.timings };
    const log = { segmentBytes: SEGMENT_BYTES, ...storage };
    const signUp = options.signUp === 'unset' ? undefined : 'open';
    const { openAccounts } = options;
    writeFileSync(
      file,
      JSON.stringify({
        nodes,
        signUp,
        openAccounts,
        timings,
        limits,
        strangers,
        storage: log,
        tls,
        site: site && { name: site },
        secretFile,
      }),
    );

    const nextProgram = options.nextRules
      ? await buildProgram(join(folder, 'program'), undefined, [withNextRules])
      : undefined;
    const flags = options.tuned ? NODE_FLAGS : SHORT_LIFE_FLAGS;
    const disks = options.faultyDisks ? new FaultyDisks(folder) : undefined;
    return new RealCluster(folder, loadConfig(file), reserved, { flags, variables }, nextProgram, disks);
  }

  /** Prepares a cluster, starts all nodes, and waits until they are ready and use the newest rules. */
  static async launch(options: RealClusterOptions = {}): Promise<RealCluster> {
    const cluster = await RealCluster.prepare(options);
    try {
      cluster.startAll();
      await cluster.untilReady();
      await cluster.untilNewestRules();
    } catch (error) {
      const logs = cluster.ids.flatMap((id) => cluster.linesOf(id).map((line) => `${id} | ${line}`));
      await cluster.remove();
      throw new Error(`the cluster did not come up:\n${logs.join('\n')}`, { cause: error });
    }
    return cluster;
  }

  /**
   * Waits until all nodes use the newest rules that each of their programs has. A new cluster switches to
   * them after its first election.
   */
  async untilNewestRules(): Promise<void> {
    await until('all nodes use the newest rules', async () => {
      const all = await Promise.all(this.ids.map(async (id) => (await this.status(id))?.versions));
      const newest = Math.min(...all.map((it) => it?.highestReadable ?? 0));
      return all.every((it) => it?.behaviour === newest);
    });
  }

  startAll(): void {
    this.#processes.startAll();
  }

  /** Starts one node. `program` is the entry point of another release to run. */
  start(id: string, program?: string): NodeProcess {
    return this.#processes.start(this.node(id), program);
  }

  /** Waits until every running node is ready. */
  async untilReady(): Promise<void> {
    for (const { id } of this.#running()) await this.untilNodeReady(id);
  }

  async untilNodeReady(id: string): Promise<void> {
    const { http } = this.node(id);
    await until(`${id} is ready`, async () => {
      if (this.process(id).hasExited) throw new Error(await this.#describeExit(id));
      return checkReady(http);
    });
  }

  async #describeExit(id: string): Promise<string> {
    const process = this.process(id);
    const { code, signal } = await process.exited;
    const why = process.failure?.sentence ?? this.linesOf(id).join('\n');
    return `${id} has ended with ${signal ?? `exit code ${code}`}: ${why}`;
  }

  /** Sends a terminating signal to a node, and waits until its process has exited. */
  async kill(id: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<NodeExit> {
    this.process(id).signal(signal);
    return this.untilEnded(id);
  }

  async killAll(signal: NodeJS.Signals = 'SIGKILL'): Promise<readonly NodeExit[]> {
    const running = this.#running();
    for (const { child } of running) child.signal(signal);
    return Promise.all(running.map(({ id }) => this.untilEnded(id)));
  }

  /** Freezes or resumes a node's process. */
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

  get disks(): FaultyDisks {
    if (this.#disks === undefined) throw new Error('the cluster needs the option faultyDisks');
    return this.#disks;
  }

  dataDir(id: string): string {
    return nodeDataDir(this.config, this.node(id).id);
  }

  /** Returns all lines that a node has printed, across restarts. */
  linesOf(id: string): readonly string[] {
    return this.#linesOf(id);
  }

  /**
   * Waits for a log line that contains the text, after the first `skipLines` lines. Throws if the node exits
   * first.
   */
  untilLogged(id: string, text: string, skipLines = 0): Promise<string> {
    return until(`${id} says: ${text}`, async () => {
      const { hasExited: isOver } = this.process(id);
      const line = this.linesOf(id)
        .slice(skipLines)
        .find((candidate) => candidate.includes(text));
      if (line === undefined && isOver) throw new Error(await this.#describeExit(id));
      return line;
    });
  }

  /** The keys of an operator on this machine. */
  get credentials(): readonly Credentials[] {
    return operatorCredentials({ config: this.config.file });
  }

  /** Returns undefined if the node does not respond. */
  async status(id: string, credentials?: readonly Credentials[]): Promise<NodeStatus | undefined> {
    const node = this.node(id);
    const answer = await queryNode(node.id, node.http, credentials);
    return answer.kind === 'up' ? answer.status : undefined;
  }

  /** Waits until a majority follows one leader, and returns its ID. */
  leader(): Promise<string> {
    return until('there is a leader', async () => {
      const { healthy, leader } = await this.#processes.verdict();
      return healthy && leader !== null ? leader : undefined;
    });
  }

  /** Returns the ID of a node that is not the leader. */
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
      const statuses = await Promise.all(this.ids.map((id) => this.status(id, this.credentials)));
      const indexes = new Set(statuses.map((status) => status?.appliedIndex));
      return indexes.size === 1 && !indexes.has(undefined)
        ? statuses.map((status) => status?.stateHash ?? '')
        : undefined;
    });
  }

  /**
   * Waits until a node is ready, votes, knows a leader, and no longer suspects that its log is incomplete.
   */
  async untilVoting(id: string): Promise<void> {
    await this.untilNodeReady(id);
    await until(`${id} votes and is known by its folder`, async () => {
      const status = await this.status(id);
      return status?.standing === 'voting' && status.doubt === null && status.leader !== null;
    });
  }

  /** Connects to a node, and reads the greeting. `remove` closes the connection. */
  async connect(id: string): Promise<LineClient> {
    const client = await LineClient.connect(this.node(id).client);
    this.#clients.push(client);
    return client;
  }

  /** Returns the node list for the client library, starting with `first`. */
  clientNodes(first: string): readonly ClientNode[] {
    return [first, ...this.others(first)].map((id) => ({ id, ...this.node(id).client }));
  }

  /** Kills all processes, closes all connections, and deletes the folder. */
  async remove(): Promise<void> {
    for (const client of this.#clients) client.destroy();
    this.#processes.kill();
    await Promise.all(this.#processes.processes.map((child) => child.exited));
    this.ports.release();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  #running(): readonly { readonly id: string; readonly child: NodeProcess }[] {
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
