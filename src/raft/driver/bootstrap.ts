/*
 * Decides how a node with an empty data folder bootstraps a new cluster or joins an existing one, and which
 * peers a node admits. It also detects two processes that run under one name.
 *
 * A *greeting* is the handshake on a peer connection, and a *frame* is any later message. Each data folder
 * has a random *folder ID*, so a node whose disk was wiped is recognized by its new ID.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import {
  decodeMembers,
  encodeMembers,
  initialMember,
  type ClusterMember,
  type MemberAddresses,
  type MembersPayload,
} from './members-payload.ts';
import { withAnnouncedAddresses, type Greeting } from './peers.ts';
import { CodecError } from '../codec/bytes.ts';
import { decodeEntry, sealEntry } from '../codec/entries-and-messages.ts';
import type { Entry } from '../core/entry.ts';
import { logIndex, term } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import { decodeFrame, type Frame } from './frames.ts';
import { NOT_A_MEMBER, NOT_CONFIGURED, OF_ANOTHER_CLUSTER } from '../../base/released-phrases.ts';

/** A node's identity and configuration, independent of its log. */
export interface NodeSelf {
  readonly id: NodeId;
  readonly folderId: string;
  /**
   * All configured nodes, including this one. They are a new cluster's initial members, and the first
   * contacts for an existing one.
   */
  readonly nodes: readonly MemberAddresses[];
  /** True if it only joins an existing cluster, and never bootstraps one. */
  readonly joining: boolean;
  /**
   * True if the node once belonged to a cluster, but its folder no longer has that cluster's log. That
   * happens when the log is set aside (renamed and no longer used). Such a node takes no part in
   * bootstrapping another cluster.
   */
  readonly forgotCluster: boolean;
}

type BootstrapDecision =
  /** Bootstrap the cluster now, because all configured nodes are connected with empty folders. */
  | { readonly kind: 'bootstrap'; readonly members: readonly ClusterMember[] }
  | { readonly kind: 'wait'; readonly for: string };

/** The node that bootstraps the cluster is the first by name, so that there is exactly one. */
function bootstrapNodeOf(nodes: readonly NodeId[]): NodeId | undefined {
  return nodes.toSorted()[0];
}

/** What a joining node with an empty folder waits for, unless a peer has refused it. */
export const WAITING_TO_JOIN = 'the cluster to admit it';

/**
 * Decides whether this node may bootstrap a cluster now. That requires every configured node to be connected
 * and empty. Two wiped disks therefore never look like a first start, because the third node is not empty.
 *
 * `refusals` holds the peers that refused this node, with their reasons. The text in `for` completes the
 * message "waiting for …", as does the application's `objection`.
 */
export function decideBootstrap(
  self: NodeSelf,
  greetings: ReadonlyMap<NodeId, Greeting>,
  refusals: ReadonlyMap<NodeId, string>,
  objection: string | null = null,
): BootstrapDecision {
  // A node that was refused, only joins, or has belonged to a cluster does not start one. A joining node does
  // not wait for an empty peer, so that peer's refusal explains nothing.
  const refusal = [...refusals].find(([, why]) => !(self.joining && isRefusalByEmptyNode(why)));
  if (refusal !== undefined) {
    const [peer, why] = refusal;
    return waitFor(`${peer} to admit this node, which was refused: ${why}`);
  }
  if (self.joining) return waitFor(WAITING_TO_JOIN);
  if (self.forgotCluster) return waitFor(`its cluster to admit it: ${cannotBootstrapReason(self)}`);
  if (objection !== null) return waitFor(objection);

  // Every other node must be empty, which its greeting shows by having no cluster ID.
  const nodes = self.nodes.map(({ id }) => id);
  const others = nodes.filter((node) => node !== self.id);
  const inCluster = others.filter((node) => (greetings.get(node)?.clusterId ?? null) !== null);
  if (inCluster.length > 0)
    return waitFor(`${inCluster.join(' and ')}, part of a cluster, to elect a leader that admits this node`);

  // A node that is not connected might have data.
  const missing = others.filter((node) => !greetings.has(node));
  if (missing.length > 0)
    return waitFor(`${missing.join(' and ')} (a first start needs all nodes: ${nodes.join(', ')})`);

  const bootstrapNode = bootstrapNodeOf(nodes);
  if (bootstrapNode !== self.id) return waitFor(`${bootstrapNode} to start the cluster`);
  return { kind: 'bootstrap', members: initialMembersOf(self, greetings) };
}

