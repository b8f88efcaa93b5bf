import { addressRule, formatAddress } from '../config/address.ts';
import type { ClientLimits, ClientNode } from './client-types.ts';
import type { LineDecoder } from './server-line.ts';

const ADDRESS = /^(?:\[([0-9A-Fa-f:.]+)\]|([^\s:[\]]+)):(\d{1,5})$/;

const TLS = 'tls://';

/**
 * Reads `host:port` or `tls://host:port` addresses, as they are typed on a command line. The nodes are named by their addresses.
 * @throws {RangeError} for an invalid address, for an empty list, or if only some addresses use TLS.
 */
export function parseNodeList(addresses: readonly string[]): readonly ClientNode[] {
  const nodes = addresses
    .flatMap((text) => text.split(','))
    .map((text) => text.trim())
    .filter((text) => text !== '')
    .map(parseNode);
  if (nodes.length === 0) throw new RangeError('Name at least one node, as in 127.0.0.1:6666.');
  refuseMixture(nodes);
  return nodes;
}

/** If one address worked without TLS, an attacker could force the client to use it. */
export function refuseMixture(nodes: readonly ClientNode[]): void {
  const plain = nodes.find(({ secure }) => secure === undefined);
  const secure = nodes.find((node) => node.secure === 'tls');
  if (plain !== undefined && secure !== undefined)
    throw new RangeError(
      `${secure.id} uses TLS, but ${plain.id} does not. Use tls:// and the TLS port for all nodes, or for none.`,
    );
}

/** More nodes than any cluster has. Further ones are ignored. */
const MAX_LEARNED = 32;

/** Reads the text of a `!nodes|` notice, `n1 127.0.0.1:6666,n4 [::1]:6671`. Skips invalid and unreachable addresses. */
export function parseNodesNotice(text: string): readonly ClientNode[] {
  return text.split(',', MAX_LEARNED).flatMap((item) => {
    const [id, address, ...more] = item.trim().split(' ');
    if (id === undefined || id === '' || address === undefined || more.length > 0) return [];
    const [, bracketed, plain, digits = ''] = ADDRESS.exec(address) ?? [];
    const host = bracketed ?? plain;
    const port = Number(digits);
    return host === undefined || port < 1 || port > 65_535 ? [] : [{ id, host, port }];
  });
}

