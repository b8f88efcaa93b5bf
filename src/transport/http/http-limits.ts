/* Protects the HTTP server from overload, with limits on request bodies and handler time. */

import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';

/**
 * If a response is sent before the request's body is read, the client gets this much time, and may send this
 * many more bytes.
 */
const GRACE_MS = 2_000;
const GRACE_BYTES = 64 * 1_024;

/** Requests whose route reads and limits the body itself. */
const handledBodies = new WeakSet<IncomingMessage>();
export const markBodyAsHandled = (request: IncomingMessage): void => void handledBodies.add(request);

/** The timer of each body that is still arriving. While it is paused, it does nothing when it fires. */
const bodyTimeouts = new WeakMap<IncomingMessage, { readonly timer: NodeJS.Timeout; isPaused: boolean }>();

/** Suspends the timeout of a body while a file in it is stored. The returned function restarts it. */
export function pauseBodyTimeout(request: IncomingMessage): () => void {
  const timeout = bodyTimeouts.get(request);
  if (timeout === undefined) return () => undefined;
  timeout.isPaused = true;
  return () => {
    timeout.isPaused = false;
    bodyTimeouts.get(request)?.timer.refresh();
  };
}

/**
 * Limits the time and bytes spent on reading request bodies.
 * @param timeoutMs the timeout for a body. The time in which a file is stored does not count.
 */
export function boundBodies(app: FastifyInstance, timeoutMs: number): void {
  app.addHook('onRequest', async ({ raw }) => {
    if (!hasBody(raw)) return;

    const timeout = {
      timer: setTimeout(() => {
        if (!timeout.isPaused) raw.destroy();
      }, timeoutMs),
      isPaused: false,
    };
    bodyTimeouts.set(raw, timeout);

    const stopWaiting = (): void => {
      bodyTimeouts.delete(raw);
      clearTimeout(timeout.timer);
    };
    raw.once('end', stopWaiting).once('close', stopWaiting);
  });

  // A response before the end of the body closes the connection. Otherwise Node would read the whole body of
  // a refused request.
  app.addHook('onSend', ({ raw }, reply, payload, done) => {
    const isRead = !hasBody(raw) || raw.complete || raw.readableEnded || handledBodies.has(raw);
    if (isRead) return done(null, payload);

    reply.header('connection', 'close');
    const hasKnownLength = typeof payload === 'string' || Buffer.isBuffer(payload);
    if (!hasKnownLength) return done(null, payload);

    // The response is sent as a stream that ends a little later. Its length tells the client that it is
    // complete before that.
    reply.header('content-length', Buffer.byteLength(payload));
    return done(null, Readable.from(sendThenLinger(payload, raw), { objectMode: false }));
  });
}

/** The time that one budget allows per iteration of the event loop. */
const TURN_MS = 5;

/**
 * Returns a function that runs work at once, or in a later iteration if this one has used up the budget. The
 * first work of an iteration starts the budget.
 */
export function turnBudget(): (work: () => void) => void {
  let budgetEndMs: number | null = null;
  const admit = (work: () => void): void => {
    if (budgetEndMs === null) {
      budgetEndMs = performance.now() + TURN_MS;
      // The next iteration starts a new budget. This callback runs before any work that is put off below.
      setImmediate(() => (budgetEndMs = null));
      work();
    } else if (performance.now() < budgetEndMs) work();
    else setImmediate(admit, work);
  };
  return admit;
}

/** Gives all handlers one time budget. Otherwise a burst of requests would block the event loop. */
export function limitHandlerTime(app: FastifyInstance): void {
  const admit = turnBudget();
  app.addHook('preHandler', (_request, _reply, done) => admit(done));
}

/** The memory besides the text, for a request with its response, and for each header name or value. */
const REQUEST_OVERHEAD_BYTES = 4_096;
const HEADER_OVERHEAD_BYTES = 32;
/** Node stops reading a body that nobody consumes once it has this much: a full buffer, and one more read. */
const MAX_UNREAD_BYTES = 128 * 1_024;

/** Estimates the memory of a request without its body. */
export const headBytes = ({ url = '', rawHeaders }: IncomingMessage): number =>
  rawHeaders.reduce(
    (bytes, text) => bytes + text.length + HEADER_OVERHEAD_BYTES,
    REQUEST_OVERHEAD_BYTES + url.length,
  );

/** The most that `headBytes` can be for a head of this length. Node keeps about 2,000 names and values. */
export const maxHeadBytes = (length: number): number =>
  REQUEST_OVERHEAD_BYTES + length + 2_100 * HEADER_OVERHEAD_BYTES;

/** The most that Node holds of a body before a route reads it. */
export const unreadBytes = ({ headers }: IncomingMessage): number =>
  headers['transfer-encoding'] === undefined
    ? Math.min(Number(headers['content-length']) || 0, MAX_UNREAD_BYTES)
    : MAX_UNREAD_BYTES;

/**
 * Events that routes emit on the HTTP server, with a socket as the argument. They change how that socket
 * counts against the limit for connections:
 * - From `TRANSFER_STARTED` to `TRANSFER_ENDED`, it counts against the limit for uploads instead.
 * - After `CODE_ACCEPTED`, it has sent a webhook's code, and counts apart from its address's other sockets.
 * - From `WEB_SOCKET_ACCEPTED` on, it counts against the limit of its service instead, such as the chat's.
 */
export const TRANSFER_STARTED = 'conclave.busy';
export const TRANSFER_ENDED = 'conclave.free';
export const CODE_ACCEPTED = 'conclave.webhook';
export const WEB_SOCKET_ACCEPTED = 'conclave.web-socket';

const hasBody = ({ headers }: IncomingMessage): boolean =>
  (headers['content-length'] ?? '0') !== '0' || headers['transfer-encoding'] !== undefined;

/**
 * Sends the payload, then keeps the connection open briefly. After an immediate close, many clients would
 * report an error instead of the response.
 */
async function* sendThenLinger(
  payload: string | Buffer,
  raw: IncomingMessage,
): AsyncGenerator<string | Buffer> {
  yield payload;

  await new Promise<void>((resolve) => {
    let bytes = 0;
    const stopWaiting = (): void => {
      clearTimeout(timer);
      resolve();
    };
    const timer = setTimeout(stopWaiting, GRACE_MS);
    raw.once('end', stopWaiting).once('close', stopWaiting).once('error', stopWaiting);

    // Drop what still arrives, up to a limit.
    raw.on('data', (chunk: Buffer) => {
      bytes += chunk.byteLength;
      if (bytes > GRACE_BYTES) raw.pause();
    });
  });
}
