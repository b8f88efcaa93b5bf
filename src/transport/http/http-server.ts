/*
 * The HTTP server of a node. `buildHttpApp` sets up the checks that every request passes, and adds the
 * routes, most of which are in the `…-routes.ts` files. `startHttpServer` adds WebSockets and connection
 * limits, and listens.
 */

import { createServer, type Server, type Socket } from 'node:net';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import fastify from 'fastify';
import type { ConnectionMeter, QueueMeter } from '../../base/meters.ts';
import { MAX_ENCODED_NAME_LENGTH } from '../../chat/text/file-address.ts';
import { formatAddress, isWildcardHost, type Address } from '../../config/address.ts';
import { isLoopback } from '../../config/ip-address.ts';
import type { FindOperator } from '../../secrets/cluster-keys.ts';
import { MAX_ARRIVALS } from '../../uploads/arrivals.ts';
import { ListenError } from '../listen-error.ts';
import {
  AdminGuard,
  admits,
  isAuthenticated,
  enableKeyAuth,
  watchRoutes,
  type OperatorRules,
  type Route,
} from './admin/admin-guard.ts';
import { addAdminRoutes } from './admin/admin-routes.ts';
import type { AdminSource } from './admin/admin-source.ts';
import { AbandonedRequests } from './abandoned-requests.ts';
import { HttpSlots } from './connection-slots.ts';
import { boundBodies, limitHandlerTime, maxHeadBytes } from './http-limits.ts';
import { Backlogs, boundPipelining } from './pipelining.ts';
import { EventSockets, addEventsRoute, eventMetersOf, type EventStream } from './event-routes.ts';
import { addFileRoutes, type FileRouteSource } from './file-routes.ts';
import { addFloorGate } from './floor-gate.ts';
import { BodyLanes, hasWaitingBody } from '../webhooks/waiting-bodies.ts';
import type { HookSource } from '../webhooks/webhook-senders.ts';
import { addHookRoutes, isHookRequest, withoutStraySlashes } from '../webhooks/webhooks.ts';
import type { SingleSignOn } from '../sso/single-sign-on.ts';
import { addLoginRoutes, addMailRoutes, type MailSource } from './login-routes.ts';
import {
  ClientAddresses,
  HttpGate,
  isOriginOf,
  senderOf,
  type ProxyRules,
  type SiteNode,
} from './http-gate.ts';
import type { StatusSource } from '../../status/node-status.ts';
import { addRestartRoutes } from './admin/restart-routes.ts';
import type { IrcServer } from '../irc/irc-server.ts';
import type { PipeServer } from '../pipe/pipe-server.ts';
import {
  ircSocketHandler,
  openWebSockets,
  pipeSocketHandler,
  type SocketHandler,
  type WebSocketQueues,
} from './web-sockets.ts';
import { addWebRoutes, createSiteLoader } from './web-routes.ts';
import { HIDDEN_REFUSAL, isFromOutside, isHidden } from './hidden-routes.ts';
import { plainWebSocketRefusal, turnAwayPlainRequest } from './plain-requests.ts';
import type { PlainPorts } from '../plain-ports.ts';
import { handleExceptions } from './route-exceptions.ts';
import { RequestExceptions } from '../request-exceptions.ts';

