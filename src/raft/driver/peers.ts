/*
 * A node's view of the other nodes, in three parts:
 * - `PeerNetwork` and `PeerNetworkListener`: the interface that a transport implements and calls.
 * - `Peers`: the state of the connections.
 * - `ClusterMembers`: the membership in the log.
 *
 * The *core* is the Raft algorithm. A *frame* is one message between nodes. A *folder ID* identifies a node's
 * data folder, and changes if the folder is wiped.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import type { DiskSpaceStatus } from './frames.ts';
import type { PeerFolders } from './node-core.ts';
import {
  decodeMembers,
  type ClusterMember,
  type MemberAddresses,
  type MembersPayload,
} from './members-payload.ts';
import type { Raft } from '../core/raft.ts';

/** The handshake that a node sends first on a peer connection. */
export interface Greeting {
  /** The peer protocol versions that the sender supports. */
  readonly versions: VersionRange;
  /** The versions of log records and snapshots that the sender can read. */
  readonly reads: VersionRange;
  /** The newest version of the rules that the sender supports. Undefined if not announced. */
  readonly behaviour?: number | undefined;
  /** The sender. */
  readonly from: NodeId;
  /** The intended recipient. */
  readonly to: NodeId;
  /** The random ID of the sender's data folder, 32 hex digits. */
  readonly folderId: string;
  /** Always empty, and never read. Release 1.2.0 refuses a greeting without it. */
  readonly formerFolderIds: readonly string[];
  /** The random ID of the sender's process. Undefined if not announced. */
  readonly process?: string | undefined;
  /** The random ID of the sender's cluster, 32 hex digits. Null while its folder is empty. */
  readonly clusterId: string | null;
  /**
   * The sender's `host:port` for peers, or null if not announced. Used to reach a node that is not in any
   * member list yet.
   */
  readonly address: string | null;
  /**
   * The sender's `host:port` for clients and for HTTP. Empty if it binds any free port, and undefined if not
   * announced.
   */
  readonly client?: string | undefined;
  readonly http?: string | undefined;
  /**
   * The sender's election timeout and heartbeat interval as text, only for comparison. Undefined if not
   * announced.
   */
  readonly timings?: string | undefined;
  /** The log index of the sender's newest membership, if that lists its folder. Undefined otherwise. */
  readonly listedAt?: number | undefined;
}

/** An inclusive range of versions that a node supports. */
export interface VersionRange {
  /** The oldest supported version. */
  readonly lowest: number;
  /** The newest supported version. */
  readonly highest: number;
}

/** A peer and the `host:port` where it listens for other nodes. */
export interface PeerAddress {
  /** Its name. */
  readonly id: NodeId;
  /** Its address in the log. */
  readonly address: string;
  /**
   * Candidate addresses, likeliest first, since `address` may be stale. The node at such an address must
   * identify itself as `id`. Defaults to only `address`.
   */
  readonly places?: readonly string[];
}

/**
 * Carries frames between nodes, and reconnects for ever. It may lose, delay, duplicate and reorder frames.
 * Safety depends on these rules:
 *
 * - Frames arrive unaltered, and are attributed to the peer whose greeting was admitted.
 * - Before any frame, each side sends its `greetingFor`. Each checks that `to` is itself, that `from` is the
 *   peer it dialled and that the `versions` overlap, and then calls `admit`. The connection stands only if
 *   both admit. After a refusal, try again later.
 * - Call `accepted` when a peer has connected. From then on, deliver only what arrives on that peer's newest
 *   connection: an older one may belong to a former process with another folder.
 * - Call `connected` when frames can be sent to a peer, and `disconnected` when they no longer can.
 *   `unreachable` is an optional hint.
 * - Never call the listener from within `send` or `setPeers`, except for `mayOvertake`.
 * - A network that loses or reorders frames within a connection must itself keep clusters apart, for example
 *   with a secret for each. A node that greeted with an empty folder names its cluster in one frame, which
 *   must arrive before its Raft messages.
 * - On a bare `ClusterNode`, frames and greetings may be kept, but not changed or reused. `startReplica`
 *   copies them in both directions.
 *
 * A frame has about 1 MiB at most, unless a single entry is larger: see `ReplicaNetwork.maxCommandBytes`.
 */
export interface PeerNetwork {
  /**
   * Queues frames for a peer and sends them with one write. Drops them if there is no connection or the queue
   * is full.
   */
  send(to: NodeId, frames: readonly Uint8Array[]): void;
  /**
   * Sets the peers. Dials new and moved ones, disconnects removed ones, and leaves the other connections
   * alone. Report each closed connection with `disconnected` after this call has returned.
   */
  setPeers(peers: readonly PeerAddress[]): void;
}

/**
 * Receives a peer network's events. Each call is one input. Only `mayOvertake` may be called from within
 * `send` or `setPeers`.
 */
