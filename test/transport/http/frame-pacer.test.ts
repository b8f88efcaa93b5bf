/* Bursts of WebSocket frames are parsed over several turns of the event loop, in order and without loss. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { WebSocket } from 'ws';
import { openWebSockets, type SocketHandler } from '../../../src/transport/http/web-sockets.ts';
import { MemorySocket, UPGRADE_HEADERS } from '../../queues/memory-socket.ts';
import { until } from '../../support/until.ts';

/** A client's text message, with a mask of zeros. */
const frame = (text: string): Buffer =>
  Buffer.concat([Buffer.from([0x81, 0x80 | text.length, 0, 0, 0, 0]), Buffer.from(text)]);

const TEXTS = Array.from({ length: 6_000 }, (_, at) => String(at));
const BURST = Buffer.concat(TEXTS.map(frame));

interface Client {
  readonly tcp: MemorySocket;
  readonly socket: WebSocket;
  readonly received: string[];
}

const clients: Client[] = [];

/** Opens WebSockets at one server. Its clock advances by a millisecond for every 100 messages. */
async function open(count: number): Promise<readonly Client[]> {
  let nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);

  const handler: SocketHandler = (socket, tcp) => {
    const received: string[] = [];
    clients.push({ tcp: tcp as unknown as MemorySocket, socket, received });
    socket.on('message', (data: Buffer) => {
      received.push(data.toString());
      nowMs += 1 / 100;
    });
  };
  const server = createServer();
  openWebSockets(server, () => null, new Map([['/', handler]]));

  for (let at = 0; at < count; at++) {
    const tcp = new MemorySocket('192.0.2.1');
    server.emit('connection', tcp);
    tcp.push(`GET / HTTP/1.1\r\nhost: localhost\r\n${UPGRADE_HEADERS}\r\n`);
  }
  await until('the sockets are open', () => clients.length === count);
  return clients;
}

afterEach(() => {
  for (const { tcp } of clients.splice(0)) tcp.destroy();
  vi.restoreAllMocks();
});

describe('FramePacer', () => {
  it('parses bursts in turns, completely and in order, before the end of their input', async () => {
    const bursting = await open(2);
    const closed = Promise.all(bursting.map(({ socket }) => once(socket, 'close')));
    for (const { tcp } of bursting) for (const input of [BURST, null]) tcp.push(input);

    // Each has begun before the other has finished.
    while (bursting.some(({ received }) => received.length === 0)) await setImmediate();
    for (const { received } of bursting) expect(received.length).toBeLessThan(TEXTS.length / 2);

    await closed;
    for (const { received } of bursting) expect(received).toEqual(TEXTS);
  });

  it('parses a short message at once while a burst waits', async () => {
    const [bursting, other] = (await open(2)) as [Client, Client];
    bursting.tcp.push(BURST);
    other.tcp.push(frame('hello'));

    await new Promise((resolve) => process.nextTick(resolve));
    expect(other.received).toEqual(['hello']);
  });

  it('stops parsing while the socket is paused, and continues afterwards', async () => {
    const [{ tcp, socket, received }] = (await open(1)) as [Client];
    socket.once('message', () => socket.pause());
    tcp.push(BURST);

    for (let turns = 0; turns < 30; turns++) await setImmediate();
    expect(received.length).toBeLessThan(TEXTS.length / 10);

    socket.resume();
    await until('all messages have arrived', () => received.length === TEXTS.length);
    expect(received).toEqual(TEXTS);
  });

  it('does not parse the rest of a burst when its connection breaks', async () => {
    const [{ tcp, socket, received }] = (await open(1)) as [Client];
    socket.once('message', () => tcp.destroy());
    tcp.push(BURST);

    await once(socket, 'close');
    expect(received.length).toBeLessThan(TEXTS.length / 2);
  });
});
