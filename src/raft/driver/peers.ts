import type { NodeId } from '../../base/ordered-log.ts';
import type { ClusterLog, Room } from './frames.ts';
import type { PeerFolders } from './node-core.ts';
import { decodeMembers, type ClusterMember, type MemberAddresses, type MembersPayload } from './payloads.ts';
import type { Raft } from '../core/raft.ts';
import { CodecError } from '../codec/bytes.ts';
import type { CoreRunner } from './core-runner.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';
import type { Entry } from '../core/entry.ts';
import type { Term } from '../core/ids.ts';
import type { Standing } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';
import { majorityOf } from '../core/quorum.ts';

/** What a node says of itself to a peer before anything else. */
export interface Greeting {
  /** The range of peer protocol versions that it speaks. */
  readonly versions: VersionRange;
  /** The range of versions of the log's records and snapshots that it reads. */
  readonly reads: VersionRange;
  /** Who greets. */
  readonly from: NodeId;
  /** The node that it believes to be talking to. */
  readonly to: NodeId;
  /** Random identity of its data folder, 32 hex digits. */
  readonly folderId: string;
  /** None any more; nodes of releases 0.1 and 0.2 name the folders that they had before. */
  readonly formerFolderIds: readonly string[];
  /** Random identity of the process; undefined of releases up to 0.3. */
  readonly process?: string | undefined;
  /** Random identity of its cluster, 32 hex digits; null while its folder is empty. */
  readonly clusterId: string | null;
  /** `host:port` where it listens for the others; null if it does not say. A node that is in no list yet is answered there. */
  readonly address: string | null;
  /** Where clients and HTTP reach it: `host:port`, empty if it takes any free port; undefined of one that does not say. */
  readonly client?: string | undefined;
  readonly http?: string | undefined;
  /** Its election timeout and heartbeat interval in words, only to be compared; undefined if it does not say. */
  readonly timings?: string | undefined;
}

/** Versions that a node understands, both ends included. */
export interface VersionRange {
  /** The first of them. */
  readonly lowest: number;
  /** The last of them. */
  readonly highest: number;
}

/** Another node, and where it listens for the others: `host:port`. */
export interface PeerAddress {
  /** Its name. */
  readonly id: NodeId;
  /** Its address in the log. */
  readonly address: string;
  /** All addresses where it may be, the likeliest first, because `address` may be out of date. The node that answers must greet as this one. Only `address` unless given. */
  readonly places?: readonly string[];
}

/**
 * Carries frames between nodes, and reconnects for ever. It may lose, delay, duplicate and reorder frames. Safety depends on these rules:
 *
 * - Frames arrive unaltered, and are attributed to the peer whose greeting was admitted.
 * - Before any frame, each side sends its `greetingFor`. Each checks that `to` is itself, that `from` is the peer it dialled and that the
 *   `versions` overlap, and then calls `admit`. The connection stands only if both admit. After a refusal, try again later.
 * - Call `accepted` when a peer has connected. From then on, deliver only what arrives on that peer's newest connection: an older one may
 *   belong to a former process with another folder.
 * - Call `connected` when frames can be sent to a peer, and `disconnected` when they no longer can. `unreachable` is an optional hint.
 * - Never call the listener from within `send` or `setPeers`, except for `mayOvertake`. Frames may be kept until they are written, but not changed.
 *
 * A frame has about 1 MiB at most, unless a single entry is larger: see `ReplicaNetwork.maxCommandBytes`.
 */
export interface PeerNetwork {
  /** Queues frames for a peer and writes them with one write. Drops them if there is no connection, or if too much waits already. */
  send(to: NodeId, frames: readonly Uint8Array[]): void;
  /** Who the others are from now on: one that is new or has moved is dialled, one that is gone is hung up without a word, the rest stays as it is. */
  setPeers(peers: readonly PeerAddress[]): void;
}

