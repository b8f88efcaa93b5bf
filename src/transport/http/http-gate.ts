/*
 * Determines where an HTTP request comes from. The first half (`HttpGate`) decides which `Host` and `Origin`
 * headers a node accepts. The second half (`ClientAddresses`) finds the IP address of a client, which may be
 * behind a proxy.
 */

import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import proxyAddr from '@fastify/proxy-addr';
import { UNLISTED_PROXY } from '../../base/released-phrases.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { httpsUrlOf } from '../../config/address.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { isLoopback, unmapIPv4 } from '../../config/ip-address.ts';
import { publicUrlIn } from '../../config/shared-settings.ts';
import { siteAddress } from '../../config/site.ts';
import type { MemberStatus } from '../../status/node-status.ts';
import { Networks } from '../../config/limits-schema.ts';
import { isThroughProxy } from './admin/admin-guard.ts';

/**
 * Decides which browser requests a node accepts. It checks `Host` against DNS rebinding, and `Origin` against
 * pages of other sites.
 */
export class HttpGate {
  readonly #ownHosts: readonly string[];
  readonly #nodes: () => readonly SiteNode[];
  readonly #origins: () => readonly string[];

  /**
   * @param ownHosts the host that the node is configured to listen on, unless it is a wildcard.
   * @param origins additional origins of the nodes' own pages.
   */
  constructor(
    ownHosts: readonly string[],
    nodes: () => readonly SiteNode[],
    origins: () => readonly string[] = () => [],
  ) {
    this.#ownHosts = ownHosts;
    this.#nodes = nodes;
    this.#origins = origins;
  }

