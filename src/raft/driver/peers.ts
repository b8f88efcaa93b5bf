/*
 * A node's view of the other nodes, in four parts:
 * - `PeerNetwork` and `PeerNetworkListener`: the interface that a transport implements and calls.
 * - `Peers`: the state of the connections.
 * - `ClusterMembers` and `MembershipNotifier`: the membership in the log, and the reactions to its changes.
 * - `DiskSpace`: which nodes' disks are full.
 *
 * The *core* is the Raft algorithm. A *frame* is one message between nodes. A *folder ID* identifies a node's
 * data folder, and changes if the folder is wiped. A *turn* is one pass over a node's queued inputs.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import type { MembershipReport, DiskSpaceStatus } from './frames.ts';
import type { PeerFolders } from './node-core.ts';
import {
  decodeMembers,
  type ClusterMember,
  type MemberAddresses,
  type MembersPayload,
} from './members-payload.ts';
import type { Raft } from '../core/raft.ts';
import { CodecError } from '../codec/bytes.ts';
import type { CoreRunner } from './core-runner.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';
import type { Entry } from '../core/entry.ts';
import type { Term } from '../core/ids.ts';
import type { VotingStatus } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';
import { majorityOf } from '../core/quorum.ts';

/** The handshake that a node sends first on a peer connection. */
export interface Greeting {
  /** The peer protocol versions that the sender supports. */
  readonly versions: VersionRange;
  /** The versions of log records and snapshots that the sender can read. */
  readonly reads: VersionRange;
  /** The sender. */
  readonly from: NodeId;
  /** The intended recipient. */
  readonly to: NodeId;
  /** The random ID of the sender's data folder, 32 hex digits. */
  readonly folderId: string;
  /** The IDs of the sender's earlier folders. Only releases 0.1 and 0.2 list any; later ones send none. */
  readonly formerFolderIds: readonly string[];
  /** The random ID of the sender's process. Undefined from releases up to 0.3. */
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
 * - Never call the listener from within `send` or `setPeers`, except for `mayOvertake`. Frames may be kept
 *   until they are written, but not changed.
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
   * Sets the peers. Dials new and moved ones, silently disconnects removed ones, and leaves the other
   * connections alone.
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

/**
 * What this process knows about its peers outside the log, such as their connections, greetings and disk
 * space.
 */
export class Peers implements PeerFolders {
  /** The greetings of the nodes that are connected. */
  readonly #greetings = new Map<NodeId, Greeting>();
  /** The folder ID on each peer's incoming connection. */
  readonly #incomingFolders = new Map<NodeId, string>();
  /** The peers that refused this node, with their reasons. */
  readonly #refusals = new Map<NodeId, string>();
  readonly #withFullDisk = new Set<NodeId>();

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

  connected(peer: NodeId, greeting: Greeting): void {
    this.#greetings.set(peer, greeting);
    this.#refusals.delete(peer);
  }

  disconnected(peer: NodeId): void {
    this.#greetings.delete(peer);
  }

