import { ReusedSlabs } from '../../base/memory.ts';
import type { LogListener, NodeId, StateMachine } from '../../base/ordered-log.ts';
import { sealEntry, sealEntryIn } from '../codec/entries-and-messages.ts';
import type { HardState } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import type { Random } from '../core/random.ts';
import type { Doubt, ForgottenLog } from '../storage/folder-identity.ts';
import type { DiskLogStore, RecoveredLog, SnapshotStore } from '../storage/stores.ts';
import { Applier } from './applier.ts';
import { Backlog } from './backlog.ts';
import {
  assertReadable,
  decodeMembers,
  decodeVersions,
  nonceOf,
  type MemberAddresses,
  type Nonce,
  type Program,
} from './payloads.ts';
import { NodeCore } from './node-core.ts';
import type { PeerNetwork, Peers } from './peers.ts';
import { Replica } from './replica.ts';
import type { Submitter, SubmitterLimits } from './submitter.ts';
import type { NodeSelf } from './founding.ts';
import type { Observer } from './node-status.ts';
import type { SnapshotSettings } from './snapshots.ts';
import type { Ticket } from '../core/ids.ts';
import type { Input } from '../core/input.ts';
import type { AdminDone, AdminWish } from './membership-policy.ts';

/** Where a replica's log begins. */
export interface ReplicaStart {
  readonly hardState: HardState;
  readonly base: LogPosition;
  readonly log: readonly Entry[];
}

/**
 * Puts a replica together from what is in its folder. Throws `VersionError` if the log says that the cluster writes what this
 * program does not read, `RaftInvariantError` or `CodecError` if it cannot be a log.
 */
