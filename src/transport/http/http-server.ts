/* The HTTP server of a node. Each `…-routes.ts` beside it adds the routes of one subject. */

import type { IncomingMessage } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import fastify from 'fastify';
import { formatAddress, isWildcardHost, type Address } from '../../config/address.ts';
import type { FindOperator } from '../../keys/cluster-keys.ts';
import { ListenError } from '../listen-error.ts';
import {
  AdminGuard,
  admits,
  isLoopback,
  isProved,
  isThroughProxy,
  letOperatorsIn,
  watchRoutes,
  type OperatorRules,
  type Route,
} from './admin-guard.ts';
import { addAdminRoutes } from './admin-routes.ts';
import type { AdminSource } from './admin-answers.ts';
import { FairPlaces, boundBodies, takeTurns } from './http-limits.ts';
import { EventSockets, addEventsRoute, type EventStream } from './event-routes.ts';
import { BUSY, FREE, addFileRoutes, type FileRouteSource } from './file-routes.ts';
import { addHookRoute, isHookRequest, type HookSource } from './webhooks.ts';
import type { CompanyLogins } from '../logins/company-logins.ts';
import { addLoginRoutes, addMailRoutes, type MailSource } from './login-routes.ts';
import { ClientAddresses, HttpGate, type ProxyRules, type SiteNode } from './http-gate.ts';
import type { StatusSource } from './node-status.ts';
import { addRestartRoutes } from './restart-routes.ts';
import type { IrcServer } from '../irc/irc-server.ts';
import type { PipeServer } from '../pipe/pipe-server.ts';
import { ircSocketHandler, openWebSockets, pipeSocketHandler, type SocketHandler } from './web-sockets.ts';
import { placeOf } from '../pipe/rate-limits.ts';
import { addWebRoutes, siteOfProgram } from './web-routes.ts';

export interface HttpServerOptions {
  /** Where to listen; port 0 takes any free one. Its host is one under which requests are answered. */
  readonly address: Address;
  /** The IP addresses to listen on, if that is not what the system makes of the host: the first that its name has. */
  readonly listenHosts?: readonly string[];
  /** Further IP addresses whose connections are passed to `accept`. */
  readonly alsoOn?: readonly string[];
  readonly source: StatusSource;
  readonly admin: AdminSource;
  /** For Prometheus. */
  readonly metrics?: MetricsSource;
  /** What happens on this node, for web pages. */
  readonly events?: EventStream;
  /** Where browsers reach the nodes, this one included. */
  readonly nodes?: () => readonly SiteNode[];
  /** Where they also serve pages: `http://192.0.2.11:8001` beside a public name. Somebody may have opened one there before there was that name. */
  readonly origins?: () => readonly string[];
  /** The operators' keys. */
  readonly findOperator?: FindOperator | undefined;
  /** What those keys are derived from: the cluster's secret, unless given. */
  readonly operatorsBy?: OperatorRules['by'];
  /** The operator's own proxies before this server. */
  readonly proxies?: ProxyRules;
  /** People come through a proxy, though the cluster has no secret. May be called for each request. */
  readonly onProxied?: () => void;
  /** When there are more, the oldest is closed, so that idle connections cannot keep out new requests. */
  readonly maxConnections: number;
  /** Programs outside that post into rooms. */
  readonly hooks?: HookSource;
  /** Logins at a company. */
  readonly logins?: CompanyLogins;
  /** Links in mail that end it. */
  readonly mail?: MailSource;
  /** Files that people send. */
  readonly files?: Omit<FileRouteSource, 'isFromUs'> | undefined;
  /** The chat, for web pages. */
  readonly pipe?: PipeServer;
  /** The same for IRC clients in browsers. */
  readonly irc?: IrcServer;
}

/** A listening HTTP server. */
export interface HttpServer {
  /** With the port that it really got. */
  readonly address: Address;
  /** Serves a connection that came in elsewhere. */
  accept(socket: Socket): void;
  close(): Promise<void>;
}

