/*
 * The HTTP server of a node, with stubs for its status and admin functions. `inject` runs a request without a
 * socket.
 */

import { once } from 'node:events';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { buildHttpApp, startHttpServer, type HttpServer } from '../../../src/transport/http/http-server.ts';
import type { MemberStatus, StatusSource } from '../../../src/status/node-status.ts';
import { memberOf } from '../../cli/admin/member-fixtures.ts';
import { ListenError } from '../../../src/transport/listen-error.ts';
import { statusWith } from './stub-status.ts';
import { adminSourceWith } from './admin/stub-admin-source.ts';
import { takeRequestExceptions } from '../../support/request-exceptions.ts';

const ready: StatusSource = {
  status: () => statusWith({}),
  ready: () => ({ ready: true, why: 'follows n2' }),
};
const admin = adminSourceWith();
const address = { host: '192.0.2.11', port: 8001 };
const appOf = (source: StatusSource): ReturnType<typeof buildHttpApp> =>
  buildHttpApp({ address, source, admin });

describe('HTTP status routes and errors', () => {
  it('serves the current status at /status, without the hash that only operators see', async () => {
    let term = 7;
    const app = appOf({ ...ready, status: () => statusWith({ term }) });
    expect((await app.inject('/status')).json()).toEqual(statusWith({ term: 7, stateHash: '' }));
    term = 8;
    expect((await app.inject('/status')).json()).toEqual(statusWith({ term: 8, stateHash: '' }));
  });

  it('answers 200 at /healthz even if the node is not ready', async () => {
    const reply = await appOf({ ...ready, ready: () => ({ ready: false, why: 'waits for n3' }) }).inject(
      '/healthz',
    );
    expect([reply.statusCode, reply.json()]).toEqual([200, { alive: true }]);
  });

  it('answers 200 at /readyz if the node is ready', async () => {
    const reply = await appOf(ready).inject('/readyz');
    expect([reply.statusCode, reply.json()]).toEqual([200, { ready: true, why: 'follows n2' }]);
  });

  it('answers 503 with the reason at /readyz if the node is not ready', async () => {
    const reply = await appOf({ ...ready, ready: () => ({ ready: false, why: 'waits for n3' }) }).inject(
      '/readyz',
    );
    expect([reply.statusCode, reply.json()]).toEqual([503, { ready: false, why: 'waits for n3' }]);
  });

  it.each([
    ['?election=ok', 200],
    ['?election=no', 503],
    ['', 503],
  ])('answers /readyz%s with %i during an election', async (query, status) => {
    const app = appOf({ ...ready, ready: (election) => ({ ready: election === 'ok', why: '' }) });
    expect((await app.inject(`/readyz${query}`)).statusCode).toBe(status);
  });

  it('lists the members at /metrics/targets only while the node is ready', async () => {
    const memberAt = (id: string, http: string): MemberStatus => ({ ...memberOf(1), id, http });
    const members = [
      memberAt('n1', '192.0.2.11:8001'),
      memberAt('n2', ''),
      memberAt('n4', '192.0.2.14:8001'),
    ];
    const source = { ...ready, status: () => statusWith({ members }) };
    expect((await appOf(source).inject('/metrics/targets')).json()).toEqual([
      { targets: ['192.0.2.11:8001'], labels: { node: 'n1' } },
      { targets: ['192.0.2.14:8001'], labels: { node: 'n4' } },
    ]);
    // On 503, Prometheus keeps its last list. A removed node would serve an outdated one.
    const removed = { ...source, ready: () => ({ ready: false, why: 'no leader is known' }) };
    expect((await appOf(removed).inject('/metrics/targets')).statusCode).toBe(503);
  });

  it.each(['/assets/', '/statusx', '/../../etc/passwd', '/%2e%2e%2fetc/passwd', '//etc/passwd'])(
    'answers 404 in JSON for %s',
    async (url) => {
      const reply = await appOf(ready).inject(url);
      expect(reply.statusCode).toBe(404);
      expect(reply.json()).toMatchObject({ code: 'not-found' });
    },
  );

  it('answers 400 in JSON for a malformed URL', async () => {
    const reply = await appOf(ready).inject('/%E0%A4%A');
    expect([reply.statusCode, reply.json()]).toEqual([
      400,
      { code: 'bad-request', message: expect.stringContaining('%E0%A4%A') },
    ]);
  });

  it('answers 404 for other methods', async () => {
    expect((await appOf(ready).inject({ method: 'POST', url: '/status' })).statusCode).toBe(404);
  });

  it('answers 500 without revealing the internal error', async () => {
    const app = appOf({
      ...ready,
      status: () => {
        throw new Error('a secret');
      },
    });
    const reply = await app.inject('/status');
    expect([reply.statusCode, reply.json()]).toEqual([
      500,
      { code: 'internal', message: 'The request failed inside this node.' },
    ]);
    expect(takeRequestExceptions()).toHaveLength(1);
  });
});