function parseNode(text: string): ClientNode {
  const isSecure = text.startsWith(TLS);
  const [, bracketed, plain, digits = ''] = ADDRESS.exec(isSecure ? text.slice(TLS.length) : text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  if (host === undefined || port < 1 || port > 65_535) {
    const rule = addressRule(isSecure ? text.slice(TLS.length) : text, 'as in 127.0.0.1:6666');
    throw new RangeError(`Invalid node address ${text}: it ${rule}.`);
  }
  return { id: text, host, port, ...(isSecure ? { secure: 'tls' } : {}) };
}

/** Waiting times that double from `minMs` to `maxMs`, with jitter, so that many clients do not reconnect at once. */
interface Backoff {
  readonly minMs: number;
  readonly maxMs: number;
  /** At least 0 and below 1. */
  readonly random: () => number;
}

/** The waiting time before the `tries`-th further try, from 1: between half of the doubled time and all of it. */
export function backoffMs(backoff: Backoff, tries: number): number {
  const doubled = Math.min(backoff.maxMs, backoff.minMs * 2 ** Math.min(tries - 1, 30));
  return Math.ceil(doubled * (0.5 + backoff.random() / 2));
}

/**
 * Decides which node to connect to. Begins with a random one, so that clients spread, or with the first one. After a failure the next one is tried at once;
 * when all have failed in a row, after a growing waiting time: there is no tight loop when all are down.
 */
export class NodeRotation {
  /** Those that the client was given: tried even when the cluster names others, as they may be the only ones left. */
  readonly #given: readonly ClientNode[];
  #nodes: readonly ClientNode[];
  readonly #backoff: Backoff;
  #at: number;
  #failures = 0;
  #preferred: string | null = null;

  constructor(
    nodes: readonly ClientNode[],
    backoff: Backoff,
    begin: 'anywhere' | 'with-the-first' = 'anywhere',
  ) {
    if (nodes.length === 0) throw new RangeError('A client needs at least one node to connect to.');
    this.#given = nodes;
    this.#nodes = nodes;
    this.#backoff = backoff;
    this.#at = begin === 'anywhere' ? Math.floor(backoff.random() * nodes.length) % nodes.length : 0;
  }

  get current(): ClientNode {
    const node = this.#nodes[this.#at];
    if (node === undefined) throw new RangeError(`There is no node at place ${this.#at}.`);
    return node;
  }

  /**
   * The cluster says where its nodes are. The current one stays the current one; each is tried once, under whatever name. They are reached like the current
   * one, so TLS never falls back to plain TCP.
   */
  learn(nodes: readonly ClientNode[]): void {
    if (nodes.length === 0) return;
    const { current } = this;
    const { secure } = current;
    const known = nodes.map((node): ClientNode => (secure === undefined ? node : { ...node, secure }));
    for (const node of [...this.#given, current])
      if (!known.some((other) => isSame(other, node))) known.push(node);
    this.#nodes = known;
    this.#at = known.findIndex((node) => isSame(node, current));
  }

  /** A node said that this one leads: it is the next to be tried, once. Unknown names are ignored. */
  prefer(id: string): void {
    this.#preferred = id;
  }

  /** The connection to the current node failed or ended. Moves on to the next, to be tried after the returned milliseconds. */
  failed(): number {
    this.#failures += 1;
    const preferred = this.#nodes.findIndex((node) => node.id === this.#preferred);
    const next = (this.#at + 1) % this.#nodes.length;
    this.#at = preferred === -1 || preferred === this.#at ? next : preferred;
    this.#preferred = null;
    const rounds = Math.floor(this.#failures / this.#nodes.length);
    return rounds === 0 ? 0 : backoffMs(this.#backoff, rounds);
  }

  /** Whether a node is left that has not failed since the last good connection. */
  get hasUntried(): boolean {
    return this.#failures < this.#nodes.length - 1;
  }

  /** The connection has held for a while: the next failure is the first one. */
  succeeded(): void {
    this.#failures = 0;
  }
}

function isSame(one: ClientNode, other: ClientNode): boolean {
  return one.host === other.host && one.port === other.port;
}

/** `refused`: the node was reached, and refused, with or without a reason. */
export type Failure = 'refused' | 'not-reached';

/** Why no node serves: the latest failure of each since one last did. */
export class FailedNodes {
  readonly #failures = new Map<string, { readonly failure: Failure; readonly why: string }>();

  note(node: ClientNode, failure: Failure, why: string): void {
    this.#failures.set(formatAddress(node), { failure, why });
  }

  /** A node serves. */
  clear(): void {
    this.#failures.clear();
  }

  /** In words for people, with the addresses: what those say that were reached; if none was, what became of all. */
  get why(): string {
    const all = [...this.#failures];
    const refused = all.filter(([, { failure }]) => failure === 'refused');
    const nodesOf = new Map<string, string[]>();
    for (const [address, { why }] of refused.length > 0 ? refused : all)
      nodesOf.set(why, [...(nodesOf.get(why) ?? []), address]);
    return [...nodesOf].map(([why, addresses]) => `${addresses.join(', ')}: ${why}`).join('; ');
  }
}

/** The client's connection. At most one; `attempt` tells it from earlier ones. Times on the clock of `handle`. */
export type Link =
  /** Not started, or after `bye`: connects when there is something to send. */
  | { readonly kind: 'resting' }
  | { readonly kind: 'waiting'; readonly untilMs: number }
  | {
      readonly kind: 'connecting';
      readonly attempt: number;
      readonly node: ClientNode;
      readonly untilMs: number;
    }
  | GreetingLink
  | ReadyLink
  | { readonly kind: 'stopped' };

/** Connected; hello was said and not answered yet. */
export interface GreetingLink {
  readonly kind: 'greeting';
  readonly attempt: number;
  readonly node: ClientNode;
  readonly splitter: LineDecoder;
  readonly untilMs: number;
}

/** Hello was answered: commands flow. Changed in place. */
export interface ReadyLink {
  readonly kind: 'ready';
  readonly attempt: number;
  readonly node: ClientNode;
  readonly splitter: LineDecoder;
  readonly sinceMs: number;
  helloPending: 'yes' | 'no';
  /** When the node last sent anything. */
  heardAtMs: number;
  /** When it last answered, or was first owed an answer after that: its silence is counted from here. */
  answeredAtMs: number;
}

/** The attempt of the connection that there is, or that is being made; null without one. */
export function attemptOf(link: Link): number | null {
  return link.kind === 'connecting' || link.kind === 'greeting' || link.kind === 'ready'
    ? link.attempt
    : null;
}

/** The next time at which the link needs attention; Infinity if none. `owed`: what the node owes the client. */
export function dueAtMs(
  link: Link,
  owed: 'an answer' | 'nothing',
  { silenceMs, pingMs }: Pick<ClientLimits, 'silenceMs' | 'pingMs'>,
): number {
  switch (link.kind) {
    case 'waiting':
    case 'connecting':
    case 'greeting':
      return link.untilMs;
    case 'ready':
      return owed === 'an answer' ? link.answeredAtMs + silenceMs : link.heardAtMs + pingMs;
    case 'resting':
    case 'stopped':
      return Infinity;
    default:
      return link satisfies never;
  }
}
