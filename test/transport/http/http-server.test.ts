import { once } from 'node:events';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { buildHttpApp, startHttpServer, type HttpServer } from '../../../src/transport/http/http-server.ts';
import type { MemberStatus, StatusSource } from '../../../src/status/node-status.ts';
import { memberOf } from '../../cli/admin/some-members.ts';
import { ListenError } from '../../../src/transport/listen-error.ts';
import { statusWith } from './statuses.ts';
import { adminSourceWith } from './admin/admin-source.ts';

const ready: StatusSource = {
  status: () => statusWith({}),
  ready: () => ({ ready: true, why: 'follows n2' }),
};
const admin = adminSourceWith();
const address = { host: '192.0.2.11', port: 8001 };
const appOf = (source: StatusSource): ReturnType<typeof buildHttpApp> =>
  buildHttpApp({ address, source, admin });

describe('HTTP on a node', () => {
  it('tells its status as it is now', async () => {
    let term = 7;
    const app = appOf({ ...ready, status: () => statusWith({ term }) });
    expect((await app.inject('/status')).json()).toEqual(statusWith({ term: 7 }));
    term = 8;
    expect((await app.inject('/status')).json()).toEqual(statusWith({ term: 8 }));
  });

  it('is healthy as long as it answers', async () => {
    const reply = await appOf({ ...ready, ready: () => ({ ready: false, why: 'waits for n3' }) }).inject(
      '/healthz',
    );
    expect([reply.statusCode, reply.json()]).toEqual([200, { alive: true }]);
  });

  it('says that it is ready', async () => {
    const reply = await appOf(ready).inject('/readyz');
    expect([reply.statusCode, reply.json()]).toEqual([200, { ready: true, why: 'follows n2' }]);
  });

  it('says why it is not ready, with status 503', async () => {
    const reply = await appOf({ ...ready, ready: () => ({ ready: false, why: 'waits for n3' }) }).inject(
      '/readyz',
    );
    expect([reply.statusCode, reply.json()]).toEqual([503, { ready: false, why: 'waits for n3' }]);
  });

  it('tells Prometheus where the members are, but only while it can know that', async () => {
    const at = (id: string, http: string): MemberStatus => ({ ...memberOf(1), id, http });
    const members = [at('n1', '192.0.2.11:8001'), at('n2', ''), at('n4', '192.0.2.14:8001')];
    const source = { ...ready, status: () => statusWith({ members }) };
    expect((await appOf(source).inject('/metrics/targets')).json()).toEqual([
      { targets: ['192.0.2.11:8001'], labels: { node: 'n1' } },
      { targets: ['192.0.2.14:8001'], labels: { node: 'n4' } },
    ]);
    // Prometheus keeps the last list then. A node that was removed would name members of before.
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

  it('answers in the same way to an address that cannot be read', async () => {
    const reply = await appOf(ready).inject('/%E0%A4%A');
    expect([reply.statusCode, reply.json()]).toEqual([
      400,
      { code: 'bad-request', message: expect.stringContaining('%E0%A4%A') },
    ]);
  });

  it('answers 404 for other methods', async () => {
    expect((await appOf(ready).inject({ method: 'POST', url: '/status' })).statusCode).toBe(404);
  });

  it('keeps its own troubles to itself', async () => {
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
  });
});

describe('the Host header, against rebound names', () => {
  it.each(['localhost', 'LOCALHOST:8001', '127.0.0.1:8001', '[::1]:8001', '192.0.2.11', '192.0.2.11:9'])(
    '%s is answered',
    async (host) => {
      expect((await appOf(ready).inject({ url: '/status', headers: { host } })).statusCode).toBe(200);
    },
  );

  it.each(['evil.example', 'localhost.evil.example', '127.0.0.1.evil.example:8001', '192.0.2.12', 'a:b:c'])(
    '%j is refused with 421',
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

describe('a body that never comes to its end', () => {
  beforeEach(() => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
  afterEach(() => vi.useRealTimers());

  it('costs its sender the connection', async () => {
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

  it('is no matter for a request of `inject`, which has no connection', async () => {
    const headers = { host: 'rebound.example' };
    const reply = await appOf(ready).inject({ method: 'POST', url: '/limits', headers, payload: { a: 1 } });
    expect(reply.statusCode).toBe(421);
    await vi.advanceTimersByTimeAsync(60_000);
  });
});

describe('listening', () => {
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

  it('on port 0 says which port it got, and answers there', async () => {
    const { address } = await start(0);
    expect(address.port).toBeGreaterThan(0);
    const reply = await fetch(`http://127.0.0.1:${address.port}/readyz`);
    expect(reply.status).toBe(200);
  });

  /** Sends a request as it stands here, and gives all that comes back. */
  const raw = async (request: string): Promise<string> => {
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
  ])('a monitor of the old kind is told of health: %j', async (request) => {
    expect(await raw(request)).toMatch(/^HTTP\/1\.1 200 /);
  });

  it.each(['GET /status HTTP/1.0\r\n\r\n', 'GET /settings HTTP/1.1\r\nConnection: close\r\n\r\n'])(
    'and of nothing else: %j',
    async (request) => {
      expect(await raw(request)).toMatch(/^HTTP\/1\.1 421 /);
    },
  );

  it.each([
    [15_000, 200],
    [17_000, 431],
  ])('takes headers of 16 KiB, and no more: %s bytes', async (bytes, status) => {
    const filler = `X-Filler: ${'a'.repeat(bytes)}`;
    const answer = await raw(
      `GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n${filler}\r\n\r\n`,
    );
    expect(answer.slice(0, 12)).toBe(`HTTP/1.1 ${status}`);
  });

  it('a connection that sends more than a hundred requests is closed', async () => {
    const answers = await raw('GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(1_000));
    expect(answers.split('{"alive":true}')).toHaveLength(101);
  });

  it('answers whoever comes when others hold as many connections as it takes: the oldest makes way', async () => {
    const { port } = (await start(0)).address;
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

  it('on a port that is in use fails with one sentence', async () => {
    const { port } = (await start(0)).address;
    const failure = await start(port).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(ListenError);
    expect(failure).toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: `127.0.0.1:${port} is already in use, perhaps by another Conclave node. Stop that program, or choose another port.`,
    });
  });
});