export interface HttpServerOptions {
  /** Where to listen. Port 0 picks a free port. The host is also accepted in the `Host` header. */
  readonly address: Address;
  /** The IP addresses to listen on. The default is the first address that the host resolves to. */
  readonly listenHosts?: readonly string[];
  /** Additional IP addresses whose connections are passed to `accept`. */
  readonly extraHosts?: readonly string[];
  readonly source: StatusSource;
  /** Why a node that is ready should leave its users to another; null if it should not. */
  readonly reasonToStepBack?: (asker: 'keepalived' | 'proxy') => Promise<string | null>;
  readonly admin: AdminSource;
  /** Gets the exceptions of requests. By default, they are only counted. */
  readonly exceptions?: RequestExceptions;
  /** For Prometheus. */
  readonly metrics?: MetricsSource;
  /** This node's events, for web pages. */
  readonly events?: EventStream;
  /** Where browsers reach the nodes, this one included. */
  readonly nodes?: () => readonly SiteNode[];
  /** The nodes at their `http` addresses, even if they have public URLs. */
  readonly directNodes?: () => readonly SiteNode[];
  /** Whether the routes in `hidden-routes.ts` are refused from outside. */
  readonly hidesCluster?: () => boolean;
  /** Who may use this port without encryption. By default, everybody may. */
  readonly plainPorts?: PlainPorts;
  /** Under `conclave up`, the command that restarts a node; otherwise null. */
  readonly restartCommand?: string | null;
  /**
   * Other origins of the nodes' pages, such as `http://192.0.2.11:8001` beside a public URL. A page may have
   * been opened there before that URL was set.
   */
  readonly origins?: () => readonly string[];
  /** Where accounts may be created without a password. */
  readonly openAccounts?: () => 'everywhere' | 'loopback' | 'nowhere';
  /** Who can reach the server. `startHttpServer` provides it. */
  readonly reach?: () => 'loopback' | 'network';
  /** The operators' keys. */
  readonly findOperator?: FindOperator | undefined;
  /**
   * What the operator keys are derived from: the cluster's `secret` or a file in the node's data `folder`.
   * The default is `secret` if `findOperator` is given.
   */
  readonly operatorKeySource?: OperatorRules['keySource'];
  /** The operator's proxies in front of this server. */
  readonly proxies?: ProxyRules;
  /**
   * Beyond this limit, the address with the most connections loses its oldest one, so that idle connections
   * cannot block new requests.
   */
  readonly maxConnections: number;
  /** Incoming webhooks. */
  readonly hooks?: HookSource;
  /** Single sign-on. */
  readonly logins?: SingleSignOn;
  /** The confirmation and unsubscribe links in emails. */
  readonly mail?: MailSource;
  /** Uploads and downloads. */
  readonly files?: Omit<FileRouteSource, 'isFromUs' | 'isFromOperator'> | undefined;
  /** The chat's line protocol (its fields are separated by pipes) over WebSocket, for web pages. */
  readonly pipe?: PipeServer;
  /** IRC over WebSocket, for IRC clients in browsers. */
  readonly irc?: IrcServer;
}

/** A listening HTTP server. */
export interface HttpServer {
  /** The bound address, with the actual port. */
  readonly address: Address;
  /** Serves a connection that another listener accepted. */
  accept(socket: Socket): void;
  meters(): HttpMeters;
  close(): Promise<void>;
}

/** What the server holds. `node/monitoring/node-meters.ts` describes each meter. */
export interface HttpMeters {
  readonly connections: ConnectionMeter;
  readonly uploadingCount: number;
  readonly eventSockets: ConnectionMeter;
  readonly pipelining: QueueMeter;
  readonly abandoned: QueueMeter;
  readonly bodies: BodyLanes['meters'];
  readonly eventStreams: QueueMeter;
  readonly pongs: QueueMeter;
  readonly unfinishedMessages: QueueMeter;
}

const REQUEST_TIMEOUT_MS = 10_000;
const MAX_HEADER_BYTES = 16 * 1_024;
const MAX_BODY_BYTES = 16 * 1_024;
/** The limit of requests per connection. The last response has `Connection: close`. */
const MAX_REQUESTS_PER_SOCKET = 100;
/**
 * The health checks, which simple monitoring programs may request without a valid `Host` header. They reveal
 * nothing to web pages.
 */
const HEALTH_PATHS = new Set(['/healthz', '/readyz']);

/**
 * Serves the web pages, `/status`, `/metrics`, `/healthz`, `/readyz` and the admin routes.
 * @throws {ListenError} if the address cannot be listened on.
 */
