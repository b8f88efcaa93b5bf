/*
 * `OutgoingHttps` makes requests directly or through a proxy. Here `server` and `proxy` both run on loopback,
 * so the server's address is private. A host that ends in `.invalid` has no address at all.
 */

import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { OutgoingHttps, type Reach } from '../../../src/transport/outgoing/outgoing-https.ts';
import {
  INVALID_PROXY,
  proxySettingOf,
  type Environment,
} from '../../../src/transport/outgoing/proxy-setting.ts';
import { isPrivateHost } from '../../../src/transport/public-addresses.ts';
import { ConnectProxy } from '../../support/connect-proxy.ts';
import { SecureServer } from '../../support/secure-server.ts';

let server: SecureServer;
let proxy: ConnectProxy;
/** The headers of each request that reached the server. */
let received: IncomingHttpHeaders[];

beforeEach(async () => {
  [server, proxy] = await Promise.all([new SecureServer().listen(), ConnectProxy.open()]);
  received = [];
  server.answer = ({ headers }, reply) => {
    received.push(headers);
    reply.end('hello');
  };
});
afterEach(() => {
  server.close();
  proxy.close();
});

const clientWith = (environment: Environment, connectTimeoutMs = 600_000): OutgoingHttps =>
  new OutgoingHttps({ connectTimeoutMs, ca: server.ca, environment });

interface Options {
  readonly host?: string;
  readonly reach?: Reach;
  readonly signal?: AbortSignal;
}

/** Requests the server's port at `host`. Returns the body, or the kind and cause of the failure. */
async function get(client: OutgoingHttps, options: Options = {}): Promise<string> {
  const { host = 'localhost', reach = 'any', signal = new AbortController().signal } = options;
  const url = new URL(`https://${host}:${server.port}/`);
  const outcome = await client.request(url, { reach, method: 'GET', headers: {}, signal });
  return outcome.kind === 'answered' ? text(outcome.body) : `${outcome.kind}: ${outcome.cause}`;
}

it('sends a User-Agent if the caller gives none', async () => {
  await get(clientWith({}));
  expect(received.map((headers) => headers['user-agent'])).toEqual(['conclave']);
});

describe('the route of a request', () => {
  it.each<[string, () => Environment]>([
    ['HTTPS_PROXY', () => ({ HTTPS_PROXY: proxy.url })],
    ['https_proxy, which wins', () => ({ https_proxy: proxy.url, HTTPS_PROXY: 'not a URL' })],
    ['a URL without a scheme', () => ({ https_proxy: '', HTTPS_PROXY: proxy.address })],
    ['other hosts in NO_PROXY', () => ({ HTTPS_PROXY: proxy.url, NO_PROXY: 'host,localhost:1' })],
  ])('is the proxy with %s', async (_, environment) => {
    expect(await get(clientWith(environment()))).toBe('hello');
    expect(proxy.targets).toEqual([`localhost:${server.port}`]);
  });

  it.each<[string, () => Environment]>([
    ['the host in NO_PROXY', () => ({ HTTPS_PROXY: proxy.url, NO_PROXY: 'a.invalid, localhost' })],
    ['* in no_proxy', () => ({ HTTPS_PROXY: proxy.url, no_proxy: '*' })],
    [
      'the host in NO_PROXY and an invalid proxy',
      () => ({ HTTPS_PROXY: 'not a URL', NO_PROXY: 'localhost' }),
    ],
  ])('is direct with %s', async (_, environment) => {
    expect(await get(clientWith(environment()))).toBe('hello');
    expect(proxy.targets).toEqual([]);
  });

  it('is direct with only HTTP_PROXY', async () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    for (const name of ['HTTP_PROXY', 'http_proxy']) vi.stubEnv(name, proxy.url);

    expect(await get(clientWith(process.env))).toBe('hello');
    expect(proxy.targets).toEqual([]);
  });

  it('may be a proxy that itself speaks TLS', async () => {
    const secureProxy = await ConnectProxy.open('https');
    onTestFinished(() => secureProxy.close());

    expect(await get(clientWith({ HTTPS_PROXY: secureProxy.url }))).toBe('hello');
    expect(secureProxy.targets).toHaveLength(1);
  });

  it('is never plain HTTP', async () => {
    const request = {
      reach: 'any',
      method: 'GET',
      headers: {},
      signal: new AbortController().signal,
    } as const;
    expect(await clientWith({}).request(new URL(proxy.url), request)).toEqual({
      kind: 'unreachable',
      cause: 'its URL does not use HTTPS',
    });
  });
});

