/*
 * The addresses of the cluster's members, which the Raft log and the configuration file both list. The log is
 * authoritative. `MembershipMonitor` warns if the file disagrees with it, and the functions around it look up
 * addresses, with the file as the fallback. An empty address means unknown.
 */

import type { Logger } from 'pino';
import { formatAddress, isWildcardHost, type Address } from '../config/address.ts';
import type { ClusterConfig, NodeConfig } from '../config/cluster-config.ts';
import { MAX_NODES } from '../config/cluster-size.ts';
import { siteAddress } from '../config/site.ts';
import type { ClusterNode } from '../raft/driver/cluster-node.ts';
import type { ClusterMember, MemberAddresses } from '../raft/driver/members-payload.ts';
import type { ReachableNode } from '../transport/pipe/redirect.ts';
import type { ChatLimits } from '../chat/state/records.ts';
import type { NodeId } from '../base/ordered-log.ts';
import type { RaftEvent } from '../raft/driver/node-status.ts';
import { ignoredLimitsWarning } from './settings/settings.ts';
import type { StreamMember } from '../status/cluster-events.ts';
import { joinWithAnd } from '../base/join-with-and.ts';

/**
 * A node's addresses as the cluster's log records them. A wildcard host is replaced by the host of the peer
 * address. An address with port 0 is not known yet, so it is empty.
 */
export function memberAddresses({ id, peer, client, http }: NodeConfig): MemberAddresses {
  return {
    id,
    peer: formatAddress(peer),
    client: advertised(client, peer.host),
    http: advertised(http, peer.host),
  };
}

function advertised({ host, port }: Address, ownHost: string): string {
  if (port === 0) return '';
  return formatAddress({ host: isWildcardHost(host) ? ownHost : host, port });
}

/**
 * The nodes' addresses for clients. The TLS ports come from the configuration, because the log does not store
 * them.
 */
export function reachableNodes(
  members: readonly MemberAddresses[],
  { nodes, site }: Pick<ClusterConfig, 'nodes' | 'site'>,
): readonly ReachableNode[] {
  const ofSite = site === undefined ? '' : formatAddress(siteAddress(site, 'clientTls'));
  return members.map(({ id, client }) => {
    const node = nodes.find((candidate) => candidate.id === id);
    return { id, client, clientTls: node?.clientTls ? advertised(node.clientTls, node.peer.host) : ofSite };
  });
}

export interface MembershipMonitorParts {
  /** The configuration in force, which may change. */
  readonly config: ClusterConfig;
  readonly self: NodeId;
  readonly logger: Logger;
  /** The members according to the log; empty while it has none. */
  readonly members: () => readonly MemberAddresses[];
  /** Whether this node has been removed, according to its log or its peers. */
  readonly isRemoved: () => boolean;
  /** The addresses that connected peers report for themselves. */
  readonly reportedAddresses: () => readonly MemberAddresses[];
  /** The limits of the chat that are in force. */
  readonly limits: () => ChatLimits;
  /** Whether the log is known to be up to date. A log that is behind may list old members. */
  readonly isCurrent: () => boolean;
  readonly wallTimeMs: () => number;
  /** Sends the nodes' addresses to the clients. */
  readonly notifyClients: (members: readonly MemberAddresses[]) => void;
}

/**
 * Follows the membership in the Raft log, warns if the configuration disagrees with it, and records the time
 * of the last snapshot.
 */
export class MembershipMonitor {
  readonly #parts: MembershipMonitorParts;
  #disagreement: string | null = null;
  /** Whether the log has been up to date at any time since the start. */
  #wasCurrent = false;
  #lastLimitsWarning: string | null = null;
  #isRemoved = false;
  #snapshotAt: string | null = null;

  constructor(parts: MembershipMonitorParts) {
    this.#parts = parts;
  }

  /**
   * How the configuration differs from the log; null if they agree, or the log is not known to be up to date.
   */
  get disagreement(): string | null {
    return this.#disagreement;
  }

