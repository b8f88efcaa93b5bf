/*
 * Tests the two WebSocket endpoints: `/pipe` (the chat's line protocol) and `/events` (the stream for the
 * cluster page).
 */

import { EventEmitter, once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { GREETING } from '../../../src/chat/protocol/replies.ts';
import { EventSockets } from '../../../src/transport/http/event-routes.ts';
import { ClientAddresses, HttpGate } from '../../../src/transport/http/http-gate.ts';
import { LivenessCheck, openWebSockets, pipeSocketHandler } from '../../../src/transport/http/web-sockets.ts';
import { until } from '../../support/until.ts';
import { serveChat, type ServedChat } from '../../support/served-chat.ts';

let node: ServedChat;
let server: Server;
let port: number;
/** The number of subscribers to the event stream. */
let readers = 0;

beforeAll(async () => {
  // A real chat server with at most 8 connections.
  node = await serveChat(undefined, 8);
  server = createServer();
  const nodes = [
    { id: 'n1', url: 'https://chat.example.com', isPublic: true as const },
    { id: 'n2', url: 'http://10.0.0.2:8001' },
  ];
  const gate = new HttpGate([], () => nodes);
  const pipe = pipeSocketHandler({
    pipe: node.server,
    reach: () => 'loopback',
    addresses: new ClientAddresses(),
  });
  const events = new EventSockets({
    subscribe: (listener) => {
      listener('{"kind":"about"}', 'needed');
      readers += 1;
      return () => (readers -= 1);
    },
  });
  const handlers = new Map([
    ['/pipe', pipe],
    ['/events', events.open],
  ]);
  openWebSockets(server, (request) => gate.webSocketRefusal(request), handlers);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  ({ port } = server.address() as AddressInfo);
});

afterAll(async () => {
  await node.stop();
  server.close();
});

const open = (headers: Record<string, string> = {}, path = '/pipe'): WebSocket =>
  new WebSocket(`ws://127.0.0.1:${port}${path}`, { headers });

/** Collects everything that the node sends until the socket closes. */
const transcriptOf = async (socket: WebSocket): Promise<string> => {
  let text = '';
  socket.on('message', (data: Buffer, isBinary: boolean) => {
    expect(isBinary).toBe(false);
    text += data.toString();
  });
  await once(socket, 'close');
  return text;
};

describe('the pipe protocol in a WebSocket', () => {
  it('accepts one or several lines in a message, with or without a final newline', async () => {
    const socket = open();
    const transcript = transcriptOf(socket);
    await once(socket, 'open');
    for (const message of ['1|wes', '#a|2|w..\n#b|3|nobody|grüße \u{1f600}', '2|w..\n', 'bye'])
      socket.send(message);
    expect(await transcript).toBe(
      [
        GREETING,
        'Success New Account Creation! Your new Account ID: wes123',
        '#a|ok|Account matched: wes',
        "#b|not-found|Receiver: nobody doesn't exist",
        'Account matched: wes',
        'Goodbye',
        '',
      ].join('\n'),
    );
  });

  it('runs commands that were sent just before the client closed', async () => {
    const socket = open();
    await once(socket, 'open');
    socket.send('1|left');
    socket.close();
    await once(socket, 'close');
    const other = open();
    const transcript = transcriptOf(other);
    await once(other, 'open');
    other.send('2|left\nbye');
    expect(await transcript).toContain('Account matched: left\n');
  });

  it.each([
    ['a page of this node', {}, 'http://127.0.0.1:PORT'],
    ['a page of another node', {}, 'http://10.0.0.2:8001'],
    ['a page under the public name', { host: 'chat.example.com' }, 'https://chat.example.com'],
  ])('serves %s', async (_, headers, origin) => {
    const socket = open({ ...headers, origin: origin.replace('PORT', String(port)) });
    const [greeting] = (await once(socket, 'message')) as [Buffer];
    expect(greeting.toString()).toBe(`${GREETING}\n`);
    socket.close();
    await once(socket, 'close');
  });

  it.each([
    ['a foreign origin', { origin: 'http://example.com' }, '/pipe', 403],
    ['a page of another server on this machine', { origin: 'http://127.0.0.1:1' }, '/pipe', 403],
    ['an unknown Host header', { host: 'example.com' }, '/pipe', 421],
    ['another path', {}, '/', 404],
  ])('refuses %s', async (_, headers, path, status) => {
    const socket = open(headers, path);
    const [, response] = (await once(socket, 'unexpected-response')) as [unknown, { statusCode: number }];
    expect(response.statusCode).toBe(status);
  });

  it('closes the connection with 1009 on an oversized message', async () => {
    const socket = open();
    await once(socket, 'open');
    socket.send('x'.repeat(100_000));
    expect(await once(socket, 'close')).toEqual([1009, expect.anything()]);
  });
});

it('keeps only the first language of Accept-Language for a connection', () => {
  const accepted: { readonly languages?: string }[] = [];
  const handler = pipeSocketHandler({
    pipe: { accept: ({ listener }: { listener: object }) => accepted.push(listener) } as never,
    reach: () => 'loopback',
    addresses: new ClientAddresses(),
  });
  const headers = { 'accept-language': `de-AT,${'x'.repeat(10_000)}` };
  handler(new EventEmitter() as never, {} as never, { headers, socket: {} } as never);
  expect(accepted[0]?.languages).toBe('de');
});

it('streams /events to 64 WebSockets, and closes further ones with 1013', async () => {
  const pages = Array.from({ length: 64 }, () => open({}, '/events'));
  const first = await Promise.all(pages.map((page) => once(page, 'message') as Promise<[Buffer]>));
  expect(first.map(([json]) => json.toString())).toEqual(pages.map(() => '{"kind":"about"}'));
  expect(await once(open({}, '/events'), 'close')).toEqual([1013, expect.anything()]);
  for (const page of pages) page.close();
  await until('all readers are unsubscribed', async () => readers === 0);
});

it('LivenessCheck distinguishes a slow reader from a dead connection', () => {
  // It is checked every 20 seconds, and returns `there` (alive) or `gone` (dead).
  const liveness = new LivenessCheck(20_000);
  // The ping is queued behind 385 kB, so a reader of 8 kB a second stays silent for several checks.
  for (let turn = 0; turn < 3; turn += 1)
    expect(liveness.check({ bytesRead: 500, bytesWritten: 385_000 })).toBe('there');
  liveness.onPong(385_000);

  // After the pong, one check without any bytes read means that the connection is dead.
  expect(liveness.check({ bytesRead: 510, bytesWritten: 385_010 })).toBe('there');
  expect(liveness.check({ bytesRead: 510, bytesWritten: 385_020 })).toBe('gone');
});