export async function startHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const { address, findOperator, listenHosts = [address.host], extraHosts = [] } = options;
  const isLoopbackOnly = [...listenHosts, ...extraHosts].every(isLoopback);
  // Who can reach the server: only programs on this machine, or also others, directly or through a proxy.
  const reach = () => (isLoopbackOnly && !hasProxy(options.proxies) ? 'loopback' : 'network');

  const queues = createQueues(options, options.maxConnections);
  const app = buildHttpApp({ ...options, reach }, queues);
  const closePendingHandshakes = findOperator && enableKeyAuth(app.server, findOperator, REQUEST_TIMEOUT_MS);
  const slots = new HttpSlots(app.server, options.maxConnections);
  const { eventSockets, controlFrames, unfinished } = addWebSockets(app.server, options, reach);

  const meters = (): HttpMeters => ({
    connections: slots.meter,
    uploadingCount: slots.uploadingCount,
    pipelining: queues.backlogs.meter,
    abandoned: queues.abandoned.meter,
    bodies: queues.lanes.meters,
    pongs: controlFrames.meter,
    unfinishedMessages: unfinished.meter,
    ...eventMetersOf(options.events),
  });

  const accept = (socket: Socket): void => void app.server.emit('connection', socket);
  const listeners: Server[] = [];
  const close = async (): Promise<void> => {
    closePendingHandshakes?.();
    eventSockets?.close();
    for (const listener of listeners) listener.close();
    await app.close();
  };

  // The first host decides the port, which matters if the system picks it. The others then use the same.
  const [host = address.host, ...others] = listenHosts;
  try {
    await app.listen({ host, port: address.port });
    const bound = app.server.address();
    const port = typeof bound === 'object' && bound !== null ? bound.port : address.port;
    for (const other of others) listeners.push(await openListener(app.server, other, port));
    return { address: { host: address.host, port }, accept, meters, close };
  } catch (cause) {
    await close();
    throw new ListenError(formatAddress(address), cause);
  }
}

/**
 * Serves `/pipe`, `/irc` and `/events` over WebSocket, as far as the options have these services.
 * The caller must close `eventSockets`.
 */
function addWebSockets(
  server: FastifyInstance['server'],
  options: HttpServerOptions,
  reach: () => 'loopback' | 'network',
): WebSocketQueues & { readonly eventSockets: EventSockets | undefined } {
  const { pipe, irc, events, proxies, plainPorts } = options;
  const addresses = new ClientAddresses(proxies);

  const handlers = new Map<string, SocketHandler>();
  if (pipe !== undefined) handlers.set('/pipe', pipeSocketHandler({ pipe, reach, addresses }));
  if (irc !== undefined) handlers.set('/irc', ircSocketHandler({ irc, reach, addresses }));
  const eventSockets = events && new EventSockets(events, addresses);
  if (eventSockets !== undefined) handlers.set('/events', eventSockets.open);

  const gate = createGate(options);
  const queues = openWebSockets(
    server,
    (request) =>
      options.hidesCluster?.() === true && isHidden(request)
        ? [403, HIDDEN_REFUSAL]
        : (gate.webSocketRefusal(request) ??
          (plainPorts ? plainWebSocketRefusal(plainPorts, request) : null)),
    handlers,
    addresses,
    options.exceptions,
  );
  return { ...queues, eventSockets };
}

/** Listens on an additional address, and passes its connections to `server`. */
function openListener(server: Server, host: string, port: number): Promise<Server> {
  const listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
    server.emit('connection', socket),
  );
  return new Promise((resolve, reject) => {
    listener.once('error', reject).listen({ host, port }, () => resolve(listener));
  });
}

const hasProxy = (proxies: ProxyRules = {}): boolean => (proxies.publicUrls ?? []).length > 0;

/** Returns all routes of an application, and who may use each. */
export const routesOf = (app: FastifyInstance): readonly Route[] => routesByApp.get(app) ?? [];

const routesByApp = new WeakMap<FastifyInstance, readonly Route[]>();

type HttpAppOptions = Omit<HttpServerOptions, 'maxConnections'>;

/** The places in which a request can wait. */
interface RequestQueues {
  /** Behind an earlier request of its connection. */
  readonly backlogs: Backlogs;
  /** In its route, after its client has gone. */
  readonly abandoned: AbandonedRequests;
  /** In the queues for the bodies of webhook requests. */
  readonly lanes: BodyLanes;
}

