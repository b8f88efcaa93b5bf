import { crc32 } from 'node:zlib';
import type { Incarnation, NodeId } from '../../base/ordered-log.ts';
import type { Effect, RoleName } from '../core/effect.ts';
import type { Standing } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';
import type { Room } from './frames.ts';
import type { StoredSnapshot } from '../storage/stores.ts';
import type { Applier } from './applier.ts';
import type { NodeSelf } from './founding.ts';
import { FIRST_VERSIONS, type ClusterMember, type MemberAddresses, type Versions } from './payloads.ts';
import { asItSays, type Greeting, type Peers } from './peers.ts';
import type { Replica } from './replica.ts';
import type { Sessions } from './sessions.ts';

/** Everything that a node does and an observer might want to see. Logs, metrics, traces and tests read the same stream. */
export type RaftEvent =
  /** A role, term or known leader changed; an append, a truncation, a term or a vote is on its way to the disk; more is committed. */
  | Extract<Effect, { kind: 'role-changed' | 'persist' | 'commit' }>
  /** Another membership is in force, or is committed now. */
  | Extract<Effect, { kind: 'membership-changed' }>
  /** This node was taken in, or no longer belongs to the cluster by its folder. `readmitted` or `recovering` follows. */
  | { readonly kind: 'standing-changed'; readonly standing: Standing }
  | { readonly kind: 'sent'; readonly to: NodeId; readonly message: Message }
  | { readonly kind: 'received'; readonly from: NodeId; readonly message: Message }
  | { readonly kind: 'cluster-founded'; readonly clusterId: string; readonly by: NodeId }
  | { readonly kind: 'waiting'; readonly for: string }
  | { readonly kind: 'peer-connected'; readonly peer: NodeId }
  | { readonly kind: 'peer-disconnected'; readonly peer: NodeId; readonly why: string }
  | { readonly kind: 'bad-frame'; readonly from: NodeId; readonly why: string }
  /** A batch of entries, votes or truncations is durable. */
  | { readonly kind: 'persisted'; readonly entries: number; readonly tookMs: number }
  | { readonly kind: 'applied'; readonly from: number; readonly to: number }
  | { readonly kind: 'incarnation-began'; readonly incarnation: Incarnation }
  | { readonly kind: 'incarnation-ended'; readonly node: NodeId; readonly incarnation: Incarnation }
  /** The leader asks the log to end a node's incarnation, having heard nothing of it. */
  | { readonly kind: 'node-silent'; readonly node: NodeId }
  /** This node's disk may have forgotten something: it neither votes nor counts until the others have taken it in again. */
  | { readonly kind: 'recovering'; readonly why: string }
  /** The cluster knows this node's new folder: it votes and counts again. */
  | { readonly kind: 'readmitted' }
  /** A node joined, left or began to vote, by the committed membership. */
  | { readonly kind: 'member-added' | 'member-removed' | 'member-promoted'; readonly node: NodeId }
  /** A learner has had all its rounds of catching up, and was too slow in each: it is not made a voter until it keeps up. */
  | { readonly kind: 'member-lags'; readonly node: NodeId }
  /** Two processes run under this name, each with a data folder of its own; `what` says so in words. */
  | { readonly kind: 'twins-seen'; readonly node: NodeId; readonly what: string }
  | {
      readonly kind: 'snapshot-taken';
      readonly index: number;
      readonly bytes: number;
      readonly tookMs: number;
    }
  /** A snapshot was sent to this follower, and arrived whole. */
  | {
      readonly kind: 'snapshot-sent';
      readonly to: NodeId;
      readonly index: number;
      readonly bytes: number;
      readonly tookMs: number;
    }
  /** The newest one on this node's disk was found damaged when it was to be sent: another is taken. */
  | { readonly kind: 'snapshot-damaged'; readonly index: number; readonly why: string }
  /** This node's disk does not give back an entry up to `index` that a follower lacks: a snapshot is sent in its place. */
  | { readonly kind: 'log-damaged'; readonly index: number }
  /** It was not taken, sent or received after all; it is tried again. */
  | { readonly kind: 'snapshot-failed'; readonly why: string }
  /** The state machine stands where this snapshot does, after a start or because the log did not reach so far back. */
  | {
      readonly kind: 'snapshot-installed';
      readonly index: number;
      readonly bytes: number;
      readonly tookMs: number;
    }
  | { readonly kind: 'version-raised'; readonly writes: number; readonly behaviour: number }
  /** A node's disk is full, or has room again. */
  | { readonly kind: 'disk-room'; readonly node: NodeId; readonly room: Room };

/** Called while it happens: must neither throw nor call the node. */
export type Observer = (event: RaftEvent) => void;

