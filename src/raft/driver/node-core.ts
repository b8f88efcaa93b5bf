/*
 * Protects Raft against disks that lose data. Raft assumes that a server never forgets a vote or an entry,
 * but a node's data *folder* can be wiped or restored from an old copy. This file has three parts:
 * - `NodeCore` wraps the Raft algorithm (the *core*), and treats each folder as a separate server.
 * - `TermLeaders` detects two leaders of one term, which a lost vote can cause.
 * - `recoveringReason`, `recordDataLoss` and `LostMajorityWatch` explain data loss to the operator.
 */

import { nodeId, type NodeId } from '../../base/ordered-log.ts';
import type { Effect } from '../core/effect.ts';
import type { Input } from '../core/input.ts';
import type { Member, Membership, VotingStatus } from '../core/membership.ts';
import type { RaftOptions } from '../core/options.ts';
import { Raft, type PeerProgress } from '../core/raft.ts';
import type { Entry, SealEntry } from '../core/entry.ts';
import { FlightRecorder } from './flight-recorder.ts';
import { DifferentHistoryError, DiskForgotError, throwDifferentHistory } from '../core/errors.ts';
import { logIndex, type Term } from '../core/ids.ts';
import type { LogView } from '../core/log-view.ts';
import type { Message } from '../core/messages.ts';
import type { ForgottenLog } from '../storage/folder-identity.ts';
import { majorityOf } from '../core/quorum.ts';
import type { ClusterMember } from './members-payload.ts';

/**
 * Looks up the folder IDs of connected peers. Both methods return undefined for a peer without such a
 * connection.
 */
export interface PeerFolders {
  /** The folder of the process that sends frames to this node. */
  incomingFolder(peer: NodeId): string | undefined;
  /** The folder of the process that this node sends frames to. */
  outgoingFolder(peer: NodeId): string | undefined;
}

interface NodeCoreOptions extends RaftOptions {
  readonly folderId: string;
  readonly folders: PeerFolders;
}

/**
 * Wraps the Raft core, and translates between node names and the core's server IDs. A server ID is a node
 * name plus a data folder ID, because a server's votes and acknowledgements are stored in its folder. A node
 * that comes back with another folder is a new server, which has neither voted nor acknowledged anything.
 * The driver, the network and operators use only names. Messages for a folder that is no longer connected are
 * dropped.
 */
export class NodeCore extends Raft {
  readonly #folders: PeerFolders;
  readonly #leaders: TermLeaders;
  readonly recorder: FlightRecorder;
  /** The core's member list as last seen, with server IDs, and its translation to node names. */
  #members: readonly Member[] = [];
  #membershipByName: Membership = { members: [] };

