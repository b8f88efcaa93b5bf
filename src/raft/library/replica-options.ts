/// <reference lib="esnext.disposable" preserve="true" />
import { isUint8Array } from 'node:util/types';
import { describeValue, unknownOptionMessage, type OptionNames } from '../../base/arguments.ts';
import { MIB } from '../../base/units.ts';
import type { Observer } from '../driver/node-status.ts';
import type { PeerAddress, PeerNetwork, PeerNetworkListener } from '../driver/peers.ts';
import type { DiskAlarm } from '../runtime/raft-folder.ts';
import type { RaftSettings } from '../driver/cluster-node.ts';
import { MAX_CHUNK_BYTES } from '../driver/frames.ts';
import { MAX_NAME_CHARACTERS, classifyNodeName } from '../driver/node-name.ts';
import type { NodeId, StateMachine } from '../../base/ordered-log.ts';
import { copyData } from './copies.ts';
import type { ReplicaWarning } from './warnings.ts';

/*
 * What a caller passes to `startReplica`, and the code that checks and adapts it. In order: the options, the
 * Raft settings derived from them, the state machine (`ReplicaMachine`), and the network (`ReplicaNetwork`).
 * A *tick* is the unit of all of a replica's timers.
 */

/** The options are invalid. Nothing was opened or changed. */
export class ReplicaOptionsError extends Error {
  override readonly name = 'ReplicaOptionsError';
  readonly code = 'BAD_OPTIONS';
}

/** Throws `ReplicaOptionsError` if the function `owner` gets an option that is not `known`. */
export function assertKnownOptions(owner: string, options: unknown, known: object): void {
  const message = unknownOptionMessage(owner, options, known);
  if (message !== null) throw new ReplicaOptionsError(message);
}

const MAX_NODES = 7;
/** The longest delay that a Node timer supports. */
const MAX_TICK_MS = 2 ** 31 - 1;

/** The options of `startReplica`. */
export interface ReplicaOptions<Result> {
  /** The name of this node: one of `nodes`. */
  readonly id: string;
  /**
   * The names of the cluster's 1 to 7 initial nodes, each 1 to 255 Latin-1 characters. Use the same list on
   * every node. Once the cluster exists, its log defines the membership, and a replica with a different list
   * still takes part.
   */
  readonly nodes: readonly string[];
  /**
   * Never create a cluster. With an empty folder, the node waits for a leader that has it as a member. Set it
   * on every node of a cluster that grows from one, and create that cluster with `foundCluster`.
   */
  readonly joining?: boolean;
  /** This node's data folder. Created if it is missing. */
  readonly folder: string;
  /**
   * The state machine to replicate. Give each replica its own new instance, which is then restored from the
   * folder.
   */
  readonly machine: ReplicaMachine<Result>;
  /**
   * The initial data for a new cluster's state machine. All nodes use the value of the node whose name sorts
   * first. Empty by default.
   */
  readonly genesis?: Uint8Array;
  /**
   * Creates the network, given the listener for incoming events: `tcpNetwork` of `conclave/raft/tcp`, or your
   * own. A network with `Symbol.asyncDispose` is closed with the replica. Close any other yourself after the
   * replica has stopped.
   */
  readonly network: (listener: PeerNetworkListener) => ReplicaNetwork | Promise<ReplicaNetwork>;
  /** Called synchronously with every event. It must neither throw nor call the replica. */
  readonly observer?: Observer;
  /**
   * Called when disk writes fail temporarily, and when they work again. By default, a process warning is
   * emitted.
   */
  readonly onDiskAlarm?: (alarm: DiskAlarm) => void;
  /**
   * Called with the new leader, or with null when none is known. It is never called from inside the replica,
   * so it may call the replica.
   */
  readonly onLeaderChanged?: (leader: string | null, term: number) => void;
  /** Called with problems that do not stop the replica. By default, each is emitted as a process warning. */
  readonly onWarning?: (warning: ReplicaWarning) => void;
  /** The resolution of all timers, in milliseconds. At least 1. Default: 10. */
  readonly tickMs?: number;
  /**
   * A follower starts an election after a random time between one and two such timeouts without a message
   * from its leader. At least three heartbeats, and six by default. Make it ten round trips or more, and the
   * same on all nodes.
   */
  readonly electionTimeoutMs?: number;
  /**
   * The time between a leader's heartbeats: a sixth of `electionTimeoutMs` if that is given, otherwise five
   * ticks. The same on all nodes.
   */
  readonly heartbeatMs?: number;
  /**
   * A snapshot is taken after this many bytes of log, or after a quarter of the last snapshot's size if that
   * is more. At least 1. Default: 64 MiB. A quarter of this value stays in the log after each snapshot. A
   * command larger than a log file (16 MiB) gets its own file.
   */
  readonly snapshotEveryBytes?: number;
}