/** What a node can say of itself at one moment. */
export interface NodeSnapshot {
  /** Its own name. */
  readonly node: NodeId;
  /** Random identity of the cluster; null until it is founded. */
  readonly clusterId: string | null;
  /** Its part in the present term (§5.1). */
  readonly role: RoleName;
  /** The newest term that it knows. */
  readonly term: number;
  /** Whom it voted for in this term. */
  readonly votedFor: NodeId | null;
  /** The leader of this term, as far as it knows. */
  readonly leader: NodeId | null;
  /** Up to here it knows the log to be committed. */
  readonly commitIndex: number;
  /** Up to here the state machine has applied the log. */
  readonly appliedIndex: number;
  /** Where its log begins: what comes before that is in the snapshot only. */
  readonly firstIndex: number;
  /** The end of its log. */
  readonly lastIndex: number;
  /** Up to here its log is on its disk. */
  readonly durableIndex: number;
  /** A hash of the state machine and the sessions at `appliedIndex`. */
  readonly stateHash: string;
  /** The incarnation under which its commands are numbered; null while it has none. */
  readonly incarnation: Incarnation | null;
  /** Whether it may vouch for its disk, and so vote. */
  readonly standing: Standing;
  /** Why it does not vouch for its disk, for people; null while it does. */
  readonly doubt: string | null;
  /** The members in force. */
  readonly members: readonly ClusterMember[];
  /** Whether the members in force are committed. */
  readonly membershipCommitted: boolean;
  /** As far as it knows or was told, it is no member any more. */
  readonly removed: boolean;
  /** The newest one in the folder. */
  readonly snapshot: { readonly index: number; readonly bytes: number } | null;
  /** The newest one has been damaged since it was stored: it reaches up to here, and another is being taken. */
  readonly damagedSnapshotAt: number | null;
  /** A follower lacked an entry up to here that this node's disk did not give back, since this process began. */
  readonly unreadableLogAt: number | null;
  /** What the cluster writes and how it behaves, and the latest version that this program reads. */
  readonly versions: Versions & { readonly highestReadable: number };
  /** Nodes whose disks are full, as far as is known. */
  readonly shortOfRoom: readonly NodeId[];
  /** If it leads: learners that have had all their rounds of catching up, and are not made voters until they keep up. */
  readonly lagging: readonly NodeId[];
  /** The other members, as this node sees them. */
  readonly peers: readonly PeerSnapshot[];
  /** Names under which two processes run, as far as this node has seen, a sentence for each. */
  readonly twins: readonly string[];
  /** What it waits for, for people: a node that is in no cluster yet, or one that remembers alone. */
  readonly waitingFor: string | null;
}

/** Another member, as this node sees it. */
export interface PeerSnapshot {
  /** Its name. */
  readonly id: NodeId;
  /** Whether frames can be sent to it. */
  readonly connected: boolean;
  /** Where it says that it is; null unless it is connected. */
  readonly place: MemberAddresses | null;
  /** Known to a leader only. */
  readonly matchIndex: number | null;
  /** Known to a leader only. */
  readonly ticksSinceHeard: number | null;
}

export function emptySnapshot(
  self: NodeSelf,
  stateHash: string,
  waitingFor: string | null,
  highestReadable: number,
): NodeSnapshot {
  return {
    node: self.id,
    clusterId: null,
    role: 'follower',
    term: 0,
    votedFor: null,
    leader: null,
    commitIndex: 0,
    appliedIndex: 0,
    firstIndex: 1,
    lastIndex: 0,
    durableIndex: 0,
    stateHash,
    incarnation: null,
    standing: 'voting',
    doubt: null,
    members: [],
    membershipCommitted: false,
    removed: false,
    snapshot: null,
    damagedSnapshotAt: null,
    unreadableLogAt: null,
    versions: { ...FIRST_VERSIONS, highestReadable },
    shortOfRoom: [],
    lagging: [],
    peers: [],
    twins: [],
    waitingFor,
  };
}

/** The hash of the replicated state: of the state machine, and of the sessions beside it. */
export function hashOfAll(stateHash: string, sessions: Sessions): string {
  const sum = crc32(JSON.stringify(sessions.entries()));
  return `${stateHash}${sum.toString(16).padStart(8, '0')}`;
}

interface SnapshotSources<Result> {
  readonly self: NodeSelf;
  readonly clusterId: string;
  readonly replica: Replica<Result>;
  readonly applier: Applier<Result>;
  readonly peers: Peers;
  readonly twins: readonly string[];
  readonly snapshot: StoredSnapshot | null;
  readonly doubt: string | null;
  readonly waitingFor: string | null;
  readonly highestReadable: number;
}

export function snapshotOf<Result>(sources: SnapshotSources<Result>): NodeSnapshot {
  const { self, clusterId, replica, applier, peers, twins, snapshot, doubt, waitingFor } = sources;
  const { core } = replica;
  const { machineHash, sessions } = applier.comparable;
  const members = replica.members.inForce?.members ?? [];
  return {
    node: self.id,
    clusterId,
    role: core.role,
    term: core.term,
    votedFor: core.votedFor,
    leader: core.leader,
    commitIndex: core.commitIndex,
    appliedIndex: applier.appliedIndex,
    firstIndex: core.log.firstIndex,
    lastIndex: core.log.lastIndex,
    durableIndex: core.durableIndex,
    stateHash: hashOfAll(machineHash, sessions),
    incarnation: replica.own.incarnation,
    standing: core.standing,
    doubt,
    members,
    membershipCommitted: core.membershipCommitted,
    removed: replica.news.isRemoved,
    snapshot: snapshot === null ? null : { index: snapshot.meta.index, bytes: snapshot.bytes },
    damagedSnapshotAt: replica.snapshots.damagedAt,
    unreadableLogAt: replica.snapshots.unreadableLogAt,
    versions: { ...applier.versions, highestReadable: sources.highestReadable },
    shortOfRoom: [...peers.short].filter(
      (id) => id === self.id || members.some((member) => member.id === id),
    ),
    lagging: replica.leadership.lagging,
    peers: members
      .filter(({ id }) => id !== self.id)
      .map((member) => peerSnapshotOf(member, peers.greetings.get(member.id), replica)),
    twins,
    waitingFor,
  };
}

function peerSnapshotOf<Result>(
  member: ClusterMember,
  greeting: Greeting | undefined,
  replica: Replica<Result>,
): PeerSnapshot {
  const { id } = member;
  const { guests, peers } = replica.core;
  return {
    id,
    connected: greeting !== undefined,
    place: greeting === undefined ? null : asItSays(member, greeting),
    matchIndex: [...guests, ...peers].find((peer) => peer.id === id)?.matchIndex ?? null,
    ticksSinceHeard: replica.leadership.ticksSinceHeard(id),
  };
}
