/*
 * Every HTTP route declares who may use it (`admits`): anyone, or operators. An operator has a key, such as
 * `secretReaderKey`, which is derived from the cluster's secret or else from a file in the data folder.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { requestHttp } from '../../../src/cli/api/query-node.ts';
import type { FileStore } from '../../../src/uploads/file-store.ts';
import {
  secretReaderKey,
  newSecret,
  operatorFinder,
  credentialsFor,
} from '../../../src/secrets/cluster-keys.ts';
import { NewMemberBody } from '../../../src/transport/http/admin/admin-bodies.ts';
import type { Admits, Route } from '../../../src/transport/http/admin/admin-guard.ts';
import { LimitsBody } from '../../../src/transport/http/admin/limits-routes.ts';
import {
  buildHttpApp,
  routesOf,
  startHttpServer,
  type HttpServer,
  type HttpServerOptions,
} from '../../../src/transport/http/http-server.ts';
import { SingleSignOn } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../../src/transport/sso/provider.ts';
import { statusWith } from './stub-status.ts';
import { EMPTY_CHAT, adminSourceWith } from './admin/stub-admin-source.ts';
import { RIGHT_CLOCK } from '../../support/right-clock.ts';

const HTTP_API = readFileSync(new URL('../../../docs/reference/http-api.md', import.meta.url), 'utf8');
const ACCESS_BY_HEADING: Readonly<Record<string, Admits>> = {
  'Routes for anyone': 'anyone',
  'Routes for operators': 'operators',
};

/**
 * The routes that docs/reference/http-api.md lists, with the access level of their section and their JSON
 * body. An item starts with `GET /people/NAME`, and a bare path inherits the method before it.
 */
const listedRoutes = HTTP_API.split(/^## (?=Routes )/m)
  .slice(1)
  .flatMap((section) => {
    const [heading = '', ...items] = section.split(/\n- (?=`[A-Z]+ )/);
    const admits = ACCESS_BY_HEADING[heading.split('\n')[0] ?? ''];
    return items.flatMap((item) => {
      // The item names its requests in backticks, before the colon that starts their description.
      const [requests = ''] = item.split('`: ');
      const body = /```json\n(.*?)```/s.exec(item)?.[1];
      let method = '';
      return Array.from(
        requests.matchAll(/`(?:([A-Z]+) )?([/*][^`?]*)/g),
        ([, explicitMethod, path = '']) => {
          method = explicitMethod ?? method;
          return { method, path, admits, body };
        },
      );
    });
  });

/** The access level of each route in http-api.md, including its list of operator commands. */
const documentedRoutes = (): Readonly<Record<string, Admits | undefined>> =>
  Object.fromEntries(listedRoutes.map(({ method, path, admits }) => [`${method} ${path}`, admits]));

/**
 * Normalizes path parameters, so that `/people/:name` (code) and `/people/NAME` (docs) both become
 * `/people/:`.
 */
const normalizeParams = <Value>(routes: Readonly<Record<string, Value>>): Readonly<Record<string, Value>> =>
  Object.fromEntries(
    Object.entries(routes).map(([route, value]) => [
      route.replaceAll(/(?<=\/):?[A-Za-z]+(?=\/|$)/g, (part) => (/^:|^[A-Z]+$/.test(part) ? ':' : part)),
      value,
    ]),
  );

interface Caller {
  readonly remoteAddress?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const LOCAL_PROGRAM: Caller = {};
const REMOTE_CALLER: Caller = { remoteAddress: '192.0.2.7' };

const options: HttpServerOptions = {
  address: { host: '127.0.0.1', port: 0 },
  source: { status: () => statusWith({ stateHash: 'abcd' }), ready: () => ({ ready: true, why: '' }) },
  admin: adminSourceWith(),
  metrics: { scrape: async () => ({ type: 'text/plain', text: '' }), countResponse: () => undefined },
  events: { subscribe: () => () => undefined },
  hooks: {
    views: () => EMPTY_CHAT.integrations(),
    isCurrentWithin: async () => true,
    wallTimeMs: Date.now,
    nodeCommands: { submit: (_body, done) => done('refused') },
  },
  files: { store: { clock: { dateMs: Date.now } } as FileStore, views: () => EMPTY_CHAT.files() },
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
    client: new ProviderClient(RIGHT_CLOCK),
    nowMs: () => Date.now(),
  }),
  mail: { resolveLink: () => null, submitLinkCommand: (_body, done) => done('refused') },
  maxConnections: 64,
};