  constructor({ folders, ...options }: NodeCoreOptions) {
    // The core sees only server IDs, both as its own ID and in every membership that it reads.
    const leaders = new TermLeaders();
    const self = serverOf(options.id, options.folderId);
    const readMembership = (payload: Uint8Array): Membership =>
      withServerIds(options.readMembership(payload));

    // The recorder gets all that the core takes from outside, so that a run can be replayed: its random
    // draws, the sizes that it reads (`measured`), and its inputs (`hears`).
    const recorder = new FlightRecorder(self, readMembership);
    super({
      ...options,
      id: self,
      random: { below: (bound) => recorder.recordDraw(bound, options.random.below(bound)) },
      seal: leaders.wrapSeal(self, options.seal),
      readMembership,
      measured: recorder.recordValue,
      hears: recorder.recordInput,
    });

    this.recorder = recorder;
    recorder.begin(this);
    this.#folders = folders;
    this.#leaders = leaders;
    leaders.observe(this.#termView);
  }

  override step(input: Input): readonly Effect[] {
    // Translate the input to server IDs. A message from a second leader of this term never reaches the core.
    const coreInput = this.#withServerIds(input);
    if (
      coreInput.kind === 'receive' &&
      !this.#leaders.accepts(coreInput.from, coreInput.message, this.#termView)
    )
      return [];

    const effects = this.#recordedStep(coreInput);
    this.#leaders.observe(this.#termView);
    if (effects.length === 0) return effects;

    // Translate the effects back to node names. This is a loop because V8 does not optimize `flatMap`, and it
    // runs several times for each message.
    const named: Effect[] = [];
    for (const effect of effects) {
      const withNames = this.#cancelIfStale(effect) ? null : this.#withNames(effect);
      if (withNames !== null) named.push(withNames);
    }
    return named;
  }

  override get id(): NodeId {
    return nodeOf(super.id);
  }

  override get votedFor(): NodeId | null {
    return nodeOrNull(super.votedFor);
  }

  override get leader(): NodeId | null {
    return nodeOrNull(super.leader);
  }

  override get transferTarget(): NodeId | null {
    return nodeOrNull(super.transferTarget);
  }

  override get membership(): Membership {
    // The translation is cached until the core has another list.
    const { members } = super.membership;
    if (members !== this.#members) {
      this.#members = members;
      this.#membershipByName = { members: members.map(withName) };
    }
    return this.#membershipByName;
  }

  /**
   * The leader's followers, without its guests (nodes that receive the log but are not members). A node with
   * a new folder, or one that was added again, may briefly appear as several servers. Only the newest is
   * returned.
   */
  override get peers(): readonly PeerProgress[] {
    const { guests } = this;
    const peers = super.peers.map(withName).filter(({ id }) => !guests.some((guest) => guest.id === id));

    // A `leaving` server was removed, but still gets the log so that it learns of that. Drop it if the same
    // node also appears as a member, or as another leaving server later in the list.
    const isSuperseded = ({ id, leaving }: PeerProgress, position: number): boolean =>
      leaving && peers.some((other, at) => other.id === id && (!other.leaving || at > position));
    return peers.filter((peer, position) => !isSuperseded(peer, position));
  }

  override get guests(): readonly PeerProgress[] {
    return super.guests.map(withName);
  }

  /** Runs a step of the core, and records its outcome. The core itself reports the input to the recorder. */
  #recordedStep(input: Input): readonly Effect[] {
    try {
      const effects = super.step(input);
      this.recorder.endStep(effects);
      return effects;
    } catch (error) {
      this.recorder.failStep((error as Error).message);
      throw error;
    }
  }