export const REPLICA_OPTIONS: OptionNames<ReplicaOptions<unknown>> = {
  id: true,
  nodes: true,
  joining: true,
  folder: true,
  machine: true,
  genesis: true,
  network: true,
  observer: true,
  onDiskAlarm: true,
  onLeaderChanged: true,
  onWarning: true,
  tickMs: true,
  electionTimeoutMs: true,
  heartbeatMs: true,
  snapshotEveryBytes: true,
};

/**
 * Copies valid options, because a replica reads them long after the call. They may be an instance of a class,
 * so inherited ones count, and methods keep their `this`.
 */
export function copyOptions<Result>(options: ReplicaOptions<Result>): ReplicaOptions<Result> {
  const copy: Record<string, unknown> = {};
  for (const name of Object.keys(REPLICA_OPTIONS)) {
    const value: unknown = Reflect.get(options, name);
    if (name === 'machine') copy[name] = value;
    else copy[name] = typeof value === 'function' ? value.bind(options) : copyData(value);
  }
  return copy as unknown as ReplicaOptions<Result>;
}

/** Throws `ReplicaOptionsError`. */
export function assertReplicaOptions<Result>(options: ReplicaOptions<Result>): void {
  if (typeof options !== 'object' || options === null)
    throw new ReplicaOptionsError(`startReplica takes an object of options, not ${describeValue(options)}.`);

  // The node and its state. Callers in JavaScript may pass anything, so the types are checked too.
  const { id, nodes, folder, machine, genesis, tickMs = 1, snapshotEveryBytes = 1 } = options;
  assertNodes(id, nodes);
  assertReplicaFolder(folder);
  if (options.joining !== undefined && typeof options.joining !== 'boolean')
    throw new ReplicaOptionsError(`joining must be true or false, not ${describeValue(options.joining)}.`);
  assertReplicaMachine(machine);
  if (genesis !== undefined && !isUint8Array(genesis))
    throw new ReplicaOptionsError(`genesis must be a Uint8Array, not ${describeValue(genesis)}.`);

  // The callbacks.
  if (typeof options.network !== 'function')
    throw new ReplicaOptionsError(
      `network must be a function that creates the network, such as tcpNetwork(…) from conclave/raft/tcp, not ${describeValue(options.network)}.`,
    );
  for (const name of ['observer', 'onDiskAlarm', 'onLeaderChanged', 'onWarning'] as const)
    if (options[name] !== undefined && typeof options[name] !== 'function')
      throw new ReplicaOptionsError(`${name} must be a function, not ${describeValue(options[name])}.`);

  // The numbers. An omitted one passes, through the default of 1 above.
  assertAtLeastOne('tickMs', tickMs);
  if (tickMs > MAX_TICK_MS)
    throw new ReplicaOptionsError(`tickMs must be at most ${MAX_TICK_MS}, not ${tickMs}.`);
  assertAtLeastOne('snapshotEveryBytes', snapshotEveryBytes);
  // Called only to check the timings.
  settingsFromOptions(options);
}

export const DEFAULT_TICK_MS = 10;

/**
 * The settings for these options. Waits that depend on the network grow with the election timeout. Throws
 * `ReplicaOptionsError`.
 */