const appWithoutSecret = buildHttpApp(options);
await appWithoutSecret.ready();
const routes = routesOf(appWithoutSecret).filter(({ method }) => method !== 'HEAD');
const urlOf = ({ url }: Route): string =>
  url.replace(':id', 'n3').replace(':name', 'zoe').replace(':number', '1').replace(':room', 'den');

/** Whether the route gives the caller any response other than 403. */
async function getsThrough(app: FastifyInstance, route: Route, caller: Caller): Promise<boolean> {
  const method = route.method as 'GET';
  // A streamed response never ends, so read only its headers.
  const reply = await app.inject({ method, url: urlOf(route), payloadAsStream: true, ...caller });
  reply.stream().destroy();
  return reply.statusCode !== 403;
}

/** Returns the access levels whose routes admit the caller, and checks that all routes of a level agree. */
async function accessLevelsFor(app: FastifyInstance, caller: Caller): Promise<ReadonlySet<Admits>> {
  const admittedByLevel = new Map<Admits, Set<boolean>>();
  // Skips `*`, which rebuilds the pages from source for each request, and the event stream.
  for (const route of routes.filter(({ url }) => url !== '*' && url !== '/events')) {
    const answers = admittedByLevel.get(route.admits) ?? new Set();
    admittedByLevel.set(route.admits, answers.add(await getsThrough(app, route, caller)));
  }

  // Both answers in one set would mean that the routes of a level disagree.
  for (const [admits, answers] of admittedByLevel) expect([admits, answers.size]).toEqual([admits, 1]);
  return new Set([...admittedByLevel].filter(([, answers]) => answers.has(true)).map(([admits]) => admits));
}

it('docs/reference lists every route with its access level', () => {
  const served = Object.fromEntries(routes.map(({ method, url, admits }) => [`${method} ${url}`, admits]));
  expect(normalizeParams(documentedRoutes())).toEqual(normalizeParams(served));
});

describe('the request bodies in docs/reference/http-api.md', () => {
  const withBody = listedRoutes.filter(({ body }) => body !== undefined);
  const secret = newSecret();
  const credentials = credentialsFor([secretReaderKey(secret, 'root', 'oslo')], 'refused');
  let server: HttpServer;

  beforeAll(async () => {
    server = await startHttpServer({
      ...options,
      findOperator: operatorFinder({ secrets: [secret], plainPeers: 'refused', operators: [] }),
      operatorKeySource: 'folder',
    });
  });

  afterAll(() => server.close());

  it.each(withBody)('$path accepts the body that is shown, and refuses an unknown key', async (route) => {
    const statusFor = async (body: Record<string, unknown>): Promise<number> => {
      const address = `127.0.0.1:${server.address.port}`;
      const request = { method: 'POST', body, timeoutMs: 10_000, credentials } as const;
      return (await requestHttp(address, route.path.replace('/ID/', '/n3/'), request)).status;
    };
    expect(await statusFor({ unknown: 1 })).toBe(400);
    expect(await statusFor(JSON.parse(route.body ?? ''))).not.toBe(400);
  });

  it('include every key of a new member and every limit', () => {
    const keysShown = (path: string): readonly string[] =>
      Object.keys(JSON.parse(withBody.find((route) => route.path === path)?.body ?? '{}'));
    expect(keysShown('/members')).toEqual(Object.keys(NewMemberBody.shape));
    expect(keysShown('/limits')).toEqual([...Object.keys(LimitsBody.shape), 'dryRun']);
  });
});

it('throws when a route is added without an access level', () => {
  expect(() => buildHttpApp(options).get('/new', () => 'anything')).toThrow('does not say who may use it');
});

it.each([
  ['without', appWithoutSecret],
  ['with', buildHttpApp({ ...options, findOperator: () => null })],
])('admits callers without a key only to public routes in a cluster %s a secret', async (_, app) => {
  for (const caller of [LOCAL_PROGRAM, REMOTE_CALLER]) {
    expect([...(await accessLevelsFor(app, caller))]).toEqual(['anyone']);
    expect((await app.inject({ url: '/status', ...caller })).json().stateHash).toBe('');
  }
});

it('refuses cross-site subresource requests on every route', async () => {
  const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors', 'sec-fetch-dest': 'image' };
  expect([...(await accessLevelsFor(appWithoutSecret, { headers }))]).toEqual([]);
  expect((await appWithoutSecret.inject({ url: '/events', headers })).statusCode).toBe(403);
});

