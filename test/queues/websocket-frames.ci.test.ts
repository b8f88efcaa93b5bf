/*
 * While a WebSocket's service reads nothing, the node soon stops reading too, whichever frames the client
 * repeats. Each read that it takes may stay in memory as a whole, so the property counts reads.
 */

import { createServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ClientAddresses } from '../../src/transport/http/http-gate.ts';
import { ircSocketHandler, openWebSockets, pipeSocketHandler } from '../../src/transport/http/web-sockets.ts';
import { settle } from './fill-queue.ts';
import { MemorySocket, UPGRADE_HEADERS } from './memory-socket.ts';

/** A client's frame, with a mask of zeros. Its first byte has its type, and 0x80 if it ends a message. */
const frame = (first: number, text: string): Buffer =>
  Buffer.concat([Buffer.from([first, 0x80 | text.length, 0, 0, 0, 0]), Buffer.from(text)]);

/** What a client sends first, and what it then repeats. */
const FLOODS = {
  messages: { start: Buffer.alloc(0), unit: frame(0x81, 'a\n') },
  'empty messages': { start: Buffer.alloc(0), unit: frame(0x81, '') },
  fragments: { start: frame(0x01, 'a'), unit: frame(0x00, 'a') },
  pings: { start: Buffer.alloc(0), unit: frame(0x89, 'a') },
  pongs: { start: frame(0x01, 'a'), unit: frame(0x8a, 'a') },
  'bytes of a long frame': {
    start: Buffer.from([0x81, 0xfe, 0xff, 0xff, 0, 0, 0, 0]),
    unit: Buffer.from('a'),
  },
};

const MAX_READS = 1_100;

/** Opens a WebSocket whose service has paused it. */
async function openPaused(path: string): Promise<MemorySocket> {
  const service = { accept: ({ stream }: { stream: Duplex }) => stream.on('data', () => undefined).pause() };
  const context = { reach: () => 'network' as const, addresses: new ClientAddresses() };
  const handlers = new Map([
    ['/pipe', pipeSocketHandler({ ...context, pipe: service as never })],
    ['/irc', ircSocketHandler({ ...context, irc: service as never })],
  ]);
  const server = createServer();
  openWebSockets(server, () => null, handlers);

  const socket = new MemorySocket('192.0.2.1');
  server.emit('connection', socket);
  socket.push(`GET ${path} HTTP/1.1\r\nhost: localhost\r\n${UPGRADE_HEADERS}\r\n`);
  await settle();
  expect(socket.received).toContain(' 101 ');
  return socket;
}

describe('a paused WebSocket', () => {
  it.each(Object.entries(FLOODS))('stops reading a flood of %s', async (_, { start, unit }) => {
    const reads = fc.integer({ min: 1, max: 8 }).map((units) => Buffer.alloc(units * unit.length, unit));

    const property = fc.property(fc.constantFrom('/pipe', '/irc'), reads, async (path, read) => {
      const socket = await openPaused(path);
      socket.push(start);

      let count = 0;
      for (; count <= MAX_READS && socket.writable && socket.readableLength === 0; count += 1) {
        socket.push(read);
        await setImmediate();
      }
      socket.destroy();
      expect(count).toBeLessThan(MAX_READS);
    });

    await fc.assert(property, { numRuns: 36 });
  });
});