const REQUEST_TIMEOUT_MS = 10_000;
const MAX_HEADER_BYTES = 16 * 1_024;
const MAX_BODY_BYTES = 16 * 1_024;
/** The most requests of one connection. Then the client is told to open a new one. */
const MAX_REQUESTS = 100;
/** These routes tell web pages nothing, and old monitoring programs use them. */
const HEALTH_PATHS = new Set(['/healthz', '/readyz']);

/**
 * Serves the web pages, `/status`, `/metrics`, `/healthz` and `/readyz`, and to this machine the commands that change the cluster.
 * @throws {ListenError} if the address cannot be listened on.
 */
export async function startHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const app = buildHttpApp(options);
  const { address, listenHosts = [address.host] } = options;
  const [host = address.host, ...others] = listenHosts;
  const { findOperator } = options;
  const endWaiting = findOperator && letOperatorsIn(app.server, findOperator, REQUEST_TIMEOUT_MS);
  boundConnections(app.server, options.maxConnections);
  const { pipe, irc, events, proxies, alsoOn = [] } = options;
  const isListeningOnlyHere = [...listenHosts, ...alsoOn].every(isLoopback);
  const reach = () => (isListeningOnlyHere && !hasProxy(proxies) ? 'loopback' : 'network');
  const addresses = new ClientAddresses(proxies);
  const socketHandlers = new Map<string, SocketHandler>();
  if (pipe !== undefined) socketHandlers.set('/pipe', pipeSocketHandler({ pipe, reach, addresses }));
  if (irc !== undefined) socketHandlers.set('/irc', ircSocketHandler({ irc, reach, addresses }));
  const eventSockets = events && new EventSockets(events, addresses);
  if (eventSockets !== undefined) socketHandlers.set('/events', eventSockets.open);
  const gate = gateOf(options);
  openWebSockets(app.server, (request) => gate.whyNoSocket(request), socketHandlers);
  const accept = (socket: Socket): void => void app.server.emit('connection', socket);
  const listeners: Server[] = [];
  const close = async (): Promise<void> => {
    endWaiting?.();
    eventSockets?.close();
    for (const listener of listeners) listener.close();
    await app.close();
  };
  try {
    await app.listen({ host, port: address.port });
    const bound = app.server.address();
    const port = typeof bound === 'object' && bound !== null ? bound.port : address.port;
    for (const other of others) listeners.push(await openListener(app.server, other, port));
    return { address: { host: address.host, port }, accept, close };
  } catch (cause) {
    await close();
    throw new ListenError(formatAddress(address), cause);
  }
}

/** Another address at which the same server is reached. */
function openListener(server: Server, host: string, port: number): Promise<Server> {
  const listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    server.emit('connection', socket),
  );
  return new Promise((resolve, reject) => {
    listener.once('error', reject).listen({ host, port }, () => resolve(listener));
  });
}

const hasProxy = (proxies: ProxyRules = {}): boolean => (proxies.publicUrls ?? []).length > 0;

/** All routes of an application, and who may use each. */
export const routesOf = (app: FastifyInstance): readonly Route[] => routes.get(app) ?? [];

const routes = new WeakMap<FastifyInstance, readonly Route[]>();