const waitFor = (what: string): BootstrapDecision => ({ kind: 'wait', for: what });

/** The configured nodes, sorted by name, with the folders and addresses that their greetings announce. */
function initialMembersOf(self: NodeSelf, greetings: ReadonlyMap<NodeId, Greeting>): ClusterMember[] {
  const byName = self.nodes.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  return byName.map((node) => {
    const greeting = greetings.get(node.id);
    const addresses = greeting === undefined ? node : withAnnouncedAddresses(node, greeting);
    const folderId = node.id === self.id ? self.folderId : greeting?.folderId;
    return initialMember(addresses, folderId ?? '');
  });
}

const cannotBootstrapReason = ({ id }: NodeSelf): string =>
  `the data folder of ${id} held data of a cluster, which was set aside, so it does not start a new cluster`;

/** Whether this node, with its current folder, is among the members of a cluster's first entry. */
export function isInitialMember(self: NodeSelf, members: MembersPayload): boolean {
  return members.members.some(({ id, folderId }) => id === self.id && folderId === self.folderId);
}

/**
 * Describes the mismatch if this node's configured nodes differ from the cluster's initial members. The text
 * completes the message "waiting for …". Returns null if they match.
 */
function configurationMismatch(self: NodeSelf, { members }: MembersPayload): string | null {
  const initial = members.map(({ id }) => id).toSorted();
  const configured = self.nodes.map(({ id }) => id).toSorted();
  if (initial.join() === configured.join()) return null;

  return (
    `a matching configuration: this node's lists ${configured.join(', ')}, ` +
    `but the cluster was founded with ${initial.join(', ')}`
  );
}

export type Admission = { readonly kind: 'admitted' } | { readonly kind: 'refused'; readonly why: string };

/**
 * Decides whether a node with an empty folder admits a peer. It admits its configured nodes and the nodes of
 * any existing cluster.
 */
export function admitToBootstrap(self: NodeSelf, greeting: Greeting): Admission {
  if (greeting.clusterId !== null) return { kind: 'admitted' };

  // The peer is empty too, so the two would bootstrap a cluster together.
  if (self.forgotCluster) return { kind: 'refused', why: cannotBootstrapReason(self) };
  if (self.nodes.some(({ id }) => id === greeting.from)) return { kind: 'admitted' };
  const nodes = self.nodes.map(({ id }) => id).join(', ');
  return { kind: 'refused', why: `${greeting.from} ${NOT_CONFIGURED} (${nodes})` };
}

/**
 * Decides whether a node of an existing cluster admits a peer. A peer with this cluster's ID is always
 * admitted, because it is or was a member. It may have been added or removed by an entry that one of the two
 * nodes still lacks. Whether its vote counts depends on its folder ID, and is decided elsewhere.
 * A refusal is shown on both nodes. `members` is the membership in force, or null if there is none yet.
 */
export function admitToCluster(
  clusterId: string,
  members: readonly ClusterMember[] | null,
  greeting: Greeting,
): Admission {
  if (greeting.clusterId === clusterId) return { kind: 'admitted' };
  if (greeting.clusterId !== null) {
    const { from, to } = greeting;
    return {
      kind: 'refused',
      why:
        `${from} ${OF_ANOTHER_CLUSTER}. ` +
        `If ${to} has lost its data and started an empty cluster, move the data folder of ${to} away. ` +
        `If the cluster of ${to} was restored from a backup or recovered from one node, move the data folder of ${from} away and restart it. ` +
        `Otherwise start ${from} with its own configuration`,
    };
  }

  // The peer's folder is empty. It may copy the cluster's data if its name is a member's.
  if (members === null || members.some(({ id }) => id === greeting.from)) return { kind: 'admitted' };
  const names = members.map(({ id }) => id).join(', ');
  return {
    kind: 'refused',
    why: `${greeting.from} ${NOT_A_MEMBER} (${names}); add it first`,
  };
}

