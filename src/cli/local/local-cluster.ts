/*
 * Runs a cluster on this machine, for `conclave up`, `conclave demo` and tests. `LocalCluster` manages one
 * `NodeProcess` per configured node. The functions at the end deal with unlisted nodes, which are in the
 * configuration file but are not members of the cluster.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { conclaveCommand } from '../../base/shell-command.ts';
import type { ClusterConfig, NodeConfig } from '../../config/cluster-config.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { NodeAddresses, NodeMessage, ParentMessage } from '../node/node.ts';
import { queryFromSeeds, type ClusterAnswers } from '../api/query-cluster.ts';
import { checkReady } from '../api/query-node.ts';
import { judgeCluster, type Verdict } from '../diagnose/cluster-health.ts';
import { programFile } from '../../config/folders.ts';
import { HANGUP_VARIABLE, isHangupIgnored } from '../process-end.ts';
import { NODE_FLAGS, NODE_VARIABLES } from '../node/node-flags.ts';
import { formatAddress } from '../../config/address.ts';
import { configOption, inFolder, shellPath } from '../output.ts';

const POLL_EVERY_MS = 100;

interface LocalClusterOptions {
  readonly config: ClusterConfig;
  readonly onLine: (node: NodeId, line: string) => void;
  /** Called when a process exits, whether or not it was asked to. */
  readonly onExit: (process: NodeProcess, exit: NodeExit) => void;
  /** A script to run instead of Conclave, for tests. */
  readonly program?: string;
  /**
   * The V8 flags with which to run `program`. Another release may need other flags than this one's
   * `NODE_FLAGS`.
   */
  readonly flags?: readonly string[];
  /** Further environment variables for the nodes. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** Runs all nodes of a configuration as child processes. Nodes are not restarted automatically. */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #processes = new Map<NodeId, NodeProcess>();
  readonly #addresses = new Map<NodeId, NodeAddresses>();

  constructor(options: LocalClusterOptions) {
    this.#options = options;
  }

  /** Starts every node. */
  startAll(): void {
    for (const node of this.#options.config.nodes) this.start(node);
  }

  /** Starts or restarts one node. Tests may pass another `program`. */
  start(
    { id }: NodeConfig,
    program = this.#options.program,
    flags = this.#options.flags ?? NODE_FLAGS,
  ): NodeProcess {
    const { config, onLine, onExit, variables = {} } = this.#options;
    const process = new NodeProcess({
      node: id,
      configFile: config.file,
      // A data folder that does not come from the configuration file must be passed on.
      ...(config.dataDirSource === 'file' ? {} : { dataDir: config.dataDir }),
      onLine: (line) => onLine(id, line),
      ...(program === undefined ? {} : { program }),
      flags,
      variables,
    });

    this.#processes.set(id, process);
    void process.started.then((addresses) => this.#addresses.set(id, addresses));
    void process.exited.then((exit) => onExit(process, exit));
    return process;
  }

  /** The newest process of each node, in the order of the configuration. */
  get processes(): readonly NodeProcess[] {
    return this.#options.config.nodes.flatMap((node) => this.#processes.get(node.id) ?? []);
  }

  process(node: NodeId): NodeProcess | undefined {
    return this.#processes.get(node);
  }

  /** Returns the addresses that a node actually listens on; undefined until it has started. */
  addresses(node: NodeId): NodeAddresses | undefined {
    return this.#addresses.get(node);
  }

  /** Returns the cluster's health, as `conclave status` computes it. */
  async verdict(): Promise<Verdict> {
    return judgeCluster((await this.#queryNodes()).answers);
  }

  /**
   * Returns the started nodes that are not members according to the log; empty while the members are unknown.
   */
  async unlistedNodes(): Promise<readonly UnlistedNode[]> {
    return unlistedAmong([...this.#processes.keys()], await this.#queryNodes());
  }

  /**
   * Waits until a majority follows a leader, all running local nodes listen, and those that are members are
   * ready and follow that leader.
   * @throws if the signal aborts.
   */
  async untilReady(signal: AbortSignal): Promise<Verdict> {
    for (;;) {
      const haveStarted = this.#running.every(({ node }) => this.#addresses.has(node));
      const clusterStatus = await this.#queryNodes();
      const verdict = judgeCluster(clusterStatus.answers);
      const members = this.#running.filter(({ node }) => isMember(node, clusterStatus));
      const areFollowing = members.every(({ node }) => followsLeader(clusterStatus, node, verdict));
      if (haveStarted && verdict.healthy && areFollowing && (await this.#areReady(members))) return verdict;
      await sleep(POLL_EVERY_MS, undefined, { signal });
    }
  }

  stop(): Promise<void> {
    return stopAll(this.processes);
  }

  kill(): void {
    killAll(this.processes);
  }

  get #running(): readonly NodeProcess[] {
    return this.processes.filter((process) => !process.hasExited);
  }

  /**
   * Fetches the status of the configured nodes at their actual addresses, and of the cluster's other members.
   */
  #queryNodes(): Promise<ClusterAnswers> {
    return queryFromSeeds(
      this.#options.config.nodes.map(({ id, http }) => ({
        id,
        http: this.#addresses.get(id)?.http ?? http,
      })),
    );
  }

  async #areReady(processes: readonly NodeProcess[]): Promise<boolean> {
    const ready = await Promise.all(processes.map((process) => this.#isReady(process.node)));
    return ready.every(Boolean);
  }

  async #isReady(node: NodeId): Promise<boolean> {
    const addresses = this.#addresses.get(node);
    return addresses !== undefined && (await checkReady(addresses.http));
  }
}

function followsLeader({ answers }: ClusterAnswers, node: NodeId, { leader, term }: Verdict): boolean {
  return answers.some(
    (answer) =>
      answer.kind === 'up' &&
      answer.node === node &&
      answer.status.leader === leader &&
      answer.status.term === term,
  );
}

const BIN = programFile('bin/conclave.js');

export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

interface NodeProcessOptions {
  readonly node: NodeId;
  readonly configFile: string;
  /** The data folder, if it differs from the configuration. */
  readonly dataDir?: string;
  /** Called with each line of standard output or standard error, without its newline. */
  readonly onLine: (line: string) => void;
  /** The script that is run with `node ID --config FILE`. Only tests override it. */
  readonly program?: string;
  /** The V8 flags. Default: `NODE_FLAGS`. */
  readonly flags?: readonly string[];
  /** Further environment variables. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** A node that runs as a direct child process, without a wrapper. */
export class NodeProcess {
  readonly node: NodeId;
  /** Resolves when the process has ended and all that it wrote has been read. */
  readonly exited: Promise<NodeExit>;
  /** Resolves once the node listens. Stays pending if it fails before that. */
  readonly started: Promise<NodeAddresses>;
  readonly #child: ChildProcess;
  #failure: { readonly sentence: string; readonly exitCode: number } | null = null;
  #hasExited = false;

  constructor(options: NodeProcessOptions) {
    this.node = options.node;
    const args = [
      ...(options.flags ?? NODE_FLAGS),
      options.program ?? BIN,
      'node',
      options.node,
      '--config',
      options.configFile,
      ...(options.dataDir === undefined ? [] : ['--data', options.dataDir]),
    ];

    const child = spawn(process.execPath, args, {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      // `NODE_VARIABLES` tunes the allocator. Under `nohup`, the child is told to ignore SIGHUP too.
      env: {
        ...NODE_VARIABLES,
        ...process.env,
        ...options.variables,
        ...(isHangupIgnored() ? { [HANGUP_VARIABLE]: '1' } : {}),
      },
    });
    this.#child = child;
    readLines(child.stdout, options.onLine);
    readLines(child.stderr, options.onLine);

    // Over IPC, the node sends either its addresses or the reason why it failed.
    this.started = new Promise((resolve) => {
      child.on('message', (message) => {
        const nodeMessage = message as NodeMessage;
        if (nodeMessage.kind === 'started') resolve(nodeMessage.addresses);
        else this.#failure = nodeMessage;
      });
    });

    this.exited = new Promise((resolve) => {
      child.once('error', (error) => {
        this.#failure ??= { sentence: `cannot be started: ${error.message}`, exitCode: 1 };
        this.#hasExited = true;
        resolve({ code: null, signal: null });
      });
      child.once('close', (code, signal) => {
        this.#hasExited = true;
        resolve({ code, signal });
      });
    });
  }

  /** 0 if the process could not be spawned. */
  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get hasExited(): boolean {
    return this.#hasExited;
  }

  /** The failure that the node reported before it exited, if any. */
  get failure(): { readonly sentence: string; readonly exitCode: number } | null {
    return this.#failure;
  }

  signal(signal: NodeJS.Signals): void {
    if (!this.#hasExited) this.#child.kill(signal);
  }

  send(message: ParentMessage): void {
    // Ignore errors, because the child may be exiting right now.
    if (this.#child.connected) this.#child.send(message, () => undefined);
  }
}

function readLines(stream: Readable | null, onLine: (line: string) => void): void {
  if (stream !== null) createInterface({ input: stream, crlfDelay: Infinity }).on('line', onLine);
}

const GRACE_MS = 10_000;

/** Sends SIGTERM to all processes, and waits for them. Kills those that still run after ten seconds. */
async function stopAll(processes: readonly NodeProcess[]): Promise<void> {
  for (const child of processes) child.signal('SIGTERM');
  // A paused process handles SIGTERM only after it resumes.
  for (const child of processes) child.signal('SIGCONT');
  const timer = setTimeout(() => killAll(processes), GRACE_MS);
  await Promise.all(processes.map((child) => child.exited));
  clearTimeout(timer);
}

/** Kills all processes at once. */
function killAll(processes: readonly NodeProcess[]): void {
  for (const child of processes) child.signal('SIGKILL');
}

/** A node that is in the configuration, but is not a member according to the log. */
export interface UnlistedNode {
  readonly id: NodeId;
  /**
   * `removed` if the node has a cluster ID, and so was once a member. Otherwise it may be a new node that was
   * not added yet.
   */
  readonly past: 'removed' | 'unknown';
}

/** Whether a node is a member. While the members are unknown, every node counts as one. */
function isMember(node: NodeId, { members }: Pick<ClusterAnswers, 'members'>): boolean {
  return members.length === 0 || members.some(({ id }) => id === node);
}

/** Returns those of the nodes that are not members. Pure. */
function unlistedAmong(nodes: readonly NodeId[], clusterStatus: ClusterAnswers): readonly UnlistedNode[] {
  return nodes
    .filter((node) => !isMember(node, clusterStatus))
    .map((id) => {
      const answer = clusterStatus.answers.find(({ node }) => node === id);
      const hasClusterId = answer?.kind === 'up' && answer.status.clusterId !== null;
      return { id, past: hasClusterId ? 'removed' : 'unknown' };
    });
}

/** Returns advice about a node that is not a member, worded to follow the node's name in a sentence. */
export function unlistedAdvice({ id, past }: UnlistedNode, config: ClusterConfig, folder: string): string {
  const file = shellPath(config.file, folder);
  if (past === 'removed') return `is no longer in the cluster: remove it from ${file}`;
  return `is not a member of the cluster: remove it from ${file}, or add it: ${addMemberCommand(id, config, folder)}`;
}

function addMemberCommand(id: NodeId, config: ClusterConfig, folder: string): string {
  const node = config.nodes.find((candidate) => candidate.id === id);
  const addresses =
    node === undefined
      ? {}
      : {
          peer: formatAddress(node.peer),
          client: formatAddress(node.client),
          http: formatAddress(node.http),
        };
  return inFolder(
    folder,
    conclaveCommand('members add', [id], { ...addresses, ...configOption(config, folder) }),
  );
}
