/* Runs nginx in front of a node, with the HTTPS example from docs/guides/reverse-proxy.md. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { documentedNginxConfig } from '../support/documented-nginx.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until, within } from '../support/until.ts';
import { SECRET_PATHS } from './secret-paths.ts';

const hasNginx = spawnSync('nginx', ['-v']).status === 0;
if (!hasNginx) console.warn('No nginx: its tests are left out.');

/** The example's host name. It is only sent in headers; every connection goes to 127.0.0.1. */
const HOST = 'chat.example.com';
const PUBLIC_URL = `https://${HOST}`;
/** Verifies nginx's certificate, which names `localhost`. */
const TLS = {
  ca: readFileSync(new URL('../support/certificates/authority.pem', import.meta.url)),
  servername: 'localhost',
};
/** The default of the limit `fileMB`. */
const MAX_FILE_BYTES = 25 * 2 ** 20;

describe.runIf(hasNginx)("the manual's nginx example", () => {
  const cleanups: (() => unknown)[] = [];
  let httpPort = 0;
  let httpsPort = 0;
  let cluster: RealCluster;
  const folder = temporaryFolder();

  beforeAll(async () => {
    cluster = await RealCluster.launch({ nodes: 1, publicUrl: PUBLIC_URL });
    cleanups.push(() => cluster.remove());
    await cluster.untilNewestRules();
    [httpPort = 0, httpsPort = 0] = await cluster.ports.take(2);
    const config = documentedNginxConfig(folder, {
      http: `127.0.0.1:${httpPort}`,
      https: `127.0.0.1:${httpsPort}`,
      node: formatAddress(cluster.node('n1').http),
    });
    writeFileSync(join(folder, 'nginx.conf'), config);
    const nginx = spawn('nginx', ['-p', folder, '-c', join(folder, 'nginx.conf')], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const errors = text(nginx.stderr);
    const ended = once(nginx, 'exit');
    cleanups.push(() => {
      nginx.kill('SIGTERM');
      return ended;
    });
    await until('nginx answers', async () => {
      if (nginx.exitCode !== null) throw new Error(`nginx ended: ${await errors}`);
      return send('/healthz').catch(() => undefined);
    });
  });

  afterAll(async () => {
    for (const close of cleanups.toReversed()) await close();
  });

  /** Sends a request over TLS: a POST if it has a body, otherwise a GET. */
  async function send(path: string, headers: OutgoingHttpHeaders = {}, body?: Buffer) {
    const sent = request({
      ...TLS,
      host: '127.0.0.1',
      port: httpsPort,
      agent: false,
      method: body === undefined ? 'GET' : 'POST',
      path,
      headers: { host: HOST, ...headers },
    });
    const [reply] = (await once(sent.end(body), 'response')) as [IncomingMessage];
    return { status: reply.statusCode, body: await text(reply) };
  }

  /** Opens a WebSocket over TLS. Returns the first message, or the text of the connection error. */
  async function firstMessage(path: string, protocol: string | undefined, origin: string): Promise<string> {
    const socket = new WebSocket(`wss://127.0.0.1:${httpsPort}${path}`, protocol, {
      ...TLS,
      origin,
      headers: { host: HOST },
    });
    // An IRC server answers only when asked. The chat protocol greets first.
    socket.on('open', () => socket.send('CAP LS 302'));
    const message = new Promise<string>((resolve) => {
      socket.on('message', (data) => resolve((data as Buffer).toString()));
      socket.on('error', (error) => resolve(error.message));
    });
    const received = await within('the node answers', message);
    socket.terminate();
    return received;
  }

  it('redirects HTTP to HTTPS, and keeps the path', async () => {
    const sent = get({
      host: '127.0.0.1',
      port: httpPort,
      agent: false,
      path: '/nodes?a=1',
      headers: { host: HOST },
    });
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    reply.resume();
    expect([reply.statusCode, reply.headers.location]).toEqual([301, `${PUBLIC_URL}/nodes?a=1`]);
  });

  it('serves the chat page over TLS, and only under the public URL', async () => {
    expect(await send('/')).toEqual({ status: 200, body: expect.stringMatching(/<!doctype html>/i) });
    expect(await send('/', { host: 'elsewhere.example' })).toMatchObject({ status: 421 });
  });

  it('passes chat and IRC WebSockets, except cross-origin ones', async () => {
    expect(await firstMessage('/irc', 'text.ircv3.net', PUBLIC_URL)).toMatch(/ CAP \* LS /);
    expect(await firstMessage('/pipe', undefined, PUBLIC_URL)).toMatch(/Conclave|Welcome|chat/i);
    expect(await firstMessage('/irc', 'text.ircv3.net', 'http://elsewhere.example')).toContain('403');
  });

  it('passes a form with a file of the maximum size to a webhook', async () => {
    const ann = await cluster.connect('n1');
    await ann.ask('1|ann|a long password');
    expect(await ann.ask('create|#ops')).toContain('#ops');
    const { stdout, stderr } = await conclave.exits(0, cluster, 'webhooks', 'create', 'ops', 'backup');
    expect(stdout + stderr).toContain(`${PUBLIC_URL}/hooks/`);

    const form = new FormData();
    form.set('file', new Blob([Buffer.alloc(MAX_FILE_BYTES, 'x')]), 'backup.log');
    const encoded = new Response(form);
    const reply = await send(
      /\/hooks\/[\w-]+/.exec(stdout)?.[0] ?? '',
      { 'content-type': encoded.headers.get('content-type') ?? '' },
      Buffer.from(await encoded.arrayBuffer()),
    );
    expect(reply).toEqual({ status: 200, body: 'ok' });
  });

  it('passes an upload on to the node', async () => {
    expect((await send('/files?ticket=none', {}, Buffer.from('x'))).body).toContain('no-ticket');
  });

  it('logs no secret of a URL, even when the node is down', async () => {
    const path = `/files/${'0'.repeat(32)}/a.txt?signature=secret`;
    expect((await send(path)).body).toContain('Files need a login');
    await cluster.kill('n1');
    for (const one of [...SECRET_PATHS, '/nodes?last']) expect((await send(one)).status).toBe(502);

    for (const log of ['access.log', 'error.log']) {
      const read = (): string => readFileSync(join(folder, log), 'utf8');
      await until(`${log} has the last request`, () => read().includes('/nodes?last'));
      expect(read()).not.toContain('secret');
    }
  });
});
