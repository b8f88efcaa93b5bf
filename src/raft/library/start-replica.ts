/// <reference lib="esnext.disposable" preserve="true" />
import { randomBytes, randomInt } from 'node:crypto';
import { existsSync, renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { nodeId } from '../../ordered-log/index.ts';
import { seededRandom } from '../core/random.ts';
import { ClusterNode, type ClusterNodeParts } from '../driver/cluster-node.ts';
import type { NodeSnapshot } from '../driver/node-status.ts';
import {
  diskAlarm,
  foundWithState,
  letGoOfLog,
  openRaftFolder,
  replay,
  tellDiskAlarm,
  type RaftFolder,
} from '../runtime/raft-folder.ts';
import { PromisedAdmin, PromisedLog, type ReplicaAdmin, type WaitOptions } from './promises.ts';
import {
  LateNetwork,
  ReplicaOptionsError,
  SEGMENT_BYTES,
  assertNodes,
  assertReplicaFolder,
  assertReplicaMachine,
  assertReplicaOptions,
  replicaSettings,
  wholeMachine,
  type ReplicaOptions,
} from './replica-options.ts';
import { Ticker, Turns } from '../runtime/ticks-and-turns.ts';
import { syncFolder } from '../../files/durable-files.ts';
import { PROGRAM } from '../driver/payloads.ts';
import { NodeDisk } from '../../files/node-disk.ts';
import { lockFolder } from '../../files/folder-lock.ts';
import { endOf, readFolder } from '../storage/open-folder.ts';

const DEFAULT_TICK_MS = 10;
/** The data folder is looked after so often. */
const TEND_EVERY_MS = 1_000;

/** A replica that runs in this process. */
export interface RunningReplica<Result> extends ReplicaAdmin {
  /**
   * Resolves with what applying the command came to, here. Rejects with `ProposalError`: not done, or in doubt. It waits as long as
   * there is no majority, unless a signal ends that: `propose(command, { signal: AbortSignal.timeout(2_000) })`.
   */
  propose(command: Uint8Array, options?: WaitOptions): Promise<Result>;
  /** Resolves once the local state may be read linearizably. Waits for a leader as `propose` does. Rejects with `ProposalError`. */
  read(options?: WaitOptions): Promise<void>;
  /**
   * How full the queue of this replica's own commands is, from 0 to 1. At 1 `propose` rejects with `NOT_DONE`. If you propose faster than the cluster commits,
   * wait for `drained()` from time to time.
   */
  readonly pressure: number;
  /** Resolves as soon as `pressure` is at most one half, or the replica has stopped. */
  drained(): Promise<void>;
  /** How this replica is at this moment. */
  snapshot(): NodeSnapshot;
  /** Hands leadership over, lets commands settle, and closes the folder. Takes 300 ticks at the most, and what the disk takes. */
  stop(): Promise<void>;
  /** Ends at once, as if the process had died, and closes the folder. */
  kill(): Promise<void>;
  /** The same as `stop`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
  /**
   * Settles when the replica had to stop: its disk failed, a promise of Raft was broken, or the state machine threw. What waited has
   * been answered then. `stop` or `kill` gives the folder free.
   */
  readonly failed: Promise<Error>;
}

/** Why a replica had to stop, and who is to know at once. It may happen before it is asked for. */
class Failure {
  readonly happened: Promise<Error>;
  #resolve: (error: Error) => void = () => undefined;
  #error: Error | null = null;
  #onFailure: () => void = () => undefined;

  constructor() {
    this.happened = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  get hasHappened(): boolean {
    return this.#error !== null;
  }

  whenItHappens(onFailure: () => void): void {
    this.#onFailure = onFailure;
    if (this.hasHappened) onFailure();
  }

  /** The first reason counts. */
  because(error: Error): void {
    if (this.hasHappened) return;
    this.#error = error;
    this.#onFailure();
    this.#resolve(error);
  }
}

/**
 * Starts one replica of a state machine. Each command that any replica proposes is applied by all of them, once, in one
 * order. Throws `ReplicaOptionsError`, `VersionError`, what `openRaftFolder` throws, and what the network cannot be made for.
 */
export async function startReplica<Result>(options: ReplicaOptions<Result>): Promise<RunningReplica<Result>> {
  assertReplicaOptions(options);
  const failure = new Failure();
  const folder = await openFolderOf(options, failure);
  try {
    return await run(options, folder, failure);
  } catch (error) {
    failure.because(asError(error));
    await folder.close();
    throw error;
  }
}

async function openFolderOf<Result>(
  { folder: path, id, ...options }: ReplicaOptions<Result>,
  failure: Failure,
): Promise<RaftFolder> {
  const folder = openRaftFolder({
    path,
    nodeId: id,
    segmentBytes: SEGMENT_BYTES,
    configured: options.nodes,
    onAlarm: (code, message) => tellDiskAlarm(diskAlarm(code, message), options.onDiskAlarm),
    onFolder: (alarm) => tellDiskAlarm(alarm, options.onDiskAlarm),
    onFailure: (error) => failure.because(error),
  });
  return folder.catch((error: unknown) => {
    throw forLibraryCallers(error);
  });
}

const asError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)));