  /** Replaces the node names in an input with server IDs. */
  #withServerIds(input: Input): Input {
    switch (input.kind) {
      case 'receive':
      case 'arriving':
        return { ...input, from: this.#incomingServer(input.from) };
      case 'snapshot-received': {
        // The snapshot came from the leader of `input.term`. Prefer that server, because a process with
        // another folder may have connected under the sender's name since.
        const leader = this.#leaders.leaderOf(input.term);
        const isFromThatLeader = leader !== null && nodeOf(leader) === input.from;
        return { ...input, from: isFromThatLeader ? leader : this.#incomingServer(input.from) };
      }
      case 'transfer':
        return input.to === null ? input : { ...input, to: this.#memberServer(input.to) };
      case 'hurry':
        return input.to === null ? input : { ...input, to: this.#followerServer(input.to) };
      case 'snapshot-not-sent':
        return { ...input, to: this.#followerServer(input.to) };
      case 'guests':
        // A node that is not connected has no known folder, and is left out.
        return { ...input, ids: input.ids.flatMap((id) => this.#outgoingServer(id) ?? []) };
      case 'leader-suspected': {
        // `this.leader` is the leader's name, and `super.leader` its server ID. Any other name can stay,
        // because the core ignores a suspicion of a node that is not its leader.
        const server = this.leader === input.leader ? super.leader : null;
        return { ...input, leader: server ?? input.leader };
      }
      case 'tick':
      case 'propose':
      case 'persisted':
      case 'read':
      case 'change-members':
      case 'snapshot-taken':
      case 'log-reads-stalled':
        return input;
      default:
        return input satisfies never;
    }
  }

  /**
   * Cancels a snapshot transfer to a server whose node is now connected with another folder, and returns
   * whether it did. The core retries when that server responds.
   */
  #cancelIfStale(effect: Effect): boolean {
    if (effect.kind !== 'send-snapshot' || this.#usesSameFolder(effect.to)) return false;
    this.#recordedStep({ kind: 'snapshot-not-sent', to: effect.to });
    return true;
  }

  /** Whether the server's node still uses this folder. A disconnected node is assumed to do so. */
  #usesSameFolder(server: NodeId): boolean {
    const connected = this.#outgoingServer(nodeOf(server));
    return connected === null || connected === server;
  }

  /**
   * Replaces the server IDs in an effect with node names. Returns null for a message to a folder that is no
   * longer connected.
   */
  #withNames(effect: Effect): Effect | null {
    switch (effect.kind) {
      case 'send':
        return this.#usesSameFolder(effect.to) ? { ...effect, to: nodeOf(effect.to) } : null;
      case 'send-snapshot':
        return { ...effect, to: nodeOf(effect.to) };
      case 'role-changed':
      case 'proposal-refused':
        return { ...effect, leader: nodeOrNull(effect.leader) };
      case 'membership-changed':
        return { ...effect, membership: this.membership };
      case 'persist':
      case 'commit':
      case 'read-ready':
      case 'read-failed':
      case 'change-refused':
      case 'install-snapshot':
        return effect;
      default:
        return effect satisfies never;
    }
  }

  /** The core's own view, with server IDs instead of node names. */
  get #termView(): TermView {
    return { term: super.term, leader: super.leader, log: super.log };
  }

  /**
   * Returns the server to which the leader sends the log under this node name. That is the connected folder
   * if the core replicates to it, and otherwise the folder in the membership.
   */
  #followerServer(node: NodeId): NodeId {
    const connected = this.#outgoingServer(node);
    const isFollowing =
      connected !== null && [...super.guests, ...super.peers].some(({ id }) => id === connected);
    return isFollowing ? connected : this.#memberServer(node);
  }

  /** The server that this node's frames for that name would reach, or null without a connection. */
  #outgoingServer(node: NodeId): NodeId | null {
    const folder = this.#folders.outgoingFolder(node);
    return folder === undefined ? null : serverOf(node, folder);
  }

  /** The server whose frames arrive under this name. Without a connection, the member is assumed. */
  #incomingServer(node: NodeId): NodeId {
    const folder = this.#folders.incomingFolder(node);
    return folder === undefined ? this.#memberServer(node) : serverOf(node, folder);
  }

  /** The server that the latest membership has under this name. */
  #memberServer(node: NodeId): NodeId {
    return super.membership.members.find(({ id }) => nodeOf(id) === node)?.id ?? node;
  }
}

const withServerIds = ({ members }: Membership): Membership => ({
  members: members.map(({ id, folderId, role }) => ({ id: serverOf(id, folderId), folderId, role })),
});

/**
 * Builds a server ID such as `n1@0c1f…`. Votes store this ID, also on disk. Earlier releases stored only the
 * name, which now matches no server.
 */
const serverOf = (node: NodeId, folderId: string): NodeId => nodeId(`${node}@${folderId}`);

/** Cache for `nodeOf`. There are few servers, and every message needs lookups. */
const nodeNames = new Map<NodeId, NodeId>();
const MAX_CACHED_NAMES = 1_000;

/** Returns the node name in a server ID. */
export function nodeOf(server: NodeId): NodeId {
  const known = nodeNames.get(server);
  if (known !== undefined) return known;

  const end = server.lastIndexOf('@');
  const name = end === -1 ? server : nodeId(server.slice(0, end));

  if (nodeNames.size === MAX_CACHED_NAMES) nodeNames.clear();
  nodeNames.set(server, name);
  return name;
}

