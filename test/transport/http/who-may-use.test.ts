import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { requestHttp } from '../../../src/cli/api/query-node.ts';
import type { FileStore } from '../../../src/uploads/file-store.ts';
import { holderKey, newSecret, operatorFinder, credentialsFor } from '../../../src/secrets/cluster-keys.ts';
import type { Admits, Route } from '../../../src/transport/http/admin/admin-guard.ts';
import {
  buildHttpApp,
  routesOf,
  startHttpServer,
  type HttpServer,
  type HttpServerOptions,
} from '../../../src/transport/http/http-server.ts';
import { SingleSignOn } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../../src/transport/sso/provider.ts';
import { statusWith } from './statuses.ts';
import { adminSourceWith } from './admin/admin-source.ts';

const PAGE = readFileSync(new URL('../../../docs/http.md', import.meta.url), 'utf8');
const FROM: Readonly<Record<string, Admits>> = {
  anywhere: 'anyone',
  'own machine': 'own-machine',
  operators: 'operators',
};

/** Who may use each route, as the page for operators says: `GET /people/NAME`, or a path alone behind another one of its method. */
function routesOnPage(): Readonly<Record<string, Admits | undefined>> {
  const rows = PAGE.split('\n').filter((line) => line.startsWith('| `'));
  return Object.fromEntries(
    rows.flatMap((row) => {
      const [, requests = '', , from = ''] = row.split('|').map((cell) => cell.trim());
      let method = '';
      return Array.from(requests.matchAll(/`(?:([A-Z]+) )?([/*][^`?]*)/g), ([, named, path = '']) => {
        method = named ?? method;
        return [`${method} ${path}`, FROM[from]];
      });
    }),
  );
}

/** `/people/:name` as the page has it: `/people/NAME`. Both become `/people/:`. */
const anyNames = <It>(routes: Readonly<Record<string, It>>): Readonly<Record<string, It>> =>
  Object.fromEntries(
    Object.entries(routes).map(([route, it]) => [
      route.replaceAll(/(?<=\/):?[A-Za-z]+(?=\/|$)/g, (part) => (/^:|^[A-Z]+$/.test(part) ? ':' : part)),
      it,
    ]),
  );