function createQueues({ proxies }: HttpAppOptions, maxConnections: number): RequestQueues {
  // This lookup serves every route, so it must not warn about proxies. The routes that need an address do.
  const addresses = new ClientAddresses({
    get httpProxies() {
      return proxies?.httpProxies ?? [];
    },
  });

  // Up to `MAX_ARRIVALS` uploads in progress do not count against `maxConnections`.
  const maxConnected = maxConnections + MAX_ARRIVALS;
  const abandoned = new AbandonedRequests(addresses, maxConnected, maxHeadBytes(MAX_HEADER_BYTES));
  return { backlogs: new Backlogs(), abandoned, lanes: new BodyLanes() };
}

/** Builds the Fastify application without listening, so that tests can call `inject`. */
export function buildHttpApp(options: HttpAppOptions, queues = createQueues(options, 0)): FastifyInstance {
  const app = createFastify();
  const gate = createGate(options);
  const guard = createGuard(options);
  routesByApp.set(app, watchRoutes(app));
  app.decorateRequest('operator', '');

  // Fastify runs hooks in the order in which they were added. The limits come first, so that they also cover
  // the requests that the checks refuse.
  boundPipelining(app, queues.backlogs);
  boundBodies(app, REQUEST_TIMEOUT_MS);
  queues.abandoned.watch(app, hasWaitingBody);
  limitHandlerTime(app);
  addRequestChecks(app, options, gate, guard);
  addFloorGate(app, options.admin);
  addNotFoundHandler(app);
  handleExceptions(app, options.exceptions ?? new RequestExceptions());

  addMonitoringRoutes(app, options, guard);
  addAdminRoutes(app, options.admin);
  addRestartRoutes(app, options.source, options.admin);
  addServiceRoutes(app, options, gate, guard, queues.lanes);
  addPageRoutes(app, options);
  return app;
}

function createFastify(): FastifyInstance {
  return fastify({
    logger: false,
    bodyLimit: MAX_BODY_BYTES,
    // Uploads may take long; `boundBodies` ends other slow requests.
    requestTimeout: 0,
    connectionTimeout: REQUEST_TIMEOUT_MS,
    forceCloseConnections: true,
    // For a URL that cannot be parsed.
    frameworkErrors: (error, _request, reply: FastifyReply) => {
      setSafetyHeaders(reply);
      // No hook runs for this request, so nothing else limits its body.
      reply.header('connection', 'close');
      void reply.code(400).send({ code: 'bad-request', message: error.message });
    },
    rewriteUrl: ({ url = '/' }) => withoutStraySlashes(url),
    // The longest parameter is a file's name.
    routerOptions: { maxParamLength: MAX_ENCODED_NAME_LENGTH },
    maxRequestsPerSocket: MAX_REQUESTS_PER_SOCKET,
    http: { maxHeaderSize: MAX_HEADER_BYTES, headersTimeout: REQUEST_TIMEOUT_MS, requireHostHeader: false },
  });
}

function createGate({ address, nodes = () => [], origins }: HttpAppOptions): HttpGate {
  return new HttpGate(isWildcardHost(address.host) ? [] : [address.host], nodes, origins);
}

function createGuard({ findOperator, operatorKeySource }: HttpAppOptions): AdminGuard {
  const keySource = operatorKeySource ?? (findOperator === undefined ? 'folder' : 'secret');
  return new AdminGuard({ find: findOperator, keySource });
}

/**
 * Adds the hook that every request passes before its route. The `gate` checks the headers `Host` and
 * `Origin`, and the `guard` checks that the caller may use the route.
 */
function addRequestChecks(
  app: FastifyInstance,
  options: HttpAppOptions,
  gate: HttpGate,
  guard: AdminGuard,
): void {
  const requestCounts = new WeakMap<Socket, number>();

  app.addHook('onRequest', async (request, reply) => {
    setSafetyHeaders(reply);

    // Close the connection after its last permitted request. Node's `maxRequestsPerSocket` only sends the
    // header `Connection: close`, and leaves the connection open.
    const count = (requestCounts.get(request.socket) ?? 0) + 1;
    requestCounts.set(request.socket, count);
    if (count === MAX_REQUESTS_PER_SOCKET) reply.header('connection', 'close');

    // A page served by one node may read the responses of the others.
    const { origin } = request.headers;
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    if (origin !== undefined && isRead && gate.hasAllowedOrigin(request.raw))
      reply.headers({ 'access-control-allow-origin': origin, vary: 'origin' });

    if (needsHostCheck(request) && !gate.hasAllowedHost(request.raw))
      return reply.code(421).send({
        code: 'wrong-host',
        message: 'This server does not answer under that host name; use localhost or its configured address.',
      });
    if (isCrossSiteEmbed(request))
      return reply.code(403).send({
        code: 'not-allowed',
        message: 'Pages of other sites may link to this one, and show no part of it.',
      });

    // An unknown path needs no authorization. The guard sends its refusal itself.
    if (!request.is404 && !guard.allows(request, reply, request.routeOptions.config.admits ?? 'operators'))
      return reply;

    if (options.hidesCluster?.() === true && isHidden(request.raw, request.routeOptions.url))
      return reply.code(403).send({ code: 'not-allowed', message: HIDDEN_REFUSAL });
    if (options.plainPorts && turnAwayPlainRequest(options.plainPorts, request, reply)) return reply;

    request.operator = guard.operatorName(request);
    return undefined;
  });
}