/** What a node is told by its peer network. Each is one input; none is called from within `send` or `setPeers`. */
export interface PeerNetworkListener {
  /** What to say of ourselves on a new connection to this peer. */
  greetingFor(peer: NodeId): Greeting;
  /** Judges what a peer said of itself. A refusal is a sentence for both nodes' logs; the connection is closed and tried again later. */
  admit(
    greeting: Greeting,
  ): { readonly kind: 'admitted' } | { readonly kind: 'refused'; readonly why: string };
  /** A connection that can carry frames to this peer stands, and what the peer said of itself. */
  connected(peer: NodeId, greeting: Greeting): void;
  /** Frames cannot be sent to this peer any more. `why` is for people. */
  disconnected(peer: NodeId, why: string): void;
  /**
   * The peer has come in anew: whatever is `received` of it from here on came over this connection, of the process and the
   * folder that this greeting names. What still lies on an older connection is never delivered.
   */
  accepted(peer: NodeId, greeting: Greeting): void;
  /** The peer would not have us, and said why. It is asked again by and by; told once for each new reason. */
  refused(peer: NodeId, why: string): void;
  /**
   * The peer's process seems to be gone: a connection that stood has ended, and a new one was refused at once. A hint, never
   * more: told a few milliseconds (by chance) after the refusal, and not at all if the peer was reached again before.
   */
  unreachable(peer: NodeId): void;
  /** Frames of this peer, usually in the order in which it sent them. Some may be missing or repeated. */
  received(from: NodeId, frames: readonly Uint8Array[]): void;
  /** Bytes of an unfinished frame have arrived. Without this sign of life, a frame that takes longer than an election timeout causes an election. */
  arriving?(from: NodeId): void;
  /**
   * Whether this outgoing frame is short and urgent, like a heartbeat. A network may send a copy ahead of its backlog, and may ask from within `send`.
   * It must drop such copies while the backlog does not move, or a leader that cannot replicate stays in office.
   */
  mayOvertake?(frame: Uint8Array): boolean;
}

/** What this process knows of the other nodes besides what the log says: who is connected, and what each one said of itself. */
export class Peers implements PeerFolders {
  /** The greetings of the nodes that are connected. */
  readonly #greetings = new Map<NodeId, Greeting>();
  /** The folder of the process whose frames come in. */
  readonly #speaking = new Map<NodeId, string>();
  /** Who would not have us, and why. */
  readonly #refusals = new Map<NodeId, string>();
  readonly #short = new Set<NodeId>();

  get greetings(): ReadonlyMap<NodeId, Greeting> {
    return this.#greetings;
  }

  get refusals(): ReadonlyMap<NodeId, string> {
    return this.#refusals;
  }

  /** Whose disks are full, as far as is known; this node may be among them. */
  get short(): ReadonlySet<NodeId> {
    return this.#short;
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

  /** The peer has joined this cluster by now: before, it would have sent nothing but first entries. */
  joined(peer: NodeId, clusterId: string): void {
    const greeting = this.#greetings.get(peer);
    if (greeting?.clusterId === null) this.#greetings.set(peer, { ...greeting, clusterId });
  }

  /** Over a new connection: from here on its frames are those of the process with this folder. */
  comesInWith(peer: NodeId, folderId: string): void {
    this.#speaking.set(peer, folderId);
    // A full disk says so first of all; one that was mended meanwhile must not be held against it.
    this.#short.delete(peer);
  }

  speaking(peer: NodeId): string | undefined {
    return this.#speaking.get(peer);
  }

  listening(peer: NodeId): string | undefined {
    return this.#greetings.get(peer)?.folderId;
  }

  /** Notes what a node says of its disk. Returns whether that is news. */
  room(node: NodeId, room: Room): boolean {
    const before = this.#short.has(node);
    if (room === 'short') this.#short.add(node);
    else this.#short.delete(node);
    return before !== this.#short.has(node);
  }
}

type Said = Pick<Greeting, 'address' | 'client' | 'http'>;

/**
 * Where a node is, by its own word: that counts for more than what others say, because the node itself listens there. What it does not say stays
 * as known.
 */
export function asItSays(known: MemberAddresses, { address, client, http }: Said): MemberAddresses {
  return {
    id: known.id,
    peer: address ?? known.peer,
    client: client ?? known.client,
    http: http ?? known.http,
  };
}

export const isSamePlace = (one: MemberAddresses, other: MemberAddresses): boolean =>
  one.peer === other.peer && one.client === other.client && one.http === other.http;

/** The members that are elsewhere than the log has them, as the log is to have them. */
export function movedMembers(
  members: readonly ClusterMember[],
  places: ReadonlyMap<NodeId, MemberAddresses>,
): readonly ClusterMember[] {
  return members.flatMap((member) => {
    const place = places.get(member.id);
    return place === undefined || isSamePlace(member, place) ? [] : [{ ...member, ...place }];
  });
}

/** The membership that is in force at this core, with all that the driver knows of it: null where no entry has told yet. */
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

