/*
 * Wraps acme-client, which orders certificates. The library would make its requests with axios. This file
 * sends them through `OutgoingHttps` instead, and limits their time and size. It is loaded only for an order.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { getCACertificates } from 'node:tls';
import acme from 'acme-client';
import { unlessFailed } from '../../base/unless-failed.ts';
import { OutgoingHttps } from '../outgoing/outgoing-https.ts';
import { readLimited } from '../outgoing/read-limited.ts';
import { OrderError, Problem } from './order-failure.ts';

const REQUEST_TIMEOUT_MS = 20_000;

export interface Authority {
  /** The URL of its directory. */
  readonly directory: string;
  /** Ends all requests. */
  readonly signal: AbortSignal;
  readonly nowMs: () => number;
}

interface Session extends Authority {
  readonly https: OutgoingHttps;
}

/** The library has one adapter for the process, so each request finds its order here. */
const sessions = new AsyncLocalStorage<Session>();

acme.axios.defaults.adapter = async (config) => {
  const session = sessions.getStore();
  if (session === undefined) throw new Error('an ACME request was made outside withAuthority');

  const body = typeof config.data === 'string' ? config.data : undefined;
  return { ...(await send(session, new URL(config.url ?? ''), body)), statusText: '', config };
};

/** Lends the library to `work`. Its requests reject with an `OrderError`, and are not repeated. */
export function withAuthority<Result>(
  authority: Authority,
  work: (library: typeof acme) => Promise<Result>,
): Promise<Result> {
  // An organization's own authority is usually known only to the system.
  const ca = [...new Set([...getCACertificates('default'), ...getCACertificates('system')])].join('\n');
  const https = new OutgoingHttps({ connectTimeoutMs: REQUEST_TIMEOUT_MS, ca });
  return sessions.run({ ...authority, https }, () => work(acme));
}

async function send(session: Session, url: URL, body: string | undefined) {
  const response = await session.https.request(url, {
    // The operator chose the directory's host. No other host may reach a private address through the proxy.
    reach: url.origin === new URL(session.directory).origin ? 'any' : 'private-if-direct',
    // The library's HEAD for a nonce becomes a GET (RFC 8555 §7.2). After HEAD, undici would disconnect.
    method: body === undefined ? 'GET' : 'POST',
    headers: body === undefined ? {} : { 'content-type': 'application/jose+json' },
    body,
    signal: AbortSignal.any([session.signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]),
  });
  if (response.kind !== 'answered') throw new OrderError(`${url.host} cannot be reached: ${response.cause}`);

  const content = await readLimited(response.body);
  if (typeof content === 'string') throw new OrderError(`${url.host} ${content}`);

  // `badNonce` is the one error that goes back to the library, which then retries with a new nonce.
  const { status, headers } = response;
  const data = content.toString();
  const { type, detail } = Problem.parse(unlessFailed((): unknown => JSON.parse(data)));
  if (status < 300 || type === 'badNonce') return { status, headers: { ...headers }, data };

  throw new OrderError(`${url.host} answered with status ${status}${detail && ` (${detail})`}`, {
    type,
    cause: type === 'caa' || type === 'dns' ? 'dns' : 'authority',
    retryAfterMs: parseRetryAfter(headers['retry-after'] ?? '', session.nowMs()),
  });
}

/** The header has seconds or a date. Returns 0 if it has neither. */
function parseRetryAfter(header: string, nowMs: number): number {
  const waitMs = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - nowMs;
  return waitMs > 0 ? waitMs : 0;
}