export function settingsFromOptions<Result>(options: ReplicaOptions<Result>): RaftSettings {
  const { tickMs = DEFAULT_TICK_MS } = options;
  const defaults = replicaSettings(options.snapshotEveryBytes);
  const { electionTicks, heartbeatTicks } = timingsOf(options, tickMs, defaults.heartbeatTicks);

  // With twice the default election timeout, the other waits double too. They never shrink.
  const scaled = (ticks: number): number =>
    Math.ceil(ticks * Math.max(1, electionTicks / defaults.electionTicks));
  const { silenceTicks, stopPhaseTicks, snapshots } = defaults;
  return {
    ...defaults,
    electionTicks,
    heartbeatTicks,
    splitsEntries: true,
    silenceTicks: scaled(silenceTicks),
    stopPhaseTicks: scaled(stopPhaseTicks),
    snapshots: {
      ...snapshots,
      resendTicks: scaled(snapshots.resendTicks),
      stallTicks: scaled(snapshots.stallTicks),
    },
  };
}

/** If only one of the two timings is given, the other follows from this ratio. */
const HEARTBEATS_PER_TIMEOUT = 6;

/** Converts the election timeout and the heartbeat interval to ticks. Throws `ReplicaOptionsError`. */
function timingsOf(
  options: Pick<ReplicaOptions<unknown>, 'electionTimeoutMs' | 'heartbeatMs'>,
  tickMs: number,
  defaultHeartbeatTicks: number,
): Pick<RaftSettings, 'electionTicks' | 'heartbeatTicks'> {
  const ticksOf = (name: 'electionTimeoutMs' | 'heartbeatMs'): number | undefined => {
    const ms = options[name];
    if (ms === undefined) return undefined;
    if (typeof ms === 'number' && ms >= tickMs && ms <= MAX_TICK_MS) return Math.round(ms / tickMs);
    throw new ReplicaOptionsError(
      `${name} must be from tickMs (${tickMs}) to ${MAX_TICK_MS}, not ${describeValue(ms)}.`,
    );
  };
  const givenHeartbeat = ticksOf('heartbeatMs');
  const givenElection = ticksOf('electionTimeoutMs');

  const electionTicks = givenElection ?? HEARTBEATS_PER_TIMEOUT * (givenHeartbeat ?? defaultHeartbeatTicks);
  const heartbeatTicks = givenHeartbeat ?? Math.max(1, Math.floor(electionTicks / HEARTBEATS_PER_TIMEOUT));

  if (electionTicks < 3 * heartbeatTicks)
    throw new ReplicaOptionsError(
      `electionTimeoutMs must be at least three heartbeats (${3 * heartbeatTicks * tickMs}), not ${electionTicks * tickMs}.`,
    );
  return { electionTicks, heartbeatTicks };
}

export function assertReplicaFolder(folder: unknown): void {
  if (typeof folder !== 'string' || folder === '')
    throw new ReplicaOptionsError(`folder must be the path of a folder, not ${describeValue(folder)}.`);
}

export function assertNodes(id: string, nodes: readonly string[]): void {
  if (!Array.isArray(nodes))
    throw new ReplicaOptionsError(
      `nodes must be an array with the names of all nodes, not ${describeValue(nodes)}.`,
    );
  if (nodes.length < 1 || nodes.length > MAX_NODES)
    throw new ReplicaOptionsError(`nodes must name 1 to ${MAX_NODES} nodes, not ${nodes.length}.`);

  for (const name of nodes as readonly unknown[]) {
    if (typeof name !== 'string')
      throw new ReplicaOptionsError(`The name of a node must be a string, not ${describeValue(name)}.`);
    if (classifyNodeName(name) === 'invalid')
      throw new ReplicaOptionsError(
        `The name of a node must have 1 to ${MAX_NAME_CHARACTERS} characters, not ${name.length}.`,
      );
  }

  if (new Set(nodes).size < nodes.length)
    throw new ReplicaOptionsError(`nodes contains a name twice: ${nodes.join(', ')}.`);
  if (!nodes.includes(id))
    throw new ReplicaOptionsError(`id must be one of nodes (${nodes.join(', ')}), not ${id}.`);
}