const nodeOrNull = (server: NodeId | null): NodeId | null => (server === null ? null : nodeOf(server));

const withName = <T extends { readonly id: NodeId }>(server: T): T => ({ ...server, id: nodeOf(server.id) });

/**
 * The content of a no-op, which is the first entry of a term. `leader` is the leader of the no-op's own term.
 * `before` has the term of the preceding entry and that term's leader, or is null if that leader is unknown.
 */
interface NoopLeaders {
  readonly leader: NodeId;
  readonly before: { readonly term: Term; readonly leader: NodeId } | null;
}

/** The part of the core's state that `TermLeaders` needs. */
interface TermView {
  readonly term: Term;
  readonly leader: NodeId | null;
  readonly log: LogView;
}

/**
 * Detects two leaders of one term. Raft relies on one leader per term (§5.2), so that an index and a term
 * identify an entry (§5.3). A disk that loses a vote can cause two leaders, whose different entries Raft
 * would treat as equal.
 * To detect that, each term's no-op names its leader. A server that holds another leader's entries stops,
 * because its log is not the cluster's.
 */
class TermLeaders {
  #log: LogView | null = null;
  /** The last observed leader and its term, or at startup the leader that the log names. */
  #lastLeader: { readonly term: Term; readonly leader: NodeId } | null = null;

