/*
 * The events (`RaftEvent`) and the status (`NodeSnapshot`) that a node reports, and the functions that build
 * the status. These types are public, so their field names are fixed.
 *
 * An *incarnation* is one numbered run of a node's process. A *folder* is a node's data folder. A node whose
 * folder may have lost data is *recovering*: it does not vote until the cluster readmits it.
 */

import { crc32 } from 'node:zlib';
import type { Incarnation, NodeId } from '../../base/ordered-log.ts';
import type { Effect, RoleName } from '../core/effect.ts';
import type { VotingStatus } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';
import type { DiskSpaceStatus } from './frames.ts';
import type { StoredSnapshot } from '../storage/stores.ts';
import type { Applier } from './applier.ts';
import type { NodeSelf } from './bootstrap.ts';
import type { ClusterMember, MemberAddresses } from './members-payload.ts';
import { FIRST_VERSIONS, type Versions } from './versions.ts';
import { withAnnouncedAddresses, type Greeting, type Peers } from './peers.ts';
import type { Replica } from './replica.ts';
import type { Sessions } from './sessions.ts';

/** The events that a node reports to its observer. Logs, metrics, traces and tests read the same stream. */
export type RaftEvent =
  /**
   * The role, term or known leader changed; an append, truncation, term or vote is being written; or the
   * commit index advanced.
   */
  | Extract<Effect, { kind: 'role-changed' | 'persist' | 'commit' }>
  /** The membership in force changed, or was committed. */
  | Extract<Effect, { kind: 'membership-changed' }>
  /**
   * The voting status (`standing`) has changed, because the cluster has started or stopped recognizing this
   * node's data folder. `readmitted` or `recovering` follows.
   */
  | { readonly kind: 'standing-changed'; readonly standing: VotingStatus }
  | { readonly kind: 'sent'; readonly to: NodeId; readonly message: Message }
  | { readonly kind: 'received'; readonly from: NodeId; readonly message: Message }
  /** The node `by` has bootstrapped the cluster, and its first entry is durable here. */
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
  /** The leader proposes to end a silent node's incarnation. */
  | { readonly kind: 'node-silent'; readonly node: NodeId }
  /** This node's disk may have lost data. It neither votes nor counts for commits until it is readmitted. */
  | { readonly kind: 'recovering'; readonly why: string }
  /** The cluster has accepted this node's new folder, so the node votes and counts again. */
  | { readonly kind: 'readmitted' }
  /** A committed membership added, removed or promoted a node. */
  | { readonly kind: 'member-added' | 'member-removed' | 'member-promoted'; readonly node: NodeId }
  /** A learner was too slow in all its catch-up rounds. It is not promoted until it keeps up. */
  | { readonly kind: 'member-lags'; readonly node: NodeId }
  /**
   * Two processes run under this name, each with its own data folder. `what` is a human-readable description.
   */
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
  /**
   * The newest snapshot on this node's disk turned out to be damaged when it was to be sent. A new one is
   * taken.
   */
  | { readonly kind: 'snapshot-damaged'; readonly index: number; readonly why: string }
  /**
   * An entry up to `index` that a follower needs cannot be read from this node's disk. A snapshot is sent
   * instead.
   */
  | { readonly kind: 'log-damaged'; readonly index: number }
  /** Taking, sending or receiving a snapshot failed, and is retried. */
  | { readonly kind: 'snapshot-failed'; readonly why: string }
  /**
   * The state machine was loaded from a snapshot, at startup or because the log did not reach back far
   * enough.
   */
  | {
      readonly kind: 'snapshot-installed';
      readonly index: number;
      readonly bytes: number;
      readonly tookMs: number;
    }
  /** The cluster now uses these versions of the data format (`writes`) and the rules (`behaviour`). */
  | { readonly kind: 'version-raised'; readonly writes: number; readonly behaviour: number }
  /** A node's disk is full (`short`), or has space again. */
  | { readonly kind: 'disk-room'; readonly node: NodeId; readonly room: DiskSpaceStatus };

/** Called synchronously for each event. It must not throw or call the node. */
export type Observer = (event: RaftEvent) => void;