function assertAtLeastOne(name: string, value: unknown): void {
  // The negated comparison also rejects NaN.
  if (typeof value !== 'number' || !(value >= 1))
    throw new ReplicaOptionsError(`${name} must be at least 1, not ${describeValue(value)}.`);
}

const SNAPSHOT_EVERY_BYTES = 64 * MIB;
/** The size of one file of the log. */
export const SEGMENT_BYTES = 16 * MIB;

/**
 * Returns the settings that `startReplica` uses, for ticks of 10 ms. Use them as a basis for your own
 * `ClusterNode`. `startReplica` also turns on `splitsEntries`, which lets the node pause between two commands
 * of an entry. Do that in your own node only if the machine's `stateHash` is fast, because the node then
 * calls it before each batch of commands.
 * @param snapshotEveryBytes bytes of log after which a snapshot is taken, unless a quarter of the last
 *   snapshot's size is more.
 */
export const replicaSettings = (snapshotEveryBytes: number = SNAPSHOT_EVERY_BYTES): RaftSettings => ({
  electionTicks: 30,
  heartbeatTicks: 5,
  silenceTicks: 300,
  stopPhaseTicks: 100,
  maxUncommittedBytes: 64 * MIB,
  maxAppendBytes: 256 * 1024,
  maxInflightBytes: 8 * MIB,
  putOffBytes: 16 * 1024,
  snapshots: {
    everyLogBytes: snapshotEveryBytes,
    logPerSnapshotByte: 1 / 4,
    jitter: 1 / 2,
    trailingBytes: Math.floor(snapshotEveryBytes / 4),
    chunkBytes: MAX_CHUNK_BYTES,
    windowBytes: 512 * 1024,
    resendTicks: 60,
    stallTicks: 600,
    transferTicks: 60_000,
  },
  submitter: {
    waitingCommands: 100_000,
    waitingBytes: 64 * MIB,
    windowCommands: 16_384,
    batchCommands: 4_096,
    batchBytes: 64 * 1024,
  },
});

/** The methods that a state machine may omit. */
export type OptionalMethod = 'genesis' | 'incarnationChanged' | 'stateHash' | 'behaviourChanged';

/**
 * The state machine that `startReplica` needs. Only `apply`, `takeSnapshot` and `beginRestore` are required.
 * Without `stateHash`, replicas cannot be compared. Each call of the replica's `status()` calls
 * `stateHash`, so maintain the hash incrementally instead of recomputing it.
 *
 * Every method must be synchronous. Unlike a `StateMachine` on a `ClusterNode`, it gets copies of commands
 * and pieces, which it may keep and change.
 */
export interface ReplicaMachine<Result>
  extends
    Omit<StateMachine<Result>, OptionalMethod | 'takeSnapshot'>,
    Partial<Pick<StateMachine<Result>, OptionalMethod>> {
  /**
   * Returns a point-in-time snapshot for `beginRestore` on any replica, as an array, generator or other
   * iterator of pieces of any size. Commands applied during the iteration must not appear in it. A piece must
   * stay valid until the next one is requested.
   */
  takeSnapshot(): Iterable<Uint8Array> | Iterator<Uint8Array, unknown>;
}

const REQUIRED_METHODS = ['apply', 'takeSnapshot', 'beginRestore'] as const;
const OPTIONAL_METHODS: readonly OptionalMethod[] = [
  'genesis',
  'incarnationChanged',
  'stateHash',
  'behaviourChanged',
];

/** Throws `ReplicaOptionsError` if `machine` is not a state machine. */
export function assertReplicaMachine(machine: unknown): void {
  if (typeof machine !== 'object' || machine === null)
    throw new ReplicaOptionsError(
      `machine must be the state machine to replicate, an object with ${REQUIRED_METHODS.join(', ')}, not ${describeValue(machine)}.`,
    );

  const methods = machine as Readonly<Record<string, unknown>>;
  for (const name of REQUIRED_METHODS)
    if (typeof methods[name] !== 'function')
      throw new ReplicaOptionsError(
        `machine must have a method ${name}, but ${name} is ${describeValue(methods[name])}.`,
      );

  for (const name of [...OPTIONAL_METHODS, 'takeConcerned'])
    if (methods[name] !== undefined && typeof methods[name] !== 'function')
      throw new ReplicaOptionsError(`machine.${name} must be a method, not ${describeValue(methods[name])}.`);
}