  /** Wraps `seal`, which encodes a proposal as a log entry, so that no-ops name their leader. */
  wrapSeal(self: NodeId, seal: SealEntry): SealEntry {
    return (term, index, proposal) => {
      if (proposal.kind !== 'noop' || this.#log === null) return seal(term, index, proposal);
      return seal(term, index, { ...proposal, payload: encodeLeaders(self, this.#log) });
    };
  }

  /** Called at startup and after each step. */
  observe({ term, leader, log }: TermView): void {
    this.#log = log;

    if (leader !== null) {
      const isKnown = this.#lastLeader?.leader === leader && this.#lastLeader.term === term;
      if (!isKnown) this.#lastLeader = { term, leader };
    } else if (this.#lastLeader === null) {
      // A restarted core knows no leader, but this term's no-op may name one.
      const named = leaderNamedIn(log, term);
      if (named !== null) this.#lastLeader = { term, leader: named };
    }
  }

  /** The current or former leader of this term, or null if unknown. */
  leaderOf(term: Term): NodeId | null {
    return this.#lastLeader?.term === term ? this.#lastLeader.leader : null;
  }

  /**
   * Whether the core should receive this message. Throws `DifferentHistoryError` if the message proves that
   * this server holds entries of a rival leader.
   */
  accepts(from: NodeId, message: Message, { term, leader, log }: TermView): boolean {
    const claimsLeadership =
      message.kind === 'append-entries' || message.kind === 'heartbeat' || message.kind === 'timeout-now';
    if (!claimsLeadership) return true;

    const known = message.term === term ? this.leaderOf(term) : null;
    const isSecondLeader = known !== null && known !== from;
    if (isSecondLeader) {
      // While this server has a leader, possibly itself, it ignores the other one. Whichever of the two lacks
      // a majority then steps down through check-quorum.
      if (leader !== null) return false;

      // The first leader is gone. This server can follow the second only if it has no entries of the first.
      if (log.lastTerm === term) throwTwoLeaders(term, known, from);
    }

    // The no-ops among the entries name the leaders of their terms, which may be earlier ones.
    if (message.kind === 'append-entries' && message.term >= term) assertSameLeaders(log, message.entries);
    return true;
  }
}

/** Throws if a no-op among `entries` names another leader for some term than this log does. */
function assertSameLeaders(log: LogView, entries: readonly Entry[]): void {
  for (const entry of entries) {
    const named = leadersIn(entry);
    if (named === null) continue;
    assertLeaderOfTerm(log, entry.term, named.leader);
    if (named.before !== null) assertLeaderOfTerm(log, named.before.term, named.before.leader);
  }
}

function assertLeaderOfTerm(log: LogView, term: Term, leader: NodeId): void {
  const known = leaderNamedIn(log, term);
  if (known !== null && known !== leader) throwTwoLeaders(term, known, leader);
}

function throwTwoLeaders(term: Term, known: NodeId, other: NodeId): never {
  throwDifferentHistory(
    `term ${term} was led by ${known}, whose entries this node has, and by ${other}, whose entries the others have: another node's disk has lost its vote`,
  );
}

/** Encodes a no-op's payload as the JSON `[leader]` or `[leader, previousTerm, previousLeader]`. */
function encodeLeaders(self: NodeId, log: LogView): Uint8Array {
  const before = leaderNamedIn(log, log.lastTerm);
  return new TextEncoder().encode(JSON.stringify(before === null ? [self] : [self, log.lastTerm, before]));
}

/**
 * Returns the leader that this term's no-op names. Null if the no-op is not in the log, or is an empty one
 * from an earlier release.
 */
function leaderNamedIn(log: LogView, term: Term): NodeId | null {
  // Binary search for the term's first entry.
  let low: number = log.firstIndex;
  let high = log.lastIndex + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (log.entryAt(logIndex(middle)).term >= term) high = middle;
    else low = middle + 1;
  }

  // If the term has no entry here, the search has ended after the log, or in a later term.
  if (low > log.lastIndex) return null;
  const first = log.entryAt(logIndex(low));
  return first.term === term ? (leadersIn(first)?.leader ?? null) : null;
}

/** Decodes the result of `encodeLeaders`. Returns null for an entry that names no leader. */
function leadersIn({ kind, payload }: Entry): NoopLeaders | null {
  if (kind !== 'noop' || payload.byteLength === 0) return null;
  try {
    const [leader, term, before] = JSON.parse(new TextDecoder().decode(payload)) as [NodeId, Term, NodeId?];
    return { leader, before: before === undefined ? null : { term, leader: before } };
  } catch {
    // A later release may use another format.
    return null;
  }
}

const CANNOT_VOTE_YET = 'this node cannot vote until it has copied the missing data from the others';

/** The message for a node whose folder the cluster no longer recognizes. */
export const SUPERSEDED_REASON = `its data folder is outdated: the cluster knows a newer one; ${CANNOT_VOTE_YET}`;

/** The message for a node that was removed from the cluster. */
export const REMOVED_REASON = 'it was removed from the cluster, and does not vote';

/**
 * Explains why a node cannot vote yet. Returns null if it votes, or is a learner that is not meant to
 * (`neverVotes`).
 * - `standing` is `voting` if the node is a member with its current folder, and `recovering` otherwise.
 * - `folderProblem` describes the problem found with its folder at this start, if any.
 * - `joining` is true if it was started to join an existing cluster.
 */
export function recoveringReason(
  {
    standing,
    isRemoved,
    neverVotes,
  }: { readonly standing: VotingStatus; readonly isRemoved: boolean; readonly neverVotes: boolean },
  folderProblem: string | null,
  { joining }: { readonly joining: boolean },
): string | null {
  if (standing === 'voting' || neverVotes) return null;
  if (isRemoved) return REMOVED_REASON;

  const defaultReason = joining
    ? 'it is new to this cluster, or has a new data folder'
    : 'its data folder is new, outdated or damaged';
  // `folderProblem` is already a complete explanation.
  return folderProblem ?? `${defaultReason}; ${CANNOT_VOTE_YET}`;
}

const DATA_LOSS_CAUSES =
  'That happens with unsafe write caches, or when an old copy of a folder is restored.';
const RESTART_ADVICE =
  'Start the node again: it will copy what is missing from the others before it votes. ' +
  `Also check the disk: it lost data that it had confirmed. ${DATA_LOSS_CAUSES}`;
const RESTART_WITHOUT_LOG_ADVICE =
  'Start the node again: it will set its log aside, and copy everything from the others before it votes. ' +
  `Also check the disks of all nodes: one has lost data that it had confirmed. ${DATA_LOSS_CAUSES}`;

/**
 * Called when other nodes have proved that this node's disk lost data. Records that durably, through
 * `recordInFolder`. Otherwise the next start would trust the disk again, and an acknowledged command could be
 * lost while those nodes are down. Always throws a `DiskForgotError` with advice for the operator.
 */
export function recordDataLoss(
  error: DiskForgotError,
  recordInFolder: ((what: string, log: ForgottenLog) => void) | undefined,
): never {
  // A log with a rival leader's entries is useless. After any other loss it is only incomplete, and is kept.
  const mustDiscardLog = error instanceof DifferentHistoryError;
  if (recordInFolder === undefined) throw error;

  try {
    recordInFolder(error.message, mustDiscardLog ? 'useless' : 'incomplete');
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new DiskForgotError(
      `${error.message}. The node must record this in its data folder before it votes, and could not (${why}). Fix that, and start the node ` +
        'again while the others run.',
      { cause },
    );
  }

  const advice = mustDiscardLog ? RESTART_WITHOUT_LOG_ADVICE : RESTART_ADVICE;
  throw new DiskForgotError(`${error.message}. ${advice}`, { cause: error });
}

/** A lost majority is reported only after this many election timeouts without a leader. */
const REPORT_AFTER_CHECKS = 3;

/**
 * Detects that a cluster can no longer elect a leader, because a majority of its voters came back without
 * their data.
 */
export class LostMajorityWatch {
  readonly #recoveryAdvice: string;
  #consecutiveChecks = 0;
  #reason: string | null = null;

  /** `recoveryAdvice` is the operator's instruction for restarting from the data of one node. */
  constructor(recoveryAdvice = 'run conclave recover') {
    this.#recoveryAdvice = recoveryAdvice;
  }

  /** A message for the operator, or null while enough voters have their data. */
  get reason(): string | null {
    return this.#reason;
  }

  /**
   * Called once per election timeout. `folderOf` returns a connected node's folder ID, and undefined for
   * other nodes. Returns the message when it is new, and otherwise null.
   */
  check(
    leader: NodeId | null,
    members: readonly ClusterMember[],
    folderOf: (node: NodeId) => string | undefined,
  ): string | null {
    const why = leader === null ? lostMajorityReason(members, folderOf, this.#recoveryAdvice) : null;
    this.#consecutiveChecks = why === null ? 0 : this.#consecutiveChecks + 1;

    const before = this.#reason;
    this.#reason = this.#consecutiveChecks >= REPORT_AFTER_CHECKS ? why : null;
    return this.#reason === before ? null : this.#reason;
  }
}

function lostMajorityReason(
  members: readonly ClusterMember[],
  folderOf: (node: NodeId) => string | undefined,
  recoveryAdvice: string,
): string | null {
  // A voter that is not connected may still have its data, so only a different folder counts as lost.
  const voters = members.filter(({ role }) => role === 'voter');
  const lost = voters.filter(({ id, folderId }) => (folderOf(id) ?? folderId) !== folderId);
  const remaining = voters.filter((voter) => !lost.includes(voter));
  if (lost.length === 0 || remaining.length >= majorityOf(voters.length)) return null;

  const nodeNames = (list: readonly ClusterMember[]): string => list.map(({ id }) => id).join(' and ');
  const verb = remaining.length === 1 ? 'has' : 'have';
  const whoHasData = remaining.length === 0 ? 'no node here has' : `only ${nodeNames(remaining)} ${verb}`;
  return (
    `an operator: ${nodeNames(lost)} came back with other data folders, and ${whoHasData} the data of this cluster, which is not a majority of ${voters.length}. ` +
    `If a volume is not mounted, mount it and start its node again. If the data is lost, ${recoveryAdvice}: it starts a new cluster from the data of one node`
  );
}