/**
 * Whether `Host` must be checked against DNS rebinding. That attack needs a web page, and a page has no
 * operator key or webhook code, and sends no legacy health check.
 */
const needsHostCheck = (request: FastifyRequest): boolean =>
  !(isAuthenticated(request) || isLegacyHealthCheck(request) || isHookRequest(request));

function addNotFoundHandler(app: FastifyInstance): void {
  app.setNotFoundHandler(async (request, reply) => {
    await reply.code(404).send({
      code: 'not-found',
      message: `There is no ${request.method} ${request.url.slice(0, 200)}; there are the pages / and /cluster, and GET /status, /metrics, /healthz and /readyz.`,
    });
  });
}

/** Adds `/status`, the health checks, and the routes for Prometheus. */
function addMonitoringRoutes(app: FastifyInstance, options: HttpAppOptions, guard: AdminGuard): void {
  const { source, metrics } = options;
  app.get('/status', admits('anyone'), (request) => {
    const status = source.status();
    if (guard.isOperator(request)) return status;

    // `stateHash` covers all messages. By comparing it before and after a message, an untrusted caller could
    // test guesses of its text. The URL of an ACME directory can have an account's token.
    const siteCertificate = status.siteCertificate && { ...status.siteCertificate, directory: undefined };
    return { ...status, stateHash: '', nodeJs: undefined, siteCertificate };
  });

  app.get('/healthz', admits('anyone'), () => ({ alive: true }));
  app.get('/readyz', admits('anyone'), async (request, reply) => {
    const readiness = await readinessFor(request.query as ReadyQuery, options);
    await reply.code(readiness.ready ? 200 : 503).send(readiness);
  });

  if (metrics !== undefined) addMetricsRoute(app, metrics);
  addTargetsRoute(app, source);
}

interface ReadyQuery {
  /** `ok` from a proxy. It acts on one failed check, and would otherwise give up all nodes in an election. */
  readonly election?: unknown;
  /** `address` from keepalived. */
  readonly for?: unknown;
}

async function readinessFor(
  query: ReadyQuery,
  { source, reasonToStepBack }: HttpAppOptions,
): Promise<ReturnType<StatusSource['ready']>> {
  const election = query.election === 'ok' ? 'ok' : undefined;
  const asker = query.for === 'address' ? 'keepalived' : election && 'proxy';

  const why = asker === undefined ? null : ((await reasonToStepBack?.(asker)) ?? null);
  const readiness = source.ready(election);
  return readiness.ready && why !== null ? { ready: false, why } : readiness;
}

/** Adds the routes of each optional service that the options have. */
function addServiceRoutes(
  app: FastifyInstance,
  options: HttpAppOptions,
  gate: HttpGate,
  guard: AdminGuard,
  lanes: BodyLanes,
): void {
  const { events, hooks, logins, mail, files, proxies } = options;
  if (events !== undefined) addEventsRoute(app, events, new ClientAddresses(proxies));
  if (hooks !== undefined) addHookRoutes(app, hooks, new ClientAddresses(proxies), lanes);
  if (logins !== undefined) addLoginRoutes(app, logins, new ClientAddresses(proxies));
  if (mail !== undefined) addMailRoutes(app, mail);
  if (files !== undefined)
    addFileRoutes(app, {
      ...files,
      isFromUs: (request) => gate.hasAllowedOrigin(request.raw),
      isFromOperator: (request) => guard.isOperator(request),
    });
}

