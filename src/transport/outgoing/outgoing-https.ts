/*
 * All HTTPS requests to the outside: to the sign-on provider, to push services, and for the files of an
 * import. They go through the proxy in `HTTPS_PROXY`, unless `NO_PROXY` lists their host. Traffic between
 * nodes, and from commands to nodes, does not come this way.
 *
 * A caller decides which hosts it may contact, and limits the time and the size of a response. Redirects are
 * not followed, so that the caller checks their targets too. `agent.ts` makes the connections.
 */

import type { Readable } from 'node:stream';
import type * as AgentModule from './agent.ts';
import { proxySettingOf, type Environment, type ProxySetting } from './proxy-setting.ts';

/**
 * Whether a request may go to a private address.
 * - `public`: never. A direct connection checks the addresses that the name resolves to.
 * - `private-if-direct`: only without the proxy, which may reach networks that this machine cannot.
 * - `any`: always. It is for hosts that an operator has named.
 *
 * The proxy resolves names itself, so on that route only IP addresses and `localhost` can be checked.
 */
export type Reach = 'public' | 'private-if-direct' | 'any';

export interface OutgoingRequest {
  readonly reach: Reach;
  readonly method: string;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Buffer | undefined;
  /** Ends the request at any stage, also while its response is read. */
  readonly signal: AbortSignal;
}

export interface OutgoingResponse {
  readonly status: number;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  /** The caller must read it to its end, or destroy it. */
  readonly body: Readable;
}

/** `unreachable`: nothing was sent. `unanswered`: the request was sent, and no valid response came. */
export type RequestFailure = { readonly kind: 'unreachable' | 'unanswered'; readonly cause: string };

export type RequestOutcome = ({ readonly kind: 'answered' } & OutgoingResponse) | RequestFailure;

export interface OutgoingOptions {
  /** The timeout for each step of connecting. It also ends the connections of requests that were aborted. */
  readonly connectTimeoutMs: number;
  /** The only certificate authority to trust, in tests. */
  readonly ca?: string | undefined;
  /** Replaces the variables of the process, in tests. */
  readonly environment?: Environment | undefined;
}

/** Makes HTTPS requests, and reuses their connections. Idle connections do not keep the process alive. */
export class OutgoingHttps {
  readonly #options: OutgoingOptions;
  readonly #proxy: ProxySetting;
  /** Each reach has its own connections, so that no request reuses one that it could not have opened. */
  readonly #agents = new Map<Reach, AgentModule.Agent>();

  constructor(options: OutgoingOptions) {
    this.#options = options;
    this.#proxy = proxySettingOf(options.environment ?? process.env);
  }

  /** Resolves when the response's headers have arrived, or the request has failed. */
  async request(url: URL, request: OutgoingRequest): Promise<RequestOutcome> {
    if (url.protocol !== 'https:') return { kind: 'unreachable', cause: 'its URL does not use HTTPS' };

    const { Agent } = await loadHttpsLibrary();
    const { reach } = request;
    const { connectTimeoutMs, ca } = this.#options;
    const agent = this.#agents.get(reach) ?? new Agent({ reach, proxy: this.#proxy, connectTimeoutMs, ca });
    this.#agents.set(reach, agent);

    // Common web firewalls refuse a request without this header, and undici adds none.
    return agent.request(url, { ...request, headers: { 'user-agent': 'conclave', ...request.headers } });
  }
}

/**
 * Loads undici, which many nodes never need. `request` does that itself. Call this first if a short timeout
 * should not include the loading.
 */
export function loadHttpsLibrary(): Promise<typeof AgentModule> {
  // Node's `fetch` is another version of undici. The copy that loads first supplies the default agent of
  // both. Reading `Headers` loads Node's copy, so that `fetch` keeps the agent that it was made for.
  void globalThis.Headers;
  return import('./agent.ts');
}
