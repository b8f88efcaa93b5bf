/*
 * The connections behind `OutgoingHttps`, and the only file that imports undici. The library chooses between
 * a direct connection and a tunnel through the proxy. This file adds the checks against private addresses,
 * and errors that show whether the proxy was at fault.
 */

import { isIP } from 'node:net';
import { EnvHttpProxyAgent, Pool, buildConnector, type Dispatcher } from 'undici';
import { isPrivateHost, publicLookup, withoutBrackets } from '../public-addresses.ts';
import type { OutgoingRequest, OutgoingResponse, Reach, RequestOutcome } from './outgoing-https.ts';
import { INVALID_PROXY, type ProxySetting } from './proxy-setting.ts';

/** An idle connection is closed after this time, even if its server offers to keep it longer. */
const MAX_IDLE_MS = 5_000;
/** Stands in for an invalid proxy, so that the library still applies `NO_PROXY`. It is never contacted. */
const UNUSABLE_PROXY = 'http://proxy.invalid';
const PROXY_TIMED_OUT = 'the proxy did not open a connection in time';

interface AgentOptions {
  readonly reach: Reach;
  readonly proxy: ProxySetting;
  readonly connectTimeoutMs: number;
  readonly ca: string | undefined;
}

/**
 * The connections for the requests of one "reach", which says whether they may go to a private address: never
 * (`public`), only without the proxy (`private-if-direct`), or always (`any`).
 */
export class Agent {
  readonly #reach: Reach;
  /** Null without a proxy. */
  readonly #tunnels: Tunnels | null;
  readonly #dispatcher: Dispatcher;

  constructor(options: AgentOptions) {
    const { reach, proxy } = options;
    const origin = proxy.kind === 'proxy' ? proxy.origin : UNUSABLE_PROXY;
    const tunnels = proxy.kind === 'none' ? null : new Tunnels(origin, options);
    this.#reach = reach;
    this.#tunnels = tunnels;

    // The empty texts keep the library from reading the environment, where it would also use `HTTP_PROXY`.
    this.#dispatcher = new EnvHttpProxyAgent({
      httpProxy: '',
      httpsProxy: tunnels === null ? '' : origin,
      noProxy: proxy.kind === 'none' ? '' : proxy.noProxy,
      ...(tunnels !== null && { clientFactory: () => tunnels }),
      ...(proxy.kind === 'proxy' && proxy.authorization !== null && { token: proxy.authorization }),
      // Only a direct connection looks up its host.
      connect: { ...connectOptionsOf(options), ...(reach === 'public' && { lookup: publicLookup }) },
      keepAliveMaxTimeout: MAX_IDLE_MS,
    });
  }

  async request(url: URL, { method, headers, body, signal }: OutgoingRequest): Promise<RequestOutcome> {
    // An IP address is not looked up, so `publicLookup` would never see it.
    const isAddress = isIP(withoutBrackets(url.hostname)) !== 0;
    if (this.#reach === 'public' && isAddress && isPrivateHost(url.hostname))
      return { kind: 'unreachable', cause: `${url.hostname} is not a public address` };

    let isSent = false;
    const dispatcher = this.#dispatcher.compose(beforeSending(() => (isSent = true)));
    const path = url.pathname + url.search;
    try {
      const pending = dispatcher.request({
        origin: url.origin,
        path,
        method,
        headers,
        body: body ?? null,
        signal,
      });
      return { kind: 'answered', ...responseOf(await unlessAborted(pending, signal)) };
    } catch (error) {
      const kind = isSent ? 'unanswered' : 'unreachable';
      if (!signal.aborted) return { kind, cause: describe(error) };

      const waitsForProxy = !isSent && this.#tunnels?.isOpening(url) === true;
      return { kind, cause: waitsForProxy ? PROXY_TIMED_OUT : 'it did not respond in time' };
    }
  }
}

/** The client of the proxy. The library calls `connect` for every tunnel that it needs. */
class Tunnels extends Pool {
  readonly #options: AgentOptions;
  /** The targets for which the proxy has not answered yet. */
  readonly #opening = new Set<URL>();