/** Adds the web pages. What a page is told about the cluster is read anew for each request. */
function addPageRoutes(app: FastifyInstance, options: HttpAppOptions): void {
  const { admin, nodes = () => [], directNodes = nodes, restartCommand = null } = options;
  addWebRoutes(app, createSiteLoader(), (request) => {
    const people = admin.people.views();
    const openAccounts = options.openAccounts?.();
    const sender = senderOf(request.raw);
    const isLocal = options.reach?.() === 'loopback' && !sender.isThroughProxy;

    // The cluster page reads each node's events, which a hidden cluster refuses at its public URLs. If the
    // page itself was served at one, those URLs lead straight to the nodes, as the published ports of
    // containers do.
    const hidesCluster = options.hidesCluster?.() === true;
    const publicNodes = nodes().filter(({ isPublic }) => isPublic);
    const isAtPublicUrl = isOriginOf(publicNodes, `http://${request.headers.host}`);
    const needsDirectNodes = hidesCluster && request.url.split('?')[0] === '/cluster' && !isAtPublicUrl;

    return {
      nodes: needsDirectNodes ? directNodes() : nodes(),
      isClusterHidden: hidesCluster && isFromOutside(request.raw),
      // The command names folders of this machine, and is of no use elsewhere.
      restartCommand: sender.isOwnMachine && !sender.isThroughProxy ? restartCommand : null,
      registration: people.registration,
      mayUsersInvite: people.mayUsersInvite,
      providerName: people.provider?.name ?? null,
      mail: people.mailServer === null ? 'none' : 'sent',
      teamName: people.teamName,
      isPasswordOptional: openAccounts === 'everywhere' || (openAccounts === 'loopback' && isLocal),
      isSsoRequired: people.isSsoRequired,
      isSsoRequiredOfAll: people.access.isSsoRequiredOfAll,
      loginDays: people.access.loginDays,
    };
  });
}

/**
 * Whether this is a health check without a Host header, or in HTTP/1.0. No browser sends those, so it cannot
 * be DNS rebinding.
 */
function isLegacyHealthCheck({ headers, raw, routeOptions }: FastifyRequest): boolean {
  const isNonBrowser = (headers.host ?? '') === '' || raw.httpVersion === '1.0';
  return isNonBrowser && HEALTH_PATHS.has(routeOptions.url ?? '');
}

/**
 * Whether another site's page is loading this URL as an image or script. It could not read the response, but
 * would use up connections and cause work. Our own pages never send such requests.
 */
const isCrossSiteEmbed = ({ headers }: FastifyRequest): boolean =>
  headers['sec-fetch-mode'] === 'no-cors' &&
  (headers['sec-fetch-site'] === 'cross-site' || headers['sec-fetch-site'] === 'same-site');

function setSafetyHeaders(reply: FastifyReply): void {
  reply.headers({
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    'content-security-policy': "default-src 'none'",
  });
}

/** The node's Prometheus metrics. */
export interface MetricsSource {
  /** Returns the current values in Prometheus' text format. */
  scrape(): Promise<{ readonly type: string; readonly text: string }>;
  /** Counts a response with this status. */
  countResponse(status: number): void;
}

/**
 * `GET /metrics/targets` lists all nodes for Prometheus' `http_sd_configs`. A node whose member list may be
 * stale responds with 503, so that Prometheus keeps its previous list.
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

/** `GET /metrics` is open to anyone, like `/status`. */
function addMetricsRoute(app: FastifyInstance, metrics: MetricsSource): void {
  app.addHook('onResponse', async (_request, reply) => metrics.countResponse(reply.statusCode));
  // Requests that arrive during a scrape share its result. Otherwise each would compute its own, and together
  // they would block the event loop.
  let scraping: ReturnType<MetricsSource['scrape']> | null = null;
  app.get('/metrics', admits('anyone'), async (_request, reply) => {
    scraping ??= metrics.scrape().finally(() => (scraping = null));
    const { type, text } = await scraping;
    return reply.header('content-type', type).send(text);
  });
}
