import { nodeId, type NodeId, type SubmissionId } from '../../../../src/base/ordered-log.ts';
import { seededRandom } from '../../../../src/raft/core/random.ts';
import { ClusterNode, type RaftSettings } from '../../../../src/raft/driver/cluster-node.ts';
import type { MemberAddresses } from '../../../../src/raft/driver/members-payload.ts';
import type { SupportedVersions } from '../../../../src/raft/driver/versions.ts';
import type { MembershipGate } from '../../../../src/raft/driver/membership-gate.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import type { PeerAddress } from '../../../../src/raft/driver/peers.ts';
import {
  areMajorityWithout,
  type Doubt,
  type ForgottenLog,
} from '../../../../src/raft/storage/folder-identity.ts';
import { dataFolderOf, type FolderState, type MemoryFolder } from './memory-folder.ts';
import { MemoryLog } from './memory-log.ts';
import { MemorySnapshots } from './memory-snapshots.ts';
import { RecordingMachine } from './recording-machine.ts';

export const TEST_SETTINGS: RaftSettings = {
  electionTicks: 10,
  heartbeatTicks: 2,
  silenceTicks: 60,
  stopPhaseTicks: 40,
  maxUncommittedBytes: 1 << 20,
  maxAppendBytes: 64 * 1024,
  maxInflightBytes: 1 << 20,
  submitter: {
    waitingCommands: 10_000,
    waitingBytes: 16 << 20,
    windowCommands: 10_000,
    batchCommands: 64,
    batchBytes: 64 * 1024,
  },
  snapshots: {
    everyLogBytes: 1 << 30,
    logPerSnapshotByte: 0,
    jitter: 0,
    trailingBytes: 0,
    chunkBytes: 64 * 1024,
    windowBytes: 128 * 1024,
    resendTicks: 20,
    stallTicks: 200,
    transferTicks: 2_000,
  },
};

/**
 * One node of a `MemoryCluster`: its driver, its state machine, the events it emitted, and its data folder.
 */
export interface TestNode extends MemoryFolder {
  readonly id: NodeId;
  node: ClusterNode<number>;
  machine: RecordingMachine;
  readonly events: RaftEvent[];
  turnWanted: boolean;
  /** The node needs a turn on its next input, or after a millisecond. */
  turnWantedLater: boolean;
  /** Disk operations that have not completed yet. */
  pendingIo: (() => void)[];
  /** The folder that was set aside by the last 'emptied' start. */
  unmountedFolder: MemoryFolder | null;
  /** The data loss that peers have detected, as recorded in the folder. */
  dataLoss: { readonly what: string; readonly log: ForgottenLog } | null;
  /** The flight recording that the node saved when an invariant failed. */
  recording: string | null;
  program: SupportedVersions | undefined;
  /** Whether its process is running. */
  isUp: boolean;
  /** The peers that the driver wants connections to. */
  dials: readonly PeerAddress[];
  /** The nodes in its configuration, which is read at each start. */
  nodes: readonly MemberAddresses[];
  readonly joining: boolean;
}

export interface TestFrame {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: Uint8Array;
}

export interface MemoryClusterOptions {
  readonly settings?: RaftSettings;
  /** The configured nodes, for each node whose configuration does not list the whole cluster. */
  readonly configuredNodes?: Readonly<Record<string, readonly NodeId[]>>;
  readonly program?: SupportedVersions;
  /** How far the clock advances each time a node reads it. The default is 0. */
  readonly clockStepMs?: number;
  /** The length of a tick. If it is set, nodes skip idle ticks (see `sleep`). */
  readonly tickMs?: number;
  /** Returns the gate of a node. */
  readonly gateOf?: (node: NodeId) => MembershipGate;
}

const linkOf = (from: NodeId, to: NodeId): string => `${from} to ${to}`;

export const addressesOf = (id: NodeId): MemberAddresses => ({
  id,
  peer: `${id}:1`,
  client: `${id}:2`,
  http: `${id}:3`,
});

/**
 * Runs several Raft drivers in one process, with an in-memory network, disks and clock that the test
 * controls.
 */
