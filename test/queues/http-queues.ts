/* Adapters for the queues of the real HTTP server. Its chat is a stub, and its sockets are in memory. */

import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { accountIndex } from '../../src/chat/ids.ts';
import type { StreamListener } from '../../src/transport/http/event-routes.ts';
import {
  startHttpServer,
  type HttpMeters,
  type HttpServerOptions,
} from '../../src/transport/http/http-server.ts';
import type { HookSource } from '../../src/transport/webhooks/webhook-senders.ts';
import { hookKeyOf } from '../../src/transport/pipe/secret-hashes.ts';
import { SingleSignOn } from '../../src/transport/sso/single-sign-on.ts';
import { EMPTY_CHAT, adminSourceWith } from '../transport/http/admin/stub-admin-source.ts';
import { STUB_HOOK } from '../transport/webhooks/stub-hook.ts';
import { statusWith } from '../transport/http/stub-status.ts';
import {
  BYSTANDER,
  Gate,
  MAX_POLLS,
  MIB,
  addressOf,
  settle,
  type Item,
  type QueueUnderTest,
} from './fill-queue.ts';
import { MemorySocket, UPGRADE_HEADERS, unreadBytesOf } from './memory-socket.ts';

const MAX_CONNECTIONS = 1_000;
const FILLER = Buffer.alloc(256 * 1_024, 'x');

async function startServer(options: Partial<HttpServerOptions>) {
  const server = await startHttpServer({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    maxConnections: MAX_CONNECTIONS,
    ...options,
  });

  const sockets: MemorySocket[] = [];
  const disconnectAll = async (): Promise<void> => {
    for (const socket of sockets.splice(0)) socket.destroy();
    await settle();
  };

  /** Opens a connection, sends these pieces, and lets the server handle them. */
  const connect = async (owner: number, ...pieces: readonly (string | Buffer)[]): Promise<MemorySocket> => {
    const socket = new MemorySocket(addressOf(owner));
    sockets.push(socket);
    server.accept(socket.asSocket);
    for (const piece of pieces) socket.push(piece);
    await settle();
    return socket;
  };
  return { connect, disconnectAll, meters: () => server.meters(), close: () => server.close() };
}

/** The head of a request. @param headers each with its line break. */
const head = (line: string, headers = ''): string => `${line} HTTP/1.1\r\nhost: localhost\r\n${headers}\r\n`;
const padding = (bytes: number): string => `padding: ${'x'.repeat(bytes)}\r\n`;
const statusOf = ({ received }: MemorySocket): number => Number(received.slice('HTTP/1.1 '.length, 12));

/** Waits for what a real timer or a time budget delays. It gives up if nothing has happened for long. */
async function untilAll(
  what: string,
  sockets: Iterable<MemorySocket>,
  isDone: (socket: MemorySocket) => boolean,
) {
  for (const socket of sockets)
    for (let polls = 0; !socket.destroyed && !isDone(socket); polls += 1) {
      if (polls === MAX_POLLS) throw new Error(`a connection never got ${what}`);
      await sleep(5);
    }
}

// ---- the bodies of webhooks ----

/** Each request has a webhook of its own, so that no rate limit applies. Its owner has created it. */
function createHooks(catchUp: () => Promise<void>) {
  const creators = new Map<string, number>();
  const source: HookSource = {
    views: () => ({
      hook: (key) =>
        creators.has(key) ? { ...STUB_HOOK, creator: accountIndex(1 + creators.get(key)!) } : null,
      hookKeys: [],
      hasAccount: () => false,
    }),
    isCurrentWithin: () => catchUp().then(() => true),
    wallTimeMs: Date.now,
    nodeCommands: { submit: (_command, done) => done('done') },
  };

  const newCode = ({ id, owner }: Item): string => {
    creators.set(hookKeyOf(`code-${id}`), owner);
    return `code-${id}`;
  };
  return { source, newCode };
}

/**
 * An item is a request whose last byte is missing. It is served if it was not refused by the time its client
 * gives up. The bystander sends that byte instead, and must get a response.
 */