  constructor(origin: string, options: AgentOptions) {
    // The library would pass a proxy's IP address as the TLS server name, which Node refuses. Without a
    // name, the connector derives the right one.
    const connector = buildConnector(connectOptionsOf(options));
    super(origin, {
      connect: (proxy, done) => connector({ ...proxy, servername: '' }, done),
      headersTimeout: options.connectTimeoutMs,
    });
    this.#options = options;
  }

  isOpening({ host }: URL): boolean {
    return [...this.#opening].some((target) => target.host === host);
  }

  /** Asks the proxy for a tunnel to `request.path`, which is `host:port`. */
  override async connect(
    request: Omit<Dispatcher.ConnectOptions, 'origin'>,
  ): Promise<Dispatcher.ConnectData> {
    const { proxy, reach } = this.#options;
    const target = new URL(`https://${request.path}`);
    if (proxy.kind === 'invalid') throw new Error(INVALID_PROXY);
    if (reach !== 'any' && isPrivateHost(target.hostname))
      throw new Error(`${target.hostname} is not a public address, so it is not contacted through the proxy`);

    this.#opening.add(target);
    const tunnel = await super
      .connect(request)
      .catch((error: unknown) => Promise.reject(new Error(describeProxyFailure(error))))
      .finally(() => this.#opening.delete(target));
    if (tunnel.statusCode === 200) return tunnel;

    tunnel.socket.on('error', () => undefined).destroy();
    throw new Error(describeRefusal(tunnel.statusCode));
  }
}

const connectOptionsOf = ({ connectTimeoutMs, ca }: AgentOptions): { timeout: number; ca?: string } => ({
  timeout: connectTimeoutMs,
  ...(ca !== undefined && { ca }),
});

/** Creates an interceptor that calls `listener` when a request has a connection, and is about to be sent. */
const beforeSending =
  (listener: () => void): Dispatcher.DispatcherComposeInterceptor =>
  (dispatch) =>
  (options, handler) => {
    const start = handler.onRequestStart?.bind(handler);
    handler.onRequestStart = (controller, context) => {
      listener();
      start?.(controller, context);
    };
    return dispatch(options, handler);
  };

/**
 * Rejects as soon as the signal is aborted. The library notices that only once it has a connection, and then
 * drops the request unsent.
 */
function unlessAborted<Result>(pending: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    void pending.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

function responseOf({ statusCode, headers, body }: Dispatcher.ResponseData): OutgoingResponse {
  // A body that is destroyed early emits an error, which must not end the process. Readers still get it.
  body.on('error', () => undefined);

  const texts = Object.entries(headers).map(([name, value]): [string, string] => [name, String(value)]);
  return { status: statusCode, headers: Object.fromEntries(texts), body };
}

/** The error for a name whose addresses have all failed has a code, but no message. */
function describe(error: unknown): string {
  const { message, code = 'unknown error' } = error as NodeJS.ErrnoException;
  return message || code;
}

/** Visitors see this text if a sign-in fails, so it leaves out the proxy's address. */
function describeProxyFailure(error: unknown): string {
  const { code = '', syscall } = error as NodeJS.ErrnoException;
  if (code === 'UND_ERR_HEADERS_TIMEOUT' || code === 'UND_ERR_CONNECT_TIMEOUT') return PROXY_TIMED_OUT;

  const mayNameAddress = syscall !== undefined || code === 'ERR_TLS_CERT_ALTNAME_INVALID';
  return `the connection to the proxy failed (${mayNameAddress ? code : describe(error)}). Check HTTPS_PROXY`;
}

function describeRefusal(status: number): string {
  // Tinyproxy answers a wrong password with 401.
  if (status === 407 || status === 401)
    return `the proxy requires a valid login (status ${status}). Check the user and password in HTTPS_PROXY`;
  if (status >= 500) return `the proxy could not connect to it (status ${status})`;
  return `the proxy refused the connection (status ${status}). Allow the host there, or add it to NO_PROXY`;
}