  /** The membership as it lies in the log, for other nodes. */
  get payload(): Uint8Array | null {
    return payloadInForce(this.#core);
  }
}

/** The core says where it lies: in the log, or in the snapshot that stands for the log up to there. */
function payloadInForce({ membership, membershipIndex: index, log, snapshot }: Raft): Uint8Array | null {
  if (membership.members.length === 0) return null;
  const entry = index > log.baseIndex && index <= log.lastIndex ? log.entryAt(index) : null;
  return entry?.kind === 'members' ? entry.payload : (snapshot?.members ?? null);
}

/** Who belongs to the cluster, told to those who need to know: the network, the observer, and nodes that were removed. */
export class MemberNews<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #runner: CoreRunner<Result>;
  readonly #members: ClusterMembers;
  /** The committed membership that the observer was told last. */
  #told: MembersPayload | null = null;
  /** A peer's word, of later than what this node's own log says. */
  #heard: { readonly commitIndex: number; readonly members: MembersPayload } | null = null;
  /** Removed members, who are still to hear so, and for how many ticks more. */
  readonly #leaving = new Map<NodeId, { readonly address: string; ticks: number }>();
  /** Where the log had the members when this process began. */
  readonly #atFirst: ReadonlyMap<NodeId, string>;
  /** This node has been a member since this process began. */
  #wasMember: boolean;

  constructor({ runner, members }: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#runner = runner;
    this.#members = members;
    this.#told = members.inForce;
    this.#atFirst = new Map(members.inForce?.members.map(({ id, peer }) => [id, peer]));
    this.#wasMember = this.#atFirst.has(parts.id);
    this.#tellNetwork();
  }

  /** This node is not among the members, as far as it or a peer that is further ahead knows. */
  get isRemoved(): boolean {
    const { core, id } = this.#parts;
    const latest = this.#heardLater ?? (core.membershipCommitted ? this.#members.inForce : null);
    return latest !== null && latest.members.every((member) => member.id !== id);
  }

  /**
   * This node was removed, and nothing that it submits or reads will ever be answered. A node that joins, or is taken back, hears of earlier members first: it was none
   * before, or a leader speaks to it.
   */
  get isLeftOut(): boolean {
    const { core, applier } = this.#parts;
    const hasAll = applier.appliedIndex === core.commitIndex;
    return core.leader === null && this.#wasMember && hasAll && this.isRemoved;
  }

