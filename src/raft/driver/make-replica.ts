/*
 * Assembles a `Replica`, and declares its settings, dependencies and inputs. A replica is a running member of
 * a cluster: the Raft algorithm (the *core*) with its log, snapshots and state machine. It queues its inputs,
 * and processes them in *turns*.
 *
 * A *folder* is a node's data folder. A command is *evicted* when it is dropped from memory and remains only
 * on disk.
 */

import { ReusedSlabs } from '../../base/memory.ts';
import type { LogListener, NodeId, StateMachine } from '../../base/ordered-log.ts';
import { MIB } from '../../base/units.ts';
import { sealEntry, sealEntryIn } from '../codec/entries-and-messages.ts';
import type { HardState } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import type { Random } from '../core/random.ts';
import type { Doubt, ForgottenLog } from '../storage/folder-identity.ts';
import type { DiskLogStore, RecoveredLog, SnapshotStore } from '../storage/stores.ts';
import { Applier } from './applier.ts';
import { Backlog } from './backlog.ts';
import { nonceOf, type Nonce } from './incarnation-payload.ts';
import { decodeMembers, type MemberAddresses } from './members-payload.ts';
import { assertReadable, decodeVersions, type SupportedVersions } from './versions.ts';
import { NodeCore } from './node-core.ts';
import type { PeerNetwork, Peers } from './peers.ts';
import { Replica } from './replica.ts';
import type { Submitter, SubmitterLimits } from './submitter.ts';
import type { NodeSelf } from './bootstrap.ts';
import type { Observer } from './node-status.ts';
import type { SnapshotSettings } from './snapshots.ts';
import type { WriteSeq } from '../core/ids.ts';
import type { Input } from '../core/input.ts';
import type { MembershipGate } from './membership-gate.ts';
import type { AdminDone, AdminRequest } from './membership-policy.ts';

/** The persistent state that a replica starts from. */
export interface ReplicaStart {
  readonly hardState: HardState;
  /** The position just before the first entry of `log`. */
  readonly base: LogPosition;
  readonly log: readonly Entry[];
}

/**
 * Builds a replica from the contents of its folder. Throws `VersionError` if the log uses a version that this
 * release cannot read, and `RaftInvariantError` or `CodecError` if the log is invalid.
 */
export function makeReplica<Result>(
  parts: ClusterNodeParts<Result>,
  program: SupportedVersions,
  start: ReplicaStart,
  components: {
    readonly submitter: Submitter;
    readonly peers: Peers;
    readonly listener: LogListener<Result>;
  },
): { readonly replica: Replica<Result>; readonly applier: Applier<Result> } {
  const { self, settings, random, snapshots, randomBytes } = parts;

  // Refuse an unreadable version now, instead of when its entry is applied.
  for (const entry of start.log)
    if (entry.kind === 'version') assertReadable(program, decodeVersions(entry.payload));

  const memory = settings.reusesMemory === true ? new ReusedSlabs(settings.slabBytes) : null;
  const core = new NodeCore({
    ...settings,
    ...start,
    id: self.id,
    folderId: self.folderId,
    folders: components.peers,
    random,
    seal: memory === null ? sealEntry : sealEntryIn(memory),
    readMembership: decodeMembers,
    snapshot: snapshots.newest?.meta ?? null,
  });

  const applier = new Applier(parts.machine, program);
  const { store, schedule } = parts;
  const waitingLogBytes = settings.waitingLogBytes ?? WAITING_LOG_BYTES;
  const replica = new Replica<Result>({
    ...parts,
    ...components,
    network: withinCluster(parts.network, components.peers),
    id: self.id,
    folderId: self.folderId,
    nodes: self.nodes,
    core,
    applier,
    backlog: new Backlog({ core, applier, store, program, schedule, waitingLogBytes }),
    program,
    keptLogBytes: settings.keptLogBytes ?? KEPT_LOG_BYTES,
    memory,
    newNonce: () => nonceOf(randomBytes(8)),
  });
  return { replica, applier };
}

/** Drops the frames for peers that have turned out to belong to another cluster. */
const withinCluster = (network: PeerNetwork, { foreignRecipients }: Peers): PeerNetwork => ({
  send(to, frames) {
    if (!foreignRecipients.has(to)) network.send(to, frames);
  },
  setPeers: (addresses) => network.setPeers(addresses),
});

/** The defaults of `keptLogBytes` and `waitingLogBytes` in `RaftSettings`. */
const KEPT_LOG_BYTES = 4 * MIB;
const WAITING_LOG_BYTES = 64 * MIB;

