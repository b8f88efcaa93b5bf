/*
 * Authentication and authorization of operators on the HTTP port. The file has four parts:
 * - `AdminGuard` allows or refuses each request.
 * - `admits` and `watchRoutes` make every route declare who may use it.
 * - `enableKeyAuth` authenticates connections by TLS with a pre-shared operator key.
 * - `isThroughProxy` detects proxies, whose requests look local but are not.
 */

import type { Server, Socket } from 'node:net';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { IncomingMessage } from 'node:http';
import { acceptPsk, type FindOperator } from '../../../secrets/cluster-keys.ts';
import { send } from './admin-replies.ts';

/** How a node authenticates operators. */
export interface OperatorRules {
  /** Looks up an operator key by its TLS identity. Undefined while the node has no keys. */
  readonly find?: FindOperator | undefined;
  /**
   * What the keys are derived from: the cluster's shared `secret` or, without one, a file in the node's data
   * `folder`.
   */
  readonly keySource: 'secret' | 'folder';
}

/** The caller of a route that is not open to anyone (see `Admits` below), or why the caller is refused. */
type Caller =
  { readonly kind: 'operator'; readonly name: string } | { readonly kind: 'refused'; readonly why: string };

/** The operator name that is logged for a caller with the key from the node's data folder. */
export const LOCAL_OPERATOR_NAME = 'this machine';
/** The operator name of a caller without a key. */
export const NO_OPERATOR = 'nobody';

const NEEDS_KEY =
  'This request needs an operator key. Use the conclave command. On a machine of the cluster, ' +
  'it finds the secret through the configuration. Elsewhere, set CONCLAVE_KEY to a file created by "npx --no conclave keys add".';
const NEEDS_FOLDER_ACCESS =
  "This request is only for operators. The cluster has no secret, so you need read access to this node's data folder. Run the conclave command on the " +
  "node's machine, in the folder where the node was started or with the same --config or --data. For remote access, create a secret: npx --no conclave secret new.";
const WEB_PAGE_REFUSED = 'Admin commands are not accepted from web pages.';

/** The TLS identity (the key's name) of each authenticated connection. */
const identities = new WeakMap<Socket, string>();

/** Marks a connection as authenticated with the named key. */
const markAuthenticated = (socket: Socket, identity: string): void => void identities.set(socket, identity);

/**
 * Whether a request came over a connection authenticated with a key. Web pages cannot open such a connection.
 */
export const isAuthenticated = ({ socket }: Pick<FastifyRequest, 'socket'>): boolean =>
  identities.has(socket);

/** Decides whether a caller may use a route. Every request to a route passes this guard. */
export class AdminGuard {
  readonly #rules: OperatorRules;

  constructor(rules: OperatorRules) {
    this.#rules = rules;
  }

  /** Returns whether the request is allowed. If not, it also sends a 403 response. */
  allows(request: FastifyRequest, reply: FastifyReply, who: Admits): boolean {
    if (who === 'anyone') return true;
    const caller = this.#authorize(request);
    if (caller.kind === 'refused') send(reply, { code: 'not-allowed', message: caller.why });
    return caller.kind === 'operator';
  }

  /** Whether the caller has a valid key. */
  isOperator(request: FastifyRequest): boolean {
    return this.#authorize(request).kind === 'operator';
  }

  /**
   * Returns the operator's name for logs and the audit log. It is the name of the key, if the request has
   * one.
   */
  operatorName(request: FastifyRequest): string {
    const caller = this.#authorize(request);
    return caller.kind === 'operator' ? caller.name : NO_OPERATOR;
  }

  #authorize(request: FastifyRequest): Caller {
    if (isFromBrowser(request)) return refused(WEB_PAGE_REFUSED);

    const { find, keySource } = this.#rules;
    const identity = identities.get(request.socket);
    // Checked for each request, as a key may be revoked while its connection is open.
    const operator = identity === undefined ? null : (find?.(identity) ?? null);
    if (operator !== null) return { kind: 'operator', name: operator.name };

    return refused(keySource === 'secret' ? NEEDS_KEY : NEEDS_FOLDER_ACCESS);
  }
}

/**
 * A web page can send requests to the machine of its browser, but the browser marks them as coming from a
 * page.
 */
const isFromBrowser = ({ headers }: FastifyRequest): boolean =>
  headers.origin !== undefined || headers['sec-fetch-site'] !== undefined;

const refused = (why: string): Caller => ({ kind: 'refused', why });

/** Who may use a route, that is, whom the route admits. Every route must declare it. */
export type Admits =
  /** Everyone who can reach the port. */
  | 'anyone'
  /**
   * Callers that authenticate with a key or, if the cluster has no secret, prove that they can read the
   * node's data folder.
   */
  | 'operators';

declare module 'fastify' {
  interface FastifyContextConfig {
    admits?: Admits;
  }
  interface FastifyRequest {
    /** The name of the operator key that authorized the request, for logs and the audit log. */
    operator: string;
  }
}