export class MemoryCluster {
  readonly nodes: TestNode[];
  /** Decides which frames are delivered. The others are dropped. */
  shouldDeliver: (frame: TestFrame) => boolean = () => true;
  autoCompleteDisks = true;
  readonly #settings: RaftSettings;
  #frames: TestFrame[] = [];
  /** The admitted connections. Each carries frames in one direction, from the node that dialled. */
  readonly #links = new Set<string>();
  readonly #clockStepMs: number;
  readonly #tickMs: number | undefined;
  readonly #gateOf: MemoryClusterOptions['gateOf'];
  #nowMs = 0;
  #serial = 0;

  constructor(
    size: number,
    { settings = TEST_SETTINGS, configuredNodes = {}, program, gateOf, ...clock }: MemoryClusterOptions = {},
  ) {
    this.#settings = settings;
    this.#clockStepMs = clock.clockStepMs ?? 0;
    this.#tickMs = clock.tickMs;
    this.#gateOf = gateOf;
    const ids = Array.from({ length: size }, (_, index) => nodeId(`n${index + 1}`));
    this.nodes = ids.map((id) => this.#createNode(id, configuredNodes[id] ?? ids, 'bootstrapping', program));
  }

  at(index: number): TestNode {
    return this.nodes[index]!;
  }

  get(id: NodeId): TestNode {
    return this.nodes.find((member) => member.id === id)!;
  }

  get leader(): TestNode | undefined {
    return this.nodes.find(({ isUp, node }) => isUp && node.core?.role === 'leader');
  }

  get running(): readonly TestNode[] {
    return this.nodes.filter(({ isUp }) => isUp);
  }

  /** Starts a node with an empty folder that waits to be added to the cluster. */
  join(name: string): TestNode {
    const id = nodeId(name);
    const member = this.#createNode(id, [...this.nodes.map((node) => node.id), id], 'joining', undefined);
    this.nodes.push(member);
    return member;
  }

  connectAll(): void {
    for (const one of this.running) for (const other of this.running) this.#connect(one, other);
    this.settle();
  }

  /** Kills a node's process. Its pending writes and frames are lost. */
  kill(member: TestNode): void {
    member.isUp = false;
    member.pendingIo = [];
    this.#frames = this.#frames.filter(({ from, to }) => from !== member.id && to !== member.id);
    for (const other of this.nodes) {
      this.#links.delete(linkOf(member.id, other.id));
      this.#links.delete(linkOf(other.id, member.id));
    }
    for (const other of this.running) other.node.disconnected(member.id, 'its process died');
  }

  /** Starts a stopped node, with its data folder in the given state. */
  start(member: TestNode, folder: FolderState = { kind: 'as-left' }): void {
    let doubt: Doubt | null = null;
    if (folder.kind === 'emptied') {
      member.unmountedFolder = dataFolderOf(member);
      Object.assign(member, this.#emptyFolder(member));
    } else if (folder.kind === 'remounted') {
      Object.assign(member, member.unmountedFolder);
      member.unmountedFolder = null;
    } else if (folder.kind === 'suspect' || member.dataLoss !== null) {
      // Like a real folder, this one gets a new ID unless the node is the only voter. A log that peers have
      // proved invalid ('useless') is set aside.
      if (member.voters.some((voter) => voter !== member.id)) member.folderId = this.#newFolder(member.id);
      if (member.dataLoss?.log === 'useless' && areMajorityWithout(member.id, member.voters)) {
        const { voters, clusterId } = member;
        Object.assign(member, this.#emptyFolder(member), { voters, clusterId });
      } else if (folder.kind === 'suspect') member.log.cut(folder.lost);
      doubt = {
        kind: 'suspect',
        what: member.dataLoss?.what ?? 'the log ends before its mark',
        file: 'log',
        offset: 0,
      };
      member.dataLoss = null;
    }
    const { newest } = member.snapshots;
    member.log.align(newest === null ? null : newest.meta);
    member.machine = new RecordingMachine();
    member.pendingIo = [];
    member.isUp = true;
    member.node = this.#startProcess(member, doubt);
    for (const other of this.running) {
      this.#connect(member, other);
      this.#connect(other, member);
    }
    this.settle();
  }

  restart(member: TestNode, folder?: FolderState): void {
    this.kill(member);
    this.start(member, folder);
  }

  /** Breaks and restores the connections between two nodes. Frames in flight are lost. */
  reconnect(one: TestNode, other: TestNode): void {
    this.#frames = this.#frames.filter(
      ({ from, to }) => !(from === one.id && to === other.id) && !(from === other.id && to === one.id),
    );
    this.#connect(one, other);
    this.#connect(other, one);
  }

  /** Delivers a frame as if `from` had sent it. */
  receive(to: TestNode, from: NodeId, bytes: Uint8Array): void {
    to.node.received(from, [bytes]);
  }

  /** Runs turns, frames and disk operations until the cluster is idle. No tick passes. */
  settle(): void {
    for (let moved = true; moved;) moved = this.step() || this.advanceMillisecond();
  }

  /** Advances the clock, to simulate slow work during a turn. */
  advanceClock(ms: number): void {
    this.#nowMs += ms;
  }

  /** Advances the clock by a millisecond if any node waits for that. Returns whether one did. */
  advanceMillisecond(): boolean {
    const waiting = this.running.filter(({ turnWantedLater }) => turnWantedLater);
    if (waiting.length === 0) return false;
    this.#nowMs += 1;
    for (const member of waiting) member.turnWanted = true;
    return true;
  }

  /** Runs one round of turns, disk operations and frames. Returns whether anything happened. */
  step(): boolean {
    let moved = false;
    for (const member of this.running) moved = this.turn(member) || moved;
    if (this.autoCompleteDisks) for (const member of this.running) moved = this.completeDisk(member) || moved;
    const frames = this.#frames;
    this.#frames = [];
    for (const frame of frames.filter(this.shouldDeliver)) {
      const to = this.get(frame.to);
      if (!to.isUp || !this.get(frame.from).isUp) continue;
      to.node.received(frame.from, [frame.bytes]);
      moved = true;
    }
    return moved;
  }

  /**
   * Runs a turn if the node wants one, and returns whether it did. A turn is one uninterrupted piece of a
   * node's work on the event loop.
   */
  turn(member: TestNode): boolean {
    if (!member.turnWanted) return false;
    member.turnWanted = false;
    member.turnWantedLater = false;
    member.node.turn();
    return true;
  }

  completeDisk(member: TestNode): boolean {
    const { pendingIo } = member;
    member.pendingIo = [];
    for (const answer of pendingIo) answer();
    return pendingIo.length > 0;
  }

  /**
   * Ticks all nodes up to `ticks` times, settling after each tick, until the condition holds. Returns whether
   * it holds.
   */
  runTicks(ticks: number, until: () => boolean = () => false): boolean {
    for (let n = 0; n < ticks && !until(); n += 1) {
      for (const { node } of this.running) node.tick();
      this.settle();
      if (n % 5 === 4) this.dialRefused();
    }
    return until();
  }

  /**
   * Advances the clock by up to `ms`, until the condition holds, and wakes each node when its next tick is
   * due. Nodes that are not in `awake` are paused. Returns how often each node was woken.
   */
  sleep(ms: number, until: () => boolean = () => false, awake = this.running): ReadonlyMap<NodeId, number> {
    const woken = new Map(this.running.map(({ id }) => [id, 0]));
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs && !until(); this.#nowMs += 1) {
      for (const { id, node } of awake) {
        if ((node.nextTickMs ?? 0) > this.#nowMs) continue;
        woken.set(id, (woken.get(id) ?? 0) + 1);
        node.tick();
      }
      this.settle();
    }
    return woken;
  }

  /** Submits a command to a node, and returns the ID of its result. Throws if it is refused. */
  submit(member: TestNode, body: Uint8Array | string): SubmissionId {
    const answer = member.node.submit(typeof body === 'string' ? Buffer.from(body) : body);
    if (answer.kind === 'refused') throw new Error(`refused: ${answer.reason}`);
    return answer.id;
  }

  /** Whether all running nodes have the same applied index and state hash. */
  get isInSync(): boolean {
    return this.isInSyncAmong(this.running);
  }

  isInSyncAmong(some: readonly TestNode[]): boolean {
    const statuses = some.map(({ node }) => node.status());
    const [first] = statuses;
    return statuses.every(
      ({ stateHash, appliedIndex }) => stateHash === first?.stateHash && appliedIndex === first.appliedIndex,
    );
  }

  /** Connects `from` to `to` if each admits the other's greeting, as over real sockets. */
  #connect(from: TestNode, to: TestNode): void {
    if (from === to) return;
    const greeting = from.node.greetingFor(to.id);
    const answer = to.node.greetingFor(from.id);
    const admission = to.node.admit(greeting);
    if (admission.kind === 'refused') {
      from.node.refused(to.id, admission.why);
      return;
    }
    if (from.node.admit(answer).kind === 'refused') return;
    this.#links.add(linkOf(from.id, to.id));
    to.node.accepted(from.id, greeting);
    from.node.connected(to.id, answer);
  }

  /** Retries the connections that were refused. */
  dialRefused(): void {
    for (const one of this.running) {
      for (const other of this.running) {
        if (one !== other && !this.#links.has(linkOf(one.id, other.id))) this.#connect(one, other);
      }
    }
  }

  #newFolder(id: NodeId): string {
    this.#serial += 1;
    return `folder-${this.#serial}-of-${id}`;
  }

  #emptyFolder(member: { pendingIo: (() => void)[]; id: NodeId }): MemoryFolder {
    const defer = (answer: () => void): void => void member.pendingIo.push(answer);
    return {
      log: new MemoryLog(defer),
      snapshots: new MemorySnapshots(defer),
      folderId: this.#newFolder(member.id),
      voters: [],
      clusterId: null,
    };
  }