function partsOf<Result>(
  options: ReplicaOptions<Result>,
  folder: RaftFolder,
  network: LateNetwork,
  { schedule, scheduleLater }: Turns,
): ClusterNodeParts<Result> {
  const { recovered, doubt, clusterId, store, snapshots, folderId, forgotCluster } = folder;
  return {
    self: {
      id: nodeId(options.id),
      folderId,
      nodes: options.nodes.map((id) => ({ id: nodeId(id), peer: '', client: '', http: '' })),
      joining: options.joining === true,
      forgotCluster,
    },
    recovered,
    doubt,
    clusterId,
    store,
    snapshots,
    machine: wholeMachine(options.machine),
    genesis: options.genesis ?? new Uint8Array(),
    network,
    observer: options.observer ?? (() => undefined),
    settings: replicaSettings(options.snapshotEveryBytes),
    tickMs: options.tickMs ?? DEFAULT_TICK_MS,
    recoverWords: RECOVER_TEXT,
    random: seededRandom(randomInt(2 ** 31)),
    randomBytes,
    rememberCluster: (id) => folder.rememberCluster(id),
    rememberVoters: (voters) => folder.rememberVoters(voters),
    keepRecording: folder.keepRecording,
    noteForgotten: (what, log) => folder.noteForgotten(what, log),
    schedule,
    scheduleLater,
    nowMs: () => performance.now(),
  };
}

async function run<Result>(
  options: ReplicaOptions<Result>,
  folder: RaftFolder,
  failure: Failure,
): Promise<RunningReplica<Result>> {
  let onStopped: () => void = () => undefined;
  const stopped = new Promise<void>((resolve) => {
    onStopped = resolve;
  });
  const turns = new Turns(() => {
    if (failure.hasHappened) return;
    try {
      node.turn();
      promised.setLeftOut(node.isLeftOut);
      drain.look();
      if (node.stopped) onStopped();
      tend();
      ticker?.look();
    } catch (error) {
      failure.because(asError(error));
    }
  });
  const network = new LateNetwork();
  let log: PromisedLog<Result> | undefined;
  const node = new ClusterNode<Result>(
    partsOf(options, folder, network, turns),
    (orderedLog) => (log = new PromisedLog<Result>(orderedLog, () => network.maxCommandBytes)),
  );
  letGoOfLog(folder);
  const promised = log ?? new PromisedLog<Result>(node);
  const admin = new PromisedAdmin(
    (wish, done) => node.administer(wish, done),
    (id, address) => network.takesAddress(id, address),
  );
  const drain = new Drain(() => node.pressure);
  let tendedAtMs = 0;
  const tend = (): void => {
    if (performance.now() - tendedAtMs < TEND_EVERY_MS) return;
    tendedAtMs = performance.now();
    folder.tend();
  };
  const tick = (): void => {
    node.tick();
    turns.runNow();
    tend();
  };
  // A turn may come before the network is made.
  let ticker: Ticker | null = null;
  network.become(await options.network(node));
  ticker = new Ticker(options.tickMs ?? DEFAULT_TICK_MS, tick, () => node.nextTickMs);
  // Nothing happens here any more: who waits for something would wait for ever.
  const end = (): void => {
    ticker?.stop();
    turns.stop();
    promised.end();
    admin.end();
    drain.end();
    onStopped();
    // `close` reports these errors to the caller that kills or stops the replica.
    network.close().catch(() => undefined);
  };
  failure.whenItHappens(end);
  const close = async (): Promise<void> => {
    await folder.close();
    await network.close();
  };
  let closed: Promise<void> | null = null;
  const kill = (): Promise<void> => {
    end();
    return (closed ??= close());
  };
  const stop = async (): Promise<void> => {
    node.stop();
    await stopped;
    await kill();
  };
  return {
    propose: (command, options) => promised.propose(command, options),
    read: (options) => promised.readWhenSafe(options),
    get pressure() {
      return node.pressure;
    },
    drained: () => drain.wait(),
    addMember: (id, address) => admin.addMember(id, address),
    replaceMember: (old, id, address) => admin.replaceMember(old, id, address),
    removeMember: (id) => admin.removeMember(id),
    transferLeadership: (to) => admin.transferLeadership(to),
    takeSnapshot: () => admin.takeSnapshot(),
    snapshot: () => node.snapshot(),
    stop,
    kill,
    [Symbol.asyncDispose]: stop,
    failed: failure.happened,
  };
}