const unfinishedBodies = (
  lane: keyof HttpMeters['bodies'],
  limits: { readonly maxLimitBytes: number; readonly maxOwnerBytes: number },
): QueueUnderTest => ({
  ...limits,
  maxItemBytes: 250_000,
  capacity: Math.ceil(limits.maxLimitBytes / 250_000),
  protectsBystander: 'always',
  async open(onServed) {
    const hooks = createHooks(() => Promise.resolve());
    const server = await startServer({ hooks: hooks.source });
    const waiting: [Item, MemorySocket][] = [];

    return {
      meter: () => server.meters().bodies[lane],
      async offer(item) {
        const path = lane === 'withCode' ? `/hooks/${hooks.newCode(item)}` : '/api/auth.test';
        const request = head(`POST ${path}`, `content-length: ${item.bytes + 1}\r\n`);
        waiting.push([item, await server.connect(item.owner, request, FILLER.subarray(0, item.bytes))]);
      },
      async relieve(count) {
        for (const [{ id, owner }, socket] of waiting.splice(0, count)) {
          if (owner === BYSTANDER) socket.push('x');
          if (owner === BYSTANDER) await untilAll('a response', [socket], ({ received }) => received !== '');
          if (!socket.received.includes('too many requests are waiting')) onServed(id);
          socket.destroy();
        }
        await settle();
      },
      disconnectAll: server.disconnectAll,
      close: server.close,
    };
  },
});

export const webhooksWithCode: QueueUnderTest = {
  ...unfinishedBodies('withCode', { maxLimitBytes: 64 * MIB, maxOwnerBytes: 20 * MIB }),
  isCostlyToFill: true,
};

export const webhooksWithoutCode = unfinishedBodies('withoutCode', {
  maxLimitBytes: 16 * MIB,
  maxOwnerBytes: 4 * MIB,
});

/** An item is a request with an unread body, which waits until the node has caught up. It then gets 404. */
export const webhooksWithUnknownCode: QueueUnderTest = {
  maxLimitBytes: 16 * MIB,
  maxOwnerBytes: 4 * MIB,
  maxItemBytes: 128 * 1_024,
  capacity: 128,
  protectsBystander: 'against one',
  async open(onServed) {
    const cluster = new Gate();
    const server = await startServer({ hooks: createHooks(() => cluster.wait()).source });
    const waiting = new Map<MemorySocket, number>();
    const reportAnswered = (): void => {
      for (const [socket, id] of waiting)
        if (statusOf(socket) === 404 && waiting.delete(socket)) onServed(id);
    };

    return {
      meter: () => server.meters().bodies.withUnknownCode,
      async offer({ id, owner, bytes }) {
        const request = head('POST /hooks/wrong', `content-length: ${bytes}\r\n`);
        waiting.set(await server.connect(owner, request, FILLER.subarray(0, bytes)), id);
      },
      async relieve(count) {
        // Some requests share a catch-up that a real timer starts, so only the last relief waits for them.
        await cluster.release(count);
        if (count < Infinity) return;
        await untilAll('a response', waiting.keys(), ({ received }) => {
          void cluster.release(Infinity);
          return received !== '';
        });
        reportAnswered();
      },
      sweep: reportAnswered,
      disconnectAll: server.disconnectAll,
      close: server.close,
    };
  },
};

// ---- other requests ----

const UNKNOWN_FILE = `GET /files/${'0'.repeat(32)}/name`;

/** Starts a server at which a request for an unknown file waits at the gate. */
function startWithSlowFiles(cluster: Gate): ReturnType<typeof startServer> {
  return startServer({
    files: {
      store: null as never,
      views: () => EMPTY_CHAT.files(),
      untilCurrent: () => cluster.wait().then(() => true),
    },
  });
}

/** The largest padding that leaves space for the rest of a head. */
const PADDING_BYTES = 15_000;

/**
 * An item is a connection with a request that waits, and with numbered ones behind it. It is served once it
 * has all responses, in their order.
 */
