/* The HTTPS requests to push services. */

import type { Readable } from 'node:stream';
import { OutgoingHttps, type RequestFailure } from '../outgoing/outgoing-https.ts';
import type { PushTarget } from './services.ts';

const TIMEOUT_MS = 10_000;
/** A response is read up to this size, so that the connection can be reused. */
const MAX_ANSWER_BYTES = 16 * 1_024;

type CallOutcome =
  | { readonly kind: 'answered'; readonly status: number; readonly retryAfterMs: number | null }
  | RequestFailure;

/** Creates the connections for `callPushService`. `ca` is the certificate authority in tests. */
export const pushConnections = (ca?: string): OutgoingHttps =>
  new OutgoingHttps({ connectTimeoutMs: TIMEOUT_MS, ca });

/** Sends one notification, without following redirects. Waits ten seconds for a response. */
export async function callPushService(
  https: OutgoingHttps,
  { url, reach }: PushTarget,
  headers: Readonly<Record<string, string>>,
  body: Buffer,
  wallTimeMs: () => number,
): Promise<CallOutcome> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const outcome = await https.request(url, { reach, method: 'POST', headers, body, signal });
  if (outcome.kind !== 'answered') return outcome;

  discardBody(outcome.body);
  const { kind, status } = outcome;
  return { kind, status, retryAfterMs: retryAfterMs(outcome.headers['retry-after'], wallTimeMs()) };
}

/** Reads and drops the body of a response. A large one closes the connection instead. */
function discardBody(body: Readable): void {
  let bytes = 0;
  body.on('data', (piece: Buffer) => {
    bytes += piece.length;
    if (bytes > MAX_ANSWER_BYTES) body.destroy();
  });
}

/** Parses `Retry-After`, which holds seconds or a date. */
function retryAfterMs(header: string | undefined, nowMs: number): number | null {
  if (header === undefined) return null;
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - nowMs;
  return Number.isFinite(ms) ? Math.max(0, ms) : null;
}
