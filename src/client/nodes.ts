import { addressRule, formatAddress } from '../config/address.ts';
import type { ClientNode } from './client-types.ts';

/*
 * The client's list of nodes: parsing their addresses, choosing the next one after a failure (`NodeRotation`,
 * with backoff), and explaining why none is available (`FailedNodes`).
 */

/** Matches `[IPv6]:port` or `host:port`. */
const ADDRESS = /^(?:\[([0-9A-Fa-f:.]+)\]|([^\s:[\]]+)):(\d{1,5})$/;

const TLS = 'tls://';

/**
 * Reads `host:port` or `tls://host:port` addresses, as they are typed on a command line. The nodes are named
 * by their addresses.
 * @throws {RangeError} for an invalid address, for an empty list, or if only some addresses use TLS.
 */
export function parseNodeList(addresses: readonly string[]): readonly ClientNode[] {
  const nodes = addresses
    .flatMap((text) => text.split(','))
    .map((text) => text.trim())
    .filter((text) => text !== '')
    .map(parseNode);
  if (nodes.length === 0) throw new RangeError('Name at least one node, as in 127.0.0.1:6666.');
  assertUniformTls(nodes);
  return nodes;
}

/** Throws if only some nodes use TLS, because an attacker could force the client onto a plain address. */
export function assertUniformTls(nodes: readonly ClientNode[]): void {
  const plain = nodes.find(({ secure }) => secure === undefined);
  const secure = nodes.find((node) => node.secure === 'tls');
  if (plain !== undefined && secure !== undefined)
    throw new RangeError(
      `${secure.id} uses TLS, but ${plain.id} does not. Use tls:// and the TLS port for all nodes, or for none.`,
    );
}

/** More nodes than any cluster has. Further ones are ignored. */
const MAX_ANNOUNCED_NODES = 32;

/**
 * Parses the text of the notice in which a node announces the cluster's nodes, such as
 * `n1 127.0.0.1:6666,n4 [::1]:6671`. Skips invalid entries.
 */
export function parseNodesNotice(text: string): readonly ClientNode[] {
  return text.split(',', MAX_ANNOUNCED_NODES).flatMap((item) => {
    const [id, address, ...extraFields] = item.trim().split(' ');
    if (id === undefined || id === '' || address === undefined || extraFields.length > 0) return [];
    const hostAndPort = parseHostAndPort(address);
    return hostAndPort === null ? [] : [{ id, ...hostAndPort }];
  });
}

function parseNode(text: string): ClientNode {
  const isSecure = text.startsWith(TLS);
  const address = isSecure ? text.slice(TLS.length) : text;
  const hostAndPort = parseHostAndPort(address);
  if (hostAndPort === null) {
    const rule = addressRule(address, 'as in 127.0.0.1:6666');
    throw new RangeError(`Invalid node address ${text}: it ${rule}.`);
  }
  return { id: text, ...hostAndPort, ...(isSecure ? { secure: 'tls' } : {}) };
}

function parseHostAndPort(address: string): Pick<ClientNode, 'host' | 'port'> | null {
  const [, bracketed, plain, digits = ''] = ADDRESS.exec(address) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  if (host === undefined || port < 1 || port > 65_535) return null;
  return { host, port };
}

/**
 * Waiting times that double from `minMs` to `maxMs`, with jitter, so that many clients do not reconnect at
 * once.
 */
interface Backoff {
  readonly minMs: number;
  readonly maxMs: number;
  /** At least 0 and below 1. */
  readonly random: () => number;
}

/** The delay before retry number `tries`, counted from 1. It is 50 to 100% of the doubled delay. */
export function backoffMs(backoff: Backoff, tries: number): number {
  const doubled = Math.min(backoff.maxMs, backoff.minMs * 2 ** Math.min(tries - 1, 30));
  return Math.ceil(doubled * (0.5 + backoff.random() / 2));
}

/**
 * Chooses the node to connect to. It starts with the first node, or with a random one to spread the clients.
 * After a failure, it tries the next at once. When all have failed in a row, it backs off, to avoid a tight
 * loop.
 */
export class NodeRotation {
  /**
   * The configured nodes. They are tried even when the cluster announces others, because they may be the only
   * ones left.
   */
  readonly #configured: readonly ClientNode[];
  #nodes: readonly ClientNode[];
  readonly #backoff: Backoff;
  #index: number;
  /** Failed connections in a row, across all nodes. */
  #failures = 0;
  /** The ID of the node to try after the next failure; see `prefer`. */
  #preferred: string | null = null;

