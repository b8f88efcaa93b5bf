/// <reference lib="esnext.disposable" preserve="true" />
import { isPromise, isUint8Array } from 'node:util/types';
import { nameValue } from '../../base/arguments.ts';
import type { Observer } from '../driver/node-status.ts';
import type { PeerAddress, PeerNetwork, PeerNetworkListener } from '../driver/peers.ts';
import type { DiskAlarm } from '../runtime/raft-folder.ts';
import type { RaftSettings } from '../driver/cluster-node.ts';
import { MAX_CHUNK_BYTES } from '../driver/frames.ts';
import type { NodeId, StateMachine } from '../../base/ordered-log.ts';

/** Options with which no replica can run. Nothing was opened or changed. */
export class ReplicaOptionsError extends Error {
  override readonly name = 'ReplicaOptionsError';
  readonly code = 'BAD_OPTIONS';
}

const MAX_NODES = 7;
/** A vote is written with the name of the node that it is for, of which the log reads back 1,024 bytes. */
const MAX_ID_CHARACTERS = 256;
/** The longest time that a Node timer takes. */
const MAX_TICK_MS = 2 ** 31 - 1;

/** A problem with which a replica continues. */
export interface ReplicaWarning {
  /** Stable from release to release. */
  readonly code: 'async-apply' | 'snapshot-failed' | 'timings-differ';
  /** What is wrong, and what to do. */
  readonly message: string;
}

/** What `startReplica` is given. */
export interface ReplicaOptions<Result> {
  /** The name of this node: one of `nodes`. */
  readonly id: string;
  /**
   * All nodes of the cluster, 1 to 7, the same list on each, in names of 1 to 256 characters. They found it; afterwards its log says who
   * belongs to it, and a replica with another list of the others takes part all the same.
   */
  readonly nodes: readonly string[];
  /** It joins a living cluster, whose leader has added it, and never founds one. */
  readonly joining?: boolean;
  /** The folder in which this node keeps all that it owns. Made if it is missing. */
  readonly folder: string;
  /** What is replicated: each replica has one of its own, fresh from the constructor. It is brought up to date from the folder. */
  readonly machine: ReplicaMachine<Result>;
  /** What the state machine of a new cluster starts from. All nodes take that of the first node by name. Nothing unless given. */
  readonly genesis?: Uint8Array;
  /**
   * Makes the network, given whom to tell of what comes in: `tcpNetwork` of `conclave/raft/tcp`, or one of your own. A network that has
   * `Symbol.asyncDispose` ends with the replica; close any other yourself, once the replica has stopped.
   */
  readonly network: (listener: PeerNetworkListener) => ReplicaNetwork | Promise<ReplicaNetwork>;
  /** Told of everything that happens, while it happens: it must neither throw nor call the replica. */
  readonly observer?: Observer;
  /** Told when something cannot be written to the disk for the moment, and when it can again. Without it, it is a warning of the process. */
  readonly onDiskAlarm?: (alarm: DiskAlarm) => void;
  /** Told of the new leader, or of null when none is known. It is called between turns, so it may call the replica. */
  readonly onLeaderChanged?: (leader: string | null, term: number) => void;
  /** Told of problems with which the replica continues. Without it, each is a warning of the process. */
  readonly onWarning?: (warning: ReplicaWarning) => void;
  /** The resolution of all timers, in milliseconds: at least 1, and 10 unless given. */
  readonly tickMs?: number;
  /**
   * A follower that has not heard its leader for this long, plus a random part of as much again, starts an election. At least three
   * heartbeats, and six unless given. Make it ten round trips or more, and the same on all nodes.
   */
  readonly electionTimeoutMs?: number;
  /** The time between a leader's heartbeats: a sixth of `electionTimeoutMs` if that is given, otherwise five ticks. The same on all nodes. */
  readonly heartbeatMs?: number;
  /**
   * Bytes of log after which a snapshot is taken, or a quarter of the bytes of the last one if that is more; at least 1, 64 MiB unless
   * given. A quarter of it stays in the log behind each. A command larger than a log file (16 MiB) gets a file of its own.
   */
  readonly snapshotEveryBytes?: number;
}