/** Returns the route options that declare who may use a route. */
export const admits = (who: Admits): { readonly config: { readonly admits: Admits } } => ({
  config: { admits: who },
});

/** A route of a server, and who may use it. */
export interface Route {
  readonly method: string;
  readonly url: string;
  readonly admits: Admits;
}

/**
 * Makes sure that each route added from now on declares who may use it.
 * @returns the list of routes, which grows as they are added.
 * @throws {Error} when a route lacks the declaration, which is a bug.
 */
export function watchRoutes(app: FastifyInstance): readonly Route[] {
  const routes: Route[] = [];
  app.addHook('onRoute', ({ method, url, config }) => {
    if (config?.admits === undefined) throw new Error(`${String(method)} ${url} does not say who may use it`);
    for (const verb of [method].flat()) routes.push({ method: verb, url, admits: config.admits });
  });
  return routes;
}

type ConnectionListener = (this: Server, socket: Socket) => void;

/** The first byte of a TLS handshake. No HTTP request begins with it. */
const TLS_HANDSHAKE_BYTE = 0x16;

/**
 * Adds key authentication to the HTTP port. A connection that begins with TLS must prove that it holds an
 * operator key. Call this before other code handles the server's connections.
 * @param timeoutMs the timeout for the first bytes and the handshake.
 * @returns a function that closes the connections that are still in that phase.
 */
export function enableKeyAuth(server: Server, find: FindOperator, timeoutMs: number): () => void {
  const waiting = new Set<Socket>();

  // Take over the HTTP server's connection listeners, and call them once the first byte has shown whether
  // this is TLS.
  const httpListeners = server.listeners('connection') as ConnectionListener[];
  const serve = (socket: Socket): void => {
    for (const listener of httpListeners) listener.call(server, socket);
  };
  server.removeAllListeners('connection');

  // A connection has a deadline until the HTTP server takes it over.
  server.on('connection', (socket: Socket) => {
    const timer = setTimeout(() => socket.destroy(), timeoutMs);
    const stopWaiting = (): void => {
      clearTimeout(timer);
      waiting.delete(socket);
    };
    waiting.add(socket);
    socket.on('error', () => undefined).once('close', stopWaiting);

    socket.once('data', (firstBytes: Buffer) => {
      // Put the bytes back, so that HTTP or TLS reads the connection from its start.
      socket.pause().unshift(firstBytes);
      if (firstBytes[0] !== TLS_HANDSHAKE_BYTE) {
        stopWaiting();
        serve(socket);
        socket.resume();
        return;
      }

      // The callback runs only if the handshake succeeds. It gets the encrypted socket, and the key's name.
      const keyOf = (identity: string): Buffer | null => find(identity)?.key ?? null;
      acceptPsk(socket, keyOf, (proof) => {
        stopWaiting();
        markAuthenticated(proof.socket, proof.identity);
        serve(proof.socket);
      });
    });
  });

  return () => {
    for (const socket of waiting) socket.destroy();
  };
}

/**
 * Headers that proxies, tunnels and CDNs add to requests. Local programs have no reason to send any of them.
 */
const FORWARDING_HEADERS = new Set([
  'forwarded',
  'via',
  'cdn-loop',
  'client-ip',
  'true-client-ip',
  'proxy-connection',
  'wl-proxy-client-ip',
  'x-client-ip',
  'x-cluster-client-ip',
  'x-proxyuser-ip',
  'x-real-ip',
  'x-real-port',
  'x-remote-ip',
  'x-scheme',
  'x-varnish',
]);
const FORWARDING_PREFIXES = [
  'x-forwarded',
  'x-original-',
  'x-amzn-',
  'x-appengine-',
  'x-arr-',
  'x-azure-',
  'x-cloud-trace-',
  'x-envoy-',
  'x-sozu-',
  'x-tunnel-',
  'cf-',
  'fastly-',
  'fly-',
  'tailscale-',
];

/** Whether a header of the request was added by a proxy. */
const hasForwardingHeader = ({ headers }: Pick<IncomingMessage, 'headers'>): boolean =>
  Object.keys(headers).some(
    (name) => FORWARDING_HEADERS.has(name) || FORWARDING_PREFIXES.some((prefix) => name.startsWith(prefix)),
  );

/**
 * Whether a request shows signs of a proxy. Nginx with only `proxy_pass` adds no header and sends the node's
 * own host name. Before 1.29.7 it uses HTTP/1.0, which current clients don't. To support WebSockets, it often
 * sends `Connection: upgrade` with every request. A proxy that shows none of these signs cannot be detected.
 */
export const isThroughProxy = (request: Pick<IncomingMessage, 'headers' | 'httpVersion'>): boolean =>
  hasForwardingHeader(request) || request.httpVersion === '1.0' || isEmptyUpgrade(request);

/** Whether the request has `Connection: upgrade` without an `Upgrade` header. */
const isEmptyUpgrade = ({ headers: { connection, upgrade } }: Pick<IncomingMessage, 'headers'>): boolean =>
  upgrade === undefined && /(^|,)\s*upgrade\s*(,|$)/i.test(connection ?? '');
