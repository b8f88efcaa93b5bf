/*
 * Posts to a webhook through each documented proxy while a node fails. The sender never retries, and keeps
 * its connection open. The nodes are stubs that record each post, so that one can fail at an exact moment.
 */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request, type Agent, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { hasNamespaces, PrivateNetwork, type Host } from '../support/private-network.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until, within } from '../support/until.ts';
import { environmentIn, isInstalled, PROXIES } from './documented-proxies.ts';

const PROXY_PORT = 8080;
const SMALL = 100;
/** The largest file that the default limit allows. */
const LARGE = 25 * 2 ** 20;

describe.runIf(hasNamespaces()).for(PROXIES)('failover through $name', (proxy) => {
  let network: PrivateNetwork;
  let agent: Agent;
  /** The posts that have arrived completely, at any node. */
  let posts: { readonly node: Host; readonly path: string | undefined; readonly bytes: number }[];
  /** The node that the proxy has chosen for the sender. */
  let chosen: Host;
  let fault: 'none' | 'dies-before-reply' | 'frozen' | 'cut-off' | 'no-majority';

  async function startNode(address: string): Promise<void> {
    const node = await network.add(address);
    const server = createServer((incoming, reply) => {
      if (fault === 'frozen' && node === chosen) return;
      const isUnready = fault === 'no-majority' || (fault === 'cut-off' && node === chosen);
      if (isUnready && incoming.url!.startsWith('/readyz')) reply.statusCode = 503;

      let bytes = 0;
      incoming.on('data', (part: Buffer) => (bytes += part.length));
      incoming.on('end', () => {
        const isPost = incoming.method === 'POST';
        if (isPost) posts.push({ node, path: incoming.url, bytes });
        if (isPost && fault === 'dies-before-reply' && node === chosen) server.close().closeAllConnections();
        else reply.end(incoming.url);
      });
    });
    server.listen(await node.listen(8001));
    onTestFinished(() => server.close().closeAllConnections());
  }

  /** Sends a POST of this size, or without one a GET. Returns the status and the body. */
  async function send(path: string, bytes?: number): Promise<string> {
    const method = bytes === undefined ? 'GET' : 'POST';
    const sent = request({ agent, host: '127.0.0.1', port: PROXY_PORT, method, path });
    sent.end(Buffer.alloc(bytes ?? 0));
    const [reply] = (await within('the proxy answers', once(sent, 'response'))) as [IncomingMessage];
    return `${reply.statusCode} ${await text(reply)}`;
  }

  beforeEach(async ({ skip }) => {
    skip(!isInstalled(proxy), `${proxy.name} is not installed`);
    posts = [];
    fault = 'none';
    const folder = temporaryFolder();
    network = await PrivateNetwork.create();
    onTestFinished(() => network.remove());
    await Promise.all(['192.0.2.11', '192.0.2.12', '192.0.2.13'].map(startNode));

    const host = await network.add('192.0.2.10');
    const config = join(folder, 'config');
    writeFileSync(config, proxy.config(PROXY_PORT, folder));
    const running = host.start([proxy.name, ...proxy.args(config, folder)], environmentIn(folder));
    agent = host.agent({ keepAlive: true });
    await until(`${proxy.name} answers`, () => {
      if (running.exitCode !== null) throw new Error(`${proxy.name} ended: ${host.output}`);
      return send('/').catch(() => undefined);
    });

    expect(await send('/hooks/first', SMALL)).toBe('200 /hooks/first');
    chosen = posts.pop()!.node;
  });

  it.for([SMALL, LARGE])(
    'delivers each post of %i bytes once after a node has gone silent',
    async (bytes) => {
      network.silence(chosen);

      // The first post uses the open connection, and the second a new one.
      const paths = ['/hooks/a?b=1', '/hooks/c'];
      const replies = await Promise.all(paths.map((path) => send(path, bytes)));
      expect(replies).toEqual(paths.map((path) => `200 ${path}`));
      expect(posts).toMatchObject([{ bytes }, { bytes }]);
    },
  );

  it.for([0, SMALL, LARGE])(
    'does not repeat a post of %i bytes whose node dies before it replies',
    async (bytes) => {
      fault = 'dies-before-reply';
      expect(await send('/hooks/a', bytes).catch(String)).toMatch(/^502 |socket hang up/);
      expect(await send('/hooks/b', bytes)).toBe('200 /hooks/b');
      expect(posts).toMatchObject([
        { path: '/hooks/a', bytes },
        { path: '/hooks/b', bytes },
      ]);
    },
  );

  it('serves the page after a node has gone silent', async () => {
    network.silence(chosen);
    expect(await send('/')).toBe('200 /');
  });

  // These two ask a node before each post. HAProxy knows only what its last check found.
  if (proxy.name !== 'haproxy') {
    it("delivers a post once after a node's process has frozen", async () => {
      fault = 'frozen';
      expect(await send('/hooks/a', SMALL)).toBe('200 /hooks/a');
      expect(posts).toHaveLength(1);
    });
  }

  if (proxy.name === 'nginx') {
    it('sends no post to a node that is not ready', async () => {
      fault = 'cut-off';
      expect(await send('/hooks/a', SMALL)).toBe('200 /hooks/a');
      expect(posts.map(({ node }) => node === chosen)).toEqual([false]);
    });

    it('serves the page while no node is ready, also once all have failed their checks', async () => {
      fault = 'no-majority';
      for (let count = 0; count < 4; count++) expect(await send('/')).toBe('200 /');
    });
  }

  if (proxy.name === 'caddy') {
    it('refuses posts, but serves the page, while no node is ready', async () => {
      fault = 'no-majority';
      await until('a post is refused', async () => (await send('/hooks/a', SMALL)).startsWith('503'));
      expect(await send('/')).toBe('200 /');
    });
  }
});
