/*
 * `bounds.ci.test.ts` floods one slow route with requests whose client leaves. These properties cover what
 * such requests do to the rest of the server. `TEST_SEED` selects other runs.
 */

import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import fastify, { type FastifyReply } from 'fastify';
import { describe, expect, it } from 'vitest';
import { AbandonedRequests } from '../../src/transport/http/abandoned-requests.ts';
import { ClientAddresses } from '../../src/transport/http/http-gate.ts';
import { maxHeadBytes } from '../../src/transport/http/http-limits.ts';
import { Gate, MIB, addressOf, settle } from './fill-queue.ts';
import { MemorySocket } from './memory-socket.ts';

/** The ways in which a route can answer. Each is the path of a route that first waits at the gate. */
const ENDINGS: Readonly<Record<string, (reply: FastifyReply) => unknown>> = {
  '/returns': () => 'done',
  '/sends': (reply) => reply.send('done'),
  '/streams': (reply) => reply.send(Readable.from(['done'])),
  '/throws': () => Promise.reject(new Error('failed')),
  '/passes-on': (reply) => {
    reply.callNotFound();
    return reply;
  },
};

/** Heads of this size fill the space with few requests. */
const MAX_HEAD_BYTES = MIB;
const MAX_CONNECTIONS = 17;
const LONG_HEADER = Buffer.from(`padding: ${'x'.repeat(MAX_HEAD_BYTES - 100)}\r\n\r\n`);

async function startServer() {
  const gate = new Gate();
  const app = fastify({ http: { maxHeaderSize: MAX_HEAD_BYTES } });
  const abandoned = new AbandonedRequests(
    new ClientAddresses(),
    MAX_CONNECTIONS,
    maxHeadBytes(MAX_HEAD_BYTES),
  );
  abandoned.watch(app, () => false);
  for (const [path, answer] of Object.entries(ENDINGS))
    app.get(path, (_request, reply) => gate.wait().then(() => answer(reply)));
  app.get('/writes-itself', (_request, reply) => void reply.hijack().raw.write('a stream without an end'));
  await app.ready();

  const send = (path: string, size: 'short' | 'long'): MemorySocket => {
    const socket = new MemorySocket(addressOf(1));
    app.server.emit('connection', socket);
    socket.push(`GET ${path} HTTP/1.1\r\nhost: localhost\r\n${size === 'short' ? '\r\n' : ''}`);
    if (size === 'long') socket.push(LONG_HEADER);
    return socket;
  };
  return { gate, abandoned, send, close: () => app.close() };
}

describe('requests whose client leaves', () => {
  it('free their space, however their route answers and whenever the client leaves', async () => {
    const moments = ['at once', 'while it waits', 'after the response'] as const;
    const all = [...Object.keys(ENDINGS), '/writes-itself', '/unknown'].flatMap((path) =>
      moments.map((leaves) => ({ path, leaves })),
    );

    const property = fc.property(fc.shuffledSubarray(all, { minLength: all.length }), async (plan) => {
      const { gate, abandoned, send, close } = await startServer();
      const clients = plan.map(({ path, leaves }) => ({ leaves, socket: send(path, 'short') }));
      const leave = async (moment: (typeof moments)[number]): Promise<void> => {
        for (const { leaves, socket } of clients) if (leaves === moment) socket.destroy();
        await settle();
      };

      // The server's own listener comes first, and has then parsed the request.
      for (const { leaves, socket } of clients)
        if (leaves === 'at once') socket.once('data', () => socket.destroy());
      await settle();
      await leave('while it waits');
      expect(abandoned.meter.bytes).toBeGreaterThan(0);

      await gate.release(Infinity);
      await leave('after the response');
      await close();
      expect(abandoned.meter).toMatchObject({ bytes: 0, dropped: 0 });
    });

    await fc.assert(property, { numRuns: 12 });
  });

  it('stay within the bound if they leave together, and one slow route does not block another', async () => {
    const routes = fc.shuffledSubarray(Object.keys(ENDINGS), { minLength: 3, maxLength: 3 });

    const property = fc.property(routes, async (paths) => {
      const { gate, abandoned, send, close } = await startServer();

      /** Lets all connections wait at a route, and then closes them. Returns how many were refused. */
      const abandonAll = async (path: string): Promise<number> => {
        const sockets = Array.from({ length: MAX_CONNECTIONS }, () => send(path, 'long'));
        await settle();
        for (const socket of sockets) socket.destroy();
        await settle();
        return sockets.filter(({ received }) => received.includes(' 503 ')).length;
      };

      const refusedCounts: number[] = [];
      for (const path of paths) {
        refusedCounts.push(await abandonAll(path));
        expect(abandoned.meter.bytes).toBeLessThanOrEqual(abandoned.meter.limitBytes);
      }
      await gate.release(Infinity);
      await close();

      // Each flood is larger than the space of a route. Only two of them together fill the server.
      expect(refusedCounts).toEqual([0, 0, MAX_CONNECTIONS]);
    });

    await fc.assert(property, { numRuns: 3 });
  });
});
