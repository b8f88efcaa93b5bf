/* Runs nginx in front of a node, with the configuration blocks from docs/guides/web-chat.md. */

import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { formatAddress } from '../../src/config/address.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

const hasNginx = spawnSync('nginx', ['-v']).status === 0;
if (IS_DEEP && !hasNginx) console.warn('No nginx: its tests are left out.');

const manual = readFileSync(new URL('../../docs/guides/web-chat.md', import.meta.url), 'utf8');
const [locationBlock = '', httpBlock = ''] = Array.from(
  manual.matchAll(/```nginx\n(.*?)```/gs),
  ([, block = '']) => block,
);

let folder = '';
let port = 0;
let cluster: RealCluster | undefined;
const cleanups: (() => unknown)[] = [];

beforeAll(async () => {
  if (!IS_DEEP || !hasNginx) return;
  cluster = await RealCluster.launch({ nodes: 1 });
  [port = 0] = await cluster.ports.take(1);
  folder = mkdtempSync(join(tmpdir(), 'conclave-nginx-'));
  const http = formatAddress(cluster.node('n1').http);
  // Points the first upstream server at the test's node, and removes the others.
  const [, ...others] = httpBlock.match(/server \S+;/g) ?? [];
  const upstream = others
    .reduce((text, line) => text.replace(line, ''), httpBlock)
    .replace(/server \S+;/, `server ${http};`);
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${folder}/${kind};`,
  );
  const server = `server { listen 127.0.0.1:${port}; ${locationBlock} }`;
  writeFileSync(
    join(folder, 'nginx.conf'),
    `pid ${folder}/pid; error_log stderr; daemon off; events {}\nhttp { access_log off; ${paths.join(' ')}\n${upstream}\n${server} }\n`,
  );
  const nginx = spawn('nginx', ['-p', folder, '-c', join(folder, 'nginx.conf')], { stdio: 'ignore' });
  const ended = new Promise((resolve) => nginx.on('exit', resolve));
  cleanups.push(async () => {
    nginx.kill('SIGTERM');
    await ended;
  });
  await until('nginx answers', () => isServing(port));
});

afterAll(async () => {
  for (const close of cleanups) await close();
  await cluster?.remove();
  if (folder !== '') rmSync(folder, { recursive: true, force: true });
});

const isServing = (nginxPort: number): Promise<true | undefined> =>
  new Promise((resolve) => {
    get({ host: '127.0.0.1', port: nginxPort, path: '/', agent: false }, (reply) => {
      reply.resume();
      resolve(reply.statusCode === 200 ? true : undefined);
    }).on('error', () => resolve(undefined));
  });

/** Opens a WebSocket through nginx. Returns the first message, or the text of the connection error. */
async function firstMessage(path: string, protocol: string | undefined, origin: string): Promise<string> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`, protocol, { origin });
  socket.on('open', () => socket.send('CAP LS 302'));
  const message = new Promise<string>((resolve) => {
    socket.on('message', (data) => resolve((data as Buffer).toString()));
    socket.on('error', (error) => resolve(error.message));
  });
  const received = await within('the node answers', message);
  socket.terminate();
  return received;
}

it.skipIf(!IS_DEEP || !hasNginx)(
  "the manual's nginx configuration passes chat and IRC WebSockets, except cross-origin ones",
  async () => {
    const ownOrigin = 'http://127.0.0.1';
    expect(await firstMessage('/irc', 'text.ircv3.net', ownOrigin)).toMatch(/ CAP \* LS /);
    expect(await firstMessage('/pipe', undefined, ownOrigin)).toMatch(/Conclave|Welcome|chat/i);
    expect(await firstMessage('/irc', 'text.ircv3.net', 'http://elsewhere.example')).toContain('403');
  },
);
