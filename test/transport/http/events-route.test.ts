import { once } from 'node:events';
import { get, type ClientRequest, type IncomingMessage } from 'node:http';
import type { FastifyInstance } from 'fastify';
import fastify from 'fastify';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { addEventsRoute, type StreamListener } from '../../../src/transport/http/event-routes.ts';
import { until } from '../../support/until.ts';

const OWN_PAGE = 'http://localhost:8002';

let app: FastifyInstance;
let port: number;
let takers: Set<StreamListener>;
let requests: ClientRequest[];

beforeEach(async () => {
  takers = new Set();
  requests = [];
  app = fastify({ forceCloseConnections: true });
  // As the node's server does for pages of the cluster's nodes.
  app.addHook('onRequest', async ({ headers }, reply) => {
    if (headers.origin === OWN_PAGE) reply.header('access-control-allow-origin', OWN_PAGE);
  });
  addEventsRoute(app, {
    subscribe: (take) => {
      takers.add(take);
      take('{"kind":"about"}', 'needed');
      return () => takers.delete(take);
    },
  });
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  port = Number(new URL(url).port);
});

afterEach(async () => {
  for (const request of requests) request.destroy();
  await app.close();
});

async function read(headers: Readonly<Record<string, string>> = {}): Promise<IncomingMessage> {
  const request = get({ host: '127.0.0.1', port, path: '/events', headers });
  request.on('error', () => {});
  requests.push(request);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return response.setEncoding('utf8');
}

describe('GET /events', () => {
  it('tells what a reader must know first, then what happens, and forgets a reader that has gone', async () => {
    const response = await read();
    let text = '';
    response.on('data', (chunk: string) => {
      text += chunk;
    });
    expect(response.headers['content-type']).toBe('text/event-stream');
    await until('the first message is there', async () => text.includes('data: {"kind":"about"}\n\n'));
    for (const take of takers) take('{"kind":"sample"}', 'replaceable');
    await until('the second one is there', async () => text.includes('data: {"kind":"sample"}\n\n'));
    requests[0]?.destroy();
    await until('nobody reads any more', async () => takers.size === 0);
  });

  it('may be read by pages of the nodes of this cluster, and by no others', async () => {
    const own = await read({ origin: OWN_PAGE });
    expect([own.statusCode, own.headers['access-control-allow-origin']]).toEqual([200, OWN_PAGE]);
    const foreign = await read({ origin: 'http://evil.example' });
    expect([foreign.statusCode, foreign.headers['access-control-allow-origin']]).toEqual([403, undefined]);
    expect(takers.size).toBe(1);
  });

  it('has room for 64 readers', async () => {
    await Promise.all(Array.from({ length: 64 }, () => read()));
    expect((await read()).statusCode).toBe(503);
    requests[0]?.destroy();
    await until('one has gone', async () => takers.size === 63);
    expect((await read()).statusCode).toBe(200);
  });
});
