/*
 * HTTP between nodes, on the peer port. It copies uploaded files, and carries a few messages that stay out of
 * the Raft log. `PeerFilesServer` is the server side, and `HttpPeers` the client side. An upload is "unsent"
 * until a chat message refers to it.
 */

import {
  createServer,
  request as httpRequest,
  type ClientRequest,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { connect, type Socket } from 'node:net';
import { getHeapStatistics } from 'node:v8';
import { pipeline } from 'node:stream/promises';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { z } from 'zod';
import type { ConnectionMeter } from '../../base/meters.ts';
import { MIB } from '../../base/units.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import { unlessStopped } from '../../base/unless-stopped.ts';
import {
  FileFolderError,
  isFileId,
  readUpload,
  type FilePeers,
  type FileSource,
  type Upload,
} from '../../uploads/upload.ts';
import type { DiskStall } from '../../disk/stall-watch.ts';
import type { FileInventory, Inventory, InventoryCheck } from '../../uploads/file-inventory.ts';
import type { FileStore } from '../../uploads/file-store.ts';
import { parseAddress } from '../../config/address.ts';
import {
  connectPsk,
  credentialName,
  credentialsToTry,
  includesName,
  type Credentials,
} from '../../secrets/cluster-keys.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { SocketSlots } from '../socket-slots.ts';

/**
 * Carries the cluster ID, which the receiver checks. Web pages cannot send this header, because it requires a
 * CORS preflight.
 */
const CLUSTER_HEADER = 'conclave-cluster';
/**
 * Names the node that a request is for. A successor may have the address of the node that it replaces, and
 * must not answer in its name.
 */
const NODE_HEADER = 'conclave-node';
/** Carries the `InventoryCheck`. */
const CHECK_HEADER = 'conclave-check';
/** Carries a file's metadata, as a trailer if that is only known at the end. */
const UPLOAD_HEADER = 'conclave-upload';
/** The checksum of the requested file, as two uploads may have the same ID. */
const CHECKSUM_HEADER = 'conclave-checksum';
/** The path at which a node reports its heap limit. */
const HEAP_PATH = '/heap';
const HEAP_HEADER = 'conclave-heap';
const HEAP_TIMEOUT_MS = 3_000;
/** The path at which a node lists its files. */
const INVENTORY_PATH = '/inventory';
/** Enough for about three million files, each listed as both held and unverified. */
const MAX_INVENTORY_BYTES = 256 * MIB;
/** Pairs of a file's ID and its size. */
const Sizes = z.array(z.tuple([z.string(), z.number()])).transform((entries) => new Map(entries));
const InventoryBody = z.object({
  held: Sizes,
  arriving: Sizes,
  unverified: Sizes.optional(),
  beyondRepair: z.array(z.string()),
  problem: z.string().nullable(),
});
/**
 * The timeout of requests that must be encrypted, with which a node asks a peer to hash a password. It is
 * long enough for an overloaded machine, because after a timeout the hash would be computed a second time.
 */
const CONFIDENTIAL_TIMEOUT_MS = 20_000;
/**
 * The idle timeout between nodes. It is long, because a file is relayed while a client uploads it, and that
 * client may pause.
 */
const PEER_IDLE_TIMEOUT_MS = 60_000;

/** The limit for connections. Each other node has 64 uploads at most, and some fetches and messages. */
const MAX_CONNECTIONS = 512;

const FILE_PATH = /^\/([0-9a-f]{32})$/;

/**
 * Serves files to the other nodes over HTTP on the peer port, secured like all connections there. `PUT /ID`
 * stores a file, and `GET /ID` fetches it. `HEAD /ID` checks for an upload that no message refers to yet.
 * `GET /heap` returns this node's heap limit, and `GET /inventory` lists its files.
 */
export class PeerFilesServer {
  readonly #store: FileStore;
  readonly #clusterId: () => string | null;
  readonly #inventory: FileInventory | undefined;
  readonly #self: NodeId | undefined;
  readonly #diskStall: DiskStall | undefined;
  readonly #server: Server;
  readonly #slots = new SocketSlots(MAX_CONNECTIONS);
  /** Handlers of one-way messages from peers, by path. They must not throw. */
  readonly messageHandlers = new Map<string, (body: string) => void>();
  /** Handlers of read-only requests, by path. Each returns the body of the response. */
  readonly queryHandlers = new Map<string, () => string>();
  /** Handlers of requests that must be encrypted, by path. Each resolves with the body of the response. */
  readonly confidentialHandlers = new Map<string, (body: string) => Promise<string>>();

  constructor(
    store: FileStore,
    clusterId: () => string | null,
    inventory?: FileInventory,
    self?: NodeId,
    diskStall?: DiskStall,
  ) {
    this.#self = self;
    this.#diskStall = diskStall;
    this.#store = store;
    this.#inventory = inventory;
    this.#clusterId = clusterId;
    this.#server = createServer({ requestTimeout: 0 }, (request, response) => {
      this.#handle(request, response).catch((error: unknown) => fail(response, error));
    });
    this.#server.setTimeout(PEER_IDLE_TIMEOUT_MS);
  }

  get meter(): ConnectionMeter {
    return this.#slots.meter;
  }

  readonly serve = (socket: Socket): void => {
    this.#slots.admit(socket);
    this.#server.emit('connection', socket);
  };

  close(): Promise<void> {
    this.#server.closeAllConnections();
    return Promise.resolve();
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const clusterId = this.#clusterId();
    if (clusterId === null || request.headers[CLUSTER_HEADER] !== clusterId) return respond(response, 403);

    const addressee = request.headers[NODE_HEADER];
    if (this.#self !== undefined && addressee !== encodeURIComponent(this.#self))
      return respond(response, 421);

    const path = request.url ?? '';
    if (path === HEAP_PATH) {
      response.setHeader(HEAP_HEADER, getHeapStatistics().heap_size_limit);
      return respond(response, 204);
    }
    const inventory = this.#inventory;
    if (path === INVENTORY_PATH && inventory !== undefined) {
      const check = request.headers[CHECK_HEADER] === 'checksums' ? 'checksums' : 'sizes';
      const { held, arriving, unverified, ...rest } = await this.#unlessStalled(() => inventory.list(check));
      const sizes = { held: [...held], arriving: [...arriving], unverified: unverified && [...unverified] };
      return void response.end(JSON.stringify({ ...sizes, ...rest }));
    }

    const queryHandler = this.queryHandlers.get(path);
    if (queryHandler !== undefined) return void response.end(queryHandler());

    if (request.method === 'PUT') {
      const messageHandler = this.messageHandlers.get(path);
      if (messageHandler !== undefined) return receiveMessage(request, response, messageHandler);

      const confidentialHandler = this.confidentialHandlers.get(path);
      if (confidentialHandler !== undefined)
        return answerConfidential(request, response, confidentialHandler);
    }

    // Any other path must be a file's ID.
    const id = FILE_PATH.exec(path)?.[1];
    if (!isFileId(id)) return respond(response, 404);
    return this.#unlessStalled(() => this.#handleFile(id, request, response));
  }

  /** Fails as soon as this node's disk hangs, so that the peer can turn to another node. */
  #unlessStalled<Value>(work: () => Promise<Value>): Promise<Value> {
    return this.#diskStall?.unlessStalled(work) ?? work();
  }

  async #handleFile(id: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    switch (request.method) {
      case 'HEAD': {
        const { [CHECKSUM_HEADER]: checksum = null } = request.headers;
        const isHere = await this.#store.holdsUnsent(id, checksum === null ? null : String(checksum));
        return respond(response, isHere ? 200 : 404);
      }
      case 'PUT':
        // The metadata comes in a trailer, so the store asks for it after it has read the body.
        await this.#store.receiveCopy(id, request, () => parseUploadHeader(request.trailers[UPLOAD_HEADER]));
        return respond(response, 204);
      default:
        return this.#sendFile(id, response);
    }
  }

  async #sendFile(id: string, response: ServerResponse): Promise<void> {
    const file = await (this.#inventory ?? this.#store).open(id);
    if (file === null) return respond(response, 404);

    response.setHeader(UPLOAD_HEADER, encodeURIComponent(JSON.stringify(file.upload)));
    response.setHeader('content-length', file.upload.bytes);
    // `pipeline` leaves its source open if the peer has already disconnected.
    await pipeline(file.body, response).finally(() => file.body.destroy());
  }
}

