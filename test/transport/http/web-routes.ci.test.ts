/*
 * Tests the routes that serve the web pages and their assets. The Content Security Policy (CSP) must let a
 * page connect to every node, so that it can fail over.
 */

import { brotliCompressSync, brotliDecompressSync, constants, gunzipSync } from 'node:zlib';
import fastify from 'fastify';
import { expect, it } from 'vitest';
import type { Registration } from '../../../src/chat/state/people.ts';
import { isOriginOf, type SiteNode } from '../../../src/transport/http/http-gate.ts';
import { addWebRoutes, createSiteLoader } from '../../../src/transport/http/web-routes.ts';

const script = Buffer.from('say("hello");'.repeat(20));
const nodes: SiteNode[] = [{ id: 'n1', url: 'http://10.0.0.1:8001' }];
/** Serves a tiny fake site. The server replaces `<!-- facts -->` with meta tags that describe the cluster. */
const appWith = (
  known: readonly SiteNode[] = nodes,
  registration: Registration = 'open',
): ReturnType<typeof fastify> => {
  const app = fastify();
  const site = {
    pages: new Map([['/', '<head><!-- facts --></head>']]),
    files: new Map([
      ['/assets/a-1.js', script],
      ['/connections.js', script],
    ]),
  };
  addWebRoutes(
    app,
    () => Promise.resolve(site),
    () => ({ nodes: known, registration }),
  );
  return app;
};

it('embeds the node URLs in the page, and allows only them in the CSP', async () => {
  const { headers, body } = await appWith().inject('/?from=mail');
  expect(body).toContain(
    'content="[{&#34;id&#34;:&#34;n1&#34;,&#34;url&#34;:&#34;http://10.0.0.1:8001&#34;}]"',
  );
  expect(headers['cache-control']).toBe('no-cache');
  expect(headers['content-security-policy']).toContain("default-src 'none'");
  expect(headers['content-security-policy']).toContain(
    "connect-src 'self' http://10.0.0.1:8001 ws://10.0.0.1:8001;",
  );
});

it('allows an IPv6 node in the CSP by its port, because a CSP cannot name the address', async () => {
  const { headers } = await appWith([{ id: 'n1', url: 'http://[::1]:8001' }]).inject('/');
  expect(headers['content-security-policy']).toContain("connect-src 'self' http://*:8001 ws://*:8001;");
});

it('serves the current nodes at /nodes and in the CSP of /connections.js', async () => {
  const known = [...nodes];
  const app = appWith(known);
  const policy = async (): Promise<unknown> =>
    (await app.inject('/connections.js')).headers['content-security-policy'];
  expect(await policy()).not.toContain('http://10.0.0.4:8001');
  known.push({ id: 'n4', url: 'http://10.0.0.4:8001' });
  expect((await app.inject('/nodes')).json()).toEqual(known);
  expect(await policy()).toContain(
    "connect-src 'self' http://10.0.0.1:8001 ws://10.0.0.1:8001 http://10.0.0.4:8001",
  );
});

it('embeds the registration mode in the page', async () => {
  const { body } = await appWith(nodes, 'invited').inject('/');
  expect(body).toContain('<meta name="conclave-registration" content="invited" />');
});

it('escapes node IDs in HTML attributes', async () => {
  // `$&` would be expanded if the ID were used as the replacement in `String.replace`.
  const { body } = await appWith([{ id: '"><script>$&', url: 'http://10.0.0.1:8001' }]).inject('/');
  expect(body).not.toContain('<script>');
  expect(body).toContain('&#62;&#60;script&#62;$&#38;');
});

it.each([
  ['br, gzip', 'br', brotliDecompressSync],
  ['gzip;q=1, br;q=0', 'gzip', gunzipSync],
  [undefined, undefined, (bytes: Buffer) => bytes],
])(
  'serves immutable assets in the best encoding for Accept-Encoding %s',
  async (accepted, encoding, decompress) => {
    const { headers, rawPayload } = await appWith().inject({
      url: '/assets/a-1.js',
      headers: accepted === undefined ? {} : { 'accept-encoding': accepted },
    });
    expect(headers['content-encoding']).toBe(encoding);
    expect(headers['cache-control']).toContain('immutable');
    expect(decompress(rawPayload)).toEqual(script);
  },
);

it('serves a file as the build has compressed it, instead of compressing it again', async () => {
  // A node would choose another level for this file.
  const built = brotliCompressSync(script, { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } });
  const url = '/assets/a-1.js';
  const site = { pages: new Map(), files: new Map([[url, script]]), brotli: new Map([[url, built]]) };
  const app = fastify();
  addWebRoutes(
    app,
    () => Promise.resolve(site),
    () => ({ nodes, registration: 'open' }),
  );

  const { rawPayload } = await app.inject({ url, headers: { 'accept-encoding': 'br' } });
  expect(rawPayload).toEqual(built);
  expect(built).not.toEqual(brotliCompressSync(script));
});

it('answers 404 to unknown assets and path traversal', async () => {
  const app = appWith();
  for (const url of ['/assets/', '/assets/../package.json', '/assets/%2e%2e/package.json', '/a-1.js', '//'])
    expect((await app.inject(url)).statusCode, url).toBe(404);
});

it('isOriginOf accepts only the origins of the nodes', () => {
  const local = [{ id: 'n1', url: 'http://127.0.0.1:8001' }];
  expect(isOriginOf(local, 'http://localhost:8001')).toBe(true);
  expect(isOriginOf(local, 'http://127.0.0.1:8001')).toBe(true);
  for (const origin of ['http://localhost:3000', 'https://localhost:8001', 'null', 'http://example.com:8001'])
    expect(isOriginOf(local, origin), origin).toBe(false);
});

it('bundles the pages from source, with every file that they refer to', async () => {
  const { pages, files } = await createSiteLoader()();
  expect([...pages.keys()]).toEqual(['/', '/cluster']);
  for (const html of pages.values())
    for (const [, address = ''] of html.matchAll(/(?:src|href)="([^"]*)"/g))
      expect([...files.keys()]).toContain(address);
});

it('bundles scripts that have their own CSP without imports', async () => {
  const { files } = await createSiteLoader()();
  for (const address of ['/connections.js', '/service-worker.js'])
    expect(String(files.get(address)), address).not.toMatch(/\b(import|from)\s*["'(]/);
});
