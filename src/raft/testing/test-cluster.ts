import type { OptionNames } from '../../base/arguments.ts';
import { setImmediate } from 'node:timers/promises';
import { DiskError } from '../../disk/disk.ts';
import { seededRandom, type Random } from '../core/random.ts';
import { classifyNodeName } from '../driver/node-name.ts';
import { copyData } from '../library/copies.ts';
import {
  REPLICA_OPTIONS,
  assertKnownOptions,
  assertReplicaMachine,
  type ReplicaMachine,
  type ReplicaOptions,
} from '../library/replica-options.ts';
import type { ReplicaStatus } from '../library/replica-status.ts';
import { startOn, type Platform, type RunningReplica } from '../library/start-replica.ts';
import { openFolder } from '../storage/open-folder.ts';
import { SimDisk } from './sim-disk.ts';
import { SnapshotCheck } from './snapshot-check.ts';
import { TestClock } from './test-clock.ts';
import { TestNetwork } from './test-network.ts';

/** The size of one file of the log, far smaller than on a real disk. */
const SEGMENT_BYTES = 256 * 1024;
const DEFAULT_TIMEOUT_MS = 60_000;

/** The options of `startReplica` that a test can choose. */
export type TestReplicaOptions = Omit<
  ReplicaOptions<unknown>,
  'id' | 'nodes' | 'folder' | 'machine' | 'network'
>;

export interface TestClusterOptions<Machine> extends TestReplicaOptions {
  /** Creates an empty state machine. Called at each start of a node, and to compare two snapshots. */
  readonly machine: (id: string) => Machine;
  /** Default: `n1`, `n2` and `n3`. */
  readonly nodes?: readonly string[];
  /** The same seed and the same calls give the same run. Default: 1. */
  readonly seed?: number;
  /**
   * Whether each snapshot is taken a second time, with commands applied between its pieces. A difference
   * fails the test. Default: true.
   */
  readonly checkSnapshots?: boolean;
}

const {
  id: _id,
  nodes: _nodes,
  folder: _folder,
  machine: _machine,
  network: _network,
  ...CHOSEN_OPTIONS
} = REPLICA_OPTIONS;
const RESTART_OPTIONS: OptionNames<TestReplicaOptions> = CHOSEN_OPTIONS;
const START_OPTIONS: OptionNames<TestClusterOptions<unknown>> = {
  machine: true,
  nodes: true,
  seed: true,
  checkSnapshots: true,
  ...RESTART_OPTIONS,
};

type ResultOf<Machine extends ReplicaMachine<unknown>> = ReturnType<Machine['apply']>;

interface RunningNode<Machine extends ReplicaMachine<unknown>> {
  readonly replica: RunningReplica<ResultOf<Machine>>;
  readonly machine: Machine;
  readonly check: SnapshotCheck<ResultOf<Machine>>;
}

/**
 * Real replicas on a simulated network, disks and clock. Nothing happens except within `advance`, `until` and
 * `settle`, so wrap each promise of a replica: `await cluster.until(replica.propose(command))`. These three
 * throw if a replica fails for any reason but its disk, or if a snapshot reads live state.
 */
export class TestCluster<Machine extends ReplicaMachine<unknown>> {
  readonly clock = new TestClock();
  readonly network: TestNetwork;
  /** Add a node to this set to stall its disk, and remove it to resume. */
  readonly stalledDisks = new Set<string>();
  /** The seeded generator, for a test's own choices. */
  readonly random: Random;
  readonly #options: TestClusterOptions<Machine>;
  readonly #initialNodes: readonly string[];
  readonly #disks = new Map<string, SimDisk>();
  readonly #running = new Map<string, RunningNode<Machine>>();
  /** The reason why each stopped node is down. */
  readonly #downReasons = new Map<string, string>();
  /** The first error that must fail the test. The next `advance`, `until` or `settle` throws it. */
  #failure: Error | null = null;

  private constructor(options: TestClusterOptions<Machine>) {
    this.#options = options;
    this.#initialNodes = copyData(options.nodes) ?? ['n1', 'n2', 'n3'];
    this.random = seededRandom(options.seed ?? 1);
    this.network = new TestNetwork(this.clock, this.random);
  }