/** The application without its socket, for `inject`. */
export function buildHttpApp(options: Omit<HttpServerOptions, 'maxConnections'>): FastifyInstance {
  const {
    source,
    admin,
    metrics,
    events,
    hooks,
    logins,
    mail,
    files,
    proxies,
    onProxied,
    nodes = () => [],
  } = options;
  const app = fastify({
    logger: false,
    bodyLimit: MAX_BODY_BYTES,
    // Uploads may take long; `boundBodies` ends other slow requests.
    requestTimeout: 0,
    connectionTimeout: REQUEST_TIMEOUT_MS,
    forceCloseConnections: true,
    // For a URL that cannot be parsed.
    frameworkErrors: (error, _request, reply: FastifyReply) => {
      setSafetyHeaders(reply);
      // No hook sees this request, so nothing else bounds its body.
      reply.header('connection', 'close');
      void reply.code(400).send({ code: 'bad-request', message: error.message });
    },
    // Names of files in other scripts take up to nine characters for each of theirs.
    routerOptions: { maxParamLength: 1_000 },
    maxRequestsPerSocket: MAX_REQUESTS,
    http: { maxHeaderSize: MAX_HEADER_BYTES, headersTimeout: REQUEST_TIMEOUT_MS, requireHostHeader: false },
  });
  const gate = gateOf(options);
  const { findOperator, operatorsBy = findOperator === undefined ? 'folder' : 'secret' } = options;
  const guard = new AdminGuard({
    find: findOperator,
    by: operatorsBy,
    get proxied() {
      return hasProxy(proxies) ? 'by a proxy' : 'directly';
    },
  });
  const requests = new WeakMap<Socket, number>();
  routes.set(app, watchRoutes(app));
  app.decorateRequest('operator', '');

  boundBodies(app, REQUEST_TIMEOUT_MS);
  takeTurns(app);
  app.addHook('onRequest', async (request, reply) => {
    setSafetyHeaders(reply);
    const count = (requests.get(request.socket) ?? 0) + 1;
    requests.set(request.socket, count);
    // Node only announces the end of the connection, and keeps it.
    if (count === MAX_REQUESTS) reply.header('connection', 'close');
    const { origin } = request.headers;
    // A page that one node served may read what the others say.
    if (origin !== undefined && request.method === 'GET' && gate.isFromUs(request.raw))
      reply.headers({ 'access-control-allow-origin': origin, vary: 'origin' });
    if (operatorsBy === 'folder' && !isOldMonitor(request) && isThroughProxy(request.raw)) onProxied?.();
    const isForAnyName = isProved(request) || isOldMonitor(request) || isHookRequest(request);
    if (!isForAnyName && !gate.isForUs(request.raw))
      return reply.code(421).send({
        code: 'wrong-host',
        message: 'This server does not answer under that host name; use localhost or its configured address.',
      });
    if (isPartOfOtherPage(request))
      return reply.code(403).send({
        code: 'not-allowed',
        message: 'Pages of other sites may link to this one, and show no part of it.',
      });
    // There is nothing to protect at an unknown address.
    if (!request.is404 && !guard.lets(request, reply, request.routeOptions.config.admits ?? 'operators'))
      return reply;
    request.operator = guard.nameOf(request);
    return undefined;
  });
  app.setNotFoundHandler(async (request, reply) => {
    await reply.code(404).send({
      code: 'not-found',
      message: `There is no ${request.method} ${request.url.slice(0, 200)}; there are the pages / and /cluster, and GET /status, /metrics, /healthz and /readyz.`,
    });
  });
  app.setErrorHandler(async (error, _request, reply) => {
    const status = statusOf(error);
    await reply.code(status).send({
      code: status < 500 ? 'bad-request' : 'internal',
      message:
        status < 500 && error instanceof Error ? error.message : 'The request failed inside this node.',
    });
  });

  app.get('/status', admits('anyone'), (request) => {
    const status = source.status();
    // The hash covers all messages. By comparing it before and after a message, a caller could test guesses of its text.
    return guard.trusts(request) ? status : { ...status, stateHash: '', nodeJs: undefined };
  });
  app.get('/healthz', admits('anyone'), () => ({ alive: true }));
  app.get('/readyz', admits('anyone'), async (_request, reply) => {
    const readiness = source.ready();
    await reply.code(readiness.ready ? 200 : 503).send(readiness);
  });
  if (metrics !== undefined) addMetricsRoute(app, metrics);
  addTargetsRoute(app, source);
  addAdminRoutes(app, admin);
  addRestartRoutes(app, source, admin);
  if (events !== undefined) addEventsRoute(app, events, new ClientAddresses(proxies));
  if (hooks !== undefined) addHookRoute(app, hooks, new ClientAddresses(proxies));
  if (logins !== undefined) addLoginRoutes(app, logins, new ClientAddresses(proxies));
  if (mail !== undefined) addMailRoutes(app, mail);
  if (files !== undefined)
    addFileRoutes(app, { ...files, isFromUs: (request) => gate.isFromUs(request.raw) });
  addWebRoutes(app, siteOfProgram(), () => {
    const people = admin.people?.views();
    return {
      nodes: nodes(),
      registration: people?.registration ?? 'open',
      mayUsersInvite: people?.mayUsersInvite === true,
      company: people?.provider?.name ?? null,
      mail: (people?.mailServer ?? null) === null ? 'none' : 'sent',
    };
  });
  return app;
}