  /**
   * Describes configured limits that the cluster ignores; null if there are none, or the log is not known to
   * be up to date.
   */
  get ignoredLimits(): string | null {
    const { config, limits } = this.#parts;
    return this.#wasCurrent ? ignoredLimitsWarning(config, limits()) : null;
  }

  /** When this process took or received its newest snapshot, ISO 8601; null if it has not. */
  get snapshotAt(): string | null {
    return this.#snapshotAt;
  }

  /** Handles an event from the Raft driver. */
  onEvent(event: RaftEvent): void {
    if (event.kind === 'cluster-founded' && event.by === this.#parts.self) this.#warnIfEvenCount();
    if (event.kind === 'snapshot-taken' || event.kind === 'snapshot-installed')
      this.#snapshotAt = new Date(this.#parts.wallTimeMs()).toISOString();
  }

  /**
   * Compares the configuration with the log, warns of new differences, and sends the members' addresses to
   * the clients. Call it at startup, after a membership or configuration change, when a peer connects, and
   * when the log may have caught up.
   */
  check(): void {
    const { config, self, logger, members, reportedAddresses, isCurrent, notifyClients } = this.#parts;
    const currentMembers = members();

    const disagreement = isCurrent()
      ? disagreementWith(config, self, currentMembers, reportedAddresses())
      : null;
    if (disagreement !== null && disagreement !== this.#disagreement) logger.warn(disagreement);
    this.#disagreement = disagreement;

    this.#wasCurrent ||= isCurrent();
    const { ignoredLimits } = this;
    if (ignoredLimits !== null && ignoredLimits !== this.#lastLimitsWarning) logger.warn(ignoredLimits);
    this.#lastLimitsWarning = ignoredLimits;

    this.warnIfRemoved();
    if (currentMembers.length > 0) notifyClients(currentMembers);
  }

  /**
   * Warns a new cluster about an even number of nodes. It is not an error, because every cluster has an even
   * number during membership changes.
   */
  #warnIfEvenCount(): void {
    const { config, logger } = this.#parts;
    const count = config.nodes.length;
    if (count % 2 === 0)
      logger.warn(
        `a cluster of ${count} tolerates no more failures than one of ${count - 1}. Add or remove a node (npx --no conclave members --help)`,
      );
  }

  /** Warns once if this node was removed. Peers may report a removal that never reaches this node's log. */
  warnIfRemoved(): void {
    const { self, logger, isRemoved } = this.#parts;
    const wasRemoved = this.#isRemoved;
    this.#isRemoved = isRemoved();
    if (this.#isRemoved && !wasRemoved) logger.warn(removalSentence(self));
  }
}

const ENDPOINTS = ['peer', 'client', 'http'] as const;

/**
 * Describes the corrections that a configuration file needs; null if there are none. Pure.
 * - The file's list of nodes is compared with `members`, from the log.
 * - The file's addresses are compared with `reportedAddresses`, which the connected nodes report for
 *   themselves. The addresses of disconnected nodes are therefore not checked.
 *
 * Nothing is checked if the log does not list this node, which is a bigger problem. Nothing is checked either
 * if the file is the copy that `--join` has saved (origin `joined`), which is expected to be out of date.
 */
export function disagreementWith(
  config: Pick<ClusterConfig, 'file' | 'nodes' | 'origin'>,
  self: NodeId,
  members: readonly MemberAddresses[],
  reportedAddresses: readonly MemberAddresses[],
): string | null {
  if (config.origin === 'joined' || !members.some(({ id }) => id === self)) return null;
  const configured = config.nodes.map(memberAddresses);

  // A file may list only `MAX_NODES` nodes, but a cluster can have more members, for example during a
  // replacement. So advise adding only as many unlisted members as fit beside the listed ones.
  const unlisted = members.filter((member) => !isAmong(configured, member));
  const freeEntries = Math.max(0, MAX_NODES - (members.length - unlisted.length));
  const nonMembers = configured.filter((node) => !isAmong(members, node)).map(({ id }) => id);
  const corrections = [
    ...unlisted.slice(0, freeEntries).map(additionText),
    ...nonMembers.map((id) => `remove ${id}`),
    ...configured.flatMap((node) => addressMismatches(node, reportedAddresses)),
  ];
  if (corrections.length === 0) return null;

  // A listed node that is not a member may be a new one, rather than a removed one.
  const howToAdd =
    nonMembers.length === 0
      ? ''
      : ` To add ${joinWithAnd(nonMembers)} to the cluster instead, use conclave members add.`;

  // A differing address may also be intended. The node then moves there at its next start.
  const mismatched = configured
    .filter((node) => addressMismatches(node, reportedAddresses).length > 0)
    .map(({ id }) => id);
  const thoseNodes = mismatched.length === 1 ? 'that node' : 'those nodes';
  const howToMove =
    mismatched.length === 0
      ? ''
      : ` To move ${joinWithAnd(mismatched)} to the addresses in the file instead, restart ${thoseNodes}.`;

  const isAloneInFile = configured.length === 1 && unlisted.length > 0;
  const urgency = isAloneInFile
    ? `Correct it now, because ${self} could start a second, empty chat if it loses its disk while the others are down.`
    : 'Not urgent: the node works without this change.';

  return `${config.file} is out of date: ${corrections.join('; ')}. ${urgency}${howToAdd}${howToMove}`;
}

/** The advice for a node that was removed. */
export function removalSentence(node: string): string {
  return `${node} is no longer in the cluster. Stop it, then move its data folder away`;
}

const isAmong = (nodes: readonly MemberAddresses[], node: MemberAddresses): boolean =>
  nodes.some(({ id }) => id === node.id);

const additionText = ({ id, peer }: MemberAddresses): string => `add ${id}${peer === '' ? '' : ` (${peer})`}`;

/** Describes each configured address of a node that differs from the one that the node reports. */
function addressMismatches(
  node: MemberAddresses,
  reportedAddresses: readonly MemberAddresses[],
): readonly string[] {
  const reported = reportedAddresses.find(({ id }) => id === node.id);
  if (reported === undefined) return [];

  return ENDPOINTS.filter(
    (endpoint) => node[endpoint] !== '' && reported[endpoint] !== '' && node[endpoint] !== reported[endpoint],
  ).map((endpoint) => `${node.id}.${endpoint} is ${reported[endpoint]}, not ${node[endpoint]}`);
}

/**
 * Returns the members for the `/events` stream, according to the log. The configuration is the fallback while
 * the log has none, and for missing addresses. Pure.
 */
export function streamMembers(
  members: readonly ClusterMember[],
  config: Pick<ClusterConfig, 'nodes'>,
): readonly StreamMember[] {
  const configured = new Map(config.nodes.map((node) => [node.id, memberAddresses(node).http]));
  if (members.length === 0) return [...configured].map(([id, http]) => ({ id, role: 'voter', http }));

  return members.map(({ id, role, http }) => ({
    id,
    role,
    http: http === '' ? (configured.get(id) ?? '') : http,
  }));
}

/** A member's HTTP address from the log, or from the configuration if the log does not list it. */
export function httpAddressOf(
  id: string,
  members: readonly MemberAddresses[],
  config: ClusterConfig,
): string | null {
  const member = members.find((candidate) => candidate.id === id);
  const configured = config.nodes.find((node) => node.id === id);
  const address = member?.http ?? (configured === undefined ? '' : memberAddresses(configured).http);
  return address === '' ? null : address;
}

/** The IDs of the members in the log, without this node. */
export const otherMembers = (node: Pick<ClusterNode<unknown>, 'status'>, self: NodeId): readonly NodeId[] =>
  node.status().members.flatMap(({ id }) => (id === self ? [] : id));

/** The members in the log, or the configured nodes while the log has none. */
export const knownMembers = (
  members: readonly MemberAddresses[],
  { nodes }: ClusterConfig,
): readonly MemberAddresses[] => (members.length > 0 ? members : nodes.map(memberAddresses));