/** Times in ticks, sizes in bytes. */
export interface RaftSettings extends ReplicaTimings {
  /** The longest interval between a leader's messages to a follower. At most a third of `electionTicks`. */
  readonly heartbeatTicks: number;
  /** A leader refuses new commands above this many uncommitted bytes. */
  readonly maxUncommittedBytes: number;
  /** Bytes of entries in one message; a larger entry goes alone. */
  readonly maxAppendBytes: number;
  /** Bytes of entries that were sent to one follower and are not yet acknowledged. */
  readonly maxInflightBytes: number;
  /**
   * A leader may defer ("put off") sending entries until the next tick, to a follower that the majority does
   * not need. This is the limit of the deferred bytes. Default 0, which sends at once.
   */
  readonly putOffBytes?: number;
  /**
   * Bytes of applied commands kept in memory for followers that are slightly behind. Default 4 MiB. Usage may
   * reach twice this value. Followers that are further behind are served from disk.
   */
  readonly keptLogBytes?: number;
  /**
   * Bytes of committed commands that wait in memory to be applied. Default 64 MiB. The excess is read back
   * from disk when needed.
   */
  readonly waitingLogBytes?: number;
  /**
   * Whether the memory of evicted commands is reused. Entries that an observer keeps may then be empty or
   * overwritten. Default false.
   */
  readonly reusesMemory?: boolean;
  /**
   * Whether a turn may end between two commands of an entry. The machine's `stateHash` is then called before
   * each batch. Default false.
   */
  readonly splitsEntries?: boolean;
  /** With `reusesMemory`, the size of the buffers (slabs) that hold the commands. Default 2 MiB. */
  readonly slabBytes?: number;
  /**
   * A leader repeats its heartbeats before it copies a command of at least this size, because the copy delays
   * the next regular ones. Default 8 MiB.
   */
  readonly longCopyBytes?: number;
  /** Limits for queueing and batching the node's own commands. */
  readonly submitter: SubmitterLimits;
  /** When snapshots are taken, and how they are sent. */
  readonly snapshots: SnapshotSettings;
}

/** The dependencies of a `ClusterNode`. Most come from `openRaftFolder`. */
export interface ClusterNodeParts<Result> {
  /** The node's name, its folder ID, and the configured nodes. */
  readonly self: NodeSelf;
  /** The contents of the log at startup. */
  readonly recovered: RecoveredLog;
  /** The data loss or damage found in the folder at startup, if any. */
  readonly doubt: Doubt | null;
  /** The cluster ID stored in the folder, or null for an empty folder. */
  readonly clusterId: string | null;
  /** The log on disk. */
  readonly store: ReplicaStore;
  /** The snapshots on disk. */
  readonly snapshots: SnapshotStore;
  /** The replicated state machine. */
  readonly machine: StateMachine<Result>;
  /**
   * The initial state of a new cluster's state machine. Only the node that bootstraps the cluster uses it.
   */
  readonly genesis: Uint8Array;
  /** The connections to the other nodes. */
  readonly network: PeerNetwork;
  /** Receives every `RaftEvent`. */
  readonly observer: Observer;
  /** Times and sizes. */
  readonly settings: RaftSettings;
  /**
   * Milliseconds per tick. If set, the node sleeps until `nextTickMs` while nothing is due. If not, `tick`
   * must be called for every tick.
   */
  readonly tickMs?: number;
  /** The versions of the data format and the rules that this node supports. Default: version 1 of both. */
  readonly program?: SupportedVersions;
  /** Spreads elections and snapshots, so that nodes do not act in step. */
  readonly random: Random;
  /** Generates IDs. Unlike the values of `random`, these must be unique. */
  readonly randomBytes: (count: number) => Uint8Array;
  /** Durably stores the cluster ID in the folder. Called once the log's first record is durable. */
  readonly rememberCluster: (clusterId: string) => void;
  /**
   * Durably stores the voters' names in the folder, or returns `no-room` if the disk is full. They are needed
   * at startup, because only a sole voter may continue from a log that has lost its tail. Without this
   * callback, the folder takes the voters from its log.
   */
  readonly rememberVoters?: (voters: readonly NodeId[]) => 'noted' | 'no-room';
  /**
   * Durably records in the folder that its disk has lost acknowledged data, with the evidence in `what`. At
   * the next start the node rejoins as a new server, which votes only after it has caught up. It keeps its
   * log if `log` is `incomplete`, and sets it aside if `log` is `useless`. Throws `DiskError`. Without this
   * callback the node still stops, but restarts as the same server.
   */
  readonly noteForgotten?: (what: string, log: ForgottenLog) => void;
  /**
   * Stores the core's recording (its recent inputs, for replay) when the node stops with a
   * `RaftInvariantError`. Returns the file, or null if it could not be written.
   */
  readonly keepRecording?: ((json: string) => string | null) | undefined;
  /** The date, for recordings. By default, it counts from the date at which the process started. */
  readonly wallTimeMs?: () => number;
  /** Lets the application refuse or postpone membership changes. By default, all are allowed. */
  readonly membershipGate?: MembershipGate;
  /**
   * Lets the application keep a node with an empty folder from bootstrapping a cluster. Returns what the node
   * waits for, or null. It may join an existing cluster meanwhile.
   */
  readonly bootstrapObjection?: () => string | null;
  /** Called if a peer has another election timeout or heartbeat interval. Needs `tickMs`. */
  readonly timingsDiffer?: (message: string) => void;
  /** The advice for the operator when a majority has lost its data. Default: `run conclave recover`. */
  readonly recoverWords?: string;
  /** Schedules a call of `turn` soon. Several requests may share one call. */
  readonly schedule: () => void;
  /** Schedules a turn with the next input, or after a short delay if none comes. */
  readonly scheduleLater: () => void;
  /**
   * A monotonic clock in milliseconds. Used only for timestamps, reported durations, the turn's time budget,
   * and the delay before sending to all followers.
   */
  readonly nowMs: () => number;
}