describe('through a proxy', () => {
  it("the name is not resolved locally, and must match the server's certificate", async () => {
    const outcome = await get(clientWith({ HTTPS_PROXY: proxy.url }), { host: 'a.invalid', reach: 'public' });
    expect(outcome).toMatch(/^unreachable: .*a\.invalid.* is not in the cert's altnames/);
    expect(proxy.targets).toEqual([`a.invalid:${server.port}`]);
  });

  it.each([
    ['ann:p%40ss', 'ann:p@ss'],
    ['ann:100%', 'ann:100%'],
    ['token', 'token:'],
  ])('the credentials %s go to the proxy, and not to the server', async (credentials, login) => {
    expect(await get(clientWith({ HTTPS_PROXY: `${credentials}@${proxy.address}` }))).toBe('hello');
    expect(proxy.logins).toEqual([login]);
    expect(Object.keys(received[0]!).toSorted()).toEqual(['connection', 'host', 'user-agent']);
  });

  it.each([
    [407, 'the proxy requires a valid login (status 407). Check the user and password in HTTPS_PROXY'],
    [401, 'the proxy requires a valid login (status 401). Check the user and password in HTTPS_PROXY'],
    [403, 'the proxy refused the connection (status 403). Allow the host there, or add it to NO_PROXY'],
    [502, 'the proxy could not connect to it (status 502)'],
    ['close', 'the connection to the proxy failed (other side closed). Check HTTPS_PROXY'],
  ] as const)('the answer %s is blamed on the proxy, without a retry', async (behavior, cause) => {
    proxy.behavior = behavior;
    expect(await get(clientWith({ HTTPS_PROXY: `ann:hush@${proxy.address}` }))).toBe(`unreachable: ${cause}`);
    expect([proxy.targets.length, received.length]).toEqual([1, 0]);
  });

  it('a closed port is blamed on the proxy, without its address', async () => {
    const client = clientWith({ HTTPS_PROXY: `ann:hush@${proxy.address}` });
    proxy.close();
    expect(await get(client)).toBe(
      'unreachable: the connection to the proxy failed (ECONNREFUSED). Check HTTPS_PROXY',
    );
  });

  it("the caller's timeout ends a request while the proxy hangs, and blames the proxy", async () => {
    proxy.behavior = 'silence';
    const timeout = new AbortController();
    proxy.arrivals.once('request', () => timeout.abort());
    expect(await get(clientWith({ HTTPS_PROXY: proxy.url }), { signal: timeout.signal })).toBe(
      'unreachable: the proxy did not open a connection in time',
    );
  });

  it('the connect timeout closes the connection to a proxy that hangs', async () => {
    proxy.behavior = 'silence';
    const ends: Promise<unknown>[] = [];
    proxy.arrivals.on('request', (socket: Duplex) => ends.push(once(socket.resume(), 'end')));

    expect(await get(clientWith({ HTTPS_PROXY: proxy.url }, 100))).toBe(
      'unreachable: the proxy did not open a connection in time',
    );
    await Promise.all(ends);
  });

  it('a server that hangs is not blamed on the proxy', async () => {
    const timeout = new AbortController();
    server.answer = () => timeout.abort();
    expect(await get(clientWith({ HTTPS_PROXY: proxy.url }), { signal: timeout.signal })).toBe(
      'unanswered: it did not respond in time',
    );
  });
});

describe('an invalid HTTPS_PROXY', () => {
  it.each([
    'http://',
    'not a URL',
    'socks5://proxy:1080',
    'proxy:port',
    'ann:12#34@proxy',
    'ann:12/34@proxy',
  ])('is %s', (value) => expect(proxySettingOf({ HTTPS_PROXY: value }).kind).toBe('invalid'));

  it('fails each request, instead of going around the proxy', async () => {
    expect(await get(clientWith({ HTTPS_PROXY: 'ann:hush@' }))).toBe(`unreachable: ${INVALID_PROXY}`);
    expect(received).toEqual([]);
  });
});

it('accepts an IPv6 address in NO_PROXY without brackets', () => {
  const setting = proxySettingOf({ HTTPS_PROXY: 'proxy:1', NO_PROXY: '::1, fd00:0::2,[::3]:8,host:9' });
  expect(setting).toMatchObject({ noProxy: '[::1], [fd00::2],[::3]:8,host:9' });
});

describe.each(['localhost', '127.0.0.1'])('the private host %s', (host) => {
  it.each<[string, Reach, () => Environment]>([
    ['directly', 'public', () => ({})],
    ['by way of NO_PROXY', 'public', () => ({ HTTPS_PROXY: proxy.url, NO_PROXY: host })],
    ['through the proxy', 'public', () => ({ HTTPS_PROXY: proxy.url })],
    ['through the proxy', 'private-if-direct', () => ({ HTTPS_PROXY: proxy.url })],
  ])('is not contacted %s with the reach %s', async (_, reach, environment) => {
    expect(await get(clientWith(environment()), { host, reach })).toMatch(/^unreachable: .* not (a )?public/);
    expect([proxy.targets, received]).toEqual([[], []]);
  });

  it('is refused even if a request with another reach has left a connection open', async () => {
    const client = clientWith({});
    expect(await get(client, { host, reach: 'private-if-direct' })).toBe('hello');
    expect(await get(client, { host, reach: 'public' })).toMatch(/^unreachable: /);
  });
});

it('isPrivateHost sees through other spellings of private addresses and of localhost', () => {
  const isPrivate = (host: string): boolean => isPrivateHost(new URL(`https://${host}`).hostname);
  const addresses = ['0x7f.1', '2130706433', '10.0.0.1.', '[::1]', '[::ffff:10.0.0.1]', '[fd00::1]'];
  const names = ['LOCALHOST', 'localhost.', 'app.localhost', 'localhost.localdomain'];

  expect([...addresses, ...names].filter((host) => !isPrivate(host))).toEqual([]);
  expect(['142.250.1.95', '[2a00:1450::1]', 'localhost.example.com'].filter(isPrivate)).toEqual([]);
});

it("leaves Node's own fetch working, and away from the proxy", async () => {
  await get(clientWith({ HTTPS_PROXY: proxy.url }));
  const node = createServer((_request, reply) =>
    reply.writeHead(200, { etag: 'a', connection: 'close' }).end(),
  );
  onTestFinished(() => void node.close());
  await once(node.listen(0, '127.0.0.1'), 'listening');

  const response = await fetch(`http://127.0.0.1:${(node.address() as AddressInfo).port}`);
  expect([response.headers.get('etag'), proxy.targets.length]).toEqual(['a', 1]);
});