  /** Why this node does not vote, if it does not. One that joins copies earlier memberships without it, but hears a leader meanwhile. */
  get ownPlace(): { readonly standing: Standing; readonly isRemoved: boolean; readonly neverVotes: boolean } {
    const { core, id } = this.#parts;
    const own = this.#members.inForce?.members.find((member) => member.id === id);
    const isRemoved = this.isRemoved && (this.#wasMember || core.leader === null);
    return { standing: core.standing, isRemoved, neverVotes: own?.role === 'learner' && !own.promote };
  }

  /** Another membership is in force at this core, or is committed now. */
  changed(committed: boolean): void {
    this.#keepLeaving();
    this.#tellNetwork();
    const members = this.#members.inForce;
    if (!committed || members === null) return;
    this.#wasMember ||= members.members.some(({ id }) => id === this.#parts.id);
    this.#tellChanges(this.#told, members);
    this.#told = members;
  }

  /** A peer that is reached, and is no member, cannot learn from the log that it is none. */
  greet(peer: NodeId): void {
    const { core } = this.#parts;
    const { payload, inForce } = this.#members;
    if (payload === null || inForce === null || !core.membershipCommitted) return;
    if (inForce.members.some(({ id }) => id === peer)) return;
    this.#runner.send(peer, {
      kind: 'cluster',
      news: { commitIndex: core.commitIndex, members: payload },
    });
  }

  heard(from: NodeId, { commitIndex, members }: ClusterLog): void {
    const { core, observer } = this.#parts;
    if (commitIndex <= core.commitIndex) return;
    try {
      const heard = decodeMembers(members);
      const ours = this.#members.inForce;
      if (ours !== null && ours.clusterId !== heard.clusterId) return;
      this.#heard = { commitIndex, members: heard };
      this.#tellNetwork();
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      observer({ kind: 'bad-frame', from, why: error.message });
    }
  }

  /** What was heard, as long as this node's own log does not reach so far. */
  get #heardLater(): MembersPayload | null {
    const heard = this.#heard;
    return heard !== null && heard.commitIndex > this.#parts.core.commitIndex ? heard.members : null;
  }

  tick(): void {
    for (const [id, leaving] of this.#leaving) {
      leaving.ticks -= 1;
      if (leaving.ticks > 0 || this.#parts.core.peers.some((peer) => peer.id === id)) continue;
      this.#leaving.delete(id);
      this.#tellNetwork();
    }
  }

  #tellNetwork(): void {
    const { id: self, network } = this.#parts;
    const members = (this.#heardLater ?? this.#members.inForce)?.members ?? [];
    const peers = new Map<NodeId, PeerAddress>();
    for (const [id, { address }] of this.#leaving) peers.set(id, { id, address });
    for (const { id, peer } of members) {
      const places = this.#placesOf(id, peer);
      if (id !== self) peers.set(id, { id, address: peer === '' ? (places[0] ?? '') : peer, places });
    }
    // A cluster of one has none either; but without any address the network's own list is the better one.
    const isAnyKnown = [...peers.values()].some(({ address }) => address !== '');
    if (isAnyKnown || members.length === 1) network.setPeers([...peers.values()]);
  }

  /**
   * The log and the configuration may both be out of date: the log if all nodes have moved while they were stopped, the configuration if it
   * was not corrected here. What the log learned after this process read its configuration is certainly newer.
   */
  #placesOf(id: NodeId, inLog: string): readonly string[] {
    const configured = this.#parts.nodes.find((node) => node.id === id)?.peer ?? '';
    const isNews = this.#atFirst.get(id) !== inLog;
    const places = isNews ? [inLog, configured] : [configured, inLog];
    return [...new Set(places)].filter((place) => place !== '');
  }

  /** Keeps the connections to removed nodes for a while. */
  #keepLeaving(): void {
    const now = this.#members.inForce?.members ?? [];
    const ticks = 2 * this.#parts.settings.electionTicks;
    for (const { id, peer } of this.#told?.members ?? []) {
      if (id === this.#parts.id || now.some((member) => member.id === id)) continue;
      this.#leaving.set(id, { address: peer, ticks });
    }
    for (const { id } of now) this.#leaving.delete(id);
  }

  #tellChanges(before: MembersPayload | null, now: MembersPayload): void {
    if (before === null) return;
    const { observer } = this.#parts;
    const roleBefore = new Map(before.members.map(({ id, role }) => [id, role]));
    for (const { id, role } of now.members) {
      const was = roleBefore.get(id);
      if (was === undefined) observer({ kind: 'member-added', node: id });
      else if (was === 'learner' && role === 'voter') observer({ kind: 'member-promoted', node: id });
    }
    for (const id of roleBefore.keys()) {
      if (now.members.some((member) => member.id === id)) continue;
      observer({ kind: 'member-removed', node: id });
      this.greet(id);
    }
  }
}

