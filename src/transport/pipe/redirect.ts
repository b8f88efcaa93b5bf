/* Directs clients to other nodes: when they should leave this one, and which addresses they can use. */

import { nodesNotice } from '../../chat/protocol/replies.ts';
import type { NodeId, OrderedLog } from '../../base/ordered-log.ts';
import type { PipeClock, PipeListener } from './pipe-context.ts';
import { CATCHING_UP, NOT_A_MEMBER } from './failure-reasons.ts';
import type { LeaderContact } from './leader-contact.ts';

/**
 * How long a node may lag behind the leader before it redirects clients. A starting node usually catches up
 * sooner.
 */
const MAX_LAG_MS = 300;

/**
 * Decides whether clients should go to another node, because this one has just started and must catch up, is
 * cut off, or is no member of the cluster. During an election no node can serve, so clients wait here.
 */
export class Redirect {
  readonly #self: NodeId;
  readonly #log: OrderedLog;
  readonly #clock: PipeClock;
  readonly #contact: LeaderContact;
  #isCaughtUp = false;
  #isMember = true;
  /** Since when this node has been catching up while another node leads; null if it is not. */
  #behindSinceMs: number | null = null;

  constructor(self: NodeId, log: OrderedLog, clock: PipeClock, contact: LeaderContact) {
    this.#self = self;
    this.#log = log;
    this.#clock = clock;
    this.#contact = contact;
  }

  /**
   * Records that this node's incarnation (its run, as the log records it) has begun or ended. It begins once
   * the node has caught up.
   */
  incarnation(change: 'began' | 'ended'): void {
    this.#isCaughtUp = change === 'began';
  }

  /** Sets the cluster's current members. Returns `left` if this node was just removed. */
  setMembers(ids: readonly string[]): 'left' | 'as-before' {
    const wasMember = this.#isMember;
    this.#isMember = ids.includes(this.#self);
    return wasMember && !this.#isMember ? 'left' : 'as-before';
  }

  /** Why a client should go to another node; null if it may stay. */
  get reason(): string | null {
    if (!this.#isMember) return NOT_A_MEMBER;

    const leader = this.#log.leader();
    if (this.#isCaughtUp || leader === null || leader === this.#self) {
      this.#behindSinceMs = null;
      return this.#contact.isLost ? this.#contact.refusal : null;
    }

    const nowMs = this.#clock.nowMs();
    this.#behindSinceMs ??= nowMs;
    return nowMs - this.#behindSinceMs < MAX_LAG_MS ? null : CATCHING_UP;
  }
}

/** A node that people and programs may connect to. */
export interface ReachableNode {
  readonly id: string;
  /** `host:port` of its pipe service. */
  readonly client: string;
  /** The address for clients that use TLS; empty if the node has none. */
  readonly clientTls?: string;
}

/**
 * Builds the notices that give clients the addresses of the nodes. None is needed while the cluster consists
 * of the nodes in the configuration, because clients have the same list. Once it differs, the addresses are
 * sent after each `hello` (a client's handshake), and whenever they change.
 */
export class KnownNodes {
  /** The notice for the nodes in the configuration. */
  readonly #configuredNotice: string;
  /** The notice for the current nodes; null until they differ from the configured ones. */
  #notice: string | null = null;
  #tlsNotice: string;
  /** The notice for remote clients without TLS. Undefined if no node would refuse them. */
  #remoteNotice: string | undefined;

  constructor(configured: readonly ReachableNode[]) {
    this.#configuredNotice = nodesNotice(configured);
    this.#tlsNotice = tlsNotice(configured);
    this.#remoteNotice = remoteNotice(configured);
  }

  /**
   * Returns the notice of node addresses for a client of this listener, or null if none is needed.
   * `helloCode` is the reply code of its `hello`. A client may know only one address, so it always gets the
   * list if it uses TLS, or if this node cannot serve it.
   */
  noticeFor({ by, isRemote }: PipeListener, helloCode = 'ok'): string | null {
    if (by === 'tls') return this.#tlsNotice;
    const isTurnedAway = helloCode === 'unavailable';
    if (this.#notice === null && !isTurnedAway) return null;

    const notice =
      (isRemote === true ? this.#remoteNotice : undefined) ?? this.#notice ?? this.#configuredNotice;
    return notice === EMPTY_NOTICE ? null : notice;
  }

  /** Sets the current nodes. Returns whether clients must be notified. */
  change(nodes: readonly ReachableNode[]): 'news' | 'nothing-new' {
    this.#tlsNotice = tlsNotice(nodes);
    this.#remoteNotice = remoteNotice(nodes);
    const notice = nodesNotice(nodes.filter(({ client }) => client !== ''));
    const previousNotice = this.#notice ?? this.#configuredNotice;
    if (notice === previousNotice) return 'nothing-new';
    this.#notice = notice;
    return 'news';
  }
}

const EMPTY_NOTICE = nodesNotice([]);

/** A node with TLS refuses remote clients on its plain port, so they must not be sent there. */
function remoteNotice(nodes: readonly ReachableNode[]): string | undefined {
  const withoutTls = nodes.filter(({ clientTls = '' }) => clientTls === '');
  return withoutTls.length === nodes.length
    ? undefined
    : nodesNotice(withoutTls.filter(({ client }) => client !== ''));
}

/** Nodes that share an address are listed once, under its host name, because any of them may answer there. */
function tlsNotice(nodes: readonly ReachableNode[]): string {
  const idByAddress = new Map<string, string>();
  for (const { id, clientTls = '' } of nodes)
    idByAddress.set(clientTls, idByAddress.has(clientTls) ? clientTls.replace(/:\d+$/, '') : id);
  idByAddress.delete('');

  return nodesNotice([...idByAddress].map(([client, id]) => ({ id, client })));
}