describe('Host header check against DNS rebinding', () => {
  it.each(['localhost', 'LOCALHOST:8001', '127.0.0.1:8001', '[::1]:8001', '192.0.2.11', '192.0.2.11:9'])(
    'accepts %s',
    async (host) => {
      expect((await appOf(ready).inject({ url: '/status', headers: { host } })).statusCode).toBe(200);
    },
  );

  it.each(['evil.example', 'localhost.evil.example', '127.0.0.1.evil.example:8001', '192.0.2.12', 'a:b:c'])(
    'answers 421 to %j',
    async (host) => {
      const reply = await appOf(ready).inject({ url: '/status', headers: { host } });
      expect(reply.statusCode).toBe(421);
      expect(reply.json()).toMatchObject({ code: 'wrong-host' });
    },
  );

  it('also guards paths that do not exist', async () => {
    expect(
      (await appOf(ready).inject({ url: '/nothing', headers: { host: 'evil.example' } })).statusCode,
    ).toBe(421);
  });
});

describe('request body timeout', () => {
  beforeEach(() => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
  afterEach(() => vi.useRealTimers());

  it('closes a connection whose body never completes', async () => {
    const app = appOf(ready);
    await app.listen({ host: '127.0.0.1', port: 0 });
    const { port } = app.server.address() as AddressInfo;
    const socket = connect(port, '127.0.0.1').resume();
    const closed = once(socket, 'close');
    socket.write('POST /limits HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n');
    socket.write('Content-Length: 9\r\n\r\n{');
    await once(app.server, 'request');
    await vi.advanceTimersByTimeAsync(60_000);
    await closed;
    await app.close();
  });

  it('does not throw for an injected request, which has no socket', async () => {
    const headers = { host: 'rebound.example' };
    const reply = await appOf(ready).inject({ method: 'POST', url: '/limits', headers, payload: { a: 1 } });
    expect(reply.statusCode).toBe(421);
    await vi.advanceTimersByTimeAsync(60_000);
  });
});

describe('startHttpServer', () => {
  const servers: HttpServer[] = [];
  const start = async (port: number): Promise<HttpServer> => {
    const server = await startHttpServer({
      address: { host: '127.0.0.1', port },
      source: ready,
      admin,
      maxConnections: 2,
    });
    servers.push(server);
    return server;
  };

  afterEach(async () => {
    for (const server of servers.splice(0)) await server.close();
  });

  it('reports the assigned port when given port 0, and serves on it', async () => {
    const { address } = await start(0);
    expect(address.port).toBeGreaterThan(0);
    const reply = await fetch(`http://127.0.0.1:${address.port}/readyz`);
    expect(reply.status).toBe(200);
  });

  /** Starts a server, sends it these raw bytes, and returns the whole response. */
  const sendRaw = async (request: string): Promise<string> => {
    const { port } = (await start(0)).address;
    const socket = connect(port, '127.0.0.1').setEncoding('latin1');
    let answer = '';
    socket.on('data', (piece: string) => (answer += piece)).write(request);
    await once(socket, 'end');
    return answer;
  };

  it.each([
    'GET /healthz HTTP/1.0\r\n\r\n',
    'GET /readyz HTTP/1.0\r\nHost: balancer.example\r\n\r\n',
    'GET /readyz HTTP/1.1\r\nConnection: close\r\n\r\n',
  ])('answers health checks without a valid Host header: %j', async (request) => {
    expect(await sendRaw(request)).toMatch(/^HTTP\/1\.1 200 /);
  });

  it.each(['GET /status HTTP/1.0\r\n\r\n', 'GET /settings HTTP/1.1\r\nConnection: close\r\n\r\n'])(
    'answers 421 on other routes without a Host header: %j',
    async (request) => {
      expect(await sendRaw(request)).toMatch(/^HTTP\/1\.1 421 /);
    },
  );

  it.each([
    [15_000, 200],
    [17_000, 431],
  ])('limits headers to 16 KiB: %s bytes', async (bytes, status) => {
    const filler = `X-Filler: ${'a'.repeat(bytes)}`;
    const answer = await sendRaw(
      `GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n${filler}\r\n\r\n`,
    );
    expect(answer.slice(0, 12)).toBe(`HTTP/1.1 ${status}`);
  });

  it('closes a connection after 100 requests', async () => {
    const answers = await sendRaw('GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(1_000));
    // 100 responses split the text into 101 parts.
    expect(answers.split('{"alive":true}')).toHaveLength(101);
  });

  it('closes the oldest connection to admit a new one at the connection limit', async () => {
    const { port } = (await start(0)).address;
    // `start` allows two connections, and these take both.
    const held: Socket[] = [];
    for (let n = 0; n < 2; n += 1) {
      const socket = connect(port, '127.0.0.1').resume();
      held.push(socket);
      await once(socket, 'connect');
    }
    const [oldest, other] = held;
    const closed = once(oldest!, 'close');
    expect((await fetch(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
    await closed;
    expect(other!.closed).toBe(false);
    other!.destroy();
  });

  it('fails with a clear message if the port is in use', async () => {
    const { port } = (await start(0)).address;
    const failure = await start(port).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(ListenError);
    expect(failure).toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: `127.0.0.1:${port} is already in use, perhaps by another Conclave node. Stop that program, or choose another port.`,
    });
  });
});