/** Each node repeats how its disk is after so many election timeouts: an old message may have arrived after the newest one. */
const SAID_AGAIN_AFTER = 10;

/** Whose disks have room: this node's own is looked at once a tick, and every change told to the others, and now and then how it is. */
export class DiskRoom<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #runner: CoreRunner<Result>;
  /** Bytes of commands that this turn has let in already. */
  #takenBytes = 0;
  #ticksShort = 0;
  #ticksSinceSaid = 0;

  constructor({ runner }: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#runner = runner;
  }

  /** Nothing new can be committed: fewer voters than a majority have room. */
  get isMajorityShort(): boolean {
    const { core, peers } = this.#parts;
    if (peers.short.size === 0) return false;
    const voters = core.membership.members.filter(({ role }) => role === 'voter');
    return voters.filter(({ id }) => !peers.short.has(id)).length < majorityOf(voters.length);
  }

  /** This node's own log takes nothing new, and has not for a while: the disk is full, or too many files are open. */
  get isShort(): boolean {
    return this.#ticksShort >= this.#parts.settings.electionTicks;
  }

  /**
   * What of a leader's message this node's disk has room for; null if nothing of what it brings. The entries are cut to those that
   * fit, as if the leader had sent no more. Votes, no-ops and memberships have room of their own.
   */
  fitting(message: Message): Message | null {
    if (message.kind !== 'append-entries') return message;
    const { term, entries } = message;
    const count = entries.findIndex((entry) => !this.#fits(entry, term));
    if (count === -1) return message;
    return count === 0 ? null : { ...message, entries: entries.slice(0, count) };
  }

  /** So many bytes of commands are to go to this node's disk in this turn. */
  take(bytes: number): 'taken' | 'no-room' {
    if (this.#takenBytes + bytes > this.#parts.store.roomBytes) return 'no-room';
    this.#takenBytes += bytes;
    return 'taken';
  }

  /**
   * A node with a full disk takes no more commands from its leader, except those from before the leader's election: they stand before its no-op,
   * and until that is committed no read is answered (§8). They go into the rest of the last segment, as long as there is room.
   */
  #fits({ kind, index, term, bytes: { byteLength } }: Entry, leaderTerm: Term): boolean {
    if (kind !== 'commands' || this.take(byteLength) === 'taken') return true;
    const { store, core } = this.#parts;
    if (core.log.termAt(index) === term) return true;
    if (term === leaderTerm || this.#takenBytes + byteLength > store.reserveBytes) return false;
    this.#takenBytes += byteLength;
    return true;
  }

  /** What was taken is in the disk's hands. */
  turnEnds(): void {
    this.#takenBytes = 0;
  }

  tick(): void {
    const { id, peers, store, settings } = this.#parts;
    // While a slow disk reserves the next segment there is little room, too, and commands wait; but that passes by itself.
    this.#ticksShort = store.lacks === 'nothing' ? 0 : this.#ticksShort + 1;
    const word = this.isShort && store.lacks !== 'files' ? 'short' : 'enough';
    const isNews = peers.room(id, word);
    this.#ticksSinceSaid += 1;
    if (isNews) this.#parts.observer({ kind: 'disk-room', node: id, room: word });
    else if (this.#ticksSinceSaid < SAID_AGAIN_AFTER * settings.electionTicks) return;
    this.#ticksSinceSaid = 0;
    for (const peer of peers.greetings.keys()) this.#runner.send(peer, { kind: 'room', room: word });
  }

  /** A peer that has just been reached learns of a full disk; that one has room it takes for granted. */
  greet(peer: NodeId): void {
    const { id, peers } = this.#parts;
    if (peers.short.has(id)) this.#runner.send(peer, { kind: 'room', room: 'short' });
  }

  heard(from: NodeId, word: Room): void {
    if (this.#parts.peers.room(from, word))
      this.#parts.observer({ kind: 'disk-room', node: from, room: word });
  }
}
