/*
 * The local web server of `conclave up`. It serves the cluster page, and runs the actions of its buttons,
 * such as killing or pausing a node. The buttons need a session, which the page gets for the token in a
 * one-time link that `up` prints.
 * The classes in the second half merge the event streams of all nodes into the one stream that the page
 * reads.
 */

import { randomUUID } from 'node:crypto';
import { get, type ClientRequest, type IncomingMessage } from 'node:http';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import fastify from 'fastify';
import type { WebSocket } from 'ws';
import { z } from 'zod';
import { MIB } from '../../base/units.ts';
import { CONTROL_ACTIONS, type NodeInfoMessage, type ControlsMessage } from '../../status/cluster-events.ts';
import { addWebRoutes, type Site } from '../../transport/http/web-routes.ts';
import { openWebSockets, type Refusal, type SocketHandler } from '../../transport/http/web-sockets.ts';
import type { NodeControls, LinkTokens } from './node-controls.ts';
import { isAllowedHost } from '../../transport/http/http-gate.ts';
import { dialAddress, parseAddress } from '../../config/address.ts';

type Controls = Pick<NodeControls, 'nodes' | 'onChange' | 'act'>;

interface ButtonsServerOptions {
  readonly controls: Controls;
  readonly tokens: LinkTokens;
  /** Returns each node's HTTP address (`host:port`), for reading its event stream. */
  readonly streams: () => readonly { readonly id: string; readonly http: string }[];
  /** Renders the page of `conclave replay`. Rejects with a message for the operator. */
  readonly replay: () => Promise<string>;
  /** Locates the files of the built web page. */
  readonly findSite: () => Promise<Site>;
  /** Called when a one-time link has been used. */
  readonly onLinkUsed: () => void;
}

export interface ButtonsServer {
  readonly port: number;
  close(): Promise<void>;
}

const MAX_BODY_BYTES = 1_024;
/** The delay before a lost stream is reopened. */
const RETRY_MS = 300;
const TokenBody = z.strictObject({ token: z.string().max(100) });
const Action = z.enum(CONTROL_ACTIONS);

/** Starts the server on a free port, for browsers on this machine only. */
export async function startButtonsServer(options: ButtonsServerOptions): Promise<ButtonsServer> {
  const app = buildButtonsApp(options);
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  return { port: Number(new URL(url).port), close: () => app.close() };
}