/** What `recoverReplica` is given: the same as `startReplica`, as far as it needs it. */
export type RecoverOptions<Result> = Pick<ReplicaOptions<Result>, 'id' | 'nodes' | 'folder' | 'machine'>;

/** What the new cluster begins with. */
export interface RecoveredReplica {
  /** The last entry of the old log that is in the state. */
  readonly index: number;
  /** What is wrong with the old log, as a sentence: what came after that is lost. Null if the log is whole. */
  readonly problem: string | null;
  /** Where the old folder is now. */
  readonly oldFolder: string;
}

/**
 * Begins a new cluster with what one node still has, after a majority has lost its data for good. Stop every node of the old cluster first: while most of them still
 * run, two clusters would go on with the same state. Call it on one node, with a machine of its own, then start that node as usual, and the others with empty folders.
 *
 * Changes nothing unless the folder can be read and replayed. The old folder is kept beside the new one, under another name.
 * Throws `ReplicaOptionsError`, `DiskError` (`locked` if a process uses the folder), `IdentityError`, `LogFormatError`, and what the state machine throws.
 */
export async function recoverReplica<Result>(options: RecoverOptions<Result>): Promise<RecoveredReplica> {
  const { id, nodes, folder, machine } = options;
  assertNodes(id, nodes);
  assertReplicaFolder(folder);
  assertReplicaMachine(machine);
  if (!existsSync(folder)) throw new ReplicaOptionsError(`There is no folder ${folder} to recover from.`);
  lockFolder(folder).release();
  const fresh = `${folder}.recovered`;
  if (existsSync(fresh))
    throw new ReplicaOptionsError(
      `${fresh} is left over from an interrupted recovery. Remove that folder and try again.`,
    );
  const disk = new NodeDisk(folder);
  let found: Pick<RecoveredReplica, 'index' | 'problem'>;
  try {
    const contents = readFolder(disk);
    if (contents === null || endOf(contents).index === 0)
      throw new ReplicaOptionsError(`${folder} holds no state to recover.`);
    const applier = await replay(contents, wholeMachine(machine), PROGRAM);
    const problem = contents.problem?.summary ?? null;
    found = { index: applier.appliedIndex, problem };
    await foundWithState(applier, {
      path: fresh,
      founder: nodeId(id),
      nodes: nodes.map((node) => ({ id: nodeId(node), peer: '', client: '', http: '' })),
      segmentBytes: SEGMENT_BYTES,
    });
  } finally {
    await disk.close();
  }
  const oldFolder = freeName(folder);
  renameSync(folder, oldFolder);
  renameSync(fresh, folder);
  syncFolder(dirname(folder));
  return { ...found, oldFolder };
}

function freeName(folder: string): string {
  for (let number = 1; ; number += 1) {
    const name = `${folder}.old-${number}`;
    if (!existsSync(name)) return name;
  }
}

/** Below this pressure, callers that wait may go on. */
const DRAINED = 0.5;

/** Callers that wait until a queue is half empty. */
class Drain {
  readonly #pressure: () => number;
  #waiting: (() => void)[] = [];
  #ended = false;

  constructor(pressure: () => number) {
    this.#pressure = pressure;
  }

  wait(): Promise<void> {
    if (this.#ended || this.#pressure() <= DRAINED) return Promise.resolve();
    return new Promise((resolve) => void this.#waiting.push(resolve));
  }

  /** The queue may be shorter now. */
  look(): void {
    if (this.#waiting.length > 0 && this.#pressure() <= DRAINED) this.#release();
  }

  end(): void {
    this.#ended = true;
    this.#release();
  }

  #release(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}

/** How a program that embeds the library begins again after a majority is lost. */
const RECOVER_TEXT = 'call recoverReplica of conclave/raft';

/** An error about a folder names the command of the chat server: to a program that embeds the library it names the function. */
function forLibraryCallers(error: unknown): unknown {
  if (error instanceof Error)
    error.message = error.message.replace(
      'conclave recover starts a new cluster',
      'recoverReplica of conclave/raft starts a new cluster',
    );
  return error;
}