  refused(peer: NodeId, why: string): void {
    this.#refusals.set(peer, why);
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
  recordIncoming(peer: NodeId, folderId: string): void {
    this.#incomingFolders.set(peer, folderId);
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

/** Reports membership changes to the network, the observer and removed nodes. */
export class MembershipNotifier<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #runner: CoreRunner<Result>;
  readonly #members: ClusterMembers;
  /** The committed membership last reported to the observer. */
  #lastReported: MembersPayload | null = null;
  /** A membership that a peer reported from beyond this node's commit index. */
  #peerReport: { readonly commitIndex: number; readonly members: MembersPayload } | null = null;
  /** Removed members that stay connected so that they learn of their removal, with the ticks remaining. */
  readonly #leaving = new Map<NodeId, { readonly address: string; ticks: number }>();
  /** The members' peer addresses in the log when this process started. */
  readonly #addressesAtStart: ReadonlyMap<NodeId, string>;
  /** Whether this node has been a member at any time since this process started. */
  #wasMember: boolean;

  constructor({ runner, members }: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#runner = runner;
    this.#members = members;

    this.#lastReported = members.inForce;
    this.#addressesAtStart = new Map(members.inForce?.members.map(({ id, peer }) => [id, peer]));
    this.#wasMember = this.#addressesAtStart.has(parts.id);
    this.#updateNetwork();
  }

  /** True if this node is not a member, according to its own log or to a peer that is further ahead. */
  get isRemoved(): boolean {
    const { core, id } = this.#parts;
    const ownCommitted = core.membershipCommitted ? this.#members.inForce : null;
    const latest = this.#newerPeerMembership ?? ownCommitted;
    return latest !== null && latest.members.every((member) => member.id !== id);
  }

  /**
   * True if this node was removed, so its commands and reads will never be answered.
   *
   * `isRemoved` alone does not show that. A node that joins or rejoins first copies older memberships that
   * lack it, and looks removed meanwhile. But such a node has a leader, or has not been a member since it
   * started.
   */
  get isLeftOut(): boolean {
    const { core, applier } = this.#parts;
    const isFullyApplied = applier.appliedIndex === core.commitIndex;
    return core.leader === null && this.#wasMember && isFullyApplied && this.isRemoved;
  }

  /**
   * The facts from which `recoveringReason` explains why this node does not vote. `standing` says whether it
   * is a member with its current folder, and `neverVotes` that it is a learner that is not to be promoted. A
   * joining node copies older memberships that lack it, but has a leader, so it does not count as removed.
   */
  get votingStatus(): {
    readonly standing: VotingStatus;
    readonly isRemoved: boolean;
    readonly neverVotes: boolean;
  } {
    const { core, id } = this.#parts;
    const own = this.#members.inForce?.members.find((member) => member.id === id);
    const neverVotes = own?.role === 'learner' && !own.promote;

    const isJoining = !this.#wasMember && core.leader !== null;
    return { standing: core.standing, isRemoved: this.isRemoved && !isJoining, neverVotes };
  }

  /** Called when the current membership changes or is committed. */
  changed(committed: boolean): void {
    this.#keepRemovedConnected();
    this.#updateNetwork();

    // Connections follow a membership at once, but it is reported only when committed.
    const members = this.#members.inForce;
    if (!committed || members === null) return;
    this.#wasMember ||= members.members.some(({ id }) => id === this.#parts.id);
    this.#reportChanges(this.#lastReported, members);
    this.#lastReported = members;
  }

  /**
   * Sends the committed membership to a connected non-member, which cannot learn of its removal from the log.
   */
  informPeer(peer: NodeId): void {
    const { core } = this.#parts;
    const { payload, inForce } = this.#members;
    if (payload === null || inForce === null || !core.membershipCommitted) return;
    if (inForce.members.some(({ id }) => id === peer)) return;

    this.#runner.send(peer, {
      kind: 'cluster',
      report: { commitIndex: core.commitIndex, members: payload },
    });
  }

  /**
   * Handles the committed membership that a peer sent with `informPeer`. Ignores it unless the peer's commit
   * index is ahead of this node's.
   */
  onReport(from: NodeId, { commitIndex, members }: MembershipReport): void {
    const { core, observer } = this.#parts;
    if (commitIndex <= core.commitIndex) return;

    try {
      const reported = decodeMembers(members);
      const ownMembership = this.#members.inForce;
      if (ownMembership !== null && ownMembership.clusterId !== reported.clusterId) return;

      this.#peerReport = { commitIndex, members: reported };
      this.#updateNetwork();
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      observer({ kind: 'bad-frame', from, why: error.message });
    }
  }

  /** The membership reported by a peer, until this node's commit index catches up with it. */
  get #newerPeerMembership(): MembersPayload | null {
    const reported = this.#peerReport;
    return reported !== null && reported.commitIndex > this.#parts.core.commitIndex ? reported.members : null;
  }