/** A network for one replica. */
export interface ReplicaNetwork extends PeerNetwork {
  /**
   * The size of the largest command that it can carry, slightly below its frame limit. `propose` refuses
   * larger ones. Unlimited by default.
   */
  readonly maxCommandBytes?: number;
  /** Whether this address is valid for a new node of this name. By default, all addresses are. */
  readonly takesAddress?: (id: string, address: string) => boolean;
  /** Why it cannot connect to a node of this name, or null if it can. By default, all names are valid. */
  readonly nameProblem?: (id: string) => string | null;
  /** The address at which it reaches this node, if that is not the one in the cluster's log. */
  readonly addressOf?: (id: string) => string | undefined;
  /** Closes the network's connections. If present, the replica calls it once, when it stops or fails. */
  readonly [Symbol.asyncDispose]?: () => PromiseLike<void>;
}

/**
 * The networks that neither change nor reuse a frame or a greeting. They are spared the copies, which for a
 * large command would block the process.
 */
export const NETWORKS_WITHOUT_COPIES = new WeakSet<ReplicaNetwork>();

/**
 * A proxy for the real network, which is created after the node because it needs the node as its listener.
 * Frames and greetings pass between the two as copies, because the node shares them among peers, and reads
 * them after the call.
 */
export class DeferredNetwork implements PeerNetwork {
  #network: ReplicaNetwork | null = null;
  #peers: readonly PeerAddress[] | null = null;
  #closed: Promise<void> | null = null;

  /** Returns the listener to give to the real network. */
  listenerFor(node: Required<PeerNetworkListener>): Required<PeerNetworkListener> {
    return {
      greetingFor: (peer) => this.#copy(node.greetingFor(peer)),
      admit: (greeting) => node.admit(greeting),
      connected: (peer, greeting) => node.connected(peer, this.#copy(greeting)),
      accepted: (peer, greeting) => node.accepted(peer, this.#copy(greeting)),
      received: (from, frames) => node.received(from, this.#copy(frames)),
      disconnected: (peer, why) => node.disconnected(peer, why),
      refused: (peer, why) => node.refused(peer, why),
      dialFailed: (peer, why) => node.dialFailed(peer, why),
      unreachable: (peer) => node.unreachable(peer),
      arriving: (from) => node.arriving(from),
      mayOvertake: node.mayOvertake,
    };
  }

  /** Sets the real network. Throws `ReplicaOptionsError` if it lacks `send` or `setPeers`. */
  attach(network: ReplicaNetwork): void {
    for (const name of ['send', 'setPeers'] as const)
      if (typeof (network as ReplicaNetwork | undefined)?.[name] !== 'function')
        throw new ReplicaOptionsError(
          `network must return an object with the methods send and setPeers, not ${describeValue(network)}.`,
        );

    // The node may have set its peers before the network existed.
    this.#network = network;
    if (this.#peers !== null) network.setPeers(this.#peers);
  }

  takesAddress(id: string, address: string): boolean {
    return this.#network?.takesAddress?.(id, address) ?? true;
  }

  nameProblem(id: string): string | null {
    return this.#network?.nameProblem?.(id) ?? null;
  }

  addressOf(id: string): string | undefined {
    return this.#network?.addressOf?.(id);
  }

  get maxCommandBytes(): number {
    return this.#network?.maxCommandBytes ?? Infinity;
  }

  send(to: NodeId, frames: readonly Uint8Array[]): void {
    this.#network?.send(to, this.#copy(frames));
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#network === null) this.#peers = peers;
    else this.#network.setPeers(peers);
  }

  /** Disposes of the network once, if it supports that. */
  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  #copy<Data>(data: Data): Data {
    return this.#network !== null && NETWORKS_WITHOUT_COPIES.has(this.#network) ? data : copyData(data);
  }

  async #close(): Promise<void> {
    await this.#network?.[Symbol.asyncDispose]?.();
  }
}