export interface PeerNetworkListener {
  /** Returns the greeting to send on a new connection to this peer. */
  greetingFor(peer: NodeId): Greeting;
  /**
   * Validates a peer's greeting. On a refusal, both nodes log `why`, and the connection is closed and retried
   * later.
   */
  admit(
    greeting: Greeting,
  ): { readonly kind: 'admitted' } | { readonly kind: 'refused'; readonly why: string };
  /** Frames can now be sent to this peer. */
  connected(peer: NodeId, greeting: Greeting): void;
  /** Frames can no longer be sent to this peer. `why` is a human-readable reason. */
  disconnected(peer: NodeId, why: string): void;
  /**
   * The peer has opened a new connection. All frames `received` from now on come from the process and folder
   * in this greeting. Frames left on an older connection are never delivered.
   */
  accepted(peer: NodeId, greeting: Greeting): void;
  /** The peer refused this node's connection, which is retried later. Called once for each new reason. */
  refused(peer: NodeId, why: string): void;
  /** The peer could not be reached, and is dialled again later. The node only shows `why` in its status. */
  dialFailed?(peer: NodeId, why: string): void;
  /**
   * A hint that the peer's process is gone, because its connection closed and a reconnect was refused at
   * once. Called after a random delay of a few milliseconds, unless the peer is reached again first.
   */
  unreachable(peer: NodeId): void;
  /** Delivers frames from this peer, usually in the order sent. Some may be missing or repeated. */
  received(from: NodeId, frames: readonly Uint8Array[]): void;
  /**
   * Bytes of an unfinished frame have arrived. Without this sign of life, a frame that takes longer than an
   * election timeout causes an election.
   */
  arriving?(from: NodeId): void;
  /**
   * Whether this outgoing frame is short and urgent, like a heartbeat. A network may send a copy ahead of its
   * backlog, and may call this from within `send`. It must drop such copies while the backlog does not move,
   * or a leader that cannot replicate would stay leader.
   */
  mayOvertake?(frame: Uint8Array): boolean;
}

/** Why there is no usable connection to a peer. `why` comes from the peer or from the network. */
export interface LinkProblem {
  readonly kind: 'refused' | 'unreachable' | 'other-cluster';
  readonly peer: NodeId;
  readonly why: string;
}

/**
 * What this process knows about its peers outside the log, such as their connections, greetings and disk
 * space.
 *
 * A node with an empty folder admits the nodes of any cluster, and may then found or join another one. Such a
 * connection is *foreign*. It must carry no Raft messages, because equal terms and indexes mean nothing
 * between two clusters.
 */
export class Peers implements PeerFolders {
  /** The greetings of the nodes that are connected. */
  readonly #greetings = new Map<NodeId, Greeting>();
  /** The folder ID on each peer's incoming connection. */
  readonly #incomingFolders = new Map<NodeId, string>();
  /** The peers that refused this node, with their reasons. */
  readonly #refusals = new Map<NodeId, string>();
  /** The peers that the network could not reach, with its reasons. */
  readonly #dialFailures = new Map<NodeId, string>();
  readonly #withFullDisk = new Set<NodeId>();
  /** This node's cluster ID, and the one on each peer's incoming connection. Null for an empty folder. */
  #clusterId: string | null = null;
  readonly #incomingClusters = new Map<NodeId, string | null>();
  readonly #foreignRecipients = new Set<NodeId>();

  get greetings(): ReadonlyMap<NodeId, Greeting> {
    return this.#greetings;
  }

  get refusals(): ReadonlyMap<NodeId, string> {
    return this.#refusals;
  }

  /** The nodes known to have a full disk, possibly including this one. */
  get withFullDisk(): ReadonlySet<NodeId> {
    return this.#withFullDisk;
  }

  get dialFailures(): ReadonlyMap<NodeId, string> {
    return this.#dialFailures;
  }

  /** The peers whose outgoing connection is foreign. They are not among `greetings`. */
  get foreignRecipients(): ReadonlySet<NodeId> {
    return this.#foreignRecipients;
  }