export const pipelining: QueueUnderTest = {
  maxLimitBytes: 16 * MIB,
  maxOwnerBytes: 8 * MIB,
  maxItemBytes: 40 * PADDING_BYTES,
  capacity: 22,
  isCostlyToFill: true,
  protectsBystander: 'always',
  async open(onServed) {
    const cluster = new Gate();
    const server = await startWithSlowFiles(cluster);
    const waiting: { id: number; paths: readonly string[]; socket: MemorySocket }[] = [];

    return {
      meter: () => server.meters().pipelining,
      async offer({ id, owner, bytes }) {
        // The response to an unknown path repeats that path.
        const paths = Array.from({ length: Math.ceil(bytes / PADDING_BYTES) }, (_, at) => `/number-${at}`);
        const requests = paths.map((path) => head(`DELETE ${path}`, padding(Math.min(bytes, PADDING_BYTES))));
        waiting.push({ id, paths, socket: await server.connect(owner, head(UNKNOWN_FILE), ...requests) });
      },
      // All requests for unknown files share their catch-ups, so they can only go on together.
      async relieve() {
        await cluster.release(Infinity);
        for (const { id, paths, socket } of waiting.splice(0)) {
          await untilAll('all responses', [socket], ({ received }) => {
            void cluster.release(Infinity);
            return received.includes(`${paths.at(-1)};`);
          });
          if (socket.destroyed) continue;

          expect(socket.received.match(/Files need a login|\/number-\d+/g)).toEqual([
            'Files need a login',
            ...paths,
          ]);
          onServed(id);
        }
      },
      disconnectAll: server.disconnectAll,
      close: server.close,
    };
  },
};

/** An item is a request that waits, and whose client leaves. It is served if it was not refused. */
export const abandonedRequests: QueueUnderTest = {
  // Beyond its 16 MiB, the bound has space for two of the largest requests on each connection.
  maxLimitBytes: 220 * MIB,
  maxOwnerBytes: 2 * MIB,
  maxItemBytes: PADDING_BYTES,
  capacity: 270,
  isCostlyToFill: true,
  protectsBystander: 'always',
  async open(onServed) {
    const cluster = new Gate();
    const server = await startWithSlowFiles(cluster);
    const waiting: number[] = [];

    return {
      meter: () => server.meters().abandoned,
      async offer({ id, owner, bytes }) {
        const socket = await server.connect(owner, head(UNKNOWN_FILE, padding(bytes)));
        if (statusOf(socket) !== 503) waiting.push(id);
        socket.destroy();
        await settle();
      },
      async relieve() {
        await cluster.release(Infinity);
        for (const id of waiting.splice(0)) onServed(id);
      },
      disconnectAll: server.disconnectAll,
      close: server.close,
    };
  },
};

/** An item is a sign-in that waits for the provider. Each has its own address, to pass the rate limit. */
export const signIns: QueueUnderTest = {
  maxLimitBytes: 33 * MIB,
  maxItemBytes: 10_000,
  capacity: 256,
  protectsBystander: 'never',
  async open(onServed) {
    const provider = new Gate();
    const begin = async () => {
      await provider.wait();
      return { url: 'https://provider.example/', authorization: { state: '', nonce: '', verifier: '' } };
    };
    const logins = new SingleSignOn({
      provider: () => ({ issuer: 'https://provider.example' }) as never,
      key: () => 'a key of all nodes',
      site: () => 'https://chat.example',
      client: { begin } as never,
      nowMs: () => 0,
    });
    const server = await startServer({ logins });
    const waiting = new Map<MemorySocket, number>();

    return {
      meter: () => logins.meter,
      async offer({ id, bytes }) {
        waiting.set(await server.connect(id, head(`GET /login?for=${'a'.repeat(43)}`, padding(bytes))), id);
      },
      async relieve(count) {
        await provider.release(count);
        for (const [socket, id] of waiting)
          if (statusOf(socket) === 302 && waiting.delete(socket)) onServed(id);
      },
      disconnectAll: server.disconnectAll,
      close: server.close,
    };
  },
};

// ---- streams ----

