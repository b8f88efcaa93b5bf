/*
 * A client may send requests without waiting for the responses. Node would read and handle them all at once,
 * so that one connection could hold a hundred bodies or open files. Here they are handled in order, and those
 * that wait have a bound in bytes.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyInstance } from 'fastify';
import { rateLimitKey } from '../pipe/rate-limits.ts';
import { ByteBudget, type Claim } from './byte-budget.ts';
import { headBytes, unreadBytes } from './http-limits.ts';

const WAITING_BYTES = { perOwner: 8 * 2 ** 20, total: 16 * 2 ** 20 };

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

/** The requests of one connection that wait behind its current one. */
interface Backlog {
  readonly claim: Claim;
  bytes: number;
}

/** Counts the bytes of waiting requests. Over the bound, the connection with the most bytes is closed. */
class Backlogs {
  readonly #budget = new ByteBudget(WAITING_BYTES);
  readonly #bySocket = new WeakMap<Socket, Backlog>();
  readonly #currentResponses = new WeakMap<Socket, ServerResponse>();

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

    const backlog = this.#bySocket.get(socket) ?? this.#begin(socket);
    backlog.bytes += bytes;
    backlog.claim.resize(backlog.bytes);
  }

  /** Creates the empty backlog of a connection, which lasts until the connection closes. */
  #begin(socket: Socket): Backlog {
    const claim = this.#budget.claim(rateLimitKey(socket.remoteAddress ?? ''), () => socket.destroy());
    socket.once('close', () => {
      claim.release();
      dropBacklog(socket, this.#currentResponses.get(socket));
    });

    const backlog = { claim, bytes: 0 };
    this.#bySocket.set(socket, backlog);
    return backlog;
  }
}

/** Makes each request wait for those before it on its connection. Call this before other hooks are added. */
export function boundPipelining(app: FastifyInstance): void {
  const backlogs = new Backlogs();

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