  #createNode(
    id: NodeId,
    list: readonly NodeId[],
    mode: 'bootstrapping' | 'joining',
    program: SupportedVersions | undefined,
  ): TestNode {
    const member: Omit<TestNode, 'node' | keyof MemoryFolder> = {
      id,
      machine: new RecordingMachine(),
      events: [],
      turnWanted: false,
      turnWantedLater: false,
      pendingIo: [],
      unmountedFolder: null,
      dataLoss: null,
      recording: null,
      program,
      isUp: true,
      dials: [],
      nodes: list.map(addressesOf),
      joining: mode === 'joining',
    };
    const made: TestNode = Object.assign(member, { node: undefined as never }, this.#emptyFolder(member));
    made.node = this.#startProcess(made, null);
    return made;
  }

  #startProcess(member: TestNode, doubt: Doubt | null): ClusterNode<number> {
    this.#serial += 1;
    const random = seededRandom(this.#serial);
    const { id, folderId, nodes, joining, machine, log } = member;
    let isLive = (): boolean => member.isUp;
    const node: ClusterNode<number> = new ClusterNode<number>(
      {
        self: { id, folderId, nodes, joining, forgotCluster: false },
        recovered: log.recover(),
        doubt,
        clusterId: member.clusterId,
        store: log,
        snapshots: member.snapshots,
        machine,
        genesis: new Uint8Array(),
        network: {
          send: (to, frames) => {
            if (!isLive() || !this.#links.has(linkOf(id, to))) return;
            for (const bytes of frames) this.#frames.push({ from: id, to, bytes });
          },
          setPeers: (peers) => {
            member.dials = peers;
          },
        },
        observer: (event) => member.events.push(event),
        settings: this.#settings,
        ...(this.#tickMs === undefined ? {} : { tickMs: this.#tickMs }),
        ...(member.program === undefined ? {} : { program: member.program }),
        ...(this.#gateOf === undefined ? {} : { membershipGate: this.#gateOf(id) }),
        random,
        randomBytes: (count) => Uint8Array.from({ length: count }, () => random.below(256)),
        rememberCluster: (clusterId) => {
          member.clusterId = clusterId;
        },
        rememberVoters: (voters) => {
          member.voters = voters;
          return 'noted';
        },
        noteForgotten: (what, log) => {
          member.dataLoss = { what, log };
        },
        keepRecording: (json) => {
          member.recording = json;
          return null;
        },
        schedule: () => void (member.turnWanted = true),
        scheduleLater: () => void (member.turnWantedLater = true),
        nowMs: () => (this.#nowMs += this.#clockStepMs),
      },
      () => machine,
    );
    isLive = () => member.isUp && member.node === node;
    return node;
  }
}

/** Starts a cluster, and runs it until it has a leader and all nodes accept commands. */
export function startMemoryCluster(size: number, options?: MemoryClusterOptions): MemoryCluster {
  const cluster = new MemoryCluster(size, options);
  cluster.connectAll();
  const ready = () =>
    cluster.leader !== undefined && cluster.nodes.every(({ node }) => node.status().incarnation !== null);
  if (!cluster.runTicks(500, ready)) throw new Error('the cluster did not start');
  return cluster;
}