export function makeReplica<Result>(
  parts: ClusterNodeParts<Result>,
  program: Program,
  start: ReplicaStart,
  run: {
    readonly submitter: Submitter;
    readonly peers: Peers;
    readonly listener: LogListener<Result>;
  },
): { readonly replica: Replica<Result>; readonly applier: Applier<Result> } {
  const { self, settings, random, snapshots, randomBytes } = parts;
  for (const entry of start.log)
    if (entry.kind === 'version') assertReadable(program, decodeVersions(entry.payload));
  const memory = settings.reusesMemory === true ? new ReusedSlabs(settings.slabBytes) : null;
  const core = new NodeCore({
    ...settings,
    ...start,
    id: self.id,
    folderId: self.folderId,
    folders: run.peers,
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
    ...run,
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

const KEPT_LOG_BYTES = 4 * 1024 * 1024;
const WAITING_LOG_BYTES = 64 * 1024 * 1024;

/** Times in ticks, sizes in bytes. */
export interface RaftSettings extends ReplicaTimings {
  /** A leader speaks to every follower at least so often. At most a third of `electionTicks`. */
  readonly heartbeatTicks: number;
  /** Above it a leader refuses new commands. */
  readonly maxUncommittedBytes: number;
  /** Bytes of entries in one message; a larger entry goes alone. */
  readonly maxAppendBytes: number;
  /** Bytes of entries that were sent to one follower and are not yet acknowledged. */
  readonly maxInflightBytes: number;
  /** Bytes of entries that a follower may lack until the next tick, as long as a majority does not need it. 0 unless given: every follower is sent everything at once. */
  readonly putOffBytes?: number;
  /**
   * Bytes of applied commands that stay in memory for followers that are a little behind, 4 MiB unless given; up to twice as many may be there. Those that are
   * further behind are served from the disk.
   */
  readonly keptLogBytes?: number;
  /** Bytes of committed commands that wait in memory to be applied, 64 MiB unless given. If more wait, they are read from the disk when their turn comes. */
  readonly waitingLogBytes?: number;
  /** Whether the memory of commands that have left the log is used again. An observer that keeps entries finds nothing in them then, or other bytes. False unless given. */
  readonly reusesMemory?: boolean;
  /** Whether a turn may end between two commands of an entry. The machine's `stateHash` is then called before each batch. False unless given. */
  readonly splitsEntries?: boolean;
  /** Bytes of the pieces in which that memory is used again, 2 MiB unless given. */
  readonly slabBytes?: number;
  /** How many of the node's own commands may wait, and how they are put together. */
  readonly submitter: SubmitterLimits;
  /** When snapshots are taken, and how they are sent. */
  readonly snapshots: SnapshotSettings;
}

/** What a `ClusterNode` is made of. Most of it comes from `openRaftFolder`. */
export interface ClusterNodeParts<Result> {
  /** Who it is: its name, its folder, and the nodes that it was told of. */
  readonly self: NodeSelf;
  /** What was found in the log. */
  readonly recovered: RecoveredLog;
  /** What was found wrong with the folder, if anything was. */
  readonly doubt: Doubt | null;
  /** The cluster that the folder belongs to, as it notes; null for an empty one. */
  readonly clusterId: string | null;
  /** The log on disk. */
  readonly store: ReplicaStore;
  /** The snapshots on disk. */
  readonly snapshots: SnapshotStore;
  /** What the cluster replicates. */
  readonly machine: StateMachine<Result>;
  /** What the state machine of a new cluster starts from; used only by the node that founds one. */
  readonly genesis: Uint8Array;
  /** The way to the other nodes. */
  readonly network: PeerNetwork;
  /** Told of everything that happens. */
  readonly observer: Observer;
  /** Times and sizes. */
  readonly settings: RaftSettings;
  /** Milliseconds of one tick. With it the node sleeps while nothing is due, and `nextTickMs` says for how long. Without it `tick` is to be called for every tick. */
  readonly tickMs?: number;
  /** This program, unless a test plays another one. */
  readonly program?: Program;
  /** Spreads elections and snapshots, so that nodes do not act in step. */
  readonly random: Random;
  /** Makes identities: unlike `random`, these must be unique. */
  readonly randomBytes: (count: number) => Uint8Array;
  /** Notes in the folder, durably, which cluster it belongs to. Called once the log's first record of it is durable. */
  readonly rememberCluster: (clusterId: string) => void;
  /**
   * Notes in the folder, durably, who votes, if there is room for the note: a node that is alone may go on from a log that has lost its end. Without it the
   * folder goes by its log.
   */
  readonly rememberVoters?: (voters: readonly NodeId[]) => 'noted' | 'no-room';
  /**
   * Notes in the folder, durably, that its disk has lost what it had confirmed, and how that is known: at the next start it is a new server, which
   * the others take in. It then begins with what it has, or with an empty log if that is `useless`. Throws `DiskError`. Without it the node stops all the same, and is the same server at the next start.
   */
  readonly noteForgotten?: (what: string, log: ForgottenLog) => void;
  /** Stores the core's recording when the node stops with a `RaftInvariantError`. Returns the file, or null if it could not be written. */
  readonly keepRecording?: ((json: string) => string | null) | undefined;
  /** Told if a peer has another election timeout or heartbeat interval. Needs `tickMs`. */
  readonly timingsDiffer?: (message: string) => void;
  /** What an operator is told to do when a majority has lost its data: `run conclave recover` unless given. */
  readonly recoverWords?: string;
  /** Asks for a call of `turn` soon. Asked several times, one call is enough. */
  readonly schedule: () => void;
  /** Asks for a turn with the next input, or shortly after if there is none. */
  readonly scheduleLater: () => void;
  /** A monotonic clock in milliseconds; only for stamps, for what the observer is told, for how much a turn does, and for how soon all followers are asked. */
  readonly nowMs: () => number;
}

/** Times in ticks. */
export interface ReplicaTimings {
  readonly electionTicks: number;
  /** After this long without a word the leader has a node's incarnation ended. */
  readonly silenceTicks: number;
  /** How long each step of a graceful stop may take. */
  readonly stopPhaseTicks: number;
}

/** The log on disk as a replica uses it. */
export type ReplicaStore = Pick<
  DiskLogStore,
  'append' | 'dropUpTo' | 'markEnd' | 'readEntries' | 'roomBytes' | 'reserveBytes' | 'lacks'
>;

/** What all parts of a replica share. */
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
  | 'schedule'
  | 'scheduleLater'
  | 'nowMs'
> {
  readonly id: NodeId;
  readonly folderId: string;
  /** Where this node is, and where its configuration has the others. */
  readonly nodes: readonly MemberAddresses[];
  readonly core: NodeCore;
  readonly applier: Applier<Result>;
  /** What is committed and waits to be applied. */
  readonly backlog: Backlog;
  readonly submitter: Submitter;
  readonly peers: Peers;
  readonly listener: LogListener<Result>;
  readonly program: Program;
  /** Bytes of applied commands that stay in memory, for followers that are a little behind. */
  readonly keptLogBytes: number;
  /** Where commands lie until they leave the log; null if nobody says when all others are through with them. */
  readonly memory: ReusedSlabs | null;
  readonly newNonce: () => Nonce;
}

/** What is the core's business alone. */
export type CoreInput = Extract<
  Input,
  {
    kind: 'read' | 'leader-suspected' | 'snapshot-taken' | 'snapshot-received' | 'snapshot-not-sent';
  }
>;

export type ReplicaInput =
  | { readonly kind: 'tick' }
  /** `folderId`: of the process that sent it. */
  | {
      readonly kind: 'frame';
      readonly from: NodeId;
      readonly folderId: string | undefined;
      readonly bytes: Uint8Array;
    }
  | { readonly kind: 'arriving'; readonly from: NodeId }
  | { readonly kind: 'peer-connected'; readonly peer: NodeId }
  | { readonly kind: 'persisted'; readonly ticket: Ticket }
  | { readonly kind: 'transfer'; readonly to: NodeId | null }
  | { readonly kind: 'administer'; readonly wish: AdminWish; readonly done: AdminDone }
  | CoreInput;
