/* One HTTPS request to a push service. */

import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { publicLookup } from '../public-addresses.ts';
import type { PushTarget } from './services.ts';

const TIMEOUT_MS = 10_000;
/** A response is read up to this size, so that the connection can be reused. */
const MAX_ANSWER_BYTES = 16 * 1_024;

/**
 * How a request ended. `unreachable`: there was no connection. `unanswered`: the connection was established,
 * and then broke or stayed silent.
 */
type CallOutcome =
  | { readonly kind: 'answered'; readonly status: number; readonly retryAfterMs: number | null }
  | { readonly kind: 'unreachable' | 'unanswered'; readonly cause: string };

/**
 * Sends one notification, without following redirects. Waits ten seconds for a response. `ca` is
 * the certificate authority in tests.
 */
export function callPushService(
  { url, reach }: PushTarget,
  headers: Readonly<Record<string, string | number>>,
  body: Buffer,
  ca?: string,
): Promise<CallOutcome> {
  return new Promise((resolve) => {
    const call = request(
      url,
      {
        method: 'POST',
        headers: { ...headers, 'content-length': body.length },
        signal: AbortSignal.timeout(TIMEOUT_MS),
        // `publicLookup` refuses a host name that resolves to a private address.
        ...(reach === 'public' && { lookup: publicLookup }),
        ...(ca !== undefined && { ca }),
      },
      (response) => {
        discardBody(response);
        resolve({
          kind: 'answered',
          status: response.statusCode ?? 0,
          retryAfterMs: retryAfterMs(response.headers['retry-after']),
        });
      },
    );

    // The kind of an error depends on whether there was a connection. A reused socket has one from the start.
    let isConnected = false;
    call.on('socket', (socket) => {
      if (call.reusedSocket) isConnected = true;
      else socket.once('secureConnect', () => (isConnected = true));
    });
    call.on('error', ({ message }) =>
      resolve({ kind: isConnected ? 'unanswered' : 'unreachable', cause: message }),
    );
    call.end(body);
  });
}

/** Reads and drops the body of a response. A large one closes the connection instead. */
function discardBody(response: IncomingMessage): void {
  let bytes = 0;
  response.on('data', (piece: Buffer) => {
    bytes += piece.length;
    if (bytes > MAX_ANSWER_BYTES) response.destroy();
  });
  response.on('error', () => undefined);
}

/** Parses `Retry-After`, which holds seconds or a date. */
function retryAfterMs(header: string | undefined): number | null {
  if (header === undefined) return null;
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now();
  return Number.isFinite(ms) ? Math.max(0, ms) : null;
}