  /**
   * Whether `Host` names this node: a loopback name, its configured host, a public name, or the socket's
   * local address.
   */
  hasAllowedHost({ headers, socket }: IncomingMessage): boolean {
    const { localAddress } = socket;
    const known = localAddress === undefined ? this.#ownHosts : [...this.#ownHosts, localAddress];
    return isAllowedHost(headers.host, known) || isAllowedHost(headers.host, this.#publicHosts());
  }

  /**
   * Whether the request comes from a page that a node of this cluster served, or not from a web page at all.
   */
  hasAllowedOrigin({ headers }: IncomingMessage): boolean {
    const { origin, host } = headers;
    if (origin === undefined) return true;

    // The page came from this very server.
    if (host !== undefined && /^https?:\/\/(.*)$/.exec(origin)?.[1] === host.toLowerCase()) return true;

    return isOriginOf([...this.#nodes(), ...this.#origins().map((url) => ({ id: '', url }))], origin);
  }

  /** Returns the status and message for refusing a WebSocket; null if it is accepted. */
  webSocketRefusal(request: IncomingMessage): readonly [number, string] | null {
    if (!this.hasAllowedHost(request)) return [421, 'This server does not answer under that host name.'];
    if (!this.hasAllowedOrigin(request)) return [403, 'Only pages of the nodes of this cluster may connect.'];
    return null;
  }

  /** The host names in the nodes' public URLs, and in their other HTTPS origins. */
  #publicHosts(): readonly string[] {
    const sites = this.#nodes().flatMap(({ url, isPublic }) => (isPublic === true ? [url] : []));
    // The nodes' own HTTPS names stay valid when a publicUrl is set.
    const secure = this.#origins().filter((url) => url.startsWith('https:') && URL.canParse(url));
    return [...sites, ...secure].map((url) => new URL(url).hostname);
  }
}

/**
 * Whether the Host header is a loopback name or one of `ownHosts`, ignoring the port. This blocks DNS
 * rebinding, where a page sends its own host name.
 */
export function isAllowedHost(header: string | undefined, ownHosts: readonly string[]): boolean {
  if (header === undefined) return false;
  const host = hostOf(header);
  return host !== undefined && [...LOOPBACK, ...ownHosts].some((allowed) => normalizeHost(allowed) === host);
}

const LOOPBACK = ['localhost', '127.0.0.1', '::1'];

/** The host of `host`, `host:port`, `[v6]` or `[v6]:port`. */
function hostOf(header: string): string | undefined {
  const match = /^(\[[0-9A-Fa-f:.]+\]|[^:[\]]+)(:[0-9]{1,5})?$/.exec(header);
  return match?.[1] === undefined ? undefined : normalizeHost(match[1]);
}

/** Normalizes a host to lower case, without brackets or the prefix of an IPv4-mapped address. */
function normalizeHost(host: string): string {
  return unmapIPv4(host.toLowerCase().replace(/^\[|\]$/g, ''));
}

/** Where a browser reaches a node. */
export interface SiteNode {
  readonly id: string;
  /** `http://127.0.0.1:8001` or `https://chat.example.com`, without a path. */
  readonly url: string;
  /** Set if `url` is the node's public URL. */
  readonly isPublic?: true;
}

/** Returns the members that a browser can reach. @param publicUrls the public URLs by node ID. */
export const siteNodes = (
  members: readonly Pick<MemberStatus, 'id' | 'http'>[],
  publicUrls: ReadonlyMap<string, string>,
): readonly SiteNode[] =>
  members.flatMap(({ id, http }): SiteNode[] => {
    const url = publicUrls.get(id);
    if (url !== undefined) return [{ id, url, isPublic: true }];
    return http === '' ? [] : [{ id, url: `http://${http}` }];
  });

/**
 * Returns the public URLs by node ID, for the configuration's `nodes` and for any further `members`. A node's
 * URL is its own `publicUrl`, or else the one in the shared settings, or else that of its HTTPS port.
 */
export const publicUrls = (
  { nodes, shared = {}, site }: Pick<ClusterConfig, 'nodes' | 'shared' | 'site'>,
  members: readonly { readonly id: string }[] = [],
): ReadonlyMap<string, string> =>
  new Map(
    [...members, ...nodes].flatMap(({ id }) => {
      const node = nodes.find((candidate) => candidate.id === id);
      const https = node?.https ?? (site && siteAddress(site, 'https'));
      const url = node?.publicUrl ?? publicUrlIn(shared, id) ?? (https && httpsUrlOf(https));
      return url === undefined ? [] : [[id, url]];
    }),
  );

/** Whether an origin belongs to a node. `localhost` and `127.0.0.1` count as the same host. */
export function isOriginOf(nodes: readonly SiteNode[], origin: string): boolean {
  const normalized = normalizeOrigin(origin);
  return normalized !== null && nodes.some(({ url }) => normalizeOrigin(url) === normalized);
}

function normalizeOrigin(url: string): string | null {
  if (!URL.canParse(url)) return null;
  const { protocol, hostname, port } = new URL(url);
  const host = /^(localhost|127\.0\.0\.1|\[::1\])$/.test(hostname) ? 'loopback' : hostname;
  return `${protocol}//${host}:${port}`;
}

/** The proxy settings. They can change at run time, so don't cache them. */
export interface ProxyRules {
  /**
   * Addresses and networks of the operator's HTTP proxies. A proxy on the node's own machine is always
   * trusted.
   */
  readonly httpProxies?: readonly string[] | undefined;
  /** Where browsers reach nodes through a proxy, such as `https://chat.example.com`. */
  readonly publicUrls?: readonly string[] | undefined;
  /** Whether these settings come from the log instead of the configuration file. */
  readonly isShared?: () => boolean;
  /**
   * Called when a proxy's clients cannot be told apart, and so share one address. `why` completes a sentence
   * whose subject is the proxy.
   */
  readonly onTrouble?: (proxy: string, why: string) => void;
}

type RequestHead = Pick<IncomingMessage, 'headers' | 'httpVersion'> & {
  readonly socket: {
    readonly remoteAddress?: string | undefined;
    readonly localAddress?: string | undefined;
  };
};

const NONE: readonly string[] = [];

/** The parts of a request that identify its client. */
export interface Sender {
  /** The other end of the connection, which may be a proxy. */
  readonly direct: string;
  /** Whether `direct` is an address of this node's machine. */
  readonly isOwnMachine: boolean;
  /** Whether the request shows signs of a proxy, such as a forwarding header. */
  readonly isThroughProxy: boolean;
  /** The end of the `X-Forwarded-For` header, or an empty string. */
  readonly forwarded: string;
  /** The host names in the `Host` and `Origin` headers. */
  readonly names: readonly string[];
}

/**
 * `X-Forwarded-For` stays in memory while a WebSocket is open. Only its end is kept, because only the last
 * entries can be trusted.
 */
const MAX_FORWARDED_LENGTH = 1_000;
/**
 * Returns the last `MAX_FORWARDED_LENGTH` characters as a copy, because a slice would keep the whole text in
 * memory.
 */
const tailOf = (text: string): string =>
  text.length <= MAX_FORWARDED_LENGTH ? text : Buffer.from(text.slice(-MAX_FORWARDED_LENGTH)).toString();

export function senderOf(request: RequestHead): Sender {
  const { remoteAddress = UNKNOWN_ADDRESS, localAddress } = request.socket;
  const { host = '', origin = '' } = request.headers;
  const direct = normalizeAddress(remoteAddress);
  return {
    direct,
    isOwnMachine: isLoopback(direct) || direct === normalizeAddress(localAddress ?? ''),
    isThroughProxy: isThroughProxy(request),
    forwarded: tailOf(String(request.headers['x-forwarded-for'] ?? '')),
    names: [`http://${host}`, origin].map(hostnameOf),
  };
}

/**
 * The address used for clients behind a local proxy that does not forward their addresses. They get the
 * limits of remote clients.
 */
const UNKNOWN_ADDRESS = 'unknown';

/**
 * Finds the client's address, for per-address limits. Only the operator's own proxies are trusted to name it
 * in `X-Forwarded-For`. They are listed in the setting `strangers.httpProxies` (`strangers` is the section
 * for abuse limits).
 */
export class ClientAddresses {
  readonly #rules: ProxyRules;
  readonly #trustedProxies: Networks;

  constructor(rules: ProxyRules = {}) {
    this.#rules = rules;
    this.#trustedProxies = new Networks(() => rules.httpProxies ?? NONE);
  }

  /** Returns the address of a request's client. */
  of(request: RequestHead): string {
    return this.find(senderOf(request));
  }

  /** Like `of`, for a `Sender` that was saved from an earlier request. */
  find(sender: Sender): string {
    const { direct, isOwnMachine, forwarded } = sender;

    // The peer is not a trusted proxy, so it counts as the client.
    if (!isOwnMachine && !this.#trustedProxies.has(direct)) {
      const looksLikeOurProxy = forwarded !== '' && (this.#rules.publicUrls ?? NONE).length > 0;
      if (looksLikeOurProxy) this.#rules.onTrouble?.(direct, this.#adviceToTrust(direct));
      return direct;
    }

    // The peer is a trusted proxy or a local program, so it may name its client. If it names none, the result
    // is its own address. For a local proxy that is wrong, because remote clients would then look local.
    const clientAddress = this.#firstUntrustedHop(sender);
    const hidesRemoteClient = forwarded === '' && isOwnMachine && this.#isProxied(sender);
    if (isIP(clientAddress) !== 0 && !hidesRemoteClient) return clientAddress;

    // The proxy's clients cannot be told apart, so they share one address.
    this.#rules.onTrouble?.(direct, adviceToForward(forwarded));
    return isOwnMachine ? UNKNOWN_ADDRESS : direct;
  }

  /**
   * Walks `X-Forwarded-For` from the right, up to the first address that is not a trusted proxy. In
   * `192.0.2.1, 192.0.2.2, 127.0.0.1`, that is 192.0.2.2, which may have made up what stands before it.
   */
  #firstUntrustedHop({ direct, forwarded }: Sender): string {
    const headers = { 'x-forwarded-for': forwarded.split(',').map(normalizeAddress).join(', ') };
    // Hop 0 is the peer, which the caller has checked.
    const trusts = (address: string, hop: number): boolean =>
      hop === 0 || isLoopback(address) || this.#trustedProxies.has(address);
    return proxyAddr({ headers, socket: { remoteAddress: direct } } as never, trusts);
  }

  /** Tells the operator how to add a proxy to the trusted ones. */
  #adviceToTrust(proxy: string): string {
    if (this.#rules.isShared?.() !== true)
      return `${UNLISTED_PROXY} of the configuration. If it is yours, add it there`;

    const proxies = [...(this.#rules.httpProxies ?? NONE), proxy].join(',');
    return `${UNLISTED_PROXY}. If it is yours, run ${conclaveCommand('settings', [`strangers.httpProxies=${proxies}`])}`;
  }

  /**
   * Whether a client that seems to be on this machine really comes from outside. Its request then shows signs
   * of a proxy, or names one of the public URLs.
   */
  #isProxied(sender: Sender): boolean {
    const publicNames = (this.#rules.publicUrls ?? NONE).map(hostnameOf);
    return sender.isThroughProxy || sender.names.some((name) => publicNames.includes(name));
  }
}

/** Tells the operator what is wrong with a proxy's `X-Forwarded-For`. */
const adviceToForward = (forwarded: string): string =>
  forwarded === ''
    ? 'does not name its clients. Have it send X-Forwarded-For'
    : `sends an X-Forwarded-For in which no address can be read: ${JSON.stringify(forwarded.slice(0, 60))}. Have it send the address of its client`;

const hostnameOf = (url: string): string => (URL.canParse(url) ? new URL(url).hostname : '');

/**
 * Strips the port, brackets and quotes that some proxies add to an address. Text that is no address is only
 * trimmed and unquoted.
 */
function normalizeAddress(text: string): string {
  const bare = text.trim().replace(/^"(.*)"$/, '$1');
  // The groups capture the address in `[2001:db8::1]` or `[2001:db8::1]:443`, and in `192.0.2.1:443`.
  const [, inBrackets = '', withPort = ''] = /^(?:\[([^\]]+)\](?::\d+)?|([\d.]+):\d+)$/.exec(bare) ?? [];
  const address = unmapIPv4(inBrackets || withPort || bare);
  return isIP(address) === 0 ? bare : address;
}