  /** Disconnects each removed node once its time is up, and the core no longer sends to it. */
  tick(): void {
    for (const [id, leaving] of this.#leaving) {
      leaving.ticks -= 1;
      if (leaving.ticks > 0 || this.#parts.core.peers.some((peer) => peer.id === id)) continue;
      this.#leaving.delete(id);
      this.#updateNetwork();
    }
  }

  /** Tells the network whom to connect to: the newest known members, and the nodes that were just removed. */
  #updateNetwork(): void {
    const { id: self, network } = this.#parts;
    const members = (this.#newerPeerMembership ?? this.#members.inForce)?.members ?? [];

    const peers = new Map<NodeId, PeerAddress>();
    for (const [id, { address }] of this.#leaving) peers.set(id, { id, address });
    for (const { id, peer } of members) {
      if (id === self) continue;

      // The log may have no address for a node. The configured one is used then, if there is one.
      const candidates = this.#candidateAddresses(id, peer);
      const address = peer === '' ? (candidates[0] ?? '') : peer;
      peers.set(id, { id, address, places: candidates });
    }

    // If no address is known, the network may have been given the peers directly, so its list is left alone.
    // A cluster of one is the exception, because it really has no peers.
    const isAnyKnown = [...peers.values()].some(({ address }) => address !== '');
    if (isAnyKnown || members.length === 1) network.setPeers([...peers.values()]);
  }

  /**
   * Returns a peer's address in the log and its configured address, the likelier one first. Either may be
   * stale: the log if all nodes moved while stopped, and the configuration if it was not updated on this
   * node. The configured address goes first, unless the address in the log has changed since this process
   * started, and is therefore the newer.
   */
  #candidateAddresses(id: NodeId, inLog: string): readonly string[] {
    const configured = this.#parts.nodes.find((node) => node.id === id)?.peer ?? '';
    const hasChanged = this.#addressesAtStart.get(id) !== inLog;
    const candidates = hasChanged ? [inLog, configured] : [configured, inLog];
    return [...new Set(candidates)].filter((address) => address !== '');
  }

  /** Keeps the connections to removed nodes for a while, so that they learn of their removal. */
  #keepRemovedConnected(): void {
    const current = this.#members.inForce?.members ?? [];
    const ticks = 2 * this.#parts.settings.electionTicks;
    for (const { id, peer } of this.#lastReported?.members ?? []) {
      if (id === this.#parts.id || current.some((member) => member.id === id)) continue;
      this.#leaving.set(id, { address: peer, ticks });
    }

    // A node that was added again is no longer leaving.
    for (const { id } of current) this.#leaving.delete(id);
  }

  #reportChanges(before: MembersPayload | null, current: MembersPayload): void {
    if (before === null) return;
    const { observer } = this.#parts;

    const roleBefore = new Map(before.members.map(({ id, role }) => [id, role]));
    for (const { id, role } of current.members) {
      const previousRole = roleBefore.get(id);
      if (previousRole === undefined) observer({ kind: 'member-added', node: id });
      else if (previousRole === 'learner' && role === 'voter')
        observer({ kind: 'member-promoted', node: id });
    }

    for (const id of roleBefore.keys()) {
      if (current.members.some((member) => member.id === id)) continue;
      observer({ kind: 'member-removed', node: id });
      this.informPeer(id);
    }
  }
}

/**
 * Each node repeats its disk status after this many election timeouts, because an old message may have
 * overtaken the newest.
 */
const REPORT_EVERY_TIMEOUTS = 10;

/**
 * Tracks the nodes' disk space. Checks this node's disk every tick, and reports to the peers on every change
 * and periodically.
 */