/** Builds the app without listening, so that tests can use `inject`. */
export function buildButtonsApp({
  controls,
  tokens,
  streams,
  replay,
  findSite,
  onLinkUsed,
}: ButtonsServerOptions): FastifyInstance {
  const app = fastify({ logger: false, bodyLimit: MAX_BODY_BYTES, forceCloseConnections: true });
  app.addHook('onRequest', async (request, reply) => {
    reply.headers({ 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' });
    const why = rejectionReason(request);
    if (why !== null) await reply.code(403).send({ code: 'not-allowed', message: why });
  });

  app.get('/', (_request, reply) => reply.redirect('/cluster'));

  const relay = (output: RelayOutput): (() => void) => relayStreams({ controls, streams }, output);
  app.get('/events', (_request, reply) => {
    serveEvents(reply, relay);
    return reply;
  });
  serveWebSockets(app, relay);

  // Only operators may see recordings. A link cannot carry a header and must not expose the session, so the
  // path has its own secret. The page learns it together with its session.
  const replayPath = `/replay/${randomUUID()}`;
  app.post('/session', async (request, reply) => {
    const body = TokenBody.safeParse(request.body);
    const session = body.success ? tokens.redeem(body.data.token) : null;
    if (session === null)
      return reply.code(403).send({ code: 'not-allowed', message: 'This link has already been used.' });
    onLinkUsed();
    return { session, replay: replayPath };
  });

  app.get(replayPath, async (_request, reply) => {
    try {
      const page = await replay();
      return await reply.type('text/html; charset=utf-8').send(page);
    } catch (error) {
      return reply
        .code(503)
        .type('text/plain; charset=utf-8')
        .send((error as Error).message);
    }
  });

  app.post<{ Params: { id: string; action: string } }>('/nodes/:id/:action', async (request, reply) => {
    const session = /^Bearer (.+)$/.exec(request.headers.authorization ?? '')?.[1];
    if (session === undefined || !tokens.isSession(session))
      return reply
        .code(401)
        .send({ code: 'no-session', message: 'Open the link that conclave up printed last.' });

    const action = Action.safeParse(request.params.action);
    if (!action.success) return reply.callNotFound();
    const answer = await controls.act(request.params.id, action.data);
    if (answer.kind === 'done') return { code: 'done' };
    return reply.code(409).send({ code: 'refused', message: answer.why });
  });

  addWebRoutes(app, findSite, () => ({ nodes: [], registration: 'open' }));
  return app;
}

/** Serves the merged stream as server-sent events, for browsers that cannot open a WebSocket. */
function serveEvents(reply: FastifyReply, relay: (output: RelayOutput) => () => void): void {
  reply.header('content-type', 'text/event-stream').hijack();
  const { raw } = reply;
  raw.writeHead(200, reply.getHeaders() as Record<string, string>);
  raw.write(`retry: ${RETRY_MS}\n\n`);
  const stopRelay = relay({
    // Node 26.10 may never emit a response's `drain` after a string that is not ASCII, so this writes bytes.
    write: (json) => raw.write(Buffer.from(`data: ${json}\n\n`)),
    onceReady: (callback) => raw.once('drain', callback),
  });
  raw.on('error', () => {});
  raw.once('close', stopRelay);
}

/**
 * Serves the merged stream over WebSockets, which do not count against a browser's limit of six connections.
 */
function serveWebSockets(app: FastifyInstance, relay: (output: RelayOutput) => () => void): void {
  const sockets = new Set<WebSocket>();
  const handler: SocketHandler = (socket, tcp) => {
    const stopRelay = relay({
      write: (json) => {
        socket.send(json);
        return !tcp.writableNeedDrain;
      },
      onceReady: (callback) => tcp.once('drain', callback),
    });

    sockets.add(socket);
    socket.on('error', () => {});
    socket.once('close', () => {
      sockets.delete(socket);
      stopRelay();
    });
  };

  openWebSockets(app.server, upgradeRefusal, new Map([['/events', handler]]));
  app.addHook('preClose', async () => {
    for (const socket of sockets) socket.terminate();
  });
}

function upgradeRefusal({ headers, method = '' }: IncomingMessage): Refusal | null {
  const why = rejectionReason({ headers, method });
  return why === null ? null : [403, why];
}

/**
 * Relays the streams of all nodes as one, together with the state of their buttons. @returns a function that
 * stops it.
 */
function relayStreams(
  { controls, streams }: Pick<ButtonsServerOptions, 'controls' | 'streams'>,
  output: RelayOutput,
): () => void {
  const relay = new StreamRelay(output);
  const sendControls = (): void => relay.send({ kind: 'controls', nodes: controls.nodes });
  sendControls();
  for (const { id, http } of streams()) relay.addNode(id, http);
  const unsubscribe = controls.onChange(sendControls);
  return () => {
    unsubscribe();
    relay.close();
  };
}

/**
 * Returns why a request is rejected, or null. The Host header must name this machine, which prevents DNS
 * rebinding. The Origin header must be this server's own, which keeps out other pages.
 */
export function rejectionReason({
  headers,
  method,
}: Pick<FastifyRequest, 'headers' | 'method'>): string | null {
  if (!isAllowedHost(headers.host, [])) return 'This server accepts requests only for localhost.';
  const ownOrigin = `http://${headers.host ?? ''}`;
  const { origin } = headers;
  if (origin !== undefined && origin.toLowerCase() !== ownOrigin.toLowerCase())
    return 'Requests from other web pages are not allowed.';
  return method !== 'GET' && origin === undefined ? 'Only the cluster page can control the nodes.' : null;
}

interface RelayOutput {
  /** Writes one whole message. Returns false to signal backpressure. */
  write(json: string): boolean;
  /** Calls back once, when the output can accept more. */
  onceReady(callback: () => void): void;
}

/**
 * Merges the streams of all nodes into one, because browsers open only six connections per address. For a
 * slow reader it pauses the nodes' streams, and the nodes handle the backpressure.
 */
class StreamRelay {
  readonly #output: RelayOutput;
  readonly #sources = new Map<string, NodeStream>();
  /** The sources that are paused until the reader catches up. */
  readonly #paused = new Set<NodeStream>();
  #state: 'open' | 'closed' = 'open';

  constructor(output: RelayOutput) {
    this.#output = output;
  }

  /** Starts reading this node's stream, and those of all members that it lists. `http` is `host:port`. */
  addNode(node: string, http: string): void {
    const address = parseAddress(http);
    if (address === undefined || this.#sources.has(node) || this.#state === 'closed') return;
    const { host, port } = dialAddress(address);
    // The host of an IPv6 address is passed without its brackets.
    const source = new NodeStream(host.replace(/^\[|\]$/g, ''), port, {
      event: (text) => this.#forward(text, source),
      link: (state) => this.send({ kind: 'link', node, state }),
    });
    this.#sources.set(node, source);
    source.open();
  }

  /** Writes a message that comes from this server and not from a node. */
  send(message: ControlsMessage): void {
    this.#output.write(JSON.stringify(message));
  }

  close(): void {
    this.#state = 'closed';
    for (const source of this.#sources.values()) source.close();
  }

  #forward(event: string, source: NodeStream): void {
    const json = event.slice('data: '.length);
    // An `about` event lists the cluster's members, which may include new nodes.
    if (json.startsWith('{"kind":"about"'))
      for (const { id, http } of (JSON.parse(json) as NodeInfoMessage).members) this.addNode(id, http);

    const hasRoom = this.#output.write(json);
    if (hasRoom) return;

    // The first source to be paused arranges for all to be resumed.
    if (this.#paused.size === 0) this.#output.onceReady(() => this.#resumeSources());
    this.#paused.add(source);
    source.pause();
  }

  #resumeSources(): void {
    const waiting = [...this.#paused];
    this.#paused.clear();
    for (const source of waiting) source.resume();
  }
}

interface NodeStreamEvents {
  /** Called with each complete server-sent event. */
  event(text: string): void;
  /** Called when the connection to the node opens or closes. */
  link(state: 'open' | 'closed'): void;
}

/** The event stream of one node. It reconnects until it is closed. */
class NodeStream {
  readonly #host: string;
  readonly #port: number;
  readonly #events: NodeStreamEvents;
  #request: ClientRequest | null = null;
  #response: IncomingMessage | null = null;
  #timer: NodeJS.Timeout | undefined;
  /** The state of the connection to the node, as last reported to `link`. */
  #connectionState: 'unknown' | 'open' | 'closed' = 'unknown';
  /** `closed` once the owner has called `close`, which ends the reconnecting. */
  #state: 'open' | 'closed' = 'open';

  constructor(host: string, port: number, events: NodeStreamEvents) {
    this.#host = host;
    this.#port = port;
    this.#events = events;
  }

  open(): void {
    const splitter = new EventSplitter();
    this.#request = get({ host: this.#host, port: this.#port, path: '/events', agent: false }, (response) => {
      this.#response = response.setEncoding('utf8');
      if (response.statusCode === 200) this.#setConnectionState('open');
      response.on('data', (text: string) => {
        for (const event of splitter.push(text)) this.#events.event(event);
      });
    })
      .on('error', () => {})
      .on('close', () => this.#onEnded());
  }

  pause(): void {
    this.#response?.pause();
  }

  resume(): void {
    this.#response?.resume();
  }

  close(): void {
    this.#state = 'closed';
    clearTimeout(this.#timer);
    this.#request?.destroy();
  }

  #onEnded(): void {
    if (this.#state === 'closed') return;
    this.#response = null;
    this.#setConnectionState('closed');
    this.#timer = setTimeout(() => this.open(), RETRY_MS);
  }

  #setConnectionState(state: 'open' | 'closed'): void {
    if (this.#connectionState === state) return;
    this.#connectionState = state;
    this.#events.link(state);
  }
}

/** The size limit for one event, far above any real one. */
const MAX_EVENT_LENGTH = MIB;

/** Splits a stream of server-sent events into complete events. */
export class EventSplitter {
  #incomplete = '';

  /** Adds a chunk, and returns the events that it completes, without their trailing blank lines. */
  push(text: string): readonly string[] {
    const events = `${this.#incomplete}${text}`.split('\n\n');
    this.#incomplete = events.pop() ?? '';
    // No node sends events this long.
    if (this.#incomplete.length > MAX_EVENT_LENGTH) this.#incomplete = '';
    return events.filter((event) => event.startsWith('data: '));
  }
}