/** Throws `ReplicaOptionsError`. */
export function assertReplicaOptions<Result>(options: ReplicaOptions<Result>): void {
  if (typeof options !== 'object' || options === null)
    throw new ReplicaOptionsError(`startReplica takes an object of options, not ${nameValue(options)}.`);
  const { id, nodes, folder, machine, genesis, tickMs = 1, snapshotEveryBytes = 1 } = options;
  assertNodes(id, nodes);
  assertReplicaFolder(folder);
  if (options.joining !== undefined && typeof options.joining !== 'boolean')
    throw new ReplicaOptionsError(`joining must be true or false, not ${nameValue(options.joining)}.`);
  assertReplicaMachine(machine);
  if (genesis !== undefined && !isUint8Array(genesis))
    throw new ReplicaOptionsError(`genesis must be a Uint8Array, not ${nameValue(genesis)}.`);
  if (typeof options.network !== 'function')
    throw new ReplicaOptionsError(
      `network must be a function that creates the network, such as tcpNetwork(…) from conclave/raft/tcp, not ${nameValue(options.network)}.`,
    );
  for (const name of ['observer', 'onDiskAlarm', 'onLeaderChanged', 'onWarning'] as const)
    if (options[name] !== undefined && typeof options[name] !== 'function')
      throw new ReplicaOptionsError(`${name} must be a function, not ${nameValue(options[name])}.`);
  assertAtLeastOne('tickMs', tickMs);
  if (tickMs > MAX_TICK_MS)
    throw new ReplicaOptionsError(`tickMs must be at most ${MAX_TICK_MS}, not ${tickMs}.`);
  assertAtLeastOne('snapshotEveryBytes', snapshotEveryBytes);
  settingsOf(options);
}

export const DEFAULT_TICK_MS = 10;

/** The settings for these options. Waits that depend on the network grow with the election timeout. Throws `ReplicaOptionsError`. */
export function settingsOf<Result>(options: ReplicaOptions<Result>): RaftSettings {
  const { tickMs = DEFAULT_TICK_MS } = options;
  const ticksOf = (name: 'electionTimeoutMs' | 'heartbeatMs'): number | undefined => {
    const ms = options[name];
    if (ms === undefined) return undefined;
    if (typeof ms === 'number' && ms >= tickMs && ms <= MAX_TICK_MS) return Math.round(ms / tickMs);
    throw new ReplicaOptionsError(
      `${name} must be from tickMs (${tickMs}) to ${MAX_TICK_MS}, not ${nameValue(ms)}.`,
    );
  };
  const usual = replicaSettings(options.snapshotEveryBytes);
  const heartbeat = ticksOf('heartbeatMs');
  const electionTicks = ticksOf('electionTimeoutMs') ?? 6 * (heartbeat ?? usual.heartbeatTicks);
  const heartbeatTicks = heartbeat ?? Math.max(1, Math.floor(electionTicks / 6));
  if (electionTicks < 3 * heartbeatTicks)
    throw new ReplicaOptionsError(
      `electionTimeoutMs must be at least three heartbeats (${3 * heartbeatTicks * tickMs}), not ${electionTicks * tickMs}.`,
    );
  const scaled = (ticks: number): number =>
    Math.ceil(ticks * Math.max(1, electionTicks / usual.electionTicks));
  const { silenceTicks, stopPhaseTicks, snapshots } = usual;
  return {
    ...usual,
    electionTicks,
    heartbeatTicks,
    silenceTicks: scaled(silenceTicks),
    stopPhaseTicks: scaled(stopPhaseTicks),
    snapshots: {
      ...snapshots,
      resendTicks: scaled(snapshots.resendTicks),
      stallTicks: scaled(snapshots.stallTicks),
    },
  };
}

export function assertReplicaFolder(folder: unknown): void {
  if (typeof folder !== 'string' || folder === '')
    throw new ReplicaOptionsError(`folder must be the path of a folder, not ${nameValue(folder)}.`);
}