export class DiskSpace<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #runner: CoreRunner<Result>;
  /** Bytes of commands already accepted in this turn. */
  #reservedBytes = 0;
  /** For how many consecutive ticks the log has been unwritable. */
  #ticksFull = 0;
  #ticksSinceReport = 0;

  constructor({ runner }: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#runner = runner;
  }

  /** True if fewer than a majority of voters have disk space, so nothing new can be committed. */
  get isMajorityFull(): boolean {
    const { core, peers } = this.#parts;
    if (peers.withFullDisk.size === 0) return false;

    const voters = core.membership.members.filter(({ role }) => role === 'voter');
    return voters.filter(({ id }) => !peers.withFullDisk.has(id)).length < majorityOf(voters.length);
  }

  /**
   * True if this node's log has been unwritable for an election timeout, because the disk is full or too many
   * files are open.
   */
  get isFull(): boolean {
    return this.#ticksFull >= this.#parts.settings.electionTicks;
  }

  /**
   * Trims a leader's message to the entries that fit on disk, as if the leader had sent no more. Returns null
   * if none fits. Votes, no-ops and memberships always fit, because the store keeps space for them.
   */
  trimToFit(message: Message): Message | null {
    if (message.kind !== 'append-entries') return message;
    const { term, entries } = message;
    const firstTooLarge = entries.findIndex((entry) => !this.#fits(entry, term));

    const doAllFit = firstTooLarge === -1;
    if (doAllFit) return message;
    return firstTooLarge === 0 ? null : { ...message, entries: entries.slice(0, firstTooLarge) };
  }

  /**
   * Reserves disk space for `bytes` of commands in this turn. `store.roomBytes` is how many bytes of commands
   * the log accepts now.
   */
  reserve(bytes: number): 'reserved' | 'no-room' {
    if (this.#reservedBytes + bytes > this.#parts.store.roomBytes) return 'no-room';
    this.#reservedBytes += bytes;
    return 'reserved';
  }

  /** Whether the entry can be stored, and if so reserves its space. Only commands can be refused. */
  #fits({ kind, index, term, bytes: { byteLength } }: Entry, leaderTerm: Term): boolean {
    if (kind !== 'commands' || this.reserve(byteLength) === 'reserved') return true;

    // The disk is full. An entry that the log already has needs no space.
    const { store, core } = this.#parts;
    if (core.log.termAt(index) === term) return true;

    // Commands from before the leader's term are still accepted. They precede the leader's no-op, and no read
    // is answered until that is committed (§8). They go into the log's emergency space, `store.reserveBytes`,
    // which is the unused rest of its last file. (`#reservedBytes` only counts what this turn has accepted.)
    if (term === leaderTerm || this.#reservedBytes + byteLength > store.reserveBytes) return false;
    this.#reservedBytes += byteLength;
    return true;
  }

  /** Resets the turn's count, because the accepted bytes have been passed to the store. */
  endTurn(): void {
    this.#reservedBytes = 0;
  }

  /** Checks this node's disk, and reports its status if that has changed or a report is due. */
  tick(): void {
    const { id, peers, store, settings } = this.#parts;

    // `store.lacks` names the resource that keeps the log from being written. A lack of `files` (descriptors)
    // is not reported as a full disk. A slow disk that is only preallocating the next log file lacks nothing.
    this.#ticksFull = store.lacks === 'nothing' ? 0 : this.#ticksFull + 1;
    const status = this.isFull && store.lacks !== 'files' ? 'short' : 'enough';
    const hasChanged = peers.recordDiskSpace(id, status);

    this.#ticksSinceReport += 1;
    const isReportDue = this.#ticksSinceReport >= REPORT_EVERY_TIMEOUTS * settings.electionTicks;
    if (!hasChanged && !isReportDue) return;

    if (hasChanged) this.#parts.observer({ kind: 'disk-room', node: id, room: status });
    this.#ticksSinceReport = 0;
    for (const peer of peers.greetings.keys()) this.#runner.send(peer, { kind: 'room', room: status });
  }

  /**
   * Reports a full disk to a newly connected peer. Without a report, the peer assumes that there is space.
   */
  informPeer(peer: NodeId): void {
    const { id, peers } = this.#parts;
    if (peers.withFullDisk.has(id)) this.#runner.send(peer, { kind: 'room', room: 'short' });
  }

  onReport(from: NodeId, status: DiskSpaceStatus): void {
    if (this.#parts.peers.recordDiskSpace(from, status))
      this.#parts.observer({ kind: 'disk-room', node: from, room: status });
  }
}
