import type { Logger } from 'pino';
import { formatAddress, isWildcardHost, type Address } from '../config/address.ts';
import type { ClusterConfig, NodeConfig } from '../config/cluster-config.ts';
import type { ClusterMember, MemberAddresses } from '../raft/driver/payloads.ts';
import type { ReachableNode } from '../transport/pipe/redirect.ts';
import type { ChatLimits } from '../chat/state/records.ts';
import type { NodeId } from '../base/ordered-log.ts';
import type { RaftEvent } from '../raft/driver/node-status.ts';
import { limitsNotTaken } from './settings.ts';
import type { StreamMember } from '../transport/http/stream-message.ts';
import { inWords } from './in-words.ts';

/**
 * Where the others and the clients reach a node, as its cluster's log is to have it. A listener on all interfaces is reached under the host under
 * which the other nodes reach this one; one on any free port has no address yet, so it is empty.
 */
export function memberAddresses({ id, peer, client, http }: NodeConfig): MemberAddresses {
  return {
    id,
    peer: formatAddress(peer),
    client: reached(client, peer.host),
    http: reached(http, peer.host),
  };
}

function reached({ host, port }: Address, ownHost: string): string {
  if (port === 0) return '';
  return formatAddress({ host: isWildcardHost(host) ? ownHost : host, port });
}

/** The same for clients, with the TLS port that the configuration gives each node: the log knows of none. */
export function reachableNodes(
  members: readonly MemberAddresses[],
  configured: readonly NodeConfig[],
): readonly ReachableNode[] {
  return members.map(({ id, client }) => {
    const node = configured.find((candidate) => candidate.id === id);
    return { id, client, clientTls: node?.clientTls ? reached(node.clientTls, node.peer.host) : '' };
  });
}

export interface ClusterLogParts {
  /** The configuration in force, which may change. */
  readonly config: ClusterConfig;
  readonly self: NodeId;
  readonly logger: Logger;
  /** Who belongs to the cluster, by the log; empty while it says nothing. */
  readonly members: () => readonly MemberAddresses[];
  /** As far as this node knows or was told, it is no member any more. */
  readonly isRemoved: () => boolean;
  /** The addresses that the connected nodes give themselves. */
  readonly places: () => readonly MemberAddresses[];
  /** The limits of the chat that are in force. */
  readonly limits: () => ChatLimits;
  /** Whether operators can change most of them: then the file is for new clusters, and says nothing wrong. */
  readonly canLimit?: () => boolean;
  /** Whether the log is known to be up to date: one that is behind names members of long ago. */
  readonly isCurrent: () => boolean;
  /** Tells the clients where the nodes are. */
  readonly tellClients: (members: readonly MemberAddresses[]) => void;
}

/** What the wiring makes of the news from the log: who belongs to the cluster, whether the configuration agrees, and when there was a snapshot. */
export class ClusterLog {
  readonly #parts: ClusterLogParts;
  #disagreement: string | null = null;
  #wasCurrent = false;
  #toldOfLimits: string | null = null;
  #belongs: 'to-it' | 'no-more' = 'to-it';
  #snapshotAt: string | null = null;

  constructor(parts: ClusterLogParts) {
    this.#parts = parts;
  }

  /** What the configuration says otherwise than the log, once that is known to be up to date; else null. */
  get disagreement(): string | null {
    return this.#disagreement;
  }

  /** What the configuration says of limits and the cluster does not take, once the log is known to be up to date; else null. */
  get limitsNotTaken(): string | null {
    const { config, limits, canLimit } = this.#parts;
    return this.#wasCurrent ? limitsNotTaken(config, limits(), canLimit?.() === true) : null;
  }

  /** When this process took or received its newest snapshot, ISO 8601; null if it has not. */
  get snapshotAt(): string | null {
    return this.#snapshotAt;
  }

