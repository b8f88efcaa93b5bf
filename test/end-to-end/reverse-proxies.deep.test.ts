/*
 * Runs nginx, Caddy and HAProxy with the documented configurations. The HTTP server behind them delays file
 * requests as long as a real node can.
 */

import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FileViews } from '../../src/chat/views/file-views.ts';
import type { FileStore } from '../../src/uploads/file-store.ts';
import { signUploadTicket } from '../../src/transport/http/file-routes.ts';
import { startHttpServer, type HttpServer } from '../../src/transport/http/http-server.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { environmentIn, isInstalled, PROXIES, type Proxy } from './documented-proxies.ts';
import { SECRET_PATHS } from './secret-paths.ts';
import { statusWith } from '../transport/http/stub-status.ts';
import { adminSourceWith } from '../transport/http/admin/stub-admin-source.ts';
import { TestFileClock } from '../uploads/test-file-clock.ts';

/** The longest that a node searches its peers for a file, and waits for a majority to store an upload. */
const LOOKUP_DELAY_MS = 20_000;
const REPLICATION_DELAY_MS = 40_000;
/** The largest file that the default limit allows. */
const UPLOAD = Buffer.alloc(25 * 2 ** 20, 'x');

describe('documented proxy configurations', () => {
  const folder = temporaryFolder();
  const file = { id: 'a'.repeat(32), name: 'a.txt', type: 'text/plain', bytes: 5, checksum: 'b' };
  const cleanups: (() => unknown)[] = [];
  let node: HttpServer;
  const ports = new ReservedPorts();

  beforeAll(async () => {
    writeFileSync(join(folder, file.id), 'found');
    const store = {
      clock: new TestFileClock(),
      path: folder,
      find: () => sleep(LOOKUP_DELAY_MS, folder),
      receive: async ({ body }: { readonly body: AsyncIterable<Uint8Array> }) => {
        let bytes = 0;
        for await (const { byteLength } of body) bytes += byteLength;
        return sleep(REPLICATION_DELAY_MS, { ...file, bytes, width: null, height: null, account: 1 });
      },
    } as unknown as FileStore;
    const views = {
      limits: { file: UPLOAD.length },
      signingKeyOf: () => 'a key',
      find: () => file,
      isProfilePicture: () => true,
    };
    node = await startHttpServer({
      address: { host: '127.0.0.1', port: 0 },
      source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
      admin: adminSourceWith(),
      files: { store, views: () => views as unknown as FileViews },
      maxConnections: 64,
    });
  });

  afterAll(async () => {
    for (const close of cleanups) await close();
    await node.close();
    ports.release();
  });

  async function startProxy(proxy: Proxy, nodePort: number) {
    const [port = 0] = await ports.take(1);
    const proxyFolder = join(folder, `${proxy.name}-${port}`);
    mkdirSync(proxyFolder);
    const config = join(proxyFolder, 'config');
    writeFileSync(config, proxy.config(port, proxyFolder, `127.0.0.1:${nodePort}`));
    const running = spawn(proxy.name, proxy.args(config, proxyFolder), {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: environmentIn(proxyFolder),
    });
    let stderr = '';
    running.stderr.on('data', (part) => (stderr += part));
    const ended = new Promise((resolve) => running.on('exit', resolve));
    cleanups.push(() => {
      running.kill('SIGTERM');
      return ended;
    });

    const site = `http://127.0.0.1:${port}`;
    await until(`${proxy.name} answers`, async () => {
      if (running.exitCode !== null) throw new Error(`${proxy.name} ended: ${stderr}`);
      return fetch(`${site}/healthz`).then(
        ({ ok }) => ok || nodePort !== node.address.port,
        () => false,
      );
    });

    return { site, log: () => stderr };
  }

  it("keep the secrets of URLs out of Caddy's log while the node is down", async ({ skip }) => {
    const caddy = PROXIES.find(({ name }) => name === 'caddy')!;
    skip(!isInstalled(caddy), 'caddy is not installed');
    const [unusedPort = 0] = await ports.take(1);
    const { site, log } = await startProxy(caddy, unusedPort);

    await Promise.all(SECRET_PATHS.map((path) => fetch(site + path)));
    await fetch(`${site}/last-request`);
    await expect.poll(log).toContain('/last-request');
    expect(log()).not.toContain('secret');
  });

  it.for(PROXIES)('set HSTS on responses and refusals in $name', async (proxy, { skip }) => {
    skip(!isInstalled(proxy), `${proxy.name} is not installed`);
    const { site } = await startProxy(proxy, node.address.port);

    for (const path of ['/healthz', '/status', '/files/unknown']) {
      const { headers } = await fetch(site + path);
      expect(headers.get('strict-transport-security'), path).toBe('max-age=31536000');
    }
  });

  it.concurrent.for(PROXIES)(
    'pass a slow download and a slow upload of maximum size through $name',
    async (proxy, { skip }) => {
      skip(!isInstalled(proxy), `${proxy.name} is not installed`);
      const { site } = await startProxy(proxy, node.address.port);

      // The proxy hides the operator's routes. `%73` is an encoded "s".
      for (const path of [
        '/status',
        '/%73tatus?a',
        '/metrics/targets',
        '/settings',
        '/limits',
        '/cluster',
        '/events',
      ])
        expect((await fetch(site + path)).status, path).toBe(403);

      const uploadTicket = signUploadTicket('a key', {
        id: 'b'.repeat(32),
        account: 1,
        untilMs: Date.now() + 600_000,
      });
      const [download, uploaded] = await Promise.all([
        fetch(`${site}/files/${file.id}/${file.name}`),
        fetch(`${site}/files?name=a&ticket=${uploadTicket}`, { method: 'POST', body: UPLOAD }),
      ]);
      expect([download.status, await download.text()]).toEqual([200, 'found']);
      expect([uploaded.status, await uploaded.json()]).toEqual([
        200,
        expect.objectContaining({ bytes: UPLOAD.length }),
      ]);
    },
  );
});