  constructor(
    nodes: readonly ClientNode[],
    backoff: Backoff,
    begin: 'anywhere' | 'with-the-first' = 'anywhere',
  ) {
    if (nodes.length === 0) throw new RangeError('A client needs at least one node to connect to.');
    this.#configured = nodes;
    this.#nodes = nodes;
    this.#backoff = backoff;
    this.#index = begin === 'anywhere' ? Math.floor(backoff.random() * nodes.length) % nodes.length : 0;
  }

  get size(): number {
    return this.#nodes.length;
  }

  get current(): ClientNode {
    const node = this.#nodes[this.#index];
    if (node === undefined) throw new RangeError(`There is no node at place ${this.#index}.`);
    return node;
  }

  /** All nodes, beginning with the next and ending with the current one. */
  get inTurn(): readonly ClientNode[] {
    return [...this.#nodes.slice(this.#index + 1), ...this.#nodes.slice(0, this.#index + 1)];
  }

  /**
   * Adopts the nodes that the cluster announces, and keeps the current node. A configured node with an
   * announced address is not added twice. New nodes inherit the current node's TLS setting, so TLS never
   * falls back to plain TCP.
   */
  learn(nodes: readonly ClientNode[]): void {
    if (nodes.length === 0) return;
    const { current } = this;
    const { secure } = current;
    const known = nodes.map((node): ClientNode => (secure === undefined ? node : { ...node, secure }));
    for (const node of [...this.#configured, current])
      if (!known.some((other) => hasSameAddress(other, node))) known.push(node);
    this.#nodes = known;
    this.#index = known.findIndex((node) => hasSameAddress(node, current));
  }

  /** Tries this node next, once, because it is the leader or has just replied. Unknown names are ignored. */
  prefer(id: string): void {
    this.#preferred = id;
  }

  /**
   * Moves to the next node after a connection failed or ended. Returns the milliseconds to wait before
   * connecting, at most `limitMs`.
   */
  advanceAfterFailure(limitMs: number = Infinity): number {
    this.#failures += 1;
    const preferred = this.#nodes.findIndex((node) => node.id === this.#preferred);
    const next = (this.#index + 1) % this.#nodes.length;
    this.#index = preferred === -1 || preferred === this.#index ? next : preferred;
    this.#preferred = null;
    // A round has one failure for each node. With three nodes, the third failure brings the first wait.
    const failedRounds = Math.floor(this.#failures / this.#nodes.length);
    const maxMs = Math.min(this.#backoff.maxMs, limitMs);
    return failedRounds === 0 ? 0 : backoffMs({ ...this.#backoff, maxMs }, failedRounds);
  }

  /** Whether another node is left that has not failed since the last stable connection. */
  get hasUntried(): boolean {
    return this.#failures < this.#nodes.length - 1;
  }

  /** Resets the failure count after a stable connection. */
  resetFailures(): void {
    this.#failures = 0;
  }
}

function hasSameAddress(one: ClientNode, other: ClientNode): boolean {
  return one.host === other.host && one.port === other.port;
}

/** `refused`: the node replied that it cannot serve. `reached`: a connection opened, but gave no reply. */
export type Failure = 'refused' | 'reached' | 'not-reached';

/**
 * Records each node's latest failure since the last successful connection, to explain why no node is
 * available.
 */
export class FailedNodes {
  readonly #failures = new Map<string, { readonly failure: Failure; readonly why: string }>();

  record(node: ClientNode, failure: Failure, why: string): void {
    this.#failures.set(formatAddress(node), { failure, why });
  }

  /** Called after a successful connection. */
  clear(): void {
    this.#failures.clear();
  }

  /** The reply of a node whose latest failure was a refusal; undefined if there is none. */
  get refusal(): string | undefined {
    return [...this.#failures.values()].find(({ failure }) => failure === 'refused')?.why;
  }

  /** A readable summary with addresses. It lists the nodes that were reached, or all if none was. */
  get why(): string {
    const all = [...this.#failures];
    const reached = all.filter(([, { failure }]) => failure !== 'not-reached');
    const addressesByReason = new Map<string, string[]>();
    for (const [address, { why }] of reached.length > 0 ? reached : all)
      addressesByReason.set(why, [...(addressesByReason.get(why) ?? []), address]);
    return [...addressesByReason].map(([why, addresses]) => `${addresses.join(', ')}: ${why}`).join('; ');
  }
}