/** Whether a refusal comes from `admitToBootstrap`, for a node that the empty peer's configuration lacks. */
export const isRefusalByEmptyNode = (why: string): boolean => why.includes(NOT_CONFIGURED);

/** Whether a refusal only means that the peer has not seen this node added, which is usual during a join. */
export const isRefusalOfNonMember = (why: string): boolean =>
  why.includes(NOT_A_MEMBER) || isRefusalByEmptyNode(why);

/** What a node with an empty folder learns about its cluster from a frame. */
export type DiscoveredCluster =
  /** It is an initial member ("founder") of the cluster, with its current folder. */
  | { readonly kind: 'initial-member'; readonly firstEntry: Entry; readonly clusterId: string }
  /** It is listed as an initial member, but its own configuration lists other nodes, so it must not join. */
  | { readonly kind: 'misfit'; readonly why: string }
  /** An existing cluster has a member with its name. It copies everything from the leader. */
  | { readonly kind: 'member'; readonly clusterId: string }
  | { readonly kind: 'nothing' };

/** The first entry of a new cluster's log. `genesis` is the state machine's initial state. */
export function firstEntryOf(
  clusterId: string,
  members: readonly ClusterMember[],
  genesis: Uint8Array,
): Entry {
  const payload = encodeMembers({ clusterId, members, genesis });
  return sealEntry(term(1), logIndex(1), { kind: 'members', clusterTimeMs: 0, payload });
}

/** Interprets a frame that a node with an empty folder received. Throws `CodecError`. */
export function discoverCluster(self: NodeSelf, bytes: Uint8Array): DiscoveredCluster {
  const frame = decodeFrame(bytes);
  if (frame.kind === 'first-entry') return clusterFromFirstEntry(self, frame.entry);
  if (frame.kind !== 'cluster') return { kind: 'nothing' };
  const { clusterId, members } = decodeMembers(frame.report.members);
  return members.some(({ id }) => id === self.id) ? { kind: 'member', clusterId } : { kind: 'nothing' };
}

function clusterFromFirstEntry(self: NodeSelf, bytes: Uint8Array): DiscoveredCluster {
  const firstEntry = decodeEntry(bytes, 0);
  if (firstEntry.index !== 1 || firstEntry.kind !== 'members')
    throw new CodecError('the first entry of a cluster must name its members, at index 1');

  const members = decodeMembers(firstEntry.payload);
  if (!isInitialMember(self, members)) return { kind: 'nothing' };

  const why = configurationMismatch(self, members);
  return why === null
    ? { kind: 'initial-member', firstEntry, clusterId: members.clusterId }
    : { kind: 'misfit', why };
}

/**
 * Returns the frame that lets a peer with an empty folder join, or null if it may not join now. The arguments
 * are this node's Raft state, the current membership, its encoding (`payload`), and the peer's greeting.
 * - An initial member with its original folder gets the first entry, if that is still in the log.
 * - Any other member gets the current membership.
 *
 * While there is no leader, a member with a wiped folder gets no frame, because no node could send it the
 * log. Its folder stays empty, so it can still join a new cluster that an operator recovers from one node's
 * data. A member whose folder ID is the recorded one gets the frame even without a leader, because its vote
 * can help to elect one.
 */
export function frameForEmptyNode(
  { log, commitIndex, leader }: Raft,
  { members }: MembersPayload,
  payload: Uint8Array,
  { from, folderId }: Greeting,
): Frame | null {
  const hasFirstEntry = log.baseIndex === 0 && log.lastIndex > 0;
  const firstEntry = hasFirstEntry ? log.entryAt(logIndex(1)) : null;
  if (firstEntry?.kind === 'members') {
    const initialMembers = decodeMembers(firstEntry.payload).members;
    if (hasMemberWithFolder(initialMembers, from, folderId))
      return { kind: 'first-entry', entry: firstEntry.bytes };
  }

  if (!members.some(({ id }) => id === from)) return null;

  const isWiped = !hasMemberWithFolder(members, from, folderId);
  if (isWiped && leader === null) return null;
  return { kind: 'cluster', report: { commitIndex, members: payload } };
}