export function assertNodes(id: string, nodes: readonly string[]): void {
  if (!Array.isArray(nodes))
    throw new ReplicaOptionsError(
      `nodes must be an array with the names of all nodes, not ${nameValue(nodes)}.`,
    );
  if (nodes.length < 1 || nodes.length > MAX_NODES)
    throw new ReplicaOptionsError(`nodes must name 1 to ${MAX_NODES} nodes, not ${nodes.length}.`);
  for (const name of nodes as readonly unknown[]) {
    if (typeof name !== 'string')
      throw new ReplicaOptionsError(`The name of a node must be a string, not ${nameValue(name)}.`);
    if (name.length < 1 || name.length > MAX_ID_CHARACTERS)
      throw new ReplicaOptionsError(
        `The name of a node must have 1 to ${MAX_ID_CHARACTERS} characters, not ${name.length}.`,
      );
  }
  if (new Set(nodes).size < nodes.length)
    throw new ReplicaOptionsError(`nodes contains a name twice: ${nodes.join(', ')}.`);
  if (!nodes.includes(id))
    throw new ReplicaOptionsError(`id must be one of nodes (${nodes.join(', ')}), not ${id}.`);
}

function assertAtLeastOne(name: string, value: unknown): void {
  // Not what is below 1, and no NaN.
  if (typeof value !== 'number' || !(value >= 1))
    throw new ReplicaOptionsError(`${name} must be at least 1, not ${nameValue(value)}.`);
}

const SNAPSHOT_EVERY_BYTES = 64 * 1024 * 1024;
export const SEGMENT_BYTES = 16 * 1024 * 1024;

/**
 * The settings with which `startReplica` runs, for ticks of 10 ms: a basis for those of a `ClusterNode` of your own.
 * @param snapshotEveryBytes bytes of log after which a snapshot is taken, unless a quarter of the last one is more.
 */
export const replicaSettings = (snapshotEveryBytes: number = SNAPSHOT_EVERY_BYTES): RaftSettings => ({
  electionTicks: 30,
  heartbeatTicks: 5,
  silenceTicks: 300,
  stopPhaseTicks: 100,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxAppendBytes: 256 * 1024,
  maxInflightBytes: 8 * 1024 * 1024,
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
    waitingBytes: 64 * 1024 * 1024,
    windowCommands: 16_384,
    batchCommands: 4_096,
    batchBytes: 64 * 1024,
  },
});

/** The methods in which a machine may have nothing to do. */
export type OptionalMethod = 'genesis' | 'incarnationChanged' | 'stateHash' | 'behaviourChanged';

/**
 * What `startReplica` asks of a state machine: `apply`, `takeSnapshot` and `beginRestore`. The other methods may be left out by a
 * machine that has nothing to do in them; without `stateHash` replicas cannot be compared by it. Each `snapshot()` calls
 * `stateHash`, so keep the hash up to date instead of computing it.
 */
export interface ReplicaMachine<Result>
  extends
    Omit<StateMachine<Result>, OptionalMethod | 'takeSnapshot'>,
    Partial<Pick<StateMachine<Result>, OptionalMethod>> {
  /**
   * The state as it is at this moment, in pieces of any size, for `beginRestore` of any replica: an array, a generator or any other iterator. What is applied
   * while the pieces are asked for must not show in them. A piece is good until the next one is asked for.
   */
  takeSnapshot(): Iterable<Uint8Array> | Iterator<Uint8Array, unknown>;
}

const REQUIRED = ['apply', 'takeSnapshot', 'beginRestore'] as const;
const OPTIONAL: readonly OptionalMethod[] = [
  'genesis',
  'incarnationChanged',
  'stateHash',
  'behaviourChanged',
];

/** Throws `ReplicaOptionsError` if it is no state machine. */
export function assertReplicaMachine(machine: unknown): void {
  if (typeof machine !== 'object' || machine === null)
    throw new ReplicaOptionsError(
      `machine must be the state machine to replicate, an object with ${REQUIRED.join(', ')}, not ${nameValue(machine)}.`,
    );
  const methods = machine as Readonly<Record<string, unknown>>;
  for (const name of REQUIRED)
    if (typeof methods[name] !== 'function')
      throw new ReplicaOptionsError(
        `machine must have a method ${name}, but ${name} is ${nameValue(methods[name])}.`,
      );
  for (const name of [...OPTIONAL, 'takeConcerned'])
    if (methods[name] !== undefined && typeof methods[name] !== 'function')
      throw new ReplicaOptionsError(`machine.${name} must be a method, not ${nameValue(methods[name])}.`);
}