function gateOf({
  address,
  nodes = () => [],
  origins,
}: Pick<HttpServerOptions, 'address' | 'nodes' | 'origins'>): HttpGate {
  return new HttpGate(isWildcardHost(address.host) ? [] : [address.host], nodes, origins);
}

/** An address with many connections only displaces its own. */
function boundConnections(server: Server, most: number): void {
  const places = new FairPlaces<Socket>(most);
  const owners = new WeakMap<Socket, string>();
  const leave = (socket: Socket): void => places.leave(owners.get(socket) ?? '', socket);
  const enter = (socket: Socket): void => {
    const owner = placeOf(socket.remoteAddress ?? '');
    const isFull = places.isFull;
    owners.set(socket, owner);
    places.take(owner, socket);
    if (isFull) places.nextToGo()?.holder.destroy();
  };
  server.on('connection', (socket: Socket) => {
    enter(socket);
    socket.once('close', () => leave(socket));
  });
  // Those are limited by themselves.
  server.on(BUSY, leave);
  server.on(FREE, (socket: Socket) => {
    if (!socket.destroyed) enter(socket);
  });
  // A WebSocket counts as a client of the chat instead.
  server.on('upgrade', (_request: IncomingMessage, socket: Socket) => leave(socket));
}

/** No browser sends a request without a Host header, or one of HTTP/1.0: so it is no page whose name was rebound. */
function isOldMonitor({ headers, raw, routeOptions }: FastifyRequest): boolean {
  const isOfNoBrowser = (headers.host ?? '') === '' || raw.httpVersion === '1.0';
  return isOfNoBrowser && HEALTH_PATHS.has(routeOptions.url ?? '');
}

/**
 * An image or script that a page of another site loads from here. That page cannot read it, but would use up connections and cause work. Our own pages do not
 * ask like this.
 */
const isPartOfOtherPage = ({ headers }: FastifyRequest): boolean =>
  headers['sec-fetch-mode'] === 'no-cors' &&
  (headers['sec-fetch-site'] === 'cross-site' || headers['sec-fetch-site'] === 'same-site');

function setSafetyHeaders(reply: FastifyReply): void {
  reply.headers({
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    'content-security-policy': "default-src 'none'",
  });
}

function statusOf(error: unknown): number {
  const status = error instanceof Error ? (error as { statusCode?: unknown }).statusCode : undefined;
  return typeof status === 'number' && status >= 400 && status < 500 ? status : 500;
}

/** What a node tells Prometheus. */
export interface MetricsSource {
  /** Everything as it is now, in Prometheus' text format. */
  scrape(): Promise<{ readonly type: string; readonly text: string }>;
  /** A request was answered with this status. */
  answered(status: number): void;
}

/**
 * `GET /metrics/targets`: where Prometheus finds all nodes, in the form of `http_sd_configs`. A node that may not know who is a member now answers 503: Prometheus
 * then keeps the list that it has.
 */
function addTargetsRoute(app: FastifyInstance, source: StatusSource): void {
  app.get('/metrics/targets', admits('anyone'), async (_request, reply) => {
    const { ready, why } = source.ready();
    if (!ready)
      return reply.code(503).send({ code: 'unavailable', message: `The members are not known: ${why}.` });
    const targets = source.status().members.filter(({ http }) => http !== '');
    return targets.map(({ id, http }) => ({ targets: [http], labels: { node: id } }));
  });
}

/** `GET /metrics`: for a monitor anywhere, as `/status` is. */
function addMetricsRoute(app: FastifyInstance, metrics: MetricsSource): void {
  app.addHook('onResponse', async (_request, reply) => metrics.answered(reply.statusCode));
  // Requests that arrive during a scrape share it. Otherwise they would all be computed in one turn.
  let scraping: ReturnType<MetricsSource['scrape']> | null = null;
  app.get('/metrics', admits('anyone'), async (_request, reply) => {
    const { type, text } = await (scraping ??= metrics.scrape().finally(() => (scraping = null)));
    return reply.header('content-type', type).send(text);
  });
}