const hasMemberWithFolder = (members: readonly ClusterMember[], node: NodeId, folder: string): boolean =>
  members.some(({ id, folderId }) => id === node && folderId === folder);

/**
 * The processes that connected with one name and folder. Each has a random ID, which it sends as `process` in
 * its greeting.
 */
interface Processes {
  readonly folderId: string;
  newest: string;
  readonly earlier: string[];
}

/** How many earlier processes of a name are remembered. */
const MAX_EARLIER_PROCESSES = 16;

/** A recently seen duplicate process. */
interface Duplicate {
  readonly message: string;
  ticksLeft: number;
}

/**
 * Detects and remembers *duplicates*: second processes that connect under the name of a member that is
 * already connected. It has two independent tables. `#processes` shows which of two processes on copies of
 * one folder is the older. `#seen` keeps a warning about each rejected duplicate for `rememberTicks`.
 */
export class DuplicateNodes {
  readonly #rememberTicks: number;
  readonly #seen = new Map<NodeId, Duplicate>();
  readonly #processes = new Map<NodeId, Processes>();

  constructor(rememberTicks: number) {
    this.#rememberTicks = rememberTicks;
  }

  /** Records the process of an accepted connection. */
  recordAccepted({ from, folderId, process }: Greeting): void {
    if (process === undefined) return;

    const known = this.#processes.get(from);
    if (known?.folderId !== folderId) {
      this.#processes.set(from, { folderId, newest: process, earlier: [] });
    } else if (known.newest !== process) {
      known.earlier.push(known.newest);
      if (known.earlier.length > MAX_EARLIER_PROCESSES) known.earlier.shift();
      known.newest = process;
    }
  }

  /**
   * Whether the greeting comes from a process that was followed by a newer one with the same name and folder.
   * A process that was restarted never connects again, so such a greeting means that both are running.
   */
  isSuperseded({ from, folderId, process }: Greeting): boolean {
    const known = this.#processes.get(from);
    if (process === undefined || known?.folderId !== folderId || known.newest === process) return false;
    return known.earlier.includes(process);
  }

  /** One message for each duplicated name. */
  get messages(): readonly string[] {
    return [...this.#seen.values()].map(({ message }) => message);
  }

  tick(): void {
    for (const [node, duplicate] of this.#seen) {
      duplicate.ticksLeft -= 1;
      if (duplicate.ticksLeft <= 0) this.#seen.delete(node);
    }
  }

  /** Records a rejected duplicate. Returns a message to report, or null if it was already reported. */
  recordRejected(node: NodeId, memberFolder: string, otherFolder: string): string | null {
    const message =
      memberFolder === otherFolder
        ? `two processes run as ${node}, on copies of one data folder (${shortId(memberFolder)}). Stop the duplicate`
        : `two processes run as ${node}: the member, with the data folder ${shortId(memberFolder)}, and one with the folder ${shortId(otherFolder)}. ` +
          'Stop the duplicate, or rename it and add it to the cluster';
    return this.recordWarning(node, message);
  }

  /** Keeps a warning about a rejected process. Returns it, or null if it was already reported. */
  recordWarning(node: NodeId, message: string): string | null {
    const isNew = this.#seen.get(node)?.message !== message;
    this.#seen.set(node, { message, ticksLeft: this.#rememberTicks });
    return isNew ? message : null;
  }
}

/** The refusal message for the duplicate process. */
export function duplicateRefusal(node: NodeId, memberFolder: string, otherFolder: string): string {
  if (memberFolder === otherFolder)
    return `another process runs as ${node}, on a copy of the same data folder (${shortId(memberFolder)}); stop the duplicate`;
  return (
    `another process runs as ${node}, with the data folder that the cluster knows ` +
    `(${shortId(memberFolder)}, not ${shortId(otherFolder)}); stop the duplicate`
  );
}

/** Shortens a folder ID for messages. The full ID is in the folder's identity.json. */
const shortId = (folderId: string): string => `${folderId.slice(0, 8)}…`;