/** The machine with all methods: it does nothing in those that it lacks. `isAsync`: called whenever `apply` returns a promise. */
export function wholeMachine<Result>(
  machine: ReplicaMachine<Result>,
  isAsync = (): void => undefined,
): StateMachine<Result> {
  const whole: StateMachine<Result> = {
    genesis: (body) => machine.genesis?.(body),
    apply(command) {
      const result = machine.apply(command);
      if (isPromise(result)) isAsync();
      return result;
    },
    incarnationChanged: (change) => machine.incarnationChanged?.(change),
    stateHash: () => machine.stateHash?.() ?? '',
    behaviourChanged: (version) => machine.behaviourChanged?.(version),
    takeSnapshot: () => piecesOf(machine.takeSnapshot()),
    beginRestore: () => machine.beginRestore(),
  };
  return machine.takeConcerned === undefined
    ? whole
    : { ...whole, takeConcerned: () => machine.takeConcerned?.() ?? [] };
}

/** A generator begins with the first piece that it is asked for: that is to be now, before another command is applied. */
function piecesOf(
  taken: Iterable<Uint8Array> | Iterator<Uint8Array, unknown>,
): Iterator<Uint8Array, undefined> {
  if (isPromise(taken) || Symbol.asyncIterator in taken)
    throw new TypeError('takeSnapshot must not be async');
  const pieces: Iterator<Uint8Array, unknown> = Symbol.iterator in taken ? taken[Symbol.iterator]() : taken;
  return goOn(pieces, pieces.next());
}

function* goOn(
  pieces: Iterator<Uint8Array, unknown>,
  first: IteratorResult<Uint8Array, unknown>,
): Generator<Uint8Array, undefined> {
  for (let next = first; next.done !== true; next = pieces.next()) yield next.value;
  return undefined;
}

/** A network for one replica. */
export interface ReplicaNetwork extends PeerNetwork {
  /** Bytes of the largest command that it can carry, a little below its limit for frames: `propose` refuses larger ones. Any size unless given. */
  readonly maxCommandBytes?: number;
  /** Whether it could reach a new node of this name at this address. Anywhere unless given. */
  readonly takesAddress?: (id: string, address: string) => boolean;
  /** If it is there, the replica calls it once, when it stops or fails: the network is to end its connections. */
  readonly [Symbol.asyncDispose]?: () => PromiseLike<void>;
}

/** The network as the node has it from the first moment on. The real one is made for the node, and so after it. */
export class LateNetwork implements PeerNetwork {
  #network: ReplicaNetwork | null = null;
  #peers: readonly PeerAddress[] | null = null;
  #closed: Promise<void> | null = null;

  /** Throws `ReplicaOptionsError` if it is no network. */
  become(network: ReplicaNetwork): void {
    for (const name of ['send', 'setPeers'] as const)
      if (typeof (network as ReplicaNetwork | undefined)?.[name] !== 'function')
        throw new ReplicaOptionsError(
          `network must return an object with the methods send and setPeers, not ${nameValue(network)}.`,
        );
    this.#network = network;
    if (this.#peers !== null) network.setPeers(this.#peers);
  }

  takesAddress(id: string, address: string): boolean {
    return this.#network?.takesAddress?.(id, address) ?? true;
  }

  get maxCommandBytes(): number {
    return this.#network?.maxCommandBytes ?? Infinity;
  }

  send(to: NodeId, frames: readonly Uint8Array[]): void {
    this.#network?.send(to, frames);
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#network === null) this.#peers = peers;
    else this.#network.setPeers(peers);
  }

  /** Ends the network, if it can be ended. Once. */
  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    await this.#network?.[Symbol.asyncDispose]?.();
  }
}
