/*
 * Responds to the exceptions of routes. The default is status 500, which leaves open whether the request has
 * changed anything. A route that knows when it submits its command gives a final refusal until then. That
 * matters most for webhooks, whose senders repeat a request after status 500.
 */

import { Readable } from 'node:stream';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { RequestExceptions } from '../request-exceptions.ts';

/** Sends a refusal in the form of a route's API. */
type Refuse = (reply: FastifyReply, message: string) => void;

export const BUG_REFUSAL =
  'Nothing was done: the request hit a bug in Conclave. Report it with the log of this node.';

/** The codes with which Node's streams fail when their client disconnects. */
const DISCONNECT_CODES: ReadonlySet<unknown> = new Set([
  'ECONNRESET',
  'EPIPE',
  'ERR_STREAM_PREMATURE_CLOSE',
  'ABORT_ERR',
]);

/** The requests that have certainly submitted nothing so far. */
const unsubmitted = new WeakMap<FastifyRequest, Refuse>();

/**
 * Makes an exception a final refusal of this request. A route that submits a command must then call
 * `markSubmitted`, or it could refuse a request that has taken effect.
 */
export function refuseOnException(request: FastifyRequest, refuse: Refuse = sendBadRequest): void {
  unsubmitted.set(request, refuse);
}

/** Records that a command of this request was passed to the log, and so may take effect. */
export function markSubmitted(request: FastifyRequest): void {
  unsubmitted.delete(request);
}

export function handleExceptions(app: FastifyInstance, exceptions: RequestExceptions): void {
  app.setErrorHandler((error, request, reply) => {
    if (isClientError(error)) return sendBadRequest(reply, error.message, error.statusCode);

    // Only a bug gets a final refusal. A failed system call, such as a write to a broken disk, is none,
    // because it may succeed later or on another node.
    const isBug = report(exceptions, error, request) === 'contained' && !('syscall' in Object(error));
    const refuse = unsubmitted.get(request);
    if (isBug && refuse !== undefined) refuse(reply, BUG_REFUSAL);
    else
      void reply
        .code(500)
        .type('application/json')
        .send({ code: 'internal', message: 'The request failed inside this node.' });
  });

  // Once a streamed response has begun, Fastify skips the error handler, and only closes the connection.
  app.addHook('onSend', (request, reply, payload, done) => {
    // Only a stream of JSON is reported. A download or a backup breaks off on purpose if its file is damaged.
    if (payload instanceof Readable && String(reply.getHeader('content-type')).includes('json'))
      payload.once('error', (error) => {
        if (reply.raw.headersSent) report(exceptions, error, request);
      });
    done();
  });
}

/** Reports an exception, unless the client has left. A `contained` one fails only this request. */
function report(
  exceptions: RequestExceptions,
  error: unknown,
  request: FastifyRequest,
): 'contained' | 'fatal' | 'client-left' {
  if (DISCONNECT_CODES.has(Object(error).code)) return 'client-left';

  // The URL may contain names and secret codes, so only the route's pattern is logged.
  return exceptions.report(error, `${request.method} ${request.routeOptions.url ?? 'an unknown route'}`);
}

function sendBadRequest(reply: FastifyReply, message: string, status = 400): void {
  void reply.code(status).send({ code: 'bad-request', message });
}

/** Whether the error stands for a status from 400 to 499, as Fastify's does for malformed JSON. */
function isClientError(error: unknown): error is Error & { readonly statusCode: number } {
  const status: unknown = Object(error).statusCode;
  return error instanceof Error && typeof status === 'number' && status >= 400 && status < 500;
}