  /**
   * Resolves when all nodes run and have elected a leader. It holds no files, sockets or timers, so there is
   * nothing to close.
   */
  static async start<Machine extends ReplicaMachine<unknown>>(
    options: TestClusterOptions<Machine>,
  ): Promise<TestCluster<Machine>> {
    assertKnownOptions('TestCluster.start', options, START_OPTIONS);

    const cluster = new TestCluster(options);
    for (const id of cluster.#initialNodes) await cluster.restart(id);
    await cluster.settle();
    return cluster;
  }

  /** The names of the running nodes. */
  get running(): readonly string[] {
    return [...this.#running.keys()].toSorted();
  }

  /** The running leader with the highest term, or null if there is none. */
  get leader(): string | null {
    const leaders = this.running
      .map((id) => this.replica(id).status())
      .filter(({ role }) => role === 'leader');
    return leaders.toSorted((a, b) => b.term - a.term)[0]?.id ?? null;
  }

  /** Returns a node's replica. Throws if the node is not running. */
  replica(id: string): RunningReplica<ResultOf<Machine>> {
    return this.#process(id).replica;
  }

  /** Returns a node's state machine. Throws if the node is not running. */
  machine(id: string): Machine {
    return this.#process(id).machine;
  }

  /**
   * Returns a node's disk. Use `failNext('sync')` for an I/O error, which stops the node, and `freeBytes` for
   * a full disk.
   */
  disk(id: string): SimDisk {
    return this.#disks.getOrInsertComputed(id, () => new SimDisk(`/${id}`));
  }

  /** Cuts the node's power, if it runs. Each sector that was not synced is kept or lost at random. */
  async crash(id: string): Promise<void> {
    const process = this.#running.get(id);
    process?.check.conclude();
    if (this.#running.delete(id)) this.#downReasons.set(id, 'it was crashed');

    // The disk loses power before the replica is told, so that nothing more reaches it.
    this.disk(id).crash(() => this.random.below(2) === 0);
    await process?.replica.kill();
  }

  /** Crashes the node, and replaces its disk by an empty one. */
  async wipe(id: string): Promise<void> {
    await this.crash(id);
    this.#disks.delete(id);
  }

  /**
   * Starts a node from its disk with a new state machine. A running node is crashed first. A new name joins
   * once the leader has added it.
   */
  async restart(id: string, options: TestReplicaOptions = {}): Promise<void> {
    assertKnownOptions('TestCluster.restart', options, RESTART_OPTIONS);

    await this.crash(id);

    const machine = this.#options.machine(id);
    assertReplicaMachine(machine);
    const typedMachine = machine as ReplicaMachine<ResultOf<Machine>>;
    const check = new SnapshotCheck({
      machine: typedMachine,
      newMachine: () => this.#options.machine(id),
      onFault: (message, cause) => (this.#failure ??= new Error(`${id}: ${message}`, { cause })),
    });

    // A name that is not among the initial nodes joins the cluster. A test's options may override `joining`,
    // but not the fields that follow them below.
    const joining = !this.#initialNodes.includes(id);
    const replica = await startOn(this.#platformOf(this.disk(id)), {
      joining,
      ...this.#options,
      ...options,
      id,
      nodes: joining ? [id] : this.#initialNodes,
      folder: id,
      machine: this.#options.checkSnapshots === false ? typedMachine : check.machine,
      network: (listener) => this.network.attach(id, listener),
    });
    this.#running.set(id, { replica, machine, check });
    this.#downReasons.delete(id);

    void replica.failed.then((error) => {
      const isStillRunning = this.#running.get(id)?.replica === replica;
      if (!isStillRunning) return;
      this.#running.delete(id);
      this.#downReasons.set(id, `it failed: ${error.message}`);

      // Tests cause disk errors on purpose. Any other failure fails the test.
      if (!(error instanceof DiskError)) this.#failure ??= error;
    });
  }

  /** Advances simulated time by `ms`. */
  async advance(ms: number): Promise<void> {
    const endMs = this.clock.nowMs + ms;
    await this.until(() => this.clock.nowMs >= endMs, Infinity);
  }

  /**
   * Advances time until the promise settles or the condition holds. Throws after `withinMs` simulated
   * milliseconds, by default a minute.
   */
  until<T>(promise: PromiseLike<T>, withinMs?: number): Promise<T>;
  until(condition: () => boolean, withinMs?: number): Promise<void>;
  async until<T>(
    awaited: PromiseLike<T> | (() => boolean),
    withinMs = DEFAULT_TIMEOUT_MS,
  ): Promise<T | void> {
    const isCondition = typeof awaited === 'function';
    const isDone = isCondition ? awaited : watchSettled(awaited);
    const endMs = this.clock.nowMs + withinMs;

    for (;;) {
      // Let pending promise callbacks run.
      await setImmediate();
      this.#throwFailure();
      if (isDone()) return isCondition ? undefined : awaited;
      if (this.clock.nowMs >= endMs)
        throw new Error(`Still waiting after ${withinMs} simulated ms. ${this.#describeNodes()}`);

      // One millisecond passes, in which each working disk completes all its calls.
      for (const id of this.running) if (!this.stalledDisks.has(id)) this.disk(id).completeAll();
      this.clock.step();
    }
  }

  /**
   * Advances time until there is a leader, and all running members have applied its whole log. Throws if
   * their `stateHash` then differs, or cannot be compared. State machines without that method are not
   * compared.
   */
  async settle(withinMs?: number): Promise<void> {
    let hashes: readonly (string | null)[] = [];
    await this.until(() => {
      const statuses = this.#statusesIfSettled();
      if (statuses === null) return false;
      hashes = statuses.map(({ stateHash }) => stateHash);
      return true;
    }, withinMs);

    for (const { check } of this.#running.values()) check.conclude();
    this.#throwFailure();

    // No entry is partly applied now, so only an unusable hash is null.
    if (hashes.includes(null))
      throw new Error(
        'The replicas cannot be compared. stateHash must return a string, and must not be async.',
      );
    if (new Set(hashes).size > 1)
      throw new Error(`The replicas applied the same log, and their states differ: ${hashes.join(', ')}.`);
  }

  /** Returns the statuses of the running members once they all agree with a leader, and until then null. */
  #statusesIfSettled(): readonly ReplicaStatus[] | null {
    const { leader } = this;
    if (leader === null) return null;

    const { members, lastIndex, term } = this.replica(leader).status();
    const running = members.filter(({ id }) => this.#running.has(id));
    const statuses = running.map(({ id }) => this.replica(id).status());

    // A pending promotion would append another entry.
    if (running.some(({ awaitsPromotion }) => awaitsPromotion)) return null;

    // A node whose name the log cannot store never becomes ready.
    const haveCaughtUp = statuses.every(
      (status) => status.term === term && status.appliedIndex === lastIndex,
    );
    const areReady = statuses.every(({ id, ready }) => ready || classifyNodeName(id) !== 'valid');
    return haveCaughtUp && areReady ? statuses : null;
  }

  #throwFailure(): void {
    const failure = this.#failure;
    this.#failure = null;
    if (failure !== null) throw failure;
  }

  #process(id: string): RunningNode<Machine> {
    const process = this.#running.get(id);
    if (process !== undefined) return process;

    const why = this.#downReasons.get(id) ?? 'it was never started';
    throw new Error(
      `${id} does not run (running: ${this.running.join(', ')}), because ${why}. Call restart('${id}').`,
    );
  }

  #describeNodes(): string {
    const running = this.running.map((id) => describeStatus(this.replica(id).status()));
    const down = [...this.#downReasons.keys()].map((id) => `${id}: down.`);
    return [...running, ...down].join(' ');
  }

  /** Builds the simulated clock, randomness and storage that a replica runs on. */
  #platformOf(disk: SimDisk): Platform {
    const { clock, random } = this;
    const randomBytes = (count: number): Uint8Array =>
      Uint8Array.from({ length: count }, () => random.below(256));

    return {
      nowMs: () => clock.nowMs,
      after: clock.after,
      seed: () => random.below(2 ** 31),
      randomBytes,
      openFolder: async (options) => {
        const folder = openFolder({ ...options, disk, randomBytes, segmentBytes: SEGMENT_BYTES });
        // `tend` is the folder's periodic maintenance. Here it only retries preallocating the next log file.
        return { ...folder, tend: () => folder.store.retryReserve(), close: async () => undefined };
      },
      turns: (turn) => turnsOn(clock, turn),
      ticker: (_tickMs, tick, nextMs) => tickerOn(clock, tick, nextMs),
    };
  }
}

/** Returns a function that tells whether the promise has resolved or rejected. */
function watchSettled(promise: PromiseLike<unknown>): () => boolean {
  let isSettled = false;
  const markSettled = (): void => {
    isSettled = true;
  };
  promise.then(markSettled, markSettled);
  return () => isSettled;
}

function describeStatus({ id, role, term, appliedIndex, lastIndex, waitingFor }: ReplicaStatus): string {
  const waiting = waitingFor === null ? '' : `, waits for ${waitingFor}`;
  return `${id}: ${role} in term ${term}, applied ${appliedIndex} of ${lastIndex}${waiting}.`;
}

/**
 * Implements the platform's ticker on the simulated clock. It checks every millisecond whether a tick is due,
 * so `look`, which announces a new due time, has nothing to do.
 */
function tickerOn(
  clock: TestClock,
  tick: () => void,
  nextMs: () => number | null,
): ReturnType<Platform['ticker']> {
  let cancel = clock.after(1, poll);
  function poll(): void {
    cancel = clock.after(1, poll);
    if (clock.nowMs >= (nextMs() ?? 0)) tick();
  }
  return { look: () => undefined, stop: () => cancel() };
}

/** Implements the platform's scheduler of turns (units of work on the event loop) on the simulated clock. */
function turnsOn(clock: TestClock, turn: () => void): ReturnType<Platform['turns']> {
  let state: 'idle' | 'scheduled' | 'stopped' = 'idle';

  const runNow = (): void => {
    if (state !== 'scheduled') return;
    state = 'idle';
    turn();
  };

  const schedule = (): void => {
    if (state !== 'idle') return;
    state = 'scheduled';
    clock.after(0, runNow);
  };

  return {
    schedule,
    scheduleLater: () => void clock.after(1, schedule),
    runNow,
    stop: () => void (state = 'stopped'),
  };
}
