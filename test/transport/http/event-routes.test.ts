/*
 * `GET /events` streams a node's events to the cluster page as server-sent events. A slow reader may miss
 * `replaceable` messages, but not `needed` ones.
 */

import { once } from 'node:events';
import { get, type ClientRequest, type IncomingMessage } from 'node:http';
import type { FastifyInstance } from 'fastify';
import fastify from 'fastify';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { addEventsRoute, type StreamListener } from '../../../src/transport/http/event-routes.ts';
import { until } from '../../support/until.ts';

/** The origin of a page that another node of this cluster serves. */
const OWN_PAGE = 'http://localhost:8002';

let app: FastifyInstance;
let port: number;
let listeners: Set<StreamListener>;
let requests: ClientRequest[];

beforeEach(async () => {
  listeners = new Set();
  requests = [];
  app = fastify({ forceCloseConnections: true });
  // Sets the CORS header, as the real server does for pages served by the cluster's nodes.
  app.addHook('onRequest', async ({ headers }, reply) => {
    if (headers.origin === OWN_PAGE) reply.header('access-control-allow-origin', OWN_PAGE);
  });
  addEventsRoute(app, {
    subscribe: (listener) => {
      listeners.add(listener);
      listener('{"kind":"about"}', 'needed');
      return () => listeners.delete(listener);
    },
  });
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  port = Number(new URL(url).port);
});

afterEach(async () => {
  for (const request of requests) request.destroy();
  await app.close();
});

async function openStream(headers: Readonly<Record<string, string>> = {}): Promise<IncomingMessage> {
  const request = get({ host: '127.0.0.1', port, path: '/events', headers });
  request.on('error', () => {});
  requests.push(request);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return response.setEncoding('utf8');
}

describe('GET /events', () => {
  it('streams the initial message and later events, and unsubscribes on disconnect', async () => {
    const response = await openStream();
    let text = '';
    response.on('data', (chunk: string) => {
      text += chunk;
    });
    expect(response.headers['content-type']).toBe('text/event-stream');
    await until('the first message has arrived', async () => text.includes('data: {"kind":"about"}\n\n'));
    for (const listener of listeners) listener('{"kind":"sample"}', 'replaceable');
    await until('the second message has arrived', async () => text.includes('data: {"kind":"sample"}\n\n'));
    requests[0]?.destroy();
    await until('the reader is unsubscribed', async () => listeners.size === 0);
  });

  it("allows the origins of the cluster's nodes, and answers 403 to others", async () => {
    const own = await openStream({ origin: OWN_PAGE });
    expect([own.statusCode, own.headers['access-control-allow-origin']]).toEqual([200, OWN_PAGE]);
    const foreign = await openStream({ origin: 'http://evil.example' });
    expect([foreign.statusCode, foreign.headers['access-control-allow-origin']]).toEqual([403, undefined]);
    expect(listeners.size).toBe(1);
  });

  it('answers 503 beyond 64 concurrent readers', async () => {
    await Promise.all(Array.from({ length: 64 }, () => openStream()));
    expect((await openStream()).statusCode).toBe(503);
    requests[0]?.destroy();
    await until('one reader is unsubscribed', async () => listeners.size === 63);
    expect((await openStream()).statusCode).toBe(200);
  });
});