/** Passes a one-way message to its handler. */
async function receiveMessage(
  request: IncomingMessage,
  response: ServerResponse,
  handle: (body: string) => void,
): Promise<void> {
  const body = await readText(request);
  if (body === null) return respond(response, 413);

  handle(body);
  respond(response, 204);
}

/** Responds with the handler's answer, but only over an encrypted connection. */
async function answerConfidential(
  request: IncomingMessage,
  response: ServerResponse,
  handle: (body: string) => Promise<string>,
): Promise<void> {
  if (!(request.socket instanceof TLSSocket)) return respond(response, 403);

  const body = await readText(request);
  if (body === null) return respond(response, 413);

  response.end(await handle(body));
}

const MAX_TEXT_BYTES = 1_024 * 1_024;

/** Reads a body as text; null if it is too long. */
async function readText(request: IncomingMessage, maxBytes = MAX_TEXT_BYTES): Promise<string | null> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > maxBytes) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** Parses a file's metadata from a header or trailer. */
function parseUploadHeader(header: string | readonly string[] | undefined) {
  return unlessFailed(() => readUpload(decodeURIComponent(String(header ?? ''))));
}

function respond(response: ServerResponse, status: number): void {
  response.writeHead(status).end();
}

function fail(response: ServerResponse, error: unknown): void {
  if (response.headersSent) return void response.destroy();

  const isDiskFull = error instanceof FileFolderError && error.code === 'full';
  response.writeHead(isDiskFull ? 507 : 500, { connection: 'close' }).end();
}

