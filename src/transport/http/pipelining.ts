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
 * Lets the waiting requests of a closed connection be collected. The route of its current request may still
 * run, and Node's listeners on the socket and on that response refer to all of them. So does the response's
 * `_onPendingData`, which is private to Node. A test fails if they are no longer collected.
 */
function dropBacklog(socket: Socket, current: ServerResponse | undefined): void {
  for (const event of ['data', 'end', 'drain', 'close']) socket.removeAllListeners(event);
  if (current !== undefined) Object.assign(current.removeAllListeners('finish'), { _onPendingData() {} });
}

/** Call this before other hooks are added. Over the bound, the connection with the most bytes is closed. */
export function boundPipelining(app: FastifyInstance): void {
  const budget = new ByteBudget(WAITING_BYTES);
  const backlogs = new WeakMap<Socket, { readonly claim: Claim; bytes: number }>();
  const currentResponses = new WeakMap<Socket, ServerResponse>();

  const addToBacklog = (socket: Socket, bytes: number): void => {
    if (socket.destroyed) return;

    let backlog = backlogs.get(socket);
    if (backlog === undefined) {
      const claim = budget.claim(rateLimitKey(socket.remoteAddress ?? ''), () => socket.destroy());
      socket.once('close', () => {
        claim.release();
        dropBacklog(socket, currentResponses.get(socket));
      });
      backlog = { claim, bytes: 0 };
      backlogs.set(socket, backlog);
    }

    backlog.bytes += bytes;
    backlog.claim.resize(backlog.bytes);
  };

  const track = (request: IncomingMessage, response?: ServerResponse): void => {
    const { socket } = request;
    if (response !== undefined && !isWaiting(response)) return void currentResponses.set(socket, response);

    const bytes = headBytes(request) + unreadBytes(request);
    addToBacklog(socket, bytes);
    response?.once('socket', () => {
      currentResponses.set(socket, response);
      addToBacklog(socket, -bytes);
    });
  };

  // Requests that Node refuses by itself wait too: those over the limit per connection, and those with an
  // unknown `Expect`.
  app.server
    .prependListener('request', track)
    .on('dropRequest', (request) => track(request))
    .on('checkExpectation', (request, response) => {
      track(request, response);
      response.writeHead(417).end();
    });

  app.addHook('onRequest', (_request, { raw }, done) => {
    // Node is still assigning the socket during the event, and would finish an immediate response twice.
    if (isWaiting(raw)) raw.once('socket', () => process.nextTick(done));
    else done();
  });
}