/** Starts a server with one reader of `/events` for each owner. A reader reads only when it is relieved. */
async function startWithReaders(usesWebSocket: (owner: number) => boolean, onServed: (id: number) => void) {
  let newestListener: StreamListener;
  const subscribe = (listener: StreamListener) => {
    newestListener = listener;
    return () => undefined;
  };
  const server = await startServer({ events: { subscribe } });
  const readers = new Map<number, { readonly socket: MemorySocket; readonly publish: StreamListener }>();

  return {
    ...server,
    /** The owner's reader. One that was disconnected connects again. */
    async readerOf(owner: number) {
      if (readers.get(owner)?.socket.destroyed !== false) {
        const socket = await server.connect(
          owner,
          head('GET /events', usesWebSocket(owner) ? UPGRADE_HEADERS : ''),
        );
        socket.stopReading();
        readers.set(owner, { socket, publish: newestListener });
      }
      return readers.get(owner)!;
    },
    heldBytes: () => unreadBytesOf(Array.from(readers.values(), ({ socket }) => socket)),
    /** Lets the readers read everything, and reports each `<ID>` in it. */
    async relieve() {
      await settle();
      for (const { socket } of readers.values()) {
        if (socket.destroyed) continue;
        socket.resumeReading();
        await settle();
        socket.stopReading();
        for (const [, id] of socket.received.matchAll(/<(\d+)>/g)) onServed(Number(id));
        socket.received = '';
      }
    },
    async close() {
      await server.disconnectAll();
      await server.close();
    },
  };
}

/** An item is a message with characters of three bytes. The flooders with an even number use a WebSocket. */
export const eventStreams: QueueUnderTest = {
  maxLimitBytes: 17 * MIB,
  maxOwnerBytes: MIB / 4,
  maxItemBytes: 20_000,
  capacity: 90,
  protectsBystander: 'always',
  keepsOrder: true,
  dropsInBulk: true,
  async open(onServed) {
    const server = await startWithReaders((owner) => owner % 2 === 0, onServed);
    return {
      ...server,
      meter: () => server.meters().eventStreams,
      async offer({ id, owner, bytes }) {
        const { publish } = await server.readerOf(owner);
        const isSample = owner !== BYSTANDER && id % 7 === 0;
        publish(`<${id}>${'€'.repeat(Math.ceil(bytes / 3))}`, isSample ? 'replaceable' : 'needed');
      },
      sweep: settle,
    };
  },
};

/** An item is a ping, and is served by its pong. */
export const pongs: QueueUnderTest = {
  maxLimitBytes: 16 * 1_024,
  maxItemBytes: 100,
  capacity: 40,
  // The bystander's pings do not all get a pong either, but no other socket changes which of them do.
  protectsBystander: 'never',
  keepsOrder: true,
  async open(onServed) {
    const server = await startWithReaders(() => true, onServed);
    return {
      ...server,
      meter: () => server.meters().pongs,
      async offer({ id, owner, bytes }) {
        // A frame begins with its type and its length. The client's mask, here all zeros, follows.
        const data = Buffer.from(`<${id}>`.padEnd(bytes));
        const { socket } = await server.readerOf(owner);
        socket.push(Buffer.concat([Buffer.from([0x89, 0x80 | data.length, 0, 0, 0, 0]), data]));
      },
      sweep: settle,
    };
  },
};

/** An item is a message without its last byte, on a WebSocket of its own. */
export const unfinishedMessages: QueueUnderTest = {
  maxLimitBytes: 32 * MIB,
  maxItemBytes: 60_000,
  capacity: 560,
  protectsBystander: 'always',
  async open(onServed) {
    const accept = ({ stream }: { stream: Duplex }) =>
      stream.on('data', (line: Buffer) => onServed(parseInt(line.toString('latin1', 0, 10))));
    const server = await startServer({ pipe: { accept } as never });
    const waiting: MemorySocket[] = [];

    return {
      ...server,
      meter: () => server.meters().unfinishedMessages,
      async offer({ id, owner, bytes }) {
        // Short messages do not enter the queue. The frame has its type, a length of two bytes, and a mask.
        const text = Buffer.from(String(id).padEnd(bytes + 5_000));
        const header = Buffer.from([0x81, 0xfe, 0, 0, 0, 0, 0, 0]);
        header.writeUInt16BE(text.length + 1, 2);

        const socket = await server.connect(owner, head('GET /pipe', UPGRADE_HEADERS), header, text);
        while (!socket.destroyed && socket.readableLength > 0) await settle();
        waiting.push(socket);
      },
      async relieve(count) {
        for (const socket of waiting.splice(0, count)) if (!socket.destroyed) socket.push('\n');
        await settle();
      },
      async close() {
        await server.disconnectAll();
        await server.close();
      },
    };
  },
};