/** Times in ticks. */
export interface ReplicaTimings {
  readonly electionTicks: number;
  /**
   * After this long without a message from a node, the leader declares its current run (its incarnation)
   * ended.
   */
  readonly silenceTicks: number;
  /** How long each phase of a graceful stop may take. */
  readonly stopPhaseTicks: number;
}

/** The log on disk as a replica uses it. */
export type ReplicaStore = Pick<
  DiskLogStore,
  'append' | 'dropUpTo' | 'markEnd' | 'readEntries' | 'roomBytes' | 'reserveBytes' | 'lacks'
>;

/** The dependencies that the components of a `Replica` share. */
export interface ReplicaParts<Result> extends Pick<
  ClusterNodeParts<Result>,
  | 'store'
  | 'snapshots'
  | 'machine'
  | 'network'
  | 'observer'
  | 'settings'
  | 'random'
  | 'rememberVoters'
  | 'membershipGate'
  | 'schedule'
  | 'scheduleLater'
  | 'nowMs'
> {
  readonly id: NodeId;
  readonly folderId: string;
  /** The configured addresses of this node and the others. */
  readonly nodes: readonly MemberAddresses[];
  readonly core: NodeCore;
  readonly applier: Applier<Result>;
  /** The committed entries that wait to be applied. */
  readonly backlog: Backlog;
  readonly submitter: Submitter;
  readonly peers: Peers;
  readonly listener: LogListener<Result>;
  readonly program: SupportedVersions;
  /** Bytes of applied commands that stay in memory, for followers that are a little behind. */
  readonly keptLogBytes: number;
  /**
   * The reused memory that holds commands until they are evicted. Null without `reusesMemory`, in which case
   * evicted commands are left to the garbage collector.
   */
  readonly memory: ReusedSlabs | null;
  /** Generates the random value that identifies a process in the log. */
  readonly newNonce: () => Nonce;
}

/** Inputs that only the core handles. */
export type CoreInput = Extract<
  Input,
  {
    kind: 'read' | 'leader-suspected' | 'snapshot-taken' | 'snapshot-received' | 'snapshot-not-sent';
  }
>;

export type ReplicaInput =
  | { readonly kind: 'tick' }
  /** `folderId` identifies the folder of the sending process. */
  | {
      readonly kind: 'frame';
      readonly from: NodeId;
      readonly folderId: string | undefined;
      readonly bytes: Uint8Array;
    }
  /** A large frame from this peer is still arriving, so the peer is alive. */
  | { readonly kind: 'arriving'; readonly from: NodeId }
  | { readonly kind: 'peer-connected'; readonly peer: NodeId }
  /** All writes up to the sequence number `ticket` are durable. */
  | { readonly kind: 'persisted'; readonly ticket: WriteSeq }
  | { readonly kind: 'transfer'; readonly to: NodeId | null }
  | { readonly kind: 'administer'; readonly request: AdminRequest; readonly done: AdminDone }
  | CoreInput;
