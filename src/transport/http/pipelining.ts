/*
 * A client may send requests without waiting for the responses. Node would read and handle them all at once,
 * so that one connection could hold a hundred bodies or open files. Here they are handled in order, and those
 * that wait have a bound in bytes.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyInstance } from 'fastify';
import { FairQueue } from '../../base/fair-queue.ts';
import type { QueueMeter } from '../../base/meters.ts';
import { MIB } from '../../base/units.ts';
import { rateLimitKey } from '../../config/ip-address.ts';
import { headBytes, unreadBytes } from './http-limits.ts';

const MAX_WAITING_BYTES = 16 * MIB;
const MAX_WAITING_BYTES_PER_ADDRESS = MAX_WAITING_BYTES / 2;

/** Node gives a response its socket when the responses before it have been sent. */
const isWaiting = (response: ServerResponse): boolean => response.socket === null;

/**
 * Lets the garbage collector free the waiting requests of a closed connection. The route of its current
 * request may still run, which keeps the socket and the `current` response alive. Node's listeners on these
 * two refer to all waiting requests, and so does the response's private `_onPendingData`. This removes those
 * references. A test fails if the requests are no longer freed.
 */
function dropBacklog(socket: Socket, current: ServerResponse | undefined): void {
  for (const event of ['data', 'end', 'drain', 'close']) socket.removeAllListeners(event);
  if (current !== undefined) Object.assign(current.removeAllListeners('finish'), { _onPendingData() {} });
}

/**
 * Counts the backlog of each connection: the requests that wait behind its current one. Over a bound,
 * the address with the most bytes loses its largest backlog, and that connection is closed.
 */
export class Backlogs {
  readonly #queue = new FairQueue<Socket>({
    limitBytes: MAX_WAITING_BYTES,
    ownerLimitBytes: MAX_WAITING_BYTES_PER_ADDRESS,
    drops: 'largest',
    onDropped: (socket) => socket.destroy(),
  });
  /** The size of the backlog of each connection that has ever had one. */
  readonly #bytesBySocket = new WeakMap<Socket, number>();
  readonly #currentResponses = new WeakMap<Socket, ServerResponse>();

  get meter(): QueueMeter {
    return this.#queue.meter;
  }

  /** Counts a request until its turn comes. Without a `response`, it counts until its connection closes. */
  track(request: IncomingMessage, response?: ServerResponse): void {
    const { socket } = request;
    if (response !== undefined && !isWaiting(response)) {
      this.#currentResponses.set(socket, response);
      return;
    }

    const bytes = headBytes(request) + unreadBytes(request);
    this.#add(socket, bytes);
    response?.once('socket', () => {
      this.#currentResponses.set(socket, response);
      this.#add(socket, -bytes);
    });
  }

  #add(socket: Socket, bytes: number): void {
    if (socket.destroyed) return;
    if (!this.#bytesBySocket.has(socket)) socket.once('close', () => this.#onClosed(socket));

    const backlogBytes = (this.#bytesBySocket.get(socket) ?? 0) + bytes;
    this.#bytesBySocket.set(socket, backlogBytes);

    if (backlogBytes === 0) this.#queue.delete(socket);
    else if (this.#queue.has(socket)) this.#queue.resize(socket, backlogBytes);
    else this.#queue.add(socket, { owner: rateLimitKey(socket.remoteAddress ?? '') }, backlogBytes);
  }

  #onClosed(socket: Socket): void {
    this.#queue.delete(socket);
    dropBacklog(socket, this.#currentResponses.get(socket));
  }
}

/** Makes each request wait for those before it on its connection. Call this before other hooks are added. */
export function boundPipelining(app: FastifyInstance, backlogs: Backlogs): void {
  // Requests that Node refuses by itself wait too: those over the limit per connection, and those with an
  // unknown `Expect`.
  app.server
    .prependListener('request', (request, response) => backlogs.track(request, response))
    .on('dropRequest', (request) => backlogs.track(request))
    .on('checkExpectation', (request, response) => {
      backlogs.track(request, response);
      response.writeHead(417).end();
    });

  app.addHook('onRequest', (_request, { raw }, done) => {
    // A waiting request goes on one tick after its response gets the socket. During that event, Node is still
    // assigning the socket, and would finish an immediate response twice.
    if (isWaiting(raw)) raw.once('socket', () => process.nextTick(done));
    else done();
  });
}