  tell(event: RaftEvent): void {
    if (event.kind === 'cluster-founded' && event.by === this.#parts.self) this.#adviseAgainstEven();
    if (event.kind === 'snapshot-taken' || event.kind === 'snapshot-installed')
      this.#snapshotAt = new Date().toISOString();
  }

  /** To be called at the start, whenever another membership or configuration is in force or a node was reached, and when the log may have become current. */
  look(): void {
    const { config, self, logger, members, places, isCurrent, tellClients } = this.#parts;
    const now = members();
    const disagreement = isCurrent() ? disagreementWith(config, self, now, places()) : null;
    if (disagreement !== null && disagreement !== this.#disagreement) logger.warn(disagreement);
    this.#disagreement = disagreement;
    this.#wasCurrent ||= isCurrent();
    const { limitsNotTaken: notTaken } = this;
    if (notTaken !== null && notTaken !== this.#toldOfLimits) logger.warn(notTaken);
    this.#toldOfLimits = notTaken;
    this.sayIfRemoved();
    if (now.length > 0) tellClients(now);
  }

  /** Never more than advice: a living cluster comes through an even number whenever it changes. */
  #adviseAgainstEven(): void {
    const { config, logger } = this.#parts;
    const count = config.nodes.length;
    if (count % 2 === 0)
      logger.warn(
        `a cluster of ${count} tolerates no more failures than one of ${count - 1}. Add or remove a node (npx --no conclave members --help)`,
      );
  }

  /** Others may tell it what its own log never will. */
  sayIfRemoved(): void {
    const { self, logger, isRemoved } = this.#parts;
    const before = this.#belongs;
    this.#belongs = isRemoved() ? 'no-more' : 'to-it';
    if (this.#belongs === 'no-more' && before === 'to-it') logger.warn(removalSentence(self));
  }
}

const ENDPOINTS = ['peer', 'client', 'http'] as const;

/**
 * What has to be corrected in a configuration, as a sentence; null if nothing, or while the log names no members. The log says who belongs to the
 * cluster, and each node where it is (`places`): a node that is not connected may be where the file says. A node that does not belong to the cluster has
 * a greater trouble than its file, and what a node kept when it joined is out of date by nature. Pure.
 */
export function disagreementWith(
  config: Pick<ClusterConfig, 'file' | 'nodes' | 'origin'>,
  self: NodeId,
  members: readonly MemberAddresses[],
  places: readonly MemberAddresses[],
): string | null {
  if (config.origin === 'joined' || !members.some(({ id }) => id === self)) return null;
  const configured = config.nodes.map(memberAddresses);
  const corrections = [
    ...members.filter((member) => !isAmong(configured, member)).map(addition),
    ...configured.filter((node) => !isAmong(members, node)).map(({ id }) => `remove ${id}`),
    ...configured.flatMap((node) => moves(node, places)),
  ];
  if (corrections.length === 0) return null;
  const elsewhere = configured.filter((node) => moves(node, places).length > 0).map(({ id }) => id);
  const orMove =
    elsewhere.length === 0
      ? ''
      : ` To move ${inWords(elsewhere)} to the addresses in the file instead, restart ${elsewhere.length === 1 ? 'that node' : 'those nodes'}.`;
  return `${config.file} is out of date: ${corrections.join('; ')}. Not urgent: the node works without this change.${orMove}`;
}

/** What to do with a node that was removed, as a sentence. */
export function removalSentence(node: string): string {
  return `${node} is no longer in the cluster. Stop it, then delete its data folder when you no longer need it`;
}

const isAmong = (nodes: readonly MemberAddresses[], node: MemberAddresses): boolean =>
  nodes.some(({ id }) => id === node.id);

const addition = ({ id, peer }: MemberAddresses): string => `add ${id}${peer === '' ? '' : ` (${peer})`}`;

function moves(node: MemberAddresses, places: readonly MemberAddresses[]): readonly string[] {
  const place = places.find(({ id }) => id === node.id);
  if (place === undefined) return [];
  return ENDPOINTS.filter(
    (endpoint) => node[endpoint] !== '' && place[endpoint] !== '' && node[endpoint] !== place[endpoint],
  ).map((endpoint) => `${node.id}.${endpoint} is ${place[endpoint]}, not ${node[endpoint]}`);
}

/** Who belongs to the cluster, by the log; by the configuration while the log says nothing, and where it knows no address. Pure. */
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

/** Where a member's HTTP is, by the log, or by the configuration if the log has no address. */
export function httpOf(
  id: string,
  members: readonly MemberAddresses[],
  config: ClusterConfig,
): string | null {
  const member = members.find((candidate) => candidate.id === id);
  const configured = config.nodes.find((node) => node.id === id);
  const known = member?.http ?? (configured === undefined ? '' : memberAddresses(configured).http);
  return known === '' ? null : known;
}

/** The configuration's nodes, as long as the log names none. */
export const knownMembers = (
  members: readonly MemberAddresses[],
  { nodes }: ClusterConfig,
): readonly MemberAddresses[] => (members.length > 0 ? members : nodes.map(memberAddresses));