interface HttpPeersOptions {
  /** The `host:port` of a node's peer port; null if unknown. */
  readonly addressOf: (node: NodeId) => string | null;
  /** The credentials for connections, tried in this order. The kind `plain` is unencrypted TCP. */
  readonly credentials: () => readonly Credentials[];
  readonly clusterId: () => string | null;
}

const CONNECT_TIMEOUT_MS = 3_000;

/**
 * Copies files to and from the other nodes. Each transfer has its own connection, so it never delays log
 * replication.
 */
export class HttpPeers implements FilePeers {
  readonly #options: HttpPeersOptions;
  /** The open connections, with the names of their credentials. */
  readonly #sockets = new Map<Socket, string>();
  #state: 'open' | 'closed' = 'open';

  constructor(options: HttpPeersOptions) {
    this.#options = options;
  }

  /** Aborts all transfers, as a large file would keep the process running for minutes. */
  close(): void {
    this.#state = 'closed';
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  /** Call this when the credentials have changed. Transfers that use removed ones fail. */
  credentialsChanged(): void {
    const current = this.#options.credentials();
    for (const [socket, name] of this.#sockets)
      if (!includesName(current, name)) socket.destroy(new Error('the keys of the cluster have changed'));
  }

  /**
   * Streams a file to another node. `source` yields the bytes, and finally returns the metadata, which is
   * sent in a trailer. Rejects unless the node has stored the file.
   */
  async send(to: NodeId, id: string, source: FileSource): Promise<void> {
    const request = await this.#beginRequest(to, 'PUT', id);
    try {
      request.setHeader('trailer', UPLOAD_HEADER);

      const responsePromise = responseOf(request);
      // A response that arrives before the body has ended is a refusal. Then nothing more is sent.
      const refused = responsePromise.then((response) => {
        throw new Error(`answered ${response.statusCode}`);
      });
      const unlessRefused = unlessStopped(refused);

      let next = await source.next();
      while (next.done !== true) {
        if (!request.write(next.value)) await unlessRefused(once(request, 'drain'));
        next = await unlessRefused(source.next());
      }

      // The generator has returned, so `next.value` is now the metadata.
      request.addTrailers({ [UPLOAD_HEADER]: encodeURIComponent(JSON.stringify(next.value)) });
      request.end();
      const { statusCode } = (await responsePromise).resume();
      if (statusCode !== 204) throw new Error(`answered ${statusCode}`);
    } catch (error) {
      request.destroy();
      throw error;
    } finally {
      // The source may still be waiting for bytes.
      source.return(undefined as never).catch(() => undefined);
    }
  }

  /** Whether a node has this upload, to which no message refers yet. */
  async holdsUnsent(node: NodeId, id: string, checksum: string | null): Promise<boolean> {
    const request = await this.#beginRequest(node, 'HEAD', id);
    if (checksum !== null) request.setHeader(CHECKSUM_HEADER, checksum);
    request.end();
    return (await responseOf(request)).resume().statusCode === 200;
  }

  /** Downloads a file and its metadata from a node; null if the node does not have it. */
  async fetch(
    from: NodeId,
    id: string,
  ): Promise<{ readonly upload: Upload; readonly body: Readable } | null> {
    const request = await this.#beginRequest(from, 'GET', id);
    request.end();
    const response = await responseOf(request);

    const upload = parseUploadHeader(response.headers[UPLOAD_HEADER]);
    if (response.statusCode === 200 && upload !== null) return { upload, body: response };

    response.destroy();
    if (response.statusCode === 404) return null;
    throw new Error(`answered ${response.statusCode}`);
  }

  /** Lists a node's files. */
  async inventoryOf(node: NodeId, check: InventoryCheck): Promise<Inventory> {
    const request = await this.#beginRequest(node, 'GET', INVENTORY_PATH.slice(1));
    request.setHeader(CHECK_HEADER, check);
    const response = await responseOf(request.end());
    const body = await readText(response, MAX_INVENTORY_BYTES);

    if (response.statusCode !== 200 || body === null) throw new Error(`answered ${response.statusCode}`);
    return InventoryBody.parse(JSON.parse(body));
  }

  /** Returns a node's heap limit in bytes. Rejects if the node does not report it within a few seconds. */
  async heapOf(node: NodeId): Promise<number> {
    const request = await this.#beginRequest(node, 'GET', HEAP_PATH.slice(1));
    request.setTimeout(HEAP_TIMEOUT_MS).end();
    const bytes = Number((await responseOf(request)).resume().headers[HEAP_HEADER]);
    if (!Number.isSafeInteger(bytes)) throw new Error(`${node} does not say how much memory it has`);
    return bytes;
  }

  /** Calls a peer's handler in `queryHandlers`, and resolves with its response. Rejects if it has none. */
  async query(node: NodeId, path: string): Promise<string> {
    const request = await this.#beginRequest(node, 'GET', path.slice(1));
    const response = await responseOf(request.end());
    const body = await readText(response);

    if (response.statusCode !== 200 || body === null) throw new Error(`answered ${response.statusCode}`);
    return body;
  }

  /** Sends a one-way message to a peer's handler in `messageHandlers`. Rejects if the path has no handler. */
  async sendMessage(to: NodeId, path: string, text: string): Promise<void> {
    const request = await this.#beginRequest(to, 'PUT', path.slice(1));
    request.end(text);
    const { statusCode } = (await responseOf(request)).resume();
    if (statusCode !== 204) throw new Error(`answered ${statusCode}`);
  }

  /**
   * Calls a peer's `confidentialHandlers` handler, and resolves with its response. Rejects instead of using
   * an unencrypted connection.
   */
  async requestConfidential(to: NodeId, path: string, text: string): Promise<string> {
    const credentials = () => this.#options.credentials().filter(({ kind }) => kind !== 'plain');
    if (credentials().length === 0) throw new Error('the cluster has no secret');

    const request = await this.#beginRequest(to, 'PUT', path.slice(1), credentials);
    const deadline = setTimeout(() => request.destroy(new Error('timed out')), CONFIDENTIAL_TIMEOUT_MS);
    try {
      const response = await responseOf(request.end(text));
      const body = await readText(response);
      if (response.statusCode !== 200 || body === null) throw new Error(`answered ${response.statusCode}`);
      return body;
    } finally {
      clearTimeout(deadline);
    }
  }

  /** Connects to a node and begins a request, which the caller must end. */
  async #beginRequest(
    node: NodeId,
    method: string,
    resource: string,
    credentials = this.#options.credentials,
  ): Promise<ClientRequest> {
    const socket = await this.#connect(node, credentials);
    const request = httpRequest({
      method,
      path: `/${resource}`,
      headers: {
        [CLUSTER_HEADER]: this.#options.clusterId() ?? '',
        [NODE_HEADER]: encodeURIComponent(node),
        connection: 'close',
      },
      createConnection: () => socket,
    });

    // Errors are handled where the response is awaited.
    request.on('error', () => undefined);
    return request.setTimeout(PEER_IDLE_TIMEOUT_MS, () => request.destroy(new Error('fell silent')));
  }

  async #connect(node: NodeId, credentials: () => readonly Credentials[]): Promise<Socket> {
    const address = parseAddress(this.#options.addressOf(node) ?? '');
    if (address === undefined) throw new Error(`the address of ${node} is not known`);

    // A failed handshake spoils its connection, so each credential gets a new one.
    let lastError: unknown;
    for (const credential of credentialsToTry(credentials)) {
      if (this.#state === 'closed') throw new Error('this node stops');

      const tcp = connect({ ...address, noDelay: true });
      this.#sockets.set(tcp, credentialName(credential));
      tcp.once('close', () => this.#sockets.delete(tcp));

      try {
        await untilOpen(tcp, 'connect');
        return credential.kind === 'plain'
          ? tcp
          : await untilOpen(connectPsk(tcp, credential.key), 'secureConnect');
      } catch (error) {
        tcp.destroy();
        lastError = error;
      }
    }
    throw lastError;
  }
}

async function untilOpen<Opening extends Socket>(socket: Opening, event: string): Promise<Opening> {
  await once(socket, event, { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
  // `http` handles errors from here on. This listener keeps an error from being thrown before it takes over.
  socket.on('error', () => undefined);
  return socket;
}

async function responseOf(request: ClientRequest): Promise<IncomingMessage> {
  const responsePromise = once(request, 'response') as Promise<[IncomingMessage]>;
  responsePromise.catch(() => undefined);
  return (await responsePromise)[0];
}