  /** Whether the peer's incoming connection is foreign. */
  isForeignSender(peer: NodeId): boolean {
    return this.isOtherCluster(this.#incomingClusters.get(peer) ?? null);
  }

  isOtherCluster(clusterId: string | null): boolean {
    return clusterId !== null && this.#clusterId !== null && clusterId !== this.#clusterId;
  }

  /** Records the cluster that this node belongs to from now on. */
  setOwnCluster(clusterId: string): void {
    this.#clusterId = clusterId;
    for (const peer of this.#greetings.keys()) this.#checkRecipient(peer);
  }

  /** Records the cluster that a frame from the peer has named. The peer may have greeted without one. */
  recordCluster(peer: NodeId, clusterId: string): void {
    this.#incomingClusters.set(peer, clusterId);
    this.#checkRecipient(peer);
  }

  /** Marks the outgoing connection as foreign if its greeting or a frame from its folder shows that. */
  #checkRecipient(peer: NodeId): void {
    const greeting = this.#greetings.get(peer);
    if (greeting === undefined) return;

    const isSameFolder = greeting.folderId === this.incomingFolder(peer);
    const isForeign = this.isOtherCluster(greeting.clusterId) || (isSameFolder && this.isForeignSender(peer));
    if (!isForeign) return;

    this.#greetings.delete(peer);
    this.#foreignRecipients.add(peer);
  }

  connected(peer: NodeId, greeting: Greeting): void {
    this.#greetings.set(peer, greeting);
    this.#refusals.delete(peer);
    this.#dialFailures.delete(peer);

    this.#foreignRecipients.delete(peer);
    this.#checkRecipient(peer);
  }

  disconnected(peer: NodeId): void {
    this.#greetings.delete(peer);
    this.#foreignRecipients.delete(peer);
  }

  refused(peer: NodeId, why: string): void {
    this.#refusals.set(peer, why);
    this.#dialFailures.delete(peer);
  }

  dialFailed(peer: NodeId, why: string): void {
    this.#dialFailures.set(peer, why);
    this.#refusals.delete(peer);
  }

  /**
   * Records that a peer that greeted with an empty folder has joined this cluster since. Any frame from it
   * shows that.
   */
  joined(peer: NodeId, clusterId: string): void {
    const greeting = this.#greetings.get(peer);
    if (greeting?.clusterId === null) this.#greetings.set(peer, { ...greeting, clusterId });
  }

  /**
   * Records a new incoming connection. From now on the peer's frames come from the process with this folder.
   */
  recordIncoming(peer: NodeId, { folderId, clusterId }: Greeting): void {
    this.#incomingFolders.set(peer, folderId);
    this.#incomingClusters.set(peer, clusterId);
    // A peer whose disk is still full reports that first on each connection, so the old report can be
    // dropped.
    this.#withFullDisk.delete(peer);
  }

  /** Returns the folder ID on the peer's incoming connection. */
  incomingFolder(peer: NodeId): string | undefined {
    return this.#incomingFolders.get(peer);
  }

  /** Returns the folder ID on the outgoing connection to the peer. */
  outgoingFolder(peer: NodeId): string | undefined {
    return this.#greetings.get(peer)?.folderId;
  }

  /**
   * Records a node's report of its disk space, where `short` means full. Returns whether the state changed.
   */
  recordDiskSpace(node: NodeId, status: DiskSpaceStatus): boolean {
    const before = this.#withFullDisk.has(node);
    if (status === 'short') this.#withFullDisk.add(node);
    else this.#withFullDisk.delete(node);
    return before !== this.#withFullDisk.has(node);
  }
}

type AnnouncedAddresses = Pick<Greeting, 'address' | 'client' | 'http'>;

/**
 * Overrides the known addresses with those that the node announces. The node listens on them, so it is the
 * best source.
 */
export function withAnnouncedAddresses(
  known: MemberAddresses,
  { address, client, http }: AnnouncedAddresses,
): MemberAddresses {
  return {
    id: known.id,
    peer: address ?? known.peer,
    client: client ?? known.client,
    http: http ?? known.http,
  };
}

export const hasSameAddresses = (one: MemberAddresses, other: MemberAddresses): boolean =>
  one.peer === other.peer && one.client === other.client && one.http === other.http;

/** Returns the members whose announced addresses differ from the log, with the new addresses. */
export function movedMembers(
  members: readonly ClusterMember[],
  announced: ReadonlyMap<NodeId, MemberAddresses>,
): readonly ClusterMember[] {
  return members.flatMap((member) => {
    const address = announced.get(member.id);
    return address === undefined || hasSameAddresses(member, address) ? [] : [{ ...member, ...address }];
  });
}

/**
 * Decodes and caches the core's current membership (`inForce`), including the addresses. It is null until an
 * entry defines one.
 */
export class ClusterMembers {
  readonly #core: Raft;
  #payload: Uint8Array | null = null;
  #members: MembersPayload | null = null;

  constructor(core: Raft) {
    this.#core = core;
  }

  get inForce(): MembersPayload | null {
    const payload = payloadInForce(this.#core);
    if (payload !== this.#payload) {
      this.#payload = payload;
      this.#members = payload === null ? null : decodeMembers(payload);
    }
    return this.#members;
  }

  /** The index of the membership in force, if it lists this folder. */
  indexIfListed(folderId: string): number | undefined {
    const isListed = this.inForce?.members.some((member) => member.folderId === folderId) === true;
    return isListed ? this.#core.membershipIndex : undefined;
  }

  /** The encoded membership from the log, for sending to other nodes. */
  get payload(): Uint8Array | null {
    return payloadInForce(this.#core);
  }
}

/** Finds the membership at the core's `membershipIndex`, in the log or else in the snapshot. */
function payloadInForce({ membership, membershipIndex: index, log, snapshot }: Raft): Uint8Array | null {
  if (membership.members.length === 0) return null;

  const isInLog = index > log.baseIndex && index <= log.lastIndex;
  const entry = isInLog ? log.entryAt(index) : null;
  return entry?.kind === 'members' ? entry.payload : (snapshot?.members ?? null);
}
