import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import proxyAddr from '@fastify/proxy-addr';
import { formatAddress } from '../../config/address.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { publicUrlIn } from '../../config/shared-settings.ts';
import type { MemberStatus } from './node-status.ts';
import { Networks } from '../../config/limits-schema.ts';
import { isLoopback, isThroughProxy } from './admin-guard.ts';

/**
 * Decides which requests from browsers a node accepts. `Host` tells the name under which it was asked: a web page whose name was rebound to this machine
 * sends its own. `Origin` tells which page asks.
 */
export class HttpGate {
  readonly #own: readonly string[];
  readonly #nodes: () => readonly SiteNode[];
  readonly #origins: () => readonly string[];

  /**
   * @param own the host that the node is configured to listen on, if that is one.
   * @param origins further ones of the nodes' own pages.
   */
  constructor(
    own: readonly string[],
    nodes: () => readonly SiteNode[],
    origins: () => readonly string[] = () => [],
  ) {
    this.#own = own;
    this.#nodes = nodes;
    this.#origins = origins;
  }

  /** Whether the request is for a name of this node: loopback's, its configured host, a public one, or the very address that was connected to. */
  isForUs({ headers, socket }: IncomingMessage): boolean {
    const { localAddress } = socket;
    const known = localAddress === undefined ? this.#own : [...this.#own, localAddress];
    return isAllowedHost(headers.host, known) || isAllowedHost(headers.host, this.#publicHosts());
  }

  /** Whether the request comes from no web page, or from one that a node of this cluster served. */
  isFromUs({ headers }: IncomingMessage): boolean {
    const { origin, host } = headers;
    if (origin === undefined) return true;
    if (host !== undefined && /^https?:\/\/(.*)$/.exec(origin)?.[1] === host.toLowerCase()) return true;
    return isOriginOf([...this.#nodes(), ...this.#origins().map((url) => ({ id: '', url }))], origin);
  }

  /** The status and the reason with which a WebSocket is refused; null: it is accepted. */
  whyNoSocket(request: IncomingMessage): readonly [number, string] | null {
    if (!this.isForUs(request)) return [421, 'This server does not answer under that host name.'];
    return this.isFromUs(request) ? null : [403, 'Only pages of the nodes of this cluster may connect.'];
  }

  #publicHosts(): readonly string[] {
    const sites = this.#nodes().flatMap(({ url, isPublic }) => (isPublic === true ? [url] : []));
    // The nodes' own HTTPS names count next to a publicUrl, too.
    const secure = this.#origins().filter((url) => url.startsWith('https:') && URL.canParse(url));
    return [...sites, ...secure].map((url) => new URL(url).hostname);
  }
}

/**
 * Whether a request with this Host header may be answered. A web page whose name was rebound to this machine's address sends its own name. Only the names of
 * loopback, the configured host, and the address that was connected to are allowed. The port does not matter.
 */
export function isAllowedHost(header: string | undefined, own: readonly string[]): boolean {
  if (header === undefined) return false;
  const host = hostOf(header);
  return host !== undefined && [...LOOPBACK, ...own].some((allowed) => plain(allowed) === host);
}

const LOOPBACK = ['localhost', '127.0.0.1', '::1'];

/** The host of `host`, `host:port`, `[v6]` or `[v6]:port`. */
function hostOf(header: string): string | undefined {
  const match = /^(\[[0-9A-Fa-f:.]+\]|[^:[\]]+)(:[0-9]{1,5})?$/.exec(header);
  return match?.[1] === undefined ? undefined : plain(match[1]);
}

function plain(host: string): string {
  return host
    .toLowerCase()
    .replace(/^\[|\]$/g, '')
    .replace(/^::ffff:(?=\d+\.)/, '');
}

/** Where a browser reaches a node. */
export interface SiteNode {
  readonly id: string;
  /** `http://127.0.0.1:8001` or `https://chat.example.com`, without a path. */
  readonly url: string;
  /** It is the node's `publicUrl`. */
  readonly isPublic?: true;
}

/** The members that a browser can reach. @param publicUrls by the names of the nodes that have one. */
export const siteNodes = (
  members: readonly Pick<MemberStatus, 'id' | 'http'>[],
  publicUrls: ReadonlyMap<string, string>,
): readonly SiteNode[] =>
  members.flatMap(({ id, http }): SiteNode[] => {
    const url = publicUrls.get(id);
    if (url !== undefined) return [{ id, url, isPublic: true }];
    return http === '' ? [] : [{ id, url: `http://${http}` }];
  });

/** The configured public addresses of nodes, by the nodes' names. Shared settings also cover `members` that the file lacks. */
export const publicUrls = (
  { nodes, shared = {} }: Pick<ClusterConfig, 'nodes' | 'shared'>,
  members: readonly { readonly id: string }[] = [],
): ReadonlyMap<string, string> =>
  new Map(
    [...members, ...nodes].flatMap(({ id }) => {
      const { publicUrl = publicUrlIn(shared, id), https } = nodes.find((it) => it.id === id) ?? {};
      const url = publicUrl ?? (https && `https://${formatAddress(https)}`);
      return url === undefined ? [] : [[id, url]];
    }),
  );

/** Whether a web page of this origin is one that a node serves. `localhost` and `127.0.0.1` are the same place under two names. */
export function isOriginOf(nodes: readonly SiteNode[], origin: string): boolean {
  const wanted = plainOrigin(origin);
  return wanted !== null && nodes.some(({ url }) => plainOrigin(url) === wanted);
}

function plainOrigin(url: string): string | null {
  if (!URL.canParse(url)) return null;
  const { protocol, hostname, port } = new URL(url);
  const host = /^(localhost|127\.0\.0\.1|\[::1\])$/.test(hostname) ? 'loopback' : hostname;
  return `${protocol}//${host}:${port}`;
}

/** They may change at any time. */
export interface ProxyRules {
  /** Addresses and networks of the operator's own HTTP proxies. One on the node's own machine needs no mention. */
  readonly httpProxies?: readonly string[] | undefined;
  /** Where browsers reach nodes through a proxy, such as `https://chat.example.com`. */
  readonly publicUrls?: readonly string[] | undefined;
  /** Whether the log has these settings, and not the file. */
  readonly isShared?: () => boolean;
  /** All clients of this proxy count as one address. `why`: the end of a sentence that begins with the proxy. */
  readonly onTrouble?: (proxy: string, why: string) => void;
}

type Asking = Pick<IncomingMessage, 'headers' | 'httpVersion'> & {
  readonly socket: {
    readonly remoteAddress?: string | undefined;
    readonly localAddress?: string | undefined;
  };
};

const NONE: readonly string[] = [];

/** What a request tells of whom it comes from. */
export interface Sender {
  /** The other end of the connection, which may be a proxy. */
  readonly direct: string;
  readonly isOwnMachine: boolean;
  readonly isThroughProxy: boolean;
  readonly forwarded: string;
  /** The names under which the node was asked. */
  readonly names: readonly string[];
}

/** As long as a WebSocket is open, what its request said of proxies is kept: the last ones are those that may be trusted. */
const MAX_FORWARDED = 1_000;
/** A copy, because a slice of the text would keep all of it in memory. */
const lastOf = (text: string): string =>
  text.length <= MAX_FORWARDED ? text : Buffer.from(text.slice(-MAX_FORWARDED)).toString();

export function senderOf(request: Asking): Sender {
  const { remoteAddress = UNKNOWN, localAddress } = request.socket;
  const { host = '', origin = '' } = request.headers;
  const direct = plainAddress(remoteAddress);
  return {
    direct,
    isOwnMachine: isLoopback(direct) || direct === plainAddress(localAddress ?? ''),
    isThroughProxy: isThroughProxy(request),
    forwarded: lastOf(String(request.headers['x-forwarded-for'] ?? '')),
    names: [`http://${host}`, origin].map(nameInUrl),
  };
}

/** The address of clients behind a proxy on this machine that does not name them. They get the limits of strangers. */
const UNKNOWN = 'unknown';

/** Finds the client's address, for limits. Only the operator's own proxies are trusted to name it in `X-Forwarded-For`. */
export class ClientAddresses {
  readonly #rules: ProxyRules;
  readonly #named: Networks;

  constructor(rules: ProxyRules = {}) {
    this.#rules = rules;
    this.#named = new Networks(() => rules.httpProxies ?? NONE);
  }

  of(request: Asking): string {
    return this.find(senderOf(request));
  }

  find(sender: Sender): string {
    const { direct, isOwnMachine, forwarded } = sender;
    if (!isOwnMachine && !this.#named.has(direct)) {
      if (forwarded !== '' && (this.#rules.publicUrls ?? NONE).length > 0)
        this.#rules.onTrouble?.(
          direct,
          this.#rules.isShared?.() === true
            ? `is not named in strangers.httpProxies. If it is yours, run npx --no conclave settings strangers.httpProxies=${[...(this.#rules.httpProxies ?? NONE), direct].join(',')}`
            : 'is not named in strangers.httpProxies of the configuration. If it is yours, add it there',
        );
      return direct;
    }
    const headers = { 'x-forwarded-for': forwarded.split(',').map(plainAddress).join(', ') };
    const trusts = (address: string, place: number): boolean =>
      place === 0 || isLoopback(address) || this.#named.has(address);
    const told = proxyAddr({ headers, socket: { remoteAddress: direct } } as never, trusts);
    if (isIP(told) !== 0 && !(forwarded === '' && isOwnMachine && this.#isProxied(sender))) return told;
    this.#rules.onTrouble?.(
      direct,
      forwarded === ''
        ? 'does not name its clients. Have it send X-Forwarded-For'
        : `sends an X-Forwarded-For in which no address can be read: ${JSON.stringify(forwarded.slice(0, 60))}. Have it send the address of its client`,
    );
    return isOwnMachine ? UNKNOWN : direct;
  }

  /** Whether a client that seems to be on this machine really comes from outside. */
  #isProxied(sender: Sender): boolean {
    const publicNames = (this.#rules.publicUrls ?? NONE).map(nameInUrl);
    return sender.isThroughProxy || sender.names.some((name) => publicNames.includes(name));
  }
}

const nameInUrl = (url: string): string => (URL.canParse(url) ? new URL(url).hostname : '');

/** An address as proxies write it, some with a port, in brackets or in quotes; any other text unchanged. */
function plainAddress(text: string): string {
  const bare = text.trim().replace(/^"(.*)"$/, '$1');
  const [, inBrackets = '', withPort = ''] = /^(?:\[([^\]]+)\](?::\d+)?|([\d.]+):\d+)$/.exec(bare) ?? [];
  const address = (inBrackets || withPort || bare).replace(/^::ffff:(?=\d+\.)/i, '');
  return isIP(address) === 0 ? bare : address;
}