interface Caller {
  readonly remoteAddress?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const SCRIPT: Caller = {};
const STRANGER: Caller = { remoteAddress: '192.0.2.7' };
/** Who is not to be taken for a program of the node's own machine, though the connection comes from there. */
const DISGUISED: Readonly<Record<string, Caller>> = {
  'a page of the node': { headers: { origin: 'http://localhost:8001', 'sec-fetch-site': 'same-origin' } },
  'a page of another site': { headers: { origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' } },
  'a form without an origin': { headers: { 'sec-fetch-site': 'same-origin', 'sec-fetch-mode': 'navigate' } },
  ...Object.fromEntries(
    [
      ['x-forwarded-for', '127.0.0.1'],
      ['x-forwarded-proto', 'https'],
      ['x-forwarded-host', 'localhost'],
      ['forwarded', 'for=127.0.0.1'],
      ['via', '1.1 proxy'],
      ['x-real-ip', '203.0.113.2'],
      ['x-client-ip', '203.0.113.2'],
      ['x-cluster-client-ip', '203.0.113.2'],
      ['true-client-ip', '203.0.113.2'],
      ['cf-connecting-ip', '203.0.113.2'],
      ['cf-ray', '1'],
      ['fastly-client-ip', '203.0.113.2'],
      ['fly-client-ip', '203.0.113.2'],
      ['x-azure-clientip', '203.0.113.2'],
      ['x-amzn-trace-id', '1'],
      ['x-envoy-external-address', '203.0.113.2'],
      ['x-original-forwarded-for', '203.0.113.2'],
      ['x-appengine-user-ip', '203.0.113.2'],
      ['tailscale-user-login', 'ann@example.com'],
      ['x-varnish', '1'],
      // As nginx sends with each request where WebSockets are to pass.
      ['connection', 'upgrade'],
    ].map(([name = '', value = '']) => [`a proxy that sends ${name}`, { headers: { [name]: value } }]),
  ),
};

const options: HttpServerOptions = {
  address: { host: '127.0.0.1', port: 0 },
  source: { status: () => statusWith({ stateHash: 'abcd' }), ready: () => ({ ready: true, why: '' }) },
  admin: adminSourceWith({ sharedSettings: () => ({ stored: null, nodes: [] }) }),
  metrics: { scrape: async () => ({ type: 'text/plain', text: '' }), countResponse: () => undefined },
  events: { subscribe: () => () => undefined },
  hooks: {
    views: () => null,
    isCurrentWithin: async () => true,
    nodeCommands: { submit: (_body, done) => done('refused') },
  },
  files: { store: {} as FileStore, views: () => null },
  logins: new SingleSignOn({
    provider: () => ({
      issuer: '',
      client: '',
      secret: '',
      name: '',
      only: '',
      mail: 'verified',
      days: '30',
    }),
    key: () => null,
    site: () => null,
    client: new ProviderClient(),
    nowMs: () => Date.now(),
  }),
  mail: { resolveLink: () => null, submitLinkCommand: (_body, done) => done('refused') },
  maxConnections: 64,
};

const plain = buildHttpApp(options);
await plain.ready();
const routes = routesOf(plain).filter(({ method }) => method !== 'HEAD');
const urlOf = ({ url }: Route): string =>
  url.replace(':id', 'n3').replace(':name', 'zoe').replace(':number', '1').replace(':room', 'den');

/** Whether a caller gets through to a route; what it answers then is not asked here. */
async function getsThrough(app: FastifyInstance, route: Route, caller: Caller): Promise<boolean> {
  const method = route.method as 'GET';
  // A stream never ends: its head is enough.
  const reply = await app.inject({ method, url: urlOf(route), payloadAsStream: true, ...caller });
  reply.stream().destroy();
  return reply.statusCode !== 403;
}

async function openTo(app: FastifyInstance, caller: Caller): Promise<ReadonlySet<Admits>> {
  const open = new Map<Admits, Set<boolean>>();
  // The pages are made anew from their sources for each request.
  for (const route of routes.filter(({ url }) => url !== '*' && url !== '/events')) {
    const answers = open.get(route.admits) ?? new Set();
    open.set(route.admits, answers.add(await getsThrough(app, route, caller)));
  }
  for (const [admits, answers] of open) expect([admits, answers.size]).toEqual([admits, 1]);
  return new Set([...open].filter(([, answers]) => answers.has(true)).map(([admits]) => admits));
}

it('docs/http.md has a row for each route, and says who may use it', () => {
  const served = Object.fromEntries(routes.map(({ method, url, admits }) => [`${method} ${url}`, admits]));
  expect(anyNames(routesOnPage())).toEqual(anyNames(served));
});

it('no route can be added that does not say who may use it', () => {
  expect(() => buildHttpApp(options).get('/new', () => 'anything')).toThrow('does not say who may use it');
});

describe('a cluster without a secret', () => {
  it('takes from a program on the machine of the node what concerns nodes, and nothing about people', async () => {
    expect([...(await openTo(plain, SCRIPT))]).toEqual(['anyone', 'own-machine']);
  });

  it('tells others how it is, and no more', async () => {
    expect([...(await openTo(plain, STRANGER))]).toEqual(['anyone']);
  });

  it.each(Object.entries(DISGUISED))('is not fooled by %s', async (_, caller) => {
    expect([...(await openTo(plain, caller))]).toEqual(['anyone']);
  });

  it('takes nothing without a proof once people come by a public name', async () => {
    const app = buildHttpApp({ ...options, proxies: { publicUrls: ['https://chat.example.com'] } });
    expect([...(await openTo(app, SCRIPT))]).toEqual(['anyone']);
  });

  it('tells the hash of all that was written to its operators only', async () => {
    const hashFor = async (caller: Caller) =>
      (await plain.inject({ url: '/status', ...caller })).json().stateHash;
    expect(await hashFor(SCRIPT)).toBe('abcd');
    for (const caller of [STRANGER, ...Object.values(DISGUISED)]) expect(await hashFor(caller)).toBe('');
  });
});

it('a cluster with a secret takes nothing without a key, wherever it comes from', async () => {
  const app = buildHttpApp({ ...options, findOperator: () => null });
  for (const caller of [SCRIPT, STRANGER]) expect([...(await openTo(app, caller))]).toEqual(['anyone']);
  expect((await app.inject('/status')).json().stateHash).toBe('');
});

it('no part of a node is shown by pages of other sites', async () => {
  const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors', 'sec-fetch-dest': 'image' };
  expect([...(await openTo(plain, { headers }))]).toEqual([]);
  expect((await plain.inject({ url: '/events', headers })).statusCode).toBe(403);
});

describe('a node that listens', () => {
  const secret = newSecret();
  let server: HttpServer;
  let proxied = 0;
  let ordered = 0;

  beforeAll(async () => {
    const findOperator = operatorFinder({ secrets: [secret], plainPeers: 'refused', operators: [] });
    const onProxied = (): number => (proxied += 1);
    const admin: HttpServerOptions['admin'] = {
      ...options.admin,
      administer: (wish, done) => {
        ordered += 1;
        options.admin.administer(wish, done);
      },
    };
    server = await startHttpServer({ ...options, admin, findOperator, operatorsBy: 'folder', onProxied });
  });

  afterAll(() => server.close());

  it('lets operators through everywhere who prove that they may read its folder', async () => {
    const credentials = credentialsFor([holderKey(secret, 'root', 'oslo')], 'refused');
    for (const route of routes.filter(({ admits }) => admits !== 'anyone')) {
      const method = route.method as 'GET';
      const at = `127.0.0.1:${server.address.port}`;
      const { status } = await requestHttp(at, urlOf(route), { method, timeoutMs: 10_000, credentials });
      expect([route.url, status]).not.toEqual([route.url, 403]);
    }
    expect(proxied).toBe(0);
  });

  it.each(['.', '..'])('hears of somebody who is called %s', async (name) => {
    const credentials = credentialsFor([holderKey(secret, 'root', 'oslo')], 'refused');
    const at = `127.0.0.1:${server.address.port}`;
    const { status } = await requestHttp(at, `/people/${name}`, { timeoutMs: 10_000, credentials });
    expect(status).toBe(409);
  });

  it('does nothing for whom it has refused, though the rest of the request comes later', async () => {
    const before = ordered;
    const socket = connect(server.address.port, '127.0.0.1').setEncoding('latin1');
    const page = 'Origin: https://evil.example\r\nContent-Type: application/json';
    socket.write(`POST /upgrade HTTP/1.1\r\nHost: localhost\r\n${page}\r\nContent-Length: 2\r\n\r\n`);
    const [answer] = await once(socket, 'data');
    expect(answer).toMatch(/^HTTP\/1\.1 403 /);
    socket.write('{}');
    await once(socket, 'close');
    expect(ordered).toBe(before);
  });

  it('reads no further what somebody sends whom it has answered', async () => {
    const mostBytes = 16 * 2 ** 20;
    const piece = Buffer.alloc(64 * 1_024, 'a');
    const paths = [
      ...routes.filter(({ method }) => method !== 'GET').map((it) => `${it.method} ${urlOf(it)}`),
      'GET /status',
      'POST /status',
      'POST /nowhere',
      'POST /%zz',
      'POST /files?ticket=none&name=a',
    ];
    const heads = paths.flatMap((path) => [
      `${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999\r\n\r\n`,
      `${path} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nfffffffff\r\n`,
    ]);
    heads.push(
      'POST /files HTTP/1.1\r\nHost: evil.example\r\nContent-Length: 99999999999\r\n\r\n',
      'GET /pipe HTTP/1.1\r\nHost: evil.example\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n',
    );
    /** How much a node takes of what somebody sends without end, and the beginning of its answer. */
    const flood = async (head: string): Promise<readonly [number, string]> => {
      const socket = connect(server.address.port, '127.0.0.1').on('error', () => undefined);
      let answer = '';
      socket.on('data', (bytes) => (answer += bytes.toString('latin1')));
      const closed = new Promise((resolve) => socket.once('close', resolve));
      socket.write(head);
      let sent = 0;
      while (!socket.destroyed && sent <= mostBytes) {
        sent += piece.byteLength;
        if (!socket.write(piece))
          await Promise.race([new Promise((resolve) => socket.once('drain', resolve)), closed]);
      }
      socket.destroy();
      return [sent, answer.slice(0, 13)];
    };
    // The server closes the oldest of more than 64 connections.
    for (let first = 0; first < heads.length; first += 32)
      await Promise.all(
        heads.slice(first, first + 32).map(async (head) => {
          const [sent, answer] = await flood(head);
          expect([head, answer]).toEqual([head, expect.stringMatching(/^HTTP\/1\.1 [245]/)]);
          expect([head, sent <= mostBytes]).toEqual([head, true]);
        }),
      );
  });

  it('takes nothing from nginx with proxy_pass alone, and tells its operator of the proxy', async () => {
    const socket = connect(server.address.port, '127.0.0.1').setEncoding('latin1');
    let answer = '';
    socket.on('data', (piece: string) => (answer += piece));
    const host = `127.0.0.1:${server.address.port}`;
    socket.write(`POST /transfer HTTP/1.0\r\nHost: ${host}\r\nConnection: close\r\n\r\n`);
    await once(socket, 'close');
    expect(answer).toMatch(/^HTTP\/1\.1 403 /);
    expect(proxied).toBe(1);
  });
});
