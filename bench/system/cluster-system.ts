import { ChatLoad } from '../../src/cli/local/chat-load.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { queryNode } from '../../src/cli/api/query-node.ts';
import { LocalCluster } from '../../src/cli/local/local-cluster.ts';
import { NODE_FLAGS } from '../../src/cli/node/node-flags.ts';
import type { Address } from '../../src/config/address.ts';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { flagsOf } from '../releases/release.ts';
import { makeBenchFolder, type BenchFolder } from './bench-folder.ts';
import type { LoadKind, LoadSource, System } from './system.ts';

/** Offline recipients. There are many, so that no single mailbox dominates the measurement. */
const MAILBOXES = 256;
const TEXT_LENGTH = 100;
const START_WITHIN_MS = 300_000;

export interface ClusterStart {
  readonly nodes?: number;
  /** Overrides the default storage settings. */
  readonly storage?: Readonly<Record<string, number>>;
  /** Whether traffic between nodes is encrypted. */
  readonly peers?: 'plain' | 'encrypted';
  /** Replaces the default interval of the leader's heartbeats. */
  readonly heartbeatMs?: number | undefined;
  /** The file `bin/conclave.js` of another release. */
  readonly program?: string;
  /** V8 flags that follow the release's own, and therefore override them. */
  readonly extraFlags?: readonly string[];
  /** Cancels the start. */
  readonly signal?: AbortSignal;
}

/** A cluster of real nodes, each a process of its own, started as an operator would. */
export class ClusterSystem implements System {
  readonly name: string;
  readonly folder: BenchFolder;
  readonly cluster: LocalCluster;
  /** The nodes' last log lines, shown after a failure. */
  readonly #logLines: string[];

  private constructor(name: string, folder: BenchFolder, cluster: LocalCluster, logLines: string[]) {
    this.name = name;
    this.folder = folder;
    this.cluster = cluster;
    this.#logLines = logLines;
  }

  static async start({
    nodes = 3,
    storage = {},
    peers = 'plain',
    heartbeatMs,
    program,
    extraFlags = [],
    signal,
  }: ClusterStart = {}): Promise<ClusterSystem> {
    const releaseFlags = program === undefined ? NODE_FLAGS : await flagsOf(program);
    // The nodes run in the mode that Conclave ships with.
    const folder = await makeBenchFolder(nodes, storage, peers, heartbeatMs);

    const logLines: string[] = [];
    const onLine = (node: string, line: string): void =>
      void logLines.splice(0, logLines.push(`${node} | ${line}`) - 50);
    const nodeExited = new AbortController();
    const cluster = new LocalCluster({
      config: folder.config,
      onLine,
      onExit: ({ node, failure }, exit) => {
        onLine(node, `exited: ${failure?.sentence ?? exit.signal ?? `code ${exit.code}`}`);
        nodeExited.abort();
      },
      flags: [...releaseFlags, ...extraFlags],
      ...(program !== undefined && { program }),
    });
    const system = new ClusterSystem(
      nodes === 3 ? 'conclave' : `conclave, ${nodes} nodes`,
      folder,
      cluster,
      logLines,
    );

    cluster.startAll();
    try {
      const signals = [AbortSignal.timeout(START_WITHIN_MS), nodeExited.signal, ...(signal ? [signal] : [])];
      await cluster.untilReady(AbortSignal.any(signals));
    } catch (error) {
      await system.stop();
      throw new Error(`the cluster did not come up:\n${logLines.join('\n')}`, { cause: error });
    }
    return system;
  }

  get config(): ClusterConfig {
    return this.folder.config;
  }

  get pids(): readonly number[] {
    return this.cluster.processes.filter((process) => !process.hasExited).map(({ pid }) => pid);
  }

  /** The leader's index in `config.nodes`. Waits until there is a leader. */
  async leader(): Promise<number> {
    const { leader } = await this.cluster.untilReady(AbortSignal.timeout(START_WITHIN_MS));
    return this.config.nodes.findIndex(({ id }) => id === leader);
  }

  /** Prepares the accounts for a load. Texts have 100 characters by default. */
  async load(kind: LoadKind, textLength = TEXT_LENGTH): Promise<LoadSource> {
    const addresses = this.config.nodes.map(({ client }) => client);
    const leader = await this.leader();
    const nodes = [...addresses.slice(leader), ...addresses.slice(0, leader)];
    const load = new ChatLoad({
      nodes: whereClientsAre(kind, nodes),
      recipients: kind.recipients,
      mailboxes: kind.recipients === 'offline' ? MAILBOXES : 0,
      textLength,
    });
    await load.prepare();
    return load;
  }

  /**
   * Waits until all nodes have applied the same index, and returns the number of stored messages. Throws if
   * their states differ.
   */
  async stored(): Promise<number> {
    // Only operators see a node's hash.
    const keys = operatorCredentials({ config: this.config.file });
    for (;;) {
      const answers = await Promise.all(this.config.nodes.map(({ id, http }) => queryNode(id, http, keys)));
      const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
      const [first] = up;
      if (
        first !== undefined &&
        up.length === answers.length &&
        up.every((it) => it.appliedIndex === first.appliedIndex)
      ) {
        if (up.some((it) => it.stateHash !== first.stateHash))
          throw new Error('the nodes hold different states');
        return first.messages;
      }
      this.#assertAlive();
    }
  }

  async stop(): Promise<void> {
    this.cluster.kill();
    await Promise.all(this.cluster.processes.map((process) => process.exited));
    this.folder.remove();
  }

  #assertAlive(): void {
    if (this.pids.length < this.config.nodes.length)
      throw new Error(`a node has ended:\n${this.#logLines.join('\n')}`);
  }
}

/** `nodes`: the leader first. */
function whereClientsAre({ clients }: LoadKind, nodes: readonly Address[]): readonly Address[] {
  switch (clients) {
    case 'on the leader':
      return nodes.slice(0, 1);
    case 'on the followers':
      return nodes.slice(1);
    case 'on all nodes':
      return nodes;
    default:
      return clients satisfies never;
  }
}