describe('route access over real connections', () => {
  const secret = newSecret();
  let server: HttpServer;
  let adminRequestCount = 0;

  beforeAll(async () => {
    const findOperator = operatorFinder({ secrets: [secret], plainPeers: 'refused', operators: [] });
    const admin: HttpServerOptions['admin'] = {
      ...options.admin,
      administer: (request, done) => {
        adminRequestCount += 1;
        options.admin.administer(request, done);
      },
    };
    server = await startHttpServer({
      ...options,
      admin,
      findOperator,
      operatorKeySource: 'folder',
    });
  });

  afterAll(() => server.close());

  it("admits an operator with the data folder's key to every restricted route", async () => {
    const credentials = credentialsFor([secretReaderKey(secret, 'root', 'oslo')], 'refused');
    for (const route of routes.filter(({ admits }) => admits !== 'anyone')) {
      const method = route.method as 'GET';
      const serverAddress = `127.0.0.1:${server.address.port}`;
      const { status } = await requestHttp(serverAddress, urlOf(route), {
        method,
        timeoutMs: 10_000,
        credentials,
      });
      expect([route.url, status]).not.toEqual([route.url, 403]);
    }
  });

  it.each(['.', '..'])('routes the user name %s without normalizing the path', async (name) => {
    const credentials = credentialsFor([secretReaderKey(secret, 'root', 'oslo')], 'refused');
    const serverAddress = `127.0.0.1:${server.address.port}`;
    const { status } = await requestHttp(serverAddress, `/people/${name}`, {
      timeoutMs: 10_000,
      credentials,
    });
    // 409 comes from the route itself, because the stub has no users. A normalized path would not reach it.
    expect(status).toBe(409);
  });

  it('does not run a refused request when its body arrives later', async () => {
    const before = adminRequestCount;
    const socket = connect(server.address.port, '127.0.0.1').setEncoding('latin1');
    const page = 'Origin: https://evil.example\r\nContent-Type: application/json';
    socket.write(`POST /upgrade HTTP/1.1\r\nHost: localhost\r\n${page}\r\nContent-Length: 2\r\n\r\n`);
    const [answer] = await once(socket, 'data');
    expect(answer).toMatch(/^HTTP\/1\.1 403 /);
    socket.write('{}');
    await once(socket, 'close');
    expect(adminRequestCount).toBe(before);
  });

  it('stops reading an endless body after it has responded', async () => {
    const maxBytes = 16 * 2 ** 20;
    const piece = Buffer.alloc(64 * 1_024, 'a');
    const paths = [
      ...routes.filter(({ method }) => method !== 'GET').map((route) => `${route.method} ${urlOf(route)}`),
      'GET /status',
      'POST /status',
      'POST /nowhere',
      'POST /%zz',
      'POST /files?ticket=none&name=a',
    ];

    // Each path gets a body with a huge length, and one with a huge chunk.
    const requestHeads = paths.flatMap((path) => [
      `${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999\r\n\r\n`,
      `${path} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nfffffffff\r\n`,
    ]);
    requestHeads.push(
      'POST /files HTTP/1.1\r\nHost: evil.example\r\nContent-Length: 99999999999\r\n\r\n',
      'GET /pipe HTTP/1.1\r\nHost: evil.example\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n',
    );

    /** Sends an endless body. Returns the number of bytes sent and the start of the response. */
    const flood = async (head: string): Promise<readonly [number, string]> => {
      const socket = connect(server.address.port, '127.0.0.1').on('error', () => undefined);
      let answer = '';
      socket.on('data', (bytes) => (answer += bytes.toString('latin1')));
      const closed = new Promise((resolve) => socket.once('close', resolve));
      socket.write(head);
      let sent = 0;
      while (!socket.destroyed && sent <= maxBytes) {
        sent += piece.byteLength;
        if (!socket.write(piece))
          await Promise.race([new Promise((resolve) => socket.once('drain', resolve)), closed]);
      }
      socket.destroy();
      return [sent, answer.slice(0, 13)];
    };

    // The server closes the oldest of more than 64 connections, so only 32 run at a time. Each must get a
    // response, and be closed before it has sent `maxBytes`.
    for (let first = 0; first < requestHeads.length; first += 32)
      await Promise.all(
        requestHeads.slice(first, first + 32).map(async (head) => {
          const [sent, answer] = await flood(head);
          expect([head, answer]).toEqual([head, expect.stringMatching(/^HTTP\/1\.1 [245]/)]);
          expect([head, sent <= maxBytes]).toEqual([head, true]);
        }),
      );
  });
});