/** A node's status at one moment, as `ClusterNode.status()` returns it. */
export interface NodeSnapshot {
  /** Its own name. */
  readonly node: NodeId;
  /** The random ID of the cluster; null until it is bootstrapped. */
  readonly clusterId: string | null;
  /** Its role in the current term (§5.1). */
  readonly role: RoleName;
  /** The newest term that it knows. */
  readonly term: number;
  /** The node that it voted for in this term. */
  readonly votedFor: NodeId | null;
  /** The leader of this term, as far as it knows. */
  readonly leader: NodeId | null;
  /** The highest index that it knows to be committed. */
  readonly commitIndex: number;
  /** The highest index that the state machine has applied. */
  readonly appliedIndex: number;
  /** The first index of its log. Earlier entries are only in the snapshot. */
  readonly firstIndex: number;
  /** The last index of its log. */
  readonly lastIndex: number;
  /** The highest index that is durable on its disk. */
  readonly durableIndex: number;
  /**
   * A hash of the replicated state at `appliedIndex`, which includes the number of each node's last command.
   */
  readonly stateHash: string;
  /** The incarnation under which its commands are numbered; null while it has none. */
  readonly incarnation: Incarnation | null;
  /** Its voting status, which is `voting` if its disk is trusted. */
  readonly standing: VotingStatus;
  /** A human-readable reason why its disk is not trusted, or null if it is. */
  readonly doubt: string | null;
  /** The current members. */
  readonly members: readonly ClusterMember[];
  /** Whether the current membership is committed. */
  readonly membershipCommitted: boolean;
  /** Whether it is not a member, according to its log or to a peer. It was removed, or has yet to join. */
  readonly removed: boolean;
  /** The newest snapshot in the folder. */
  readonly snapshot: { readonly index: number; readonly bytes: number } | null;
  /** The index of the newest snapshot, if it was damaged after it was stored. A new one is being taken. */
  readonly damagedSnapshotAt: number | null;
  /**
   * Set if, since this process started, a follower needed an entry up to this index that could not be read
   * from disk.
   */
  readonly unreadableLogAt: number | null;
  /** The cluster's format and rules versions, and the newest version that this release reads. */
  readonly versions: Versions & { readonly highestReadable: number };
  /** Nodes whose disks are full, as far as is known. */
  readonly shortOfRoom: readonly NodeId[];
  /**
   * On a leader, the learners that used up their catch-up rounds. They are not promoted until they keep up.
   */
  readonly lagging: readonly NodeId[];
  /** The other members, as this node sees them. */
  readonly peers: readonly PeerSnapshot[];
  /** One message for each name under which this node has seen two processes (duplicates). */
  readonly twins: readonly string[];
  /**
   * A human-readable description of what it waits for, if it has no cluster yet or too few other nodes still
   * have their data.
   */
  readonly waitingFor: string | null;
}

/** Another member, as this node sees it. */
export interface PeerSnapshot {
  /** Its name. */
  readonly id: NodeId;
  /** Whether frames can be sent to it. */
  readonly connected: boolean;
  /** The addresses that it announces, or null if it is not connected. */
  readonly place: MemberAddresses | null;
  /** The highest index known to be replicated on it. Only a leader has this. */
  readonly matchIndex: number | null;
  /** Ticks since its last message. Only a leader has this. */
  readonly ticksSinceHeard: number | null;
}

/** Returns the status of a node that has no replica yet. */
export function emptyStatus(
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

/**
 * Returns the hash of the replicated state, which covers the state machine and the sessions (the number of
 * each node's last command).
 */
export function replicatedStateHash(stateHash: string, sessions: Sessions): string {
  const sum = crc32(JSON.stringify(sessions.entries()));
  return `${stateHash}${sum.toString(16).padStart(8, '0')}`;
}

/** The inputs of `replicaStatus`. `twins`, `doubt` and `waitingFor` are explained in `NodeSnapshot`. */
interface StatusSources<Result> {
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

/** Returns the status of a node that belongs to a cluster. */
export function replicaStatus<Result>(sources: StatusSources<Result>): NodeSnapshot {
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
    stateHash: replicatedStateHash(machineHash, sessions),
    incarnation: replica.ownSession.incarnation,
    standing: core.standing,
    doubt,
    members,
    membershipCommitted: core.membershipCommitted,
    removed: replica.membershipNotifier.isMissingFromMembership,
    snapshot: snapshot === null ? null : { index: snapshot.meta.index, bytes: snapshot.bytes },
    damagedSnapshotAt: replica.snapshots.damagedAt,
    unreadableLogAt: replica.snapshots.unreadableLogAt,
    versions: { ...applier.versions, highestReadable: sources.highestReadable },
    shortOfRoom: [...peers.withFullDisk].filter(
      (id) => id === self.id || members.some((member) => member.id === id),
    ),
    lagging: replica.leadership.lagging,
    peers: members
      .filter(({ id }) => id !== self.id)
      .map((member) => peerStatusOf(member, peers.greetings.get(member.id), replica)),
    twins,
    waitingFor,
  };
}

function peerStatusOf<Result>(
  member: ClusterMember,
  greeting: Greeting | undefined,
  replica: Replica<Result>,
): PeerSnapshot {
  const { id } = member;
  const { guests, peers } = replica.core;
  return {
    id,
    connected: greeting !== undefined,
    place: greeting === undefined ? null : withAnnouncedAddresses(member, greeting),
    matchIndex: [...guests, ...peers].find((peer) => peer.id === id)?.matchIndex ?? null,
    ticksSinceHeard: replica.leadership.ticksSinceHeard(id),
  };
}
